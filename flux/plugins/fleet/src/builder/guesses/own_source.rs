//! A GitRepository for this repository that no Kustomization applies, so that a person must have.

use super::{Assumption, Guess};
use crate::builder::{Applier, Cluster, Input, source_of};
use crate::clusters::manifests;
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object};
use crate::render::sources::{is_same_url, source_name};
use crate::repository::git::remote_urls;

const KIND: &str = "GitRepository";

pub(super) fn guess(cluster: &Cluster, input: &Input<'_>) -> Option<Guess> {
    let mut missing = used_sources(cluster);
    missing.retain(|source| {
        source.starts_with(KIND)
            && cluster.sources.spec(source).is_none()
            && !cluster.sources.contains(source, input.source_overrides)
    });
    if missing.is_empty() {
        return None;
    }
    let remotes = remote_urls(input.repository);
    let is_own = |object: &&Object| {
        let url = object.0["spec"]["url"].as_str().unwrap_or_default();
        object.is(FLUX_SOURCE_GROUP, KIND) && remotes.iter().any(|remote| is_same_url(remote, url))
    };
    let is_applied = |file: &str| {
        let mut files = cluster.appliers().flat_map(|applier| &applier.files);
        files.any(|applied| applied == file)
    };
    let files = manifests::read(input.tree, |_, text| text.contains(KIND));
    let mut candidates = Vec::new();
    for file in files.iter().filter(|file| !is_applied(&file.path)) {
        for object in file.objects.iter().filter(is_own) {
            let named = missing
                .iter()
                .filter_map(|name| Some((name, as_source(object, name)?)));
            candidates.extend(named.map(|(name, object)| (&file.path, name, object)));
        }
    }
    // Each cluster may have its own, with another branch.
    let is_of_cluster = |file: &str| file.split(['/', '.']).any(|part| part == cluster.name);
    let (file, name, object) = candidates
        .into_iter()
        .min_by_key(|(file, ..)| !is_of_cluster(file))?;
    Some(Guess {
        message: format!(
            "no Kustomization applies {name}. `{file}` defines it with the URL of this repository, \
             so it is assumed to be applied by hand. To state that, add `{name}: .` to `sources` in \
             `.flux-inferadb.yaml`."
        ),
        assumption: Assumption::OwnSource(name.clone(), object),
    })
}

/// Returns the sources of the Kustomizations and charts.
fn used_sources(cluster: &Cluster) -> Vec<String> {
    let source = |object: &Object| {
        let chart = &object.0["spec"]["chart"]["spec"];
        if object.is_flux_kustomization() {
            Some(source_of(object))
        } else {
            let source = || source_name(&chart["sourceRef"], object.namespace());
            object.is_helm_release().then(source)
        }
    };
    let local = cluster
        .appliers()
        .filter(|applier| !applier.spec()["kubeConfig"].is_object());
    local
        .flat_map(Applier::objects)
        .filter_map(source)
        .collect()
}

/// Returns the object as the source with a name, if it can be that. `kubectl` can set its namespace.
fn as_source(object: &Object, source: &str) -> Option<Object> {
    let (_, id) = source.split_once('/')?;
    let (namespace, name) = id.split_once('/')?;
    (object.name() == name && ["", namespace].contains(&object.namespace())).then(|| {
        let mut object = object.clone();
        object.0["metadata"]["namespace"] = namespace.into();
        object
    })
}
