//! Pods, and the objects that create them.

use std::collections::BTreeSet;

use super::nodes::stable_name;
use super::pods::{Failure, cause, pod_problems};
use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::{Node, Pod, age};
use crate::health::status::model::{ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;
use crate::output::duration::short;

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    report_pods(cluster, snapshot, status);
    let pods = snapshot.pods.iter();
    let failing: Vec<_> = pods.filter(|pod| cause(cluster, pod).is_some()).collect();
    for workload in &snapshot.workloads {
        let (ready, desired) = (workload.status.ready, workload.status.desired);
        let subject = subject(workload.status.kind, workload);
        let is_explained = failing.iter().any(|pod| workload.selects(pod));
        let counts = format!("{ready} of {desired} pods are ready");
        if let Some(failure) = workload.condition("ReplicaFailure")
            && failure.status == Some(true)
        {
            let reason = ProblemKind::Condition(failure.reason.to_owned());
            status.error(reason, subject, failure.message);
        } else if ready == 0 && desired > 0 && !is_explained {
            status.error(ProblemKind::Down, subject, counts);
        } else if ready < desired && !is_explained {
            status.warning(subject, counts);
        } else if let Some(runs) = &workload.status.runs
            && runs.active.as_ref().is_none_or(Vec::is_empty)
            && runs.last_successful_time < runs.last_schedule_time
            && let Some(started) = &runs.last_schedule_time
        {
            let cause = format!("its last run failed, {} ago", short(age(started)));
            status.error(ProblemKind::Failing, subject, cause);
        }
    }
}

/// A workload has as many failing pods as its worst revision has. The rollout of a Deployment whose
/// only pod crashes adds a second pod that crashes alike, and then stalls. That is not worse.
fn report_pods(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let mut counted = BTreeSet::new();
    for problem in pod_problems(cluster, &snapshot.pods) {
        let kind = match problem.cause.failure {
            Some(Failure::Pull) => ProblemKind::Missing,
            Some(Failure::Config) => ProblemKind::Invalid,
            Some(Failure::Crash) => ProblemKind::Failing,
            Some(Failure::Unschedulable) => ProblemKind::Full,
            None => ProblemKind::Down,
        };
        let name = workload_of(problem.pod, snapshot.nodes.as_deref().unwrap_or_default());
        let is_new = |index: &usize| counted.insert((kind.clone(), name.clone(), *index));
        let affected = vec![name.as_str(); (0..=problem.others).filter(is_new).count()];
        status.error_of(kind, affected, problem.subject(), problem.text());
    }
}

/// Returns a name that a pod's replacement has too.
fn workload_of(pod: &Pod, nodes: &[Node]) -> String {
    let (kind, owner) = pod.owner();
    let name = match kind {
        // A Deployment appends a hash to the names of its ReplicaSets, and a CronJob appends the time
        // to the names of its Jobs.
        "ReplicaSet" => {
            let hash = pod.label("pod-template-hash").unwrap_or_default();
            owner.trim_suffix(hash).to_owned()
        }
        "Job" => owner.trim_end_matches(char::is_numeric).to_owned(),
        "Node" => nodes
            .iter()
            .find(|node| node.name() == owner)
            .map_or_default(stable_name),
        _ => owner.to_owned(),
    };
    format!("Pod of {}/{name}", pod.namespace().unwrap_or_default())
}
