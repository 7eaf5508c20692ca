//! The exit code of a plan tells "no drift" from "not checked".

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use crate::harness::world::World;

/// Returns the attributes and the private state of each resource.
fn provider_state(workspace: &Workspace) -> Vec<Json> {
    let file = std::fs::read(workspace.path().join("terraform.tfstate")).unwrap();
    let state: Json = serde_json::from_slice(&file).unwrap();
    let parts = |resource: &Json| {
        ["attributes", "private"].map(|key| resource["instances"][0][key].clone())
    };
    state["resources"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(parts)
        .collect()
}

#[acceptance(every_cloud, opentofu)]
async fn only_a_complete_check_exits_with_zero(kind: Kind) {
    let world = World::start().await;
    let created = world
        .two_nodes("ingress = true")
        .with(|it| it.backup = Some(String::new()));
    let updated = created.clone().with_cluster(|it| it.workers = 2);
    let mut workspace = world.workspace(kind, &created);
    workspace.set("INFERADB_STRICT_REFRESH", "true");
    let check = ["plan", "-json", "-refresh-only", "-detailed-exitcode"];
    workspace.write("main.tf", &world.region().hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.run(&check).await.unwrap().succeeds();
    for configuration in [created, updated] {
        workspace.write("main.tf", &configuration.hcl()).unwrap();
        workspace.apply().await.unwrap().succeeds();
        // Terraform 1.11 exits with 2 for a cluster, even if a refresh returns the same state.
        if kind == Kind::OpenTofu {
            workspace.run(&check).await.unwrap().succeeds();
        }
        let applied = provider_state(&workspace);
        let refresh = ["apply", "-json", "-refresh-only", "-auto-approve"];
        workspace.run(&refresh).await.unwrap().succeeds();
        assert_eq!(provider_state(&workspace), applied);
    }

    for id in world.node_ids().await {
        world.nodes().unwrap().power_off(&id);
    }
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["3 of 3 nodes", "without `strict_refresh`"]);
    workspace.set("INFERADB_STRICT_REFRESH", "yes");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Invalid `INFERADB_STRICT_REFRESH`"]);
}
