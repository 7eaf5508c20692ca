//! Methods of the machine service about etcd.

use std::time::Duration;

use prost::Message;
use proto::talos::machine as wire;
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use super::snapshots;
use crate::nodes::state::{EtcdCluster, Health, Member, MemberError, Recovery};
use crate::nodes::versions;

pub(super) async fn answer(call: &Call, method: &str) -> Result<Reply, Status> {
    match method {
        "Bootstrap" => bootstrap(call),
        "EtcdAlarmDisarm" => {
            if_reachable(
                call,
                &wire::EtcdAlarmDisarmResponse {
                    messages: vec![wire::EtcdAlarmDisarm::default()],
                },
            )
            .await
        }
        "EtcdAlarmList" => {
            if_reachable(
                call,
                &wire::EtcdAlarmListResponse {
                    messages: vec![wire::EtcdAlarm::default()],
                },
            )
            .await
        }
        "EtcdDefragment" => {
            if_reachable(
                call,
                &wire::EtcdDefragmentResponse {
                    messages: vec![wire::EtcdDefragment::default()],
                },
            )
            .await
        }
        "EtcdForfeitLeadership" => forfeit_leadership(call).await,
        "EtcdLeaveCluster" => leave_cluster(call).await,
        "EtcdMemberList" => list_members(call).await,
        "EtcdRemoveMemberByID" => remove_member(call).await,
        "EtcdRecover" => snapshots::recover(call),
        "EtcdSnapshot" => match snapshots::snapshot(call)? {
            Some(reply) => Ok(reply),
            None => hang().await,
        },
        "EtcdStatus" => status(call).await,
        other => Err(Status::unimplemented(format!(
            "the sandbox does not simulate {other}"
        ))),
    }
}

/// Waits for the caller's deadline, like calls to an etcd that does not answer.
async fn hang() -> Result<Reply, Status> {
    std::future::pending().await
}

async fn if_reachable(call: &Call, message: &impl Message) -> Result<Reply, Status> {
    let is_reachable = call.runtime.state.read().reachable_etcd(&call.id).is_some();
    if is_reachable {
        Ok(Reply::message(message))
    } else {
        hang().await
    }
}

fn bootstrap(call: &Call) -> Result<Reply, Status> {
    let request: wire::BootstrapRequest = call.decode()?;
    call.runtime.state.update(|state| {
        let node = state
            .in_boot(&call.id, call.boot)
            .ok_or_else(|| Status::unavailable("the node is shutting down"))?;
        if !node.is_control_plane() {
            return Err(Status::failed_precondition(
                "bootstrap can only be performed on a control plane node",
            ));
        }
        // etcd starts late in the boot.
        if !node.service("etcd").is_some_and(|etcd| {
            ["Preparing", "Finished", "Failed", "Running"].contains(&etcd.state)
                || !etcd.log.is_empty()
        }) {
            return Err(Status::failed_precondition(
                "bootstrap is not available yet",
            ));
        }
        if node.disk.etcd.is_some() {
            return Err(Status::already_exists("etcd data directory is not empty"));
        }
        node.bootstrapping = true;
        node.recovery = request.recover_etcd.then_some(Recovery {
            skip_hash_check: request.recover_skip_hash_check,
        });
        Ok(Reply::message(&wire::BootstrapResponse {
            messages: vec![wire::Bootstrap::default()],
        }))
    })
}

async fn list_members(call: &Call) -> Result<Reply, Status> {
    let request: wire::EtcdMemberListRequest = call.decode()?;
    let members = {
        let state = call.runtime.state.read();
        let local = state.local_etcd(&call.id);
        let cluster = if request.query_local {
            local
                .map(|local| local.cluster)
                .filter(|cluster| state.has_quorum(*cluster))
        } else {
            state.reachable_etcd(&call.id)
        };
        // A member without a quorum says so at once.
        if cluster.is_none() && local.is_some() {
            return Err(Status::unknown(MemberError::NoLeader.to_string()));
        }
        cluster.map(|cluster| members(&state.etcd[cluster]))
    };
    match members {
        Some(members) => Ok(Reply::message(&wire::EtcdMemberListResponse {
            messages: vec![members],
        })),
        None => hang().await,
    }
}

fn members(cluster: &EtcdCluster) -> wire::EtcdMembers {
    let member = |member: &Member| wire::EtcdMember {
        id: member.id,
        hostname: member.name.clone(),
        peer_urls: vec![member.peer_url()],
        client_urls: if member.name.is_empty() {
            Vec::new()
        } else {
            vec![format!("https://{}:2379", member.address)]
        },
        is_learner: member.learner,
    };
    wire::EtcdMembers {
        metadata: None,
        legacy_members: cluster
            .list()
            .into_iter()
            .map(|member| member.name.clone())
            .collect(),
        members: cluster.list().into_iter().map(member).collect(),
    }
}

async fn status(call: &Call) -> Result<Reply, Status> {
    let talos = call.talos();
    let status = {
        let state = call.runtime.state.read();
        state.local_etcd(&call.id).map(|local| {
            let etcd = &state.etcd[local.cluster];
            let has_leader = state.has_quorum(local.cluster);
            wire::EtcdMemberStatus {
                protocol_version: versions::etcd(&talos).to_owned(),
                db_size: 1_056_768,
                db_size_in_use: 1_052_672,
                leader: if has_leader { etcd.leader } else { 0 },
                raft_index: etcd.index,
                raft_term: etcd.term,
                raft_applied_index: etcd.index,
                errors: if has_leader {
                    let is_full = state.kubernetes[local.cluster].is_etcd_full();
                    Vec::from_iter(
                        is_full.then(|| format!("memberID:{} alarm:NOSPACE ", etcd.leader)),
                    )
                } else {
                    vec![MemberError::NoLeader.to_string()]
                },
                is_learner: etcd
                    .member(local.member)
                    .is_some_and(|member| member.learner),
                member_id: local.member,
                storage_version: versions::etcd_storage(&talos).to_owned(),
            }
        })
    };
    match status {
        Some(status) => {
            let message = wire::EtcdStatus {
                metadata: None,
                member_status: Some(status),
            };
            Ok(Reply::message(&wire::EtcdStatusResponse {
                messages: vec![message],
            }))
        }
        None => hang().await,
    }
}

async fn remove_member(call: &Call) -> Result<Reply, Status> {
    let request: wire::EtcdRemoveMemberByIdRequest = call.decode()?;
    let id = request.member_id;
    let result = call.runtime.state.update(|state| {
        let cluster = state.reachable_etcd(&call.id)?;
        let running = state.running_members(cluster);
        Some(state.etcd[cluster].remove(id, &running))
    });
    match result {
        None | Some(Err(MemberError::NoLeader)) => hang().await,
        Some(Ok(())) => Ok(Reply::message(&wire::EtcdRemoveMemberByIdResponse {
            messages: vec![wire::EtcdRemoveMemberById::default()],
        })),
        Some(Err(error @ MemberError::NotFound)) => Err(Status::not_found(format!(
            "failed to remove member {id}: {error}"
        ))),
        Some(Err(error)) => Err(Status::unknown(format!(
            "failed to remove member: failed to remove member {id}: {error}"
        ))),
    }
}

async fn leave_cluster(call: &Call) -> Result<Reply, Status> {
    /// Talos retries while the cluster is unhealthy.
    const ATTEMPTS: u32 = 30;
    const RETRY_INTERVAL: Duration = Duration::from_secs(10);
    for _ in 0..ATTEMPTS {
        let result = call.runtime.state.update(|state| {
            let local = state.local_etcd(&call.id)?;
            let running = state.running_members(local.cluster);
            let removed = state.etcd[local.cluster].remove(local.member, &running);
            if removed.is_ok()
                && let Some(node) = state.in_boot(&call.id, call.boot)
            {
                // Talos stops etcd and deletes its data.
                node.disk.etcd = None;
                node.set_service(
                    "etcd",
                    "Stopping",
                    "Sending SIGTERM to task etcd (container etcd)",
                );
                node.set_service("etcd", "Finished", "Service finished successfully");
                node.set_health("etcd", Health::Unhealthy("service not running".to_owned()));
            }
            Some((local.member, removed))
        });
        match result {
            None | Some((_, Err(MemberError::NoLeader))) => return hang().await,
            Some((_, Ok(()))) => {
                return Ok(Reply::message(&wire::EtcdLeaveClusterResponse {
                    messages: vec![wire::EtcdLeaveCluster::default()],
                }));
            }
            Some((_, Err(MemberError::Unhealthy))) => tokio::time::sleep(RETRY_INTERVAL).await,
            Some((id, Err(error))) => {
                return Err(Status::unknown(format!(
                    "failed to leave cluster: failed to remove member {id}: {error}"
                )));
            }
        }
    }
    Err(Status::unknown(
        "failed to leave cluster: 30 error(s) occurred: etcdserver: unhealthy cluster",
    ))
}

async fn forfeit_leadership(call: &Call) -> Result<Reply, Status> {
    let result = call.runtime.state.update(|state| {
        let local = state.local_etcd(&call.id)?;
        let running = state.running_members(local.cluster);
        let etcd = &mut state.etcd[local.cluster];
        if !etcd.has_quorum(&running) {
            return None;
        }
        if etcd.members.len() == 1 {
            return Some(Err(Status::unknown(
                "failed to forfeit leadership: cannot forfeit leadership, only one member",
            )));
        }
        match etcd.move_leader(local.member, &running) {
            Ok(member) => Some(Ok(member)),
            Err(MemberError::NoLeader) => None,
            Err(error) => Some(Err(Status::unknown(format!(
                "failed to forfeit leadership: {error}"
            )))),
        }
    });
    match result {
        Some(member) => {
            let message = wire::EtcdForfeitLeadership {
                metadata: None,
                member: member?,
            };
            Ok(Reply::message(&wire::EtcdForfeitLeadershipResponse {
                messages: vec![message],
            }))
        }
        None => hang().await,
    }
}
