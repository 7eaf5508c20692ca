//! The variables that Flux substitutes in a Kustomization's objects. They come from the ConfigMaps
//! and Secrets in `postBuild.substituteFrom`, of which later ones take precedence, and from
//! `postBuild.substitute`, which overrides them.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::error::{Error, Result};
use crate::kubernetes::created_objects::CreatedObjects;
use crate::kubernetes::object::Object;
use crate::repository::settings_file;
use crate::repository::tree::Tree;
use crate::secrets::secret_values;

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
    /// An error for each ConfigMap and Secret that the repository does not contain. People, Terraform
    /// and controllers often create them in the cluster.
    pub(crate) unknown_objects: Vec<Error>,
}

/// The data of a cluster's ConfigMaps and Secrets.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConfigStore {
    /// By kind, namespace and name.
    data: HashMap<(String, String, String), Variables>,
    created: CreatedObjects,
}

impl ConfigStore {
    /// Adds an object if it is a ConfigMap or Secret. Keeps the first of two with the same name.
    ///
    /// Values of a ConfigMap are secret where they differ in its `decoy`, which is the same object
    /// built with other Secrets.
    pub(crate) fn add(&mut self, object: &Object, decoy: Option<&Value>) {
        self.created.add(object);
        if object.api_version() != "v1" || !matches!(object.kind(), "ConfigMap" | "Secret") {
            return;
        }
        let key = (
            object.kind().to_owned(),
            object.namespace().to_owned(),
            object.name().to_owned(),
        );
        let is_secret = object.kind() == "Secret";
        let mut data = Variables::new();
        for (key, value) in object.0["data"].as_object().into_iter().flatten() {
            let Some(text) = value.as_str() else { continue };
            let value = if is_secret {
                STANDARD
                    .decode(text)
                    .map_or_default(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            } else {
                text.to_owned()
            };
            let secret = is_secret || decoy.is_some_and(|decoy| decoy["data"][key] != text);
            data.insert(key.clone(), Variable { value, secret });
        }
        if is_secret {
            // The API server copies `stringData` over `data`.
            for (key, value) in object.0["stringData"].as_object().into_iter().flatten() {
                data.insert(
                    key.clone(),
                    Variable {
                        value: value.as_str().unwrap_or_default().to_owned(),
                        secret: true,
                    },
                );
            }
        }
        self.data.entry(key).or_insert(data);
    }

    /// Whether a controller creates a ConfigMap or Secret.
    pub(crate) fn is_created(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.created.contains(kind, namespace, name)
    }

    /// Returns `NAMESPACE/NAME` of a ConfigMap that a reference probably means: one in another
    /// namespace, with one other letter, or with the hash that kustomize adds.
    fn find_similar_config_map(&self, namespace: &str, name: &str) -> Option<String> {
        let has_hash = |other: &str| {
            other.rsplit_once('-').is_some_and(|(start, hash)| {
                start == name
                    && hash.len() == 10
                    && hash.chars().all(|c| "2456789bcdfghkmt".contains(c))
            })
        };
        let is_similar = |(kind, other_namespace, other): &&(String, String, String)| {
            kind == "ConfigMap"
                && (other == name
                    || (other_namespace == namespace
                        && (strsim::osa_distance(other, name) == 1 || has_hash(other))))
        };
        let (_, namespace, name) = self.data.keys().filter(is_similar).min()?;
        Some(format!("{namespace}/{name}"))
    }

    pub(crate) fn data(&self, kind: &str, namespace: &str, name: &str) -> Option<&Variables> {
        self.data
            .get(&(kind.to_owned(), namespace.to_owned(), name.to_owned()))
    }
}

/// Objects and variables that exist only in the cluster and are set on the command line or in the
/// settings.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExternalValues {
    pub(crate) objects: Vec<Object>,
    /// The number of `objects` that come from the command line. Those of the settings follow.
    from_options: usize,
    /// Variables that replace the ConfigMaps and Secrets that no Kustomization creates.
    pub(crate) variables: Vec<(String, String)>,
    /// Variables that every Kustomization gets, for example from a webhook.
    pub(crate) common_variables: Vec<(String, String)>,
    /// The sources among `objects` that have the URL of this repository.
    pub(crate) own_sources: Vec<String>,
    /// Whether a build used `variables`.
    pub(crate) is_used: Arc<AtomicBool>,
    /// The files with Secrets, each with its content after replacing the values with placeholders.
    /// If such a file is inside the repository, builds must only see the placeholders.
    pub(crate) secret_files: Vec<(PathBuf, String)>,
}

impl ExternalValues {
    /// Reads files with objects or variables (`--vars`), and single variables (`--set NAME=VALUE`),
    /// which take precedence.
    pub(crate) fn read(files: &[PathBuf], assignments: &[String]) -> Result<Self> {
        let mut external = ExternalValues::default();
        for file in files {
            let text = user_files::read(file).map_err(|source| Error::Read {
                path: file.clone(),
                source,
            })?;
            let mut own = ExternalValues::default();
            own.add_file(&file.display().to_string(), &text)?;
            own.objects.iter_mut().for_each(secret_values::hide);
            if own.objects.iter().any(|object| object.kind() == "Secret") {
                let hidden = own
                    .objects
                    .iter()
                    .map(|object| yaml::emit(&object.0))
                    .collect::<Vec<_>>()
                    .join("---\n");
                external
                    .secret_files
                    .extend(file.canonicalize().ok().map(|file| (file, hidden)));
            }
            external.objects.append(&mut own.objects);
            external.variables.append(&mut own.variables);
        }
        for assignment in assignments {
            let Some((name, value)) = assignment.split_once('=') else {
                return Err(Error::Usage(format!(
                    "invalid `--set {assignment}`. Use the format NAME=VALUE."
                )));
            };
            external.variables.push((name.to_owned(), value.to_owned()));
        }
        Ok(external)
    }

    /// Adds the files in the setting `vars` of a revision. The command line takes precedence.
    pub(crate) fn with_settings(&self, repository: &Tree) -> Result<Self> {
        let mut declared = ExternalValues::default();
        for (name, text) in settings_file::vars_files(repository)? {
            declared.add_file(&name, &text)?;
        }
        Ok(ExternalValues {
            from_options: self.objects.len(),
            objects: [self.objects.clone(), declared.objects].concat(),
            variables: [declared.variables, self.variables.clone()].concat(),
            common_variables: settings_file::common_variables(repository)?,
            own_sources: Vec::new(),
            is_used: Arc::default(),
            secret_files: Vec::new(),
        })
    }

    /// Removes the objects of the settings that a cluster defines itself, or returns `None` if
    /// there are none. Otherwise, a commit could hide what a change of such an object does.
    pub(crate) fn without_defined(&self, is_defined: impl Fn(&Object) -> bool) -> Option<Self> {
        let (given, declared) = self.objects.split_at_checked(self.from_options)?;
        let kept = declared.iter().filter(|object| !is_defined(object));
        let objects: Vec<Object> = given.iter().chain(kept).cloned().collect();
        (objects.len() < self.objects.len()).then(|| ExternalValues {
            objects,
            ..self.clone()
        })
    }

    fn add_file(&mut self, path: &str, text: &str) -> Result<()> {
        // The parser's message can quote a value.
        let invalid =
            |error: yaml::YamlError| Error::Usage(format!("{path}:{}: invalid YAML", error.line));
        for node in yaml::parse(text).map_err(invalid)? {
            let value = node.to_json();
            // As `kubectl get` prints several objects.
            if let Some(items) = value["items"]
                .as_array()
                .filter(|_| value["kind"] == "List")
            {
                self.objects.extend(
                    items
                        .iter()
                        .filter(|item| item.is_object())
                        .cloned()
                        .map(Object),
                );
                continue;
            }
            if value["kind"] == "Secret"
                || (value["kind"].is_string() && value["metadata"].is_object())
            {
                self.objects.push(Object(value));
                continue;
            }
            let Value::Object(map) = value else {
                let message = "expected a Kubernetes object or a mapping of variables";
                return Err(Error::Usage(format!("{path}:{}: {message}", node.line)));
            };
            self.variables
                .extend(map.into_iter().map(|(name, value)| (name, to_text(&value))));
        }
        Ok(())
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
    spec["postBuild"]["substituteFrom"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|item| Reference {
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
pub(crate) fn missing_references(
    spec: &Value,
    namespace: &str,
    config: &ConfigStore,
) -> MissingReferences {
    references(spec)
        .filter(|reference| {
            config
                .data(reference.kind, namespace, reference.name)
                .is_none()
        })
        .map(|reference| {
            if reference.optional {
                MissingReferences::Optional
            } else {
                MissingReferences::Required
            }
        })
        .max()
        .unwrap_or(MissingReferences::None)
}

/// Collects the variables of a Kustomization.
pub(crate) fn collect(
    spec: &Value,
    namespace: &str,
    config: &ConfigStore,
    external: &ExternalValues,
) -> Result<Collected> {
    let Collected {
        mut variables,
        mut unknown_objects,
    } = Collected::default();
    // The controller removes line feeds, which could break the manifest.
    let one_line = |value: &str| value.replace('\n', "");
    for (name, value) in &external.common_variables {
        let value = one_line(value);
        variables.insert(
            name.clone(),
            Variable {
                value,
                secret: false,
            },
        );
    }
    for reference in references(spec) {
        if let Some(data) = config.data(reference.kind, namespace, reference.name) {
            for (name, variable) in data {
                variables.insert(
                    name.clone(),
                    Variable {
                        value: one_line(&variable.value),
                        secret: variable.secret,
                    },
                );
            }
        } else if !external.variables.is_empty() {
            external.is_used.store(true, Ordering::Relaxed);
            for (name, value) in &external.variables {
                let secret = reference.kind == "Secret";
                variables.insert(
                    name.clone(),
                    Variable {
                        value: one_line(value),
                        secret,
                    },
                );
            }
        } else {
            unknown_objects.extend(describe_missing(&reference, namespace, config)?);
        }
    }
    for (name, value) in spec["postBuild"]["substitute"]
        .as_object()
        .into_iter()
        .flatten()
    {
        variables.insert(
            name.clone(),
            Variable {
                value: one_line(&to_text(value)),
                secret: false,
            },
        );
    }
    Ok(Collected {
        variables,
        unknown_objects,
    })
}

/// Says that the variables of an object that the repository lacks are unknown, unless it is
/// optional and nothing creates it. Fails if the reference looks like a mistake.
fn describe_missing(
    reference: &Reference<'_>,
    namespace: &str,
    config: &ConfigStore,
) -> Result<Option<Error>> {
    let is_created = config.is_created(reference.kind, namespace, reference.name);
    if reference.optional && !is_created {
        return Ok(None);
    }
    let similar = config.find_similar_config_map(namespace, reference.name);
    let [kind, namespace, name] = [reference.kind, namespace, reference.name].map(str::to_owned);
    match similar.filter(|_| kind == "ConfigMap" && !is_created) {
        Some(similar) => Err(Error::NoVariables {
            kind,
            namespace,
            name,
            similar,
        }),
        None => Ok(Some(Error::UnknownVariables {
            kind,
            namespace,
            name,
            variables: Vec::new(),
        })),
    }
}

fn to_text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}
