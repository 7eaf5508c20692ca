//! Replacements with `create_before_destroy`. Terraform also treats a resource so if one that
//! depends on it has this setting.

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::world::World;

fn with_dependent(configuration: &Configuration, attribute: &str) -> String {
    let dependent = format!(
        "resource \"terraform_data\" \"dependent\" {{\n  input = {attribute}\n  lifecycle {{\n    create_before_destroy = true\n  }}\n}}\n"
    );
    configuration.hcl() + &dependent
}

/// Applies a change that replaces the resource, which cannot exist twice. The existing one stays
/// the current object of the state.
async fn keeps_the_existing_one(
    world: &World,
    workspace: &Workspace,
    address: &str,
    attribute: &str,
    [before, after]: [&Configuration; 2],
) {
    workspace
        .write(
            "main.tf",
            &with_dependent(before, &format!("{address}.{attribute}")),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let existing = world.inventory().await;

    workspace
        .write(
            "main.tf",
            &with_dependent(after, &format!("{address}.{attribute}")),
        )
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["already exists", "create_before_destroy"]);
    let state: Json = serde_json::from_str(
        &std::fs::read_to_string(workspace.path().join("terraform.tfstate")).unwrap(),
    )
    .unwrap();
    let instances = state["resources"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|resource| resource["instances"].as_array().unwrap());
    assert!(
        instances
            .clone()
            .all(|instance| instance.get("deposed").is_none()),
        "{state}"
    );
    assert_eq!(world.inventory().await.counts(), existing.counts());

    workspace
        .write(
            "main.tf",
            &with_dependent(before, &format!("{address}.{attribute}")),
        )
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
}

pub(super) async fn a_cluster_that_cannot_exist_twice_stays(
    world: &World,
    workspace: &Workspace,
    configuration: &Configuration,
) {
    let other_pods = configuration
        .clone()
        .with_cluster(|it| it.extra = "pod_cidr = \"10.32.0.0/16\"".to_owned());
    let change = [configuration, &other_pods];
    keeps_the_existing_one(
        world,
        workspace,
        "inferadb_cluster.demo",
        "endpoint",
        change,
    )
    .await;
}

#[acceptance]
async fn a_region_that_cannot_exist_twice_stays(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    let smaller = world
        .region()
        .with(|it| it.cidr_block = it.cidr_block.replace("/16", "/17"));
    let change = [&world.region(), &smaller];
    keeps_the_existing_one(
        &world,
        &workspace,
        "inferadb_region.nyc1",
        "network_id",
        change,
    )
    .await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
