//! A node that is ready, but whose CNI does not run.

use serde_json::json;
use talos::lifecycle::NodeReadiness;

use crate::{ignore_progress, kubernetes_api::FakeKubernetesApi, kubernetes_operation};

#[tokio::test]
async fn waits_for_the_agent_of_the_cni_unless_the_user_installs_it_later() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    let owner = json!({ "apiVersion": "apps/v1", "kind": "DaemonSet", "name": "a", "uid": "1" });
    let volume = json!({ "name": "a", "hostPath": { "path": "/opt/cni/bin" } });
    let exit = json!({ "terminated": { "exitCode": 1, "reason": "Error" } });
    api.state.lock().unwrap().system_pods = vec![json!({
        "metadata": { "namespace": "calico-system", "name": "a", "ownerReferences": [owner] },
        "spec": { "nodeName": "worker", "hostNetwork": true, "volumes": [volume] },
        "status": { "containerStatuses": [{ "restartCount": 2, "state": exit }] },
    })];
    let repair = |line: &str| {
        let reason = "`worker` has no network: pod `calico-system/a` keeps crashing";
        assert!(line.ends_with(reason), "{line}");
        api.state.lock().unwrap().system_pods.clear();
    };
    let operation = kubernetes_operation(&api, &repair);
    let names = ["worker".to_owned()];
    for (readiness, crashing) in [(NodeReadiness::Registered, 1), (NodeReadiness::Ready, 0)] {
        let wait = operation.wait_for_kubernetes_nodes(&names, readiness);
        wait.await.unwrap();
        assert_eq!(api.state.lock().unwrap().system_pods.len(), crashing);
    }
}

#[tokio::test]
async fn a_wait_for_one_node_reads_nothing_about_other_nodes() {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    let operation = kubernetes_operation(&api, &ignore_progress);
    let names = ["worker".to_owned()];
    for readiness in [NodeReadiness::Registered, NodeReadiness::Ready] {
        let wait = operation.wait_for_kubernetes_nodes(&names, readiness);
        wait.await.unwrap();
    }
    let requests = api.state.lock().unwrap().requests.clone();
    let names_the_node = |request: &String| request.contains("worker");
    assert!(requests.iter().all(names_the_node), "{requests:?}");
}
