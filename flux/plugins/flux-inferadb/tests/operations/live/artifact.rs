//! The real source-controller keeps its artifact when it gets a new pod while the Git host is down.

use std::fs;
use std::net::TcpListener;
use std::process::{Child, Command};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_operations::clients::kubernetes::{Kind, Object, kinds};
use serde_json::{Value, json};
use test_server::{Response, git};
use test_support::api_server::wait_until;
use test_support::{program, repository};

use super::cluster::{Cluster, NAME};
use crate::workspace::{Run, Workspace};

const MANIFESTS: &str = "flux/optional/foundationdb/with-full/operations/artifact-copy";
const SOURCE: &str = "flux-system/flux-system";
const COPY: &str = "flux-system/artifact-copy";
const FIRST_PART: &str = "flux-system/artifact-copy-0";
const RELEASE: &str = "flux-system/release";
const RELEASE_COPY: &str = "flux-system/release-copy";
const SOURCES: &str = "source.toolkit.fluxcd.io/v1";
const RBAC: &str = "rbac.authorization.k8s.io/v1";

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

/// A pod of source-controller, with new volumes.
struct Pod(Child);

impl Pod {
    fn start(cluster: &Cluster) -> Self {
        let workspace = &cluster.workspace;
        workspace.shell("rm -rf pod && mkdir -p pod/data pod/artifact-copy");
        let parts = (0..8).flat_map(|part| [COPY, RELEASE_COPY].map(|it| format!("{it}-{part}")));
        for copy in parts.filter_map(|name| cluster.get(kinds::CONFIG_MAP, &name)) {
            for (name, content) in copy.0["binaryData"].as_object().unwrap() {
                let content = STANDARD.decode(content.as_str().unwrap()).unwrap();
                fs::write(workspace.path("pod/artifact-copy").join(name), content).unwrap();
            }
        }
        workspace.shell(&format!("cd pod/data\n{}", init_script()));
        let address = TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap();
        let controller = Command::new(program("source-controller"))
            .args(["--metrics-addr=0", "--health-addr=0", "--storage-path"])
            .arg(workspace.path("pod/data"))
            .arg(format!("--storage-addr={address}"))
            .arg(format!("--storage-adv-addr={address}"))
            .env(
                "KUBECONFIG",
                workspace.path(&format!("provider/{NAME}.kubeconfig")),
            )
            .spawn();
        Self(controller.unwrap())
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn init_script() -> String {
    let instance: Object = serde_saphyr::from_str(&read(
        "flux/clusters/prod-sfo1/flux-system/flux-instance.yaml",
    ))
    .unwrap();
    let patches = instance.items("/spec/kustomize/patches");
    let patch = patches
        .iter()
        .find(|patch| patch["target"]["name"] == "source-controller");
    let patch: Object = serde_saphyr::from_str(patch.unwrap()["patch"].as_str().unwrap()).unwrap();
    patch
        .text("/spec/template/spec/initContainers/0/args/0")
        .unwrap()
        .to_owned()
}

/// Returns both sources after the controller has handled a request.
fn reconcile(cluster: &Cluster, url: &str, request: &str) -> [Object; 2] {
    [SOURCE, RELEASE].map(|name| reconcile_source(cluster, name, url, request))
}

fn reconcile_source(cluster: &Cluster, name: &str, url: &str, request: &str) -> Object {
    let source = json!({
        "metadata": { "annotations": { "reconcile.fluxcd.io/requestedAt": request } },
        "spec": { "interval": "1h", "url": url, "ref": { "name": "refs/heads/main" } },
    });
    cluster.put(kinds::GIT_REPOSITORY, name, source);
    let source = || cluster.get(kinds::GIT_REPOSITORY, name).unwrap();
    wait_until("the source is reconciled", || {
        let source = source();
        let has_result = source.is_ready() || source.condition("FetchFailed").is_some();
        (has_result && source.text("/status/lastHandledReconcileAt") == Some(request))
            .ok_or(source.0["status"].to_string())
    });
    source()
}

#[test]
#[ignore = "needs etcd, kube-apiserver, source-controller, jq, schemas"]
fn the_artifact_survives_a_new_pod_without_the_git_host() {
    let cluster = Cluster::start();
    let workspace = &cluster.workspace;
    cluster.delete(kinds::GIT_REPOSITORY, SOURCE);
    cluster.install_definitions(&[
        kinds::HELM_REPOSITORY,
        kinds::OCI_REPOSITORY,
        Kind::new(SOURCES, "Bucket", "buckets"),
        Kind::new(SOURCES, "HelmChart", "helmcharts"),
    ]);
    let access = [
        Kind::new("v1", "ServiceAccount", "serviceaccounts"),
        Kind::new(RBAC, "Role", "roles"),
        Kind::new(RBAC, "RoleBinding", "rolebindings"),
    ];
    for (text, kind) in read(&format!("{MANIFESTS}/rbac.yaml"))
        .split("---\n")
        .zip(access)
    {
        cluster.put(kind, COPY, serde_saphyr::from_str::<Value>(text).unwrap());
    }
    let source = json!({ "kind": "GitRepository", "name": "release" });
    let layer = json!({ "spec": { "interval": "1h", "prune": true, "sourceRef": source } });
    cluster.put(kinds::KUSTOMIZATION, "flux-system/sources", layer);
    let api = cluster.mount_service_account("artifact-copy", "account");
    let path = format!(
        "{}:{}",
        program("jq").parent().unwrap().display(),
        std::env::var("PATH").unwrap()
    );
    let copy = || {
        Run::of(
            Command::new("bash")
                .arg(repository().join(MANIFESTS).join("copy-artifact.sh"))
                .args([&api, "account"])
                .env("PATH", &path)
                .current_dir(workspace.path("")),
        )
    };
    let folder = workspace.path("");
    let address = test_server::serve(move |request| {
        if folder.join("down").exists() {
            Response::empty(503)
        } else {
            git::answer(&folder, request)
        }
    });
    let url = format!("http://{address}/deploy");

    let pod = Pod::start(&cluster);
    // More than one ConfigMap holds.
    workspace.shell("head -c 2500000 /dev/urandom >flux/large && git add flux");
    // The second commit has the content of the first.
    let [_, commit] = [(); 2].map(|()| {
        let commit = cluster.commit();
        reconcile(&cluster, &url, &commit);
        copy().exits(0).says(&format!("_release_{commit}"));
        commit
    });
    copy().exits(0).hides(&["Saved"]);
    let saved = cluster.get(kinds::CONFIG_MAP, FIRST_PART).unwrap();
    assert_eq!(saved.0["binaryData"].as_object().unwrap().len(), 1);

    workspace.write("down", "");
    drop(pod);
    let pod = Pod::start(&cluster);
    for source in reconcile(&cluster, &url, "new pod") {
        assert!(!source.is_ready());
        let artifact = source.text("/status/artifact/url").unwrap();
        let files = workspace.shell(&format!("curl --silent --fail {artifact} | tar -tz"));
        assert!(files.contains("flux/large"), "{files}");
    }

    // Whoever can write the copy must not decide what Flux applies.
    let forged = json!({ "binaryData": { format!("gitrepository_flux-system_flux-system_{commit}.tar.gz.0"): "YQ==" } });
    cluster.put(kinds::CONFIG_MAP, FIRST_PART, forged);
    drop(pod);
    let _pod = Pod::start(&cluster);
    reconcile(&cluster, &url, "forged copy");
    copy().exits(1).says("Flux has no artifact");
}

/// source-controller names the artifact of an `OCIRepository` after its digest.
#[test]
fn restores_a_name_with_a_colon() {
    let workspace = Workspace::new();
    workspace.write(
        "artifact-copy/ocirepository_flux-system_release_sha256--1.tar.gz.0",
        "a",
    );
    workspace.shell(&format!("mkdir data; cd data\n{}", init_script()));
    assert_eq!(
        workspace.read("data/ocirepository/flux-system/release/sha256:1.tar.gz"),
        "a"
    );
}
