//! The user's patches of the platform, in `patches/ENVIRONMENT/LAYER.yaml`.
//!
//! They count as the key `patches` of the environment's values. So a region gets them with `apply`,
//! like any other change.

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Map, Value as Json};

use crate::error::{EnvironmentError, Result};
use crate::yaml_edit;

/// The key in the values. It has the patches of each layer.
pub(crate) const KEY: &str = "patches";

pub(crate) fn file_of(environment: &str, layer: &str) -> String {
    format!("patches/{environment}/{layer}.yaml")
}

/// Adds the patches to the values of the environment's file. It skips an invalid file, which must
/// not block a failover. Generating the cluster's folder reports that file.
pub(crate) fn add(tree: &Tree, environment: &str, values: &mut Json) {
    let folder = format!("patches/{environment}");
    let files = tree.files_below(&folder).into_iter();
    let layers = files.filter_map(|file| {
        let layer = file[folder.len() + 1..].strip_suffix(".yaml");
        let layer = layer.filter(|it| !it.contains('/'))?;
        Some((layer.to_owned(), read(tree, file).ok()?))
    });
    let layers: Map<String, Json> = layers.collect();
    if let Some(values) = values.as_object_mut().filter(|_| !layers.is_empty()) {
        values.insert(KEY.to_owned(), layers.into());
    }
}

/// Returns only the keys of the environment's file.
pub(crate) fn without(values: &Json) -> Json {
    let mut values = values.clone();
    values.as_object_mut().and_then(|it| it.shift_remove(KEY));
    values
}

/// Returns the list of patches in a file.
pub(crate) fn read(tree: &Tree, file: &str) -> Result<Json> {
    let list = yaml_edit::parse_strict(file, &tree.text(file)?)?.to_json();
    let is_patch = |item: &Json| {
        let mut keys = item.as_object().into_iter().flat_map(|it| it.keys());
        item["patch"].is_string() && keys.all(|key| key == "patch" || key == "target")
    };
    if list
        .as_array()
        .is_some_and(|items| items.iter().all(is_patch))
    {
        return Ok(list);
    }
    Err(EnvironmentError::Invalid {
        file: file.to_owned(),
        line: 1,
        message: "expected a list of patches. Give each only a `target` and a `patch`.".to_owned(),
    })
}
