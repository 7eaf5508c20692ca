//! Every attribute of the provider can be set in its module and in an environment's file, unless `omissions.yaml` says
//! why not. Terraform silently drops what the type of a variable lacks.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value as Json;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};

use crate::keys::schema_keys;
use crate::layers::{Layer, Path};
use crate::tree::read;

const OMISSIONS: &str = "acceptance-tests/tests/terraform_tree/omissions.yaml";

/// Each resource, its module, and the name under which the generated roots call that.
const RESOURCES: [(&str, &str, &str); 3] = [
    ("inferadb_cluster", "talos-cluster", "cluster"),
    ("inferadb_fdb_backup", "fdb-backup", "backup"),
    ("inferadb_region", "region", "region"),
];

#[derive(Deserialize)]
struct Omission {
    layers: Vec<String>,
    attributes: Vec<String>,
}

async fn schemas() -> Json {
    let workspace = Workspace::new(
        Tool::find(Kind::Terraform).unwrap(),
        Install::Override,
        Vec::new(),
    )
    .unwrap();
    workspace
        .write("versions.tf", &read("examples/quickstart/versions.tf"))
        .unwrap();
    let output = workspace
        .run(&["providers", "schema", "-json"])
        .await
        .unwrap()
        .succeeds();
    let mut all: Json = serde_json::from_str(&output.stdout).unwrap();
    all["provider_schemas"][sandbox::cli_config::ADDRESS]["resource_schemas"].take()
}

fn arguments(schema: &Json) -> Vec<Path> {
    let entries = |key: &str| schema["block"][key].as_object().into_iter().flatten();
    let own = entries("attributes")
        .filter(|(_, it)| it["optional"] == true || it["required"] == true)
        .map(|(name, _)| vec![name.clone()]);
    let nested = entries("block_types").flat_map(|(name, block)| {
        arguments(block)
            .into_iter()
            .map(move |path| [vec![name.clone()], path].concat())
    });
    own.chain(nested).collect()
}

/// Returns each attribute with the first layers in which it cannot be set.
fn gaps(schemas: &Json) -> BTreeSet<(String, String)> {
    assert_eq!(schemas.as_object().unwrap().len(), RESOURCES.len());
    let keys = schema_keys();
    let mut gaps = BTreeSet::new();
    for (resource, module_name, call) in RESOURCES {
        let module = Layer::read(&format!("modules/{module_name}"));
        for path in arguments(&schemas[resource]) {
            let mut add =
                |layer: &str| gaps.insert((layer.to_owned(), format!("{call}.{}", path.join("."))));
            let Some(in_module) = module.input_for(resource, &path) else {
                add(module_name);
                continue;
            };
            let key = match (call, in_module[0].as_str()) {
                (_, "deletion_protection" | "tags") => in_module.join("."),
                ("backup", _) => format!("backup.{}", in_module.join(".")),
                ("region", "timeouts") => format!("region_{}", in_module.join(".")),
                _ => in_module.join("."),
            };
            if !keys.contains(&key) && !keys.contains(&format!("regions.{key}")) {
                add("environment");
            }
        }
    }
    gaps
}

#[tokio::test]
#[ignore = "needs terraform"]
async fn every_attribute_can_be_set_in_each_layer() {
    let mut gaps = gaps(&schemas().await);
    let omissions: BTreeMap<String, Omission> = serde_saphyr::from_str(&read(OMISSIONS)).unwrap();
    let mut problems = Vec::new();
    for Omission { layers, attributes } in omissions.values() {
        for layer in layers {
            for attribute in attributes {
                let before = gaps.len();
                gaps.retain(|(other, path)| {
                    other != layer || !format!("{path}.").starts_with(&format!("{attribute}."))
                });
                if gaps.len() == before {
                    problems.push(format!("{layer} does not omit {attribute}"));
                }
            }
        }
    }
    problems.extend(
        gaps.iter()
            .map(|(layer, path)| format!("{layer} cannot set {path}")),
    );
    assert!(
        problems.is_empty(),
        "correct the modules or omissions.yaml: {problems:#?}"
    );
}
