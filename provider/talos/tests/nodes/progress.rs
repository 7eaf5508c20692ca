//! What users see while a procedure waits.

use std::sync::Mutex;

use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    client::version,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

#[tokio::test]
async fn reports_alternating_errors_once() {
    let ca = CertificateAuthority::new();
    let errors = ["one", "two", "one", "two", "one", "two"]
        .map(|text| GrpcResponse::error(Code::Unavailable, text));
    let node = FakeNode::with_responses(&ca, errors.into_iter().chain([version()]).collect()).await;
    let lines = Mutex::new(Vec::new());
    let progress = |line: &str| lines.lock().unwrap().push(line.to_owned());
    node_operation(&ca, &progress)
        .wait_for_talos_api(std::slice::from_ref(&node.address))
        .await
        .unwrap();
    let lines = lines.lock().unwrap();
    assert_eq!(lines.len(), 2, "{lines:?}");
}
