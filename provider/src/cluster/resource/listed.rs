//! The inventory of a cluster whose machines the user lists, and what a destroy does to those.

use clouds::tags::ADDRESS;
use clouds::{AnchorResource, Cloud, ClusterState, Endpoints, Machine, OwnershipId, ResourceKind};
use futures_util::future::join_all;
use planner::listed::{Erasures, Presence, Stage};
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::unchecked;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::listed::{ask, entry_of};
use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::execute::reset::{Resetter, collect};
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::recorder::{Apply, StateRecorder};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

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

/// Records the new addresses of machines, if each of them responds at its own.
pub(super) async fn move_machines(
    cloud: &dyn Cloud,
    spec: &Spec,
    keyring: &Keyring,
    machines: &[Machine],
) -> Result<(), Diagnostics> {
    let moved = machines.iter().filter_map(|machine| {
        let listed = spec.nodes.get(&machine.name())?.listed.as_ref()?;
        Some((entry_of(machine)?, listed)).filter(|_| machine.private_ip != Some(listed.address))
    });
    let moved: Vec<_> = moved.collect();
    if moved.is_empty() {
        return Ok(());
    }
    let (talos, _) = &keyring.connect(&spec.input.cluster.endpoint)?;
    let mut checks = Vec::new();
    for (entry, listed) in &moved {
        checks.push(async move {
            let (answer, cause) = ask(&talos.node(&listed.address.to_string()), entry).await;
            // Before its first config, the installation checks the machine.
            if entry.presence(&answer) == Presence::Responds || entry.stage == Stage::Claimed {
                return Ok(());
            }
            Err(Diagnostic::error(format!(
                "Node `{}` is not at `{}`",
                entry.node, listed.address
            ))
            .detail(format!(
                "There, {cause}. No machine was changed. Correct `address`. To use another \
                     machine, give it another `index`."
            ))
            .at(listed.path.clone().attribute("address"))
            .into())
        });
    }
    collect(join_all(checks).await)?;
    for (entry, listed) in moved {
        let tagged = cloud
            .tag_machine(&entry.id.0, ADDRESS, &listed.address.to_string())
            .await;
        tagged.map_err(|error| diagnostics::apply_error("Cannot record an address", &error))?;
    }
    Ok(())
}

/// Returns whether a finished cluster has no entry, although no destroy has deleted it.
pub(super) async fn has_lost_inventory(
    cloud: &dyn Cloud,
    state: &ClusterModel,
) -> clouds::Result<bool> {
    let (Some(inventory), Some(ownership::READY), Some(id), Some(owner)) = (
        cloud.inventory(),
        state.status.as_str(),
        state.anchor_id.as_str(),
        state.ownership_id.known(),
    ) else {
        return Ok(false);
    };
    inventory.is_lost(id, &OwnershipId(owner.clone())).await
}

/// Returns the state after a refresh that has found no inventory.
pub(super) fn without_inventory(
    cx: &ReadContext<ProviderData>,
    state: ClusterModel,
) -> Result<ClusterModel, Diagnostic> {
    unchecked::report(
        cx,
        &format!(
            "The inventory of cluster `{}` is missing",
            state.name.display()
        ),
        "The nodes were not checked. If `inventory` in the provider's block `metal` is wrong, correct \
         it. Otherwise, the next apply writes the inventory again from the state.",
    )?;
    Ok(ClusterModel {
        drift: Value::Known(vec!["the inventory is missing".into()]),
        ..state
    })
}

/// Writes the cluster's own entry again. The entries of its machines and its secrets follow from the
/// state in each update.
pub(super) async fn restore_inventory(
    cloud: &dyn Cloud,
    state: &ClusterModel,
    id: &MemberId,
) -> clouds::Result<()> {
    let (Some(inventory), Some(anchor_id)) = (cloud.inventory(), state.anchor_id.known()) else {
        return Ok(());
    };
    let anchor = AnchorResource {
        kind: ResourceKind::Cluster,
        id: anchor_id.clone(),
        scope: id.region.scope(),
        name: id.name.clone(),
        ownership_id: state.ownership_id.known().cloned().map(OwnershipId),
        finished: true,
        network_id: None,
        cidr: None,
        tags: clouds::tags::Tags::new(),
    };
    inventory.restore_cluster(&anchor).await
}

/// Returns whether a destroy resets the machines. Those of an unfinished adoption were never ours.
pub(super) fn wipes_on_destroy(state: &ClusterModel) -> bool {
    let is_adopting = state.adoption().is_some() && state.status.as_str() != Some(ownership::READY);
    state.has_metal_flag(|metal| &metal.wipe_on_destroy) && !is_adopting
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
        deletes_entries: true,
    };
    for warning in Box::pin(resetter.reset(&Vec::from_iter(machines))).await? {
        cx.warn(warning);
    }
    Ok(())
}
