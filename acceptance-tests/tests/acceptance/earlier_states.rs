//! States that earlier versions of the provider have written must stay readable.
//!
//! `states` has one file per change that could break them, named after its month. All keys in them belonged to a sandbox.

use acceptance_tests::terraform::Kind;
use serde_json::Value as Json;

use crate::configuration::Configuration;
use crate::world::World;

const STATE: &str = include_str!("states/2026-12.json");

const PROVIDER: &str = r#"
terraform {
  required_providers {
    inferadb = { source = "inferadb/inferadb" }
  }
}

provider "inferadb" {
  environment = "quickstart"
}
"#;

const OUTPUT: &str = r#"
output "kubeconfig" {
  value     = inferadb_cluster.demo.kubeconfig
  sensitive = true
}
"#;

/// Returns whether a value is the same as before, except for new attributes without a value.
fn is_kept(before: &Json, after: &Json) -> bool {
    match (before, after) {
        (Json::Object(before), Json::Object(after)) => {
            after.iter().all(|(name, value)| before.get(name).map_or(value.is_null(), |before| is_kept(before, value)))
                && before.keys().all(|name| after.contains_key(name))
        }
        (Json::Array(before), Json::Array(after)) => {
            before.len() == after.len() && before.iter().zip(after).all(|(before, after)| is_kept(before, after))
        }
        _ => before == after,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reads_states_of_earlier_versions() {
    let world = World::start().await;
    let workspace = world.workspace(Kind::Terraform, &world.region());
    workspace.write("main.tf", PROVIDER).unwrap();
    workspace.write("terraform.tfstate", STATE).unwrap();

    let state: Json = serde_json::from_str(STATE).unwrap();
    let resources = state["resources"].as_array().unwrap();
    assert_eq!(resources.len(), 3);
    // `show` decodes the state with the provider's current schema.
    let shown = workspace.show_state().await.unwrap();
    let shown = shown["values"]["root_module"]["resources"].as_array().unwrap();
    for resource in resources {
        let address = format!("{}.{}", resource["type"].as_str().unwrap(), resource["name"].as_str().unwrap());
        let attributes = &shown.iter().find(|it| it["address"] == address).unwrap()["values"];
        for (name, value) in resource["instances"][0]["attributes"].as_object().unwrap() {
            assert!(is_kept(value, &attributes[name]), "`{name}` of `{address}` is {} instead of {value}", attributes[name]);
        }
    }

    // The refresh also reads the private state. None of the resources exists in this sandbox.
    let refresh = workspace.run(&["plan", "-refresh-only", "-no-color"]).await.unwrap();
    assert_eq!(refresh.code, Some(0), "{}{}", refresh.stdout, refresh.stderr);
    for resource in ["inferadb_region.nyc1", "inferadb_cluster.demo", "inferadb_fdb_backup.demo"] {
        assert!(refresh.stdout.contains(&format!("{resource} has been deleted")), "{}", refresh.stdout);
    }
}

/// Earlier versions stored the credentials by default.
#[tokio::test(flavor = "multi_thread")]
async fn keeps_credentials_that_were_stored_by_default() {
    let world = World::start().await;
    let workspace = world.workspace(Kind::Terraform, &world.region());
    workspace.write("outputs.tf", OUTPUT).unwrap();
    let configure = |extra: &str| {
        let configuration = Configuration::cluster(world.cidr()).with_cluster(|it| {
            (it.control_plane, it.workers) = (1, 1);
            it.extra = extra.to_owned();
        });
        workspace.write("main.tf", &configuration.hcl()).unwrap();
    };
    configure("credentials_in_state = true");
    workspace.apply().await.unwrap().succeeds();
    let kubeconfig = workspace.output("kubeconfig").await.unwrap();
    assert!(kubeconfig.contains("client-certificate-data"), "{kubeconfig}");

    // The configuration of such a cluster does not set the attribute.
    configure("");
    workspace.plan().await.unwrap().is_empty_plan();
    configure("tags = { team = \"platform\" }");
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(workspace.output("kubeconfig").await.unwrap(), kubeconfig);

    // The value can be unknown during the plan.
    workspace.write("stored.tf", "resource \"terraform_data\" \"stored\" {\n  input = false\n}\n").unwrap();
    configure("credentials_in_state = terraform_data.stored.output");
    workspace.apply().await.unwrap().succeeds();
    configure("");
    workspace.plan().await.unwrap().is_empty_plan();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!((&cluster["kubeconfig"], &cluster["talosconfig"]), (&Json::Null, &Json::Null));
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
