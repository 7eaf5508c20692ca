//! Revoked CAs stay revoked, or the plan says that they are back.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::snapshot_bucket::{BUCKET, create_bucket, objects};
use crate::harness::assertions;
use crate::harness::running::Running;
use crate::harness::world::World;

#[acceptance(slow)]
async fn plans_say_when_a_reset_or_a_restore_brings_them_back(kind: Kind) {
    let world = World::start().await;
    create_bucket(&world).await;
    let cluster = Running::create_in(world, kind, |it| {
        it.workers = 0;
        it.extra = format!("etcd_snapshots {{\nbucket = \"{BUCKET}\"\n}}\n");
    })
    .await;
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
    let nodes = cluster.world.nodes().unwrap();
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
    assert!(!plan_restore(new[0]).await.report().contains("revoked"));
    plan_restore(old[0])
        .await
        .warns(&["brings revoked CAs back", "generation 0"]);
    cluster.workspace.apply_plan().await.unwrap().succeeds();
    cluster
        .plan()
        .await
        .has_changes()
        .warns(&["Add the new CAs"]);
}
