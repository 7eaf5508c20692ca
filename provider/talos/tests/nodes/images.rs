//! Pulling images before an upgrade: which errors stop it.

use proto::talos::machine as wire;
use talos::client::ImageUser;
use talos::lifecycle::Error;
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

fn ok() -> GrpcResponse {
    GrpcResponse::message(&wire::ImagePullResponse {
        messages: vec![wire::ImagePull::default()],
    })
}

async fn pull(responses: Vec<GrpcResponse>) -> (Result<(), Error>, usize) {
    let ca = CertificateAuthority::new();
    let node = FakeNode::with_responses(&ca, responses).await;
    let images = [
        (
            "registry.k8s.io/kube-apiserver:v1.36.1".to_owned(),
            ImageUser::Kubernetes,
        ),
        (
            "ghcr.io/siderolabs/kubelet:v1.36.1".to_owned(),
            ImageUser::Talos,
        ),
    ];
    let images = [(node.address.clone(), images.to_vec())].into();
    let outcome = node_operation(&ca, &ignore_progress)
        .pull_images(&images)
        .await;
    (outcome, node.calls().len())
}

#[tokio::test]
async fn a_missing_image_is_an_error_at_once() {
    let missing = GrpcResponse::error(
        Code::NotFound,
        "error pulling image: registry.k8s.io/kube-apiserver:v1.36.1: not found",
    );
    let (outcome, calls) = pull(vec![missing]).await;
    assert!(
        outcome
            .unwrap_err()
            .to_string()
            .contains("kube-apiserver:v1.36.1: not found")
    );
    assert_eq!(calls, 1);
}

#[tokio::test]
async fn retries_while_a_registry_does_not_respond() {
    let (outcome, calls) = pull(vec![
        GrpcResponse::error(Code::Unknown, "connection refused"),
        ok(),
    ])
    .await;
    outcome.unwrap();
    assert_eq!(calls, 3);
}

#[tokio::test]
async fn nodes_without_the_call_pull_later() {
    let (outcome, calls) = pull(vec![GrpcResponse::error(
        Code::Unimplemented,
        "unknown method ImagePull",
    )])
    .await;
    outcome.unwrap();
    assert_eq!(calls, 2);
}
