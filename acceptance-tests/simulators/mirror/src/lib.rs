//! Stands in for the internet in tests of `flux inferadb schemas` and `--download`.
//!
//! [`registry`] is the server. [`publish`] fills it with what the GitOps tree pins, from the charts
//! and schemas on this machine. It cannot tell whether the real servers have these versions.

#![allow(
    clippy::missing_panics_doc,
    clippy::panic,
    clippy::unwrap_used,
    reason = "only for tests"
)]

mod charts;
pub mod comments;
mod openapi;
mod pins;
pub mod registry;
mod schemas;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::json;

use pins::Pin;
use registry::{Registry, sha256};

/// Publishes what the clusters of these repositories pin, at the real addresses. The plugin builds
/// the clusters, with its cache in `cache`.
pub fn publish(registry: &Registry, repositories: &[&Path], cache: &Path) {
    let pins: BTreeSet<Pin> = repositories
        .iter()
        .flat_map(|path| pins::read(path, cache))
        .collect();
    let put =
        |url: &str, content: Vec<u8>| registry.put(url.strip_prefix("https://").unwrap(), content);
    let mut indexes = BTreeMap::<_, BTreeMap<_, Vec<_>>>::new();
    for pin in &pins {
        match pin {
            Pin::Kubernetes { url } => put(url, openapi::document().to_string().into()),
            Pin::Flux { url } => put(url, schemas::definitions_in(".fluxcd.io").into()),
            Pin::Definition { url } => put(url, schemas::definition_at(url).into()),
            Pin::OciChart { url, version } => {
                let (host, path) = url.trim_start_matches("oci://").split_once('/').unwrap();
                let host = host.replace("docker.io", "registry-1.docker.io");
                let name = path.rsplit('/').next().unwrap();
                registry.push(&host, path, version, &charts::archive(name, version));
            }
            Pin::IndexedChart { url, name, version } => {
                let archive = charts::archive(name, version);
                let file = format!("{name}-{version}.tgz");
                let entry = json!({"version": version, "digest": sha256(&archive), "urls": [file]});
                let index = indexes.entry(url).or_default();
                index.entry(name).or_default().push(entry);
                put(&format!("{url}/{file}"), archive);
            }
        }
    }
    for (url, entries) in indexes {
        let index = json!({"apiVersion": "v1", "entries": entries});
        put(&format!("{url}/index.yaml"), index.to_string().into());
    }
}
