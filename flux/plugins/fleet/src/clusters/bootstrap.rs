//! Kustomizations that sync this repository: the one of `flux bootstrap`, and others that are
//! applied by hand.

use serde_json::json;

use crate::kubernetes::object::{FLUX_KUSTOMIZE_GROUP, FLUX_SOURCE_GROUP, Object};

/// The name and namespace of what `flux bootstrap` creates by default, and the folder of its files.
pub(super) const FLUX_SYSTEM: &str = "flux-system";

/// The files that `flux bootstrap` writes to the folder `flux-system` of each cluster. They can be
/// empty until it runs.
const BOOTSTRAP_FILES: [&str; 2] = ["gotk-sync.yaml", "gotk-components.yaml"];

/// Returns the Kustomization that `flux bootstrap` creates for a folder.
pub(super) fn kustomization(folder: &str, source_kind: &str) -> Object {
    Object(json!({
        "apiVersion": format!("{FLUX_KUSTOMIZE_GROUP}/v1"),
        "kind": "Kustomization",
        "metadata": {"name": FLUX_SYSTEM, "namespace": FLUX_SYSTEM},
        "spec": {"path": format!("./{folder}"), "prune": true, "sourceRef": {"kind": source_kind, "name": FLUX_SYSTEM}},
    }))
}

/// Returns the cluster's folder if `flux bootstrap` writes to this path.
pub(super) fn folder_of(path: &str) -> Option<&str> {
    let folder = BOOTSTRAP_FILES
        .iter()
        .find_map(|name| path.strip_suffix(name))?
        .strip_suffix('/')?;
    match folder.strip_suffix(FLUX_SYSTEM)? {
        "" => Some(""),
        parent => parent.strip_suffix('/'),
    }
}

/// Whether a file contains only the controllers of Flux, which do not make a folder a cluster.
pub(super) fn is_controllers(path: &str) -> bool {
    path.rsplit_once('/').is_some_and(|(folder, name)| {
        folder.rsplit('/').next() == Some(FLUX_SYSTEM)
            && [BOOTSTRAP_FILES[1], "kustomization.yaml"].contains(&name)
    })
}

/// Whether a Kustomization is the one that `flux bootstrap` creates. It has the name of its
/// namespace.
pub(super) fn is_root(kustomization: &Object, file: &str) -> bool {
    let name = kustomization.name();
    let namespace = kustomization.namespace();
    name == FLUX_SYSTEM && ["", FLUX_SYSTEM].contains(&namespace)
        || name == namespace && file.ends_with(BOOTSTRAP_FILES[0])
}

/// Returns the source of a Kustomization if it is in the same file.
pub(super) fn source_in(kustomization: &Object, file: &[Object]) -> Option<Object> {
    let reference = &kustomization.0["spec"]["sourceRef"];
    let is_source = |object: &&Object| {
        object.group() == FLUX_SOURCE_GROUP
            && reference["kind"] == object.kind()
            && reference["name"] == object.name()
    };
    file.iter().find(is_source).cloned()
}
