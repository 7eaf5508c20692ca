//! Data sources read what another configuration manages, and whether a cluster is healthy.

use acceptance_macros::acceptance;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, TALOS};

use crate::harness::configuration::Configuration;
use crate::harness::world::World;

/// Returns a configuration that only reads, and outputs everything.
fn reader(configuration: &Configuration, region_id: &str, backup: &str) -> String {
    let hcl = configuration.hcl();
    let provider = &hcl[..hcl.find("resource \"inferadb_region\"").unwrap()];
    format!(
        r#"{provider}
data "inferadb_region" "nyc1" {{
  id = "{region_id}"
}}

data "inferadb_fdb_backup" "demo" {{
  id = "{region_id}/{backup}"
}}

output "region" {{
  value = data.inferadb_region.nyc1
}}

output "backup" {{
  value = data.inferadb_fdb_backup.demo
}}

check "healthy" {{
  data "inferadb_cluster" "demo" {{
    id = "{region_id}/demo"
  }}

  assert {{
    condition = alltrue([for condition in data.inferadb_cluster.demo.conditions : condition.status == "True"])
    error_message = jsonencode(data.inferadb_cluster.demo.conditions)
  }}
}}
"#
    )
}

async fn output(workspace: &Workspace, name: &str) -> Json {
    let outcome = workspace.run(&["output", "-json", name]).await.unwrap();
    serde_json::from_str(&outcome.stdout).unwrap()
}

/// Asserts that the data source has the attributes of the resource.
fn assert_same(resource: &Json, data: &Json, except: &[&str]) {
    for (name, value) in data
        .as_object()
        .unwrap()
        .iter()
        .filter(|(name, _)| !except.contains(&name.as_str()))
    {
        assert_eq!(value, &resource[name], "{name}");
    }
}

#[acceptance]
async fn data_sources_read_what_another_configuration_manages(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .cluster()
        .with_cluster(|it| it.control_plane = 1)
        .with(|it| it.backup = Some(String::new()));
    let owner = world.workspace(kind, &configuration);
    owner.apply().await.unwrap().succeeds();
    let attributes = async |address: &str| owner.attributes(address).await.unwrap();
    let region = attributes("inferadb_region.nyc1").await;
    let cluster = attributes("inferadb_cluster.demo").await;
    let backup = attributes("inferadb_fdb_backup.demo").await;

    let region_id = world.region_id();
    let other = world.workspace(kind, &configuration);
    other
        .write(
            "main.tf",
            &reader(&configuration, &region_id, backup["name"].as_str().unwrap()),
        )
        .unwrap();
    let before = world.ledger().newest();
    let applied = other.apply().await.unwrap().succeeds();
    assert!(
        applied.warnings().is_empty(),
        "the cluster is healthy: {}",
        applied.report()
    );
    world.assert_unchanged_since(before);
    assert_same(&region, &output(&other, "region").await, &["dns"]);
    assert_same(
        &backup,
        &output(&other, "backup").await,
        &["replica_region"],
    );

    let described = format!(
        "data \"inferadb_cluster\" \"described\" {{\n  id = \"{region_id}/demo\"\n}}\n\n\
         output \"cluster\" {{\n  value = data.inferadb_cluster.described\n}}\n"
    );
    other.write("cluster.tf", &described).unwrap();
    other.apply().await.unwrap().succeeds();
    let data = output(&other, "cluster").await;
    // The resource has null for the default.
    let allowed_cidrs = ["kubernetes_api_allowed_cidrs", "talos_api_allowed_cidrs"];
    assert_eq!(
        allowed_cidrs.map(|name| data[name].clone()),
        [json!(["0.0.0.0/0"]), json!(["0.0.0.0/0"])]
    );
    assert_same(
        &cluster,
        &data,
        &[
            &allowed_cidrs[..],
            &["conditions", "cluster_ca_certificate", "nodes"],
        ]
        .concat(),
    );
    assert_eq!(data["nodes"].as_object().unwrap().len(), 3);
    for (name, node) in data["nodes"].as_object().unwrap() {
        assert_same(&cluster["nodes"][name], node, &[]);
    }
    for (name, message) in [
        ("NodesReady", "3 of 3 nodes are ready."),
        ("EtcdHealthy", "1 of 1 members are healthy."),
        (
            "ApiReachable",
            &format!("The API server runs Kubernetes v{KUBERNETES}."),
        ),
        (
            "VersionsMatch",
            &format!("All nodes run Talos {TALOS}, Kubernetes v{KUBERNETES}."),
        ),
    ] {
        assert_eq!(
            data["conditions"][name],
            json!({ "status": "True", "message": message })
        );
    }
    assert_eq!(data["conditions"]["CertificatesValid"]["status"], "True");

    // An unhealthy cluster is a warning of the check.
    let instance = cluster["nodes"]["general-1"]["instance_id"]
        .as_str()
        .unwrap();
    world.stop_instance(instance).await;
    other
        .plan()
        .await
        .unwrap()
        .warns(&["2 of 3 nodes are ready: `general-1` is stopped."]);
    let instance = cluster["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap();
    world.terminate_instance(instance).await;
    other
        .plan()
        .await
        .unwrap()
        .warns(&["Unknown", "has no control-plane nodes"]);

    owner.destroy().await.unwrap().succeeds();
    other
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[&format!("Region `{region_id}` does not exist")]);
    world.assert_empty().await;
}
