//! Why pods are not ready. `status` and the waits for Flux both use it.

use std::collections::BTreeMap;
use std::time::Duration;

use container_errors::{Exit, Problem, short_image};
use k8s_openapi::api::core::v1::ContainerStatus;

use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::{Pod, age};
use crate::clients::kubernetes::kinds;
use crate::database::containers::SERVER_LABEL;

/// How long a pod that is not ready, and gives no reason, still counts as starting.
const STARTUP: Duration = Duration::from_mins(2);

/// How long a new pod may fail for want of a Secret, a volume or another pod, which are on their
/// way.
const PATIENCE: Duration = Duration::from_secs(30);

/// The pods of one owner that are not ready. Replicas fail alike, so the first pod stands for all.
pub(in crate::health::status) struct PodProblem<'a> {
    pub(in crate::health::status) pod: &'a Pod,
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
        let created = self.pod.metadata.creation_timestamp.as_ref();
        let is_new = created.is_some_and(|created| age(created) < PATIENCE);
        (self.cause.failure).filter(|failure| *failure == Failure::Pull || !is_new)
    }
}

/// Returns the problems of these pods, the most likely cause of the others first.
pub(in crate::health::status) fn pod_problems<'a>(
    cluster: &Cluster,
    pods: &'a [Pod],
) -> Vec<PodProblem<'a>> {
    let mut groups: BTreeMap<_, Vec<(&Pod, Cause)>> = BTreeMap::new();
    for pod in pods {
        if let Some(cause) = cause(cluster, pod) {
            let group = groups.entry((pod.namespace(), pod.owner().1));
            group.or_default().push((pod, cause));
        }
    }
    // The pods of the CNI are in the network of their nodes, and all other pods wait for them.
    let rank = |pod: &Pod, cause: &Cause| {
        let failure = cause.failure;
        (
            failure.is_none(),
            pod.spec.host_network != Some(true),
            failure,
        )
    };
    let first = |group: Vec<(&'a Pod, Cause)>| {
        let others = group.len().saturating_sub(1);
        let (pod, cause) = (group.into_iter()).min_by_key(|(pod, cause)| rank(pod, cause))?;
        Some(PodProblem { pod, others, cause })
    };
    let mut problems: Vec<PodProblem> = groups.into_values().filter_map(first).collect();
    problems.sort_by_key(|problem| rank(problem.pod, &problem.cause));
    problems
}

/// Returns why a pod is not ready.
pub(super) fn cause(cluster: &Cluster, pod: &Pod) -> Option<Cause> {
    if pod.metadata.deletion_timestamp.is_some() {
        return None;
    }
    if pod.has_ended() {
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
    let status = &pod.status;
    let containers = || {
        (status
            .init_container_statuses
            .iter()
            .chain(&status.container_statuses))
        .flatten()
    };
    if let Some(cause) = containers().find_map(|status| container_failure(cluster, pod, status)) {
        return Some(cause);
    }
    let is_starting = (status.start_time.as_ref()).is_some_and(|start| age(start) < STARTUP);
    if is_starting || (pod.owner().0 == "Job" && pod.is_running()) {
        return None;
    }
    let unready = containers().find(|container| {
        !container.ready && (container.state.as_ref()).is_some_and(|state| state.running.is_some())
    });
    let text = match unready.map(|container| container.name.as_str()) {
        Some("region-gate") => {
            "the region gate is closed: the log of `region-gate` says why".to_owned()
        }
        Some(name) => format!("container {name} fails its readiness probe"),
        None if pod.is_running() => "its node does not report".to_owned(),
        None => "its containers have not started. Its events say why".to_owned(),
    };
    Some(Cause::new(None, text))
}

fn container_failure(cluster: &Cluster, pod: &Pod, container: &ContainerStatus) -> Option<Cause> {
    let mut cause = match Problem::of(container)? {
        Problem::Pull(error) => Cause {
            failure: Some(Failure::Pull),
            text: format!("node `{}` {error}", node(pod)),
            advice: Some(error.cause().advice(cluster.is_on_docker())),
        },
        Problem::Config(message) => {
            let text = format!("{message}, {}", place(pod, container));
            Cause::new(Some(Failure::Config), text)
        }
        Problem::Exit(exit) => crash(cluster, pod, container, &exit),
    };
    let waiting = (container.state.as_ref()).and_then(|state| state.waiting.as_ref());
    if let Some(reason) = waiting.and_then(|waiting| waiting.reason.as_ref()) {
        cause.text = format!("{reason}: {}", cause.text);
    }
    Some(cause)
}

fn crash(cluster: &Cluster, pod: &Pod, container: &ContainerStatus, exit: &Exit) -> Cause {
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
fn has_restarting_probe(pod: &Pod, name: &str) -> bool {
    let mut own = pod.containers().filter(|container| container.name == name);
    own.any(|container| container.liveness_probe.is_some() || container.startup_probe.is_some())
}

fn place(pod: &Pod, container: &ContainerStatus) -> String {
    let image = short_image(&container.image);
    format!("with image `{image}` on node `{}`", node(pod))
}

fn node(pod: &Pod) -> &str {
    pod.spec.node_name.as_deref().unwrap_or_default()
}
