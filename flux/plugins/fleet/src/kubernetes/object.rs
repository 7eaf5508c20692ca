//! Kubernetes objects and their identity.

use std::fmt;

use serde_json::{Map, Value};

/// The API group of Flux Kustomizations.
pub(crate) const FLUX_KUSTOMIZE_GROUP: &str = "kustomize.toolkit.fluxcd.io";
/// The API group of Flux sources.
pub(crate) const FLUX_SOURCE_GROUP: &str = "source.toolkit.fluxcd.io";
/// The API group of ArtifactGenerators.
pub(crate) const FLUX_GENERATOR_GROUP: &str = "source.extensions.fluxcd.io";
/// The API group of Flux Operator.
pub(crate) const FLUX_OPERATOR_GROUP: &str = "fluxcd.controlplane.io";
/// The API group of `kustomization.yaml` files.
pub(crate) const KUSTOMIZE_GROUP: &str = "kustomize.config.k8s.io";

/// Identifies an object in a cluster, whatever its API version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectId {
    pub(crate) group: String,
    pub(crate) kind: String,
    pub(crate) namespace: String,
    pub(crate) name: String,
}

impl fmt::Display for ObjectId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.kind)?;
        // Every reader knows the kinds of Flux.
        let is_flux = self.group.ends_with(".fluxcd.io") || self.group == FLUX_OPERATOR_GROUP;
        if !self.group.is_empty() && !is_flux {
            write!(out, ".{}", self.group)?;
        }
        if self.namespace.is_empty() {
            write!(out, " {}", self.name)
        } else {
            write!(out, " {}/{}", self.namespace, self.name)
        }
    }
}

/// A Kubernetes object as JSON. Its accessors return an empty string for a missing field.
#[derive(Clone, Debug, PartialEq)]
pub struct Object(pub Value);

impl Object {
    fn metadata(&self, key: &str) -> &str {
        self.0["metadata"][key].as_str().unwrap_or_default()
    }

    /// Returns its name.
    pub fn name(&self) -> &str {
        self.metadata("name")
    }

    /// Returns its namespace, which may be empty.
    pub fn namespace(&self) -> &str {
        self.metadata("namespace")
    }

    /// Returns its kind.
    pub fn kind(&self) -> &str {
        self.0["kind"].as_str().unwrap_or_default()
    }

    pub(crate) fn api_version(&self) -> &str {
        self.0["apiVersion"].as_str().unwrap_or_default()
    }

    /// Returns its API group, which is empty for the core group.
    pub fn group(&self) -> &str {
        self.api_version()
            .split_once('/')
            .map_or("", |(group, _)| group)
    }

    /// Returns whether the object has this group and kind, in any version.
    pub fn is(&self, group: &str, kind: &str) -> bool {
        self.kind() == kind && self.group() == group
    }

    pub(crate) fn is_flux_kustomization(&self) -> bool {
        self.is(FLUX_KUSTOMIZE_GROUP, "Kustomization")
    }

    pub(crate) fn is_helm_release(&self) -> bool {
        self.is("helm.toolkit.fluxcd.io", "HelmRelease")
    }

    /// Whether it makes Flux apply other objects.
    pub(crate) fn is_applier(&self) -> bool {
        self.is_flux_kustomization()
            || self.is_helm_release()
            || self.is(FLUX_OPERATOR_GROUP, "ResourceSet")
    }

    pub(crate) fn id(&self) -> ObjectId {
        ObjectId {
            group: self.group().to_owned(),
            kind: self.kind().to_owned(),
            namespace: self.namespace().to_owned(),
            name: self.name().to_owned(),
        }
    }

    pub(crate) fn label(&self, key: &str) -> Option<&str> {
        self.0["metadata"]["labels"][key].as_str()
    }

    pub(crate) fn annotation(&self, key: &str) -> Option<&str> {
        self.0["metadata"]["annotations"][key].as_str()
    }

    /// Whether a label or annotation `kustomize.toolkit.fluxcd.io/KEY` has a value, in upper or
    /// lower case.
    pub(crate) fn has_flux_setting(&self, key: &str, value: &str) -> bool {
        let key = format!("{FLUX_KUSTOMIZE_GROUP}/{key}");
        [self.label(&key), self.annotation(&key)]
            .into_iter()
            .flatten()
            .any(|actual| actual.eq_ignore_ascii_case(value))
    }

    /// Whether it tells kustomize-controller never to apply it.
    pub(crate) fn is_ignored_by_flux(&self) -> bool {
        self.has_flux_setting("ssa", "ignore") || self.has_flux_setting("reconcile", "disabled")
    }

    /// Adds labels and annotations as the controller's `SetCommonMetadata` does, which replaces a
    /// map that contains anything but strings.
    pub(crate) fn set_common_metadata(&mut self, common: &Value) {
        for field in ["labels", "annotations"] {
            let mut all = match self.0["metadata"].get(field) {
                Some(Value::Object(map)) if map.values().all(Value::is_string) => map.clone(),
                _ => Map::new(),
            };
            for (key, value) in common[field].as_object().into_iter().flatten() {
                all.insert(key.clone(), value.clone());
            }
            if !all.is_empty()
                && let Some(metadata) = self.0["metadata"].as_object_mut()
            {
                metadata.insert(field.to_owned(), Value::Object(all));
            }
        }
    }
}
