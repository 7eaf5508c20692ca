//! Pods, and the objects that create them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;

use super::subject;
use crate::database::containers::SERVER_LABEL;
use crate::duration::{short, since};
use crate::kubernetes::{Object, kinds};
use crate::status::model::ClusterStatus;
use crate::status::snapshot::Snapshot;

/// How long a pod that is not ready, and gives no reason, still counts as starting.
const STARTUP: Duration = Duration::from_mins(2);

pub(super) fn diagnose(snapshot: &Snapshot, status: &mut ClusterStatus) {
    // Replicas fail alike, so each group of them gets one line.
    let mut failing: BTreeMap<_, Vec<(&Object, String)>> = BTreeMap::new();
    for pod in snapshot.objects(kinds::POD) {
        if let Some(cause) = cause(pod) {
            let group = pod
                .text("/metadata/ownerReferences/0/name")
                .unwrap_or(pod.name());
            failing
                .entry((pod.namespace(), group))
                .or_default()
                .push((pod, cause));
        }
    }
    for pods in failing.values() {
        if let [(pod, cause), others @ ..] = pods.as_slice() {
            let more = if others.is_empty() {
                String::new()
            } else {
                format!(" and {} more", others.len())
            };
            status.error(format!("{}{more}", subject(kinds::POD, pod)), cause);
        }
    }
    for (kind, ready, desired) in [
        (kinds::DEPLOYMENT, "/status/readyReplicas", "/spec/replicas"),
        (
            kinds::STATEFUL_SET,
            "/status/readyReplicas",
            "/spec/replicas",
        ),
        (
            kinds::DAEMON_SET,
            "/status/numberReady",
            "/status/desiredNumberScheduled",
        ),
    ] {
        for workload in snapshot.objects(kind) {
            let [ready, desired] =
                [ready, desired].map(|pointer| workload.number(pointer).unwrap_or_default());
            let is_explained = failing
                .values()
                .flatten()
                .any(|(pod, _)| workload.selects(pod));
            let counts = format!("{ready} of {desired} pods are ready");
            if let Some(failure) = workload
                .condition("ReplicaFailure")
                .filter(|failure| failure.status == Some(true))
            {
                status.error(subject(kind, workload), failure.message);
            } else if ready == 0 && desired > 0 && !is_explained {
                status.error(subject(kind, workload), counts);
            } else if ready < desired && !is_explained {
                status.warning(subject(kind, workload), counts);
            }
        }
    }
    for job in snapshot
        .objects(kinds::CRON_JOB)
        .iter()
        .filter(|job| job.items("/status/active").is_empty())
    {
        if let Some(started) = job
            .time("/status/lastScheduleTime")
            .filter(|time| job.time("/status/lastSuccessfulTime") < Some(*time))
        {
            status.error(
                subject(kinds::CRON_JOB, job),
                format!("its last run failed, {} ago", short(since(started))),
            );
        }
    }
}

/// Returns why a pod is not ready.
fn cause(pod: &Object) -> Option<String> {
    if pod.text("/metadata/deletionTimestamp").is_some() {
        return None;
    }
    if matches!(pod.text("/status/phase"), Some("Succeeded" | "Failed")) {
        // Other owners replace such a pod at once, or report that it is missing.
        return pod.label(SERVER_LABEL.0).map(|_| {
            "it has ended, as in a reboot of its node. The operator recreates it within minutes. \
             If not, delete the pod, but not its volume claim"
                .to_owned()
        });
    }
    if pod.is_ready() {
        return None;
    }
    if let Some(scheduled) = pod
        .condition("PodScheduled")
        .filter(|scheduled| scheduled.status == Some(false))
    {
        return Some(format!("{}: {}", scheduled.reason, scheduled.message));
    }
    let containers = || {
        pod.items("/status/initContainerStatuses")
            .iter()
            .chain(pod.items("/status/containerStatuses"))
    };
    if let Some(cause) = containers().find_map(container_failure) {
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
    Some(
        match unready.and_then(|container| container["name"].as_str()) {
            Some("region-gate") => {
                "the region gate is closed: the log of `region-gate` says why".to_owned()
            }
            Some(name) => format!("container {name} fails its readiness probe"),
            None if pod.text("/status/phase") == Some("Running") => {
                "its node does not report".to_owned()
            }
            None => "its containers have not started. Its events say why".to_owned(),
        },
    )
}

fn container_failure(container: &Value) -> Option<String> {
    let name = container["name"].as_str()?;
    let state = &container["state"];
    let exit = |end: &Value| {
        let code = end["exitCode"].as_i64().filter(|code| *code != 0)?;
        let restarts = &container["restartCount"];
        Some(format!(
            "container {name} exits with code {code} ({}), {restarts} restarts",
            end["reason"].as_str()?
        ))
    };
    match state["waiting"]["reason"].as_str() {
        Some("ContainerCreating" | "PodInitializing") => None,
        None => exit(&state["terminated"]),
        Some(reason) => {
            let crash = exit(&container["lastState"]["terminated"])
                .filter(|_| reason == "CrashLoopBackOff");
            Some(format!(
                "{reason}: {}",
                crash
                    .as_deref()
                    .or(state["waiting"]["message"].as_str())
                    .unwrap_or(name)
            ))
        }
    }
}
