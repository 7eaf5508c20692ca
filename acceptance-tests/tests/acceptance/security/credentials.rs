//! Verifies `kubeconfig` and `talosconfig` with openssl and the CAs in the machine configs.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;
use talos::client::{Client, ErrorKind, Identity};
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions;
use crate::harness::world::World;

fn decode(folder: &Path, name: &str, value: &Json) -> PathBuf {
    let path = folder.join(name);
    let pem = String::from_utf8(STANDARD.decode(value.as_str().unwrap()).unwrap()).unwrap();
    // openssl does not know Talos' PEM label.
    fs::write(&path, pem.replace("ED25519 PRIVATE KEY", "PRIVATE KEY")).unwrap();
    path
}

fn openssl(arguments: &[&str]) -> String {
    let output = Command::new("openssl").args(arguments).output().unwrap();
    assert!(
        output.status.success(),
        "openssl {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8_lossy(&output.stdout).into_owned()
}

async fn credentials_are_signed_by_the_clusters_cas(world: &World, workspace: &Workspace) {
    let cluster = assertions::cluster(workspace).await;
    let node = cluster["nodes"]["control-plane-0"]["instance_id"].as_str();
    let config = world.nodes().unwrap().config(node.unwrap()).unwrap();
    let config = assertions::parsed_config(&config);
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, value: &Json| decode(folder.path(), name, value).display().to_string();

    let kubeconfig: Json = serde_saphyr::from_str(cluster["kubeconfig"].as_str().unwrap()).unwrap();
    let user = &kubeconfig["users"][0]["user"];
    let authority = &kubeconfig["clusters"][0]["cluster"];
    assert_eq!(authority["server"], cluster["endpoint"]);
    let ca = &authority["certificate-authority-data"];
    assert_eq!(
        *ca,
        STANDARD.encode(
            config["KubeAPIServerCAConfig"]["issuingCA"]["cert"]
                .as_str()
                .unwrap()
        )
    );
    let ca = file("k8s-ca.crt", ca);
    let certificate = file("k8s.crt", &user["client-certificate-data"]);
    openssl(&[
        "verify",
        "-purpose",
        "sslclient",
        "-CAfile",
        &ca,
        &certificate,
    ]);
    let key = file("k8s.key", &user["client-key-data"]);
    assert_eq!(
        openssl(&["pkey", "-in", &key, "-pubout"]),
        openssl(&["x509", "-in", &certificate, "-noout", "-pubkey"])
    );
    assert!(
        openssl(&["x509", "-in", &certificate, "-noout", "-subject"]).contains("inferadb:admins")
    );

    let talosconfig: Json =
        serde_saphyr::from_str(cluster["talosconfig"].as_str().unwrap()).unwrap();
    let context = &talosconfig["contexts"][talosconfig["context"].as_str().unwrap()];
    assert_eq!(context["ca"], config["machine"]["ca"]["crt"]);
    let ca = file("talos-ca.crt", &config["machine"]["ca"]["crt"]);
    let certificate = file("talos.crt", &context["crt"]);
    openssl(&[
        "verify",
        "-purpose",
        "sslclient",
        "-CAfile",
        &ca,
        &certificate,
    ]);
    let key = file("talos.key", &context["key"]);
    assert_eq!(
        openssl(&["pkey", "-in", &key, "-pubout"]),
        openssl(&["x509", "-in", &certificate, "-noout", "-pubkey"])
    );
    assert!(openssl(&["x509", "-in", &certificate, "-noout", "-subject"]).contains("os:admin"));
}

#[acceptance(opentofu, slow)]
async fn credentials_leave_the_state_if_the_setting_is_unknown_in_the_plan(kind: Kind) {
    let world = World::start().await;
    let configuration = |extra: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.extra = extra.into();
        })
    };
    let workspace = world.workspace(kind, &configuration("credentials_in_state = true"));
    workspace.apply().await.unwrap().succeeds();
    assert!(workspace.attributes("inferadb_cluster.demo").await.unwrap()["kubeconfig"].is_string());

    workspace
        .write(
            "stored.tf",
            "resource \"terraform_data\" \"stored\" {\n  input = false\n}\n",
        )
        .unwrap();
    workspace
        .write(
            "main.tf",
            &configuration("credentials_in_state = terraform_data.stored.output").hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        (&cluster["kubeconfig"], &cluster["talosconfig"]),
        (&Json::Null, &Json::Null)
    );
    workspace
        .write("main.tf", &configuration("").hcl())
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Returns a client with the credentials of one talosconfig and the CA of another.
fn client(credentials: &Json, trusted: &Json, node: &str) -> Client {
    let text = |context: &Json, name: &str| {
        String::from_utf8(STANDARD.decode(context[name].as_str().unwrap()).unwrap()).unwrap()
    };
    let identity = Identity::new(
        text(trusted, "ca"),
        text(credentials, "crt"),
        text(credentials, "key").into(),
    );
    Client::new(node, &identity).unwrap()
}

#[acceptance(needs = "openssl")]
async fn credentials_belong_to_one_cluster(kind: Kind) {
    let world = World::start().await;
    let one_node = |pods: &str| {
        let extra = format!("credentials_in_state = true\n  pod_cidr = \"{pods}\"");
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            it.extra = extra;
        })
    };
    let workspace = world.workspace(kind, &one_node("10.244.0.0/16"));
    let second = one_node("10.245.0.0/16").hcl();
    let second = &second[second.find("resource \"inferadb_cluster\"").unwrap()..];
    workspace
        .write("second.tf", &second.replace("\"demo\"", "\"second\""))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();

    credentials_are_signed_by_the_clusters_cas(&world, &workspace).await;
    a_talosconfig_works_only_for_its_own_cluster(&workspace).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

async fn a_talosconfig_works_only_for_its_own_cluster(workspace: &Workspace) {
    let mut contexts = Vec::new();
    let mut nodes = Vec::new();
    for address in ["inferadb_cluster.demo", "inferadb_cluster.second"] {
        let cluster = workspace.attributes(address).await.unwrap();
        let talosconfig: Json =
            serde_saphyr::from_str(cluster["talosconfig"].as_str().unwrap()).unwrap();
        contexts.push(talosconfig["contexts"][talosconfig["context"].as_str().unwrap()].clone());
        nodes.push(
            cluster["nodes"]["control-plane-0"]["public_ip"]
                .as_str()
                .unwrap()
                .to_owned(),
        );
    }
    for own in 0..2 {
        let other = 1 - own;
        client(&contexts[own], &contexts[own], &nodes[own])
            .version()
            .await
            .unwrap();
        let refused = client(&contexts[other], &contexts[own], &nodes[own])
            .version()
            .await
            .unwrap_err();
        assert!(
            matches!(refused.kind, ErrorKind::CertificateRejected(_)),
            "{refused}"
        );
    }
}
