//! What kustomize-controller does with the output of `kustomize build`: it decrypts Secrets (here
//! with placeholders), substitutes variables, and adds common metadata.

use std::collections::BTreeSet;

use inferadb_go_compat::{envsubst, yaml};
use serde_json::{Map, Value};

use crate::builder::flux_version::UnsetVariables;
use crate::error::{Error, Result};
use crate::kubernetes::object::{KUSTOMIZE_GROUP, Object, ObjectId};
use crate::render::kustomization::{Document, Rendered};
use crate::render::variables::{Collected, Variables};
use crate::secrets::{decoys, sops};

/// The objects that the controller applies.
pub(crate) struct Output {
    pub(crate) objects: Vec<Object>,
    /// For each object that contains variables from Secrets: the same object, built with decoys in
    /// place of the secret values.
    pub(crate) decoys: Vec<Option<Value>>,
    /// The names of the variables that the objects use.
    pub(crate) used_variables: BTreeSet<String>,
    /// ConfigMaps and Secrets whose variables are missing.
    pub(crate) unknown_objects: Vec<Error>,
}

/// Processes the output of `kustomize build` as the Kustomization's `spec` says. Calls
/// `collect_variables` only if an object needs them: otherwise a missing ConfigMap is not an error.
pub(crate) fn process(
    rendered: &Rendered,
    spec: &Value,
    mut unset: UnsetVariables,
    collect_variables: impl FnOnce() -> Result<Collected>,
) -> Result<Output> {
    let documents = &rendered.documents;
    // `None` for the objects that are still as kustomize rendered them.
    let mut changed: Vec<Option<Object>> = vec![None; documents.len()];
    let mut decoys: Vec<Option<Value>> = vec![None; documents.len()];
    let mut identities: Vec<Identity> = documents
        .iter()
        .map(|document| identity(&document.object))
        .collect();
    let mut collect_variables = Some(collect_variables);
    let Collected {
        mut variables,
        mut unknown_objects,
    } = Collected::default();
    let mut used_variables: BTreeSet<String> = BTreeSet::new();
    for (position, document) in documents.iter().enumerate() {
        let object = &document.object;
        if object.name().is_empty() || object.kind().is_empty() || object.api_version().is_empty() {
            return Err(Error::NotAnObject(
                document.text.lines().take(3).collect::<Vec<_>>().join(" "),
            ));
        }
        let masked = mask_encrypted(document, spec);
        let text = masked.as_ref().map_or(&document.text, |(_, text)| text);
        if let Some((object, _)) = &masked {
            identities[position] = identity(object);
            changed[position] = Some(object.clone());
        }
        let object = changed[position].as_ref().unwrap_or(object);
        if is_substitution_disabled(object) {
            continue;
        }
        if let Some(collect) = collect_variables.take() {
            Collected {
                variables,
                unknown_objects,
            } = collect()?;
            if !unknown_objects.is_empty() {
                unset = UnsetVariables::BecomePlaceholders;
            }
        }
        if variables.is_empty()
            && unknown_objects.is_empty()
            && spec["postBuild"]["substituteStrategy"] != "Always"
        {
            continue;
        }
        let id = object.id();
        let value = substitute(&id, text, &object.0, &variables, unset)?;
        if text.contains('$') {
            let names = envsubst::variable_names(text);
            if names
                .iter()
                .any(|name| variables.get(name).is_some_and(|variable| variable.secret))
            {
                decoys[position] = Some(decoy(&id, text, &value, &variables, unset));
            }
            used_variables.extend(names);
        }
        identities[position] = identity(changed[position].insert(Object(value)));
        let own = &identities[position];
        let is_twice = identities.iter().filter(|other| *other == own).count() > 1;
        if is_twice && unknown_objects.is_empty() {
            return Err(Error::Twice {
                object: Box::new(id),
            });
        }
    }
    for object in &mut unknown_objects {
        if let Error::UnknownVariables {
            variables: names, ..
        } = object
        {
            names.extend(
                used_variables
                    .iter()
                    .filter(|name| !variables.contains_key(*name))
                    .cloned(),
            );
        }
    }
    let objects = changed.into_iter().zip(documents.iter());
    let objects = objects
        .map(|(changed, document)| changed.unwrap_or_else(|| document.object.clone()))
        .collect();
    let (objects, decoys) = finish(objects, decoys, spec)?;
    Ok(Output {
        objects,
        decoys,
        used_variables,
        unknown_objects,
    })
}

/// Returns the object of a document, with placeholders for encrypted values.
pub(crate) fn decrypted(document: &Document, spec: &Value) -> Object {
    mask_encrypted(document, spec).map_or_else(|| document.object.clone(), |(object, _)| object)
}

/// Returns an object with placeholders for encrypted values, and its text. Returns `None` if
/// nothing is encrypted.
fn mask_encrypted(document: &Document, spec: &Value) -> Option<(Object, String)> {
    let object = &document.object;
    if spec["decryption"]["provider"] != "sops"
        || !sops::may_be_encrypted(&object.0)
        || is_decryption_disabled(object)
    {
        return None;
    }
    let mut masked = object.0.clone();
    sops::mask_object(&mut masked);
    if masked["kind"] == "Secret"
        && masked["data"].as_object().is_some_and(Map::is_empty)
        && let Some(map) = masked.as_object_mut()
    {
        map.remove("data");
    }
    (masked != object.0).then(|| {
        let text = yaml::emit(&masked);
        (Object(masked), text)
    })
}

/// Returns an object as it would be with decoys in place of values from Secrets. Returns null,
/// which marks the whole object as secret, if it cannot be built with them.
fn decoy(
    id: &ObjectId,
    text: &str,
    value: &Value,
    variables: &Variables,
    unset: UnsetVariables,
) -> Value {
    let with = |replace: fn(&str) -> String| {
        let mut variables = variables.clone();
        for variable in variables.values_mut().filter(|variable| variable.secret) {
            variable.value = replace(&variable.value);
        }
        substitute(id, text, value, &variables, unset)
    };
    // A substitution function can return the same for the secret and for its decoy, such as
    // `${X:0:0}`. A second decoy, which has another length, start and end, finds most of these.
    let wrapped = |text: &str| format!("zqzq{text}qzqz");
    match (with(decoys::for_text), with(wrapped)) {
        (Ok(decoy), Ok(wrapped)) => decoys::combine(value, decoy, &wrapped),
        _ => Value::Null,
    }
}

pub(crate) fn is_decryption_disabled(object: &Object) -> bool {
    object
        .annotation("kustomize.toolkit.fluxcd.io/decrypt")
        .is_some_and(|value| value.eq_ignore_ascii_case("disabled"))
}

pub(crate) fn is_substitution_disabled(object: &Object) -> bool {
    let key = "kustomize.toolkit.fluxcd.io/substitute";
    object.label(key) == Some("disabled") || object.annotation(key) == Some("disabled")
}

fn substitute(
    id: &ObjectId,
    text: &str,
    value: &Value,
    variables: &Variables,
    unset: UnsetVariables,
) -> Result<Value> {
    for name in variables.keys() {
        let mut chars = name.chars();
        let first = chars
            .next()
            .is_some_and(|c| c.is_ascii_alphabetic() || c == '_');
        if !first || !chars.all(|c| c.is_ascii_alphanumeric() || c == '_') {
            return Err(Error::VariableName {
                object: Box::new(id.clone()),
                name: name.clone(),
            });
        }
    }
    let invalid = |source, variable| Error::Substituted {
        object: Box::new(id.clone()),
        source,
        variable,
    };
    let mut substituted = if text.contains('$') {
        let values = |name: &str| variables.get(name).map(|variable| variable.value.as_str());
        let expanded =
            envsubst::expand(text, &values, unset.value()).map_err(|source| Error::Envsubst {
                object: Box::new(id.clone()),
                source,
            })?;
        yaml::parse_one(&expanded)
            .map_err(|source| invalid(source, find_culprit(text, variables, unset)))?
            .to_json()
    } else {
        value.clone()
    };
    if !substituted.is_object() {
        return Err(invalid(
            yaml::YamlError {
                line: 1,
                message: "the result is not a mapping".to_owned(),
            },
            None,
        ));
    }
    convert_numbers(&mut substituted);
    Ok(substituted)
}

/// Returns the variable without whose value the text is valid.
fn find_culprit(text: &str, variables: &Variables, unset: UnsetVariables) -> Option<String> {
    let is_valid_without = |name: &String| {
        let values = |other: &str| match variables.get(other) {
            Some(_) if other == name => Some("x"),
            variable => variable.map(|variable| variable.value.as_str()),
        };
        envsubst::expand(text, &values, unset.value())
            .is_ok_and(|text| yaml::parse_one(&text).is_ok())
    };
    let names = envsubst::variable_names(text);
    names
        .into_iter()
        .filter(|name| variables.contains_key(name))
        .find(is_valid_without)
}

/// Converts numbers as the controller does, which reads the substituted object back from JSON,
/// where every number is a float.
fn convert_numbers(value: &mut Value) {
    match value {
        // A float represents these exactly.
        Value::Number(number)
            if number
                .as_i64()
                .is_some_and(|integer| integer.unsigned_abs() <= 1 << 53) => {}
        Value::Number(number) => {
            if let Some(float) = number.as_f64().and_then(yaml::number_from_float) {
                *number = float;
            }
        }
        Value::Array(items) => items.iter_mut().for_each(convert_numbers),
        Value::Object(map) => map.values_mut().for_each(convert_numbers),
        _ => {}
    }
}

/// The name, namespace, kind and API version of an object.
type Identity = [String; 4];

/// Returns what kustomize compares objects by. For it, the namespace `default` equals none.
fn identity(object: &Object) -> Identity {
    let namespace = match object.namespace() {
        "default" => "",
        namespace => namespace,
    };
    [
        object.name(),
        namespace,
        object.kind(),
        object.api_version(),
    ]
    .map(str::to_owned)
}

/// Replaces lists by their items, removes kustomize's own objects, and adds common metadata.
fn finish(
    objects: Vec<Object>,
    decoys: Vec<Option<Value>>,
    spec: &Value,
) -> Result<(Vec<Object>, Vec<Option<Value>>)> {
    let mut finished = Vec::new();
    for (object, decoy) in objects.into_iter().zip(decoys) {
        if let Some(items) = object.0["items"]
            .as_array()
            .filter(|_| object.kind().ends_with("List"))
        {
            let decoy_of =
                |position: usize| decoy.as_ref().map(|decoy| decoy["items"][position].clone());
            finished.extend(
                items
                    .iter()
                    .enumerate()
                    .map(|(position, item)| (Object(item.clone()), decoy_of(position))),
            );
        } else if !object.is(KUSTOMIZE_GROUP, "Kustomization") && !object.name().is_empty() {
            finished.push((object, decoy));
        }
    }
    for (object, _) in &mut finished {
        let encrypted = object.kind() == "Secret"
            && object.api_version() == "v1"
            && !object.0["sops"].is_null();
        if encrypted && !is_decryption_disabled(object) {
            return Err(Error::Encrypted(Box::new(object.id())));
        }
        if spec["commonMetadata"].is_object() {
            object.set_common_metadata(&spec["commonMetadata"]);
        }
    }
    Ok(finished.into_iter().unzip())
}
