//! Each machine has its own image, and loses no part of it unasked.

use acceptance_macros::acceptance;
use sandbox::nodes::{Content, Machine};
use terraform_driver::Kind;

use super::lab::{BOARD, INSTALLER, Lab, disk, installed};
use crate::harness::assertions::cluster;

#[acceptance(slow)]
async fn a_board_keeps_its_overlay_unless_it_is_given_up(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 0).await;
    let board = lab.schematic(BOARD);
    lab.nodes().add_machine(Machine {
        schematic: Some(board.clone()),
        ..lab.machine(2, vec![disk("sda", Some("SYSTEM2"), Content::Talos)])
    });
    lab.nodes().wait_for_maintenance_mode("m2").await;
    lab.cluster.workers.push(lab.block(0, 2));
    let pool = lab.cluster.pool.clone();
    let with_extensions = format!("{pool}\nextensions = [\"siderolabs/iscsi-tools\"]");
    let losses = ["overlay:rpi_generic", "kernel_argument:console"];
    lab.cluster.pool.clone_from(&with_extensions);
    lab.plan().await.fails().says(&losses).says(&[&board]);

    let wiping = lab.schematic(&BOARD.replace("console=ttyAMA0", "talos.experimental.wipe=system"));
    lab.cluster.pool = format!("{pool}\nschematic_id = \"{wiping}\"");
    lab.plan()
        .await
        .fails()
        .says(&["erases the disk at each boot"]);

    // It has booted another image than it is to run.
    let extension = ", systemExtensions: {officialExtensions: [siderolabs/gvisor]}}";
    let extended = lab.schematic(&BOARD.replace("]}", &format!("]{extension}")));
    lab.cluster.pool = format!("{pool}\nschematic_id = \"{extended}\"");
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();
    assert_eq!(lab.nodes().schematic("m2"), Some(extended));
    assert_eq!(lab.nodes().take_erasures(), installed(&[1]));

    lab.cluster.workers[0].extra = format!("schematic_id = \"{board}\"");
    let refused = lab.plan().await.fails().says(&["extension:gvisor"]);
    assert!(!refused.report().contains("overlay:"));
    lab.cluster.pool = with_extensions;
    lab.cluster.workers[0].extra = format!("accept_image_loss = {losses:?}");
    lab.plan().await.fails().says(&["extension:gvisor"]);
    lab.cluster.workers[0].extra += "\nextensions = [\"siderolabs/gvisor\"]";
    lab.apply()
        .await
        .succeeds()
        .warns(&["Change extensions of 1 node to siderolabs/gvisor"]);
    lab.plan().await.is_empty_plan();
    let state = cluster(&lab.workspace).await;
    let own = &state["worker_pool"][0]["machine"][0]["schematic_id"];
    assert_eq!(*own, lab.nodes().schematic("m2").unwrap());
    assert_ne!(*own, state["worker_pool"][0]["schematic_id"]);
    lab.world.assert_valid_nodes();
}

#[acceptance(slow)]
async fn a_pool_changes_between_its_own_installer_and_the_stock_one(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.nodes().schematics().publish_installer(INSTALLER);
    let stock = lab.cluster.pool.clone();
    let own = format!("{stock}\ninstaller = \"{INSTALLER}:{{version}}\"");
    let entry = format!("installer:{INSTALLER}:{{version}}");
    for (pool, boots) in [(&own, 2), (&stock, 3), (&own, 4)] {
        lab.cluster.pool.clone_from(pool);
        if *pool == stock {
            // The machine had Secure Boot when it was added, and no longer has it.
            let path = lab.inventory().join("clusters/test/lab/demo.json");
            let tags = std::fs::read_to_string(&path).unwrap();
            let outdated = tags.replace("-installer\",", "-installer-secureboot\",");
            assert_ne!(outdated, tags);
            std::fs::write(path, outdated).unwrap();
            lab.plan().await.fails().says(&[&entry]);
            lab.cluster.workers[0].extra = format!("accept_image_loss = [\"{entry}\"]");
        }
        lab.apply().await.succeeds();
        lab.plan().await.is_empty_plan();
        assert_eq!(lab.nodes().schematic("m2").is_some(), *pool == stock);
        assert_eq!(lab.nodes().boots("m2"), boots);
    }
    // The entry is left over from the first change to the stock image.
    lab.cluster.pool = stock;
    lab.plan().await.fails().says(&[&entry]);
}
