//! Pods, and the objects that create them.

use super::pods::{cause, pod_problems};
use super::subject;
use crate::duration::{short, since};
use crate::inventory::Cluster;
use crate::kubernetes::kinds;
use crate::status::model::ClusterStatus;
use crate::status::snapshot::Snapshot;

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let pods = snapshot.objects(kinds::POD);
    for problem in pod_problems(cluster, pods) {
        status.error(problem.subject(), problem.text());
    }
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
