//! Reboot, shutdown and reset.

use std::sync::Arc;

use proto::talos::machine as wire;
use proto::talos::machine::reboot_request::Mode;
use proto::talos::machine::reset_request::WipeMode;
use tonic::Status;

use super::super::Call;
use super::super::grpc::Reply;
use crate::nodes::state::Stage;
use crate::random::uuid;

pub(super) fn reboot(call: &Call) -> Result<Reply, Status> {
    let request: wire::RebootRequest = call.decode()?;
    shut_down(call, true)?;
    call.update(|node| node.uses_kexec = request.mode() != Mode::Powercycle);
    let message = wire::Reboot {
        metadata: None,
        actor_id: uuid(),
    };
    Ok(Reply::message(&wire::RebootResponse {
        messages: vec![message],
    }))
}

pub(super) fn shutdown(call: &Call) -> Result<Reply, Status> {
    shut_down(call, false)?;
    let message = wire::Shutdown {
        metadata: None,
        actor_id: uuid(),
    };
    Ok(Reply::message(&wire::ShutdownResponse {
        messages: vec![message],
    }))
}

fn shut_down(call: &Call, reboot: bool) -> Result<(), Status> {
    let stage = call.read(|node| node.stage)?;
    if matches!(
        stage,
        Stage::Rebooting | Stage::ShuttingDown | Stage::Resetting
    ) {
        return Err(Status::failed_precondition(
            "the node is already shutting down",
        ));
    }
    call.shut_down(reboot);
    Ok(())
}

/// Wipes the disk, or some of its partitions, and shuts the node down. A graceful reset removes the
/// node from etcd first.
pub(super) fn reset(call: &Call) -> Result<Reply, Status> {
    let request: wire::ResetRequest = call.decode()?;
    if request.mode() == WipeMode::SystemDisk && !request.user_disks_to_wipe.is_empty() {
        return Err(Status::unknown(
            "reset failed: invalid input, wipe mode SYSTEM_DISK doesn't support UserDisksToWipe \
             parameter",
        ));
    }
    let is_wiped = |label: &str| {
        let partitions = &request.system_partitions_to_wipe;
        let is_selected = partitions
            .iter()
            .any(|partition| partition.wipe && partition.label == label);
        request.mode() != WipeMode::UserDisks && (partitions.is_empty() || is_selected)
    };
    call.runtime.state.update(|state| {
        if request.graceful
            && let Some(local) = state.local_etcd(&call.id)
        {
            let running = state.running_members(local.cluster);
            let _ = state.etcd[local.cluster].remove(local.member, &running);
        }
        if let Some(node) = state.in_boot(&call.id, call.boot) {
            node.stop_workloads();
            if is_wiped("STATE") {
                node.disk.config = None;
            }
            if is_wiped("EPHEMERAL") {
                node.disk.etcd = None;
                node.disk.images.clear();
                node.disk.partitions.elsewhere.remove("EPHEMERAL");
            }
            node.stage = Stage::Resetting;
            if node.hardware.is_some() {
                node.disk.kubelet_ca = None;
                let labels = request
                    .system_partitions_to_wipe
                    .iter()
                    .map(|it| it.label.as_str());
                let labels: Vec<&str> = labels
                    .chain(request.user_disks_to_wipe.iter().map(String::as_str))
                    .collect();
                state
                    .erasures
                    .push(format!("{}: {}", call.id, labels.join(", ")));
            }
        }
    });
    // A real reset takes long enough for its answer to arrive. The scaled time does not, if the
    // computer is busy.
    let (runtime, client) = (Arc::clone(&call.runtime), call.client.clone());
    let (id, boot) = (call.id.clone(), call.boot);
    call.runtime.spawn_until_terminated(&call.id, async move {
        client.moves_on().await;
        runtime.shut_down(&id, boot, request.reboot).await;
    });
    let message = wire::Reset {
        metadata: None,
        actor_id: uuid(),
    };
    Ok(Reply::message(&wire::ResetResponse {
        messages: vec![message],
    }))
}
