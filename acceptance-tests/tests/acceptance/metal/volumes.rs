//! The plan names each disk that a volume can take.

use acceptance_macros::acceptance;
use sandbox::nodes::Content;
use terraform_driver::Kind;

use super::lab::{Lab, NOTHING, disk};
use crate::harness::assertions::cluster;

fn patches(kind: &str, name: &str, selector: &str, more: &str) -> String {
    format!(
        r#"config_patches = [yamlencode({{
          apiVersion = "v1alpha1", kind = "{kind}", name = "{name}"
          provisioning = {{ diskSelector = {{ match = "{selector}" }}, minSize = "1GiB" }}
          {more}
        }})]"#
    )
}

#[acceptance(slow)]
async fn a_volume_takes_only_named_disks_whose_data_is_given_up(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    for number in [1, 2] {
        let disks = [
            ("sda", "FILES", Content::FileSystem),
            ("sdb", "PHOTOS", Content::Partition),
            ("sdc", "SYSTEM", Content::Empty),
            ("sdd", "NEW", Content::Empty),
        ];
        let disks = disks
            .map(|(name, serial, content)| disk(name, Some(&format!("{serial}{number}")), content));
        lab.boot_with(number, disks.into()).await;
    }
    lab.cluster.control_plane = vec![lab.block(0, 1)];
    lab.cluster.workers = vec![lab.block(0, 2)];
    let erased = async |lab: &Lab, node: &str| {
        let state = cluster(&lab.workspace).await;
        state["erased_disks"][node].as_str().unwrap().to_owned()
    };

    let ephemeral = patches("VolumeConfig", "EPHEMERAL", "disk.serial == 'PHOTOS1'", "");
    lab.cluster.control_plane[0].extra.clone_from(&ephemeral);
    lab.plan()
        .await
        .fails()
        .says(&["can overwrite data", "PHOTOS1"]);
    lab.cluster.control_plane[0].extra = format!("{ephemeral}\naccept_disk_loss = [\"PHOTOS1\"]");
    let second_key = r#"{ slot = 1, static = { passphrase = "a" }, lockToState = true }"#;
    let locked = &format!(
        r#"encryption = {{ provider = "luks2", keys = [{{ slot = 0, nodeID = {{}}, lockToState = true }}, {second_key}] }}"#
    );
    lab.cluster.workers[0].extra =
        patches("UserVolumeConfig", "vault", "disk.serial == 'NEW2'", locked);
    lab.apply().await.succeeds();
    assert_eq!(
        lab.nodes().take_erasures(),
        ["m1: sdb", "m1: sdc", "m2: sdc", "m2: sdd"]
    );
    assert!(
        erased(&lab, "control-plane-0")
            .await
            .contains("PHOTOS1, with all its data")
    );
    assert!(erased(&lab, "general-0").await.contains("empty disk NEW2"));
    lab.plan().await.is_empty_plan();

    // On a running node, and from the patch of a pool.
    let any = patches("UserVolumeConfig", "any", "!system_disk", "");
    lab.cluster.pool = format!("{}\n{any}", lab.cluster.pool);
    lab.apply()
        .await
        .fails()
        .says(&["`u-any` can erase the disk PHOTOS2"]);
    assert_eq!(lab.nodes().take_erasures(), NOTHING);
    lab.cluster.workers[0].extra += "\naccept_disk_loss = [\"naa.PHOTOS2\"]";
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), ["m2: sdb"]);
    assert_eq!(
        erased(&lab, "general-0").await,
        "Volume `u-any` can erase the disk PHOTOS2, with all its data. \
         Volume `u-any` can use free space on the disk NEW2"
    );

    assert_eq!(
        cluster(&lab.workspace).await["rollout"]["irreversible"],
        true
    );

    let worker = &mut lab.cluster.workers[0];
    worker.extra = worker.extra.replace(second_key, "");
    let warning = ["`u-vault` on the disk NEW2 loses an encryption key"];
    lab.plan().await.has_changes().warns(&warning);

    lab.cluster.workers.clear();
    lab.plan()
        .await
        .has_changes()
        .warns(&["`u-vault`, whose keys are locked"]);
    lab.world.assert_valid_nodes();
}

#[acceptance(slow)]
async fn the_apply_checks_a_machine_that_the_plan_could_not(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.cluster.control_plane = vec![lab.block(0, 1)];
    lab.cluster.extra = patches("UserVolumeConfig", "any", "!system_disk", "");
    lab.plan()
        .await
        .has_changes()
        .warns(&["New volumes can take each disk"]);
    let disks = vec![
        disk("sda", Some("PHOTOS"), Content::Partition),
        disk("sdb", Some("SYSTEM1"), Content::Empty),
    ];
    lab.boot_with(1, disks).await;
    let applied = lab.workspace.apply_plan().await.unwrap();
    applied.fails().says(&["can overwrite data"]);
    assert_eq!(lab.nodes().configs(), NOTHING);
}

#[acceptance(slow)]
async fn the_disks_count_and_not_the_patches(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 0).await;
    let disks = vec![
        disk("sda", Some("SYSTEM2"), Content::Empty),
        disk("sdb", Some("SPARE"), Content::Empty),
    ];
    lab.boot_with(2, disks).await;
    lab.cluster.workers = vec![lab.block(0, 2)];
    lab.cluster.workers[0].extra = patches("VolumeConfig", "EPHEMERAL", "!system_disk", "");
    lab.apply().await.succeeds();
    lab.cluster.workers[0].extra.clear();
    lab.cluster.extra = "accept_config_loss = [\"VolumeConfig[EPHEMERAL]\"]".to_owned();
    lab.apply().await.succeeds();

    lab.cluster.workers.clear();
    let warning = ["also destroys `EPHEMERAL` on the disk SPARE"];
    lab.plan().await.has_changes().warns(&warning);
}
