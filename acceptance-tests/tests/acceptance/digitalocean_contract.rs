//! The provider's requests and the sandbox's responses follow DigitalOcean's OpenAPI document.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::digitalocean::{Config, Contract, operations};
use serde_json::json;
use terraform_driver::Kind;

use crate::drift;
use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

/// This test's resources do not call these. The test of the home DigitalOcean checks the first three.
const NOT_CALLED: [&str; 5] = [
    "POST /v2/domains",
    "POST /v2/spaces/keys",
    "DELETE /v2/spaces/keys/{access_key}",
    "POST /v2/volumes",
    "POST /v2/volumes/{volume_id}/actions",
];

const REGION: &str = r#"
  ingress_proxy_protocol = true
  dns {
    zone   = "inferadb.com"
    record = "api"
  }
"#;

const CLUSTER: &str = r#"
  ingress                      = true
  delete_volumes               = true
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32"]
  talos_api_allowed_cidrs      = ["127.0.0.1/32"]
"#;

fn configuration(world: &World, workers: u32) -> Configuration {
    world
        .backup()
        .with(|it| it.region_extra = REGION.to_owned())
        .with_cluster(|it| {
            it.control_plane = 1;
            it.workers = workers;
            it.extra = [CLUSTER, world.cloud().integration()].concat();
        })
}

#[acceptance(digitalocean, needs = "schemas")]
async fn all_calls_of_a_life_cycle_follow_the_contract(kind: Kind) {
    let contract = Contract::read(&test_support::schemas()).unwrap();
    let world = World::start().await;
    let cloud = world.digitalocean();
    let contract = cloud.check_against(contract);
    let workspace = world.workspace(kind, &configuration(&world, 2));
    // The provider asks for a single image only while its import lasts.
    cloud.configure(|it| it.change_time = Duration::from_secs(3));
    workspace.apply().await.unwrap().succeeds();
    cloud.configure(|it| *it = Config::default());

    let cluster = assertions::cluster(&workspace).await;
    let worker = &cluster["nodes"]["general-0"]["instance_id"];
    world.stop_instance(worker.as_str().unwrap()).await;
    drift::objects::add_foreign_firewall(&world);
    let (key, mut record) = cloud
        .documents()
        .into_iter()
        .find(|(_, object)| object["type"] == "A")
        .unwrap();
    record["ttl"] = 3600.into();
    cloud.put_document(&key, record).unwrap();
    let tags = [&cluster["cloud_cluster_id"]];
    let volume = json!({ "name": "data", "region": "nyc1", "size_gigabytes": 8, "tags": tags });
    cloud.call("POST", "/v2/volumes", &volume).unwrap();
    workspace
        .write("main.tf", &configuration(&world, 1).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();

    assert_eq!(contract.violations(), Vec::<String>::new());
    let unchecked: Vec<String> = operations()
        .filter(|it| !contract.has_checked(it))
        .collect();
    assert_eq!(unchecked, NOT_CALLED, "this test must cause every call");
}
