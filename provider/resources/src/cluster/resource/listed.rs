//! The endpoints of a cluster whose machines the user lists, and what a destroy does to those.

use clouds::{AnchorResource, Cloud, ClusterState, Endpoints, Machine};
use planner::listed::Erasures;
use tf_provider::{Diagnostic, Diagnostics, Value};

use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::execute::reset::Resetter;
use crate::cluster::model::ClusterModel;
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::recorder::{Apply, StateRecorder};
use crate::ownership;

/// Records the planned endpoints, which other clouds get from their load balancer.
pub(super) async fn set_endpoints(
    cloud: &dyn Cloud,
    plan: &ClusterModel,
    cluster: ClusterState,
    recorder: &StateRecorder<'_>,
) -> clouds::Result<ClusterState> {
    let url = plan.metal.known().and_then(|metal| metal.endpoint.as_str());
    let (Some(inventory), Some(url), Value::Known(first)) =
        (cloud.inventory(), url, plan.first_address())
    else {
        return Ok(cluster);
    };
    let endpoints = Endpoints {
        api_address: url.trim_start_matches("https://").to_owned(),
        talos_api_address: first,
    };
    let cluster = inventory
        .set_endpoints(&cluster.anchor_id, &endpoints)
        .await?;
    recorder.set_cluster(&cluster);
    Ok(cluster)
}

/// Returns whether a destroy resets the machines. Those of an unfinished adoption were never ours.
pub(super) fn wipes_on_destroy(state: &ClusterModel) -> bool {
    let is_adopting = state.adoption().is_some() && state.status.as_str() != Some(ownership::READY);
    state.has_metal_flag(|metal| &metal.wipe_on_destroy) && !is_adopting
}

/// Returns whether listed machines can outlive a destroy. `machines` is how many are not reset yet.
pub(super) fn leaves_machines_running(state: &ClusterModel, machines: usize) -> bool {
    if wipes_on_destroy(state) {
        !state.given_up_nodes().is_empty()
    } else {
        state.lists_machines() && machines > 0
    }
}

/// Returns the error for a destroy that would delete a state whose inventory is lost.
pub(super) fn only_copy_of_secrets(state: &ClusterModel) -> Diagnostic {
    let name = state.name.display();
    Diagnostic::error(format!("Only the state has the secrets of cluster `{name}`")).detail(
        "The machines keep running, and the inventory is missing. Nothing was changed. Apply first, \
         which writes the inventory again. To give the secrets up, run `terraform state rm`.",
    )
}

/// Fails if a destroy cannot do the resets of its plan, because it has found no inventory.
pub(super) fn check_nothing_to_wipe(
    state: &ClusterModel,
    planned: &Erasures,
) -> Result<(), Diagnostic> {
    if planned.resets.is_empty() {
        return Ok(());
    }
    Err(Diagnostic::error(format!("Cannot wipe cluster `{}` without its inventory", state.name.display())).detail(
        "No machine was changed. Apply first, which writes the inventory again. If an earlier destroy \
         has already reset the machines, run `terraform state rm`.",
    ))
}

/// Resets all machines, if the user has asked for that.
pub(super) async fn wipe(
    cx: &dyn Apply,
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    (state, private): (&ClusterModel, &ClusterPrivate),
    machines: &[Machine],
    erasures: &Erasures,
) -> Result<(), Diagnostics> {
    if !wipes_on_destroy(state) || machines.is_empty() {
        return Ok(());
    }
    let location = private
        .keyring
        .as_ref()
        .map_or(SecretsLocation::SecretStore, |it| {
            SecretsLocation::State(Some(it))
        });
    let secrets = secret_sources::read(cloud, anchor, machines, location).await?;
    let keyring = secrets.readable(anchor)?.ok_or_else(|| {
        Diagnostic::error(format!("The secrets of cluster `{}` are lost", anchor.name))
            .detail("No machine was reset. Restore the inventory, or reset the machines from their boot menus.")
    })?;
    let (talos, _) = keyring.connect(
        state
            .load_balancer_endpoint
            .require("load_balancer_endpoint")?,
    )?;
    let resetter = Resetter {
        cloud,
        talos: &talos,
        erasures,
        given_up_nodes: &state.given_up_nodes(),
        after: state.after_reset(),
        deadline: cx.deadline(),
        deletes_entries: true,
    };
    for warning in Box::pin(resetter.reset(&Vec::from_iter(machines))).await? {
        cx.warn(warning);
    }
    Ok(())
}
