//! The inventory of listed machines, and what responds at their addresses.

use std::collections::BTreeMap;

use clouds::Machine;
use clouds::tags::{ADDRESS, Tags};
use planner::MachineId;
use planner::listed::{Answer, InventoryEntry, Stage};
use talos::client::{self, Client, Disk, Error, ErrorKind, Platform};

use crate::machine::describe_disk;

/// Tag with [`InventoryEntry::uuid`].
pub(crate) const UUID_TAG: &str = "inferadb.com/uuid";
/// Tag with the name of the installer that the machine needed when it was added. Earlier releases
/// upgrade with it. This one asks the machine.
const INSTALLER_TAG: &str = "inferadb.com/installer";
/// Tag with the disk that has Talos, for the plan of a reset.
pub(crate) const SYSTEM_DISK_TAG: &str = "inferadb.com/system-disk";
/// Tag with [`InventoryEntry::stage`]. Without it a machine is known, which allows the least.
pub(crate) const STAGE_TAG: &str = "inferadb.com/stage";
/// Tag with the user's installer that the machine runs, as in `installer`. No API tells it.
pub(crate) const CUSTOM_INSTALLER_TAG: &str = "inferadb.com/custom-installer";
/// Tag with the keys of the kernel arguments that an adopted machine has from its former config.
pub(crate) const KERNEL_ARGUMENTS_TAG: &str = "inferadb.com/kernel-arguments";
/// Tag with the machine's address in maintenance mode, if that is another one.
pub(crate) const WAITS_AT_TAG: &str = "inferadb.com/maintenance-address";
/// Tag with the volumes that a reset destroys besides those on the system disk, for its plan.
pub(crate) const RESET_LOSS_TAG: &str = "inferadb.com/lost-in-reset";

/// Returns the value of a tag. An empty one stands for a tag that was removed.
pub(crate) fn tag<'t>(tags: &'t Tags, key: &str) -> Option<&'t str> {
    tags.get(key)
        .map(String::as_str)
        .filter(|it| !it.is_empty())
}

pub(crate) fn stage_name(stage: Stage) -> &'static str {
    match stage {
        Stage::Claimed => "claimed",
        Stage::Known => "known",
        Stage::Resetting => "resetting",
    }
}

/// What a new entry says about a machine.
pub(crate) struct Hardware<'a> {
    pub(crate) address: std::net::Ipv4Addr,
    pub(crate) uuid: &'a str,
    pub(crate) platform: &'a Platform,
    /// `None` in a container.
    pub(crate) system_disk: Option<&'a Disk>,
}

impl Hardware<'_> {
    pub(crate) fn tags(&self, stage: Stage) -> Tags {
        let tags = [
            (ADDRESS, Some(self.address.to_string())),
            (UUID_TAG, Some(self.uuid.to_owned())),
            (INSTALLER_TAG, Some(self.platform.installer())),
            (SYSTEM_DISK_TAG, self.system_disk.map(describe_disk)),
            (STAGE_TAG, Some(stage_name(stage).to_owned())),
        ];
        tags.into_iter()
            .filter_map(|(key, value)| Some((key.to_owned(), value?)))
            .collect()
    }
}

/// Returns `None` for a machine that a cloud has created.
pub(crate) fn entry_in(
    id: &str,
    node: String,
    tags: &BTreeMap<String, String>,
) -> Option<InventoryEntry> {
    let is_tagged = |stage: &Stage| {
        tags.get(STAGE_TAG)
            .is_some_and(|it| it == stage_name(*stage))
    };
    Some(InventoryEntry {
        id: MachineId(id.to_owned()),
        node,
        uuid: tags.get(UUID_TAG)?.clone(),
        stage: [Stage::Claimed, Stage::Resetting]
            .into_iter()
            .find(is_tagged)
            .unwrap_or(Stage::Known),
    })
}

pub(crate) fn entry_of(machine: &Machine) -> Option<InventoryEntry> {
    entry_in(&machine.id, machine.name(), &machine.tags)
}

/// Asks who is at an address, with the cluster's credentials. The text says why that is not the
/// machine of the entry, which has these tags.
pub(crate) async fn ask(client: &Client, entry: &InventoryEntry, tags: &Tags) -> (Answer, String) {
    let answer = async {
        let uuid = client.hardware_id().await?;
        if uuid == entry.uuid && entry.stage != Stage::Known && is_busy(client).await? {
            return Ok((Answer::Silence, "it installs Talos, or resets".to_owned()));
        }
        let text = format!("the machine `{uuid}` responds there, not `{}`", entry.uuid);
        Ok((Answer::Member(uuid), text))
    };
    let error: Error = match answer.await {
        Ok(answer) => return answer,
        Err(error) => error,
    };
    let is_untrusted = matches!(error.kind, ErrorKind::Untrusted(_));
    if entry.stage != Stage::Known
        && let Some(address) = tag(tags, WAITS_AT_TAG).or(is_untrusted.then(|| client.address()))
        && let Some(uuid) = waiting_at(address).await
    {
        let text = format!("the machine `{uuid}` is in maintenance mode");
        return (Answer::Waiting(uuid), text);
    }
    (Answer::Silence, error.kind.to_string())
}

/// Returns the UUID of the machine in maintenance mode at an address. It sends nothing secret.
async fn waiting_at(address: &str) -> Option<String> {
    let client = Client::for_maintenance_mode(address, None).ok()?;
    let stage = client.machine_status().await.ok()?.stage;
    client
        .hardware_id()
        .await
        .ok()
        .filter(|_| stage == client::Stage::Maintenance)
}

/// Since v1.14, a machine has the cluster's certificate before its installer has run. Whatever it is
/// told then, it forgets at the reboot.
async fn is_busy(client: &Client) -> Result<bool, Error> {
    // The disk first: it also appears while the installer runs.
    let is_installed = client.system_disk().await?.is_some();
    let stage = client.machine_status().await?.stage;
    Ok(!is_installed || !matches!(stage, client::Stage::Booting | client::Stage::Running))
}
