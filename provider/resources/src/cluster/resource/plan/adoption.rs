//! Plans the creation of a cluster that already runs on listed machines.

use std::sync::Arc;

use clouds::Cloud;
use talos::config::Edit;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::listed::{DESTROY_FIRST, network};
use crate::cluster::access::machines::CONTRACT_TAG;
use crate::cluster::execute::refusals::bullets;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::resource::adoption;
use crate::diagnostics;
use crate::provider_data::ProviderData;
use crate::values::list_value;

/// Returns `None` while the region or the place of the inventory is unknown.
async fn inventory(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
) -> Result<Option<Arc<dyn Cloud>>, Diagnostics> {
    let Ok(region) = parse_region_id(&plan.region_id) else {
        return Ok(None);
    };
    let connection = cx.provider_data.connection_if_known(&region.cloud_region);
    Ok(connection.await?.map(|it| Arc::clone(&it.cloud)))
}

/// Refuses `-replace`, and the creation of a cluster that exists or whose adoption is unfinished.
pub(in crate::cluster::resource) async fn check_existing(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    if !plan.lists_machines() {
        return Ok(());
    }
    let Some(cloud) = inventory(cx, plan).await? else {
        return Ok(());
    };
    let Some(anchor) = adoption::existing_anchor(&*cloud, plan).await? else {
        return Ok(());
    };
    if !anchor.finished {
        return Ok(adoption::check_resumption(&anchor, plan)?);
    }
    let name = &anchor.name;
    let owner = anchor.ownership_id.as_ref().map_or("", |id| &id.0);
    if cx.provider_data.planned.is_in_state(owner) {
        let summary = format!("Cluster `{name}` cannot be replaced");
        return Err(Diagnostic::error(summary).detail(DESTROY_FIRST).into());
    }
    if adoption::takes_over(&anchor, plan) {
        return Ok(());
    }
    let machines = cloud.machines(&anchor.id).await;
    let machines =
        machines.map_err(|error| diagnostics::read_error("Cannot read the inventory", &error))?;
    let contract = machines.iter().find_map(|it| it.tags.get(CONTRACT_TAG));
    let contract = contract.map_or("VERSION", String::as_str);
    // On a cloud, the next step would be an import.
    let detail = format!(
        "An earlier apply created it, so a state may already manage it. Nothing was changed.\n\n\
         If that apply was killed before Terraform saved the cluster, or if the state is lost, put \
         this into the block `metal`, and apply:\n\n{}",
        adopt_block(contract, owner)
    );
    Err(
        Diagnostic::error(format!("Cluster `{name}` already exists"))
            .detail(detail)
            .at(path!("name"))
            .into(),
    )
}

/// Returns the indented block with which a state takes a cluster that the inventory knows.
pub(super) fn adopt_block(contract: &str, owner: &str) -> String {
    format!(
        "    adopt {{\n      config_contract = \"{contract}\"\n      ownership_id    = \"{owner}\"\n    }}"
    )
}

/// Reads the cluster to adopt, and lists what will change on its nodes.
pub(super) async fn plan_adoption(
    cx: &PlanContext<ProviderData>,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    if plan.adoption().is_none() {
        return Ok(());
    }
    let name = plan.name.display().to_string();
    let cloud = inventory(cx, plan).await?;
    let inspection = adoption::inspect(cloud.as_deref(), plan, network(cx, plan).await?);
    let Some(running) = Box::pin(inspection).await? else {
        cx.warn(
            Diagnostic::warning(format!(
                "Cannot show what the adoption of cluster `{name}` changes"
            ))
            .detail(
                "It depends on values that are known only in the apply. The apply stops unless the \
             configuration fits the nodes.",
            ),
        );
        plan.rollout = Value::unknown();
        return Ok(());
    };
    if let Some(rollout) = plan.rollout.known_mut() {
        let paths = |edit| {
            let changes = running.changes.keys().filter(|change| change.edit == edit);
            list_value(&changes.map(|change| &change.path).collect::<Vec<_>>())
        };
        rollout.added_paths = paths(Edit::Add);
        rollout.changed_paths = paths(Edit::Change);
        rollout.removed_paths = paths(Edit::Remove);
    }
    let lines = running.changes.iter().map(|(change, nodes)| {
        let nodes: Vec<&str> = nodes.iter().map(String::as_str).collect();
        format!(
            "\n- {:?} `{}` on {}",
            change.edit,
            change.path,
            nodes.join(", ")
        )
    });
    cx.warn(Diagnostic::warning(format!("This apply adopts the running cluster `{name}`")).detail(format!(
        "No node is drained or rebooted, and no disk is erased. {} settings change, one node at a \
         time.{}",
        running.changes.len(),
        lines.collect::<Vec<_>>().concat()
    )));
    let is_recorded = match &cloud {
        Some(cloud) => adoption::existing_anchor(&**cloud, plan).await?.is_some(),
        None => false,
    };
    if running.is_managed() && !is_recorded {
        let summary = format!("Another state may manage cluster `{name}`");
        cx.warn(Diagnostic::warning(summary).detail(
            "Its nodes have the label of this provider, but this inventory does not have the \
             cluster. Two states would undo each other's changes. Continue only if the other state \
             and its inventory are lost.",
        ));
    }
    if !running.unlisted.is_empty() {
        let summary = format!("Nodes of cluster `{name}` are not listed");
        cx.warn(Diagnostic::warning(summary).detail(format!(
            "The provider will not upgrade these, nor check that they support a new version of \
             Kubernetes:\n{}\n\nAdd their `machine` blocks now, because only the first apply adopts.",
            bullets(&running.unlisted)
        )));
    }
    Ok(())
}
