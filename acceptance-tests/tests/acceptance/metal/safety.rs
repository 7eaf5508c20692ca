//! Nothing is erased that the user has not meant.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use sandbox::nodes::Content;
use terraform_driver::Kind;

use super::lab::{Block, Lab, NOTHING, SIZE, disk, installed, reset, uuid};
use crate::harness::assertions::cluster;
use crate::harness::kubernetes::{node_names, report_unresponsive};

#[acceptance(slow)]
async fn installs_only_to_one_identified_disk_whose_data_is_given_up(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    let disks = vec![
        disk("sda", Some("FILES"), Content::FileSystem),
        disk("sdb", Some("MBR"), Content::Partition),
        disk("sdc", Some("TWIN"), Content::Empty),
        disk("sdd", Some("TWIN"), Content::Empty),
        disk("vda", None, Content::FileSystem),
    ];
    let fingerprint = lab.boot_with(1, disks).await;
    let block = lab.block(0, 1);
    let by_path =
        |name: &str, size| format!("path = \"/dev/{name}\"\nsize = {size}\nerase_data = true");
    let patch = "config_patches = [yamlencode({ machine = { install = { diskSelector = { serial = \"FILES\" } } } })]";
    let accepted = "wwid = \"naa.MBR\"\nerase_data = true";
    let other_uuid = format!("uuid = \"{}\"", uuid(9));
    for (disk, extra, error) in [
        (None, "", "needs to know its disk"),
        (
            Some("serial = \"FILES\""),
            "",
            "has partitions or a file system",
        ),
        (
            Some("serial = \"MBR\""),
            "",
            "has partitions or a file system",
        ),
        (Some("serial = \"TWIN\""), "", "matches 2 disks"),
        (Some("serial = \"OTHER\""), "", "matches 0 disks"),
        (Some("serial = \"F*\""), "", "does not identify one disk"),
        (Some("path = \"/dev/vda\""), "", "does not select one disk"),
        (Some(&by_path("sdc", SIZE)), "", "Select it by `serial`"),
        (Some(&by_path("vda", SIZE + 1)), "", "matches 0 disks"),
        (Some(&by_path("sr0", 300_000_000)), "", "matches 0 disks"),
        (Some(&by_path("vda", SIZE)), "", "Set the machine's `uuid`"),
        (Some(accepted), &other_uuid, "has the UUID"),
        (Some(accepted), patch, "A patch selects a disk"),
    ] {
        lab.cluster.control_plane = vec![Block {
            disk: disk.map(str::to_owned),
            extra: extra.to_owned(),
            ..block.clone()
        }];
        lab.plan().await.fails().says(&[error]);
    }

    let pinned = |fingerprint: &str| Block {
        disk: Some(accepted.to_owned()),
        extra: format!("certificate_fingerprint = \"{fingerprint}\""),
        ..block.clone()
    };
    lab.cluster.control_plane = vec![pinned(&lab.boot(2).await)];
    lab.apply().await.fails().says(&["has another certificate"]);
    assert_eq!(lab.nodes().configs(), NOTHING);
    lab.cluster.control_plane = vec![pinned(&fingerprint)];
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), ["m1: sdb"]);
    let created = cluster(&lab.workspace).await;
    assert_eq!(created["rollout"]["irreversible"], true);
    let named = &created["erased_disks"]["control-plane-0"];
    assert_eq!(
        named,
        "Installation erases the disk with the WWID naa.MBR, with all its data"
    );
    // Otherwise, a machine with a BIOS would boot without the kernel arguments of its schematic.
    let config = lab.nodes().config("m1").unwrap();
    assert!(config.contains("grubUseUKICmdline: true"));
    lab.world.assert_valid_nodes();
}

#[acceptance(slow)]
async fn refuses_a_machine_with_volumes_of_talos_on_another_disk(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    for (number, selected, other) in [
        (1, Content::Empty, Content::Ephemeral),
        (2, Content::Talos, Content::Talos),
    ] {
        let serial = format!("SYSTEM{number}");
        let disks = vec![
            disk("sda", Some(&serial), selected),
            disk("sdb", Some("OLD"), other),
        ];
        lab.boot_with(number, disks).await;
        lab.cluster.control_plane = vec![lab.block(0, number)];
        lab.plan()
            .await
            .fails()
            .says(&["`/dev/sdb` has partitions of an earlier installation"]);
    }
}

#[acceptance(slow)]
async fn checks_the_machines_again_in_the_apply(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 2).await;
    lab.plan().await.has_changes();
    lab.place([(2, 3), (3, 2)]);
    lab.workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(&["matches 0 disks"]);
    assert_eq!(
        lab.nodes().configs(),
        NOTHING,
        "not even the first machine gets a config"
    );
}

#[acceptance(slow)]
async fn touches_no_machine_at_the_address_of_another(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 2).await;
    let both = lab.cluster.workers.clone();
    lab.cluster.workers.pop();
    lab.plan().await.has_changes();
    lab.place([(2, 3), (3, 2)]);
    lab.wait_until_ready(&["m2", "m3"]).await;
    lab.workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(&["changed places", "general-1"]);
    lab.apply().await.fails().says(&["changed places"]);
    assert_eq!(lab.nodes().take_erasures(), NOTHING);

    lab.cluster.workers = both;
    lab.cluster.workers[0].address = lab.block(0, 9).address;
    lab.apply().await.fails().says(&["`general-0` is not at"]);
    lab.cluster.workers[0].address = lab.block(0, 3).address;
    lab.cluster.workers[1].address = lab.block(1, 2).address;
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();
    lab.cluster.workers.pop();
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), reset(&[3]));
    assert_eq!(
        node_names(&lab.workspace).await,
        ["m1", "m2"].map(str::to_owned).into()
    );
}

#[acceptance(slow)]
async fn neither_repairs_nor_forgets_a_machine_that_does_not_respond(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 2).await;
    lab.nodes().reset_at_console("m3");
    lab.nodes().wait_for_maintenance_mode("m3").await;
    report_unresponsive(&lab.workspace, "m3", 11).await;
    let before = lab.world.ledger().newest();
    lab.plan()
        .await
        .is_empty_plan()
        .warns(&["only if you remove its block"]);
    lab.cluster.extra = "tags = { rack = \"a\" }".to_owned();
    lab.apply().await.succeeds();
    lab.cluster.workers.pop();
    lab.apply().await.fails().says(&["accept_unreachable"]);
    lab.cluster.metal = "accept_unreachable = [\"general-1\"]".to_owned();
    lab.apply()
        .await
        .succeeds()
        .warns(&["removed without a reset"]);
    let calls = lab.world.ledger().calls_after(before);
    assert!(
        calls.iter().all(|call| call.service != "m3"),
        "a known node was called without verification"
    );
    assert_eq!(lab.node_names().await.len(), 2);

    // It still has Talos, so it only needs a config.
    lab.cluster.workers.push(lab.block(1, 3));
    lab.plan().await.fails().says(&["is already given up"]);
    lab.cluster.metal = String::new();
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), NOTHING);
    lab.workspace
        .destroy()
        .await
        .unwrap()
        .succeeds()
        .warns(&["keep running", "kept-secrets"]);
    assert_eq!(lab.world.ledger().count(&Matcher::talos("Reset")), 0);
    assert!(lab.nodes().is_ready("m2"));
}

#[acceptance(slow, opentofu)]
async fn unknown_values_permit_installations_but_no_reset(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.boot(3).await;
    let vm = |lab: &Lab, number| {
        format!(
            "resource \"terraform_data\" \"vm\" {{\ninput = \"{}\"\n}}",
            lab.address(number)
        )
    };
    lab.cluster.others = vm(&lab, 2);
    lab.cluster.workers[0].address = "terraform_data.vm.output".to_owned();
    lab.plan()
        .await
        .has_changes()
        .warns(&["general-0", "serial SYSTEM2"]);
    lab.workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(lab.nodes().take_erasures(), installed(&[1, 2]));

    // Another VM turns up behind the same block.
    lab.cluster.others = vm(&lab, 3);
    lab.plan().await.has_changes();
    lab.workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(&["`general-0` is not at"]);
    lab.cluster.others = vm(&lab, 2);
    let unknown = "terraform_data.vm.output == \"\"";
    lab.cluster.metal = format!("accept_unreachable = {unknown} ? [\"general-0\"] : []");
    lab.plan()
        .await
        .fails()
        .says(&["must be known in the plan"]);
    lab.cluster.metal = String::new();
    lab.cluster.extra = format!("pod_cidr = {unknown} ? \"10.9.0.0/16\" : \"10.244.0.0/16\"");
    lab.plan().await.fails().says(&["would replace cluster"]);
    lab.cluster.extra = format!(
        "worker_pool {{\nname = \"more\"\ndynamic \"machine\" {{\nfor_each = {unknown} ? [1] : []\n\
         content {{\nindex = 0\naddress = \"{}\"\n}}\n}}\n}}",
        lab.address(3)
    );
    lab.plan()
        .await
        .fails()
        .says(&["must be known in the plan"]);
    assert_eq!(lab.nodes().take_erasures(), NOTHING);
}

#[acceptance(slow)]
async fn a_resumed_creation_discards_no_machine_that_has_a_config(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.configure();
    lab.world
        .kill_provider_at(&lab.workspace, Matcher::talos("Bootstrap"))
        .await;
    let worker = lab.cluster.workers.pop().unwrap();
    lab.apply()
        .await
        .fails()
        .says(&["Only a reset would help", "general-0"]);
    lab.cluster.workers.push(worker);
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), installed(&[1, 2]));
}
