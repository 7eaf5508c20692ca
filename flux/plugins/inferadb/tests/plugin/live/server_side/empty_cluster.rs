//! Checks that a real kustomize-controller brings up exactly the fleets in which the rule `order`
//! finds no deadlock. They share an API server, each with its own namespaces and API group.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::Command;

use flate2::Compression;
use flate2::write::GzEncoder;
use mirror::registry::sha256;
use serde_json::{Value, json};
use test_support::api_server::wait_until;
use test_support::{program, schemas};

use super::api::Api;
use super::definitions::{Definitions, wait_until_served};
use super::server::ApiServer;
use crate::validate::order::{Fleet, fleets, kustomization};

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
    controller.args(["--metrics-addr=0", "--health-addr=0", "--concurrent=20"]);
    server.run_client(controller, "kustomize-controller");

    // A round in which nothing changes shows that retries do not help.
    let mut state = reconcile_all(&server.api, 0);
    for round in 1.. {
        let previous = std::mem::replace(&mut state, reconcile_all(&server.api, round));
        if state == previous {
            break;
        }
        assert!(round < 10, "{state:#?}");
    }
    for (index, fleet) in fleets.iter().enumerate() {
        let own: Vec<_> = state
            .iter()
            .filter(|[namespace, ..]| *namespace == format!("fleet-{index}"))
            .collect();
        let is_ready = own
            .iter()
            .all(|[.., reason]| reason == "ReconciliationSucceeded");
        assert!(own.len() >= 3, "{own:?}");
        assert_eq!(is_ready, fleet.deadlock.is_none(), "{:#?}", fleet.folders);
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
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/artifact.tar.gz", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut head = BufReader::new(&stream).lines().map_while(Result::ok);
            if head.any(|line| line.is_empty()) {
                let _ = stream.write_all(&[b"HTTP/1.0 200 OK\r\n\r\n", &content[..]].concat());
            }
        }
    });
    url
}

/// Makes each Kustomization try once more. Returns their namespaces, names and results.
fn reconcile_all(api: &Api, round: usize) -> BTreeSet<[String; 3]> {
    let list = || {
        api.get(&format!("{KUSTOMIZATIONS}/kustomizations")).body["items"]
            .as_array()
            .unwrap()
            .clone()
    };
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let request = round.to_string();
    let patch = json!({"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": request}}});
    let mut results = BTreeSet::new();
    for one in list() {
        let [namespace, name] = ["namespace", "name"].map(|key| text(&one["metadata"][key]));
        api.patch(
            &format!("{KUSTOMIZATIONS}/namespaces/{namespace}/kustomizations/{name}"),
            &patch,
        )
        .unwrap();
        results.insert([namespace, name]);
    }
    let with_result = |[namespace, name]: [String; 2]| {
        let mut reason = String::new();
        wait_until("a Kustomization is reconciled", || {
            let one = api
                .get(&format!(
                    "{KUSTOMIZATIONS}/namespaces/{namespace}/kustomizations/{name}"
                ))
                .body;
            let status = &one["status"];
            let mut conditions = status["conditions"].as_array().into_iter().flatten();
            let ready = conditions.find(|condition| condition["type"] == "Ready");
            // A failing health check is retried at once, so its result is seldom visible.
            let is_ready = |ready: &&Value| ready["status"] == "True";
            reason = ready
                .filter(is_ready)
                .map_or("NotReady".to_owned(), |ready| text(&ready["reason"]));
            (status["lastHandledReconcileAt"] == request)
                .then_some(())
                .ok_or(one.to_string())
        });
        [namespace, name, reason]
    };
    results.into_iter().map(with_result).collect()
}
