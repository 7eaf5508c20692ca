//! The client of one node: certificates, errors, and broken connections.

use std::{sync::Arc, time::Duration};

use proto::talos::{common::Metadata, google::rpc, machine as wire};
use talos::client::{Client, Clients, ErrorKind};
use tokio::{sync::Barrier, time::timeout};
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    node::{FakeNode, GrpcResponse},
};

pub(crate) fn version() -> GrpcResponse {
    let version = wire::VersionInfo {
        tag: "v1.13.9".to_owned(),
        arch: "amd64".to_owned(),
        ..Default::default()
    };
    GrpcResponse::message(&wire::VersionResponse {
        messages: vec![wire::Version {
            version: Some(version),
            ..Default::default()
        }],
    })
}

#[tokio::test]
async fn connects_to_a_node_without_alpn() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    assert_eq!(client.version().await.unwrap(), "v1.13.9");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reports_that_the_node_rejects_the_client_certificate() {
    let ours = CertificateAuthority::new();
    let theirs = CertificateAuthority::new();
    let node = FakeNode::start(&theirs, |_, _| version()).await;
    let client = Client::new(&node.address, &ours.identity_that_trusts(&theirs)).unwrap();
    // The TLS alert arrives after the handshake, at a random moment of the call. Every call must
    // report it.
    for _ in 0..100 {
        let error = client.version().await.unwrap_err();
        assert!(
            matches!(&error.kind, ErrorKind::CertificateRejected(alert) if alert == "UnknownCA"),
            "{error}"
        );
    }
    assert_eq!(node.calls(), Vec::<String>::new());
}

#[tokio::test]
async fn does_not_trust_a_node_of_another_cluster() {
    let ours = CertificateAuthority::new();
    let theirs = CertificateAuthority::new();
    let node = FakeNode::start(&theirs, |_, _| version()).await;
    let client = Client::new(&node.address, &theirs.identity_that_trusts(&ours)).unwrap();
    let error = client.version().await.unwrap_err();
    assert!(matches!(error.kind, ErrorKind::Untrusted(_)), "{error}");
}

#[tokio::test]
async fn reports_that_a_stopped_node_is_unreachable() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let address = node.address.clone();
    drop(node);
    let client = Client::new(&address, &ca.identity()).unwrap();
    let error = client.version().await.unwrap_err();
    assert!(matches!(error.kind, ErrorKind::Unreachable(_)), "{error}");
    assert!(error.is_transient());
    assert!(error.to_string().contains(&address), "{error}");
}

#[tokio::test]
async fn converts_grpc_codes() {
    let ca = CertificateAuthority::new();
    let message = || "reason".to_owned();
    for (code, kind) in [
        (Code::Unauthenticated, ErrorKind::Unauthenticated(message())),
        (
            Code::PermissionDenied,
            ErrorKind::PermissionDenied(message()),
        ),
        (Code::Unimplemented, ErrorKind::Unimplemented(message())),
        (Code::InvalidArgument, ErrorKind::InvalidArgument(message())),
        (
            Code::FailedPrecondition,
            ErrorKind::FailedPrecondition(message()),
        ),
        (Code::AlreadyExists, ErrorKind::AlreadyExists(message())),
        (Code::NotFound, ErrorKind::NotFound(message())),
        (Code::Unavailable, ErrorKind::Unavailable(message())),
        (
            Code::DeadlineExceeded,
            ErrorKind::DeadlineExceeded(Duration::from_secs(10)),
        ),
        (
            Code::Unknown,
            ErrorKind::Other {
                code: Code::Unknown,
                message: message(),
            },
        ),
    ] {
        let node = FakeNode::start(&ca, move |_, _| GrpcResponse::error(code, "reason")).await;
        let client = Client::new(&node.address, &ca.identity()).unwrap();
        assert_eq!(client.version().await.unwrap_err().kind, kind);
        assert_eq!(client.bootstrap().await.unwrap_err().kind, kind);
    }
}

#[tokio::test]
async fn returns_errors_in_the_metadata_of_successful_responses() {
    let ca = CertificateAuthority::new();
    let metadata = |status, error: &str| {
        Some(Metadata {
            hostname: String::new(),
            error: error.to_owned(),
            status,
        })
    };
    let status = rpc::Status {
        code: Code::PermissionDenied as i32,
        message: "not authorized".to_owned(),
        details: Vec::new(),
    };
    let response = |metadata| {
        GrpcResponse::message(&wire::BootstrapResponse {
            messages: vec![wire::Bootstrap { metadata }],
        })
    };
    let responses = vec![
        response(metadata(Some(status), "rpc error")),
        response(metadata(None, "old style")),
        GrpcResponse::message(&wire::BootstrapResponse::default()),
    ];
    let node = FakeNode::with_responses(&ca, responses).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    let kinds = [
        client.bootstrap().await.unwrap_err().kind,
        client.bootstrap().await.unwrap_err().kind,
        client.bootstrap().await.unwrap_err().kind,
    ];
    assert_eq!(
        kinds[0],
        ErrorKind::PermissionDenied("not authorized".to_owned())
    );
    assert_eq!(
        kinds[1],
        ErrorKind::Other {
            code: Code::Unknown,
            message: "old style".to_owned()
        }
    );
    assert!(matches!(kinds[2], ErrorKind::Malformed(_)));
}

#[tokio::test]
async fn calls_share_one_connection() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    let (one, two, three) = tokio::join!(client.version(), client.version(), client.version());
    assert!(one.and(two).and(three).is_ok());
    client.version().await.unwrap();
    assert_eq!((node.calls().len(), node.connection_count()), (4, 1));
}

#[tokio::test]
async fn replaces_a_half_open_connection_after_a_timeout() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    client.version().await.unwrap();
    node.freeze_connections();
    let impatient = client.with_timeout(Duration::from_millis(300));
    let error = impatient.version().await.unwrap_err();
    assert_eq!(
        error.kind,
        ErrorKind::DeadlineExceeded(Duration::from_millis(300))
    );
    client.version().await.unwrap();
    assert_eq!(node.connection_count(), 2);
}

#[tokio::test]
async fn retries_a_read_if_the_connection_was_closed() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    for connections in 1..10 {
        client.version().await.unwrap();
        assert_eq!(node.connection_count(), connections);
        node.close_connections();
    }
}

#[tokio::test]
async fn times_out_if_the_node_never_responds() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| GrpcResponse::Never).await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    let error = client
        .with_timeout(Duration::from_millis(200))
        .etcd_members()
        .await
        .unwrap_err();
    assert!(
        matches!(error.kind, ErrorKind::DeadlineExceeded(_)),
        "{error}"
    );
}

#[tokio::test]
async fn calls_nodes_in_parallel() {
    let ca = CertificateAuthority::new();
    let mut nodes = Vec::new();
    for index in 0..12 {
        let respond = move |_: &str, _: &[u8]| match index % 4 {
            0 => GrpcResponse::error(Code::PermissionDenied, "not authorized"),
            _ => version(),
        };
        nodes.push(FakeNode::start(&ca, respond).await);
    }
    let clients = Clients::new(&ca.identity()).unwrap();
    let addresses = nodes.iter().map(|node| &node.address);
    // If the calls ran one after another, the first would wait here forever.
    let all_started = &Barrier::new(nodes.len());
    let call = |node: Client| async move {
        all_started.wait().await;
        node.version().await
    };
    let limit = Duration::from_secs(30);
    let responses = timeout(limit, clients.each(addresses, limit, call)).await;
    let responses = responses.unwrap();
    for (index, node) in nodes.iter().enumerate() {
        assert_eq!(responses[&node.address].is_err(), index % 4 == 0);
    }
}

#[tokio::test]
async fn keeps_connections_between_calls() {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| version()).await;
    let clients = Arc::new(Clients::new(&ca.identity()).unwrap());
    for _ in 0..3 {
        let responses = clients
            .each([&node.address], Duration::from_secs(5), |node| async move {
                node.version().await
            })
            .await;
        assert!(responses[&node.address].is_ok());
    }
    assert_eq!(node.connection_count(), 1);
}
