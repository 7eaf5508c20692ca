//! Pods, and the objects that create them.

use std::collections::BTreeSet;

use super::nodes::stable_name;
use super::pods::{Failure, cause, owner, pod_problems};
use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Object, kinds};
use crate::health::status::model::{ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;
use crate::output::duration::{short, since};

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let pods = snapshot.objects(kinds::POD);
    report_pods(cluster, snapshot, status);
    let failing: Vec<_> = (pods.iter())
        .filter(|pod| cause(cluster, pod).is_some())
        .collect();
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
            let is_explained = failing.iter().any(|pod| workload.selects(pod));
            let counts = format!("{ready} of {desired} pods are ready");
            if let Some(failure) = workload
                .condition("ReplicaFailure")
                .filter(|failure| failure.status == Some(true))
            {
                let reason = ProblemKind::Condition(failure.reason.to_owned());
                status.error(reason, subject(kind, workload), failure.message);
            } else if ready == 0 && desired > 0 && !is_explained {
                status.error(ProblemKind::Down, subject(kind, workload), counts);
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
                ProblemKind::Failing,
                subject(kinds::CRON_JOB, job),
                format!("its last run failed, {} ago", short(since(started))),
            );
        }
    }
}

/// A workload has as many failing pods as its worst revision has. The rollout of a Deployment whose
/// only pod crashes adds a second pod that crashes alike, and then stalls. That is not worse.
fn report_pods(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let mut counted = BTreeSet::new();
    for problem in pod_problems(cluster, snapshot.objects(kinds::POD)) {
        let kind = match problem.cause.failure {
            Some(Failure::Pull) => ProblemKind::Missing,
            Some(Failure::Config) => ProblemKind::Invalid,
            Some(Failure::Crash) => ProblemKind::Failing,
            Some(Failure::Unschedulable) => ProblemKind::Full,
            None => ProblemKind::Down,
        };
        let name = workload_of(problem.pod, snapshot.objects(kinds::NODE));
        let is_new = |index: &usize| counted.insert((kind.clone(), name.clone(), *index));
        let affected = vec![name.as_str(); (0..=problem.others).filter(is_new).count()];
        status.error_of(kind, affected, problem.subject(), problem.text());
    }
}

/// Returns a name that a pod's replacement has too.
fn workload_of(pod: &Object, nodes: &[Object]) -> String {
    let owner = owner(pod);
    let name = match pod.text("/metadata/ownerReferences/0/kind") {
        // A Deployment appends a hash to the names of its ReplicaSets, and a CronJob appends the time
        // to the names of its Jobs.
        Some("ReplicaSet") => {
            let hash = pod.label("pod-template-hash").unwrap_or_default();
            owner.trim_suffix(hash).to_owned()
        }
        Some("Job") => owner.trim_end_matches(char::is_numeric).to_owned(),
        Some("Node") => nodes
            .iter()
            .find(|node| node.name() == owner)
            .map_or_default(stable_name),
        _ => owner.to_owned(),
    };
    format!("Pod of {}/{name}", pod.namespace().unwrap_or_default())
}
