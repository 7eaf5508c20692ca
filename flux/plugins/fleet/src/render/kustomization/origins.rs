//! Records in each object which files it came from, for `build --output origins`.
//!
//! Kustomize only reports the file that defines an object. So each patch gets a marker before it:
//! another patch with the same target, which adds a step to the object's metadata. Kustomize itself
//! then decides what a target selects, and in which order the patches apply.

use std::collections::BTreeMap;

use inferadb_go_compat::yaml;
use serde_json::{Value, json};

use super::kustomization_file::is_kustomization_file;
use super::references::fold_case;
use crate::kubernetes::object::Object;
use crate::repository::tree::{join, join_secure, parent_of};

/// The key in `metadata` with the last step. Each step has the previous one under the same key.
const STEP: &str = "originStep";

/// The fields of a `kustomization.yaml` that can change all its objects.
const TRANSFORMERS: [&str; 10] = [
    "commonannotations",
    "commonlabels",
    "images",
    "labels",
    "nameprefix",
    "namespace",
    "namesuffix",
    "patchesjson6902",
    "patchesstrategicmerge",
    "transformers",
];

/// A file that has defined or changed an object.
pub(crate) struct Origin {
    /// The path in the source. `None` stands for the `spec` of the Flux Kustomization.
    pub(crate) file: Option<String>,
    /// The fields that a patch sets.
    pub(crate) fields: Vec<String>,
}

/// Adds the markers to the files of a build. `root` is the `kustomization.yaml` that Flux has
/// generated from `spec`.
pub(super) fn add_markers(files: &mut BTreeMap<String, Vec<u8>>, root: &str, spec: &Value) {
    let paths = files.keys().filter(|path| is_kustomization_file(path));
    let marked = paths.filter_map(|path| {
        let content = marked(files, path, (path == root).then_some(spec))?;
        Some((path.clone(), yaml::emit_json(&content).into_bytes()))
    });
    files.extend(marked.collect::<Vec<_>>());
}

/// Returns a `kustomization.yaml` with markers, or `None` if kustomize will report it as invalid.
fn marked(files: &BTreeMap<String, Vec<u8>>, path: &str, spec: Option<&Value>) -> Option<Value> {
    let text = |path: &str| Some(String::from_utf8_lossy(files.get(path)?).into_owned());
    let mut content = parse(&text(path)?).into_iter().next()?;
    let mut keys = content.as_object()?.keys();
    let transforms_all = keys.any(|key| TRANSFORMERS.contains(&fold_case(key).as_str()));
    let patches = content["patches"].as_array().cloned().unwrap_or_default();
    // Flux appends `spec.patches` to those of the file.
    let of_spec = spec.and_then(|spec| spec["patches"].as_array());
    let own = patches.len().saturating_sub(of_spec.map_or(0, Vec::len));
    let mut marked = Vec::new();
    for (index, patch) in patches.into_iter().enumerate() {
        let (file, body) = match patch["path"].as_str() {
            Some(file) => {
                let file = join(parent_of(path), file)?;
                (file.clone(), text(&file)?)
            }
            None => (path.to_owned(), patch["patch"].as_str()?.to_owned()),
        };
        for document in parse(&body) {
            let target = patch.get("target").cloned();
            let target = target.unwrap_or_else(|| target_of(&document));
            let file = (index < own).then_some(file.as_str());
            marked.push(marker(&target, file, &fields_of(&document)));
        }
        marked.push(patch);
    }
    if transforms_all {
        let fields = ["targetNamespace", "namePrefix", "nameSuffix", "images"];
        let is_of_spec = spec.is_some_and(|spec| fields.iter().any(|it| !spec[it].is_null()));
        let file = (!is_of_spec).then_some(path);
        marked.push(marker(&json!({ "name": ".*" }), file, &[]));
    }
    let changes = selective_changes(&content).into_iter();
    marked.extend(changes.map(|(target, fields)| marker(&target, Some(path), &fields)));
    if !marked.is_empty() {
        content["patches"] = marked.into();
    }
    if spec.is_some() {
        content["buildMetadata"] = json!(["originAnnotations"]);
    }
    Some(content)
}

/// Returns the targets and the fields of the `replicas` and `replacements` of a `kustomization.yaml`.
fn selective_changes(content: &Value) -> Vec<(Value, Vec<String>)> {
    let items = |list: &Value| list.as_array().cloned().unwrap_or_default();
    let mut changes = Vec::new();
    for replicas in items(&content["replicas"]) {
        let kinds = "Deployment|ReplicaSet|ReplicationController|StatefulSet";
        let target = json!({ "kind": kinds, "name": literal(&replicas["name"]) });
        changes.push((target, vec!["spec.replicas".to_owned()]));
    }
    for replacement in items(&content["replacements"]) {
        // A marker cannot express a target in another file, or one with exceptions.
        let targets = items(&replacement["targets"]);
        if targets.is_empty() || targets.iter().any(|it| it.get("reject").is_some()) {
            changes.push((json!({ "name": ".*" }), Vec::new()));
            continue;
        }
        for target in targets {
            let fields = serde_json::from_value(target["fieldPaths"].clone());
            let fields = fields.unwrap_or_else(|_| vec!["metadata.name".to_owned()]);
            changes.push((target["select"].clone(), fields));
        }
    }
    changes
}

/// A patch cannot append to a list that may be missing. But it can copy the whole metadata, which
/// has the previous steps.
fn marker(target: &Value, file: Option<&str>, fields: &[String]) -> Value {
    let step = format!("/metadata/{STEP}");
    let operations = json!([
        { "op": "copy", "from": "/metadata", "path": step },
        { "op": "add", "path": format!("{step}/file"), "value": file },
        { "op": "add", "path": format!("{step}/fields"), "value": fields },
    ]);
    json!({ "target": target, "patch": yaml::emit(&operations) })
}

/// Returns the target of a patch that names its object itself.
fn target_of(patch: &Value) -> Value {
    let metadata = &patch["metadata"];
    let mut target = json!({ "kind": patch["kind"], "name": literal(&metadata["name"]) });
    if let Some(namespace) = metadata.get("namespace") {
        target["namespace"] = literal(namespace).into();
    }
    target
}

/// Returns the regular expression that matches only this name.
fn literal(name: &Value) -> String {
    format!(r"\Q{}\E", name.as_str().unwrap_or_default())
}

fn fields_of(patch: &Value) -> Vec<String> {
    if let Some(operations) = patch.as_array() {
        let changes = operations.iter().filter(|it| it["op"] != "test");
        let paths = changes.filter_map(|it| it["path"].as_str()?.strip_prefix('/'));
        let field = |path: &str| path.replace('/', ".").replace("~1", "/").replace("~0", "~");
        return paths.map(field).collect();
    }
    let identity = ["apiVersion", "kind", "metadata.name", "metadata.namespace"];
    let mut fields = leaves(patch, &[]);
    fields.retain(|field| !identity.contains(&field.as_str()));
    fields
}

/// Returns the paths of all values that are no mappings.
fn leaves(value: &Value, path: &[&str]) -> Vec<String> {
    match value.as_object().filter(|entries| !entries.is_empty()) {
        Some(entries) => entries
            .iter()
            .flat_map(|(key, value)| leaves(value, &[path, &[key]].concat()))
            .collect(),
        None => vec![path.join(".")],
    }
}

/// Returns the origins of an object that was built with markers, in the order in which they
/// applied. `spec` is that of its Kustomization.
pub(crate) fn origins_of(object: &Object, spec: &Value) -> Vec<Origin> {
    let steps = std::iter::successors(object.0["metadata"].get(STEP), |step| step.get(STEP));
    let origin = |step: &Value| Origin {
        file: step["file"].as_str().map(str::to_owned),
        fields: serde_json::from_value(step["fields"].clone()).unwrap_or_default(),
    };
    let mut origins: Vec<Origin> = steps.map(origin).collect();
    origins.push(Origin {
        file: defining_file(object, spec),
        fields: Vec::new(),
    });
    origins.reverse();
    origins
}

fn defining_file(object: &Object, spec: &Value) -> Option<String> {
    let annotation = parse(object.annotation("config.kubernetes.io/origin")?).pop()?;
    let file = annotation.get("path").or(annotation.get("configuredIn"))?;
    let folder = join_secure(spec["path"].as_str().unwrap_or_default());
    join(&folder, file.as_str()?)
}

/// Returns the documents of a text, or none if it is invalid.
fn parse(text: &str) -> Vec<Value> {
    let documents = yaml::parse(text).unwrap_or_default();
    documents.iter().map(yaml::Node::to_json).collect()
}
