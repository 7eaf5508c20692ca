//! Draining, deleting and waiting for Kubernetes nodes.

use std::sync::Mutex;

use serde_json::json;
use talos::lifecycle::{Drained, NodeReadiness};

use crate::{
    ignore_progress,
    kubernetes_api::{FakeKubernetesApi, FakePod},
    kubernetes_operation,
};

#[tokio::test]
async fn evicts_pods_as_their_disruption_budgets_allow() {
    let daemon_set = json!({ "ownerReferences": [{ "apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1", "controller": true }] });
    let static_pod = json!({ "annotations": { "kubernetes.io/config.mirror": "hash" } });
    let api = FakeKubernetesApi::start(vec![
        FakePod {
            blocked_evictions: 2,
            ..FakePod::new("database")
        },
        FakePod::new("web"),
        FakePod {
            metadata: daemon_set,
            ..FakePod::new("daemon")
        },
        FakePod {
            metadata: static_pod,
            ..FakePod::new("static")
        },
    ])
    .await;
    let lines = Mutex::new(Vec::new());
    let progress = |line: &str| lines.lock().unwrap().push(line.to_owned());
    let drained = kubernetes_operation(&api, &progress)
        .drain("worker")
        .await
        .unwrap();
    assert_eq!(
        drained,
        Drained::Empty {
            uid: "node-uid".to_owned()
        }
    );
    let state = api.state.lock().unwrap();
    assert_eq!(
        state.changes,
        [
            "cordoned true",
            "evict database",
            "evict web",
            "evict database",
            "evict database"
        ]
    );
    assert_eq!(
        state.pods.iter().map(|pod| pod.name).collect::<Vec<_>>(),
        ["daemon", "static"]
    );
    let lines = lines.lock().unwrap();
    assert!(
        lines[0].contains("`default/database`: Cannot evict pod as it would violate"),
        "{lines:?}"
    );
}

#[tokio::test]
async fn uncordons_only_nodes_that_it_has_drained() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    api.state.lock().unwrap().cordoned = true;
    let operation = kubernetes_operation(&api, &ignore_progress);
    operation.uncordon("worker").await.unwrap();
    assert!(
        api.state.lock().unwrap().changes.is_empty(),
        "someone else has cordoned the node"
    );

    api.state.lock().unwrap().cordoned = false;
    operation.drain("worker").await.unwrap();
    operation.uncordon("worker").await.unwrap();
    assert_eq!(
        api.state.lock().unwrap().changes,
        ["cordoned true", "cordoned false"]
    );
}

#[tokio::test]
async fn keeps_a_cordon_that_a_user_has_set_after_a_drain() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    let operation = kubernetes_operation(&api, &ignore_progress);
    operation.drain("worker").await.unwrap();
    for cordoned in [false, true] {
        api.state.lock().unwrap().set_cordon_with_kubectl(cordoned);
    }
    operation.uncordon("worker").await.unwrap();
    assert!(api.state.lock().unwrap().cordoned);
}

#[tokio::test]
async fn retries_if_the_api_fails() {
    let api = FakeKubernetesApi::start(vec![FakePod::new("web")]).await;
    api.state.lock().unwrap().next_errors = vec![503, 500, 429];
    let drained = kubernetes_operation(&api, &ignore_progress)
        .drain("worker")
        .await
        .unwrap();
    assert_eq!(
        drained,
        Drained::Empty {
            uid: "node-uid".to_owned()
        }
    );
}

#[tokio::test]
async fn does_not_retry_if_the_api_rejects_the_certificate() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    api.state.lock().unwrap().next_errors = vec![401];
    let error = kubernetes_operation(&api, &ignore_progress)
        .drain("worker")
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("returned 401") && error.contains(&api.url),
        "{error}"
    );
}

#[tokio::test]
async fn deletes_only_the_node_with_this_uid() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    kubernetes_operation(&api, &ignore_progress)
        .delete_kubernetes_node("worker", "another-uid")
        .await
        .unwrap();
    assert!(!api.state.lock().unwrap().deleted);
    for _ in 0..2 {
        kubernetes_operation(&api, &ignore_progress)
            .delete_kubernetes_node("worker", "node-uid")
            .await
            .unwrap();
    }
    assert_eq!(api.state.lock().unwrap().changes, ["deleted"]);
    let drained = kubernetes_operation(&api, &ignore_progress)
        .drain("worker")
        .await
        .unwrap();
    assert_eq!(drained, Drained::NotRegistered);
}

#[tokio::test]
async fn waits_for_the_api_and_its_nodes() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    api.state.lock().unwrap().next_errors = vec![500, 503];
    let operation = kubernetes_operation(&api, &ignore_progress);
    let version = operation.wait_for_kubernetes_api().await.unwrap();
    assert_eq!(version, "v1.35.4");
    let nodes = operation
        .wait_for_kubernetes_nodes(&["worker".to_owned()], NodeReadiness::Ready)
        .await
        .unwrap();
    assert_eq!(nodes["worker"].uid, "node-uid");
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(5);
    let names = ["worker".to_owned(), "other".to_owned()];
    let error = operation
        .with_deadline(deadline)
        .wait_for_kubernetes_nodes(&names, NodeReadiness::Registered)
        .await
        .unwrap_err();
    assert!(
        error
            .to_string()
            .contains("1 of 2 nodes are registered; `other` is not registered"),
        "{error}"
    );
}
