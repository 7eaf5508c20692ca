//! A member of the cluster keeps its data, whatever it is called and wherever it is.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::lab::{Lab, NOTHING, reset, uuid};

#[acceptance(slow)]
async fn a_node_gets_another_name_and_uuid_in_place(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 2).await;
    let both = lab.cluster.clone();
    lab.cluster.workers.remove(0);
    lab.cluster.workers[0].index = 0;
    let refused = lab.plan().await.fails().says(&["an unused `index`"]);
    assert!(!refused.report().contains("wipe"), "{}", refused.report());

    lab.cluster = both;
    lab.cluster.pool = "name = \"storage\"".to_owned();
    lab.cluster.workers[1].index = 5;
    lab.plan()
        .await
        .has_changes()
        .warns(&["keep their data", "storage-5"]);
    lab.workspace.apply_plan().await.unwrap().succeeds();
    let names = ["control-plane-0", "storage-0", "storage-5"];
    assert_eq!(lab.node_names().await, names.map(str::to_owned).into());
    lab.plan().await.is_empty_plan();
    assert_eq!(lab.nodes().boots("m2"), 2);

    lab.nodes().replace_mainboard("m2", &uuid(9));
    lab.wait_until_ready(&["m2"]).await;
    lab.cluster.extra = "config_patches = [\"machine: {sysctls: {a: b}}\"]".to_owned();
    lab.apply()
        .await
        .fails()
        .says(&["set `uuid` in its block"])
        .warns(&[&uuid(9)]);
    lab.cluster.workers[0].extra = format!("uuid = \"{}\"", uuid(9));
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();

    // Without the cluster's certificate, nothing proves that it is the same machine.
    lab.nodes().reset_at_console("m3");
    lab.nodes().wait_for_maintenance_mode("m3").await;
    lab.cluster.workers[1].index = 6;
    lab.plan()
        .await
        .fails()
        .says(&["`storage-5` still has this address"]);
    assert_eq!(lab.nodes().take_erasures(), NOTHING);
}

#[acceptance(slow)]
async fn a_machine_does_not_lose_its_write_only_patches_in_a_move(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.cluster.workers[0].extra =
        "config_patches_wo = [\"machine: {sysctls: {a: b}}\"]".to_owned();
    lab.apply().await.succeeds();
    lab.cluster.workers[0].extra.clear();
    lab.cluster.workers[0].index = 1;
    let attribute = ["worker_pool.general.machine.1.config_patches_wo"];
    lab.plan().await.fails().says(&attribute);
}

#[acceptance(slow)]
async fn a_machine_has_another_address_in_maintenance_mode(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    let link = format!(
        "{{apiVersion: v1alpha1, kind: LinkConfig, name: eth0, addresses: [{{address: {}/24}}]}}",
        lab.address(20)
    );
    lab.cluster.workers[0].address = lab.block(0, 20).address;
    lab.cluster.workers[0].extra = format!(
        "maintenance_address = \"{}\"\nconfig_patches = [{link:?}]",
        lab.address(2)
    );
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();
    lab.nodes().take_erasures();
    lab.cluster.workers.clear();
    lab.apply().await.succeeds();
    assert_eq!(lab.nodes().take_erasures(), reset(&[2]));
}

#[acceptance(slow)]
async fn a_new_member_does_not_start_with_old_data_of_etcd(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 3, 0).await;
    lab.nodes().wipe_state("m3");
    lab.nodes().wait_for_maintenance_mode("m3").await;
    lab.cluster.control_plane.pop();
    lab.cluster.metal = "accept_unreachable = [\"control-plane-2\"]".to_owned();
    lab.apply().await.succeeds();
    lab.cluster.control_plane.push(lab.block(3, 3));
    lab.plan().await.fails().says(&["Reset Talos installation"]);
    lab.nodes().reset_at_console("m3");
    lab.nodes().wait_for_maintenance_mode("m3").await;
    lab.apply().await.succeeds();
}

#[acceptance(slow)]
async fn a_plan_that_replaces_a_vm_fails(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 0).await;
    let vm =
        |host| format!("resource \"terraform_data\" \"vm\" {{\ntriggers_replace = \"{host}\"\n}}");
    lab.cluster.others = vm("pve");
    lab.cluster.control_plane[0].extra = "vm_id = terraform_data.vm.id".to_owned();
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();
    lab.cluster.others = vm("pve2");
    lab.plan()
        .await
        .fails()
        .says(&["replaces the VM of node `control-plane-0`"]);
}
