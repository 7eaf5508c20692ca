//! Bootstrapping etcd: which errors are retried.

use proto::talos::machine as wire;
use talos::lifecycle::{Bootstrap, Error};
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

fn ok() -> GrpcResponse {
    GrpcResponse::message(&wire::BootstrapResponse {
        messages: vec![wire::Bootstrap::default()],
    })
}

async fn bootstrap(responses: Vec<GrpcResponse>) -> (Result<Bootstrap, Error>, usize) {
    let ca = CertificateAuthority::new();
    let node = FakeNode::with_responses(&ca, responses).await;
    let outcome = node_operation(&ca, &ignore_progress)
        .bootstrap(&node.address)
        .await;
    (outcome, node.calls().len())
}

#[tokio::test]
async fn retries_until_the_node_can_be_bootstrapped() {
    let (outcome, calls) = bootstrap(vec![
        GrpcResponse::error(Code::FailedPrecondition, "bootstrap is not available yet"),
        GrpcResponse::error(Code::FailedPrecondition, "time is not in sync yet"),
        GrpcResponse::error(Code::Unavailable, "connection error"),
        ok(),
    ])
    .await;
    assert_eq!((outcome.unwrap(), calls), (Bootstrap::Started, 4));
}

#[tokio::test]
async fn existing_etcd_data_means_already_done() {
    let (outcome, calls) = bootstrap(vec![GrpcResponse::error(
        Code::AlreadyExists,
        "etcd data directory is not empty",
    )])
    .await;
    assert_eq!((outcome.unwrap(), calls), (Bootstrap::AlreadyDone, 1));
}

#[tokio::test]
async fn does_not_retry_on_a_worker() {
    let error = GrpcResponse::error(
        Code::FailedPrecondition,
        "bootstrap can only be performed on a control plane node",
    );
    let (outcome, calls) = bootstrap(vec![error]).await;
    let error = outcome.unwrap_err().to_string();
    assert!(
        error.contains("bootstrap can only be performed on a control plane node"),
        "{error}"
    );
    assert_eq!(calls, 1);
}

#[tokio::test]
async fn a_timeout_reports_the_last_error() {
    let ca = CertificateAuthority::new();
    let response = || GrpcResponse::error(Code::FailedPrecondition, "time is not in sync yet");
    let node = FakeNode::start(&ca, move |_, _| response()).await;
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(5);
    let error = node_operation(&ca, &ignore_progress)
        .with_deadline(deadline)
        .bootstrap(&node.address)
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("time is not in sync yet") && error.contains(&node.address),
        "{error}"
    );
}
