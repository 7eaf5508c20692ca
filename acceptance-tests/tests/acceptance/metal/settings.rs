//! What a plan refuses, the data source, and settings that are common in home labs.

use acceptance_macros::acceptance;
use sandbox::nodes::Content;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use super::lab::{Lab, SIZE, disk, uuid};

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
    lab.apply().await.succeeds();
    lab.cluster.workers[0].extra = format!("uuid = \"{}\"", uuid(9));
    lab.plan().await.fails().says(&["give it another `index`"]);
    lab.cluster = valid.clone();
    lab.cluster.workers[0].disk = Some("serial = \"DATA2\"".to_owned());
    lab.plan()
        .await
        .fails()
        .says(&["is installed on the disk with the serial SYSTEM2"]);
    lab.cluster = valid;
    lab.cluster.workers[0].index = 1;
    lab.plan()
        .await
        .fails()
        .says(&["`general-0` still has this address"]);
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
    lab.apply().await.succeeds();
    let machine = lab
        .workspace
        .attributes("data.inferadb_machine.m1")
        .await
        .unwrap();
    assert_eq!(machine["is_waiting"], false);
}
