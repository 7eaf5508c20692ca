//! FluxInstances: in a manifest, or in the values of the Helm chart `flux-instance`.

use inferadb_go_compat::yaml;
use serde_json::{Value, json};

use crate::kubernetes::object::{
    FLUX_KUSTOMIZE_GROUP, FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object,
};

/// What a FluxInstance says.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FluxInstance {
    namespace: String,
    spec: Value,
}

impl FluxInstance {
    /// Reads a FluxInstance that syncs something.
    pub(crate) fn from_object(object: &Object) -> Option<Self> {
        let spec = &object.0["spec"];
        (object.is(FLUX_OPERATOR_GROUP, "FluxInstance") && spec["sync"].is_object())
            .then(|| FluxInstance::new(object, spec))
    }

    /// Reads a FluxInstance, or a release of its chart, whether or not it syncs something.
    pub(crate) fn installed_by(object: &Object) -> Option<Self> {
        let spec = &object.0["spec"];
        if object.is(FLUX_OPERATOR_GROUP, "FluxInstance") {
            return Some(FluxInstance::new(object, spec));
        }
        let is_chart = [&spec["chart"]["spec"]["chart"], &spec["chartRef"]["name"]]
            .into_iter()
            .any(|name| name == "flux-instance");
        (object.is_helm_release() && is_chart)
            .then(|| FluxInstance::new(object, &spec["values"]["instance"]))
    }

    /// Reads the values of the chart `flux-instance`, in a HelmRelease or in a file or ConfigMap
    /// that one refers to. Also returns the path of `instance`.
    pub(super) fn from_chart(document: &Object) -> Option<(Self, &'static [&'static str])> {
        let (instance, path): (&Value, &[&str]) = match document.kind() {
            "HelmRelease" => (
                &document.0["spec"]["values"]["instance"],
                &["spec", "values", "instance"],
            ),
            "" => (&document.0["instance"], &["instance"]),
            "ConfigMap" => {
                let values = yaml::parse_one(document.0["data"]["values.yaml"].as_str()?)
                    .ok()?
                    .to_json();
                let values =
                    json!({"metadata": document.0["metadata"], "instance": values["instance"]});
                return Some((FluxInstance::from_chart(&Object(values))?.0, &["data"]));
            }
            _ => return None,
        };
        // The chart creates no sync without a URL.
        let has_url = instance["sync"]["url"]
            .as_str()
            .is_some_and(|url| !url.is_empty());
        has_url.then(|| (FluxInstance::new(document, instance), path))
    }

    fn new(object: &Object, spec: &Value) -> Self {
        let namespace = if object.namespace().is_empty() {
            "flux-system"
        } else {
            object.namespace()
        };
        FluxInstance {
            namespace: namespace.to_owned(),
            spec: spec.clone(),
        }
    }

    pub(super) fn source_kind(&self) -> &str {
        self.spec["sync"]["kind"]
            .as_str()
            .unwrap_or("GitRepository")
    }

    pub(super) fn path(&self) -> &str {
        self.spec["sync"]["path"].as_str().unwrap_or_default()
    }

    /// Returns the version of Flux, which may be a range.
    pub(crate) fn flux_version(&self) -> Option<&str> {
        self.spec["distribution"]["version"].as_str()
    }

    pub(crate) fn is_multitenant(&self) -> bool {
        self.spec["cluster"]["multitenant"] == true
    }

    /// Returns the OCI artifact with the manifests of Flux.
    pub(crate) fn artifact(&self) -> Option<&str> {
        self.spec["distribution"]["artifact"].as_str()
    }

    /// Returns the patches that Flux Operator applies to everything that it creates.
    pub(crate) fn patches(&self) -> impl DoubleEndedIterator<Item = &Value> {
        self.spec["kustomize"]["patches"]
            .as_array()
            .into_iter()
            .flatten()
    }

    /// Returns the source and the Kustomization that Flux Operator creates (`syncTmpl` in its
    /// `internal/builder`).
    pub(crate) fn sync_objects(&self) -> (Object, Object) {
        let sync = &self.spec["sync"];
        let name = sync["name"]
            .as_str()
            .filter(|name| !name.is_empty())
            .unwrap_or(&self.namespace);
        let metadata = json!({"name": name, "namespace": self.namespace});
        let kind = self.source_kind();
        let source = match kind {
            "Bucket" => json!({"bucketName": sync["ref"], "endpoint": sync["url"]}),
            "OCIRepository" => json!({"url": sync["url"], "ref": {"tag": sync["ref"]}}),
            _ => json!({"url": sync["url"], "ref": {"name": sync["ref"]}}),
        };
        let source = json!({"apiVersion": format!("{FLUX_SOURCE_GROUP}/v1"), "kind": kind, "metadata": metadata, "spec": source});
        let kustomization = json!({
            "apiVersion": format!("{FLUX_KUSTOMIZE_GROUP}/v1"),
            "kind": "Kustomization",
            "metadata": metadata,
            "spec": {"interval": "10m0s", "path": self.path(), "prune": true, "sourceRef": {"kind": kind, "name": name}},
        });
        (Object(source), Object(kustomization))
    }
}
