//! Computes the patches that turn one machine config into another, to recover the patches of an
//! existing cluster.
//!
//! A strategic merge patch is preferred. A change that merging cannot express, such as a shorter
//! list, is deleted first and then set again. That takes two patches, because a patch can contain a
//! key only once. Configs with one document can also use a JSON patch. Every result is verified:
//! [`diff`] never returns patches that lead to another config.

use zeroize::Zeroizing;

use crate::config::{DocumentId, Documents, MachineConfig};
use crate::schema::{FieldType, Schema};
use crate::value::{ConfigValue, Map, value};
use crate::version::TalosVersion;
use crate::yaml;

use super::{Patch, merge};

/// No patch turns one config into the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no patch of this Talos version turns the generated machine config into the existing one")]
pub struct NoPatchError;

/// Returns the patches that turn `from` into `to`, in the order in which to apply them. Usually it
/// is one patch, and none if the configs are equivalent.
///
/// The patches contain only what differs, so they do not contain the secrets that both configs
/// share.
pub fn diff(
    from: &MachineConfig,
    to: &MachineConfig,
    version: &TalosVersion,
) -> Result<Vec<Zeroizing<String>>, NoPatchError> {
    let normalize = |config: &MachineConfig| {
        MachineConfig::parse(config.to_yaml(), version).map_err(|_| NoPatchError)
    };
    let start = normalize(from)?;
    let end = normalize(to)?;
    let changes = Diff {
        schema: Schema::new(version.minor()),
    }
    .documents(start.documents(), end.documents());
    let candidates = [
        changes.ok().as_deref().map(merge_patches),
        json_patch(start.documents(), end.documents()),
    ];
    candidates
        .into_iter()
        .flatten()
        .find(|patches| {
            apply_all(from, patches, version)
                .is_some_and(|result| result.is_equivalent(&end, version))
        })
        .ok_or(NoPatchError)
}

/// Returns the config with all patches applied, or `None` if Talos rejects one of them.
pub fn apply_all(
    config: &MachineConfig,
    patches: &[impl AsRef<str>],
    version: &TalosVersion,
) -> Option<MachineConfig> {
    let mut config = config.clone();
    for text in patches {
        config = Patch::parse(text.as_ref(), version)
            .ok()?
            .apply_to(&config)
            .ok()?;
    }
    Some(config)
}

/// A change of one value.
#[derive(Clone)]
enum Change {
    /// Merge a value into the existing one.
    Merge(ConfigValue),
    /// Delete the existing value.
    Delete,
    /// Delete the existing value and set a new one.
    Replace(ConfigValue),
    /// Change some keys of a mapping.
    Keys(Vec<(String, Change)>),
}

/// A change of one document.
struct DocumentChange {
    /// The keys that identify the document.
    id_fields: Map,
    change: Change,
}

struct Diff {
    schema: Schema,
}

impl Diff {
    /// Returns the changes of all documents.
    fn documents(
        &self,
        from: &Documents,
        to: &Documents,
    ) -> Result<Vec<DocumentChange>, NoPatchError> {
        let id = |document: &ConfigValue| DocumentId::of_document(document, self.schema);
        let mut changes = Vec::new();
        for document in from.iter() {
            let change = match to.iter().find(|other| id(other) == id(document)) {
                None => Some(Change::Delete),
                Some(target) => self.document(document, target)?,
            };
            changes.extend(change.map(|change| DocumentChange {
                id_fields: id_fields(document),
                change,
            }));
        }
        for document in to
            .iter()
            .filter(|document| !from.iter().any(|other| id(other) == id(document)))
        {
            changes.push(DocumentChange {
                id_fields: id_fields(document),
                change: Change::Merge(document.clone()),
            });
        }
        Ok(changes)
    }

    /// Returns the change of one document, or `None` if both are the same.
    fn document(
        &self,
        from: &ConfigValue,
        to: &ConfigValue,
    ) -> Result<Option<Change>, NoPatchError> {
        let kind = from.text_at(&["kind"]).unwrap_or_default();
        let expression = format!("@{}", self.schema.kind(kind).ok_or(NoPatchError)?.type_name);
        match self.value(from, to, &expression) {
            // The main document cannot be deleted.
            Some(Change::Delete | Change::Replace(_)) if kind.is_empty() => Err(NoPatchError),
            change => Ok(change),
        }
    }

    /// Returns the change of one value, or `None` if both are the same.
    fn value(&self, from: &ConfigValue, to: &ConfigValue, expression: &str) -> Option<Change> {
        if from.is_equivalent(to) {
            return None;
        }
        let change = match (FieldType::base(expression), from, to) {
            (
                FieldType::Struct(_) | FieldType::Map(_) | FieldType::Any,
                ConfigValue::Map(from),
                ConfigValue::Map(to),
            ) if !is_replaced(expression) => self.keys(from, to, expression),
            // Merging appends items or merges them by key, so existing items are left out.
            (_, ConfigValue::List(from), ConfigValue::List(to)) if !is_replaced(expression) => {
                let added = if to.len() >= from.len()
                    && from.iter().zip(to).all(|(a, b)| a.is_equivalent(b))
                {
                    to[from.len()..].to_vec()
                } else {
                    to.iter()
                        .filter(|item| !from.iter().any(|existing| existing.is_equivalent(item)))
                        .cloned()
                        .collect()
                };
                Change::Merge(added.into())
            }
            _ => Change::Merge(to.clone()),
        };
        let is_correct = self
            .apply(from, &change, expression)
            .is_some_and(|result| result.is_equivalent(to));
        Some(if is_correct {
            change
        } else {
            Change::Replace(to.clone())
        })
    }

    /// Returns the changes of a mapping's keys.
    fn keys(&self, from: &Map, to: &Map, expression: &str) -> Change {
        let mut changes: Vec<(String, Change)> = Vec::new();
        for (key, value) in from.iter() {
            let change = match to.get(key) {
                Some(target) => self.value(value, target, self.key_type(expression, key)),
                None => Some(Change::Delete),
            };
            changes.extend(change.map(|change| (key.to_owned(), change)));
        }
        for (key, target) in to.iter().filter(|(key, _)| from.get(key).is_none()) {
            changes.push((key.to_owned(), Change::Merge(target.clone())));
        }
        // Some fields also change if a patch does not contain them. Set these explicitly, and
        // replace them if that is not enough.
        let whole = ConfigValue::Map(from.clone());
        for _ in 0..2 {
            let Some(ConfigValue::Map(result)) =
                self.apply(&whole, &Change::Keys(changes.clone()), expression)
            else {
                break;
            };
            let wrong = to.iter().filter(|(key, target)| {
                !result
                    .get(key)
                    .is_some_and(|value| value.is_equivalent(target))
            });
            for (key, target) in wrong {
                let target = target.clone();
                match changes.iter_mut().find(|(name, _)| name == key) {
                    None => changes.push((key.to_owned(), Change::Merge(target))),
                    Some((_, change)) if from.get(key).is_some() => {
                        *change = Change::Replace(target);
                    }
                    Some((_, change)) => *change = Change::Merge(target),
                }
            }
        }
        Change::Keys(changes)
    }

    /// Returns the type expression of a key.
    fn key_type<'t>(&self, expression: &'t str, key: &str) -> &'t str {
        match FieldType::base(expression) {
            FieldType::Struct(name) => self.schema.field(name, key).unwrap_or("any"),
            FieldType::Map(inner) => inner,
            _ => "any",
        }
    }

    /// Returns the value after a change, or `None` if Talos rejects it.
    fn apply(&self, from: &ConfigValue, change: &Change, expression: &str) -> Option<ConfigValue> {
        let mut result = match change {
            Change::Delete | Change::Replace(_) => merge::unset_value(expression),
            Change::Merge(_) | Change::Keys(_) => from.clone(),
        };
        delete_keys(&mut result, change);
        if let Some(merged) = change.to_merge() {
            merge::value(&mut result, &merged, expression, self.schema).ok()?;
        }
        Some(result)
    }
}

/// Returns whether a patch replaces values of this type as a whole.
fn is_replaced(expression: &str) -> bool {
    match FieldType::parse(expression) {
        FieldType::Replaced(_) | FieldType::AlwaysReplaced(_) => true,
        FieldType::Pointer(inner) => is_replaced(inner),
        _ => false,
    }
}

/// Applies the deletions of a change.
fn delete_keys(value: &mut ConfigValue, change: &Change) {
    let (Change::Keys(changes), ConfigValue::Map(map)) = (change, value) else {
        return;
    };
    for (key, change) in changes {
        match change {
            Change::Delete | Change::Replace(_) => {
                map.remove(key);
            }
            Change::Keys(_) => {
                if let Some(inner) = map.get_mut(key) {
                    delete_keys(inner, change);
                }
            }
            Change::Merge(_) => {}
        }
    }
}

impl Change {
    /// Returns the part of a patch that merges values.
    fn to_merge(&self) -> Option<ConfigValue> {
        match self {
            Self::Merge(value) | Self::Replace(value) => Some(value.clone()),
            Self::Delete => None,
            Self::Keys(changes) => collect(changes, Self::to_merge),
        }
    }

    /// Returns the part of a patch that deletes values.
    fn to_delete(&self) -> Option<ConfigValue> {
        match self {
            Self::Merge(_) => None,
            Self::Delete | Self::Replace(_) => Some(value!({ "$patch": "delete" })),
            Self::Keys(changes) => collect(changes, Self::to_delete),
        }
    }

    /// Returns both parts in one patch.
    fn to_patch(&self) -> Option<ConfigValue> {
        match self {
            Self::Keys(changes) => collect(changes, Self::to_patch),
            change => change.to_delete().or_else(|| change.to_merge()),
        }
    }

    /// Returns whether the change deletes and sets the same key, which one patch cannot do.
    fn needs_two_patches(&self) -> bool {
        match self {
            Self::Merge(_) | Self::Delete => false,
            Self::Replace(_) => true,
            Self::Keys(changes) => changes.iter().any(|(_, change)| change.needs_two_patches()),
        }
    }
}

fn collect(
    changes: &[(String, Change)],
    part: impl Fn(&Change) -> Option<ConfigValue>,
) -> Option<ConfigValue> {
    let map: Map = changes
        .iter()
        .filter_map(|(key, change)| Some((key.clone(), part(change)?)))
        .collect();
    (!map.is_empty()).then_some(ConfigValue::Map(map))
}

/// Returns the keys that identify a document. The main document has none.
fn id_fields(document: &ConfigValue) -> Map {
    let has_kind = document.at(&["kind"]).is_some();
    let entry = |key: &&str| Some(((*key).to_owned(), document.at(&[key])?.clone()));
    ["apiVersion", "kind", "name"]
        .iter()
        .filter(|_| has_kind)
        .filter_map(entry)
        .collect()
}

/// Returns one strategic merge patch, or two if values are deleted and set again.
fn merge_patches(changes: &[DocumentChange]) -> Vec<Zeroizing<String>> {
    let two = changes
        .iter()
        .any(|document| document.change.needs_two_patches());
    let parts: &[fn(&Change) -> Option<ConfigValue>] = if two {
        &[Change::to_delete, Change::to_merge]
    } else {
        &[Change::to_patch]
    };
    let mut patches = Vec::new();
    for part in parts {
        let documents: Vec<ConfigValue> = changes
            .iter()
            .filter_map(|document| with_id_fields(document, part(&document.change)?))
            .collect();
        if !documents.is_empty() {
            patches.push(yaml::emit(&documents));
        }
    }
    patches
}

fn with_id_fields(document: &DocumentChange, patch: ConfigValue) -> Option<ConfigValue> {
    let ConfigValue::Map(patch) = patch else {
        return None;
    };
    let mut map = document.id_fields.clone();
    for (key, value) in patch.iter() {
        map.insert(key, value.clone());
    }
    Some(ConfigValue::Map(map))
}

/// Returns a JSON patch. Talos accepts these only for configs with one document.
fn json_patch(from: &Documents, to: &Documents) -> Option<Vec<Zeroizing<String>>> {
    let (Some(start), Some(end), 1, 1) = (from.main(), to.main(), from.len(), to.len()) else {
        return None;
    };
    let mut operations = Vec::new();
    add_operations(start, end, "", &mut operations);
    Some(vec![yaml::emit([&ConfigValue::List(operations)])])
}

fn add_operations(
    from: &ConfigValue,
    to: &ConfigValue,
    path: &str,
    operations: &mut Vec<ConfigValue>,
) {
    let (ConfigValue::Map(start), ConfigValue::Map(end)) = (from, to) else {
        if !from.is_equivalent(to) {
            operations.push(value!({ "op": "replace", "path": path, "value": to.clone() }));
        }
        return;
    };
    for (key, value) in start.iter() {
        let path = format!("{path}/{}", escape(key));
        match end.get(key) {
            Some(target) => add_operations(value, target, &path, operations),
            None => operations.push(value!({ "op": "remove", "path": path })),
        }
    }
    for (key, value) in end.iter().filter(|(key, _)| start.get(key).is_none()) {
        let path = format!("{path}/{}", escape(key));
        operations.push(value!({ "op": "add", "path": path, "value": value.clone() }));
    }
}

fn escape(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}
