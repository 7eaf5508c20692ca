//! Every state is a valid configuration.

use std::fs;

use acceptance_macros::acceptance;
use regex::Regex;
use terraform_driver::{Kind, Workspace};
use test_support::folders::entries;
use test_support::repository;

use crate::harness::cloud::Cloud;
use crate::harness::configuration::ANYWHERE;
use crate::harness::imports::assert_state_is_a_configuration;
use crate::harness::world::World;

async fn check(world: &World, mut workspace: Workspace) {
    if matches!(world.cloud(), Cloud::Aws | Cloud::DigitalOcean) {
        workspace.set(
            "INFERADB_IMAGE_FACTORY",
            world.digitalocean().image_factory(),
        );
    }
    workspace.apply().await.unwrap().succeeds();
    assert_state_is_a_configuration(&workspace).await;
    workspace.destroy().await.unwrap().succeeds();
}

#[acceptance(every_cloud, slow)]
async fn of_the_quickstart(kind: Kind) {
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace
        .copy_from(&repository().join("examples/quickstart"))
        .unwrap();
    workspace.set("TF_VAR_provider_type", world.region().provider_type);
    workspace.set("TF_VAR_cidr_block", world.cidr());
    workspace.set("TF_VAR_admin_cidrs", ANYWHERE);
    check(&world, workspace).await;
}

#[acceptance(every_cloud, slow)]
async fn of_the_examples_of_all_resources(kind: Kind) {
    let world = World::start().await;
    let region = world.region();
    let mut hcl = region.hcl().split_once("resource ").unwrap().0.to_owned();
    let mut folders = entries(&repository().join("examples/resources"));
    folders.retain(|folder| folder.join("import.sh").exists());
    for folder in folders {
        hcl += &fs::read_to_string(folder.join("resource.tf")).unwrap();
    }
    if world.cloud() != Cloud::Aws {
        let only_on_aws = Regex::new(r"(?s)\n  (dns|replica) \{.*?\n  \}").unwrap();
        hcl = only_on_aws
            .replace_all(&hcl, "")
            .replace("\"aws\"", &format!("\"{}\"", region.provider_type));
    }
    let workspace = world.workspace(kind, &region);
    hcl = hcl.replace("203.0.113.7/32", "127.0.0.0/8");
    workspace
        .write("main.tf", &hcl.replace("10.10.0.0/16", &world.cidr()))
        .unwrap();
    check(&world, workspace).await;
}

#[acceptance(docker)]
async fn on_docker(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .two_nodes("")
        .with(|it| it.backup = Some(String::new()));
    check(&world, world.workspace(kind, &configuration)).await;
}

const RESTRICTED: &str = r#"
  kubernetes_api_allowed_cidrs = ["127.0.0.0/8"]
  talos_api_allowed_cidrs      = ["127.0.0.0/8"]
"#;

#[acceptance(digitalocean, opentofu)]
async fn with_optional_attributes(kind: Kind) {
    let world = World::start().await;
    let integration = world.cloud().integration();
    let extra = format!("{RESTRICTED}{integration}extensions = [\"siderolabs/iscsi-tools\"]");
    let configuration = world.two_nodes(&extra).with(|it| {
        it.region_extra = "ingress_size_unit = 2\ningress_proxy_protocol = true".to_owned();
        it.backup = Some(String::new());
    });
    check(&world, world.workspace(kind, &configuration)).await;
}

#[acceptance(every_cloud, private_topology, groups, slow)]
async fn of_a_private_region_with_groups(kind: Kind) {
    let world = World::start().await;
    let extra = format!(
        "{RESTRICTED}public_endpoint = true\napi_hostname = \"k8s.example.invalid\"\n\
         worker_pool {{\nname = \"spot\"\nmachine_type = \"medium\"\nspot {{}}\n\
         autoscaling {{\nmin = 1\nmax = 3\n}}\n}}"
    );
    let configuration = world
        .two_nodes(&extra)
        .with(|it| it.region_extra = "topology = \"private\"".to_owned());
    check(&world, world.workspace(kind, &configuration)).await;
}
