//! Changes the root disks of existing nodes.

use std::collections::BTreeMap;

use clouds::{Machine, RootDisk};
use talos::lifecycle::Operation;
use tf_provider::Diagnostics;

use super::cluster_context::{ClusterContext, lifecycle_error};
use super::desired::{DesiredNode, desired_nodes};
use super::machines::require_address;
use super::model::ClusterModel;
use super::rolling_update::in_update_order;
use crate::diagnostics;

/// Tag of machines whose disk grows: the new size and the boot ID before the change, so that the next apply resumes it.
const GROWS_TAG: &str = "inferadb.com/disk-grows";

/// The nodes whose disk has grown, with their boot IDs at that time. Talos extends its partition when it boots.
#[derive(Default)]
pub(super) struct GrownDisks(BTreeMap<String, String>);

impl GrownDisks {
    /// Returns whether a node still has to reboot to use its larger disk. An upgrade of Talos may have rebooted it already.
    pub(super) async fn requires_reboot(&self, operation: &Operation<'_>, machine: &Machine) -> Result<bool, Diagnostics> {
        let Some(boot_id) = self.0.get(&machine.name()) else { return Ok(false) };
        Ok(operation.boot_id(&require_address(machine)?).await.map_err(lifecycle_error)? == *boot_id)
    }
}

/// Changes the disks of all nodes whose size or type has changed. The nodes reboot later, together with their other changes.
pub(super) async fn change_disks(
    cluster_context: &ClusterContext<'_>,
    prior: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<GrownDisks, Diagnostics> {
    let before = desired_nodes(prior).unwrap_or_default();
    let mut grown = GrownDisks::default();
    for machine in in_update_order(existing) {
        let name = machine.name();
        let (Some(before), Some(node)) = (before.get(&name), cluster_context.planned.get(&name)) else { continue };
        let grows = grows(before, node);
        // Nodes that will be replaced get the new disk with the new machine.
        if !cluster_context.fits(machine) || (!grows && before.disk_type == node.disk_type) {
            continue;
        }
        let failed = |error: clouds::Error| diagnostics::apply_error(&format!("Cannot change the disk of node `{name}`"), &error);
        let cloud = cluster_context.cloud();
        let disk = RootDisk { size_gib: node.disk_size, volume_type: node.disk_type.clone(), encryption_key: None };
        tracing::info!(node = name, size_gib = disk.size_gib, disk_type = disk.volume_type, "changing the disk of the node");
        if grows {
            let prefix = format!("{}@", node.disk_size);
            let boot_id = if let Some(boot_id) = machine.tags.get(GROWS_TAG).and_then(|tag| tag.strip_prefix(&prefix)) {
                boot_id.to_owned()
            } else {
                let operation = cluster_context.operation(deadline)?;
                let boot_id = operation.boot_id(&require_address(machine)?).await.map_err(lifecycle_error)?;
                cloud.tag_machine(&machine.id, GROWS_TAG, &format!("{prefix}{boot_id}")).await.map_err(failed)?;
                boot_id
            };
            grown.0.insert(name.clone(), boot_id);
        }
        cloud.change_disk(&machine.id, &disk).await.map_err(failed)?;
    }
    Ok(grown)
}

/// Returns whether the disk of a node grows, which takes a reboot.
pub(super) fn grows(before: &DesiredNode, after: &DesiredNode) -> bool {
    after.disk_size > before.disk_size
}
