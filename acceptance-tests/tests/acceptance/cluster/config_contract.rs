//! The format of the machine configs, and the patches that depend on it.

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::Kind;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use crate::harness::assertions;
use crate::harness::running::Running;

#[acceptance]
async fn a_new_cluster_can_have_an_earlier_contract(kind: Kind) {
    let settings = |contract: &str, level: &str| {
        let policy = json!({ "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{ "level": level }] });
        let patch = json!({ "cluster": { "apiServer": { "auditPolicy": policy } } });
        format!("config_contract = {contract}\nconfig_patches = [jsonencode({patch})]")
    };
    let earlier = format!("\"{PREVIOUS_TALOS}\"");
    let cluster = Running::create(kind, |it| {
        it.talos_version = TALOS.into();
        it.workers = 1;
        it.extra = settings(&earlier, "Request");
    })
    .await;
    let state = assertions::cluster(&cluster.workspace).await;
    assert_eq!(state["config_contract"], PREVIOUS_TALOS);

    cluster.configure(|it| {
        it.talos_version = TALOS.into();
        it.extra = settings("null", "Request");
    });
    cluster.plan().await.is_empty_plan();
    for (extra, error) in [
        (
            settings(&format!("\"{TALOS}\""), "Request"),
            "cannot be changed",
        ),
        (
            settings(&earlier, "Everything"),
            "auditPolicy.rules[0].level",
        ),
    ] {
        cluster.configure(|it| {
            it.talos_version = TALOS.into();
            it.extra = extra;
        });
        cluster.plan().await.fails().says(&[error]);
    }
}
