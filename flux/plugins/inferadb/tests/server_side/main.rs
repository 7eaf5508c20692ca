//! Applies all objects of all clusters to a real API server, in a server-side dry run. The server has the same
//! CustomResourceDefinitions and admission settings as our clusters. It also gets a pod for each pod template, since Pod Security
//! only rejects pods. There are no controllers, nodes and webhooks.
//!
//! `make flux-full` builds the programs and runs this test.

#![allow(clippy::unwrap_used, clippy::panic, clippy::print_stdout, reason = "tests")]

mod admission_policies;
mod api;
mod cluster;
mod definitions;
mod dry_run;
mod faults;
mod pod_security;
mod pod_templates;
mod server;
#[path = "../support/mod.rs"]
mod support;

use std::path::PathBuf;
use std::sync::Arc;

use definitions::Definitions;
use dry_run::DryRun;
use serde_json::Value;
use server::ApiServer;
use support::programs::repository;

/// Returns the preferred version of a component in `versions.yaml`.
fn preferred(component: &str) -> String {
    let versions: Value = serde_saphyr::from_str(&std::fs::read_to_string(repository().join("versions.yaml")).unwrap()).unwrap();
    versions[component]["preferred"].as_str().unwrap().to_owned()
}

/// Returns the CustomResourceDefinitions, or prints that a test is skipped because there are none.
fn definitions(test: &str) -> Option<Arc<Definitions>> {
    let schemas = std::env::var_os("INFERADB_SCHEMA_DIR").map_or_else(|| repository().join("../shared/schemas"), PathBuf::from);
    let manifests = schemas.join("crd-manifests");
    if !manifests.is_dir() {
        println!("skipped: {test}: missing {}", manifests.display());
        return None;
    }
    let envoy_gateway = support::charts().join(format!("gateway-helm-{}/charts/crds/crds/generated", preferred("envoy_gateway")));
    Some(Definitions::installed(&[manifests, envoy_gateway]))
}

#[test]
fn an_api_server_accepts_all_objects_and_pods() {
    let Some(definitions) = definitions("an_api_server_accepts_all_objects_and_pods") else { return };
    let clusters = cluster::all();
    assert_eq!(clusters.len(), std::fs::read_dir(repository().join("flux/clusters")).unwrap().count());
    let mut rejected = Vec::new();
    for cluster in &clusters {
        let server = ApiServer::start(&cluster.pod_security(), &definitions);
        assert_eq!(server.api.get("/version").body["gitVersion"], format!("v{}", preferred("kubernetes")));
        let dry_run = DryRun::prepare(&server.api, &cluster.objects);
        let pods: Vec<_> = cluster.objects.iter().filter_map(pod_templates::pod).collect();
        let (objects, created) = (dry_run.apply(&cluster.objects), dry_run.create(&pods));
        println!(
            "{}: accepted {} of {} objects and {} of {} pods",
            cluster.name,
            cluster.objects.len() - objects.len(),
            cluster.objects.len(),
            pods.len() - created.len(),
            pods.len(),
        );
        assert!(cluster.objects.len() > 20 && !pods.is_empty(), "{}: too few objects", cluster.name);
        rejected.extend(objects.iter().chain(&created).map(|rejection| format!("{}: {rejection}", cluster.name)));
    }
    assert!(rejected.is_empty(), "{} rejected:\n{}", rejected.len(), rejected.join("\n"));
}
