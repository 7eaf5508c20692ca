//! Builds ResourceSets as Flux Operator does: each template gives one object for each set of
//! inputs.
//!
//! `inputs` combines the inputs of a ResourceSet and its providers, and `copies` copies data from
//! other ConfigMaps and Secrets.

mod copies;
mod inputs;

use std::collections::HashSet;

use inferadb_go_compat::template::{self, Template, TemplateError};
use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::error::{Error, Result};
use crate::kubernetes::object::{KUSTOMIZE_GROUP, Object, ObjectId};
use crate::render::variables::ConfigStore;
pub(crate) use copies::copy_source;
pub(crate) use inputs::{MissingProviders, Providers, missing_providers};

/// Returns the objects of a ResourceSet, each with its decoy. `decoy` is the same ResourceSet with
/// other values for secrets, if it contains any.
pub(crate) fn build(
    set: &Object,
    decoy: Option<&Value>,
    providers: &Providers,
    config: &ConfigStore,
) -> Result<Vec<(Object, Option<Value>)>> {
    let objects = render(set, providers)?;
    let decoys = match decoy.map(|decoy| render(&Object(decoy.clone()), providers)) {
        None => vec![None; objects.len()],
        Some(Ok(decoys)) if decoys.len() == objects.len() => objects
            .iter()
            .zip(decoys)
            .map(|(object, decoy)| (decoy != *object).then_some(decoy.0))
            .collect(),
        // Null marks a whole object as secret.
        Some(_) => vec![Some(Value::Null); objects.len()],
    };
    Ok(objects
        .into_iter()
        .zip(decoys)
        .map(|(object, decoy)| copies::copy_data(object, decoy, config))
        .collect())
}

fn render(set: &Object, providers: &Providers) -> Result<Vec<Object>> {
    let spec = &set.0["spec"];
    let input_sets = inputs::combine(set, providers)?;
    let has_providers = spec["inputsFrom"]
        .as_array()
        .is_some_and(|providers| !providers.is_empty());
    if input_sets.is_empty() && has_providers {
        return Ok(Vec::new());
    }
    let mut rendered = Resources::default();
    match spec["steps"].as_array().filter(|steps| !steps.is_empty()) {
        None => rendered.add_all(spec, "spec", &input_sets)?,
        Some(_) if !spec["resources"].is_null() || !spec["resourcesTemplate"].is_null() => {
            return Err(Error::ResourceSet(
                "`steps` cannot be combined with `resources` or `resourcesTemplate`".to_owned(),
            ));
        }
        Some(steps) => {
            for (index, step) in steps.iter().enumerate() {
                let mut own = Resources::default();
                own.add_all(step, &format!("spec.steps[{index}]"), &input_sets)?;
                if let Some(twice) = own.ids.iter().find(|id| rendered.ids.contains(id)) {
                    return Err(Error::ResourceSet(format!(
                        "two steps contain {twice}. Remove it from one of them."
                    )));
                }
                rendered.objects.append(&mut own.objects);
                rendered.ids.extend(own.ids);
            }
        }
    }
    let mut objects = rendered.objects;
    if spec["commonMetadata"].is_object() {
        for object in &mut objects {
            object.set_common_metadata(&spec["commonMetadata"]);
        }
    }
    Ok(objects)
}

/// Rendered resources.
#[derive(Default)]
struct Resources {
    objects: Vec<Object>,
    ids: HashSet<ObjectId>,
}

impl Resources {
    /// Renders the `resources` and `resourcesTemplate` of a ResourceSet or of a step. `path` is
    /// their location in messages.
    fn add_all(&mut self, spec: &Value, path: &str, input_sets: &[template::Value]) -> Result<()> {
        let no_inputs = [template::Value::map([])];
        let sets = if input_sets.is_empty() {
            &no_inputs
        } else {
            input_sets
        };
        for (index, resource) in spec["resources"]
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let path = format!("{path}.resources[{index}]");
            let template = Template::parse(&yaml::emit(resource))
                .map_err(|error| template_error(&path, &error))?;
            for inputs in sets {
                let first = documents(&template, inputs, &path)?.into_iter().next();
                let Some(object) = first.filter(|object| !object.kind().is_empty()) else {
                    return Err(Error::ResourceSet(format!(
                        "`{path}` gives no object. Set its `kind`."
                    )));
                };
                // Without inputs, Flux Operator takes the resources as they are.
                if input_sets.is_empty() {
                    self.ids.insert(object.id());
                    self.objects.push(object);
                } else {
                    self.add(object);
                }
            }
        }
        if let Some(text) = spec["resourcesTemplate"]
            .as_str()
            .filter(|text| !text.is_empty())
        {
            let path = format!("{path}.resourcesTemplate");
            let template = Template::parse(text).map_err(|error| template_error(&path, &error))?;
            for inputs in sets {
                let objects = documents(&template, inputs, &path)?
                    .into_iter()
                    .flat_map(list_items);
                let is_object = |object: &Object| {
                    !object.name().is_empty()
                        && !object.kind().is_empty()
                        && !object.is(KUSTOMIZE_GROUP, "Kustomization")
                };
                objects
                    .filter(is_object)
                    .for_each(|object| self.add(object));
            }
        }
        Ok(())
    }

    /// Adds an object, unless an annotation excludes it or an earlier one has the same identity.
    fn add(&mut self, object: Object) {
        let is_disabled = object.annotation("fluxcd.controlplane.io/reconcile") == Some("disabled");
        if !is_disabled && self.ids.insert(object.id()) {
            self.objects.push(object);
        }
    }
}

fn documents(template: &Template, inputs: &template::Value, path: &str) -> Result<Vec<Object>> {
    let text = template
        .render(inputs)
        .map_err(|error| template_error(path, &error))?;
    let nodes = yaml::parse(&text).map_err(|error| {
        // The message may quote a secret value.
        let line = text
            .lines()
            .nth(error.line.saturating_sub(1))
            .and_then(|line| line.split_once(':'))
            .map(|(key, _)| key.trim());
        let near = line.map_or_default(|key| format!(" near `{key}`"));
        Error::ResourceSet(format!(
            "`{path}` gives invalid YAML{near}. Quote its values with `| quote`."
        ))
    })?;
    Ok(nodes.iter().map(|node| Object(node.to_json())).collect())
}

fn template_error(path: &str, error: &TemplateError) -> Error {
    match error {
        TemplateError::Invalid(reason) => {
            Error::ResourceSet(format!("`{path}` is not a valid template: {reason}"))
        }
        TemplateError::Unsupported(reason) => {
            Error::NotRendered(format!("`{path}` cannot be evaluated: {reason}"))
        }
    }
}

fn list_items(object: Object) -> Vec<Object> {
    match object.0["items"]
        .as_array()
        .filter(|_| object.kind().ends_with("List"))
    {
        Some(items) => items.iter().cloned().map(Object).collect(),
        None => vec![object],
    }
}
