//! etcd members: waiting for them, checking the quorum, and removing stale ones.

use std::sync::{Arc, Mutex};

use prost::Message;
use proto::{
    cosi::resource::{GetRequest, GetResponse, Resource, Spec},
    talos::machine as wire,
};
use talos::client::Client;
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

/// The state of an etcd cluster. All its nodes share it.
#[derive(Default)]
struct Etcd {
    members: Vec<wire::EtcdMember>,
    /// The IDs of the nodes on which Talos does not regard etcd as healthy, for example right after
    /// a boot. They do not know their member IDs.
    unhealthy: Vec<u64>,
    leader: u64,
    /// The IDs of the nodes that removed a member, in order.
    removed_by: Vec<u64>,
    /// How many of the next status responses have no leader.
    responses_without_leader: usize,
}

type Shared = Arc<Mutex<Etcd>>;

impl Etcd {
    fn respond(&mut self, node_id: u64, method: &str, request: &[u8]) -> GrpcResponse {
        let is_member = self.members.iter().any(|member| member.id == node_id);
        if matches!(method, "EtcdMemberList" | "EtcdStatus") && !is_member {
            return GrpcResponse::error(Code::Unavailable, "etcd is not up");
        }
        match method {
            "EtcdMemberList" => GrpcResponse::message(&wire::EtcdMemberListResponse {
                messages: vec![wire::EtcdMembers {
                    members: self.members.clone(),
                    ..Default::default()
                }],
            }),
            "EtcdStatus" => {
                let leader = if self.responses_without_leader > 0 {
                    0
                } else {
                    self.leader
                };
                self.responses_without_leader = self.responses_without_leader.saturating_sub(1);
                let status = wire::EtcdMemberStatus {
                    member_id: node_id,
                    leader,
                    ..Default::default()
                };
                GrpcResponse::message(&wire::EtcdStatusResponse {
                    messages: vec![wire::EtcdStatus {
                        member_status: Some(status),
                        ..Default::default()
                    }],
                })
            }
            "EtcdRemoveMemberByID" => {
                self.removed_by.push(node_id);
                let id = wire::EtcdRemoveMemberByIdRequest::decode(request)
                    .unwrap()
                    .member_id;
                self.members.retain(|member| member.id != id);
                GrpcResponse::message(&wire::EtcdRemoveMemberByIdResponse {
                    messages: vec![wire::EtcdRemoveMemberById::default()],
                })
            }
            "Get" => {
                let yaml_spec = match GetRequest::decode(request).unwrap().r#type.as_str() {
                    "EtcdMembers.etcd.talos.dev"
                        if is_member && !self.unhealthy.contains(&node_id) =>
                    {
                        format!("memberID: {node_id:016x}\n")
                    }
                    "EtcdSpecs.etcd.talos.dev" => format!(
                        "name: node-{node_id}\nadvertisedAddresses:\n    - 10.0.0.{node_id}\n"
                    ),
                    _ => return GrpcResponse::error(Code::NotFound, "doesn't exist"),
                };
                let spec = Some(Spec {
                    yaml_spec,
                    ..Default::default()
                });
                GrpcResponse::message(&GetResponse {
                    resource: Some(Resource {
                        spec,
                        ..Default::default()
                    }),
                })
            }
            "ServiceList" => {
                let (state, message) = if is_member {
                    ("Running", "Health check successful")
                } else {
                    ("Preparing", "Running pre state")
                };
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
                GrpcResponse::message(&wire::ServiceListResponse {
                    messages: vec![wire::ServiceList {
                        services: vec![etcd],
                        ..Default::default()
                    }],
                })
            }
            _ => GrpcResponse::error(Code::Unimplemented, method),
        }
    }
}

fn member(id: u64, name: &str) -> wire::EtcdMember {
    wire::EtcdMember {
        id,
        hostname: name.to_owned(),
        peer_urls: vec![format!("https://10.0.0.{id}:2380")],
        ..Default::default()
    }
}

async fn cluster(ca: &CertificateAuthority, ids: &[u64]) -> (Vec<FakeNode>, Vec<String>, Shared) {
    let members = ids
        .iter()
        .map(|id| member(*id, &format!("node-{id}")))
        .collect();
    let etcd = Arc::new(Mutex::new(Etcd {
        members,
        leader: ids[0],
        ..Default::default()
    }));
    let mut nodes = Vec::new();
    for id in ids.iter().copied() {
        let etcd = Arc::clone(&etcd);
        nodes.push(
            FakeNode::start(ca, move |method, request| {
                etcd.lock().unwrap().respond(id, method, request)
            })
            .await,
        );
    }
    let addresses = nodes.iter().map(|node| node.address.clone()).collect();
    (nodes, addresses, etcd)
}

#[tokio::test]
async fn waits_until_all_members_vote() {
    let ca = CertificateAuthority::new();
    let (_nodes, addresses, etcd) = cluster(&ca, &[1, 2, 3]).await;
    etcd.lock().unwrap().members[2].is_learner = true;
    let lines = Mutex::new(Vec::new());
    let progress = |line: &str| {
        lines.lock().unwrap().push(line.to_owned());
        etcd.lock().unwrap().members[2].is_learner = false;
    };
    node_operation(&ca, &progress)
        .wait_for_voters(&addresses, &addresses)
        .await
        .unwrap();
    let lines = lines.lock().unwrap();
    assert!(
        lines.len() == 1
            && lines[0].contains(&addresses[2])
            && lines[0].contains("is still a learner"),
        "{lines:?}"
    );
}

#[tokio::test]
async fn waits_for_a_leader_before_a_reboot() {
    let ca = CertificateAuthority::new();
    let (_nodes, addresses, etcd) = cluster(&ca, &[1, 2, 3]).await;
    etcd.lock().unwrap().responses_without_leader = 2;
    let waited = Mutex::new(0);
    let progress = |_: &str| *waited.lock().unwrap() += 1;
    node_operation(&ca, &progress)
        .wait_for_quorum_without(&addresses, &addresses[0])
        .await
        .unwrap();
    assert_eq!(*waited.lock().unwrap(), 1);
}

#[tokio::test]
async fn removes_a_member_once() {
    let ca = CertificateAuthority::new();
    let (_nodes, addresses, etcd) = cluster(&ca, &[1, 2]).await;
    etcd.lock().unwrap().members.push(member(9, "gone"));
    let operation = node_operation(&ca, &ignore_progress);

    for _ in 0..2 {
        operation.remove_etcd_member(&addresses, 9).await.unwrap();
    }
    assert_eq!(etcd.lock().unwrap().removed_by, [1]);
}

#[tokio::test]
async fn etcd_is_bootstrapped_if_one_node_is_a_member() {
    let ca = CertificateAuthority::new();
    let (_nodes, addresses, etcd) = cluster(&ca, &[1, 2, 3]).await;
    etcd.lock().unwrap().members.clear();
    let operation = node_operation(&ca, &ignore_progress);
    assert!(!operation.is_etcd_bootstrapped(&addresses).await.unwrap());
    etcd.lock().unwrap().members.push(member(2, "node-2"));
    assert!(operation.is_etcd_bootstrapped(&addresses).await.unwrap());
}

#[tokio::test]
async fn waits_for_an_etcd_member_that_boots() {
    let ca = CertificateAuthority::new();
    let (_nodes, addresses, etcd) = cluster(&ca, &[1, 2]).await;
    etcd.lock().unwrap().unhealthy = vec![1, 2];
    let progress = |_: &str| etcd.lock().unwrap().unhealthy = vec![1];
    let operation = node_operation(&ca, &progress);
    assert!(operation.is_etcd_bootstrapped(&addresses).await.unwrap());
    assert_eq!(
        operation.find_etcd_member(&addresses).await.unwrap(),
        addresses[1]
    );
}

#[tokio::test]
async fn deletes_the_data_of_etcd_on_the_volume_that_has_it() {
    for (volume_type, wiped) in [("directory", "EPHEMERAL"), ("partition", "ETCD")] {
        let ca = CertificateAuthority::new();
        let labels = Arc::new(Mutex::new(Vec::new()));
        let node = FakeNode::start(&ca, {
            let labels = Arc::clone(&labels);
            move |method, request| match method {
                "Get" => {
                    let spec = Some(Spec {
                        yaml_spec: format!("phase: ready\ntype: {volume_type}\n"),
                        ..Default::default()
                    });
                    GrpcResponse::message(&GetResponse {
                        resource: Some(Resource {
                            spec,
                            ..Default::default()
                        }),
                    })
                }
                "Reset" => {
                    let request = wire::ResetRequest::decode(request).unwrap();
                    labels.lock().unwrap().extend(
                        request
                            .system_partitions_to_wipe
                            .into_iter()
                            .map(|partition| partition.label),
                    );
                    GrpcResponse::message(&wire::ResetResponse {
                        messages: vec![wire::Reset::default()],
                    })
                }
                _ => GrpcResponse::error(Code::Unimplemented, method),
            }
        })
        .await;
        Client::new(&node.address, &ca.identity())
            .unwrap()
            .delete_etcd_data()
            .await
            .unwrap();
        assert_eq!(*labels.lock().unwrap(), [wiped]);
    }
}
