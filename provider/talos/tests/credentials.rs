//! Verifies secrets and credentials with OpenSSL and Talos' own library.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests panic and print"
)]

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use talos::credentials::{admin_talosconfig, kubeconfig, kubernetes_certificate};
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::yaml::{self, Node};
use test_support::machinery::Machinery;
use time::Duration;

/// Shared by all tests, because generating the RSA key takes seconds.
static BUNDLE: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::generate().unwrap());

fn openssl(arguments: &[&str]) -> String {
    let output = Command::new("openssl")
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .expect("openssl is not installed");
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

/// Decodes the base64 value at a path.
fn decoded_at(node: &Node, path: &[&str]) -> Vec<u8> {
    let text = path
        .iter()
        .fold(node, |node, key| match key.parse::<usize>() {
            Ok(index) => match &node.value {
                yaml::Value::List(items) => &items[index],
                _ => panic!("no list at {key}"),
            },
            Err(_) => node.get(key).unwrap_or_else(|| panic!("no {key}")),
        });
    STANDARD.decode(text.scalar().unwrap()).unwrap()
}

fn file(folder: &Path, name: &str, content: &[u8]) -> String {
    let path = folder.join(name);
    std::fs::write(&path, content).unwrap();
    path.to_str().unwrap().to_owned()
}

/// Verifies a client certificate, its key and its CA. Returns the certificate as text.
fn verify(ca: &[u8], certificate: &[u8], key: &[u8]) -> String {
    let folder = tempfile::tempdir().unwrap();
    let ca = file(folder.path(), "ca.pem", ca);
    let certificate = file(folder.path(), "crt.pem", certificate);
    // OpenSSL does not know the label that Talos uses for Ed25519 keys.
    let key = String::from_utf8(key.to_vec())
        .unwrap()
        .replace("ED25519 PRIVATE", "PRIVATE");
    let key = file(folder.path(), "key.pem", key.as_bytes());
    let result = openssl(&[
        "verify",
        "-purpose",
        "sslclient",
        "-CAfile",
        &ca,
        &certificate,
    ]);
    assert!(result.contains("OK"), "{result}");
    let certificate_public_key = openssl(&["x509", "-in", &certificate, "-noout", "-pubkey"]);
    let key_public_key = openssl(&["pkey", "-in", &key, "-pubout"]);
    assert_eq!(certificate_public_key, key_public_key);
    openssl(&["x509", "-in", &certificate, "-noout", "-text"])
}

#[test]
#[ignore = "needs openssl"]
fn a_temporary_ca_admits_no_client() {
    let temporary = |node| BUNDLE.temporary(node).unwrap();
    let ca = |node| temporary(node).ca_certificates().talos;
    assert_eq!(ca("control-plane-0"), ca("control-plane-0"));
    assert_ne!(ca("control-plane-0"), ca("control-plane-1"));

    let secrets = temporary("control-plane-0");
    assert!(!BUNDLE.appears_in(&secrets.to_file(&ClusterDetails::default())));
    let text = admin_talosconfig(&secrets, "prod", &[], &[], Duration::hours(1)).unwrap();
    let config = &yaml::parse(&text).unwrap()[0];
    let folder = tempfile::tempdir().unwrap();
    let [ca, client] = ["ca", "crt"].map(|name| {
        let pem = decoded_at(config, &["contexts", "prod", name]);
        file(folder.path(), name, &pem)
    });
    let verify = |purpose| openssl(&["verify", "-purpose", purpose, "-CAfile", &ca, &client]);
    assert!(verify("any").contains("OK"));
    let refusal = verify("sslclient");
    assert!(refusal.contains("certificate purpose"), "{refusal}");
}

#[test]
#[ignore = "needs openssl"]
fn talosconfig_has_a_valid_client_certificate() {
    let text = admin_talosconfig(
        &BUNDLE,
        "prod",
        &["10.0.0.1".to_owned()],
        &[],
        Duration::hours(1),
    )
    .unwrap();
    let config = &yaml::parse(&text).unwrap()[0];
    assert_eq!(config.get("context").and_then(Node::scalar), Some("prod"));
    let context = ["contexts", "prod"];
    let part = |name| decoded_at(config, &[&context[..], &[name]].concat());
    let certificate = verify(&part("ca"), &part("crt"), &part("key"));
    assert!(
        certificate.contains("O = os:admin") || certificate.contains("O=os:admin"),
        "{certificate}"
    );
    assert!(
        certificate.contains("TLS Web Client Authentication") && !certificate.contains("Server")
    );
    assert!(certificate.contains("ED25519"));
}

#[test]
#[ignore = "needs openssl"]
fn kubeconfig_has_a_valid_client_certificate() {
    // Longer than the 64 characters that X.520 allows. Go accepts it.
    let name = "arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_Admin_0123456789abcdef/ada";
    let groups = ["inferadb:admins".to_owned()];
    let client = kubernetes_certificate(&BUNDLE, name, &groups, Duration::HOUR).unwrap();
    let text = kubeconfig(&BUNDLE, "prod", "https://api.example.com:6443", &client);
    let config = &yaml::parse(&text).unwrap()[0];
    assert_eq!(
        config.get("current-context").and_then(Node::scalar),
        Some("admin@prod")
    );
    let ca = decoded_at(
        config,
        &["clusters", "0", "cluster", "certificate-authority-data"],
    );
    let user = |name| decoded_at(config, &["users", "0", "user", name]);
    let certificate = verify(
        &ca,
        &user("client-certificate-data"),
        &user("client-key-data"),
    );
    assert!(
        certificate.contains("inferadb:admins") && certificate.contains(name),
        "{certificate}"
    );
    assert!(certificate.contains("Digital Signature, Key Encipherment"));
}

/// A plan must not accept user data that is too large with the real key.
#[test]
fn the_placeholder_key_is_as_long_as_a_real_one() {
    let length = |bundle: &SecretsBundle| {
        bundle
            .secret_strings()
            .iter()
            .find(|text| text.contains("BEGIN RSA"))
            .unwrap()
            .len()
    };
    let placeholder = length(&SecretsBundle::placeholder().unwrap());
    let real = length(&BUNDLE);
    assert!(
        (real..real + 20).contains(&placeholder),
        "{placeholder}, {real}"
    );
}

#[test]
#[ignore = "needs openssl"]
fn service_account_key_is_rsa_4096() {
    let key = BUNDLE
        .secret_strings()
        .into_iter()
        .find(|text| text.starts_with("-----BEGIN RSA PRIVATE KEY-----"))
        .unwrap();
    let folder = tempfile::tempdir().unwrap();
    let path = file(folder.path(), "sa.pem", key.as_bytes());
    let text = openssl(&["rsa", "-in", &path, "-noout", "-check", "-text"]);
    assert!(
        text.contains("4096 bit") && text.contains("RSA key ok"),
        "{}",
        text.lines().next().unwrap()
    );
}

#[test]
fn bundles_can_be_serialized_and_have_unique_fingerprints() {
    let state = serde_json::to_string(&*BUNDLE).unwrap();
    let deserialized: SecretsBundle = serde_json::from_str(&state).unwrap();
    assert!(deserialized == *BUNDLE);
    let other = SecretsBundle::generate().unwrap();
    assert_eq!(deserialized.fingerprint(), BUNDLE.fingerprint());
    assert_ne!(other.fingerprint(), BUNDLE.fingerprint());
    assert_eq!(other.fingerprint().len(), 16);

    // Otherwise, a copy with one changed secret would pass for the cluster's.
    let [own, other] = [&*BUNDLE, &other].map(|it| serde_json::to_value(it).unwrap());
    for (field, value) in other.as_object().unwrap() {
        let mut changed = own.clone();
        changed[field] = value.clone();
        let changed: SecretsBundle = serde_json::from_value(changed).unwrap();
        assert_ne!(changed.fingerprint(), BUNDLE.fingerprint(), "{field}");
    }
}

#[test]
fn secret_strings_contains_every_secret() {
    let state: serde_json::Value = serde_json::to_value(&*BUNDLE).unwrap();
    let secrets = BUNDLE.secret_strings();
    let mut texts = Vec::new();
    collect(&state, "", &mut texts);
    for (path, text) in texts {
        let public = path.ends_with("/crt") || path == "/cluster_id";
        assert_eq!(
            secrets.iter().any(|secret| **secret == text),
            !public,
            "{path}"
        );
    }
}

fn collect(value: &serde_json::Value, path: &str, texts: &mut Vec<(String, String)>) {
    match value {
        serde_json::Value::String(text) => texts.push((path.to_owned(), text.clone())),
        serde_json::Value::Object(map) => {
            for (key, value) in map {
                collect(value, &format!("{path}/{key}"), texts);
            }
        }
        _ => {}
    }
}

#[test]
#[ignore = "needs machinery"]
fn talos_accepts_the_secrets() {
    for mut machinery in Machinery::all() {
        let state = serde_json::to_value(&*BUNDLE).unwrap();
        let pair = |name: &str| {
            json!({
                "Crt": STANDARD.encode(state[name]["crt"].as_str().unwrap()),
                "Key": STANDARD.encode(state[name]["key"].as_str().unwrap()),
            })
        };
        let secrets = json!({
            "Cluster": {"Id": state["cluster_id"], "Secret": state["cluster_secret"]},
            "Secrets": {"BootstrapToken": state["bootstrap_token"], "SecretboxEncryptionSecret": state["secretbox_key"]},
            "TrustdInfo": {"Token": state["trustd_token"]},
            "Certs": {
                "Etcd": pair("etcd"), "K8s": pair("kubernetes"), "K8sAggregator": pair("aggregator"), "OS": pair("os"),
                "K8sServiceAccount": {"Key": STANDARD.encode(state["service_account_key"].as_str().unwrap())},
            },
        });
        let request = json!({
            "op": "generate", "contract": "v1.13", "secrets": secrets, "cluster": "c", "kubernetes": "1.35.0",
            "endpoint": "https://api.example.com:6443", "role": "controlplane",
        });
        let config = machinery.request(&request).unwrap()["config"]
            .as_str()
            .unwrap()
            .to_owned();
        machinery.load(&config).unwrap();
        assert!(SecretsBundle::from_machine_config(config.as_bytes()).unwrap() == *BUNDLE);
    }
}
