//! What a plan refuses, the data source, and settings that are common in home labs.

use acceptance_macros::acceptance;
use sandbox::nodes::Content;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use super::lab::{Block, Lab, SIZE, disk, uuid};

#[acceptance(slow)]
async fn what_cannot_work_is_a_plan_error(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    let valid = lab.cluster.clone();
    for attribute in [
        "ingress = true",
        "ca_generation = 1",
        "image = \"x\"",
        "cloud_integration = true",
        "node_generations = {}",
    ] {
        lab.cluster.extra = attribute.to_owned();
        lab.plan()
            .await
            .fails()
            .says(&["is not supported on `metal`"]);
    }
    lab.cluster.extra =
        "worker_pool {\nname = \"more\"\ncount = 1\nmachine_type = \"small\"\n}".to_owned();
    lab.plan()
        .await
        .fails()
        .says(&["count` is not supported on `metal`"]);
    lab.cluster = valid.clone();
    lab.cluster.others = "resource \"inferadb_fdb_backup\" \"a\" {\nname = \"backups\"\nregion_id = inferadb_region.nyc1.id\n}".to_owned();
    lab.plan()
        .await
        .fails()
        .says(&["`inferadb_fdb_backup` is not supported on `metal`"]);
    lab.cluster = valid.clone();
    lab.cluster.workers[0].address = valid.control_plane[0].address.clone();
    lab.plan().await.fails().says(&["the same `address`"]);
    lab.cluster.workers[0].address = "\"203.0.113.5\"".to_owned();
    lab.plan()
        .await
        .fails()
        .says(&["outside the region's `cidr_block`"]);
    lab.cluster.metal = "talosctl_defaults = true".to_owned();
    lab.plan()
        .await
        .fails()
        .says(&["has a public address", "certificate_fingerprint"]);

    lab.cluster = valid.clone();
    for (attributes, error) in [
        (
            "installer = \"a.io/b:v1.14.1\"",
            "could not follow `talos_version`",
        ),
        (
            "installer = \"a.io/b:{version}\"\nextensions = []",
            "cannot be combined",
        ),
    ] {
        lab.cluster.workers[0].extra = attributes.to_owned();
        lab.plan().await.fails().says(&[error]);
    }

    lab.cluster = valid.clone();
    lab.apply().await.succeeds();
    // Otherwise, pods would use the link of the default route.
    let argument = format!("--iface-can-reach={}", lab.address(0));
    assert!(lab.nodes().config("m1").unwrap().contains(&argument));
    lab.cluster.workers[0].extra = format!("uuid = \"{}\"", uuid(9));
    lab.plan().await.fails().says(&["give it another `index`"]);
    lab.cluster = valid.clone();
    lab.cluster.workers[0].disk = Some("serial = \"DATA2\"".to_owned());
    lab.plan()
        .await
        .fails()
        .says(&["is installed on the disk with the serial SYSTEM2"]);
    lab.cluster = valid;
    let worker = lab.cluster.workers.remove(0);
    lab.cluster.control_plane.push(Block { index: 1, ..worker });
    lab.plan()
        .await
        .fails()
        .says(&["`general-0` still has this address", "erases the data"]);
}

#[acceptance(slow)]
async fn a_plan_finds_a_boot_medium_that_is_too_old(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.cluster.talos_version = PREVIOUS_TALOS.to_owned();
    lab.list(1, 0).await;
    lab.cluster.talos_version = TALOS.to_owned();
    lab.plan()
        .await
        .fails()
        .says(&["another minor version of Talos", TALOS]);
}

#[acceptance(slow)]
async fn a_plan_warns_about_a_virtual_ip_on_a_missing_link(kind: Kind) {
    const WARNING: &str = "has no link `bond1`";
    let mut lab = Lab::start(kind).await;
    lab.list(1, 0).await;
    lab.cluster.endpoint = lab.cluster.endpoint.replace("eth0", "bond1");
    lab.plan().await.has_changes().warns(&[WARNING, "eth0"]);
    let bond = r#"{ apiVersion = "v1alpha1", kind = "BondConfig", name = "bond1", links = ["eth0"], bondMode = "active-backup" }"#;
    lab.cluster.control_plane[0].extra = format!("config_patches = [yamlencode({bond})]");
    assert!(!lab.plan().await.has_changes().report().contains(WARNING));
}

#[acceptance(slow)]
async fn keeps_the_machine_that_is_the_endpoint(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(2, 0).await;
    lab.cluster.endpoint = format!("endpoint = \"https://{}:6443\"", lab.address(1));
    lab.apply().await.succeeds();
    let both = lab.cluster.control_plane.clone();
    lab.cluster.control_plane.remove(0);
    lab.plan().await.fails().says(&["would lose its endpoint"]);
    lab.cluster.control_plane = both.clone();
    lab.cluster.control_plane[0].address = lab.block(0, 9).address;
    lab.plan().await.fails().says(&["would lose its endpoint"]);
    lab.cluster.control_plane = both[..1].to_vec();
    lab.plan().await.has_changes();
}

#[acceptance(slow, opentofu)]
async fn the_data_source_shows_a_waiting_machine(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.boot_with(
        1,
        vec![
            disk("sda", Some("A"), Content::Partition),
            disk("vda", None, Content::Empty),
        ],
    )
    .await;
    lab.cluster.others = format!(
        "data \"inferadb_machine\" \"m1\" {{\naddress = \"{}\"\n}}",
        lab.address(1)
    );
    lab.write(&lab.cluster.others);
    lab.workspace.apply().await.unwrap().succeeds();
    let machine = lab
        .workspace
        .attributes("data.inferadb_machine.m1")
        .await
        .unwrap();
    assert_eq!(machine["uuid"], uuid(1));
    let disk = |path, serial: Json, wwid: Json, has_data| json!({ "path": path, "size": SIZE, "model": null, "serial": serial, "wwid": wwid, "has_data": has_data, "has_talos": false });
    let disks = [
        disk("/dev/sda", "A".into(), "naa.A".into(), true),
        disk("/dev/vda", Json::Null, Json::Null, false),
    ];
    assert_eq!(machine["disks"], json!(disks));
    assert_eq!(
        machine["links"],
        json!([{ "name": "eth0", "mac_address": "52:54:00:00:00:01", "is_up": true }])
    );

    lab.cluster.control_plane = vec![lab.block(0, 1)];
    lab.cluster.control_plane[0].disk = Some(format!("path = \"/dev/vda\"\nsize = {SIZE}"));
    lab.cluster.metal = "schedule_on_control_plane = true".to_owned();
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), ["m1: vda"]);
    assert_eq!(
        crate::harness::kubernetes::taints(&lab.workspace).await,
        [""; 0]
    );
    let nodes = crate::harness::kubernetes::get(&lab.workspace, "/api/v1/nodes").await;
    assert!(
        !nodes
            .to_string()
            .contains(talos::config::EXCLUDE_FROM_LOAD_BALANCERS)
    );
    lab.apply().await.succeeds();
    let machine = lab
        .workspace
        .attributes("data.inferadb_machine.m1")
        .await
        .unwrap();
    assert_eq!(machine["is_waiting"], false);
}
