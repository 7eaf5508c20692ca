//! The documents of a config. Settings are in the main document, or since v1.14 in documents of
//! their own.

use crate::value::{ConfigValue, Map};

#[derive(Clone, PartialEq, Eq, Default)]
pub(crate) struct Documents(Vec<ConfigValue>);

impl Documents {
    pub(crate) fn new(documents: Vec<ConfigValue>) -> Self {
        Self(documents)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &ConfigValue> {
        self.0.iter()
    }

    pub(crate) fn all_mut(&mut self) -> &mut Vec<ConfigValue> {
        &mut self.0
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether both have equivalent documents, in any order. The documents of a config are
    /// distinct.
    pub(crate) fn is_equivalent(&self, other: &Self) -> bool {
        self.len() == other.len()
            && self
                .iter()
                .all(|document| other.iter().any(|other| is_equivalent(document, other)))
    }

    /// Returns the main document, with `machine` and `cluster`. It is the only one without a
    /// `kind`.
    pub(crate) fn main(&self) -> Option<&ConfigValue> {
        self.0
            .iter()
            .find(|document| document.at(&["kind"]).is_none())
    }

    /// Returns the first document of a kind.
    pub(crate) fn get(&self, kind: &str) -> Option<&ConfigValue> {
        self.0
            .iter()
            .find(|document| document.text_at(&["kind"]) == Some(kind))
    }

    /// Returns all documents of a kind.
    pub(crate) fn get_all<'d>(&'d self, kind: &'d str) -> impl Iterator<Item = &'d ConfigValue> {
        self.0
            .iter()
            .filter(move |document| document.text_at(&["kind"]) == Some(kind))
    }

    /// Returns a value below `machine` in the main document.
    pub(crate) fn machine(&self, path: &[&str]) -> Option<&ConfigValue> {
        self.main()?.at(&["machine"])?.at(path)
    }

    /// Returns a value below `cluster` in the main document.
    pub(crate) fn cluster(&self, path: &[&str]) -> Option<&ConfigValue> {
        self.main()?.at(&["cluster"])?.at(path)
    }

    pub(crate) fn machine_text(&self, path: &[&str]) -> Option<&str> {
        self.machine(path)?.as_text()
    }

    pub(crate) fn cluster_text(&self, path: &[&str]) -> Option<&str> {
        self.cluster(path)?.as_text()
    }

    /// Returns the admission plugins of the API server, each with `name` and `configuration`.
    pub(crate) fn admission_plugins(&self) -> impl Iterator<Item = &ConfigValue> {
        let in_main_document = self
            .cluster(&["apiServer", "admissionControl"])
            .and_then(ConfigValue::as_list)
            .unwrap_or_default();
        in_main_document
            .iter()
            .chain(self.get_all("KubeAdmissionControlConfig"))
    }

    /// Returns a value of the main document, or of the first document of a kind.
    pub(super) fn at_mut(&mut self, kind: Option<&str>, path: &[&str]) -> Option<&mut ConfigValue> {
        let mut all = self.0.iter_mut();
        all.find(|document| document.text_at(&["kind"]) == kind)?
            .at_mut(path)
    }

    /// Removes the first document of a kind, and returns it.
    pub(super) fn take(&mut self, kind: &str) -> Option<ConfigValue> {
        let is_of_kind = |document: &ConfigValue| document.text_at(&["kind"]) == Some(kind);
        let index = self.0.iter().position(is_of_kind)?;
        Some(self.0.remove(index))
    }

    pub(super) fn inline_manifests(&self) -> impl Iterator<Item = &str> {
        let in_main_document = self
            .cluster(&["inlineManifests"])
            .and_then(ConfigValue::as_list)
            .unwrap_or_default()
            .iter()
            .filter_map(|manifest| manifest.text_at(&["contents"]));
        let separate = self
            .get_all("KubeInlineManifestConfig")
            .filter_map(|document| document.text_at(&["manifest"]));
        in_main_document.chain(separate)
    }

    /// Returns the URLs of the manifests that Talos downloads and, if they have documents of their
    /// own, also their names.
    pub(super) fn external_manifests(&self) -> impl Iterator<Item = &str> {
        let in_main_document = self
            .cluster(&["extraManifests"])
            .and_then(ConfigValue::as_list)
            .unwrap_or_default();
        let separate = self.get_all("KubeExternalManifestConfig");
        let separate = separate.flat_map(|document| {
            ["name", "url"]
                .into_iter()
                .filter_map(|key| document.text_at(&[key]))
        });
        in_main_document
            .iter()
            .filter_map(ConfigValue::as_text)
            .chain(separate)
    }

    pub(crate) fn remove_inline_manifests(&mut self) {
        for document in &mut self.0 {
            let cluster = document.as_map_mut().and_then(|map| map.get_mut("cluster"));
            if let Some(cluster) = cluster.and_then(ConfigValue::as_map_mut) {
                cluster.remove("inlineManifests");
            }
        }
        self.0
            .retain(|document| document.text_at(&["kind"]) != Some("KubeInlineManifestConfig"));
    }
}

/// Compares two documents. When `talosctl` patches a config, it adds empty sections to the
/// documents of Kubernetes, such as `nodeIP: {}`. They mean nothing there (fields without
/// `omitempty` in `pkg/machinery/config/types/k8s` of Talos).
fn is_equivalent(one: &ConfigValue, other: &ConfigValue) -> bool {
    let is_kubernetes = one
        .text_at(&["kind"])
        .is_some_and(|kind| kind.starts_with("Kube"));
    let (true, Some(one), Some(other)) = (is_kubernetes, one.as_map(), other.as_map()) else {
        return one.is_equivalent(other);
    };
    let is_part_of = |part: &Map, whole: &Map| {
        part.iter().all(|(key, value)| match whole.get(key) {
            Some(other) => value.is_equivalent(other),
            None => value.as_map().is_some_and(Map::is_empty),
        })
    };
    is_part_of(one, other) && is_part_of(other, one)
}
