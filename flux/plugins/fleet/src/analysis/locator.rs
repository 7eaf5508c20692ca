//! Finds the line of the repository that an object or a build error comes from. `kustomize build`
//! does not report it, so the files that went into a build are searched for a manifest of the same
//! kind and a matching name.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use inferadb_go_compat::envsubst::EnvsubstError;
use inferadb_go_compat::field_path::{PathSegment, parse_path};
use inferadb_go_compat::yaml::{self, Node};

use crate::analysis::namespace_overrides::NamespaceOverrides;
use crate::builder::{Applier, Cluster};
use crate::error::Error;
use crate::kubernetes::object::{KUSTOMIZE_GROUP, Object, ObjectId};
use crate::render::kustomization::KUSTOMIZATION_FILE_NAMES;
use crate::render::variables;
use crate::repository::location::Location;
use crate::repository::tree::{Tree, join};

/// Finds objects in the files of a repository.
pub(crate) struct Locator<'t> {
    tree: &'t Tree,
    parsed: RefCell<HashMap<String, Rc<Vec<Node>>>>,
    /// By the cluster and ID of a Kustomization.
    namespaces: RefCell<HashMap<(String, String), Rc<NamespaceOverrides>>>,
}

impl<'t> Locator<'t> {
    pub(crate) fn new(tree: &'t Tree) -> Self {
        Locator {
            tree,
            parsed: RefCell::default(),
            namespaces: RefCell::default(),
        }
    }

    /// Returns the location of a field in the manifest of an applier.
    pub(crate) fn locate_applier(
        &self,
        cluster: &Cluster,
        applier: &Applier,
        path: &[PathSegment],
    ) -> Location {
        let parent = applier
            .parent
            .as_ref()
            .and_then(|id| cluster.kustomizations.iter().find(|one| one.id() == *id));
        match parent {
            Some(parent) => self.locate_object(cluster, parent, &applier.object, path),
            None => cluster.location.clone(),
        }
    }

    /// Returns the location of a field in the manifest of an object that `applier` renders.
    pub(crate) fn locate_object(
        &self,
        cluster: &Cluster,
        applier: &Applier,
        object: &Object,
        path: &[PathSegment],
    ) -> Location {
        if applier.is_resource_set() {
            let path = [template_path(applier, object), path.to_vec()].concat();
            return self.locate_applier(cluster, applier, &path);
        }
        let id = object.id();
        let overrides = self.namespace_overrides(cluster, applier);
        let patches = self.patch_files(applier);
        let mut best: Option<((bool, usize, bool), Location)> = None;
        for file in &applier.files {
            let namespaces = overrides.of(file);
            for document in self.documents(file).iter() {
                let (score, (line, has_field)) = match match_score(document, &id, &namespaces) {
                    0 => (generator_score(document, &id), (document.line, false)),
                    score => (score, line_of(document, path)),
                };
                // A patch names the object too, but only causes the fields that it has.
                let rank = (has_field || !patches.contains(file), score, has_field);
                if score > 0 && best.as_ref().is_none_or(|(best, _)| rank > *best) {
                    best = Some((
                        rank,
                        Location {
                            file: file.clone(),
                            line,
                        },
                    ));
                }
            }
        }
        match best {
            Some((_, location)) => location,
            None if applier.parent.is_some() => self.locate_applier(cluster, applier, &[]),
            None => cluster.location.clone(),
        }
    }

    /// Returns the cause of a failed build: a line of a file, an object, or a field of the
    /// Kustomization.
    pub(crate) fn locate_failure(
        &self,
        cluster: &Cluster,
        applier: &Applier,
        error: &Error,
    ) -> Location {
        if let Some((file, line)) = error.location() {
            return Location {
                file: file.to_owned(),
                line,
            };
        }
        let field = |path: &str| self.locate_applier(cluster, applier, &parse_path(path));
        let text = |object: &ObjectId, text: &str| {
            self.locate_text(applier, object, text)
                .unwrap_or_else(|| field(""))
        };
        match error {
            Error::Envsubst { object, source } => match source {
                EnvsubstError::Syntax { near, .. } => text(object, near),
                EnvsubstError::Missing(name) | EnvsubstError::Cut(name) => {
                    text(object, &format!("${{{name}"))
                }
            },
            Error::Substituted {
                object,
                variable: Some(variable),
                ..
            } => self
                .locate_variable(cluster, applier, variable)
                .unwrap_or_else(|| text(object, &format!("${{{variable}"))),
            Error::VariableName { object, name } => self
                .locate_variable(cluster, applier, name)
                .unwrap_or_else(|| text(object, "")),
            Error::Substituted { object, .. }
            | Error::Twice { object }
            | Error::Encrypted(object) => text(object, ""),
            Error::NoPath { .. } | Error::Sparse(_) | Error::Link(_) => field("spec.path"),
            Error::Absent(_) if applier.spec()["chartRef"].is_object() => field("spec.chartRef"),
            Error::Absent(_) if applier.is_release() => field("spec.chart.spec.version"),
            error if error.is_about_values_schema() => field("spec.values"),
            Error::NoSource(_) | Error::Source(_) | Error::Absent(_) | Error::Included { .. } => {
                field("spec.sourceRef.name")
            }
            Error::OtherNamespace { .. } => field("spec.sourceRef.namespace"),
            Error::NoVariables { kind, name, .. } | Error::UnknownVariables { kind, name, .. } => {
                field(&path_of_variables(applier, kind, name))
            }
            _ => field(""),
        }
    }

    /// Returns where a Kustomization's variable gets its value.
    fn locate_variable(
        &self,
        cluster: &Cluster,
        applier: &Applier,
        name: &str,
    ) -> Option<Location> {
        let key = |path: &[&str]| {
            path.iter()
                .map(|key| PathSegment::Key((*key).to_owned()))
                .collect::<Vec<_>>()
        };
        if !applier.spec()["postBuild"]["substitute"][name].is_null() {
            return Some(self.locate_applier(
                cluster,
                applier,
                &key(&["spec", "postBuild", "substitute", name]),
            ));
        }
        let references: Vec<_> = variables::references(applier.spec()).collect();
        references.iter().rev().find_map(|reference| {
            let defines = |object: &&Object| {
                let has_name = object.is("", reference.kind) && object.name() == reference.name;
                has_name
                    && object.namespace() == applier.object.namespace()
                    && !object.0["data"][name].is_null()
            };
            cluster.kustomizations.iter().find_map(|one| {
                let object = one.objects().iter().find(defines)?;
                Some(self.locate_object(cluster, one, object, &key(&["data", name])))
            })
        })
    }

    /// Returns the first line that contains `text` in the manifest of an object, or else the
    /// manifest's first line.
    fn locate_text(&self, applier: &Applier, object: &ObjectId, text: &str) -> Option<Location> {
        let mut best: Option<((bool, usize), Location)> = None;
        for file in &applier.files {
            let documents = self.documents(file);
            for (position, document) in documents.iter().enumerate() {
                let score = match_score(document, object, &BTreeSet::new());
                if score == 0 {
                    continue;
                }
                let content = self.tree.text(file).unwrap_or_default();
                let length = documents
                    .get(position + 1)
                    .map_or(usize::MAX, |next| next.line - document.line);
                let mut lines = content.lines().skip(document.line - 1).take(length);
                let offset = if text.is_empty() {
                    None
                } else {
                    lines.position(|line| line.contains(text))
                };
                let score = (offset.is_some(), score);
                if best.as_ref().is_none_or(|(best, _)| score > *best) {
                    best = Some((
                        score,
                        Location {
                            file: file.clone(),
                            line: document.line + offset.unwrap_or(0),
                        },
                    ));
                }
            }
        }
        best.map(|(_, location)| location)
    }

    /// Returns the files that the `kustomization.yaml` files of a build use as patches.
    pub(crate) fn patch_files(&self, applier: &Applier) -> BTreeSet<String> {
        let mut patches = BTreeSet::new();
        for file in &applier.files {
            let (folder, name) = file.rsplit_once('/').unwrap_or(("", file));
            if !KUSTOMIZATION_FILE_NAMES.contains(&name) {
                continue;
            }
            let documents = self.documents(file);
            let Some(document) = documents.first() else {
                continue;
            };
            for field in ["patches", "patchesStrategicMerge", "patchesJson6902"] {
                let items = document.at(&[field]).map_or(&[] as &[Node], Node::items);
                let paths = items
                    .iter()
                    .filter_map(|item| item.at(&["path"]).unwrap_or(item).text());
                patches.extend(paths.filter_map(|path| join(folder, path)));
            }
        }
        patches
    }

    fn namespace_overrides(&self, cluster: &Cluster, applier: &Applier) -> Rc<NamespaceOverrides> {
        let key = (cluster.name.clone(), applier.id());
        if let Some(overrides) = self.namespaces.borrow().get(&key) {
            return Rc::clone(overrides);
        }
        let overrides = Rc::new(NamespaceOverrides::new(&applier.files, |file| {
            self.documents(file)
        }));
        self.namespaces
            .borrow_mut()
            .insert(key, Rc::clone(&overrides));
        overrides
    }

    /// Returns the documents of a file, which are parsed once.
    pub(crate) fn documents(&self, file: &str) -> Rc<Vec<Node>> {
        if let Some(documents) = self.parsed.borrow().get(file) {
            return Rc::clone(documents);
        }
        // A file that is not YAML contains no manifest.
        let documents = self
            .tree
            .text(file)
            .ok()
            .and_then(|text| yaml::parse(&text).ok())
            .unwrap_or_default();
        let documents = Rc::new(documents);
        self.parsed
            .borrow_mut()
            .insert(file.to_owned(), Rc::clone(&documents));
        documents
    }
}

/// Returns the path of an item of `substituteFrom`.
fn path_of_variables(applier: &Applier, kind: &str, name: &str) -> String {
    let index =
        variables::references(applier.spec()).position(|one| one.kind == kind && one.name == name);
    index.map_or_else(String::new, |index| {
        format!("spec.postBuild.substituteFrom.{index}.name")
    })
}

/// Returns the path of the template in a ResourceSet that gives an object.
fn template_path(set: &Applier, object: &Object) -> Vec<PathSegment> {
    let resources = set.spec()["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .cloned()
        .map(Object);
    let score = |template: &Object| match template.name().split("<<").next().unwrap_or_default() {
        _ if !template.is(object.group(), object.kind()) => 0,
        _ if template.name() == object.name() => usize::MAX,
        start if object.name().starts_with(start) => start.len() + 1,
        _ => 0,
    };
    let best = resources
        .enumerate()
        .map(|(index, template)| (score(&template), std::cmp::Reverse(index)))
        .max();
    match best.filter(|(score, _)| *score > 0) {
        Some((_, index)) => parse_path(&format!("spec.resources.{}", index.0)),
        None => parse_path("spec.resourcesTemplate"),
    }
}

/// Rates how well a manifest matches an object, from 0 for no match. Kustomize may have added a
/// prefix or suffix to the name, and Flux may have substituted variables in it. `namespaces` are
/// those that kustomize can give it.
fn match_score(document: &Node, object: &ObjectId, namespaces: &BTreeSet<&str>) -> usize {
    let text = |path: &[&str]| document.at(path).and_then(Node::text).unwrap_or_default();
    let group = text(&["apiVersion"])
        .split_once('/')
        .map_or("", |(group, _)| group);
    if text(&["kind"]) != object.kind || group != object.group {
        return 0;
    }
    let name = text(&["metadata", "name"]);
    let namespace = text(&["metadata", "namespace"]);
    let bonus = usize::from(
        namespace == object.namespace || namespaces.contains(object.namespace.as_str()),
    );
    if name == object.name {
        return 8 + bonus;
    }
    // Kustomize gives a Namespace the name of the namespace that it sets.
    if object.kind == "Namespace" && namespaces.contains(object.name.as_str()) {
        return 7;
    }
    if !name.is_empty() && object.name.contains(name) {
        return 6 + bonus;
    }
    if name.contains("${") { 4 + bonus } else { 0 }
}

/// Rates whether a document is a kustomization.yaml that generates the object, from 0 for no.
fn generator_score(document: &Node, object: &ObjectId) -> usize {
    let field = match object.kind.as_str() {
        "ConfigMap" => "configMapGenerator",
        "Secret" => "secretGenerator",
        _ => return 0,
    };
    let api_version = document
        .at(&["apiVersion"])
        .and_then(Node::text)
        .unwrap_or(KUSTOMIZE_GROUP);
    if !api_version.starts_with(KUSTOMIZE_GROUP) {
        return 0;
    }
    let generators = document.at(&[field]).map_or(&[] as &[Node], Node::items);
    let generates = |item: &Node| {
        item.at(&["name"])
            .and_then(Node::text)
            .is_some_and(|name| object.name.contains(name))
    };
    if generators.iter().any(generates) {
        2
    } else {
        0
    }
}

/// Returns the line of a path, or of the deepest part of it that exists, and whether the document
/// has a field at that path.
fn line_of(document: &Node, path: &[PathSegment]) -> (usize, bool) {
    let mut node = document;
    let mut line = document.line;
    for segment in path {
        let next = match segment {
            PathSegment::Key(key) => node.entry(key).map(|entry| (entry.line, &entry.value)),
            PathSegment::Index(index) => node.items().get(*index).map(|item| (item.line, item)),
        };
        let Some((next_line, next)) = next else {
            return (line, false);
        };
        line = next_line;
        node = next;
    }
    (line, !path.is_empty())
}

/// Sets the location of each applier that failed to build.
pub(crate) fn locate_failures(tree: &Tree, clusters: &mut [Cluster]) {
    let locator = Locator::new(tree);
    for cluster in clusters {
        let locate = |one: &Applier| {
            one.outcome
                .as_ref()
                .err()
                .map(|error| locator.locate_failure(cluster, one, error))
        };
        let kustomizations: Vec<Option<Location>> =
            cluster.kustomizations.iter().map(locate).collect();
        let failed = |one: &Applier| one.outcome.is_err() && !one.is_skipped();
        let locate = |one: &Applier| failed(one).then(|| locator.locate_applier(cluster, one, &[]));
        let releases: Vec<Option<Location>> = cluster.releases.iter().map(locate).collect();
        for (one, location) in cluster.kustomizations.iter_mut().zip(kustomizations) {
            one.location = location;
        }
        for (one, location) in cluster.releases.iter_mut().zip(releases) {
            one.location = location;
        }
    }
}
