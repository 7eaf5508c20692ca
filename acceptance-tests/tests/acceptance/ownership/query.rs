//! `terraform query` finds everything after the state is lost.

use std::fs;

use acceptance_macros::acceptance;
use regex::Regex;
use serde_json::Value as Json;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};
use test_support::versions::TALOS;
use test_support::{program, repository};

use crate::harness::configuration::Configuration;
use crate::harness::world::{TRUSTED_CA, World};

const TYPES: [&str; 3] = ["inferadb_cluster", "inferadb_fdb_backup", "inferadb_region"];
const GENERATE: [&str; 3] = ["query", "-json", "-generate-config-out=generated.tf"];

#[acceptance(digitalocean, needs = "terraform-query")]
async fn the_guide_leads_to_an_empty_plan(kind: Kind) {
    recover(kind, &query_of_guide()).await;
}

#[acceptance(every_cloud, slow, needs = "terraform-query")]
async fn the_examples_lead_to_an_empty_plan(kind: Kind) {
    let example = |name: &str| {
        let path = format!("examples/list-resources/{name}/list-resource.tfquery.hcl");
        fs::read_to_string(repository().join(path)).unwrap()
    };
    recover(kind, &TYPES.map(example).concat()).await;
}

const REGISTRY: &str = "config_patches_wo = [\"{apiVersion: v1alpha1, kind: RegistryAuthConfig, \
                        name: r.example.com, username: u, password: example}\"]";
const SYSCTL: &str = "config_patches = [\"machine: {sysctls: {vm.swappiness: '7'}}\"]";
const TAINTS: &str = "taints = [\"dedicated=db:NoSchedule\"]";

/// Sets the first attribute with this name in a generated configuration that follows `after`.
fn edit(generated: &mut String, after: &str, attribute: &str) {
    let name = attribute.split(' ').next().unwrap();
    let line = Regex::new(&format!(r"(?m)^ *{name} +=.*$")).unwrap();
    let start = generated.find(after).unwrap();
    let found = line
        .find_at(generated, start)
        .unwrap_or_else(|| panic!("{name}: {generated}"));
    generated.replace_range(found.range(), attribute);
}

#[acceptance(digitalocean, slow, needs = "terraform-query")]
async fn the_guide_changes_no_node_that_has_secret_patches_and_encrypted_disks(kind: Kind) {
    let world = World::start().await;
    let cilium = format!(r#"config_patches = provider::inferadb::cilium_patches("{TALOS}")"#);
    let configuration = world
        .two_nodes(&format!(
            "disk_encryption = true\n{SYSCTL}\n{REGISTRY}\n\
             worker_pool {{\nname = \"db\"\ncount = 1\nmachine_type = \"small\"\n{TAINTS}\n}}"
        ))
        .with_cluster(|it| cilium.clone_into(&mut it.control_plane_extra));
    let workspace = create(&world, kind, &configuration).await;
    let configs = world.nodes().unwrap().configs().len();
    let lose_state = || fs::remove_file(workspace.path().join("terraform.tfstate")).unwrap();
    let import = async || {
        workspace.plan().await.unwrap().has_changes();
        workspace.apply_plan().await.unwrap().succeeds();
        let plan = workspace.plan().await.unwrap().is_empty_plan();
        assert!(!plan.stdout.contains("not checked"), "{}", plan.report());
        assert_eq!(world.nodes().unwrap().configs().len(), configs);
        assert_eq!(world.created_instances(), 3);
    };

    lose_state();
    workspace
        .write("main.tf", &provider_of(&configuration))
        .unwrap();
    workspace
        .write("main.tfquery.hcl", &query_of_guide())
        .unwrap();
    workspace.run(&GENERATE).await.unwrap().succeeds();
    let mut generated = fs::read_to_string(workspace.path().join("generated.tf")).unwrap();

    // With only the generated file.
    let cluster = "resource \"inferadb_cluster\"";
    edit(&mut generated, cluster, REGISTRY);
    workspace.write("generated.tf", &generated).unwrap();
    let lost = [
        "vm.swappiness",
        "KubeFlannelCNIConfig",
        "register-with-taints",
    ];
    workspace.plan().await.unwrap().fails().says(&lost);
    edit(&mut generated, cluster, SYSCTL);
    edit(&mut generated, "control_plane {", &cilium);
    edit(&mut generated, "worker_pool {", TAINTS);
    workspace.write("generated.tf", &generated).unwrap();
    import().await;

    // With the original configuration.
    lose_state();
    let blocks = Regex::new(r"(?ms)^import \{.*?^\}\n").unwrap();
    let mut imports: String = blocks.find_iter(&generated).map(|it| it.as_str()).collect();
    for (pattern, replacement) in [
        (r"(?m)^ *provider +=.*$", ""),
        (r"inferadb_region\.\w+", "inferadb_region.nyc1"),
        (r"inferadb_cluster\.\w+", "inferadb_cluster.demo"),
    ] {
        imports = Regex::new(pattern)
            .unwrap()
            .replace_all(&imports, replacement)
            .into_owned();
    }
    workspace.write("generated.tf", &imports).unwrap();
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    import().await;
}

fn query_of_guide() -> String {
    let guide = fs::read_to_string(repository().join("docs/guides/lost-state.md")).unwrap();
    let (_, block) = guide.split_once("```hcl").unwrap();
    block.split_once("```").unwrap().0.to_owned()
}

fn provider_of(configuration: &Configuration) -> String {
    configuration
        .hcl()
        .split_once("resource ")
        .unwrap()
        .0
        .to_owned()
}

/// Applies a configuration with a version of Terraform that has the command `query`.
async fn create(world: &World, kind: Kind, configuration: &Configuration) -> Workspace {
    let tool = Tool {
        kind,
        program: program("terraform-query"),
    };
    let mut workspace = Workspace::new(tool, Install::Override, world.env()).unwrap();
    workspace.set("SSL_CERT_FILE", TRUSTED_CA);
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace
}

async fn recover(kind: Kind, query: &str) {
    let world = World::start().await;
    let cilium = format!(r#"config_patches = provider::inferadb::cilium_patches("{TALOS}")"#);
    let configuration = world
        .two_nodes("")
        .with_cluster(|it| cilium.clone_into(&mut it.control_plane_extra))
        .with(|it| it.backup = Some(String::new()));
    let workspace = create(&world, kind, &configuration).await;
    let created = identities(&workspace);
    fs::remove_file(workspace.path().join("terraform.tfstate")).unwrap();

    let provider = provider_of(&configuration);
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
    workspace.run(&GENERATE).await.unwrap().succeeds();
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
