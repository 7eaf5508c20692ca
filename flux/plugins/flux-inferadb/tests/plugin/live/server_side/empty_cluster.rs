//! Checks that a real kustomize-controller brings up exactly the fleets in which the rule `order`
//! finds no deadlock. They share an API server, each with its own namespaces and API group.

use std::collections::BTreeMap;
use std::process::Command;

use flate2::Compression;
use flate2::write::GzEncoder;
use mirror::registry::sha256;
use serde_json::{Value, json};
use test_server::Response;
use test_support::api_server::wait_until;
use test_support::{program, schemas};

use super::api::Api;
use super::definitions::{Definitions, wait_until_served};
use super::server::ApiServer;
use crate::validate::order::fleets::{Fleet, fleets, kustomization};

const KUSTOMIZATIONS: &str = "/apis/kustomize.toolkit.fluxcd.io/v1";

#[test]
#[ignore = "slow, needs etcd, kube-apiserver, kubectl, kustomize-controller, schemas"]
fn flux_brings_up_the_fleets_without_a_deadlock() {
    let admission =
        json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"});
    let mut server = ApiServer::start(&admission, &Definitions::none());
    for group in ["source", "kustomize"] {
        server.apply_folder(&schemas().join(format!("crd-manifests/{group}.toolkit.fluxcd.io")));
    }
    wait_until_served(&server.api);
    let fleets = fleets();
    for (index, fleet) in fleets.iter().enumerate() {
        bootstrap(&server.api, index, fleet);
    }
    let mut controller = Command::new(program("kustomize-controller"));
    controller.args([
        "--metrics-addr=0",
        "--health-addr=0",
        "--concurrent=20",
        "--kube-api-qps=1000",
    ]);
    server.run_client(controller, "kustomize-controller");

    // Retries do not help if all that is not ready has tried again, and nothing has changed.
    let mut state = State::of(&server.api);
    for round in 0.. {
        retry(&server.api, &state, round);
        let previous = std::mem::replace(&mut state, State::of(&server.api));
        if state == previous {
            break;
        }
        assert!(round < 20, "{state:#?}");
    }
    let mut wrong = Vec::new();
    for (index, fleet) in fleets.iter().enumerate() {
        let prefix = format!("namespaces/fleet-{index}/");
        let mut own = state.kustomizations.clone();
        own.retain(|path, _| path.starts_with(&prefix));
        assert!(own.len() >= 3, "{own:?}");
        if own.values().all(|one| *one == Progress::Ready) != fleet.deadlock.is_none() {
            let status = |path| {
                server.api.get(&format!("{KUSTOMIZATIONS}/{path}")).body["status"].to_string()
            };
            let statuses: Vec<String> = own.keys().map(status).collect();
            wrong.push(format!("{:#?}\n{}", fleet.folders, statuses.join("\n")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[derive(Clone, Debug, PartialEq)]
enum Progress {
    /// The controller has not added its finalizer, which is all that it does the first time.
    New,
    Started,
    Applied,
    Ready,
}

/// All that can let a Kustomization get further.
#[derive(Debug, PartialEq)]
struct State {
    /// By their path in the API.
    kustomizations: BTreeMap<String, Progress>,
    /// The numbers of the objects that Flux applies even if others fail.
    early_objects: [usize; 3],
}

impl State {
    fn of(api: &Api) -> Self {
        let list = |path: &str| api.get(path).body["items"].as_array().unwrap().clone();
        let kustomizations = list(&format!("{KUSTOMIZATIONS}/kustomizations"));
        let entry = |one: &Value| {
            let [namespace, name] =
                ["namespace", "name"].map(|key| one["metadata"][key].as_str().unwrap());
            let mut conditions = one["status"]["conditions"].as_array().into_iter().flatten();
            let progress = if conditions.any(|it| it["type"] == "Ready" && it["status"] == "True") {
                Progress::Ready
            } else if one["status"]["inventory"].is_object() {
                Progress::Applied
            } else if one["metadata"]["finalizers"].is_array() {
                Progress::Started
            } else {
                Progress::New
            };
            (
                format!("namespaces/{namespace}/kustomizations/{name}"),
                progress,
            )
        };
        State {
            kustomizations: kustomizations.iter().map(entry).collect(),
            early_objects: [
                "/api/v1/namespaces",
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                "/apis/scheduling.k8s.io/v1/priorityclasses",
            ]
            .map(|path| list(path).len()),
        }
    }
}

/// Creates the source and the root Kustomization of a fleet.
fn bootstrap(api: &Api, index: usize, fleet: &Fleet) {
    let namespace = format!("fleet-{index}");
    let isolate = |text: &str| {
        text.replace("flux-system", &namespace)
            .replace("team", &format!("team-{index}"))
            .replace("example.com", &format!("{namespace}.example.com"))
    };
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (folder, manifests) in &fleet.folders {
        let text = isolate(&manifests.join("---\n"));
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o644);
        archive
            .append_data(&mut header, format!("{folder}/all.yaml"), text.as_bytes())
            .unwrap();
    }
    let archive = archive.into_inner().unwrap().finish().unwrap();
    let digest = format!("sha256:{}", sha256(&archive).trim_start_matches("sha256:"));
    let artifact = json!({
        "url": serve(archive),
        "digest": digest,
        "revision": digest,
        "path": "artifact.tar.gz",
        "lastUpdateTime": "2026-01-01T00:00:00Z",
    });
    let source = json!({
        "apiVersion": "source.toolkit.fluxcd.io/v1",
        "kind": "GitRepository",
        "metadata": {"name": namespace, "namespace": namespace},
        "spec": {"url": "https://example.com/fleet", "interval": "1h"},
    });
    api.apply(
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}),
        "",
    )
    .unwrap();
    api.apply(&source, "").unwrap();
    let status = format!(
        "/apis/source.toolkit.fluxcd.io/v1/namespaces/{namespace}/gitrepositories/{namespace}/status"
    );
    api.patch(&status, &json!({"status": {"artifact": artifact}}))
        .unwrap();
    api.apply(
        &serde_saphyr::from_str(&isolate(&kustomization("root", ""))).unwrap(),
        "",
    )
    .unwrap();
}

/// Answers each request with the content until the test ends, and returns the URL.
fn serve(content: Vec<u8>) -> String {
    let address = test_server::serve(move |_| Response::new(200, content.clone()));
    format!("http://{address}/artifact.tar.gz")
}

/// Makes each Kustomization that is not ready try once more. One that is ready would not be so
/// meanwhile, and those that depend on it would fail.
fn retry(api: &Api, state: &State, round: usize) {
    let request = round.to_string();
    let patch = json!({"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": request}}});
    let paths: Vec<String> = state
        .kustomizations
        .iter()
        .filter(|(_, progress)| **progress != Progress::Ready)
        .map(|(path, _)| format!("{KUSTOMIZATIONS}/{path}"))
        .collect();
    for path in &paths {
        // Flux removes the fields of the default manager, which is kubectl.
        api.patch(&format!("{path}?fieldManager=flux"), &patch)
            .unwrap();
    }
    for path in &paths {
        wait_until("a Kustomization is reconciled", || {
            let one = api.get(path).body;
            (one["status"]["lastHandledReconcileAt"] == request).ok_or(one.to_string())
        });
    }
}
