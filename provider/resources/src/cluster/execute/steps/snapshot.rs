//! Saves etcd before the changes that can break it.

use planner::{Plan, PlannedStep, Task};
use talos::config::Component;
use tf_provider::{Diagnostic, Diagnostics, path};

use crate::cluster::execute::run::Context;
use crate::cluster::snapshots::name::SnapshotVersions;
use crate::cluster::snapshots::store::take_snapshot;

pub(crate) async fn snapshot_etcd(
    cx: &Context<'_>,
    plan: &Plan,
    task: Task,
) -> Result<(), Diagnostics> {
    cx.report("Taking a snapshot of etcd");
    // The snapshot is named after the oldest versions, because the oldest member decides the format
    // of the data.
    let voters: Vec<_> = cx
        .observed
        .nodes()
        .into_iter()
        .filter(|node| node.state.is_healthy_voter())
        .collect();
    let versions = SnapshotVersions {
        talos: voters
            .iter()
            .filter_map(|node| Some(node.facts.talos.as_ref()?.version.clone()))
            .min(),
        kubernetes: voters
            .iter()
            .filter_map(|node| node.facts.config()?.component_version(Component::ApiServer))
            .min(),
    };
    let addresses = cx.observed.addresses(planner::Machine::is_healthy_voter);
    let snapshot = Box::pin(cx.operation.etcd_snapshot(&addresses));
    take_snapshot(
        cx.run.provider,
        cx.run.spec,
        cx.keyring,
        &versions,
        snapshot,
    )
    .await
    .map_err(|error| {
        let (change, state) = if task == Task::SnapshotWithNewCas {
            ("removal of the old CAs", "The nodes still accept them")
        } else {
            let risk = plan.steps.iter().find_map(PlannedStep::risk_to_etcd);
            (risk.unwrap_or("change"), "No node was changed")
        };
        Diagnostic::error(format!("Cannot take an etcd snapshot before the {change}"))
            .detail(format!(
                "{}. {}\n\n{state}. Correct the cause and apply again. To continue \
                 without a snapshot, remove the `etcd_snapshots` block.",
                error.summary(),
                error.detail_text().trim_end()
            ))
            .at(path!("etcd_snapshots"))
            .into()
    })
}
