//! Merge patches (RFC 7396), strategic merge patches and JSON patches (RFC 6902).

pub(super) use json_patch::merge;
use json_patch::{Patch, PatchErrorKind};
use serde::Deserialize as _;
use serde_json::{Map, Value as Json};

fn merge_key(list: &str) -> Option<&'static str> {
    match list {
        "conditions" | "addresses" => Some("type"),
        "ownerReferences" => Some("uid"),
        _ => None,
    }
}

/// Applies a strategic merge patch. Merges conditions, addresses and owners by key, and replaces
/// other lists such as taints.
pub(super) fn strategic(target: &mut Json, patch: &Json) {
    let Json::Object(patch) = patch else {
        target.clone_from(patch);
        return;
    };
    if !target.is_object() {
        *target = Json::Object(Map::new());
    }
    let Json::Object(target) = target else { return };
    for (name, value) in patch {
        // Directives such as `$setElementOrder/…` do not change the object.
        if name.starts_with('$') {
            continue;
        }
        match (value, merge_key(name)) {
            (Json::Null, _) => {
                target.remove(name);
            }
            (Json::Array(entries), Some(key)) => merge_list(
                target.entry(name.clone()).or_insert(Json::Null),
                entries,
                key,
            ),
            _ => strategic(target.entry(name.clone()).or_insert(Json::Null), value),
        }
    }
}

fn merge_list(target: &mut Json, entries: &[Json], key: &str) {
    if !target.is_array() {
        *target = Json::Array(Vec::new());
    }
    let Json::Array(list) = target else { return };
    for entry in entries {
        let index = list.iter().position(|existing| existing[key] == entry[key]);
        match (index, entry["$patch"] == "delete") {
            (Some(index), true) => {
                list.remove(index);
            }
            (None, true) => {}
            (Some(index), false) => strategic(&mut list[index], entry),
            (None, false) => list.push(entry.clone()),
        }
    }
}

/// Applies a JSON patch completely or not at all.
pub(super) fn operations(target: &mut Json, operations: &Json) -> Result<(), String> {
    let patch = Patch::deserialize(operations).map_err(|error| error.to_string())?;
    // The messages are those of the API server's library, evanphx/json-patch.
    json_patch::patch(target, &patch).map_err(|error| match error.kind {
        PatchErrorKind::TestFailed => format!("testing value {} failed", error.path),
        PatchErrorKind::InvalidPointer => format!("doc is missing path: {}", error.path),
        _ => error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn merge_patches_replace_lists_and_remove_nulls() {
        let mut node = json!({ "spec": { "unschedulable": true, "taints": [{ "key": "a" }] } });
        merge(
            &mut node,
            &json!({ "spec": { "unschedulable": null, "taints": [{ "key": "b" }] } }),
        );
        assert_eq!(node, json!({ "spec": { "taints": [{ "key": "b" }] } }));
    }

    #[test]
    fn strategic_merge_patches_keep_other_conditions() {
        let mut node = json!({ "conditions": [{ "type": "Ready", "status": "True", "reason": "x" }, { "type": "DiskPressure" }], "taints": [{ "key": "a" }] });
        let patch = json!({
            "$setElementOrder/conditions": [],
            "conditions": [{ "type": "Ready", "status": "False" }, { "type": "DiskPressure", "$patch": "delete" }, { "type": "New" }],
            "taints": [{ "key": "b" }],
        });
        strategic(&mut node, &patch);
        assert_eq!(
            node,
            json!({ "conditions": [{ "type": "Ready", "status": "False", "reason": "x" }, { "type": "New" }], "taints": [{ "key": "b" }] })
        );
    }

    #[test]
    fn json_patches_apply_completely_or_not_at_all() {
        let mut node = json!({ "metadata": { "labels": { "a/b": "1" } }, "list": [1, 3] });
        let good = json!([
            { "op": "test", "path": "/metadata/labels/a~1b", "value": "1" },
            { "op": "remove", "path": "/metadata/labels/a~1b" },
            { "op": "add", "path": "/list/1", "value": 2 },
            { "op": "add", "path": "/list/-", "value": 4 },
        ]);
        assert_eq!(operations(&mut node, &good), Ok(()));
        assert_eq!(
            node,
            json!({ "metadata": { "labels": {} }, "list": [1, 2, 3, 4] })
        );
        let bad = json!([{ "op": "add", "path": "/x", "value": 1 }, { "op": "replace", "path": "/y", "value": 2 }]);
        assert_eq!(
            operations(&mut node, &bad),
            Err("doc is missing path: /y".to_owned())
        );
        assert!(node.get("x").is_none());
    }
}
