//! A simulated machine reports its disks like a real one: new, with volumes, and after a reset.

use std::collections::BTreeSet;
use std::time::Duration;

use prost::Message;
use proto::cosi::resource as cosi;
use proto::talos::machine;
use sandbox::nodes::{Content, HardDisk};
use serde_json::Value;

use super::nodes::Nodes;
use super::recording::Recordings;
use crate::talos_client::{Answer, Credentials};

const MACHINE: &str = "gw1";
const DISCOVERED: &str = "DiscoveredVolumes.block.talos.dev";
const DEVICES: &str = "BlockDevices.block.talos.dev";
const SYSTEM_DISK: &str = "vdd";

const VOLUMES: &str = "
provisioning: {diskSelector: {match: disk.serial == 'OTHER'}, minSize: 2GiB}
---
{apiVersion: v1alpha1, kind: UserVolumeConfig, name: data,
 provisioning: {diskSelector: {match: disk.serial == 'SPARE'}, minSize: 2GiB}}
---
{apiVersion: v1alpha1, kind: UserVolumeConfig, name: more,
 provisioning: {diskSelector: {match: disk.serial == 'PHOTOS'}, minSize: 2GiB}}
";

/// Describes a disk or a partition by the fields that the provider reads.
fn describe(kind: &str, id: &str, field: impl Fn(&str) -> String) -> Option<String> {
    let (parent, label) = (field("parent"), field("partition_label"));
    // The recorded machine has booted from `vda`, so its own boot partitions are empty.
    let is_for_boot = id == "vda" || matches!(label.as_str(), "EFI" | "META");
    let is_skipped = is_for_boot || (kind == DEVICES && parent == SYSTEM_DISK);
    let place = if parent.is_empty() { id } else { &parent };
    let (form, signature) = (field("type"), field("name"));
    (!is_skipped).then(|| format!("{kind}: {form} {place} {signature:?} {label:?}"))
}

fn recorded(recordings: &Recordings, name: &str) -> BTreeSet<String> {
    let text = recordings.read(&format!("metal/{name}.jsonl"));
    let resource = |line| {
        let resource: Value = serde_json::from_str(line).unwrap();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let (kind, id) = (text(&resource["type"]), text(&resource["id"]));
        describe(&kind, &id, |field| text(&resource["spec"][field]))
    };
    text.lines().filter_map(resource).collect()
}

async fn call(
    nodes: &Nodes,
    credentials: &Credentials,
    path: (&str, &str),
    request: impl Message,
) -> Answer {
    let (request, limit) = (request.encode_to_vec().into(), Duration::from_secs(30));
    let answer = nodes
        .call(MACHINE, credentials, path.0, path.1, &[], request, limit)
        .await;
    assert_eq!(answer.code, "OK", "{}", answer.message);
    answer
}

async fn simulated(nodes: &Nodes, credentials: &Credentials) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for kind in [DISCOVERED, DEVICES] {
        let request = cosi::ListRequest {
            namespace: "runtime".to_owned(),
            r#type: kind.to_owned(),
            options: None,
        };
        let answer = call(nodes, credentials, ("cosi.resource.State", "List"), request).await;
        for message in answer.messages {
            let resource = cosi::ListResponse::decode(message)
                .unwrap()
                .resource
                .unwrap();
            let yaml = resource.spec.unwrap().yaml_spec;
            let field = |name: &str| {
                let value = yaml
                    .lines()
                    .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
                value.unwrap_or_default().trim_matches('"').to_owned()
            };
            all.extend(describe(kind, &resource.metadata.unwrap().id, field));
        }
    }
    all
}

pub(super) async fn compare(recordings: &Recordings) {
    let disks = [
        ("vdb", "PHOTOS", Content::Partition),
        ("vdc", "FILES", Content::FileSystem),
        (SYSTEM_DISK, "SYSTEM", Content::Talos),
        ("vde", "SPARE", Content::Empty),
        ("vdf", "OTHER", Content::Empty),
    ];
    let disks = disks.map(|(name, serial, content)| HardDisk {
        name: name.to_owned(),
        size: 12 << 30,
        serial: Some(serial.to_owned()),
        content,
    });
    let mut nodes = Nodes::start(186, recordings, &[("g1", 21, "controlplane")]).await;
    nodes.add_machine(MACHINE, 31, disks.into());
    nodes.wait_until_reachable("g1").await;
    nodes.bootstrap("g1").await;
    let (anybody, admin) = (&Credentials::insecure(), &Credentials::admin());
    nodes.wait_for_maintenance_mode(MACHINE).await;
    assert_eq!(
        simulated(&nodes, anybody).await,
        recorded(recordings, "new")
    );

    let config = nodes.own_config(MACHINE, &recordings.base_config("worker"));
    let (before, after) = config.split_once("name: EPHEMERAL").unwrap();
    let (_, after) = after.split_once("---").unwrap();
    let request = machine::ApplyConfigurationRequest {
        data: format!("{before}name: EPHEMERAL{VOLUMES}---{after}").into(),
        ..Default::default()
    };
    call(
        &nodes,
        anybody,
        ("machine.MachineService", "ApplyConfiguration"),
        request,
    )
    .await;
    nodes.wait_for_status(MACHINE, "stage: running").await;
    assert_eq!(
        simulated(&nodes, admin).await,
        recorded(recordings, "with-volumes")
    );

    let partitions = ["STATE", "EPHEMERAL"].map(|label| machine::ResetPartitionSpec {
        label: label.to_owned(),
        wipe: true,
    });
    let request = machine::ResetRequest {
        reboot: true,
        system_partitions_to_wipe: partitions.into(),
        ..Default::default()
    };
    call(&nodes, admin, ("machine.MachineService", "Reset"), request).await;
    nodes.wait_for_maintenance_mode(MACHINE).await;
    assert_eq!(
        simulated(&nodes, anybody).await,
        recorded(recordings, "after-reset")
    );
}
