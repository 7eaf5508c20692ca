//! The inputs of a ResourceSet. They come from the ResourceSet itself and from
//! ResourceSetInputProviders.

use std::collections::BTreeMap;

use inferadb_go_compat::labels::selects;
use inferadb_go_compat::template::{Value, adler32};
use serde_json::Value as Json;

use crate::error::{Error, Result};
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, Object};

/// The limit of Flux Operator.
const MAX_PERMUTATIONS: usize = 10_000;

/// The ResourceSetInputProviders of a cluster, by namespace and name.
pub(crate) type Providers = BTreeMap<(String, String), Object>;

/// Which providers of a ResourceSet are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MissingProviders {
    None,
    /// It selects providers by label, so more may be found.
    Selected,
    Named,
}

/// Returns which providers of a ResourceSet are missing.
pub(crate) fn missing_providers(set: &Object, providers: &Providers) -> MissingProviders {
    let references = || set.0["spec"]["inputsFrom"].as_array().into_iter().flatten();
    let is_missing = |reference: &Json| {
        reference["name"]
            .as_str()
            .is_some_and(|name| find(set, providers, name).is_none())
    };
    if references().any(is_missing) {
        MissingProviders::Named
    } else if references().any(|reference| reference["selector"].is_object()) {
        MissingProviders::Selected
    } else {
        MissingProviders::None
    }
}

fn find<'p>(set: &Object, providers: &'p Providers, name: &str) -> Option<&'p Object> {
    providers.get(&(set.namespace().to_owned(), name.to_owned()))
}

/// Returns the sets of inputs, each of which is a map.
pub(super) fn combine(set: &Object, providers: &Providers) -> Result<Vec<Value>> {
    let spec = &set.0["spec"];
    let mut selected: BTreeMap<&str, &Object> = BTreeMap::new();
    for reference in spec["inputsFrom"].as_array().into_iter().flatten() {
        let Some(name) = reference["name"].as_str().filter(|name| !name.is_empty()) else {
            let matches = |labels: &Json| selects(&reference["selector"], labels);
            if matches(&Json::Null).is_none() {
                return Err(Error::ResourceSet(
                    "a selector in `inputsFrom` is invalid. Use `In` or `NotIn` with values, or \
                     `Exists` or `DoesNotExist` without values."
                        .to_owned(),
                ));
            }
            let own = providers
                .values()
                .filter(|provider| provider.namespace() == set.namespace());
            selected.extend(
                own.filter(|one| matches(&one.0["metadata"]["labels"]) == Some(true))
                    .map(|one| (one.name(), one)),
            );
            continue;
        };
        let Some(provider) = find(set, providers, name) else {
            return Err(Error::ResourceSet(format!(
                "ResourceSetInputProvider `{}/{name}` does not exist. Correct `inputsFrom`. If \
                 the object is created outside this repository, pass its manifest with `--vars \
                 FILE`.",
                set.namespace()
            )));
        };
        selected.insert(provider.name(), provider);
    }
    let own = spec["inputs"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|inputs| with_provider(Value::from_json(inputs), set))
        .collect();
    let mut sources: Vec<(&str, Vec<Value>)> = vec![(set.name(), own)];
    for provider in selected.into_values() {
        sources.push((provider.name(), exported_inputs(provider)?));
    }
    match spec["inputStrategy"]["name"].as_str().unwrap_or("Flatten") {
        "Permute" => permute(
            sources,
            spec["inputStrategy"]["includeEmptyProviders"] == true,
        ),
        _ => Ok(sources.into_iter().flat_map(|(_, inputs)| inputs).collect()),
    }
}

/// Returns the inputs that a provider exports.
fn exported_inputs(provider: &Object) -> Result<Vec<Value>> {
    let spec = &provider.0["spec"];
    let title = format!(
        "ResourceSetInputProvider `{}/{}`",
        provider.namespace(),
        provider.name()
    );
    if let Some(exported) = provider.0["status"]["exportedInputs"].as_array() {
        return Ok(exported
            .iter()
            .map(|inputs| with_provider(Value::from_json(inputs), provider))
            .collect());
    }
    if spec["type"] != "Static" {
        let kind = spec["type"].as_str().unwrap_or_default();
        return Err(Error::NotRendered(format!(
            "its inputs come from {title} of the type {kind}, and `flux inferadb` downloads \
             nothing. Use `--vars` to pass the provider, including its `status.exportedInputs`."
        )));
    }
    let Value::Map(defaults) = Value::from_json(&spec["defaultValues"]) else {
        return Ok(vec![with_provider(
            Value::map([("id".to_owned(), unknown_id(&title))]),
            provider,
        )]);
    };
    let mut inputs = defaults.as_ref().clone();
    inputs.insert("id".to_owned(), unknown_id(&title));
    Ok(vec![with_provider(Value::map(inputs), provider)])
}

/// Flux Operator derives the ID from the UID of the object.
fn unknown_id(title: &str) -> Value {
    Value::Unknown(format!("the `id` of {title}"))
}

/// Adds the reference to the object that the inputs come from.
fn with_provider(inputs: Value, provider: &Object) -> Value {
    let text = |key: &str, text: &str| (key.to_owned(), Value::Text(text.to_owned()));
    let reference = Value::map([
        text("apiVersion", &format!("{FLUX_OPERATOR_GROUP}/v1")),
        text("kind", provider.kind()),
        text("name", provider.name()),
        text("namespace", provider.namespace()),
    ]);
    let Value::Map(map) = inputs else {
        return inputs;
    };
    let mut map = map.as_ref().clone();
    map.insert("provider".to_owned(), reference);
    Value::map(map)
}

/// Returns every combination of one set of inputs of each source, under the name of the source.
fn permute(sources: Vec<(&str, Vec<Value>)>, include_empty: bool) -> Result<Vec<Value>> {
    let sources: Vec<(String, Vec<Value>)> = sources
        .into_iter()
        .filter(|(_, inputs)| include_empty || !inputs.is_empty())
        .map(|(name, inputs)| (normalize(name), inputs))
        .collect();
    if sources.is_empty() {
        return Ok(Vec::new());
    }
    let count = sources.iter().try_fold(1_usize, |count, (_, inputs)| {
        count.checked_mul(inputs.len())
    });
    if count.is_none_or(|count| count > MAX_PERMUTATIONS) {
        return Err(Error::ResourceSet(format!(
            "`inputStrategy` gives more than {MAX_PERMUTATIONS} permutations"
        )));
    }
    let mut permutations: Vec<Vec<(&str, usize, &Value)>> = vec![Vec::new()];
    for (name, inputs) in &sources {
        let extend = |permutation: Vec<_>| {
            inputs.iter().enumerate().map(move |(index, inputs)| {
                let mut permutation = permutation.clone();
                permutation.push((name.as_str(), index, inputs));
                permutation
            })
        };
        permutations = permutations.into_iter().flat_map(extend).collect();
    }
    let to_inputs = |permutation: Vec<(&str, usize, &Value)>| {
        let id: Vec<String> = permutation
            .iter()
            .map(|(name, index, _)| format!("{name}={index}"))
            .collect();
        let parts = permutation
            .into_iter()
            .map(|(name, _, inputs)| (name.to_owned(), inputs.clone()));
        let id = (
            "id".to_owned(),
            Value::Text(adler32(&id.join("/")).to_string()),
        );
        Value::map(parts.chain([id]))
    };
    Ok(permutations.into_iter().map(to_inputs).collect())
}

/// Converts the name of a source to a key that templates can use.
fn normalize(name: &str) -> String {
    let words = name
        .split(|letter: char| !letter.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    words
        .map(str::to_ascii_lowercase)
        .collect::<Vec<_>>()
        .join("_")
}
