//! Rule `patch`. Kustomize ignores a patch whose `target` matches nothing.
//!
//! A target is compared with each object as it is built, and as it is in its file. In doubt, it
//! matches. A patch that several builds share only has to match in one of them.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use inferadb_go_compat::field_path::parse_path;
use inferadb_go_compat::re2;
use inferadb_go_compat::yaml::Node;
use serde_json::Value;

use super::{Checker, Violation};
use crate::builder::{Applier, Cluster};
use crate::kubernetes::object::Object;
use crate::render::kustomization::is_kustomization_file;
use crate::repository::location::Location;
use crate::secrets::placeholder::PLACEHOLDER;

/// A patch in one build.
struct Use<'c> {
    cluster: &'c Cluster,
    applier: &'c Applier,
    patch: Value,
    place: Place,
}

enum Place {
    /// A path in the applier.
    Spec(String),
    File(Location),
}

pub(super) fn find_unmatched<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut uses: BTreeMap<String, Vec<Use<'c>>> = BTreeMap::new();
    let mut in_files = HashMap::new();
    for cluster in checker.context.clusters {
        for applier in cluster.appliers() {
            let mut patches = in_spec(applier);
            for file in applier
                .files
                .iter()
                .filter(|file| is_kustomization_file(file))
            {
                let own = in_files
                    .entry(file)
                    .or_insert_with(|| in_file(checker, file));
                patches.extend(
                    own.iter()
                        .map(|(patch, at)| (patch.clone(), Place::File(at.clone()))),
                );
            }
            for (patch, place) in patches
                .into_iter()
                .filter(|(patch, _)| patch["target"].is_object())
            {
                // Equal items of two files can name different files of patches.
                let key = match &place {
                    Place::Spec(_) => patch.to_string(),
                    Place::File(Location { file, line }) => format!("{file}:{line}"),
                };
                uses.entry(key).or_default().push(Use {
                    cluster,
                    applier,
                    patch,
                    place,
                });
            }
        }
    }
    let unmatched = uses.into_values().filter(|uses| {
        !uses.iter().any(Use::may_match_result) && !uses.iter().any(|one| one.matches_file(checker))
    });
    unmatched.flatten().map(|one| one.report(checker)).collect()
}

fn in_spec(applier: &Applier) -> Vec<(Value, Place)> {
    let items = |list: &Value| {
        list.as_array()
            .cloned()
            .unwrap_or_default()
            .into_iter()
            .enumerate()
    };
    let mut lists = vec![("spec.patches".to_owned(), applier.spec()["patches"].clone())];
    for (index, renderer) in items(&applier.spec()["postRenderers"]) {
        let path = format!("spec.postRenderers.{index}.kustomize.patches");
        lists.push((path, renderer["kustomize"]["patches"].clone()));
    }
    let mut patches = Vec::new();
    for (path, list) in lists {
        let place = |index| Place::Spec(format!("{path}.{index}.target"));
        patches.extend(items(&list).map(|(index, patch)| (patch, place(index))));
    }
    patches
}

fn in_file(checker: &Checker<'_>, file: &str) -> Vec<(Value, Location)> {
    let documents = checker.locator.documents(file);
    let lists = ["patches", "patchesJson6902"].into_iter();
    let lists = lists.filter_map(|field| documents.first()?.at(&[field]));
    let located = |patch: &Node| {
        let line = patch.entry("target").map_or(patch.line, |entry| entry.line);
        let file = file.to_owned();
        (patch.to_json(), Location { file, line })
    };
    lists.flat_map(Node::items).map(located).collect()
}

impl<'c> Use<'c> {
    fn may_match_result(&self) -> bool {
        let target = self.patch["target"].to_string();
        let text = self.patch["patch"].as_str().unwrap_or_default();
        // The object is then missing from the result, and a chart or download has no files here.
        let hides_object = text.contains("$patch") || text.contains("/metadata/name");
        !self.applier.is_complete()
            || target.contains(PLACEHOLDER)
            || target.contains("${")
            || (hides_object && self.applier.files.is_empty())
            || self
                .applier
                .objects()
                .iter()
                .any(|object| self.selects(object))
    }

    fn matches_file(&self, checker: &Checker<'_>) -> bool {
        let patches = checker.locator.patch_files(self.applier);
        let mut files = self
            .applier
            .files
            .iter()
            .filter(|file| !patches.contains(*file));
        files.any(|file| {
            let documents = checker.locator.documents(file);
            let mut objects = documents.iter().map(|node| Object(node.to_json()));
            objects.any(|object| !object.name().is_empty() && self.selects(&object))
        })
    }

    fn selects(&self, object: &Object) -> bool {
        let target = &self.patch["target"];
        let is = |field: &str, value: &str| match target[field].as_str() {
            None | Some("") => true,
            Some(pattern) if pattern == value => true,
            Some(pattern) if pattern.chars().all(|c| c.is_alphanumeric() || c == '-') => false,
            Some(pattern) => re2::matches(&format!("^(?:{pattern})$"), value).unwrap_or(true),
        };
        let name = object.name();
        // Generators append a hash to the name, which may also get a prefix and a suffix.
        let is_generated = matches!(object.kind(), "ConfigMap" | "Secret")
            && name.rsplit_once('-').is_some_and(|(start, hash)| {
                let wanted = target["name"].as_str().unwrap_or_default();
                hash.len() == 10 && (is("name", start) || start.contains(wanted))
            });
        let namespace = object.namespace();
        is("kind", object.kind())
            && is("group", object.group())
            && is(
                "version",
                object.api_version().rsplit('/').next().unwrap_or_default(),
            )
            && (is("name", name) || is_generated || name.contains(PLACEHOLDER))
            && (is("namespace", namespace) || namespace.is_empty())
            && self.may_select("labelSelector", &object.0["metadata"]["labels"])
            && self.may_select("annotationSelector", &object.0["metadata"]["annotations"])
    }

    /// Evaluates only the terms `KEY=VALUE`, and not those whose key the patch may change.
    fn may_select(&self, field: &str, values: &Value) -> bool {
        let selector = self.patch["target"][field].as_str().unwrap_or_default();
        let text = self.patch["patch"].as_str().unwrap_or_default();
        let mut terms = selector.split(',').filter_map(|term| term.split_once('='));
        terms.all(|(key, value)| {
            let (key, value) = (key.trim(), value.trim_start_matches('=').trim());
            let last = key.rsplit('/').next().unwrap_or(key);
            key.ends_with('!') || text.contains(last) || values[key] == value
        })
    }

    fn report(self, checker: &Checker<'c>) -> Violation<'c> {
        let has_object = |other: &&Applier| other.objects().iter().any(|one| self.selects(one));
        let others = self.cluster.appliers().filter(has_object);
        let others: BTreeSet<String> = others.map(Applier::title).collect();
        let advice = match others.first() {
            Some(other) => format!("The object is in {other}. Move the patch there."),
            None => "Correct `target`, or remove the patch.".to_owned(),
        };
        let target = ["kind", "name", "labelSelector"].into_iter();
        let target: Vec<&str> = target
            .filter_map(|field| self.patch["target"][field].as_str())
            .collect();
        let message = format!(
            "the patch for `{}` matches nothing. {advice}",
            target.join(" ")
        );
        let location = match self.place {
            Place::File(location) => location,
            Place::Spec(path) => {
                checker
                    .locator
                    .locate_applier(self.cluster, self.applier, &parse_path(&path))
            }
        };
        Violation {
            is_warning: true,
            ..Violation::of_applier(self.cluster, self.applier, location, message)
        }
    }
}
