//! A fleet, and a registry with small schemas for it.

use mirror::registry::{Registry, chart, sha256};
use serde_json::{Value, json};

use crate::repo::{Ran, Repo};

pub(super) const FLUX: &str = "github.com/fluxcd/flux2/releases/download/v2.9.5/install.yaml";

pub(crate) const DEPLOYMENT: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  replicas: null
  template:
    spec:
      containers:
        - name: web
          image: web:1.0.0
          readinessProbe: {tcpSocket: {port: 80}}
          livenessProbe: {tcpSocket: {port: http}}
          memory: 1
    metadata: {labels: {app: web}}
  selector: {matchLabels: {app: web}}
";

const INSTANCE: &str = "apiVersion: fluxcd.controlplane.io/v1
kind: FluxInstance
metadata: {name: flux, namespace: flux-system}
spec:
  distribution: {version: 2.9.5}
  sync: {kind: GitRepository, path: clusters/NAME}
";

pub(crate) struct Fleet {
    pub(crate) repo: Repo,
    pub(crate) registry: Registry,
}

impl Fleet {
    /// Creates the cluster `one` with a Deployment, and publishes Kubernetes 1.36 and Flux.
    pub(crate) fn new() -> Self {
        let fleet = Fleet {
            repo: Repo::new(&[("clusters/one/web.yaml", DEPLOYMENT)]),
            registry: Registry::start(),
        };
        fleet.add_cluster("one");
        fleet.settings("");
        fleet.publish_kubernetes("1.36", &["readinessProbe", "livenessProbe"]);
        let kinds = [
            ("fluxcd.controlplane.io", "FluxInstance", "v1"),
            ("helm.toolkit.fluxcd.io", "HelmRelease", "v2"),
            ("source.toolkit.fluxcd.io", "HelmRepository", "v1"),
            ("source.toolkit.fluxcd.io", "OCIRepository", "v1"),
        ];
        let open = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let definitions =
            kinds.map(|(group, kind, version)| definition(group, kind, version, &open));
        fleet.registry.put(
            FLUX,
            format!(
                "apiVersion: v1\nkind: Namespace\n---\n{}",
                definitions.join("---\n")
            ),
        );
        fleet
    }

    pub(super) fn add_cluster(&self, name: &str) {
        self.repo.write(
            &format!("clusters/{name}/flux.yaml"),
            &INSTANCE.replace("NAME", name),
        );
    }

    pub(super) fn settings(&self, more: &str) {
        self.repo.write(
            ".flux-inferadb.yaml",
            &format!("strict: true\nskip-rules: [default-deny]\n{more}"),
        );
    }

    /// Publishes an OpenAPI document in which containers have these probes.
    pub(super) fn publish_kubernetes(&self, version: &str, probes: &[&str]) {
        let reference = |name: &str| json!({"$ref": format!("#/definitions/{name}")});
        let object = |properties: Value| json!({"type": "object", "properties": properties});
        let text = json!({"type": "string"});
        let mut container = object(
            json!({"name": text, "image": text, "memory": reference("api.resource.Quantity")}),
        );
        container["required"] = json!(["name"]);
        for probe in probes {
            container["properties"][probe] = reference("Probe");
        }
        let pod = object(
            json!({"metadata": {}, "spec": object(json!({"containers": {"type": "array", "items": reference("Container")}}))}),
        );
        let spec =
            object(json!({"replicas": {"type": "integer"}, "selector": {}, "template": pod}));
        let mut deployment = object(
            json!({"apiVersion": text, "kind": text, "metadata": {"type": "object"}, "spec": spec}),
        );
        deployment["x-kubernetes-group-version-kind"] =
            json!([{"group": "apps", "kind": "Deployment", "version": "v1"}]);
        let document = json!({"definitions": {
            "Deployment": deployment,
            "Container": container,
            "Probe": object(json!({"port": reference("IntOrString"), "tcpSocket": reference("Probe")})),
            "IntOrString": {"type": "string", "format": "int-or-string"},
            "api.resource.Quantity": text,
        }});
        let path = format!(
            "raw.githubusercontent.com/kubernetes/kubernetes/v{version}.0/api/openapi-spec/swagger.json"
        );
        self.registry.put(&path, document.to_string());
    }

    /// Publishes the only chart of the Helm repository `https://charts.example.com/stable`.
    pub(super) fn publish_in_index(&self, name: &str, version: &str, files: &[(&str, &str)]) {
        let archive = chart(name, version, files);
        let entry = json!({"version": version, "digest": sha256(&archive), "urls": [format!("../files/{name}.tgz")]});
        let index =
            json!({"entries": {name: [{"version": "99.0.0", "urls": ["newer.tgz"]}, entry]}});
        self.registry
            .put("charts.example.com/stable/index.yaml", index.to_string());
        self.registry
            .put(&format!("charts.example.com/files/{name}.tgz"), archive);
    }

    /// Runs `schemas` with the registry as the mirror of all hosts.
    pub(super) fn download(&self, options: &[&str]) -> Ran {
        let mut command = self.repo.command(&[&["schemas"], options].concat());
        self.registry.mirror_all_hosts(&mut command);
        Ran::new(&command.output().unwrap())
    }

    pub(super) fn downloads(&self, options: &[&str]) {
        let ran = self.download(options);
        assert_eq!(ran.code, 0, "{ran:?}");
    }

    /// Expects an exit code of `validate`, and a text in its output or messages.
    pub(super) fn validates(&self, code: i32, text: &str) {
        let ran = self.repo.run(&["validate"]);
        assert!(
            ran.code == code && format!("{}{}", ran.out, ran.err).contains(text),
            "expected {code} and `{text}`: {ran:?}"
        );
    }
}

fn definition(group: &str, kind: &str, version: &str, spec: &Value) -> String {
    let plural = format!("{}s", kind.to_lowercase());
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}});
    let versions = json!([{"name": version, "served": true, "schema": schema}]);
    let spec = json!({"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions});
    format!(
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n\
         metadata: {{name: {plural}.{group}}}\nspec: {spec}\n"
    )
}

/// Returns the definition of a kind in `example.com` whose `spec` has one field.
pub(super) fn crd(kind: &str, field: &str) -> String {
    definition(
        "example.com",
        kind,
        "v1",
        &json!({"type": "object", "properties": {field: {"type": "string", "description": "A"}}}),
    )
}

/// Returns an object for [`crd`].
pub(super) fn custom(kind: &str, field: &str) -> String {
    format!(
        "apiVersion: example.com/v1\nkind: {kind}\nmetadata: {{name: a, namespace: default}}\n\
         spec: {{{field}: b}}\n"
    )
}

/// Returns a release of the chart `widgets` in a HelmRepository. `source` is the content of its
/// `spec`.
pub(crate) fn helm_release(source: &str, version: &str) -> String {
    format!(
        "apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {{name: charts, namespace: default}}
spec: {{{source}}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: widgets, namespace: default}}
spec:
  chart: {{spec: {{chart: widgets, version: '{version}', sourceRef: {{kind: HelmRepository, name: charts}}}}}}
  values: {{install: true}}
"
    )
}

/// Returns a release of the chart `widgets` in Docker Hub. `reference` is the content of
/// `spec.ref`.
pub(crate) fn oci_release(reference: &str) -> String {
    format!(
        "apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {{name: widgets, namespace: default}}
spec: {{url: 'oci://docker.io/team/widgets', ref: {{{reference}}}}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: widgets, namespace: default}}
spec:
  chartRef: {{kind: OCIRepository, name: widgets}}
"
    )
}
