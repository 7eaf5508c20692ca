//! A change of each key in an environment's file reaches a plan. `keys.yaml` says where.

use std::collections::BTreeSet;

use clouds::ProviderType;
use regex::Regex;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use crate::environments::{STAGING, start};
use crate::imports::assert_can_import;
use crate::roles::of_type;
use crate::tree::{Tree, read_yaml};

const CASES: &str = "acceptance-tests/tests/terraform_tree/keys.yaml";

/// With unknown settings, the provider does not look for the keys, images and snapshots that the
/// cases name.
const UNKNOWN_SETTINGS: &str = r#"provider "inferadb" {
  image_factory = uuid()
  aws { profile = uuid() }
  digitalocean { token = uuid() }
  docker { host = uuid() }
  gcp { project = uuid() }
}
"#;

/// Returns the keys of the schema, without the names of regions and pools. A key that is derived
/// from an attribute needs no case of its own, because the same code passes all of these.
fn schema_keys() -> BTreeSet<String> {
    fn collect(schema: &Json, prefix: &str, keys: &mut BTreeSet<String>) {
        assert!(
            schema["$ref"].is_null() && schema["anyOf"].is_null(),
            "{prefix}"
        );
        for (name, inner) in schema["properties"].as_object().into_iter().flatten() {
            if inner["x-attribute"].is_string() {
                continue;
            }
            keys.insert(format!("{prefix}{name}"));
            collect(inner, &format!("{prefix}{name}."), keys);
        }
        for inner in ["items", "additionalProperties"]
            .iter()
            .filter_map(|key| schema.get(key))
        {
            collect(inner, prefix, keys);
        }
    }
    let mut keys = BTreeSet::new();
    collect(
        &json!(inferadb_environment::settings::schema()),
        "",
        &mut keys,
    );
    keys
}

/// Returns each scalar with its pointer. Those of a list share one, because sets have no order.
fn leaves(value: &Json, pointer: &str) -> Vec<(String, Json)> {
    match value {
        Json::Object(object) => object
            .iter()
            .flat_map(|(key, inner)| leaves(inner, &format!("{pointer}/{key}")))
            .collect(),
        Json::Array(items) if items[0].is_object() => leaves(&items[0], &format!("{pointer}/0")),
        Json::Array(items) => items
            .iter()
            .flat_map(|item| leaves(item, pointer))
            .collect(),
        _ => vec![(pointer.to_owned(), value.clone())],
    }
}

/// Returns an attribute of all resources of a type, as JSON.
fn attribute(resources: &[Json], target: &str) -> String {
    let (kind, pointer) = target.split_at(target.find('/').unwrap());
    // No key of the database's backups concerns the store for the snapshots of etcd.
    let values: Vec<_> = of_type(resources, kind)
        .filter(|resource| !resource["address"].to_string().contains("etcd_snapshots"))
        .map(|resource| resource["values"].pointer(pointer))
        .collect();
    json!(values).to_string()
}

async fn assert_case(tree: &Tree, case: &str, root: &str) {
    let cases = read_yaml(CASES);
    let rows = cases["cases"][case].as_object().unwrap();
    let overrides = format!("terraform/{root}/override.tf");
    if root.starts_with("environments/") {
        tree.write(&overrides, UNKNOWN_SETTINGS);
    }
    tree.get(root).await;
    let before = tree.planned_resources(root).await;
    let values = rows
        .iter()
        .map(|(key, row)| (key, row[0].clone()))
        .collect();
    tree.configure(root.split('/').nth(1).unwrap(), &values);
    tree.run(root, &["fmt", "-check", "-diff"]).await.succeeds();
    tree.get(root).await;
    let after = tree.planned_resources(root).await;

    let mut problems = Vec::new();
    for (key, row) in rows {
        let Some(target) = row[1].as_str() else {
            continue;
        };
        let expected = match row[2].as_str() {
            Some(text) => vec![(target.to_owned(), text.to_owned())],
            None => leaves(&row[0], target)
                .into_iter()
                .map(|(target, value)| (target, value.to_string().trim_matches('"').to_owned()))
                .collect(),
        };
        for (target, text) in expected {
            let planned = attribute(&after, &target);
            if planned == attribute(&before, &target) || !planned.contains(&text) {
                problems.push(format!(
                    "{key}: {target} does not become {text}: {planned:.300}"
                ));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");

    // Now the root module has all optional parts. An import refuses unknown settings.
    tree.write(&overrides, "");
    assert_can_import(tree, root).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws"]
async fn each_key_reaches_a_plan() {
    let tree = start(Kind::Terraform, "staging").await;
    assert_case(&tree, "docker", "environments/dev/local").await;
    assert_case(&tree, "aws", STAGING).await;
    tree.adopt("production").await;
    assert_case(&tree, "account", "accounts/production").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws"]
async fn each_key_of_digitalocean_reaches_a_plan() {
    let mut tree = start(Kind::Terraform, "staging").await;
    let values = json!({
        "digitalocean_team": "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b",
        "regions.sfo1": null,
    });
    tree.configure("staging", &values);
    tree.move_region("staging", "nyc1", ProviderType::DigitalOcean);
    tree.set("TF_VAR_digitalocean_controller_token", "dop_v1_controller");
    assert_case(&tree, "digitalocean", STAGING).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, terraform-provider-google"]
async fn each_key_of_google_cloud_reaches_a_plan() {
    let mut tree = start(Kind::Terraform, "staging").await;
    tree.add_provider("google", Kind::Terraform).await;
    tree.configure("staging", &json!({ "gcp_project": "inferadb-sandbox" }));
    tree.move_region("staging", "nyc1", ProviderType::Gcp);
    assert_case(&tree, "gcp", STAGING).await;

    tree.configure("staging", &json!({ "gcp_project": "inferadb-sandbox" }));
    // The sandbox has no Cloud Billing API, so the plan must not read the project.
    tree.write(
        "terraform/modules/gcp-cost-alerts/override.tf",
        r#"data "google_project" "this" { project_id = uuid() }"#,
    );
    assert_case(&tree, "gcp-account", "accounts/staging").await;
}

#[test]
fn every_key_has_a_case() {
    let file = read_yaml(CASES);
    let names = Regex::new(r"(regions|worker_pools)\.[^.]+").unwrap();
    let mut missing = schema_keys();
    assert!(missing.len() > 100, "{missing:?}");
    let is_within = |key: &str, outer: &str| format!("{key}.").starts_with(&format!("{outer}."));
    for rows in file["cases"].as_object().unwrap().values() {
        for (key, row) in rows
            .as_object()
            .unwrap()
            .iter()
            .filter(|(_, row)| row[1].is_string())
        {
            for (leaf, _) in leaves(&row[0], &names.replace_all(key, "$1")) {
                let leaf = leaf.replace("/0/", "/").replace('/', ".");
                missing.retain(|key| !is_within(&leaf, key));
            }
        }
    }
    for keys in file["elsewhere"].as_object().unwrap().values() {
        for outer in keys.as_array().unwrap() {
            missing.retain(|key| !is_within(key, outer.as_str().unwrap()));
        }
    }
    assert!(missing.is_empty(), "add these keys to {CASES}: {missing:?}");
}
