//! Waiting for the kubelet after a change of the machine config.

use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use proto::{
    cosi::resource::{GetResponse, Metadata, Resource},
    talos::machine as wire,
};
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

/// Returns the kubelet in this state since a second of 1970.
fn service(state: &str, since: u64) -> GrpcResponse {
    let event = wire::ServiceEvent {
        msg: String::new(),
        state: state.to_owned(),
        ts: Some(time(since).into()),
    };
    let kubelet = wire::ServiceInfo {
        id: "kubelet".to_owned(),
        state: state.to_owned(),
        events: Some(wire::ServiceEvents {
            events: vec![event],
        }),
        health: Some(wire::ServiceHealth {
            healthy: state == "Running",
            ..Default::default()
        }),
    };
    let messages = vec![wire::ServiceList {
        services: vec![kubelet],
        ..Default::default()
    }];
    GrpcResponse::message(&wire::ServiceListResponse { messages })
}

fn time(seconds: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)
}

/// Returns the settings of the kubelet, which have changed in this second.
fn settings(changed_at: u64) -> GrpcResponse {
    let metadata = Metadata {
        updated: Some(time(changed_at).into()),
        ..Default::default()
    };
    GrpcResponse::message(&GetResponse {
        resource: Some(Resource {
            metadata: Some(metadata),
            spec: None,
        }),
    })
}

#[tokio::test]
async fn waits_until_talos_has_restarted_the_kubelet() {
    let ca = CertificateAuthority::new();
    let lists = Mutex::new(0);
    let node = FakeNode::start(&ca, move |method, _| match method {
        "Get" => settings(200),
        "ServiceList" => {
            let mut lists = lists.lock().unwrap();
            *lists += 1;
            // The second response is the first one after the restart.
            service("Running", if *lists == 1 { 100 } else { 201 })
        }
        _ => GrpcResponse::error(Code::Unimplemented, method),
    })
    .await;
    node_operation(&ca, &ignore_progress)
        .wait_for_kubelet(&node.address)
        .await
        .unwrap();
    assert_eq!(
        node.calls()
            .iter()
            .filter(|call| *call == "ServiceList")
            .count(),
        2
    );
}

#[tokio::test]
async fn starts_the_kubelet_again_until_talos_accepts_it() {
    let ca = CertificateAuthority::new();
    let starts = Mutex::new(0);
    let node = FakeNode::start(&ca, move |method, _| {
        let mut starts = starts.lock().unwrap();
        match method {
            "Get" => settings(0),
            "ServiceList" => service(if *starts > 1 { "Running" } else { "Failed" }, 1),
            "ServiceStart" => {
                *starts += 1;
                if *starts == 1 {
                    return GrpcResponse::error(Code::Unavailable, "connection error");
                }
                GrpcResponse::message(&wire::ServiceStartResponse {
                    messages: vec![wire::ServiceStart::default()],
                })
            }
            _ => GrpcResponse::error(Code::Unimplemented, method),
        }
    })
    .await;
    node_operation(&ca, &ignore_progress)
        .wait_for_kubelet(&node.address)
        .await
        .unwrap();
    assert_eq!(
        node.calls()
            .iter()
            .filter(|call| *call == "ServiceStart")
            .count(),
        2
    );
}
