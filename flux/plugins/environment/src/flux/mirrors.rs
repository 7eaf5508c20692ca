//! Points the sources of charts to the user's mirrors.

use inferadb_fleet::repository::tree::{Tree, join};
use inferadb_go_compat::yaml::{self, Node};
use serde_json::{Value as Json, json};

use crate::error::Result;
use crate::settings::Settings;
use crate::yaml_edit;

const SOURCES: [&str; 3] = ["GitRepository", "HelmRepository", "OCIRepository"];

/// Returns a patch for each source in the folders of a layer whose host has a mirror.
pub(super) fn patches<'a>(
    settings: &Settings,
    release: &Tree,
    folders: impl Iterator<Item = &'a String>,
) -> Result<Vec<Json>> {
    if settings.registry_mirrors.is_empty() {
        return Ok(Vec::new());
    }
    let mut pending: Vec<String> = folders.cloned().collect();
    let mut patches = Vec::new();
    while let Some(path) = pending.pop() {
        let kustomization = format!("{path}/kustomization.yaml");
        if release.has_file(&kustomization) {
            let lists = yaml_edit::parse(&kustomization, &release.text(&kustomization)?)?;
            let lists = ["resources", "components"].map(|key| lists.at(&[key]));
            let entries = lists.into_iter().flatten().flat_map(Node::items);
            pending.extend(entries.filter_map(|entry| join(&path, entry.text()?)));
        } else if release.has_file(&path) {
            let objects = yaml_edit::parse_all(&path, &release.text(&path)?)?;
            for patch in objects.iter().filter_map(|object| patch(settings, object)) {
                if !patches.contains(&patch) {
                    patches.push(patch);
                }
            }
        }
    }
    Ok(patches)
}

fn patch(settings: &Settings, object: &Node) -> Option<Json> {
    let text = |path: &[&str]| object.at(path)?.text();
    let kind = text(&["kind"]).filter(|kind| SOURCES.contains(kind))?;
    let url = settings.mirrored(text(&["spec", "url"])?)?;
    Some(json!({
        "target": {"kind": kind, "name": text(&["metadata", "name"])?},
        "patch": yaml::emit(&json!([{"op": "replace", "path": "/spec/url", "value": url}])),
    }))
}
