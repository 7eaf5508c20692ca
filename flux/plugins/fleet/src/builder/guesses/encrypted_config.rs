//! A ConfigMap or Secret in `substituteFrom` whose kind or name SOPS has encrypted too. Its keys are
//! still readable.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::{Assumption, Guess, missing_variable};
use crate::builder::{Applier, Cluster};
use crate::error::Error;
use crate::kubernetes::object::Object;
use crate::render::variables;
use crate::repository::tree::Tree;
use crate::secrets::sops;

/// The kind, namespace and name of an object.
type Id<'c> = [&'c str; 3];

pub(super) fn guess(cluster: &Cluster, tree: &Tree) -> Option<Guess> {
    missing_objects(cluster)
        .into_iter()
        .find_map(|(id, needed)| {
            let objects = cluster.appliers().flat_map(|applier| {
                applier
                    .objects()
                    .iter()
                    .map(move |object| (applier, object))
            });
            let (_, applier, object) = objects
                .filter(|(_, object)| may_be(object, id))
                .map(|(applier, object)| {
                    let values = values(object);
                    let shared = needed.iter().filter(|name| values.contains_key(**name));
                    (shared.count(), applier, object)
                })
                .filter(|(shared, ..)| *shared > 0)
                .max_by_key(|(shared, ..)| *shared)?;
            let file = find_file(tree, applier, object);
            Some(assume(id, &needed, &values(object), file))
        })
}

/// Returns the objects in `substituteFrom` that the cluster lacks, each with the variables that
/// nothing else defines.
fn missing_objects(cluster: &Cluster) -> BTreeMap<Id<'_>, BTreeSet<&str>> {
    let mut missing: BTreeMap<Id<'_>, BTreeSet<&str>> = BTreeMap::new();
    for applier in cluster.appliers() {
        let namespace = applier.object.namespace();
        for variables::Reference { kind, name, .. } in variables::references(applier.spec()) {
            if cluster.config.data(kind, namespace, name).is_some()
                || cluster.config.is_created(kind, namespace, name)
            {
                continue;
            }
            let needed = missing.entry([kind, namespace, name]).or_default();
            needed.extend(missing_variable(applier));
            for gap in applier.gaps() {
                if let Error::UnknownVariables { variables, .. } = gap {
                    needed.extend(variables.iter().map(String::as_str));
                }
            }
        }
    }
    missing
}

fn identity(object: &Object) -> Id<'_> {
    [object.kind(), object.namespace(), object.name()]
}

fn is_encrypted(text: &str) -> bool {
    text.contains(sops::PLACEHOLDER)
}

fn may_be(object: &Object, id: Id<'_>) -> bool {
    let mut parts = identity(object).into_iter().zip(id);
    parts.all(|(own, wanted)| own == wanted || is_encrypted(own))
}

fn values(object: &Object) -> Map<String, Value> {
    let fields = ["data", "stringData"].map(|field| object.0[field].as_object().cloned());
    fields.into_iter().flatten().flatten().collect()
}

/// Returns the file that has the ciphertext of an object's kind, namespace or name.
fn find_file<'a>(tree: &Tree, applier: &'a Applier, object: &Object) -> Option<&'a String> {
    let placeholder = identity(object)
        .into_iter()
        .find(|part| is_encrypted(part))?;
    applier.files.iter().find(|file| {
        let bytes = tree.bytes(file).unwrap_or_default();
        let masked = sops::mask_file(&bytes, sops::Format::from_path(file)).unwrap_or_default();
        String::from_utf8_lossy(&masked).contains(placeholder)
    })
}

fn assume(
    [kind, namespace, name]: Id<'_>,
    needed: &BTreeSet<&str>,
    values: &Map<String, Value>,
    file: Option<&String>,
) -> Guess {
    let file = file.map_or_else(|| "an object".to_owned(), |file| format!("`{file}`"));
    let lacking = needed.iter().filter(|name| !values.contains_key(**name));
    let lacking = match lacking.copied().collect::<Vec<_>>().join("`, `") {
        names if names.is_empty() => names,
        names => format!(" Not among its keys: `{names}`."),
    };
    let field = if kind == "Secret" {
        "stringData"
    } else {
        "data"
    };
    let metadata = json!({"name": name, "namespace": namespace});
    let object = json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, field: values});
    Guess {
        assumption: Assumption::Config(Object(object)),
        message: format!(
            "{kind} `{namespace}/{name}` is assumed to be {file}, whose kind or name is \
             encrypted.{lacking} To keep them readable, encrypt it with `--encrypted-regex \
             '^(data|stringData)$'`."
        ),
    }
}
