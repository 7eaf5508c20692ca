//! Drains nodes with the provider's code. Each test runs against the Kubernetes API of the sandbox
//! and against a real API server, which shows that they behave alike.

#![allow(clippy::panic, clippy::unwrap_used, reason = "tests panic")]

mod api;
mod cluster;
mod controllers;
mod server;

use std::time::Duration;

use serde_json::{Value as Json, json};
use talos::lifecycle::{Drained, Error};

use crate::cluster::Cluster;
use crate::server::Server;

const PATIENT: Duration = Duration::from_secs(30);
/// For drains that end with an error. Long enough for the first requests.
const SHORT: Duration = Duration::from_secs(10);

fn owned_by(kind: &str) -> Json {
    json!({ "ownerReferences": [{ "apiVersion": "apps/v1", "kind": kind, "name": "owner", "uid": "1234", "controller": true }] })
}

#[track_caller]
fn assert_empty(drained: &Result<Drained, Error>) {
    assert!(matches!(drained, Ok(Drained::Empty { .. })), "{drained:?}");
}

async fn evicts_pods_that_can_run_elsewhere(server: Server) {
    let cluster = Cluster::start(server, "owners").await;
    let finished = |phase: &str| json!({ "status": { "phase": phase } });
    cluster
        .add_pod("web", &json!({ "metadata": owned_by("ReplicaSet") }))
        .await;
    cluster
        .add_pod(
            "cache",
            &json!({ "spec": { "volumes": [{ "name": "data", "emptyDir": {} }] } }),
        )
        .await;
    cluster
        .add_pod("agent", &json!({ "metadata": owned_by("DaemonSet") }))
        .await;
    cluster
        .add_pod(
            "static",
            &json!({ "metadata": { "annotations": { "kubernetes.io/config.mirror": "hash" } } }),
        )
        .await;
    cluster.add_pod("succeeded", &finished("Succeeded")).await;
    cluster.add_pod("failed", &finished("Failed")).await;
    assert_empty(&cluster.drain(PATIENT).await);
    assert_eq!(
        cluster.pods().await,
        ["agent", "failed", "static", "succeeded"]
    );
    assert!(cluster.node().await.unschedulable);
}

async fn waits_until_terminating_pods_are_gone(server: Server) {
    let cluster = Cluster::start(server, "finalizers").await;
    cluster
        .add_pod(
            "web",
            &json!({ "metadata": { "finalizers": ["example.com/wait"] } }),
        )
        .await;
    let error = cluster.drain(SHORT).await.unwrap_err().to_string();
    assert!(error.contains("`finalizers/web` is terminating"), "{error}");
    cluster
        .patch("pods/web", &json!({ "metadata": { "finalizers": null } }))
        .await;
    assert_empty(&cluster.drain(PATIENT).await);
}

async fn names_the_disruption_budget_that_blocks(server: Server) {
    let cluster = Cluster::start(server, "blocked").await;
    cluster.add_pod("web", &json!({})).await;
    cluster.add_budget("at-least-one", "web").await;
    let error = cluster.drain(SHORT).await.unwrap_err().to_string();
    assert!(error.contains("`blocked/web`: Cannot evict pod"), "{error}");
    assert!(
        error.contains(
            "The disruption budget at-least-one needs 1 healthy pods and has 1 currently"
        ),
        "{error}"
    );
    assert_eq!(cluster.pods().await, ["web"]);
}

async fn continues_when_another_pod_is_ready(server: Server) {
    let cluster = Cluster::start(server, "replacement").await;
    let starting = json!({
        "metadata": { "labels": { "app": "web" } }, "spec": { "nodeName": "another" }, "status": { "conditions": [] },
    });
    cluster.add_pod("web", &json!({})).await;
    cluster.add_pod("web-2", &starting).await;
    cluster.add_budget("at-least-one", "web").await;
    let is_ready = json!({ "status": { "conditions": [{ "type": "Ready", "status": "True" }] } });
    let drained = cluster
        .drain_with(
            "at-least-one needs 1",
            cluster.patch("pods/web-2/status", &is_ready),
        )
        .await;
    assert_empty(&drained);
    assert_eq!(cluster.pods().await, ["web-2"]);
}

/// The API server also returns 429 while the disruption controller has not seen a new budget, and
/// asks to retry after 10 s.
async fn continues_when_a_new_budget_is_processed(server: Server) {
    let cluster = Cluster::start(server, "unprocessed").await;
    cluster.process_budgets(false);
    cluster.add_pod("web", &json!({})).await;
    cluster.add_pod("web-2", &json!({ "metadata": { "labels": { "app": "web" } }, "spec": { "nodeName": "another" } })).await;
    cluster.add_budget("new", "web").await;
    let process = async { cluster.process_budgets(true) };
    assert_empty(
        &cluster
            .drain_with(
                "The disruption budget new is still being processed",
                process,
            )
            .await,
    );
}

async fn fails_immediately_if_two_budgets_select_a_pod(server: Server) {
    let cluster = Cluster::start(server, "two-budgets").await;
    cluster.add_pod("web", &json!({})).await;
    cluster.add_budget("first", "web").await;
    cluster.add_budget("second", "web").await;
    let error = cluster.drain(PATIENT).await.unwrap_err();
    assert!(
        matches!(&error, Error::SeveralBudgets { pod, .. } if pod == "two-budgets/web"),
        "{error}"
    );
}

async fn removes_only_its_own_cordon(server: Server) {
    let cluster = Cluster::start(server, "cordons").await;
    assert_empty(&cluster.drain(PATIENT).await);
    assert!(cluster.node().await.cordoned_by_drain);
    cluster.uncordon().await;
    assert!(!cluster.node().await.unschedulable);

    cluster.cordon_with_kubectl(true).await;
    assert_empty(&cluster.drain(PATIENT).await);
    cluster.uncordon().await;
    assert!(
        cluster.node().await.unschedulable,
        "a user has cordoned the node before the drain"
    );

    cluster.cordon_with_kubectl(false).await;
    assert_empty(&cluster.drain(PATIENT).await);
    cluster.cordon_with_kubectl(false).await;
    cluster.cordon_with_kubectl(true).await;
    cluster.uncordon().await;
    assert!(
        cluster.node().await.unschedulable,
        "a user has cordoned the node after the drain"
    );
}

macro_rules! with_both_servers {
    ($($test:ident),* $(,)?) => {$(
        mod $test {
            #[tokio::test]
            async fn simulated() {
                super::$test(super::Server::simulated().await).await;
            }

            #[tokio::test]
            #[ignore = "needs etcd, kube-apiserver"]
            async fn live() {
                super::$test(super::Server::real()).await;
            }
        }
    )*};
}

with_both_servers!(
    evicts_pods_that_can_run_elsewhere,
    waits_until_terminating_pods_are_gone,
    names_the_disruption_budget_that_blocks,
    continues_when_another_pod_is_ready,
    continues_when_a_new_budget_is_processed,
    fails_immediately_if_two_budgets_select_a_pod,
    removes_only_its_own_cordon,
);
