//! JSON schemas in local files, at locations in kubeconform's format.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use jsonschema::error::ValidationErrorKind;
use jsonschema::{ReferencingError, Validator};
use serde_json::{Value, json};

use super::kinds::is_misspelled;
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;

/// The placeholders of a location.
const PLACEHOLDERS: [&str; 5] = [
    "Group",
    "ResourceKind",
    "ResourceAPIVersion",
    "KindSuffix",
    "StrictSuffix",
];
/// Represents any kind.
const ANY_KIND: &str = "<kind>";

/// JSON schemas of Kubernetes objects.
pub(crate) struct JsonSchemas {
    locations: Vec<String>,
    parsed: RefCell<HashMap<PathBuf, Option<Rc<Validator>>>>,
}

impl JsonSchemas {
    /// Uses the schemas at `--schema-location`, and then those in folders with a subfolder for each
    /// group.
    pub(crate) fn new(locations: &[String], folders: &[PathBuf]) -> Result<Self> {
        for location in locations {
            check_location(location).map_err(|why| {
                Error::Usage(format!("invalid `--schema-location {location}`: {why}"))
            })?;
        }
        let file = "{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
        let folders = folders
            .iter()
            .map(|folder| folder.join(file).display().to_string());
        Ok(JsonSchemas {
            locations: locations.iter().cloned().chain(folders).collect(),
            parsed: RefCell::default(),
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.locations.is_empty()
    }

    /// Returns the schema of an object's kind and API version.
    pub(super) fn find(&self, object: &Object) -> Result<Option<Rc<Validator>>> {
        for location in &self.locations {
            let Some(path) = resolve(location, object, object.kind()).map(PathBuf::from) else {
                continue;
            };
            if let Some(schema) = self.parsed.borrow().get(&path) {
                match schema {
                    Some(schema) => return Ok(Some(Rc::clone(schema))),
                    None => continue,
                }
            }
            let schema = if path.is_file() {
                Some(Rc::new(read_schema(&path)?))
            } else {
                None
            };
            self.parsed.borrow_mut().insert(path, schema.clone());
            if schema.is_some() {
                return Ok(schema);
            }
        }
        Ok(None)
    }

    /// Returns a kind with a similar name in the same group and version, in lower case.
    pub(super) fn find_similar_kind(&self, object: &Object) -> Option<String> {
        let has_group =
            |location: &&String| location.contains(".Group") || location.contains(".KindSuffix");
        self.locations
            .iter()
            .filter(has_group)
            .find_map(|location| {
                let path = resolve(location, object, ANY_KIND)?;
                let (folder, file) = path.rsplit_once('/').unwrap_or((".", &path));
                let (prefix, suffix) = file.split_once(ANY_KIND)?;
                let mut names: Vec<String> = std::fs::read_dir(folder)
                    .ok()?
                    .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
                    .collect();
                names.sort();
                let kinds = names
                    .iter()
                    .filter_map(|name| name.strip_circumfix(prefix, suffix));
                kinds
                    .into_iter()
                    .find(|known| is_misspelled(object.kind(), known))
                    .map(str::to_owned)
            })
    }
}

fn check_location(location: &str) -> std::result::Result<(), String> {
    if location.contains("://") {
        return Err(
            "URLs are not supported. Use a local path, or `flux inferadb schemas`.".to_owned(),
        );
    }
    let Some((fixed, _)) = location.split_once("{{") else {
        return Err("the path has no placeholder for the kind. Use \
             `DIR/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json`."
            .to_owned());
    };
    let sample = Object(json!({"apiVersion": "v1", "kind": "Pod"}));
    if resolve(location, &sample, "pod").is_none_or(|path| path.contains("{{")) {
        let placeholders: Vec<String> = PLACEHOLDERS
            .iter()
            .map(|name| format!("`{{{{.{name}}}}}`"))
            .collect();
        return Err(format!(
            "unknown placeholder. Use {}.",
            placeholders.join(", ")
        ));
    }
    let folder = fixed.rsplit_once('/').map_or(
        ".",
        |(folder, _)| if folder.is_empty() { "/" } else { folder },
    );
    if Path::new(folder).is_dir() {
        Ok(())
    } else {
        Err(format!("folder `{folder}` does not exist"))
    }
}

/// Replaces the placeholders of a location as kubeconform does; the group of core kinds is `core`.
/// Returns nothing if a group or kind would change the folder.
fn resolve(location: &str, object: &Object, kind: &str) -> Option<String> {
    let (group, version) = object
        .api_version()
        .rsplit_once('/')
        .unwrap_or(("core", object.api_version()));
    let kind = kind.to_ascii_lowercase();
    let suffix = match object.group().split('.').next().unwrap_or_default() {
        "" => format!("-{version}"),
        group => format!("-{group}-{version}"),
    };
    let values = [group, &kind, version, &suffix, "-strict"];
    let is_file_name = |value: &&str| !value.contains(['/', '\\', '\0']) && !value.contains("..");
    values.iter().all(is_file_name).then(|| {
        let location = location.replace("{{ ", "{{").replace(" }}", "}}");
        let replace = |text: String, (name, value): (&str, &str)| {
            text.replace(&format!("{{{{.{name}}}}}"), value)
        };
        PLACEHOLDERS.into_iter().zip(values).fold(location, replace)
    })
}

fn read_schema(path: &Path) -> Result<Validator> {
    let text = user_files::read(path).map_err(|source| Error::Read {
        path: path.to_owned(),
        source,
    })?;
    parse_schema(&text, &path.display().to_string())
}

/// Parses a JSON schema. Errors name `path`.
pub(in crate::checks) fn parse_schema(text: &str, path: &str) -> Result<Validator> {
    let invalid = |why: String| Error::Usage(format!("`{path}` is not a valid JSON schema: {why}"));
    let schema: Value = serde_json::from_str(text).map_err(|error| invalid(error.to_string()))?;
    jsonschema::validator_for(&schema).map_err(|error| match error.kind() {
        ValidationErrorKind::Referencing(ReferencingError::Unretrievable { uri, .. })
            if uri.starts_with("http") =>
        {
            Error::NotRendered(format!("`{path}` refers to {uri}, which is not downloaded"))
        }
        _ => invalid(error.to_string()),
    })
}
