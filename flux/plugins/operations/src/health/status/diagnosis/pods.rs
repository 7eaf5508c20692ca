//! Why pods are not ready. `status` and the waits for Flux both use it.

use std::collections::BTreeMap;
use std::time::Duration;

use container_errors::{Exit, Problem, short_image};
use k8s_openapi::api::core::v1::ContainerStatus;
use serde::Deserialize;
use serde_json::Value;

use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Object, kinds};
use crate::database::containers::SERVER_LABEL;
use crate::output::duration::since;

/// How long a pod that is not ready, and gives no reason, still counts as starting.
const STARTUP: Duration = Duration::from_mins(2);

/// How long a new pod may fail for want of a Secret, a volume or another pod, which are on their
/// way.
const PATIENCE: Duration = Duration::from_secs(30);

/// The pods of one owner that are not ready. Replicas fail alike, so the first pod stands for all.
pub(in crate::health::status) struct PodProblem<'a> {
    pub(in crate::health::status) pod: &'a Object,
    pub(super) others: usize,
    pub(in crate::health::status) cause: Cause,
}

/// Why a pod is not ready.
pub(in crate::health::status) struct Cause {
    /// `None` if the pod may only need time.
    pub(in crate::health::status) failure: Option<Failure>,
    text: String,
    pub(in crate::health::status) advice: Option<String>,
}

/// How a pod fails. Causes come before their effects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::health::status) enum Failure {
    Pull,
    Config,
    Crash,
    Unschedulable,
}

impl Failure {
    /// Returns the start of a sentence that ends with a pod.
    pub(in crate::health::status) fn summary(self) -> &'static str {
        match self {
            Self::Pull => "cannot pull the image of",
            Self::Config => "cannot create a container of",
            Self::Crash => "a container crashes in",
            Self::Unschedulable => "no node can run",
        }
    }
}

impl Cause {
    fn new(failure: Option<Failure>, text: impl Into<String>) -> Self {
        Self {
            failure,
            text: text.into(),
            advice: None,
        }
    }
}

impl PodProblem<'_> {
    pub(in crate::health::status) fn subject(&self) -> String {
        let subject = subject(kinds::POD, self.pod);
        match self.others {
            0 => subject,
            others => format!("{subject} and {others} more"),
        }
    }

    /// Returns the cause, and the next step if there is one.
    pub(in crate::health::status) fn text(&self) -> String {
        let Cause { text, advice, .. } = &self.cause;
        match advice {
            Some(advice) => format!("{}. {advice}", text.trim_end_matches('.')),
            None => text.clone(),
        }
    }

    /// Returns the failure of a pod that is unlikely to start without help.
    pub(in crate::health::status) fn lasting_failure(&self) -> Option<Failure> {
        let created = self.pod.time("/metadata/creationTimestamp");
        let is_new = created.is_some_and(|created| since(created) < PATIENCE);
        (self.cause.failure).filter(|failure| *failure == Failure::Pull || !is_new)
    }
}

/// Returns the name of the object that has created a pod, or else the pod's own name.
pub(in crate::health::status) fn owner(pod: &Object) -> &str {
    pod.text("/metadata/ownerReferences/0/name")
        .unwrap_or(pod.name())
}

/// Returns the problems of these pods, the most likely cause of the others first.
pub(in crate::health::status) fn pod_problems<'a>(
    cluster: &Cluster,
    pods: &'a [Object],
) -> Vec<PodProblem<'a>> {
    let mut groups: BTreeMap<_, Vec<(&Object, Cause)>> = BTreeMap::new();
    for pod in pods {
        if let Some(cause) = cause(cluster, pod) {
            let group = groups.entry((pod.namespace(), owner(pod)));
            group.or_default().push((pod, cause));
        }
    }
    // The pods of the CNI are in the network of their nodes, and all other pods wait for them.
    let rank = |pod: &Object, cause: &Cause| {
        let failure = cause.failure;
        (failure.is_none(), !pod.is("/spec/hostNetwork"), failure)
    };
    let first = |group: Vec<(&'a Object, Cause)>| {
        let others = group.len().saturating_sub(1);
        let (pod, cause) = (group.into_iter()).min_by_key(|(pod, cause)| rank(pod, cause))?;
        Some(PodProblem { pod, others, cause })
    };
    let mut problems: Vec<PodProblem> = groups.into_values().filter_map(first).collect();
    problems.sort_by_key(|problem| rank(problem.pod, &problem.cause));
    problems
}

/// Returns why a pod is not ready.
pub(super) fn cause(cluster: &Cluster, pod: &Object) -> Option<Cause> {
    if pod.text("/metadata/deletionTimestamp").is_some() {
        return None;
    }
    if matches!(pod.text("/status/phase"), Some("Succeeded" | "Failed")) {
        // Other owners replace such a pod at once, or report that it is missing.
        let text = "it has ended, as in a reboot of its node. The operator recreates it within \
                    minutes. If not, delete the pod, but not its volume claim";
        return pod.label(SERVER_LABEL.0).map(|_| Cause::new(None, text));
    }
    if pod.is_ready() {
        return None;
    }
    if let Some(scheduled) = pod
        .condition("PodScheduled")
        .filter(|scheduled| scheduled.status == Some(false))
    {
        let text = format!("{}: {}", scheduled.reason, scheduled.message);
        return Some(Cause::new(Some(Failure::Unschedulable), text));
    }
    let containers = || {
        pod.items("/status/initContainerStatuses")
            .iter()
            .chain(pod.items("/status/containerStatuses"))
    };
    if let Some(cause) = containers().find_map(|it| container_failure(cluster, pod, it)) {
        return Some(cause);
    }
    let is_job = pod.text("/metadata/ownerReferences/0/kind") == Some("Job")
        && pod.text("/status/phase") == Some("Running");
    if is_job
        || pod
            .time("/status/startTime")
            .is_some_and(|start| since(start) < STARTUP)
    {
        return None;
    }
    let unready = containers()
        .find(|container| container["ready"] != true && container["state"]["running"].is_object());
    let text = match unready.and_then(|container| container["name"].as_str()) {
        Some("region-gate") => {
            "the region gate is closed: the log of `region-gate` says why".to_owned()
        }
        Some(name) => format!("container {name} fails its readiness probe"),
        None if pod.text("/status/phase") == Some("Running") => {
            "its node does not report".to_owned()
        }
        None => "its containers have not started. Its events say why".to_owned(),
    };
    Some(Cause::new(None, text))
}

fn container_failure(cluster: &Cluster, pod: &Object, status: &Value) -> Option<Cause> {
    let container = match ContainerStatus::deserialize(status) {
        Ok(container) => container,
        Err(error) => {
            let text = format!("cannot read the status of one of its containers: {error}");
            return Some(Cause::new(None, text));
        }
    };
    let mut cause = match Problem::of(&container)? {
        Problem::Pull(error) => Cause {
            failure: Some(Failure::Pull),
            text: format!("node `{}` {error}", node(pod)),
            advice: Some(error.cause().advice(cluster.is_on_docker())),
        },
        Problem::Config(message) => {
            let text = format!("{message}, {}", place(pod, &container));
            Cause::new(Some(Failure::Config), text)
        }
        Problem::Exit(exit) => crash(cluster, pod, &container, &exit),
    };
    if let Some(reason) = status["state"]["waiting"]["reason"].as_str() {
        cause.text = format!("{reason}: {}", cause.text);
    }
    Some(cause)
}

fn crash(cluster: &Cluster, pod: &Object, container: &ContainerStatus, exit: &Exit) -> Cause {
    let name = &container.name;
    let text = format!(
        "container {name} exits with code {} ({}), {} restarts, {}",
        exit.code,
        exit.reason,
        container.restart_count,
        place(pod, container)
    );
    if exit.is_reboot() {
        return Cause::new(None, text);
    }
    let run = |verb: &str, rest: &str| {
        let namespace = pod.namespace().unwrap_or_default();
        format!(
            "run `flux inferadb kubeconfig {}` and `kubectl -n {namespace} {verb} {}{rest}`.",
            cluster.arguments(),
            pod.name()
        )
    };
    let mut cause = Cause::new(Some(Failure::Crash), text);
    if exit.may_be_stopped() && has_restarting_probe(pod, name) {
        cause.advice = Some(format!(
            "Its liveness or startup probe may fail. To see the probe's error, {}",
            run("describe pod", "")
        ));
    } else if let Some(line) = &exit.line {
        cause.text = format!("{}: {line}", cause.text);
    } else if !exit.is_out_of_memory() {
        cause.advice = Some(format!(
            "To see why, {}",
            run("logs", &format!(" -c {name}"))
        ));
    }
    cause
}

/// Whether a container has a probe after whose failure the kubelet restarts the container.
fn has_restarting_probe(pod: &Object, name: &str) -> bool {
    let mut containers = (pod.items("/spec/containers").iter())
        .chain(pod.items("/spec/initContainers"))
        .filter(|container| container["name"] == name);
    containers.any(|it| it["livenessProbe"].is_object() || it["startupProbe"].is_object())
}

fn place(pod: &Object, container: &ContainerStatus) -> String {
    let image = short_image(&container.image);
    format!("with image `{image}` on node `{}`", node(pod))
}

fn node(pod: &Object) -> &str {
    pod.text("/spec/nodeName").unwrap_or_default()
}
