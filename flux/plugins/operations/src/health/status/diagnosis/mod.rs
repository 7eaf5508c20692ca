//! Turns a snapshot into figures and problems. The modules run in the order in which failures
//! spread, so that the first problem of a cluster is most likely the cause of the others.

mod apps;
mod certificates;
mod controllers;
mod database;
mod gateway;
mod nodes;
mod pods;
mod volumes;
mod workloads;

use std::collections::BTreeMap;

use inferadb_terminal::error::{Error, Result};
use provider_requests::cluster::Health;

use super::model::{ClusterStatus, ProblemKind};
use super::snapshot::Snapshot;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kind, Object};
use crate::deployment::preview::PAGES_NOBODY;
pub(super) use nodes::report_machines;
pub(super) use pods::{Failure, PodProblem, pod_problems};

pub(super) fn diagnose(
    cluster: &Cluster,
    snapshot: &Snapshot,
    health: &Result<Health>,
    status: &mut ClusterStatus,
) {
    nodes::diagnose(snapshot, health, status);
    report_gaps(snapshot, status);
    controllers::diagnose_inputs(cluster, snapshot, status);
    certificates::diagnose(snapshot, status);
    volumes::diagnose(cluster, snapshot, status);
    workloads::diagnose(cluster, snapshot, status);
    status.apps = apps::list(cluster, snapshot);
    if cluster.has_database() {
        database::diagnose(cluster, snapshot, status);
    }
    gateway::diagnose(cluster, snapshot, status);
    controllers::diagnose_appliers(snapshot, status);
    if cluster.pages_nobody {
        status.warning("Alerts", PAGES_NOBODY);
    }
    match &snapshot.monitoring {
        Ok(Some(monitoring)) => monitoring.report(status),
        Ok(None) => {}
        Err(error) => status.warning(
            "Alerts",
            format!(
                "unknown: cannot read Prometheus: {}",
                without_request(error)
            ),
        ),
    }
}

fn report_gaps(snapshot: &Snapshot, status: &mut ClusterStatus) {
    let mut kinds_by_cause: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (kind, error) in snapshot.gaps() {
        // The request's path would make each cause unique.
        kinds_by_cause
            .entry(without_request(error))
            .or_default()
            .push(kind);
    }
    for (cause, kinds) in kinds_by_cause {
        let cause = format!("{cause}. Not checked: {}", kinds.join(", "));
        status.error_of(ProblemKind::Unknown, kinds, "Kubernetes API", cause);
    }
}

fn without_request(error: &Error) -> &str {
    error.answer().unwrap_or(error.problem())
}

fn subject(kind: Kind, object: &Object) -> String {
    format!("{} {}", kind.name, object.qualified_name())
}
