//! Snapshots of etcd: which node sends them, and uploads for a bootstrap.

use std::sync::{Arc, Mutex};

use prost::Message;
use proto::talos::{common::Data, machine as wire};
use talos::{lifecycle::Bootstrap, snapshot::SnapshotFormat};
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

/// Starts a member of an etcd cluster whose leader has the ID 2.
async fn member(ca: &CertificateAuthority, id: u64) -> FakeNode {
    FakeNode::start(ca, move |method, _| match method {
        "EtcdStatus" => {
            let status = wire::EtcdMemberStatus {
                member_id: id,
                leader: 2,
                ..Default::default()
            };
            GrpcResponse::message(&wire::EtcdStatusResponse {
                messages: vec![wire::EtcdStatus {
                    member_status: Some(status),
                    ..Default::default()
                }],
            })
        }
        "EtcdSnapshot" => {
            let part = |bytes: &[u8]| {
                Data {
                    metadata: None,
                    bytes: bytes.to_vec(),
                }
                .encode_to_vec()
            };
            GrpcResponse::Messages(vec![part(b"data"), part(b"base")])
        }
        _ => GrpcResponse::error(Code::Unimplemented, method),
    })
    .await
}

fn etcd_service(state: &str, message: &str) -> GrpcResponse {
    let event = wire::ServiceEvent {
        msg: message.to_owned(),
        ..Default::default()
    };
    let etcd = wire::ServiceInfo {
        id: "etcd".to_owned(),
        state: state.to_owned(),
        events: Some(wire::ServiceEvents {
            events: vec![event],
        }),
        ..Default::default()
    };
    let messages = vec![wire::ServiceList {
        services: vec![etcd],
        ..Default::default()
    }];
    GrpcResponse::message(&wire::ServiceListResponse { messages })
}

#[tokio::test]
async fn the_leader_sends_the_snapshot() {
    let ca = CertificateAuthority::new();
    let nodes = [
        member(&ca, 1).await,
        member(&ca, 2).await,
        member(&ca, 3).await,
    ];
    let addresses = nodes.each_ref().map(|node| node.address.clone());
    let mut snapshot = node_operation(&ca, &ignore_progress)
        .etcd_snapshot(&addresses)
        .await
        .unwrap();
    let mut content = Vec::new();
    while let Some(part) = snapshot.next().await.unwrap() {
        content.extend(part);
    }
    assert_eq!(content, b"database");
    let senders = nodes
        .each_ref()
        .map(|node| node.calls().contains(&"EtcdSnapshot".to_owned()));
    assert_eq!(senders, [false, true, false]);
}

#[tokio::test]
async fn bootstraps_from_an_uploaded_snapshot() {
    let ca = CertificateAuthority::new();
    let requests = Arc::new(Mutex::new(Vec::new()));
    let node = {
        let requests = Arc::clone(&requests);
        FakeNode::start(&ca, move |method, request| match method {
            "EtcdRecover" => GrpcResponse::message(&wire::EtcdRecoverResponse {
                messages: vec![wire::EtcdRecover::default()],
            }),
            "Bootstrap" => {
                requests
                    .lock()
                    .unwrap()
                    .push(wire::BootstrapRequest::decode(request).unwrap());
                GrpcResponse::message(&wire::BootstrapResponse {
                    messages: vec![wire::Bootstrap::default()],
                })
            }
            "ServiceList" => etcd_service("Running", "Started task etcd"),
            _ => GrpcResponse::error(Code::Unimplemented, method),
        })
        .await
    };
    let operation = node_operation(&ca, &ignore_progress);
    for hash in [SnapshotFormat::WithHash, SnapshotFormat::WithoutHash] {
        let mut upload = operation.talos.node(&node.address).upload_etcd_snapshot();
        for part in [b"data", b"base"] {
            upload.write(part.to_vec()).await.unwrap();
        }
        upload.finish().await.unwrap();
        assert_eq!(
            operation
                .bootstrap_from_snapshot(&node.address, hash)
                .await
                .unwrap(),
            Bootstrap::Started
        );
    }
    let request = |recover_skip_hash_check| wire::BootstrapRequest {
        recover_etcd: true,
        recover_skip_hash_check,
    };
    assert_eq!(*requests.lock().unwrap(), [request(false), request(true)]);
}

#[tokio::test]
async fn reports_a_snapshot_that_etcd_cannot_read() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |method, _| match method {
        "Bootstrap" => GrpcResponse::message(&wire::BootstrapResponse {
            messages: vec![wire::Bootstrap::default()],
        }),
        "ServiceList" => etcd_service("Failed", "Failed to run pre stage: invalid database"),
        _ => GrpcResponse::error(Code::Unimplemented, method),
    })
    .await;
    let operation = node_operation(&ca, &ignore_progress);
    let error = operation
        .bootstrap_from_snapshot(&node.address, SnapshotFormat::WithoutHash)
        .await
        .unwrap_err()
        .to_string();
    assert!(error.ends_with("invalid database"), "{error}");
}

#[tokio::test]
async fn a_refused_upload_has_the_error_of_the_node() {
    let ca = CertificateAuthority::new();
    let refusal = GrpcResponse::error(
        Code::FailedPrecondition,
        "etcd service is not ready for recovery yet",
    );
    let node = FakeNode::with_responses(&ca, vec![refusal]).await;
    let operation = node_operation(&ca, &ignore_progress);
    let error = operation
        .talos
        .node(&node.address)
        .upload_etcd_snapshot()
        .finish()
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.ends_with("etcd service is not ready for recovery yet"),
        "{error}"
    );
}
