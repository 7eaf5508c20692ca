//! The disks of a listed machine that its next config writes to. Plans and applies use the same code.

use planner::listed::{
    Effect, Erasures, HardDisk, Usage, VolumeRequest, VolumeWrite, check_volumes,
};
use talos::client::Disk;
use talos::config::{DiskClaim, DiskUse, MachineConfig};
use tf_provider::Diagnostic;

use crate::cluster::spec::listed::ListedMachine;
use crate::machine::hard_disk;

/// A disk that a new volume can take.
pub(crate) struct DiskWrite {
    pub(crate) disk: HardDisk,
    pub(crate) description: String,
    pub(crate) destroys_data: bool,
}

/// Returns the claims that a node does not have yet.
pub(crate) fn new_claims(running: Option<&MachineConfig>, next: &MachineConfig) -> Vec<DiskClaim> {
    let existing = running.map_or_default(MachineConfig::disk_claims);
    let mut claims = next.disk_claims();
    claims.retain(|claim| !existing.contains(claim));
    claims
}

/// Returns the disks as they are once Talos is installed on `erased`.
pub(crate) fn after_installation(disks: &[Disk], erased: Option<&HardDisk>) -> Vec<Disk> {
    let mut disks = disks.to_vec();
    for disk in disks
        .iter_mut()
        .filter(|disk| erased.is_some_and(|it| it.path == disk.path))
    {
        disk.is_system_disk = true;
        disk.partitions.clear();
    }
    disks
}

/// Returns where the claims can write. Fails if that would destroy data that is not given up.
pub(crate) fn disk_writes(
    listed: &ListedMachine,
    claims: &[DiskClaim],
    disks: &[Disk],
) -> Result<Vec<DiskWrite>, Diagnostic> {
    let request = |claim: &DiskClaim| {
        let paths = |matches: fn(&DiskClaim, &Disk) -> bool| {
            let matching = disks.iter().filter(|disk| matches(claim, disk));
            matching.map(|disk| disk.path.clone()).collect()
        };
        VolumeRequest {
            name: claim.name.clone(),
            usage: match claim.usage {
                DiskUse::Partition => Usage::Partition,
                DiskUse::WholeDisk => Usage::WholeDisk,
                DiskUse::ArrayMember => Usage::ArrayMember,
            },
            matches: paths(DiskClaim::may_select),
            matches_partitions_of: paths(DiskClaim::may_overwrite_partition),
        }
    };
    let requests: Vec<_> = claims.iter().map(request).collect();
    let disks: Vec<_> = disks.iter().map(hard_disk).collect();
    let writes = check_volumes(&requests, &disks, &listed.accepted_disk_loss).map_err(|refused| {
        let lines: Vec<_> = refused.iter().map(|it| format!("- {}", describe(it))).collect();
        Diagnostic::error(format!("A volume of node `{}` can overwrite data", listed.request.node))
            .detail(format!(
                "{}\n\nThe machine was not changed. Select another disk in the patch, for example \
                 with `disk.serial == 'SERIAL'`. To lose the data, add the disk to `accept_disk_loss` \
                 in the machine's block, by a serial number or WWID that no other disk has.",
                lines.join("\n")
            ))
            .at(listed.path.clone())
    })?;
    let owned = |write: &VolumeWrite<'_>| DiskWrite {
        disk: write.disk.clone(),
        description: describe(write),
        destroys_data: write.effect == Effect::Overwrites,
    };
    Ok(writes.iter().map(owned).collect())
}

/// Returns the encrypted disks from which Talos removes a key if a node gets `next`.
pub(crate) fn key_removals(
    running: &MachineConfig,
    next: &MachineConfig,
    disks: &[Disk],
) -> Vec<DiskWrite> {
    let claims = next.disk_claims();
    let mut writes = Vec::new();
    for volume in running.volumes_losing_keys(next) {
        let has_volume = |disk: &&Disk| {
            let takes_whole_disk = |it: &DiskClaim| {
                it.name == volume && it.usage == DiskUse::WholeDisk && it.may_select(disk)
            };
            disk.partitions.iter().any(|it| it.label == volume)
                || (disk.signature.as_deref() == Some("luks")
                    && claims.iter().any(takes_whole_disk))
        };
        writes.extend(
            disks
                .iter()
                .filter(has_volume)
                .map(hard_disk)
                .map(|disk| DiskWrite {
                    description: format!(
                        "Volume `{volume}` on the disk {} loses an encryption key",
                        disk.name()
                    ),
                    disk,
                    destroys_data: false,
                }),
        );
    }
    writes
}

/// Like [`disk_writes`], and also fails for a disk that the plan has not named.
pub(crate) fn check_planned(
    listed: &ListedMachine,
    claims: &[DiskClaim],
    disks: &[Disk],
    planned: &Erasures,
) -> Result<(), Diagnostic> {
    let node = &listed.request.node;
    let writes = disk_writes(listed, claims, disks)?;
    let Some(write) = writes
        .iter()
        .find(|it| !planned.allows_volume_on(node, &it.disk))
    else {
        return Ok(());
    };
    Err(
        Diagnostic::error(format!("The plan has not named a disk of node `{node}`"))
            .detail(format!(
                "{}.\n\nThe machine was not changed. Plan again.",
                write.description
            ))
            .at(listed.path.clone()),
    )
}

fn describe(write: &VolumeWrite<'_>) -> String {
    let (volume, disk) = (&write.volume, write.disk.name());
    match write.effect {
        Effect::Formats => format!("Volume `{volume}` can format the empty disk {disk}"),
        Effect::AddsPartition => format!("Volume `{volume}` can use free space on the disk {disk}"),
        Effect::Overwrites => {
            format!("Volume `{volume}` can erase the disk {disk}, with all its data")
        }
    }
}

#[cfg(test)]
mod tests {
    use talos::version::TalosVersion;
    use test_support::versions::TALOS;

    use super::*;

    #[test]
    fn a_volume_that_needs_less_space_is_checked_again() {
        let config = |size: &str| {
            let text = format!(
                "{{apiVersion: v1alpha1, kind: UserVolumeConfig, name: a, \
                 provisioning: {{diskSelector: {{match: '!system_disk'}}, minSize: {size}}}}}"
            );
            MachineConfig::parse(&text, &TalosVersion::parse(TALOS).unwrap()).unwrap()
        };
        let running = config("500GiB");
        assert_eq!(new_claims(Some(&running), &config("500GiB")).len(), 0);
        assert_eq!(new_claims(Some(&running), &config("1GiB")).len(), 1);
    }
}
