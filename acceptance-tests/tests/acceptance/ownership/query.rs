//! `terraform query` finds everything after the state is lost.

use std::fs;

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};
use test_support::versions::TALOS;
use test_support::{program, repository};

use crate::harness::world::World;

const TYPES: [&str; 3] = ["inferadb_cluster", "inferadb_fdb_backup", "inferadb_region"];

#[acceptance(digitalocean, needs = "terraform-query")]
async fn the_guide_leads_to_an_empty_plan(kind: Kind) {
    let guide = fs::read_to_string(repository().join("docs/guides/lost-state.md")).unwrap();
    let (_, block) = guide.split_once("```hcl").unwrap();
    recover(kind, block.split_once("```").unwrap().0).await;
}

#[acceptance(every_cloud, slow, needs = "terraform-query")]
async fn the_examples_lead_to_an_empty_plan(kind: Kind) {
    let example = |name: &str| {
        let path = format!("examples/list-resources/{name}/list-resource.tfquery.hcl");
        fs::read_to_string(repository().join(path)).unwrap()
    };
    recover(kind, &TYPES.map(example).concat()).await;
}

async fn recover(kind: Kind, query: &str) {
    let world = World::start().await;
    let cilium = format!(r#"config_patches = provider::inferadb::cilium_patches("{TALOS}")"#);
    let configuration = world
        .two_nodes("")
        .with_cluster(|it| cilium.clone_into(&mut it.control_plane_extra))
        .with(|it| it.backup = Some(String::new()));
    let tool = Tool {
        kind,
        program: program("terraform-query"),
    };
    let usual = world.workspace(kind, &configuration);
    let workspace = Workspace::new(tool, Install::Override, usual.exports()).unwrap();
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let created = identities(&workspace);
    fs::remove_file(workspace.path().join("terraform.tfstate")).unwrap();

    let provider = configuration
        .hcl()
        .split_once("resource ")
        .unwrap()
        .0
        .to_owned();
    let query = query.replace("\"aws\"", &format!("\"{}\"", configuration.provider_type));
    workspace.write("main.tfquery.hcl", &query).unwrap();
    workspace
        .write("main.tf", &provider.replace("\"test\"", "\"other\""))
        .unwrap();
    let found = workspace.run(&["query", "-json"]).await.unwrap().succeeds();
    assert!(
        !found.stdout.contains("list_resource_found"),
        "{}",
        found.stdout
    );

    workspace.write("main.tf", &provider).unwrap();
    let before = world.ledger().newest();
    let generate = ["query", "-json", "-generate-config-out=generated.tf"];
    workspace.run(&generate).await.unwrap().succeeds();
    let planned = workspace.plan().await.unwrap().has_changes().planned();
    assert_eq!(planned.into_values().collect::<Vec<_>>(), ["import"; 3]);
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    world.assert_unchanged_since(before);
    assert_eq!(identities(&workspace), created);
}

/// Returns the `id` in the identity of each resource.
fn identities(workspace: &Workspace) -> Vec<String> {
    let state = fs::read(workspace.path().join("terraform.tfstate")).unwrap();
    let state: Json = serde_json::from_slice(&state).unwrap();
    let resources = state["resources"].as_array().unwrap().iter();
    let id = |it: &Json| {
        it["instances"][0]["identity"]["id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    resources.map(id).collect()
}
