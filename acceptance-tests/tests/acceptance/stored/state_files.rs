//! The configuration, the state and the machine configs in `FORMAT/states/CLOUD`.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::ProviderType;
use serde_json::Value as Json;
use terraform_driver::Workspace;
use test_support::stored::Format;

use super::deployment::Deployment;

/// The machine config that each node of the first cluster ran, by its `instance_id`.
const CONFIGS: &str = "machine-configs.json";
const STATE: &str = "terraform.tfstate";
/// The name of each file in a workspace, and in the frozen folder. Git ignores `*.tfstate`.
const FILES: [(&str, &str); 2] = [("main.tf", "main.tf"), (STATE, "state.json")];

fn folder(format: &Format, cloud: ProviderType) -> PathBuf {
    format.folder.join("states").join(cloud.as_str())
}

/// Writes the files of a deployment into the format's folder.
pub(super) async fn freeze(deployment: &Deployment, format: &Format) {
    let folder = folder(format, deployment.cloud);
    fs::create_dir_all(&folder).unwrap();
    for (name, frozen) in FILES {
        fs::copy(deployment.workspace.path().join(name), folder.join(frozen)).unwrap();
    }
    let configs = serde_json::to_string_pretty(&deployment.machine_configs().await).unwrap();
    fs::write(folder.join(CONFIGS), configs + "\n").unwrap();
}

/// Copies the configuration and the state from the format's folder into a workspace.
pub(super) fn thaw(workspace: &Workspace, format: &Format, cloud: ProviderType) {
    for (name, frozen) in FILES {
        let frozen = folder(format, cloud).join(frozen);
        fs::copy(&frozen, workspace.path().join(name))
            .unwrap_or_else(|error| panic!("{}: {error}", frozen.display()));
    }
}

fn read_state(workspace: &Workspace) -> Json {
    serde_json::from_slice(&fs::read(workspace.path().join(STATE)).unwrap()).unwrap()
}

/// Returns the resources in the state of a workspace.
pub(super) fn resources(workspace: &Workspace) -> Vec<Json> {
    serde_json::from_value(read_state(workspace)["resources"].take()).unwrap()
}

/// Sets an attribute in the state of a workspace, for each resource that has it.
pub(super) fn set_attribute(workspace: &Workspace, name: &str, value: &Json) {
    let mut state = read_state(workspace);
    for resource in state["resources"].as_array_mut().unwrap() {
        if let Some(attribute) = resource["instances"][0]["attributes"].get_mut(name) {
            *attribute = value.clone();
        }
    }
    workspace.write(STATE, &state.to_string()).unwrap();
}

/// Adds the frozen machine configs to the cache in the private state, as a refresh would.
///
/// The cache leaves out a config that is the one that its provider generates. Without a refresh,
/// today's provider would assume that the nodes run its own configs, and plan no steps.
pub(super) fn add_machine_configs(workspace: &Workspace, format: &Format, cloud: ProviderType) {
    let configs = fs::read(folder(format, cloud).join(CONFIGS)).unwrap();
    let configs: BTreeMap<String, Json> = serde_json::from_slice(&configs).unwrap();
    let mut state = read_state(workspace);
    let is_cluster =
        |resource: &&mut Json| resource["type"] == "inferadb_cluster" && resource["name"] == "demo";
    let cluster = state["resources"]
        .as_array_mut()
        .unwrap()
        .iter_mut()
        .find(is_cluster);
    let encoded = &mut cluster.unwrap()["instances"][0]["private"];
    let private = STANDARD.decode(encoded.as_str().unwrap()).unwrap();
    let mut private: Json = serde_json::from_slice(&private).unwrap();
    for machine in private["private"]["facts"]["machines"]
        .as_array_mut()
        .unwrap()
    {
        machine["talos"]["config"] = configs[machine["id"].as_str().unwrap()].clone();
    }
    *encoded = STANDARD.encode(private.to_string()).into();
    workspace.write(STATE, &state.to_string()).unwrap();
}
