//! Finding objects that an upgrade of Kubernetes would lose.

use crate::{ignore_progress, kubernetes_api::FakeKubernetesApi, kubernetes_operation};

async fn in_use(objects: Option<usize>, minor: u16) -> Vec<String> {
    let api = FakeKubernetesApi::start(Vec::new()).await;
    api.state.lock().unwrap().pod_scheduling_contexts = objects;
    // A single failure is no reason to refuse the upgrade.
    api.state.lock().unwrap().next_errors.push(503);
    kubernetes_operation(&api, &ignore_progress)
        .removed_apis_in_use(minor..=minor)
        .await
        .unwrap()
}

#[tokio::test]
async fn finds_objects_of_apis_that_the_new_version_has_removed() {
    assert_eq!(
        in_use(Some(1), 32).await,
        ["podschedulingcontexts.v1alpha3.resource.k8s.io"]
    );
    assert_eq!(in_use(Some(0), 32).await, [] as [String; 0]);
    assert!(in_use(None, 32).await.is_empty(), "the API is disabled");
}
