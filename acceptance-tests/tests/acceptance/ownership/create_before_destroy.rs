//! Replacements with `create_before_destroy`. Terraform also treats a resource so if one that
//! depends on it has this setting.

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::Kind;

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
    kind: Kind,
    address: &str,
    attribute: &str,
    change: impl Fn(&World) -> [Configuration; 2],
) {
    let world = World::start().await;
    let [before, after] = change(&world);
    let workspace = world.workspace(kind, &before);
    workspace
        .write(
            "main.tf",
            &with_dependent(&before, &format!("{address}.{attribute}")),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let existing = world.inventory().await;

    workspace
        .write(
            "main.tf",
            &with_dependent(&after, &format!("{address}.{attribute}")),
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
            &with_dependent(&before, &format!("{address}.{attribute}")),
        )
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn a_cluster_that_cannot_exist_twice_stays(kind: Kind) {
    keeps_the_existing_one(kind, "inferadb_cluster.demo", "endpoint", |world| {
        let configuration = world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
        });
        let other_pods = configuration
            .clone()
            .with_cluster(|it| it.extra = "pod_cidr = \"10.32.0.0/16\"".to_owned());
        [configuration, other_pods]
    })
    .await;
}

#[acceptance]
async fn a_region_that_cannot_exist_twice_stays(kind: Kind) {
    keeps_the_existing_one(kind, "inferadb_region.nyc1", "network_id", |world| {
        let smaller = world
            .region()
            .with(|it| it.cidr_block = it.cidr_block.replace("/16", "/17"));
        [world.region(), smaller]
    })
    .await;
}
