//! Each block keeps the patches that the state lacks, whatever the other blocks have.

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::{Kind, Workspace};

use super::write_only::workspace;
use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import;
use crate::harness::world::World;

const CLUSTER: &str = "`config_patches_wo`";
const CONTROL_PLANE: &str = "`control_plane.config_patches_wo`";
const POOL: &str = "`worker_pool.own.config_patches_wo`";

/// Returns a cluster that has a secret in this attribute of the cluster, the control plane and a
/// pool. An empty name leaves it out.
fn with_secrets(world: &World, attributes: [&str; 3], workers: u32) -> Configuration {
    let patch = |place: usize| {
        let attribute = attributes[place];
        if attribute.is_empty() {
            return String::new();
        }
        format!(
            r#"{attribute} = [yamlencode({{ apiVersion = "v1alpha1", kind = "RegistryAuthConfig", name = "r{place}.example.com", username = "u", password = var.secret }})]"#
        )
    };
    let (cluster, pool) = (patch(0), patch(2));
    let extra = format!(
        "{cluster}\nworker_pool {{\nname = \"own\"\ncount = 1\nmachine_type = \"small\"\n{pool}\n}}"
    );
    world.two_nodes(&extra).with_cluster(|it| {
        it.control_plane_extra = patch(1);
        it.workers = workers;
    })
}

async fn imported(world: &World, original: &Workspace) -> Workspace {
    let workspace = original.copy().unwrap();
    import(&workspace, "inferadb_region.nyc1", &world.region_id()).await;
    import(&workspace, "inferadb_cluster.demo", &world.cluster_id()).await;
    workspace
}

/// Asserts that a change is refused while one of the three blocks lacks its patch.
async fn assert_each_block_is_guarded(world: &World, workspace: &Workspace) {
    for (place, missing) in [CLUSTER, CONTROL_PLANE, POOL].into_iter().enumerate() {
        let mut attributes = ["config_patches_wo"; 3];
        attributes[place] = "";
        let scaled = with_secrets(world, attributes, 2);
        workspace.write("main.tf", &scaled.hcl()).unwrap();
        let plan = workspace.plan().await.unwrap().fails();
        plan.says(&[
            "without all its patches",
            &format!("Add them to {missing}."),
        ]);
    }
    let complete = with_secrets(world, ["config_patches_wo"; 3], 2);
    workspace.write("main.tf", &complete.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
}

#[acceptance(digitalocean, slow)]
async fn write_only_patches_are_guarded_in_each_block(kind: Kind) {
    let world = World::start().await;
    let configuration = with_secrets(&world, ["config_patches_wo"; 3], 1);
    let first = workspace(&world, kind, &configuration, "ephemeral");
    first.apply().await.unwrap().succeeds();
    let second = imported(&world, &first).await;
    let entries = [CLUSTER, CONTROL_PLANE, POOL].map(|it| it.trim_matches('`'));
    for workspace in [&first, &second] {
        let cluster = assertions::cluster(workspace).await;
        assert_eq!(cluster["unstored_patches"], json!(entries));
    }
    assert_each_block_is_guarded(&world, &second).await;
}

#[acceptance(digitalocean, slow)]
async fn what_an_import_leaves_out_is_guarded_in_each_block(kind: Kind) {
    let world = World::start().await;
    let configuration = with_secrets(&world, ["config_patches"; 3], 1);
    let first = workspace(&world, kind, &configuration, "sensitive");
    first.apply().await.unwrap().succeeds();
    let second = imported(&world, &first).await;
    second.plan().await.unwrap().is_empty_plan();
    assert_each_block_is_guarded(&world, &second).await;
}
