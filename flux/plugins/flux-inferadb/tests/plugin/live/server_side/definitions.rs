//! Installs CustomResourceDefinitions once for all API servers, since this takes longer than all
//! tests.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use test_support::api_server::wait_until;
use test_support::folders::{copy, entries, schema_files};
use test_support::{cached, charts, program, repository};

use super::api::Api;
use super::cluster::Cluster;
use super::server::ApiServer;

/// Returns the preferred version of a component in `versions.yaml`.
pub(crate) fn preferred(component: &str) -> String {
    let versions: Value =
        serde_saphyr::from_str(&fs::read_to_string(repository().join("versions.yaml")).unwrap())
            .unwrap();
    versions[component]["preferred"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// The data of an etcd that contains the definitions.
pub(crate) struct Definitions {
    etcd: Option<PathBuf>,
}

impl Definitions {
    pub(crate) fn none() -> Self {
        Definitions { etcd: None }
    }

    /// Installs the definitions of the kinds in all clusters, unless an earlier test has done that.
    /// Every start of a server compiles each definition, and most of them are unused.
    pub(crate) fn used_by(all_clusters: &[Cluster]) -> Self {
        let objects = all_clusters.iter().flat_map(|cluster| &cluster.objects);
        let kinds: BTreeSet<&str> = objects.filter_map(|one| one["kind"].as_str()).collect();
        let mut files = definition_files();
        files.retain(|file| may_define(file, &kinds));
        let data = Path::new(env!("CARGO_TARGET_TMPDIR")).join("etcd-with-definitions");
        cached(
            &data,
            &[&files[..], &["etcd", "kube-apiserver"].map(program)].concat(),
            |etcd| {
                let folder = tempfile::tempdir().unwrap();
                for (index, file) in files.iter().enumerate() {
                    fs::copy(file, folder.path().join(format!("{index}.yaml"))).unwrap();
                }
                let admission = json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"});
                let server = ApiServer::start(&admission, &Definitions::none());
                server.apply_folder(folder.path());
                wait_until_served(&server.api);
                copy(&server.stop().path().join("etcd"), etcd);
            },
        );
        Definitions { etcd: Some(data) }
    }

    /// Copies the data for another etcd.
    pub(crate) fn copy_to(&self, folder: &Path) {
        if let Some(etcd) = &self.etcd {
            copy(etcd, folder);
        }
    }
}

/// Returns the files of all known definitions. Each contains one.
fn definition_files() -> Vec<PathBuf> {
    let envoy_gateway = charts().join(format!(
        "gateway-helm-{}/charts/crds/crds/generated",
        preferred("envoy_gateway")
    ));
    let files = schema_files("crd-manifests").into_iter();
    files
        .map(|file| file.path)
        .chain(entries(&envoy_gateway))
        .collect()
}

/// Looks for the line with `spec.names.kind`, because parsing all files would take seconds. A file
/// with another layout could define any kind.
fn may_define(file: &Path, kinds: &BTreeSet<&str>) -> bool {
    let text = fs::read_to_string(file).unwrap();
    let kind = text
        .lines()
        .find_map(|line| line.strip_prefix("    kind: "));
    kind.is_none_or(|kind| kinds.contains(kind))
}

/// Waits until the API server serves all defined kinds.
pub(crate) fn wait_until_served(api: &Api) {
    wait_until("all definitions are served", || {
        let response = api.get("/apis/apiextensions.k8s.io/v1/customresourcedefinitions");
        let definitions = response.body["items"]
            .as_array()
            .ok_or_else(|| response.message())?;
        definitions
            .iter()
            .filter(|one| !is_served(api, one))
            .map(|one| one["metadata"]["name"].to_string())
            .try_for_each(Err)
    });
}

fn is_served(api: &Api, definition: &Value) -> bool {
    let is_true = |one: &Value| one["type"] == "Established" && one["status"] == "True";
    let established = definition["status"]["conditions"]
        .as_array()
        .is_some_and(|all| all.iter().any(is_true));
    let spec = &definition["spec"];
    let versions = spec["versions"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|version| version["served"] == true);
    let mut versions = versions.filter_map(|version| {
        Some(format!(
            "{}/{}",
            spec["group"].as_str()?,
            version["name"].as_str()?
        ))
    });
    established
        && versions.all(|version| {
            api.resource(&version, spec["names"]["kind"].as_str().unwrap_or_default())
                .is_some()
        })
}
