//! Machines that the user lists, and the patches that follow from their settings.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use clouds::MachineRole;
use planner::listed::{DiskRequest, DiskSelector, InstallRequest};
use serde_json::json;
use talos::client::{AfterReset, CertificateFingerprint};
use talos::version::TalosVersion;
use tf_provider::{Path, Value};

use super::endpoints::host;
use crate::cluster::model::{ClusterModel, InstallDisk, MachineBlock};
use crate::values::string_set;

/// A `machine` block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ListedMachine {
    pub(crate) path: Path,
    pub(crate) address: Ipv4Addr,
    /// Its address in maintenance mode.
    pub(crate) waits_at: Ipv4Addr,
    pub(crate) fingerprint: Option<CertificateFingerprint>,
    pub(crate) request: InstallRequest,
    pub(crate) accepted_image_loss: BTreeSet<String>,
    pub(crate) accepted_disk_loss: BTreeSet<String>,
}

/// What the block `metal` changes in machine configs.
#[derive(Clone, Default)]
pub(crate) struct ListedInput {
    /// The address and the link.
    pub(crate) vip: Option<(String, String)>,
    pub(crate) schedules_on_control_plane: bool,
    pub(crate) has_talosctl_defaults: bool,
    /// Whether to leave out what an adoption adds: the node's label, and the role of the admins.
    pub(crate) is_before_adoption: bool,
}

#[allow(clippy::option_option, reason = "null and unknown differ")]
fn optional<T>(value: &Value<T>) -> Option<Option<&T>> {
    (!value.is_unknown()).then(|| value.known())
}

impl InstallDisk {
    /// Returns `None` while a value is unknown, and for a combination that validation refuses.
    pub(crate) fn selector(&self) -> Option<DiskSelector> {
        let (serial, wwid) = (optional(&self.serial)?, optional(&self.wwid)?);
        match (serial, wwid, optional(&self.path)?, optional(&self.size)?) {
            (Some(serial), None, None, None) => Some(DiskSelector::Serial(serial.clone())),
            (None, Some(wwid), None, None) => Some(DiskSelector::Wwid(wwid.clone())),
            (None, None, Some(path), Some(size)) => {
                Some(DiskSelector::Path(path.clone(), u64::try_from(*size).ok()?))
            }
            _ => None,
        }
    }
}

impl ListedMachine {
    /// Returns `None` while a value is unknown.
    pub(crate) fn parse(
        path: Path,
        role: MachineRole,
        node: String,
        block: &MachineBlock,
    ) -> Option<Self> {
        let disk = match optional(&block.install_disk)? {
            None => None,
            Some(disk) => Some(DiskRequest {
                selector: disk.selector()?,
                erases_data: optional(&disk.erase_data)? == Some(&true),
            }),
        };
        let fingerprint = optional(&block.certificate_fingerprint)?.map(|text| text.parse());
        let address = block.address.known()?;
        Some(Self {
            path,
            address: address.parse().ok()?,
            waits_at: optional(&block.maintenance_address)?
                .unwrap_or(address)
                .parse()
                .ok()?,
            accepted_image_loss: string_set(&block.accept_image_loss)?,
            accepted_disk_loss: string_set(&block.accept_disk_loss)?,
            fingerprint: fingerprint.transpose().ok()?,
            request: InstallRequest {
                node,
                is_control_plane: role == MachineRole::ControlPlane,
                uuid: optional(&block.uuid)?.map(|uuid| uuid.to_lowercase()),
                disk,
            },
        })
    }

    /// Returns its address in maintenance mode, if that is another one.
    pub(crate) fn waits_elsewhere(&self) -> Option<String> {
        (self.waits_at != self.address).then(|| self.waits_at.to_string())
    }

    /// Returns the patch that selects its disk. It stays in the config, because upgrades need it.
    ///
    /// `machine.install` works with every contract, and makes Talos report the stage `installing`.
    pub(super) fn install_patch(&self, contract: &TalosVersion) -> Option<String> {
        let mut install = match &self.request.disk.as_ref()?.selector {
            DiskSelector::Serial(serial) => json!({ "diskSelector": { "serial": serial } }),
            DiskSelector::Wwid(wwid) => json!({ "diskSelector": { "wwid": wwid } }),
            DiskSelector::Path(path, _) => json!({ "disk": path }),
        };
        // Since v1.14, a generated config lacks it. Without it, a machine with a BIOS would boot
        // without the kernel arguments of its schematic.
        if contract.minor() >= 14 {
            install["grubUseUKICmdline"] = true.into();
        }
        Some(json!({ "machine": { "install": install } }).to_string())
    }
}

impl ListedInput {
    /// Returns `None` while a value is unknown, and `Some(None)` if the cloud creates the machines.
    #[allow(clippy::option_option, reason = "null and unknown differ")]
    pub(super) fn parse(model: &ClusterModel) -> Option<Option<Self>> {
        let Some(metal) = optional(&model.metal)? else {
            return Some(None);
        };
        let address = host(metal.endpoint.as_str()?);
        Some(Some(Self {
            vip: optional(&metal.vip_link)?.map(|link| (address.to_owned(), link.clone())),
            schedules_on_control_plane: optional(&metal.schedule_on_control_plane)? == Some(&true),
            has_talosctl_defaults: optional(&metal.talosctl_defaults)? == Some(&true),
            is_before_adoption: false,
        }))
    }

    /// Returns the patch for control-plane machines.
    pub(super) fn vip_patch(&self, contract: &TalosVersion) -> Option<String> {
        let (address, link) = self.vip.as_ref()?;
        let patch = if contract.minor() >= 12 {
            json!({ "apiVersion": "v1alpha1", "kind": "Layer2VIPConfig", "name": address, "link": link })
        } else {
            // A link that is in the config gets no DHCP by default.
            let interface = json!({ "interface": link, "dhcp": true, "vip": { "ip": address } });
            json!({ "machine": { "network": { "interfaces": [interface] } } })
        };
        Some(patch.to_string())
    }
}

impl ClusterModel {
    pub(crate) fn after_reset(&self) -> AfterReset {
        if self.has_metal_flag(|metal| &metal.shut_down_after_reset) {
            AfterReset::ShutDown
        } else {
            AfterReset::Reboot
        }
    }

    /// Returns the known names in `accept_unreachable`.
    pub(crate) fn given_up_nodes(&self) -> BTreeSet<String> {
        let names = self
            .metal
            .known()
            .and_then(|metal| metal.accept_unreachable.known());
        names
            .into_iter()
            .flatten()
            .filter_map(Value::known)
            .cloned()
            .collect()
    }
}
