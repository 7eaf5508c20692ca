//! Revoked CAs stay revoked, or the plan says that they are back.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use talos::secrets::SecretsBundle;
use terraform_driver::Kind;

use super::snapshot_bucket::{BUCKET, create_bucket, objects};
use crate::harness::assertions;
use crate::harness::running::Running;
use crate::harness::world::World;

#[acceptance(slow)]
async fn a_reset_or_a_restore_does_not_bring_them_back(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let cluster = Running::create_in(world, kind, |it| {
        it.workers = 0;
        it.extra = format!("etcd_snapshots {{\nbucket = \"{BUCKET}\"\n}}\n");
    })
    .await;
    let nodes = cluster.world.nodes().unwrap();
    let first_config = nodes.config(cluster.instance("control-plane-0")).unwrap();
    let old_folder = objects(&cluster.world).await.1[0].replace("secrets.yaml", "");
    cluster
        .configure(|it| it.extra += "ca_generation = 1")
        .apply()
        .await
        .succeeds();

    let state = assertions::cluster(&cluster.workspace).await;
    let id = state["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap();
    let rotated = nodes.config(id).unwrap();
    let user_data = nodes
        .configs()
        .into_iter()
        .rfind(|config| config.contains("acceptedCAs"));
    nodes.apply_config(id, &user_data.unwrap()).await.unwrap();
    cluster
        .apply()
        .await
        .succeeds()
        .warns(&["accept revoked CAs", "`control-plane-0`"]);
    assert_eq!(nodes.config(id).unwrap(), rotated);

    let (snapshots, _) = objects(&cluster.world).await;
    let (old, new): (Vec<_>, Vec<_>) = snapshots
        .iter()
        .partition(|key| key.starts_with(&old_folder));
    let plan_restore = async |key: &str| {
        let block = format!(
            "ca_generation = 1\nrestore_from {{\nbucket = \"{BUCKET}\"\nkey = \"{key}\"\n}}"
        );
        cluster.configure(|it| it.extra += &block);
        let arguments = [
            "plan",
            "-json",
            "-out=plan",
            "-replace=inferadb_cluster.demo",
        ];
        cluster.workspace.run(&arguments).await.unwrap().succeeds()
    };
    assert!(!plan_restore(new[0]).await.report().contains("new CAs"));
    plan_restore(old[0]).await.warns(&["gets new CAs"]);
    cluster.workspace.destroy().await.unwrap().succeeds();
    let world = &cluster.world;
    world
        .kill_provider_at(&cluster.workspace, Matcher::talos("Bootstrap"))
        .await;
    let created = world.created_instances();
    cluster.apply().await.succeeds();
    assert_eq!(world.created_instances(), created, "the restore resumes");
    cluster.plan().await.is_empty_plan();

    let state = assertions::cluster(&cluster.workspace).await;
    let id = state["nodes"]["control-plane-0"]["instance_id"].as_str();
    let [revoked, restored] = [first_config, nodes.config(id.unwrap()).unwrap()]
        .map(|config| SecretsBundle::from_machine_config(config.as_bytes()).unwrap());
    assert_ne!(restored.kubernetes_ca(), revoked.kubernetes_ca());
    assert_eq!(
        restored.service_account_keys().unwrap(),
        revoked.service_account_keys().unwrap()
    );
}
