//! Which client has set which field of an object (`metadata.managedFields`), for updates that are
//! no server-side apply.

use std::collections::BTreeSet;

use serde_json::{Map, Value as Json, json};

use super::objects;

/// Records that a client has changed an object.
pub(super) fn record(before: &Json, after: &mut Json, manager: &str) {
    let mut changes = Vec::new();
    for part in ["labels", "annotations"] {
        let path = vec!["f:metadata".to_owned(), format!("f:{part}")];
        compare(
            &before["metadata"][part],
            &after["metadata"][part],
            &path,
            &mut changes,
        );
    }
    compare(
        &before["spec"],
        &after["spec"],
        &["f:spec".to_owned()],
        &mut changes,
    );
    if changes.is_empty() {
        return;
    }
    let mut entries = after["metadata"]["managedFields"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    let is_own = |entry: &Json| entry["manager"] == manager && entry["operation"] == "Update";
    if !entries.iter().any(is_own) {
        entries.push(json!({ "manager": manager, "operation": "Update", "fieldsType": "FieldsV1", "fieldsV1": {} }));
    }
    for entry in &mut entries {
        let is_own = is_own(entry);
        for (path, exists) in &changes {
            remove(&mut entry["fieldsV1"], path);
            if is_own && *exists {
                *path
                    .iter()
                    .fold(&mut entry["fieldsV1"], |fields, step| &mut fields[step]) = json!({});
            }
        }
        if is_own {
            entry["time"] = json!(objects::now());
        }
    }
    after["metadata"]["managedFields"] = Json::Array(entries);
}

/// Collects the paths of changed fields, and whether they still exist.
fn compare(before: &Json, after: &Json, path: &[String], changes: &mut Vec<(Vec<String>, bool)>) {
    if before == after {
        return;
    }
    let is_leaf = |value: &Json| !(value.is_object() || value.is_null());
    if is_leaf(before) || is_leaf(after) {
        changes.push((path.to_vec(), !after.is_null()));
        return;
    }
    let names = |value: &Json| {
        value
            .as_object()
            .into_iter()
            .flat_map(Map::keys)
            .cloned()
            .collect::<BTreeSet<String>>()
    };
    for name in names(before).union(&names(after)) {
        compare(
            &before[name],
            &after[name],
            &[path, &[format!("f:{name}")]].concat(),
            changes,
        );
    }
}

fn remove(fields: &mut Json, path: &[String]) {
    let Some((name, parents)) = path.split_last() else {
        return;
    };
    let parent = parents
        .iter()
        .try_fold(fields, |fields, step| fields.get_mut(step));
    if let Some(Json::Object(parent)) = parent {
        parent.shift_remove(name);
    }
}
