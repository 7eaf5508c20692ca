//! The region, cluster and backup store whose objects the tests change.

use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

/// A repair that is stuck must not take hours.
const COMMON: &str = r#"
  tags = { team = "a" }
  timeouts {
    update = "60s"
  }
"#;

const CLUSTER: &str = r#"
  ingress                      = true
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32"]
  talos_api_allowed_cidrs      = ["127.0.0.1/32"]
  firewall_rules = [{ protocol = "udp", from_port = 4000, to_port = 4010, cidr_blocks = ["192.0.2.0/24"] }]
"#;

const SPOT_POOL: &str = r#"
  public_endpoint = true
  worker_pool {
    name         = "spot"
    count        = 1
    machine_type = "small"
    spot {}
  }
"#;

/// Returns a cluster with one node of each role.
pub(super) fn small(world: &World, extra: &str) -> Configuration {
    world.region().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = extra.to_owned();
    })
}

/// Returns a configuration with many kinds of objects, and few of each.
pub(super) fn complete(world: &World) -> Configuration {
    let cloud = world.cloud();
    let (network, failover, pool) = match cloud {
        Cloud::Aws => (
            cloud.zones("ab"),
            "failover = \"PRIMARY\"\nhealth_check {}",
            "",
        ),
        Cloud::Gcp => (
            format!(
                "{}\ntopology = \"private\"\npublic_ingress = true",
                cloud.zones("a")
            ),
            "",
            SPOT_POOL,
        ),
        _ => (String::new(), "", ""),
    };
    small(
        world,
        &[COMMON, CLUSTER, cloud.integration(), pool].concat(),
    )
    .with(|it| {
        it.backup = Some(format!("{COMMON}retention_days = 90"));
        it.region_extra = format!(
            "{COMMON}{network}\ningress_allowed_cidrs = [\"127.0.0.1/32\"]\n\
             dns {{\nzone = \"inferadb.com\"\nrecord = \"api\"\n{failover}\n}}"
        );
    })
}

pub(super) async fn create(world: &World, kind: Kind, configuration: &Configuration) -> Workspace {
    let workspace = world.workspace(kind, configuration);
    workspace.apply().await.unwrap().succeeds();
    workspace
}

/// Returns the refreshed attributes of the resources that the saved plan changes.
pub(super) async fn refreshed(workspace: &Workspace) -> Vec<Json> {
    let plan = workspace.show_plan().await.unwrap();
    let changes = plan["resource_changes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|resource| &resource["change"]);
    changes
        .filter(|change| change["actions"][0] != "no-op")
        .map(|change| change["before"].clone())
        .collect()
}

/// Returns the `drift` that the saved plan reverts.
pub(super) async fn planned_drift(workspace: &Workspace) -> String {
    refreshed(workspace)
        .await
        .iter()
        .map(|resource| resource["drift"].to_string())
        .collect()
}
