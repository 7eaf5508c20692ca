//! The only way to a machine without the cluster's certificate.

use std::fmt;
use std::net::Ipv4Addr;

use planner::listed::{HardDisk, Signature, WaitingMachine};
use talos::client::{
    BootedImage, CertificateFingerprint, Client, Disk, Error, ErrorKind, Platform, Stage,
};
use talos::version::TalosVersion;

/// A machine that waits for its first config.
pub(crate) struct Waiting {
    /// Reaches only the machine that has given these answers, and only in this boot.
    pub(crate) client: Client,
    pub(crate) uuid: String,
    pub(crate) disks: Vec<Disk>,
    pub(crate) platform: Platform,
    pub(crate) image: BootedImage,
    /// `None` for versions that do not tell it in maintenance mode.
    pub(crate) version: Option<TalosVersion>,
    /// Whether it is one of those, which are older than v1.14.
    hides_version: bool,
}

/// Why a machine cannot be read.
pub(crate) enum NotWaiting {
    NeedsFingerprint,
    OtherCertificate,
    HasConfig,
    Silent(String),
}

/// Returns whether strangers can be on the way to an address. Posing as the machine, they would get
/// the cluster's keys.
fn needs_fingerprint(address: Ipv4Addr) -> bool {
    // RFC 6598, which Tailscale uses.
    let is_shared = matches!(address.octets(), [100, 64..=127, ..]);
    !(address.is_private() || address.is_loopback() || address.is_link_local() || is_shared)
}

impl From<Error> for NotWaiting {
    fn from(error: Error) -> Self {
        match error.kind {
            ErrorKind::Untrusted(_) => Self::OtherCertificate,
            ErrorKind::CertificateRejected(_) => Self::HasConfig,
            kind => Self::Silent(kind.to_string()),
        }
    }
}

/// Completes a sentence about the machine, and gives the next step.
impl fmt::Display for NotWaiting {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NeedsFingerprint => formatter.write_str(
                "has a public address, where anybody could pose as it. Set \
                 `certificate_fingerprint` to the value that its console shows.",
            ),
            Self::OtherCertificate => formatter.write_str(
                "has another certificate than expected. Talos creates a new one at each boot. \
                 Compare `certificate_fingerprint` with the value that its console shows.",
            ),
            Self::HasConfig => formatter.write_str(
                "already has a machine config. Check the address. To use the machine anyway, \
                 reset it with the credentials of its cluster, or from its boot menu. That erases \
                 the data of its pods.",
            ),
            Self::Silent(cause) => write!(
                formatter,
                "does not respond ({cause}). Boot it into maintenance mode, and check that \
                 Terraform can reach its port 50000."
            ),
        }
    }
}

impl Waiting {
    pub(crate) async fn read(
        address: Ipv4Addr,
        fingerprint: Option<CertificateFingerprint>,
    ) -> Result<Self, NotWaiting> {
        if fingerprint.is_none() && needs_fingerprint(address) {
            return Err(NotWaiting::NeedsFingerprint);
        }
        let client = Client::for_maintenance_mode(&address.to_string(), fingerprint)?;
        match client.machine_status().await?.stage {
            Stage::Maintenance => {}
            // The API starts before Talos looks for a config.
            Stage::Booting | Stage::Unknown => {
                return Err(NotWaiting::Silent("it is booting".to_owned()));
            }
            _ => return Err(NotWaiting::HasConfig),
        }
        let (uuid, disks, platform, image) = tokio::try_join!(
            client.hardware_id(),
            client.disks(),
            client.platform(),
            client.booted_image()
        )?;
        let version = match client.version().await {
            Err(Error {
                kind: ErrorKind::Unimplemented(_),
                ..
            }) => None,
            version => Some(version?),
        };
        Ok(Self {
            client,
            uuid,
            disks,
            platform,
            image,
            hides_version: version.is_none(),
            version: version.and_then(|it| TalosVersion::parse(&it).ok()),
        })
    }

    /// Returns whether its first config can lead to a node of this minor version. The running Talos
    /// must understand that config, and it stays unless an installer runs.
    pub(crate) fn can_become(&self, version: &TalosVersion, runs_installer: bool) -> bool {
        match &self.version {
            Some(running) if runs_installer => running.minor() >= version.minor(),
            Some(running) => running.minor() == version.minor(),
            None => !self.hides_version || version.minor() < 14,
        }
    }

    /// Returns the machine in the planner's terms.
    pub(crate) fn facts(&self) -> WaitingMachine {
        let mut system_disks = self.disks.iter().filter(|disk| disk.is_system_disk);
        WaitingMachine {
            uuid: self.uuid.clone(),
            disks: self.disks.iter().map(hard_disk).collect(),
            // The installer of an upgrade validates the config for the platform.
            needs_disk_in_config: self.platform.name == "metal",
            may_have_etcd_data: system_disks.any(Disk::has_etcd_volume),
        }
    }
}

/// Returns a disk in the planner's terms.
pub(crate) fn hard_disk(disk: &Disk) -> HardDisk {
    HardDisk {
        path: disk.path.clone(),
        size: disk.size,
        serial: disk.serial.clone(),
        wwid: disk.wwid.clone(),
        has_data: disk.has_data,
        signature: match disk.signature.as_deref() {
            None => Signature::None,
            Some("gpt") => Signature::Gpt,
            Some(_) => Signature::Other,
        },
        labels: disk.partitions.iter().map(|it| it.label.clone()).collect(),
        has_system_volumes: disk.system_volumes().next().is_some(),
        is_system_disk: disk.is_system_disk,
    }
}

/// Returns a disk in the words of `install_disk`.
pub(crate) fn describe_disk(disk: &Disk) -> String {
    let identifiers = [("serial", &disk.serial), ("wwid", &disk.wwid)];
    let identifiers = identifiers
        .iter()
        .filter_map(|(name, value)| Some(format!(", {name} {}", value.as_ref()?)));
    format!(
        "{}, size {}{}",
        disk.path,
        disk.size,
        identifiers.collect::<String>()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_of_private_networks_need_no_fingerprint() {
        for address in [
            "10.8.0.11",
            "172.31.0.1",
            "192.168.1.5",
            "100.64.0.1",
            "100.127.0.1",
        ] {
            assert!(!needs_fingerprint(address.parse().unwrap()), "{address}");
        }
        for address in [
            "203.0.113.5",
            "172.32.0.1",
            "100.63.0.1",
            "100.128.0.1",
            "8.8.8.8",
        ] {
            assert!(needs_fingerprint(address.parse().unwrap()), "{address}");
        }
    }
}
