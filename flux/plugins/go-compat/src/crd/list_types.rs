//! Validates lists with `x-kubernetes-list-type: map`, in which the keys of each item must be
//! unique.

use std::collections::HashSet;

use serde_json::Value;

use super::schema::{ListType, Schema};
use crate::field_path::PathSegment;

/// Returns the paths of items whose keys equal those of an earlier item, with the names of the
/// keys.
pub fn find_duplicate_items(schema: &Schema, object: &Value) -> Vec<(Vec<PathSegment>, String)> {
    let mut duplicates = Vec::new();
    visit(schema, object, &mut Vec::new(), &mut duplicates);
    duplicates
}

fn visit(
    schema: &Schema,
    value: &Value,
    path: &mut Vec<PathSegment>,
    duplicates: &mut Vec<(Vec<PathSegment>, String)>,
) {
    match value {
        Value::Object(map) => {
            for (name, value) in map {
                if let Some(schema) = schema.field(name) {
                    path.push(PathSegment::Key(name.clone()));
                    visit(schema, value, path, duplicates);
                    path.pop();
                }
            }
        }
        Value::Array(items) => {
            let mut seen = HashSet::new();
            for (index, item) in items.iter().enumerate() {
                path.push(PathSegment::Index(index));
                if let ListType::Map(keys) = &schema.list_type
                    && !seen.insert(
                        keys.iter()
                            .map(|key| item[key.as_str()].to_string())
                            .collect::<Vec<_>>(),
                    )
                {
                    duplicates.push((path.clone(), keys.join("`, `")));
                }
                if let Some(schema) = &schema.items {
                    visit(schema, item, path, duplicates);
                }
                path.pop();
            }
        }
        _ => {}
    }
}
