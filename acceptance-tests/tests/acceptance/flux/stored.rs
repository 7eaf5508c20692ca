//! Today's provider opens what `inferadb_flux` has stored since format 6: its state, and its names
//! in the cluster and in the bucket of generated keys. `freeze` writes both.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use acceptance_macros::acceptance;
use regex::Regex;
use serde_json::Value as Json;
use terraform_driver::Kind;
use test_support::stored::{Format, formats};

use super::revisions::Fleet;
use crate::harness::world::World;

pub(super) const STATE: &str = "terraform.tfstate";

pub(super) fn state_file(format: &Format) -> PathBuf {
    format.folder.join("states/flux.json")
}

pub(super) fn names_file(format: &Format) -> PathBuf {
    format.folder.join("records/flux-names.txt")
}

fn formats_with_flux() -> Vec<Format> {
    let formats = formats().split_off(5);
    assert!(!formats.is_empty());
    formats
}

#[acceptance(digitalocean)]
async fn each_state_opens(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    for format in formats_with_flux() {
        let text = fs::read_to_string(state_file(&format)).unwrap();
        workspace.write(STATE, &text).unwrap();
        let plan = ["plan", "-json", "-out=plan", "-target=inferadb_flux.demo"];
        // The refresh reads the private state, and finds that the cluster is gone.
        workspace.run(&plan).await.unwrap().succeeds();

        let without_refresh = [&plan[..], &["-refresh=false"]].concat();
        workspace.run(&without_refresh).await.unwrap().succeeds();
        let planned = workspace.show_plan().await.unwrap();
        let opened = &planned["resource_changes"][0]["change"]["before"];
        let state: Json = serde_json::from_str(&text).unwrap();
        let frozen = &state["resources"][0]["instances"][0]["attributes"];
        for (name, value) in frozen.as_object().unwrap() {
            assert_eq!(&opened[name], value, "`{name}` in {}", format.name);
        }
    }
}

/// Asserts that the first apply of the scenario about keys has written each frozen name.
pub(super) async fn assert_names_stay(fleet: &Fleet) {
    let today = names(fleet).await;
    for format in formats_with_flux() {
        let frozen = fs::read_to_string(names_file(&format)).unwrap();
        let lost = Vec::from_iter(frozen.lines().filter(|line| !today.contains(*line)));
        assert!(lost.is_empty(), "{} has stored {lost:#?}", format.name);
    }
}

/// Returns each field that the provider manages in the cluster, and the files of generated keys.
pub(super) async fn names(fleet: &Fleet) -> BTreeSet<String> {
    let get = "get secrets,configmaps,gitrepositories,kustomizations --all-namespaces \
               --show-managed-fields --output=json";
    let objects: Json = serde_json::from_str(&fleet.live.kubectl(get).await).unwrap();
    let mut lines = Vec::new();
    for object in objects["items"].as_array().unwrap() {
        let metadata = &object["metadata"];
        let id = [&object["kind"], &metadata["namespace"], &metadata["name"]];
        let id = id.map(|part| part.as_str().unwrap()).join("/");
        for entry in metadata["managedFields"].as_array().into_iter().flatten() {
            let manager = entry["manager"].as_str().unwrap();
            if manager.starts_with("inferadb") {
                add_fields(&format!("{manager}: {id}"), &entry["fieldsV1"], &mut lines);
            }
        }
    }
    for bucket in fleet.world.inventory().await.of("bucket") {
        if bucket.name.starts_with("inferadb-keys-") {
            let files = fleet.world.digitalocean().objects(&bucket.name).unwrap();
            lines.extend(files.into_keys().map(|key| format!("file: {key}")));
        }
    }
    // Whether the provider asks for a reconciliation depends on how fast Flux is.
    lines.retain(|line| !line.ends_with("/requestedAt"));
    let commit = Regex::new("revision-[0-9a-f]+").unwrap();
    let lines = lines.iter().map(|line| commit.replace(line, "revision-ID"));
    lines.map(String::from).collect()
}

fn add_fields(path: &str, fields: &Json, lines: &mut Vec<String>) {
    let fields = fields.as_object().unwrap();
    if fields.is_empty() {
        lines.push(path.to_owned());
    }
    for (name, inner) in fields.iter().filter(|(name, _)| *name != ".") {
        add_fields(&format!("{path} {}", name.trim_prefix("f:")), inner, lines);
    }
}
