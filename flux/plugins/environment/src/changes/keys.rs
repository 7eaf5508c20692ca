//! The keys in which two versions of an environment's file differ.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use crate::settings::{Change, Order, Release, schema_at};
use crate::{user_patches, yaml_edit};

/// A key whose deployed value is not the one in the file. Null stands for a key that is not set.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct KeyChange {
    /// The keys from the top of the file.
    pub path: Vec<String>,
    /// The deployed value.
    pub before: Json,
    /// The value in the file.
    pub after: Json,
}

impl KeyChange {
    /// Returns the path, such as `replicas.engine.max`.
    pub fn key(&self) -> String {
        self.path.join(".")
    }

    /// Returns how the key may change: the declaration of the innermost key on its path that has
    /// one. There is nothing for a key that only another release has.
    pub fn declaration(&self) -> Option<Change> {
        let path: Vec<&str> = self.path.iter().map(String::as_str).collect();
        (1..=path.len())
            .rev()
            .find_map(|end| Change::in_schema(schema_at(&path[..end])))
    }

    /// Returns whether the key changes in these steps.
    pub fn has_order(&self, order: Order) -> bool {
        self.declaration() == Some(Change::Ordered(order))
    }

    /// Returns whether this change needs further steps. Only one pool has the database.
    pub fn has_steps(&self) -> bool {
        let is_database = self
            .path
            .iter()
            .nth_back(1)
            .is_some_and(|it| it == "database");
        match self.declaration() {
            Some(Change::Ordered(Order::Nodes)) => is_database,
            declaration => matches!(declaration, Some(Change::Ordered(_))),
        }
    }

    /// Returns whether the pool of the database gets fewer nodes.
    pub fn shrinks_database(&self) -> bool {
        self.has_order(Order::Nodes)
            && self.has_steps()
            && self.after.as_u64() < self.before.as_u64()
    }

    fn text(&self, value: &Json) -> String {
        let is_release = self.path.last().is_some_and(|key| key == "release");
        match Release::deserialize(value) {
            Ok(release) if is_release => release.to_string(),
            _ if value.is_null() => "(not set)".to_owned(),
            _ => yaml_edit::inline(value),
        }
    }
}

impl fmt::Display for KeyChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key();
        if let [first, layer] = &self.path[..]
            && first == user_patches::KEY
        {
            let verb = match (&self.before, &self.after) {
                (Json::Null, _) => "added",
                (_, Json::Null) => "removed",
                _ => "changed",
            };
            write!(f, "the patches of `{layer}`: {verb}")
        } else if !self.has_order(Order::Regions) {
            let (before, after) = (self.text(&self.before), self.text(&self.after));
            write!(f, "{key}: {before} → {after}")
        } else if self.before.is_null() {
            write!(f, "{key}: added")
        } else {
            write!(f, "{key}: removed")
        }
    }
}

/// Returns the changes that concern a region.
pub(super) fn compare(deployed: &Json, desired: &Json, region: &str) -> Vec<KeyChange> {
    differences(
        &[],
        &seen_from(deployed, region),
        &seen_from(desired, region),
    )
}

/// Of the other regions, a region only depends on which permanent ones there are.
fn seen_from(values: &Json, region: &str) -> Json {
    let mut view = values.clone();
    if let Some(Json::Object(regions)) = view.get_mut("regions") {
        regions.retain(|name, entry| name == region || entry["drill"] != true);
        for (_, entry) in regions.iter_mut().filter(|(name, _)| *name != region) {
            *entry = json!({});
        }
    }
    view
}

pub(super) fn differences(path: &[&str], before: &Json, after: &Json) -> Vec<KeyChange> {
    if before == after {
        return Vec::new();
    }
    let none = Map::new();
    let keys = |value| Json::as_object(value).unwrap_or(&none);
    match (before, after) {
        _ if path == [user_patches::KEY] => inner_differences(path, keys(before), keys(after)),
        (Json::Object(old), Json::Object(new)) if has_own_keys(schema_at(path)) => {
            inner_differences(path, old, new)
        }
        _ => vec![KeyChange {
            path: path.iter().map(|key| (*key).to_owned()).collect(),
            before: before.clone(),
            after: after.clone(),
        }],
    }
}

fn inner_differences(
    path: &[&str],
    old: &Map<String, Json>,
    new: &Map<String, Json>,
) -> Vec<KeyChange> {
    let removed = old.keys().filter(|key| !new.contains_key(*key));
    let compare = |key: &String| {
        let [before, after] = [old, new].map(|it| it.get(key).unwrap_or(&Json::Null));
        differences(&[path, &[key]].concat(), before, after)
    };
    new.keys().chain(removed).flat_map(compare).collect()
}

/// Returns whether the keys of a mapping have their own declarations. Otherwise, it changes as a
/// whole, like `release`.
fn has_own_keys(schema: &Json) -> bool {
    let mut keys = schema["properties"].as_object().into_iter().flatten();
    keys.any(|(_, key)| Change::in_schema(key).is_some())
        || schema["additionalProperties"]["properties"].is_object()
}
