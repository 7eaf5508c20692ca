//! Whether the inventory of listed machines is the one that belongs to the state.
//!
//! Both have the cluster's ownership ID, and a serial number that each update raises in the
//! inventory first. So a higher one there is from a killed apply, and a lower one from an old copy.

use clouds::{AnchorResource, AnchorTag, Cloud, OwnershipId, ResourceKind};
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::unchecked;
use crate::cluster::model::ClusterModel;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;
use crate::safeguards::REBUILD_INVENTORY;
use crate::{diagnostics, ownership};

/// Tag of the anchor.
const SERIAL_TAG: &str = "inferadb.com/serial";

/// The entry in `drift` with which a refresh asks the apply to rebuild the inventory.
const MISSING: &str = "the inventory is missing";

/// Returns the serial number of the inventory, unless the state has seen a later one.
pub(super) fn serial(anchor: &AnchorResource, in_state: u64) -> Result<u64, Diagnostic> {
    let serial = anchor.tags.get(SERIAL_TAG).and_then(|it| it.parse().ok());
    let serial = serial.unwrap_or(0);
    if serial >= in_state {
        return Ok(serial);
    }
    Err(Diagnostic::error(format!("The inventory of cluster `{}` is outdated", anchor.name)).detail(format!(
        "It has the serial number {serial}, and the state has {in_state}. Nothing was changed. Set \
         `inventory` in the provider's block `metal` to the current inventory. If that is lost, use \
         an empty directory or bucket, and set `{REBUILD_INVENTORY}=true` for one apply."
    )))
}

/// Makes all other copies of the inventory outdated. Returns the new serial number.
pub(super) async fn raise_serial(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    in_state: u64,
) -> Result<u64, Diagnostics> {
    if cloud.inventory().is_none() {
        return Ok(in_state);
    }
    let next = serial(anchor, in_state)?.saturating_add(1);
    let tag = AnchorTag::Note {
        key: SERIAL_TAG,
        value: Some(next.to_string()),
    };
    let tagged = cloud.tag_anchor(anchor, &tag).await;
    tagged.map_err(|error| diagnostics::apply_error("Cannot write the inventory", &error))?;
    Ok(next)
}

/// Returns whether a finished cluster has no entry, although no destroy has deleted it.
pub(super) async fn is_lost(cloud: &dyn Cloud, state: &ClusterModel) -> clouds::Result<bool> {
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
///
/// Usually, the run has only got the wrong place. A second inventory there would outdate the right
/// one, so the user has to ask for it.
pub(super) fn without_inventory(
    cx: &ReadContext<ProviderData>,
    state: ClusterModel,
) -> Result<ClusterModel, Diagnostic> {
    let summary = format!(
        "The inventory of cluster `{}` is missing",
        state.name.display()
    );
    if !cx.provider_data.safeguards.rebuild_inventory {
        return Err(Diagnostic::error(summary).detail(format!(
            "Nothing was changed. Correct `inventory` in the provider's block `metal`. If the \
             inventory is lost, set `{REBUILD_INVENTORY}=true` for one apply, which rebuilds it from \
             the state. If the cluster was destroyed, run `terraform state rm`."
        )));
    }
    let detail = "The nodes were not checked. The apply rebuilds the inventory from the state.";
    unchecked::report(cx, &summary, detail)?;
    Ok(ClusterModel {
        drift: Value::Known(vec![MISSING.into()]),
        ..state
    })
}

/// Writes the cluster's own entry again, if the refresh has asked for that. The entries of its
/// machines and its secrets follow from the state in each update.
pub(super) async fn rebuild(
    cloud: &dyn Cloud,
    (state, serial): (&ClusterModel, u64),
    id: &MemberId,
) -> clouds::Result<()> {
    let mut drift = state.drift.known().into_iter().flatten();
    let is_requested = drift.any(|it| it.as_str() == Some(MISSING));
    let (Some(inventory), Some(anchor_id)) = (cloud.inventory(), state.anchor_id.known()) else {
        return Ok(());
    };
    if !is_requested || !is_lost(cloud, state).await? {
        return Ok(());
    }
    let anchor = AnchorResource {
        kind: ResourceKind::Cluster,
        id: anchor_id.clone(),
        scope: id.region.scope(),
        name: id.name.clone(),
        ownership_id: state.ownership_id.known().cloned().map(OwnershipId),
        finished: true,
        network_id: None,
        cidr: None,
        tags: [(SERIAL_TAG.to_owned(), serial.to_string())].into(),
    };
    inventory.restore_cluster(&anchor).await
}
