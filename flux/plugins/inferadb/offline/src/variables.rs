//! The variables that Flux substitutes in a Kustomization's objects. They come from the ConfigMaps and Secrets in
//! `postBuild.substituteFrom`, of which later ones take precedence, and from `postBuild.substitute`, which overrides them.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use crate::created_secrets::created_secret;
use crate::error::{Error, Result};
use crate::object::Object;
use crate::{secret_values, yaml};

/// A value from a ConfigMap, a Secret, or a spec.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Variable {
    pub(crate) value: String,
    /// Whether it comes from a Secret.
    pub(crate) secret: bool,
}

/// Variables by name.
pub(crate) type Variables = BTreeMap<String, Variable>;

/// The variables of a Kustomization.
#[derive(Default)]
pub(crate) struct Collected {
    pub(crate) variables: Variables,
    /// An error for each Secret that the repository does not contain. People and controllers often create them in the cluster.
    pub(crate) unknown_secrets: Vec<Error>,
}

/// The data of a cluster's ConfigMaps and Secrets.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConfigStore {
    /// By kind, namespace and name.
    data: HashMap<(String, String, String), Variables>,
    /// The namespace and name of Secrets that controllers create in the cluster.
    created: HashSet<(String, String)>,
}

impl ConfigStore {
    /// Adds an object if it is a ConfigMap or Secret. Keeps the first of two with the same name.
    ///
    /// Values of a ConfigMap are secret where they differ in its `decoy`, which is the same object built with other Secrets.
    pub(crate) fn add(&mut self, object: &Object, decoy: Option<&Value>) {
        if let Some(name) = created_secret(object) {
            self.created.insert((object.namespace().to_owned(), name.to_owned()));
        }
        if object.api_version() != "v1" || !matches!(object.kind(), "ConfigMap" | "Secret") {
            return;
        }
        let key = (object.kind().to_owned(), object.namespace().to_owned(), object.name().to_owned());
        let is_secret = object.kind() == "Secret";
        let mut data = Variables::new();
        for (key, value) in object.0["data"].as_object().into_iter().flatten() {
            let Some(text) = value.as_str() else { continue };
            let value = if is_secret {
                STANDARD.decode(text).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
            } else {
                text.to_owned()
            };
            let secret = is_secret || decoy.is_some_and(|decoy| decoy["data"][key] != text);
            data.insert(key.clone(), Variable { value, secret });
        }
        if is_secret {
            // The API server copies `stringData` over `data`.
            for (key, value) in object.0["stringData"].as_object().into_iter().flatten() {
                data.insert(key.clone(), Variable { value: value.as_str().unwrap_or_default().to_owned(), secret: true });
            }
        }
        self.data.entry(key).or_insert(data);
    }

    /// Whether a controller creates a Secret.
    pub(crate) fn is_created(&self, namespace: &str, name: &str) -> bool {
        self.created.contains(&(namespace.to_owned(), name.to_owned()))
    }

    pub(crate) fn data(&self, kind: &str, namespace: &str, name: &str) -> Option<&Variables> {
        self.data.get(&(kind.to_owned(), namespace.to_owned(), name.to_owned()))
    }
}

/// Objects and variables that exist only in the cluster and are set on the command line.
#[derive(Debug, Default)]
pub(crate) struct ExternalValues {
    pub(crate) objects: Vec<Object>,
    /// Variables that replace the ConfigMaps and Secrets that no Kustomization creates.
    pub(crate) variables: Vec<(String, String)>,
    /// Whether a build used the variables.
    pub(crate) is_used: AtomicBool,
}

impl ExternalValues {
    /// Reads files with objects or variables (`--vars`), and single variables (`--set NAME=VALUE`), which take precedence.
    pub(crate) fn read(files: &[PathBuf], assignments: &[String]) -> Result<Self> {
        let mut external = ExternalValues::default();
        for file in files {
            let text = std::fs::read_to_string(file).map_err(|source| Error::Read { path: file.clone(), source })?;
            let path = file.display().to_string();
            // The parser's message can quote a value.
            let invalid = |error: yaml::YamlError| Error::Usage(format!("{path}:{}: invalid YAML", error.line));
            for node in yaml::parse(&text).map_err(invalid)? {
                let value = node.to_json();
                if value["kind"].is_string() && value["metadata"].is_object() {
                    secret_values::hide(external.objects.push_mut(Object(value)));
                    continue;
                }
                let Value::Object(map) = value else {
                    let message = "expected a Kubernetes object or a mapping of variables";
                    return Err(Error::Usage(format!("{path}:{}: {message}", node.line)));
                };
                external.variables.extend(map.into_iter().map(|(name, value)| (name, to_text(&value))));
            }
        }
        for assignment in assignments {
            let Some((name, value)) = assignment.split_once('=') else {
                return Err(Error::Usage(format!("invalid `--set {assignment}`. Use the format NAME=VALUE.")));
            };
            external.variables.push((name.to_owned(), value.to_owned()));
        }
        Ok(external)
    }
}

/// An item of `postBuild.substituteFrom`.
pub(crate) struct Reference<'s> {
    pub(crate) kind: &'s str,
    pub(crate) name: &'s str,
    pub(crate) optional: bool,
}

/// Returns the items of a spec's `postBuild.substituteFrom`.
pub(crate) fn references(spec: &Value) -> impl Iterator<Item = Reference<'_>> {
    spec["postBuild"]["substituteFrom"].as_array().into_iter().flatten().map(|item| Reference {
        kind: item["kind"].as_str().unwrap_or_default(),
        name: item["name"].as_str().unwrap_or_default(),
        optional: item["optional"] == true,
    })
}

/// Which objects of `substituteFrom` are missing. If several are, the largest value counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MissingReferences {
    None,
    Optional,
    Required,
}

/// Returns which objects of a spec's `substituteFrom` are missing.
pub(crate) fn missing_references(spec: &Value, namespace: &str, config: &ConfigStore) -> MissingReferences {
    references(spec)
        .filter(|reference| config.data(reference.kind, namespace, reference.name).is_none())
        .map(|reference| if reference.optional { MissingReferences::Optional } else { MissingReferences::Required })
        .max()
        .unwrap_or(MissingReferences::None)
}

/// Collects the variables of a Kustomization.
pub(crate) fn collect(spec: &Value, namespace: &str, config: &ConfigStore, external: &ExternalValues) -> Result<Collected> {
    let Collected { mut variables, mut unknown_secrets } = Collected::default();
    // The controller removes line feeds, which could break the manifest.
    let one_line = |value: &str| value.replace('\n', "");
    for reference in references(spec) {
        if let Some(data) = config.data(reference.kind, namespace, reference.name) {
            for (name, variable) in data {
                variables.insert(name.clone(), Variable { value: one_line(&variable.value), secret: variable.secret });
            }
        } else if !external.variables.is_empty() {
            external.is_used.store(true, Ordering::Relaxed);
            for (name, value) in &external.variables {
                let secret = reference.kind == "Secret";
                variables.insert(name.clone(), Variable { value: one_line(value), secret });
            }
        } else if reference.kind == "Secret" {
            if !reference.optional || config.is_created(namespace, reference.name) {
                unknown_secrets.push(Error::UnknownSecret { namespace: namespace.to_owned(), name: reference.name.to_owned() });
            }
        } else if !reference.optional {
            return Err(Error::NoVariables {
                kind: reference.kind.to_owned(),
                namespace: namespace.to_owned(),
                name: reference.name.to_owned(),
            });
        }
    }
    for (name, value) in spec["postBuild"]["substitute"].as_object().into_iter().flatten() {
        variables.insert(name.clone(), Variable { value: one_line(&to_text(value)), secret: false });
    }
    Ok(Collected { variables, unknown_secrets })
}

fn to_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
