//! The data source `inferadb_machine`.

use talos::client::{Disk, Link};
use tf_provider::{DataSource, Diagnostic, Diagnostics, Model, Object, ReadContext, Value, path};

use super::waiting::{NotWaiting, Waiting};
use super::{validate_address, validate_fingerprint};
use crate::provider_data::ProviderData;

/// A machine that waits in maintenance mode, with what you need for its `machine` block in
/// `inferadb_cluster`. Copy the values into that block: once the machine has a config, they are
/// null.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct MachineData {
    /// IPv4 address of the machine.
    #[attr(required, validate = validate_address)]
    address: Value<String>,
    /// Fingerprint of its certificate, as its console shows it. Required for a public address.
    #[attr(optional, validate = validate_fingerprint)]
    certificate_fingerprint: Value<String>,
    /// Whether it is in maintenance mode.
    #[attr(computed)]
    is_waiting: Value<bool>,
    /// UUID of the machine, or its lowest MAC address if its firmware has no UUID.
    #[attr(computed)]
    uuid: Value<String>,
    /// Talos' name of its platform, such as `metal`, `nocloud` or `hcloud`.
    #[attr(computed)]
    platform: Value<String>,
    /// Talos version that it has booted. Null for versions that do not tell it.
    #[attr(computed)]
    talos_version: Value<String>,
    /// Disks that can be written to. `size` is in bytes. `has_data` is `true` for a disk with
    /// partitions or a file system, and `has_talos` for the one that Talos is installed on.
    #[attr(computed)]
    disks: Value<Vec<Value<DiskData>>>,
    /// Physical network links.
    #[attr(computed)]
    links: Value<Vec<Value<LinkData>>>,
}

/// A disk.
#[derive(Object, Clone, PartialEq)]
struct DiskData {
    path: Value<String>,
    size: Value<i64>,
    model: Value<String>,
    serial: Value<String>,
    wwid: Value<String>,
    has_data: Value<bool>,
    has_talos: Value<bool>,
}

/// A network link.
#[derive(Object, Clone, PartialEq)]
struct LinkData {
    name: Value<String>,
    mac_address: Value<String>,
    is_up: Value<bool>,
}

fn disk_data(disk: Disk) -> Value<DiskData> {
    Value::Known(DiskData {
        path: disk.path.into(),
        size: i64::try_from(disk.size).ok().into(),
        model: disk.model.into(),
        serial: disk.serial.into(),
        wwid: disk.wwid.into(),
        has_data: disk.has_data.into(),
        has_talos: disk.is_system_disk.into(),
    })
}

fn link_data(link: Link) -> Value<LinkData> {
    Value::Known(LinkData {
        name: link.name.into(),
        mac_address: link.mac_address.into(),
        is_up: link.is_up.into(),
    })
}

pub(crate) struct MachineDataSource;

impl DataSource for MachineDataSource {
    const NAME: &'static str = "machine";
    type ProviderData = ProviderData;
    type Model = MachineData;

    async fn read(
        &self,
        _: &ReadContext<ProviderData>,
        config: MachineData,
    ) -> Result<MachineData, Diagnostics> {
        let address = config.address.require("address")?;
        let failed = |detail: String| {
            Diagnostic::error(format!("Cannot read the machine at `{address}`"))
                .detail(detail)
                .at(path!("address"))
        };
        let ip = address
            .parse()
            .map_err(|error| failed(format!("{error}.")))?;
        let fingerprint = config.certificate_fingerprint.as_str().map(str::parse);
        let fingerprint = fingerprint.transpose().map_err(failed)?;
        let read = async {
            let machine = Box::pin(Waiting::read(ip, fingerprint)).await?;
            let links = machine.client.links().await?;
            Ok((machine, links))
        };
        let (machine, links) = match Box::pin(read).await {
            Ok(waiting) => waiting,
            // With its config, a machine also gets another certificate.
            Err(NotWaiting::HasConfig | NotWaiting::OtherCertificate) => {
                return Ok(MachineData {
                    is_waiting: false.into(),
                    uuid: Value::Null,
                    platform: Value::Null,
                    talos_version: Value::Null,
                    disks: Value::Null,
                    links: Value::Null,
                    ..config
                });
            }
            Err(problem) => return Err(failed(format!("It {problem}")).into()),
        };
        Ok(MachineData {
            is_waiting: true.into(),
            uuid: machine.uuid.into(),
            platform: machine.platform.name.into(),
            talos_version: machine.version.map(|version| version.to_string()).into(),
            disks: Value::Known(machine.disks.into_iter().map(disk_data).collect()),
            links: Value::Known(links.into_iter().map(link_data).collect()),
            ..config
        })
    }
}
