//! Deletions in strategic merge patches: `$patch: delete`.

use crate::config::DocumentId;
use crate::schema::{self, FieldType, PEM_TYPE_PREFIX, Problem, Schema};
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;
use crate::yaml::{Entry, Node, Value};

use super::{ApplyError, PatchError, error};

/// Deletes a document, a key, or an item of a list of mappings.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Deletion {
    line: usize,
    /// The keys from the top of the document. Empty for the document itself.
    path: Vec<String>,
    /// The key and value that identify the item in the list at `path`.
    item: Option<(String, String)>,
}

/// Moves the deletions out of a patch document. Returns whether the document contained nothing
/// else.
pub(super) fn extract(node: &mut Node, deletions: &mut Vec<Deletion>) -> Result<bool, PatchError> {
    if walk(node, &mut Vec::new(), false, deletions)? {
        return Ok(true);
    }
    // Keys that only identify the document do not change anything.
    Ok(!deletions.is_empty()
        && matches!(&node.value, Value::Map(entries)
            if entries.iter().all(|entry| matches!(entry.key.as_str(), "apiVersion" | "version" | "kind" | "name"))))
}

/// Returns whether nothing of the node is left to merge, because its deletions were extracted.
fn walk(
    node: &mut Node,
    path: &mut Vec<String>,
    in_list: bool,
    deletions: &mut Vec<Deletion>,
) -> Result<bool, PatchError> {
    let line = node.line;
    match &mut node.value {
        Value::Scalar(_) => Ok(false),
        Value::List(items) => {
            // The path has no index: positions in the patch do not match positions in the config.
            let count = items.len();
            let mut remaining = Vec::with_capacity(count);
            for mut item in items.drain(..) {
                if !walk(&mut item, path, true, deletions)? {
                    remaining.push(item);
                }
            }
            let emptied = count > 0 && remaining.is_empty();
            *items = remaining;
            Ok(emptied)
        }
        Value::Map(entries) => {
            if entries.iter().any(is_deletion_marker) {
                let item = if in_list {
                    Some(selector(entries).ok_or_else(|| {
                        error(
                            line,
                            "`$patch: delete` does not say which list item to delete. Next \
                             to `$patch: delete`, add a field that identifies the item, such \
                             as `interface: eth0`. To change a list of strings, delete the \
                             whole list in one patch and set it in the next.",
                        )
                    })?)
                } else {
                    None
                };
                deletions.push(Deletion {
                    line,
                    path: path.clone(),
                    item,
                });
                return Ok(true);
            }
            let before = deletions.len();
            let had_entries = !entries.is_empty();
            let mut remaining = Vec::with_capacity(entries.len());
            for mut entry in entries.drain(..) {
                path.push(entry.key.clone());
                let emptied = walk(&mut entry.value, path, false, deletions)?;
                path.pop();
                if !emptied {
                    remaining.push(entry);
                }
            }
            let emptied = had_entries && remaining.is_empty();
            *entries = remaining;
            if in_list && deletions.len() > before {
                return Err(error(
                    line,
                    "parts of a list item cannot be deleted. Delete the item and add it again.",
                ));
            }
            Ok(emptied)
        }
    }
}

fn is_deletion_marker(entry: &Entry) -> bool {
    entry.key == "$patch" && entry.value.scalar() == Some("delete")
}

/// Returns the first key besides the marker, with its value.
fn selector(entries: &[Entry]) -> Option<(String, String)> {
    let entry = entries.iter().find(|entry| !is_deletion_marker(entry))?;
    Some((entry.key.clone(), entry.value.scalar()?.to_owned()))
}

impl Deletion {
    /// Returns whether this deletes the whole document.
    pub(super) fn is_whole_document(&self) -> bool {
        self.path.is_empty() && self.item.is_none()
    }

    fn location(&self) -> String {
        let path = self.path.join(".");
        match &self.item {
            Some((key, value)) => format!("{path}[{key}={value}]"),
            None => path,
        }
    }

    /// Checks that the path exists in the document's type.
    pub(super) fn check(&self, type_name: &str, version: &TalosVersion) -> Option<Problem> {
        let schema = Schema::new(version.minor());
        let mut field_type = FieldType::Struct(type_name);
        for (index, key) in self.path.iter().enumerate() {
            field_type = match field_type {
                FieldType::Struct(name) => match schema.field(name, key) {
                    Some(expression) if !name.starts_with(PEM_TYPE_PREFIX) => {
                        FieldType::base(expression)
                    }
                    field => {
                        let path = self.path[..=index].join(".");
                        let message = match field {
                            Some(_) => {
                                "a certificate and its key can only be deleted together".to_owned()
                            }
                            None => schema::unknown_field(version, name, key),
                        };
                        return Some(self.problem(path, message));
                    }
                },
                FieldType::Map(inner) => FieldType::base(inner),
                FieldType::Any => return None,
                _ => {
                    let path = self.path[..index].join(".");
                    return Some(self.problem(
                        path,
                        format!(
                            "this value is not a mapping, so it cannot have a field `{key}`. \
                             Correct the path."
                        ),
                    ));
                }
            };
        }
        let (key, _) = self.item.as_ref()?;
        let item_type = match field_type {
            FieldType::Any => return None,
            FieldType::List(inner) => Some(FieldType::base(inner)),
            _ => None,
        };
        let message = match item_type {
            Some(FieldType::Struct(name)) if schema.field(name, key).is_some() => return None,
            Some(FieldType::Struct(name)) => schema::unknown_field(version, name, key),
            _ => "only list items that are mappings can be deleted. To change a list of strings, \
                 delete the whole list in one patch and set it in the next."
                .to_owned(),
        };
        Some(self.problem(self.path.join("."), message))
    }

    fn problem(&self, path: String, message: String) -> Problem {
        Problem {
            line: self.line,
            path,
            message,
        }
    }

    /// Deletes from a document of the config.
    pub(super) fn apply(
        &self,
        document: &mut ConfigValue,
        type_name: &str,
        schema: Schema,
        id: &DocumentId,
    ) -> Result<(), ApplyError> {
        let deleted = document
            .as_map_mut()
            .is_some_and(|map| self.remove(map, FieldType::Struct(type_name), &self.path, schema));
        if deleted {
            return Ok(());
        }
        Err(ApplyError::NothingToDelete {
            path: self.location(),
            document: id.to_string(),
        })
    }

    fn remove(
        &self,
        map: &mut Map,
        field_type: FieldType<'_>,
        path: &[String],
        schema: Schema,
    ) -> bool {
        let Some((key, rest)) = path.split_first() else {
            return false;
        };
        let (expression, is_field) = match field_type {
            FieldType::Struct(name) => match schema.field(name, key) {
                Some(expression) => (expression, true),
                None => return false,
            },
            FieldType::Map(inner) => (inner, false),
            _ => ("any", false),
        };
        if rest.is_empty() {
            return match &self.item {
                // Talos accepts the deletion of an unset field, but not of a missing map key.
                None => map.remove(key).is_some() || is_field,
                Some(item) => map.get_mut(key).is_some_and(|list| remove_item(list, item)),
            };
        }
        match map.get_mut(key) {
            Some(ConfigValue::Map(next)) => {
                self.remove(next, FieldType::base(expression), rest, schema)
            }
            // In Go, a struct that is not a pointer always exists.
            None if is_field && matches!(FieldType::parse(expression), FieldType::Struct(_)) => {
                self.remove(&mut Map::new(), FieldType::parse(expression), rest, schema)
            }
            _ => false,
        }
    }
}

fn remove_item(list: &mut ConfigValue, (key, value): &(String, String)) -> bool {
    let ConfigValue::List(items) = list else {
        return false;
    };
    let position = items
        .iter()
        .position(|item| item.text_at(&[key]) == Some(value.as_str()));
    match position {
        Some(position) => {
            items.remove(position);
            true
        }
        None => false,
    }
}
