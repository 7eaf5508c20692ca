//! Why pods are not ready. `status` and the waits for Flux both use it.

use std::collections::BTreeMap;
use std::time::Duration;

use container_errors::{PULL_REASONS, PullError, REBOOT_REASONS, exit_reason, short_image};
use serde_json::Value;

use super::subject;
use crate::database::containers::SERVER_LABEL;
use crate::duration::since;
use crate::inventory::Cluster;
use crate::kubernetes::{Object, kinds};

/// How long a pod that is not ready, and gives no reason, still counts as starting.
const STARTUP: Duration = Duration::from_mins(2);

/// How long a new pod may fail for want of a Secret, a volume or another pod, which are on their
/// way.
const PATIENCE: Duration = Duration::from_secs(30);

/// The pods of one owner that are not ready. Replicas fail alike, so the first pod stands for all.
pub(in crate::status) struct PodProblem<'a> {
    pub(in crate::status) pod: &'a Object,
    others: usize,
    pub(in crate::status) cause: Cause,
}

/// Why a pod is not ready.
pub(in crate::status) struct Cause {
    /// `None` if the pod may only need time.
    pub(in crate::status) failure: Option<Failure>,
    text: String,
    pub(in crate::status) advice: Option<String>,
}

/// How a pod fails. Causes come before their effects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::status) enum Failure {
    Pull,
    Config,
    Crash,
    Unschedulable,
}

impl Failure {
    /// Returns the start of a sentence that ends with a pod.
    pub(in crate::status) fn summary(self) -> &'static str {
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
    pub(in crate::status) fn subject(&self) -> String {
        let subject = subject(kinds::POD, self.pod);
        match self.others {
            0 => subject,
            others => format!("{subject} and {others} more"),
        }
    }

    /// Returns the cause, and the next step if there is one.
    pub(in crate::status) fn text(&self) -> String {
        let Cause { text, advice, .. } = &self.cause;
        match advice {
            Some(advice) => format!("{}. {advice}", text.trim_end_matches('.')),
            None => text.clone(),
        }
    }

    /// Returns the failure of a pod that is unlikely to start without help.
    pub(in crate::status) fn lasting_failure(&self) -> Option<Failure> {
        let created = self.pod.time("/metadata/creationTimestamp");
        let is_new = created.is_some_and(|created| since(created) < PATIENCE);
        (self.cause.failure).filter(|failure| *failure == Failure::Pull || !is_new)
    }
}

/// Returns the name of the object that has created a pod, or else the pod's own name.
pub(in crate::status) fn owner(pod: &Object) -> &str {
    pod.text("/metadata/ownerReferences/0/name")
        .unwrap_or(pod.name())
}

/// Returns the problems of these pods, the most likely cause of the others first.
pub(in crate::status) fn pod_problems<'a>(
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

fn container_failure(cluster: &Cluster, pod: &Object, container: &Value) -> Option<Cause> {
    let state = &container["state"];
    let reason = match state["waiting"]["reason"].as_str() {
        Some("ContainerCreating" | "PodInitializing") => return None,
        None => return crash(cluster, pod, container, &state["terminated"]),
        Some(reason) => reason,
    };
    let name = container["name"].as_str()?;
    let image = container["image"].as_str().unwrap_or_default();
    let message = state["waiting"]["message"].as_str();
    let mut cause = if PULL_REASONS.contains(&reason) {
        let message = message.unwrap_or_default();
        let error = PullError::parse(message).unwrap_or_else(|| PullError::new(image, message));
        Cause {
            failure: Some(Failure::Pull),
            text: format!("node `{}` {error}", node(pod)),
            advice: Some(error.cause().advice(cluster.is_on_docker())),
        }
    } else if reason == "CrashLoopBackOff" {
        let exit = &container["lastState"]["terminated"];
        // A program that exits without an error, or after a failed probe, is also restarted.
        crash(cluster, pod, container, exit).unwrap_or_else(|| {
            let text = format!("container {name} keeps exiting, {}", place(pod, container));
            Cause::new(Some(Failure::Crash), text)
        })
    } else {
        let text = format!("{}, {}", message.unwrap_or(name), place(pod, container));
        Cause::new(Some(Failure::Config), text)
    };
    cause.text = format!("{reason}: {}", cause.text);
    Some(cause)
}

fn crash(cluster: &Cluster, pod: &Object, container: &Value, exit: &Value) -> Option<Cause> {
    let name = container["name"].as_str()?;
    let code = exit["exitCode"].as_i64().filter(|code| *code != 0)?;
    let reason = exit["reason"].as_str()?;
    let text = format!(
        "container {name} exits with code {code} ({reason}), {} restarts, {}",
        container["restartCount"],
        place(pod, container)
    );
    if REBOOT_REASONS.contains(&reason) {
        return Some(Cause::new(None, text));
    }
    let mut cause = Cause::new(Some(Failure::Crash), text);
    match exit["message"].as_str().and_then(exit_reason) {
        _ if reason == "OOMKilled" => {}
        Some(line) => cause.text = format!("{}: {line}", cause.text),
        None => {
            cause.advice = Some(format!(
                "To see why, run `flux inferadb kubeconfig {}` and `kubectl -n {} logs {} -c \
                 {name}`.",
                cluster.arguments(),
                pod.namespace().unwrap_or_default(),
                pod.name()
            ));
        }
    }
    Some(cause)
}

fn place(pod: &Object, container: &Value) -> String {
    let image = short_image(container["image"].as_str().unwrap_or_default());
    format!("with image `{image}` on node `{}`", node(pod))
}

fn node(pod: &Object) -> &str {
    pod.text("/spec/nodeName").unwrap_or_default()
}
