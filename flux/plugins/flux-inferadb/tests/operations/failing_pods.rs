//! `status` and the waits of `bootstrap` say why pods do not start.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use crate::bootstrap::trial_with;
use crate::fake_api::{self, FakeApi, Refusal};
use crate::workspace::{Run, Workspace};

const PASSWORD: &str = "planted-database-password";

/// A cluster with these pods. Its Flux is ready once the test says so.
#[derive(Default)]
struct Api {
    pods: Mutex<Vec<Value>>,
    /// The objects of other kinds, each with its plural.
    others: Mutex<Vec<(&'static str, Value)>>,
    /// The last request to fetch the repository.
    request: Mutex<Value>,
    is_ready: AtomicBool,
}

impl Api {
    fn serve(workspace: &Workspace, cluster: &str, pods: Vec<Value>) -> Arc<Self> {
        let api = Arc::new(Self::default());
        *api.pods.lock().unwrap() = pods;
        workspace.add_credentials(cluster, &fake_api::serve(api.clone()), "");
        api
    }

    /// Runs a phase of `bootstrap`, and lets Flux become ready once the progress has this text.
    /// Returns all messages.
    fn bootstrap(&self, workspace: &Workspace, phase: &str, progress: &str) -> Vec<String> {
        let mut bootstrap = workspace
            .command(&format!(
                "bootstrap trial --only {phase} --yes --timeout 2m"
            ))
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = Vec::new();
        for line in BufReader::new(bootstrap.stderr.take().unwrap()).lines() {
            let line = line.unwrap();
            if line.ends_with(progress) {
                self.is_ready.store(true, Ordering::SeqCst);
            }
            lines.push(line);
        }
        assert!(bootstrap.wait().unwrap().success(), "{lines:#?}");
        lines
    }
}

impl FakeApi for Api {
    fn admit(&self, _token: &str) -> Result<(), Refusal> {
        Ok(())
    }

    fn request(&self, _method: &str, path: &str, body: &Value) -> Option<Value> {
        let with_status = |status: &str, message: &str| {
            let ready = json!({ "type": "Ready", "status": status, "message": message });
            json!({ "metadata": { "name": "flux-system" }, "status": { "conditions": [ready] } })
        };
        let is_source = path.ends_with("/gitrepositories/flux-system");
        let mut object = if is_source || self.is_ready.load(Ordering::SeqCst) {
            with_status("True", "")
        } else {
            with_status("Unknown", "Reconciliation in progress")
        };
        let mut request = self.request.lock().unwrap();
        if is_source && !body.is_null() {
            *request = body["metadata"]["annotations"]["reconcile.fluxcd.io/requestedAt"].clone();
        }
        object["status"]["lastHandledReconcileAt"] = request.clone();
        // As the `FluxInstance` and as flux-operator's Deployment, it needs no installation.
        object["metadata"]["labels"] = json!({ "helm.toolkit.fluxcd.io/name": "flux-operator" });
        let sync =
            json!({ "url": "https://git.example/fork.git", "path": "flux/clusters/trial-nyc1" });
        object["spec"] = json!({ "sync": sync });
        Some(object)
    }

    fn items(&self, path: &str, _selector: Option<&str>) -> Option<Vec<Value>> {
        Some(match path.rsplit('/').next()? {
            "pods" => self.pods.lock().unwrap().clone(),
            // The Base64 of `PASSWORD`.
            "secrets" => {
                vec![json!({ "data": { "password": "cGxhbnRlZC1kYXRhYmFzZS1wYXNzd29yZA==" } })]
            }
            plural => {
                let mut others = self.others.lock().unwrap().clone();
                others.retain(|(kind, _)| *kind == plural);
                others.into_iter().map(|(_, object)| object).collect()
            }
        })
    }
}

/// Returns an old pod on the node `general-0` whose container has this status.
fn pod(name: &str, image: &str, mut container: Value) -> Value {
    let (namespace, name) = name.split_once('/').unwrap();
    container["name"] = json!("main");
    container["image"] = json!(image);
    json!({
        "metadata": { "namespace": namespace, "name": name, "creationTimestamp": "2020-01-01T00:00:00Z" },
        "spec": { "nodeName": "general-0" },
        "status": { "containerStatuses": [container] },
    })
}

fn waiting(reason: &str, message: &str) -> Value {
    json!({ "state": { "waiting": { "reason": reason, "message": message } } })
}

fn crashed(log: &str) -> Value {
    let exit = json!({ "exitCode": 255, "reason": "Error", "message": log });
    json!({ "restartCount": 3, "state": { "terminated": exit } })
}

fn unschedulable(name: &str) -> Value {
    let mut pod = pod(name, "", json!({}));
    let condition = json!({ "type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "2 nodes had taints." });
    pod["status"] = json!({ "conditions": [condition] });
    pod
}

#[test]
fn status_starts_with_the_crashing_cni_and_does_not_advise_bootstrap() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    let log = "time=T level=fatal msg=\"WireGuard not supported\"\ntime=T level=info msg=Stopped\n";
    let mut agent = pod("kube-system/cilium-a", "cilium:v1@sha256:00", crashed(log));
    agent["spec"]["hostNetwork"] = json!(true);
    let config = waiting("CreateContainerConfigError", "secret \"db\" not found");
    let pods = vec![
        unschedulable("flux-system/flux-operator-a"),
        pod("hello/web-a", "web:1", config),
        agent,
    ];
    let api = Api::serve(&workspace, "prod-nyc1", pods);
    workspace
        .run("status")
        .says(
            "  ✗ Pod kube-system/cilium-a: container main exits with code 255 (Error), 3 restarts, \
             with image `cilium:v1` on node `general-0`: level=fatal msg=\"WireGuard not supported\"\n  \
             ✗ Pod hello/web-a: CreateContainerConfigError: secret \"db\" not found, with image \
             `web:1` on node `general-0`\n  \
             ✗ Pod flux-system/flux-operator-a: Unschedulable: 2 nodes had taints.\n",
        )
        .hides(&["flux inferadb bootstrap"]);

    api.pods.lock().unwrap().clear();
    workspace.run("status").says("flux inferadb bootstrap prod");
}

#[test]
fn status_lists_each_app_with_its_images() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[("apps", json!({ "blog": {}, "shop": {} }))]);
    let api = Api::serve(&workspace, "prod-nyc1", Vec::new());
    for namespace in ["shop", "monitoring"] {
        let pod = json!({ "spec": { "containers": [{ "image": format!("{namespace}:1.2") }] } });
        let deployment = json!({
            "metadata": { "name": "web", "namespace": namespace },
            "spec": { "replicas": 2, "template": pod },
            "status": { "readyReplicas": 1 },
        });
        api.others.lock().unwrap().push(("deployments", deployment));
    }
    workspace
        .run("status")
        .says("prod-nyc1  blog  -         -      -\nprod-nyc1  shop  web       1/2    shop:1.2\n")
        .hides(&["monitoring:1.2"]);
    let json = workspace.run("status -o json").json();
    let workload = &json["clusters"][0]["apps"][1]["workloads"][0];
    assert_eq!(workload["images"], json!(["shop:1.2"]));
}

#[test]
fn only_a_new_database_without_a_status_is_starting() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    let api = Api::serve(&workspace, "prod-nyc1", Vec::new());
    let now = workspace.shell("date -u +%FT%TZ");
    for (created, is_available, health) in [
        (now.as_str(), true, "starting"),
        (&now, false, "unknown"),
        ("2020-01-01T00:00:00Z", true, "unknown"),
    ] {
        let database = json!({
            "metadata": { "creationTimestamp": created },
            "status": { "health": { "available": is_available } },
        });
        *api.others.lock().unwrap() = vec![("foundationdbclusters", database)];
        let json = workspace.run("status -o json").json();
        assert_eq!(json["clusters"][0]["database"]["health"], health);
    }
}

#[test]
fn status_names_a_container_status_that_it_cannot_read() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    let pods = vec![pod("hello/web-a", "web:1", json!({ "restartCount": "x" }))];
    Api::serve(&workspace, "prod-nyc1", pods);
    workspace
        .run("status")
        .says("cannot read the status of `hello/web-a`")
        .says("Not checked: Pod");
}

#[test]
fn bootstrap_names_failing_pods_while_flux_only_reports_progress() {
    let workspace = trial_with("--components");
    let error = "Back-off pulling image \"web:9\": ErrImagePull: rpc error: code = NotFound desc = \
                 failed to pull and unpack image \"r.io/web:9\": failed to resolve reference \
                 \"r.io/web:9\": r.io/web:9: not found";
    let mut new = unschedulable("hello/new-a");
    new["metadata"]["creationTimestamp"] = json!("2999-01-01T00:00:00Z");
    let pods = vec![
        pod("hello/web-a", "web:9", waiting("ImagePullBackOff", error)),
        pod(
            "hello/job-a",
            "job:1",
            crashed(&format!("refused {PASSWORD}")),
        ),
        pod("hello/slow-a", "slow:1", waiting("ContainerCreating", "")),
        new,
    ];
    let api = Api::serve(&workspace, "trial-nyc1", pods);
    let progress = "cannot pull the image of pod hello/web-a; Reconciliation in progress";
    let mut lines = api.bootstrap(&workspace, "ready", progress);
    assert!(!lines.concat().contains("newer revision"), "{lines:#?}");
    lines.retain(|line| line.starts_with("warning: Pod"));
    assert_eq!(
        lines,
        [
            "warning: Pod hello/web-a: ImagePullBackOff: node `general-0` cannot pull \
             `r.io/web:9`: not found. Correct the name or the tag, or push the image.",
            "warning: Pod hello/job-a: container main exits with code 255 (Error), 3 restarts, \
             with image `job:1` on node `general-0`: refused [redacted]",
        ]
    );
}

#[test]
fn bootstrap_says_why_flux_operator_does_not_start() {
    let workspace = trial_with("--domain example.com --components");
    workspace.install("helm", "#!/bin/sh\necho v4.0.0");
    let pods = vec![unschedulable("flux-system/flux-operator-a")];
    let api = Api::serve(&workspace, "trial-nyc1", pods);
    let progress = "no node can run pod flux-system/flux-operator-a; Reconciliation in progress";
    let lines = api.bootstrap(&workspace, "flux", progress);
    let warning = "warning: Pod flux-system/flux-operator-a: Unschedulable: 2 nodes had taints.";
    assert!(lines.iter().any(|line| line == warning), "{lines:#?}");
}

#[test]
fn status_reaches_the_cluster_although_downloads_have_a_proxy() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    Api::serve(&workspace, "prod-nyc1", vec![unschedulable("hello/web-a")]);
    let mut status = workspace.command("status");
    Run::of(status.env("HTTPS_PROXY", "http://127.0.0.1:1")).says("web-a");
}
