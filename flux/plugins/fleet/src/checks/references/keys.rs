//! Rule `key`. It only judges Secrets and ConfigMaps whose keys the repository lists.

use std::collections::{BTreeSet, HashMap};

use inferadb_go_compat::field_path::{PathSegment, value_at};
use serde_json::Value;

use super::collect::{Reference, collect};
use crate::builder::{Cluster, is_reconciled};
use crate::checks::{Checker, Violation, local_subjects};
use crate::kubernetes::created_objects::external_secret_target;
use crate::kubernetes::object::Object;
use crate::secrets::placeholder::PLACEHOLDER;

/// Parts of the labels and annotations that make a controller add keys to an object.
const FILLED_BY_CONTROLLER: [&str; 8] = [
    "copyFrom",
    "generat",
    "inject",
    "reflects",
    "replicate-from",
    "service-account",
    "/ssa",
    "webhook",
];

/// By kind, namespace and name. `None` if something may add other keys.
type KnownKeys<'c> = HashMap<[&'c str; 3], Option<BTreeSet<&'c str>>>;

pub(in crate::checks) fn find_missing_keys<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let known = known_keys(cluster);
        let is_rendered = |object: &Object| {
            let mut releases = cluster.releases.iter();
            object.is_helm_release()
                && releases.any(|release| !release.is_skipped() && release.object == *object)
        };
        // For a rendered release, the rule `build` reports the same.
        for subject in local_subjects(cluster).filter(|subject| !is_rendered(subject.object)) {
            for reference in collect(subject.object) {
                let Reference {
                    kind,
                    namespace,
                    name,
                    ..
                } = &reference;
                let id = [kind.as_str(), namespace.as_str(), name.as_str()];
                let Some(Some(keys)) = known.get(&id) else {
                    continue;
                };
                for (key, path) in read_keys(subject.object, &reference) {
                    if !keys.contains(key) && !key.contains(PLACEHOLDER) {
                        let message = format!(
                            "{kind} `{namespace}/{name}` has no key `{key}`. Correct the key, or \
                             add it to the {kind}."
                        );
                        violations.push(checker.violation(subject, &path, message));
                    }
                }
            }
        }
    }
    violations
}

/// Returns the keys that a reference reads, each with its field.
fn read_keys<'o>(object: &'o Object, reference: &Reference) -> Vec<(&'o str, Vec<PathSegment>)> {
    let Some((_, parent)) = reference.path.split_last() else {
        return Vec::new();
    };
    let value = value_at(&object.0, parent);
    let key = |name: &str| PathSegment::Key(name.to_owned());
    if parent.get(1) == Some(&key("valuesFrom")) {
        let file = value["valuesKey"].as_str().filter(|file| !file.is_empty());
        return vec![(file.unwrap_or("values.yaml"), reference.path.clone())];
    }
    let own = value["key"].as_str();
    let own = own.map(|name| (name, [parent, &[key("key")]].concat()));
    let items = value["items"].as_array().into_iter().flatten().enumerate();
    let items = items.filter_map(|(index, item)| {
        let field = [key("items"), PathSegment::Index(index), key("key")];
        Some((item["key"].as_str()?, [parent, &field].concat()))
    });
    own.into_iter().chain(items).collect()
}

fn known_keys(cluster: &Cluster) -> KnownKeys<'_> {
    let mut known = KnownKeys::new();
    for subject in local_subjects(cluster) {
        let object = subject.object;
        let (kind, name, keys) = match (object.kind(), object.group()) {
            (kind @ ("Secret" | "ConfigMap"), "") => {
                // A chart can add keys with `lookup` or in a hook.
                let is_final = !subject.applier.is_release()
                    && !cluster
                        .config
                        .is_created(kind, object.namespace(), object.name());
                (kind, object.name(), own_keys(object).filter(|_| is_final))
            }
            ("ExternalSecret", "external-secrets.io") => {
                let spec = &object.0["spec"];
                let name = spec["target"]["name"].as_str().unwrap_or(object.name());
                let creates = external_secret_target(spec, name).is_some();
                ("Secret", name, external_keys(spec).filter(|_| creates))
            }
            ("SealedSecret", "bitnami.com") => {
                let spec = &object.0["spec"];
                let keys = keys_of(&spec["encryptedData"]);
                let keys = keys.chain(keys_of(&spec["template"]["data"]));
                ("Secret", object.name(), Some(keys.collect()))
            }
            _ => continue,
        };
        known
            .entry([kind, object.namespace(), name])
            .and_modify(|keys| *keys = None)
            .or_insert(keys.filter(|keys| !keys.is_empty()));
    }
    known
}

fn own_keys(object: &Object) -> Option<BTreeSet<&str>> {
    let metadata = &object.0["metadata"];
    let is_filled = keys_of(&metadata["annotations"])
        .chain(keys_of(&metadata["labels"]))
        .any(|key| FILLED_BY_CONTROLLER.iter().any(|part| key.contains(part)));
    let fields = ["data", "stringData", "binaryData"].into_iter();
    let keys = fields.flat_map(|field| keys_of(&object.0[field]));
    (is_reconciled(object) && !is_filled).then(|| keys.collect())
}

fn external_keys(spec: &Value) -> Option<BTreeSet<&str>> {
    let template = &spec["target"]["template"];
    let mut keys: BTreeSet<&str> = keys_of(&template["data"]).collect();
    if keys.is_empty() || template["mergePolicy"] == "Merge" {
        let data = spec["data"].as_array().into_iter().flatten();
        keys.extend(data.filter_map(|item| item["secretKey"].as_str()));
        if !spec["dataFrom"][0].is_null() {
            return None;
        }
    }
    template["templateFrom"][0].is_null().then_some(keys)
}

fn keys_of(map: &Value) -> impl Iterator<Item = &str> {
    let entries = map.as_object().into_iter().flatten();
    entries.map(|(key, _)| key.as_str())
}
