//! `scripts/flux-bootstrap.sh` checks the cluster before it changes anything. `fake/kubectl` and `fake/helm` play the cluster and
//! record all calls.

use std::fs;
use std::process::Command;

use serde_json::Value as Json;
use tempfile::TempDir;
use test_support::repository;

use crate::tree::yaml;

struct Outcome {
    success: bool,
    output: String,
    /// The arguments of each call to kubectl and Helm.
    calls: String,
    /// The values that Helm received.
    values: String,
}

fn bootstrap(cluster: &str, synced: &str, unreachable: &str) -> Outcome {
    bootstrap_with_operator(cluster, synced, unreachable, "")
}

fn bootstrap_with_operator(cluster: &str, synced: &str, unreachable: &str, operator: &str) -> Outcome {
    let directory = TempDir::new().unwrap();
    let calls = directory.path().join("calls");
    let values = directory.path().join("values");
    let fake = repository().join("acceptance-tests/flux-tree/tests/fake");
    let path = format!("{}:{}", fake.display(), std::env::var("PATH").unwrap());
    let output = Command::new(repository().join("scripts/flux-bootstrap.sh"))
        .arg(cluster)
        .envs([("PATH", path.as_str()), ("SYNCED", synced), ("UNREACHABLE", unreachable), ("OPERATOR", operator)])
        .envs([("CALLS", &calls), ("VALUES", &values)])
        .env_remove("SOPS_AGE_KEY_FILE")
        .output()
        .unwrap();
    Outcome {
        success: output.status.success(),
        output: format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr)),
        calls: fs::read_to_string(calls).unwrap(),
        values: fs::read_to_string(values).unwrap_or_default(),
    }
}

#[test]
fn installs_flux_in_a_new_cluster() {
    let outcome = bootstrap("prod-nyc1", "", "");
    assert!(outcome.success, "{}", outcome.output);
    let announcement = "Installing Flux for prod-nyc1 in the context `admin@shop`: https://shop.example:6443\n";
    assert!(outcome.output.starts_with(announcement), "{}", outcome.output);
    let apply = "apply --server-side --force-conflicts --filename flux/clusters/prod-nyc1/cluster-settings.yaml";
    assert!(outcome.calls.contains(apply), "{}", outcome.calls);
}

#[test]
fn installs_the_release_that_flux_adopts() {
    let outcome = bootstrap("prod-nyc1", "", "");
    let release = yaml("flux/infrastructure/base/controllers/flux-operator/helmrelease.yaml");
    let source = yaml("flux/infrastructure/base/sources/flux-operator.yaml");
    let [name, chart, version, namespace] = [
        &release["spec"]["releaseName"],
        &source["spec"]["url"],
        &source["spec"]["ref"]["tag"],
        &release["metadata"]["namespace"],
    ]
    .map(|value| value.as_str().unwrap());
    let install = format!("helm upgrade {name} {chart} --install --version {version} --namespace {namespace} ");
    assert!(outcome.calls.contains(&install), "{}", outcome.calls);
    assert_eq!(serde_saphyr::from_str::<Json>(&outcome.values).unwrap(), release["spec"]["values"]);
    assert!(!outcome.values.contains("${"), "the script substitutes no variables: {}", outcome.values);
}

#[test]
fn installs_the_operator_unless_flux_manages_it() {
    for (operator, deletes, installs) in
        [("", false, true), ("kubectl", true, true), ("helm", false, true), ("flux", false, false)]
    {
        let outcome = bootstrap_with_operator("prod-nyc1", "flux/clusters/prod-nyc1", "", operator);
        assert!(outcome.success, "{operator}: {}", outcome.output);
        let actual = (outcome.calls.contains("delete deployment.apps/flux-operator"), outcome.calls.contains("helm upgrade"));
        assert_eq!(actual, (deletes, installs), "{operator}: {}", outcome.calls);
    }
}

#[test]
fn updates_a_cluster_that_syncs_the_same_directory() {
    for synced in ["flux/clusters/prod-nyc1", "./flux/clusters/prod-nyc1/"] {
        let outcome = bootstrap("prod-nyc1", synced, "");
        assert!(outcome.success, "{synced}: {}", outcome.output);
        assert!(outcome.calls.contains("apply --server-side"), "{synced}: {}", outcome.calls);
    }
}

#[test]
fn refuses_a_cluster_that_syncs_another_directory() {
    let outcome = bootstrap("prod-nyc1", "flux/clusters/staging-nyc1", "");
    assert!(!outcome.success);
    let refusal = "Flux in this cluster syncs flux/clusters/staging-nyc1, not flux/clusters/prod-nyc1. Nothing was changed.";
    assert!(outcome.output.contains(refusal), "{}", outcome.output);
    assert!(!outcome.calls.contains("apply") && !outcome.calls.contains("create"), "{}", outcome.calls);
}

#[test]
fn changes_nothing_if_the_cluster_does_not_answer() {
    let outcome = bootstrap("prod-nyc1", "", "yes");
    assert!(!outcome.success, "{}", outcome.output);
    assert!(!outcome.calls.contains("apply") && !outcome.calls.contains("create"), "{}", outcome.calls);
}
