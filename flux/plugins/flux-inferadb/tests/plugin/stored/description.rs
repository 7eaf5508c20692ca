//! What a repository deploys, in a form that can be frozen and compared.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

use serde_json::Value;

use super::archive::{self, Texts};

/// If one of these objects vanishes or moves to another Flux Kustomization, Flux deletes data.
const KINDS_WITH_DATA: [&str; 7] = [
    "Cluster",
    "FoundationDBCluster",
    "HelmRelease",
    "Kustomization",
    "Namespace",
    "PersistentVolumeClaim",
    "StatefulSet",
];
/// The variables that name the release.
const OF_RELEASE: [&str; 2] = ["FDB_AGENT_TAG", "RUNBOOKS_URL"];

/// Each part has a text for each Flux Kustomization, whose name is `CLUSTER/KUSTOMIZATION`.
#[derive(Default)]
pub(super) struct Description {
    /// A line `KIND NAMESPACE/NAME` for each object.
    objects: Texts,
    /// A line of JSON for each object of the user's apps.
    app_objects: Texts,
    /// A line `NAME=VALUE` for each variable that follows from the environment's file.
    variables: Texts,
}

impl Description {
    /// Reads the JSON output of `build`.
    pub(super) fn of_build(output: &str) -> Self {
        let built: Value = serde_json::from_str(output).unwrap();
        let mut description = Self::default();
        for cluster in built["clusters"].as_array().unwrap() {
            for layer in cluster["kustomizations"].as_array().unwrap() {
                let objects = layer["objects"].as_array();
                for object in objects.unwrap_or_else(|| panic!("not built: {layer:#}")) {
                    description.add(text(&cluster["name"]), text(&layer["name"]), object);
                }
            }
        }
        description
    }

    fn add(&mut self, cluster: &str, layer: &str, object: &Value) {
        let add = |texts: &mut Texts, layer: &str, line: &str| {
            let text = texts.entry(format!("{cluster}/{layer}")).or_default();
            writeln!(text, "{line}").unwrap();
        };
        add(&mut self.objects, layer, &id_of(object));
        if layer.starts_with("app-") {
            add(&mut self.app_objects, layer, &object.to_string());
        }
        // The layers read both ConfigMaps, so a variable can move from one to the other.
        let name = match text(&object["metadata"]["name"]) {
            "cluster-state" => "cluster-settings",
            name => name,
        };
        let variables = match name {
            "cluster-settings" => &object["data"],
            _ => &object["spec"]["postBuild"]["substitute"],
        };
        for (key, value) in variables.as_object().into_iter().flatten() {
            if !OF_RELEASE.contains(&key.as_str()) {
                add(&mut self.variables, name, &format!("{key}={}", text(value)));
            }
        }
    }

    pub(super) fn read(folder: &Path) -> Self {
        Self {
            objects: archive::read(&folder.join("objects.txt")),
            app_objects: archive::read(&folder.join("app-objects.txt")),
            variables: archive::read(&folder.join("variables.txt")),
        }
    }

    pub(super) fn write(&self, folder: &Path) {
        archive::write(&folder.join("objects.txt"), &self.objects);
        archive::write(&folder.join("app-objects.txt"), &self.app_objects);
        archive::write(&folder.join("variables.txt"), &self.variables);
    }

    /// Returns a line for each thing that an upgrade from this description does not keep.
    pub(super) fn differences(&self, today: &Self) -> Vec<String> {
        let mut differences = Vec::new();
        for (layer, id) in &lines(&self.objects) - &lines(&today.objects) {
            let (kind, _) = id.split_once(' ').unwrap();
            if KINDS_WITH_DATA.contains(&kind) {
                differences.push(format!("{layer} loses {id}"));
            }
        }
        let [before, after] = [self, today].map(|side| lines(&side.app_objects));
        for (layer, object) in before.symmetric_difference(&after) {
            let id = id_of(&serde_json::from_str(object).unwrap());
            differences.push(format!("{layer} changes {id}"));
        }
        let variables = lines(&today.variables);
        for (layer, variable) in &lines(&self.variables) - &variables {
            let (key, _) = variable.split_once('=').unwrap();
            differences.push(format!("{layer} changes the variable {key}"));
        }
        differences
    }
}

/// Returns each line with the name of its text.
fn lines(texts: &Texts) -> BTreeSet<(&str, &str)> {
    let texts = texts.iter();
    texts
        .flat_map(|(name, text)| text.lines().map(|line| (name.as_str(), line)))
        .collect()
}

fn id_of(object: &Value) -> String {
    let (kind, metadata) = (text(&object["kind"]), &object["metadata"]);
    let (namespace, name) = (text(&metadata["namespace"]), text(&metadata["name"]));
    format!("{kind} {namespace}/{name}")
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
