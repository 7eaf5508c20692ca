//! Changes the root disk of a running node.

use clouds::RootDisk;
use planner::Disk;
use tf_provider::Diagnostics;

use crate::capabilities::require;
use crate::cluster::access::machines::{DISK_TAG, DiskTag};
use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::diagnostics;

pub(crate) async fn change_disk(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let desired = cx.desired(&node.state.node)?;
    cx.report(&format!(
        "Changing the disk: {} GiB of {}",
        desired.disk_size, desired.disk_type
    ));
    let grew_in = if node.state.disk == Disk::TooSmall {
        &cx.within(RESPONSE_TIMEOUT)
            .boot_id(&node.address()?)
            .await
            .map_err(|error| cx.wait_error(error))?
    } else {
        DiskTag::of(&node.machine.tags).map_or("", |tag| tag.grew_in)
    };
    let tag = DiskTag {
        size: desired.disk_size,
        disk_type: &desired.disk_type,
        grew_in,
    };
    // The tag comes first, with an empty type. After a kill, it shows the next apply that the
    // change is unfinished, and that the node still needs a reboot to use the new space.
    cx.run
        .tag(
            node.machine,
            DISK_TAG,
            &DiskTag {
                disk_type: "",
                ..tag
            }
            .value(),
        )
        .await?;
    let disk = RootDisk {
        size_gib: desired.disk_size,
        volume_type: desired.disk_type.clone(),
        encryption_key: None,
    };
    let disks = require(cx.run.cloud().root_disks(), "changes to root disks")?;
    let changed = disks.change_disk(&node.machine.id, &disk).await;
    changed.map_err(|error| {
        diagnostics::apply_error(
            &format!("Cannot change the disk of node `{}`", node.name()),
            &error,
        )
    })?;
    cx.run.tag(node.machine, DISK_TAG, &tag.value()).await
}
