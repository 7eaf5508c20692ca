//! Plans, imports and credentials use the same copy of a cluster's secrets: the machines' one.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES};

use super::defaults::cluster_without_a_key;
use super::secret_store::{KEY, Planner, STORE, command, write};
use crate::cluster::snapshot_bucket;
use crate::harness::assertions::cluster;
use crate::harness::imports::import;
use crate::harness::leaks::{self, PRIVATE_KEY};
use crate::harness::world::World;

/// An object in the bucket of the region.
struct Object {
    bucket: String,
    key: String,
    content: Vec<u8>,
}

impl Object {
    async fn below(world: &World, prefix: &str) -> Vec<Self> {
        let bucket = world.inventory().await.of("bucket")[0].name.clone();
        let objects = world.digitalocean().objects(&bucket).unwrap().into_iter();
        objects
            .filter(|(key, content)| key.starts_with(prefix) && !content.is_empty())
            .map(|(key, content)| Self {
                bucket: bucket.clone(),
                key,
                content: content.to_vec(),
            })
            .collect()
    }

    async fn first(world: &World, prefix: &str) -> Self {
        Self::below(world, prefix).await.remove(0)
    }

    fn replace_with(&self, world: &World, other: &Self) {
        let cloud = world.digitalocean();
        let content = other.content.clone().into();
        cloud.put_object(&self.bucket, &self.key, content).unwrap();
    }
}

/// Returns the CA of the kubeconfig that the provider's command issues, if it does.
async fn issued_ca(world: &World, workspace: &Workspace) -> Option<String> {
    let issued = command(workspace, &["kubeconfig", &world.cluster_id()]).await;
    let mut lines = issued.stdout.lines();
    let ca = lines.find(|line| line.contains("certificate-authority-data"));
    assert_eq!(ca.is_some(), issued.code == Some(0), "{}", issued.stderr);
    ca.map(str::to_owned)
}

async fn import_all(world: &World, original: &Workspace) -> Workspace {
    let workspace = original.copy().unwrap();
    import(&workspace, "inferadb_region.nyc1", &world.region_id()).await;
    import(&workspace, "inferadb_cluster.demo", &world.cluster_id()).await;
    workspace
}

async fn lose_control_plane(world: &World, workspace: &Workspace) {
    let state = cluster(workspace).await;
    let instance = state["nodes"]["control-plane-0"]["instance_id"].as_str();
    world.terminate_instance(instance.unwrap()).await;
}

#[acceptance(digitalocean)]
async fn the_secrets_of_another_cluster_are_never_used(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();
    let foreign_secrets = Object::first(&world, "secrets/").await;
    let foreign_user_data = Object::first(&world, "user-data/").await;
    workspace.destroy().await.unwrap().succeeds();
    workspace.apply().await.unwrap().succeeds();
    let ca = issued_ca(&world, &workspace).await;
    assert!(ca.is_some());

    let secrets = Object::first(&world, "secrets/").await;
    secrets.replace_with(&world, &foreign_secrets);
    assert_eq!(issued_ca(&world, &workspace).await, ca);
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(world.created_instances(), 4, "no node is replaced");

    // Only the store is right, now that the apply has corrected it.
    let user_data = Object::first(&world, "user-data/").await;
    user_data.replace_with(&world, &foreign_user_data);
    assert_eq!(issued_ca(&world, &workspace).await, ca);
    let imported = import_all(&world, &workspace).await;
    imported.plan().await.unwrap().is_empty_plan();

    secrets.replace_with(&world, &foreign_secrets);
    assert_eq!(issued_ca(&world, &workspace).await, None);
    let plan = workspace.plan().await.unwrap();
    plan.warns(&["Cannot check the nodes without the cluster's secrets"]);

    // Without machines, nothing can verify the store's copy, so the apply changes nothing.
    for instance in world.inventory().await.machines() {
        world.terminate_instance(&instance).await;
    }
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().fails().says(&["quorum"]);
    world.assert_unchanged_since(before);
}

#[acceptance(digitalocean, slow)]
async fn the_endpoint_refuses_foreign_secrets_while_the_machines_are_unknown(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();
    let foreign = Object::first(&world, "secrets/").await;
    workspace.destroy().await.unwrap().succeeds();
    workspace.apply().await.unwrap().succeeds();
    let secrets = Object::first(&world, "secrets/").await;
    secrets.replace_with(&world, &foreign);
    super::zone_outage::fail_a_zone(&world);

    let issue = async |file: &str| command(&workspace, &[file, &world.cluster_id()]).await;
    for issued in <[_; 2]>::from(tokio::join!(issue("kubeconfig"), issue("talosconfig"))) {
        assert_eq!((issued.code, issued.stdout.as_str()), (Some(1), ""));
        assert!(
            issued.stderr.contains("does not confirm"),
            "{}",
            issued.stderr
        );
    }
}

/// Creates a cluster without an encryption key, and moves its secrets to the store with one.
async fn add_a_key(world: &World, kind: Kind) -> Workspace {
    let mut workspace = cluster_without_a_key(world, kind).await;
    Planner(None).end(world, &mut workspace);
    assert!(issued_ca(world, &workspace).await.is_some());

    write(&workspace, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();
    workspace
}

#[acceptance(digitalocean)]
async fn a_key_that_comes_later_encrypts_every_copy(kind: Kind) {
    let world = World::start().await;
    let mut workspace = add_a_key(&world, kind).await;
    for Object { key, content, .. } in Object::below(&world, "").await {
        leaks::assert_free_of(&key, &content, &[PRIVATE_KEY]);
    }
    assert!(issued_ca(&world, &workspace).await.is_some());
    workspace.unset(KEY);
    assert_eq!(issued_ca(&world, &workspace).await, None);
}

#[acceptance(digitalocean, slow)]
async fn a_rotation_resumes_with_a_key_that_came_later(kind: Kind) {
    let world = World::start().await;
    let workspace = add_a_key(&world, kind).await;
    let old_ca = issued_ca(&world, &workspace).await;
    write(
        &workspace,
        &world.two_nodes(&format!("{STORE}\nca_generation = 1")),
    );
    // After the first new Droplet, only its user data has the new CAs.
    let creation = world.cloud().creation();
    world.kill_provider_at(&workspace, creation).await;
    assert!(issued_ca(&world, &workspace).await.is_some());

    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let new_ca = issued_ca(&world, &workspace).await;
    assert!(new_ca.is_some() && new_ca != old_ca);
}

#[acceptance(digitalocean, slow)]
async fn an_old_key_opens_nothing_after_a_rotation(kind: Kind) {
    const OLD: &str = "INFERADB_OLD_ENCRYPTION_KEY";
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();
    let old_ca = issued_ca(&world, &workspace).await;
    let mut before = Object::below(&world, "").await;
    before.retain(|it| it.content.starts_with(b"inferadb-encrypted"));
    assert!(before.len() >= 3);

    let (_, old) = &world.env().into_iter().find(|it| it.0 == KEY).unwrap();
    workspace.set(KEY, "n".repeat(32));
    workspace.plan().await.unwrap().fails().says(&[OLD]);
    workspace.set(OLD, old);
    workspace.plan().await.unwrap().is_empty_plan();
    let rotated = world.two_nodes(&format!("{STORE}\nca_generation = 1"));
    write(&workspace, &rotated);
    workspace.apply().await.unwrap().succeeds();

    for Object { key, content, .. } in Object::below(&world, "").await {
        assert!(before.iter().all(|it| it.content != content), "{key}");
    }
    workspace.unset(OLD);
    workspace.plan().await.unwrap().is_empty_plan();
    let new_ca = issued_ca(&world, &workspace).await;
    assert!(new_ca.is_some() && new_ca != old_ca);
    workspace.set(KEY, old);
    assert_eq!(issued_ca(&world, &workspace).await, None);
}

#[acceptance(every_cloud, slow)]
async fn a_cluster_without_control_plane_is_imported_and_destroyed(kind: Kind) {
    let world = World::start().await;
    let protected = |value: bool| world.two_nodes(&format!("deletion_protection = {value}"));
    let original = world.workspace(kind, &protected(true));
    original.apply().await.unwrap().succeeds();
    lose_control_plane(&world, &original).await;

    let workspace = import_all(&world, &original).await;
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["protected"]);
    write(&workspace, &protected(false));
    let applied = workspace.apply().await.unwrap().fails();
    applied.says(&["imported without control-plane nodes"]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(digitalocean, slow)]
async fn a_cluster_without_control_plane_is_imported_and_restored(kind: Kind) {
    let world = World::start().await;
    snapshot_bucket::create_bucket(&world).await;
    let with = |kubernetes: &str| {
        snapshot_bucket::with_snapshots(world.two_nodes(""), "").with_cluster(|it| {
            it.extra = format!("{}\n{STORE}\npod_cidr = \"10.200.0.0/16\"", it.extra);
            kubernetes.clone_into(&mut it.kubernetes_version);
        })
    };
    let original = world.workspace(kind, &with(PREVIOUS_KUBERNETES));
    original.apply().await.unwrap().succeeds();
    // The upgrade takes a snapshot.
    let configuration = with(KUBERNETES);
    write(&original, &configuration);
    original.apply().await.unwrap().succeeds();
    let ca = issued_ca(&world, &original).await;
    lose_control_plane(&world, &original).await;

    let workspace = import_all(&world, &original).await;
    let plan = workspace.plan().await.unwrap().has_changes();
    assert_eq!(plan.planned()["inferadb_cluster.demo"], "update");
    plan.warns(&["imported without control-plane nodes", "-replace"]);

    let (snapshots, _) = snapshot_bucket::objects(&world).await;
    write(
        &workspace,
        &snapshot_bucket::restored_from(&configuration, &snapshots[0]),
    );
    let restore = [
        "apply",
        "-json",
        "-auto-approve",
        "-replace=inferadb_cluster.demo",
    ];
    workspace.run(&restore).await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(issued_ca(&world, &workspace).await, ca);
}
