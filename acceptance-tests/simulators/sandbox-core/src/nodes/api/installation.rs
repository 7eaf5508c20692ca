//! The first installation on a machine that has booted from an ISO or the network.

use std::sync::Arc;

use tonic::Status;

use super::{Call, issue_certificate, server};
use crate::nodes::config::MachineConfig;
use crate::nodes::installer::Installer;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Content, HardDisk, Node, Stage};
use crate::nodes::versions;

/// Returns the name of the disk to install to: the first that matches, whatever is on it. `None` if
/// Talos is installed.
pub(super) fn target(node: &Node, config: &MachineConfig) -> Result<Option<String>, Status> {
    let Some(hardware) = node
        .hardware
        .as_ref()
        .filter(|it| it.system_disk().is_none())
    else {
        return Ok(None);
    };
    let is_selected = |disk: &&HardDisk| {
        config.selects_disk(
            &format!("/dev/{}", disk.name),
            disk.serial.as_deref(),
            disk.wwid().as_deref(),
        )
    };
    match hardware.disks.iter().find(is_selected) {
        Some(disk) => Ok(Some(disk.name.clone())),
        None => Err(Status::invalid_argument(
            "configuration validation failed: no disks matched the expression",
        )),
    }
}

/// Runs the installer. Returns whether it has succeeded.
pub(super) async fn run(
    runtime: &Arc<Runtime>,
    id: &str,
    boot: u64,
    config: &MachineConfig,
    disk: &str,
) -> bool {
    let talos = runtime.state.update(|state| {
        let node = state.in_boot(id, boot)?;
        node.stage = Stage::Installing;
        Some(node.system.talos.clone())
    });
    // Since v1.14, apid runs from the start, and takes the cluster's certificate as soon as it can
    // (`APIController` of Talos).
    if talos.is_some_and(|talos| versions::minor(&talos) >= 14)
        && config.is_control_plane()
        && let Ok(api) = issue_certificate(runtime, id, config, config)
    {
        runtime.state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                node.api = Some(api);
                node.config = Some(config.clone());
            }
        });
        server::open(runtime, id, false);
    }
    let Ok(installer) = Installer::pull(&config.installer_image(), &runtime.schematics) else {
        return false;
    };
    let (_, has_succeeded) = installer.run(runtime, id, boot).await;
    runtime.state.update(|state| {
        let hardware = state
            .in_boot(id, boot)
            .and_then(|node| node.hardware.as_mut());
        let target = hardware.and_then(|it| it.disks.iter_mut().find(|it| it.name == disk));
        if let Some(target) = target.filter(|_| has_succeeded) {
            target.content = Content::Talos;
            state.erasures.push(format!("{id}: {disk}"));
        }
    });
    // The new partitions appear before the reboot.
    tokio::time::sleep(runtime.timing.boot * 4).await;
    has_succeeded
}

/// Records a change that the reboot after the installation would lose.
pub(super) fn check_call(call: &Call, method: &str) {
    let is_change = ["ApplyConfiguration", "Bootstrap", "EtcdRecover", "Reset"].contains(&method);
    if is_change
        && call
            .read(|node| node.stage == Stage::Installing)
            .unwrap_or_default()
    {
        let text = format!(
            "machine `{}` got `{method}` during its installation",
            call.id
        );
        call.runtime
            .state
            .update(|state| state.violations.push(text));
    }
}
