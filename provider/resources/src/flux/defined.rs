//! An object of a cluster's folder, reduced to what makes it the same object for Flux.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use talos::yaml::{self, Node, Value};

use super::object::ROOT;

/// The fields of `spec` that make Flux replace all that a Kustomization or a HelmRelease has applied.
const IDENTITY: [&str; 8] = [
    "path",
    "sourceRef/name",
    "targetNamespace",
    "namePrefix",
    "nameSuffix",
    "releaseName",
    "storageNamespace",
    "chart/spec/chart",
];

/// The kinds whose names get no prefix or suffix from kustomize.
const KEEP_THEIR_NAMES: [&str; 3] = ["APIService", "CustomResourceDefinition", "Namespace"];

/// An object in the folder. If a field differs, Flux takes it for another object.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Defined {
    /// Empty for a remote base, which can have objects of any kind.
    pub(super) kind: String,
    pub(super) namespace: Option<String>,
    pub(super) name: String,
    /// Its fields of [`IDENTITY`].
    pub(super) spec: BTreeMap<String, String>,
    /// A digest of the patches that may rename it, remove it, or change those fields.
    pub(super) patches: Option<String>,
}

/// Returns a path without `.`, `..` and empty parts. It never leaves the repository.
pub(super) fn normal(path: &str) -> String {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

/// Returns the scalar at a path such as `metadata/name`.
pub(super) fn text<'a>(node: &'a Node, path: &str) -> Option<&'a str> {
    let found = path.split('/').try_fold(node, |node, key| node.get(key));
    found?.scalar()
}

/// Returns the items of the list at a key.
pub(super) fn items<'a>(node: &'a Node, key: &str) -> &'a [Node] {
    match node.get(key).map(|list| &list.value) {
        Some(Value::List(items)) => items,
        _ => &[],
    }
}

/// Returns all scalars in a node, without the keys.
pub(super) fn scalars(node: &Node) -> Vec<&str> {
    match &node.value {
        Value::Scalar(scalar) => vec![scalar.text.as_str()],
        Value::List(items) => items.iter().flat_map(scalars).collect(),
        Value::Map(entries) => (entries.iter().flat_map(|entry| scalars(&entry.value))).collect(),
    }
}

/// Returns the fields of [`IDENTITY`] that a `spec` has.
pub(super) fn identity<'a>(field: impl Fn(&str) -> Option<&'a str>) -> BTreeMap<String, String> {
    let entry = |key: &&str| Some(((*key).to_owned(), normal(field(key)?)));
    IDENTITY.iter().filter_map(entry).collect()
}

/// Returns an identity, and a copy for each component of a Flux Kustomization, so that removing a
/// component counts, and adding one does not. Only the user's own source counts: any new version of
/// another can remove objects unseen.
pub(super) fn with_components<'a>(
    identity: BTreeMap<String, String>,
    components: impl Iterator<Item = &'a str>,
) -> Vec<BTreeMap<String, String>> {
    let is_own = (identity.get("sourceRef/name")).is_some_and(|source| source == ROOT);
    let with_component = |component: &str| {
        let mut copy = identity.clone();
        copy.insert("components".to_owned(), normal(component));
        copy
    };
    let mut all: Vec<_> = components.filter(|_| is_own).map(with_component).collect();
    all.push(identity);
    all
}

fn identity_of(object: &Node) -> BTreeMap<String, String> {
    identity(|key| text(object.get("spec")?, key))
}

/// Returns the parts of a patch that can make its target another object, or delete it.
fn replacing_parts(patch: &Node) -> Vec<String> {
    let Value::List(operations) = &patch.value else {
        let directive = text(patch, "$patch").map(str::to_owned);
        let fields = identity_of(patch).into_iter();
        let fields = fields.map(|(key, value)| format!("{key}={value}"));
        return directive.into_iter().chain(fields).collect();
    };
    let fields = IDENTITY.iter().map(|key| format!("/spec/{key}/"));
    let names = ["/metadata/name/", "/metadata/namespace/"].map(str::to_owned);
    let guarded: Vec<String> = fields.chain(names).collect();
    let replaces = |operation: &&Node| {
        let path = format!("{}/", text(operation, "path").unwrap_or_default());
        guarded.iter().any(|field| field.starts_with(&path))
    };
    let operations = operations.iter().filter(replaces);
    (operations.map(|operation| scalars(operation).join(" "))).collect()
}

impl Defined {
    /// Returns the entries for a document: none if it is no object, and several for components.
    pub(super) fn of(object: &Node) -> Vec<Self> {
        let (Some(kind), Some(name)) = (text(object, "kind"), text(object, "metadata/name")) else {
            // A `List` has no name.
            return items(object, "items").iter().flat_map(Self::of).collect();
        };
        let mut defined = Self {
            kind: kind.to_owned(),
            namespace: text(object, "metadata/namespace").map(str::to_owned),
            name: name.to_owned(),
            spec: identity_of(object),
            patches: None,
        };
        let Some(spec) = object.get("spec").filter(|_| kind == "Kustomization") else {
            return vec![defined];
        };
        for entry in items(spec, "patches") {
            let patch = text(entry, "patch").unwrap_or_default();
            for patch in yaml::parse(patch).unwrap_or_default() {
                defined.mark(&replacing_parts(&patch));
            }
        }
        let components = items(spec, "components").iter().filter_map(Node::scalar);
        let specs = with_components(defined.spec.clone(), components).into_iter();
        let entry = |spec| Self {
            spec,
            ..defined.clone()
        };
        specs.map(entry).collect()
    }

    /// Returns one entry for all objects of a remote base, in any of its versions.
    pub(super) fn remote(url: &str) -> Self {
        let (name, _version) = url.split_once('?').unwrap_or((url, ""));
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// Returns whether a variable can make it another object. A component may select a role.
    pub(super) fn has_variable_identity(&self) -> bool {
        let spec = self.spec.iter().filter(|(key, _)| *key != "components");
        let mut texts = spec.map(|(_, value)| value).chain(&self.namespace);
        self.name.contains("${") || texts.any(|text| text.contains("${"))
    }

    /// Applies the namespace, the prefix and the suffix of a kustomization.
    pub(super) fn rename(&mut self, kustomization: &Node) {
        let field = |key| text(kustomization, key).filter(|value| !value.is_empty());
        if let Some(namespace) = field("namespace") {
            match self.kind.as_str() {
                "Namespace" => namespace.clone_into(&mut self.name),
                _ => self.namespace = Some(namespace.to_owned()),
            }
        }
        if !KEEP_THEIR_NAMES.contains(&self.kind.as_str()) {
            let [prefix, suffix] = ["namePrefix", "nameSuffix"].map(|key| field(key).unwrap_or(""));
            self.name = format!("{prefix}{}{suffix}", self.name);
        }
    }

    /// Records a patch on each object that it may select, and may replace.
    pub(super) fn patch(objects: &mut [Self], target: Option<&Node>, patch: &Node) {
        let parts = replacing_parts(patch);
        if parts.is_empty() {
            return;
        }
        let (kind, name) = match target {
            Some(target) => (text(target, "kind"), text(target, "name")),
            None => (text(patch, "kind"), text(patch, "metadata/name")),
        };
        // A target's fields are regular expressions, and also match a name without its prefix.
        let may_match = |pattern: Option<&str>, value: &str| {
            let is_plain = |letter: char| letter.is_ascii_alphanumeric() || letter == '-';
            pattern.is_none_or(|pattern| value.contains(pattern) || !pattern.chars().all(is_plain))
        };
        for object in objects {
            if object.kind.is_empty()
                || may_match(kind, &object.kind) && may_match(name, &object.name)
            {
                object.mark(&parts);
            }
        }
    }

    /// Adds texts to the digest in `patches`.
    pub(super) fn mark(&mut self, parts: &[String]) {
        if !parts.is_empty() {
            let text = self.patches.take().unwrap_or_default() + &parts.join("\n");
            self.patches = Some(hex::encode(&Sha256::digest(text)[..8]));
        }
    }
}
