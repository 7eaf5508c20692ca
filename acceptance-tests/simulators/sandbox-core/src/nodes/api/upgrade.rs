//! Both APIs for upgrades of Talos.
//!
//! `MachineService.Upgrade` answers before the installer runs, and always reboots. Since v1.13,
//! `ImageService.Pull` and `LifecycleService.Upgrade` only install the version for the next boot.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use prost::Message;
use proto::talos::common::{ContainerDriver, ContainerdInstance, ContainerdNamespace};
use proto::talos::machine::upgrade_request::RebootMode;
use proto::talos::machine::{
    self as wire, image_service_pull_response, lifecycle_service_install_progress,
};
use tokio::sync::mpsc;
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use crate::hash::hex;
use crate::nodes::installer::Installer;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Node, Stage, State};
use crate::random::uuid;

/// `Upgrade` in `internal/app/machined/internal/server/v1alpha1/v1alpha1_server.go` of Talos v1.12.
pub(super) async fn upgrade(call: &Call) -> Result<Reply, Status> {
    let request: wire::UpgradeRequest = call.decode()?;
    tokio::time::sleep(call.runtime.timing.boot / 4).await;
    let installer = Installer::pull(&request.image, &call.runtime.schematics).map_err(|error| {
        Status::unknown(format!(
            "error validating installer image {:?}: {error}",
            request.image
        ))
    })?;
    if call.read(Node::is_control_plane)? && !request.force && !request.preserve {
        check_etcd(&call.runtime.state.read(), &call.id).map_err(|error| {
            Status::unknown(format!("error validating etcd for upgrade: {error}"))
        })?;
    }
    call.update(|node| node.uses_kexec = request.reboot_mode() != RebootMode::Powercycle);
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    call.runtime.spawn_until_terminated(&call.id, async move {
        run_sequence(&runtime, &id, boot, &installer).await;
    });
    let message = wire::Upgrade {
        metadata: None,
        ack: "Upgrade request received".to_owned(),
        actor_id: uuid(),
    };
    Ok(Reply::message(&wire::UpgradeResponse {
        messages: vec![message],
    }))
}

/// `ValidateForUpgrade` in `internal/pkg/etcd/etcd.go` of Talos.
fn check_etcd(state: &State, id: &str) -> Result<(), String> {
    let cluster = state
        .reachable_etcd(id)
        .ok_or("context deadline exceeded")?;
    let members = &state.etcd[cluster].members;
    if members.len() == 2 {
        return Err(
            "etcd member count(2) is insufficient to maintain quorum if upgrade commences"
                .to_owned(),
        );
    }
    let running = state.running_members(cluster);
    for member in members {
        if member.name.is_empty() {
            let id = member.id;
            return Err(format!(
                "etcd member {id:016x} is not started, all members must be running to perform an \
                 upgrade"
            ));
        }
        if !running.contains(&member.id) {
            let id = member.id;
            return Err(format!(
                "etcd member {id:016x} is not healthy; all members must be healthy to perform an \
                 upgrade: context deadline exceeded"
            ));
        }
    }
    Ok(())
}

/// The sequence `upgrade` (`v1alpha1_sequencer.go`): drains the node, stops all services, runs the
/// installer and reboots. If the installer fails, machined treats that as fatal and reboots into
/// the installed version (`handle` in `internal/app/machined/main.go`).
async fn run_sequence(runtime: &Arc<Runtime>, id: &str, boot: u64, installer: &Installer) {
    let started = runtime.state.update(|state| {
        // While another sequence runs, the request has no effect.
        let Some(node) = state
            .in_boot(id, boot)
            .filter(|node| node.stage == Stage::Running)
        else {
            return false;
        };
        node.stage = Stage::Upgrading;
        if let Some((cluster, node)) = state.kubernetes_of(id) {
            cluster.set_cordon_of_talos(&node, true);
        }
        true
    });
    if !started {
        return;
    }
    tokio::time::sleep(runtime.timing.down).await;
    runtime.state.update(|state| {
        state.interrupt_pods(id);
        if let Some(node) = state.in_boot(id, boot) {
            node.stop_workloads();
            node.api_server = false;
        }
    });
    installer.run(runtime, id, boot).await;
    runtime.shut_down(id, boot, true).await;
}

/// `ContainerdInstanceHelper` in `internal/app/internal/ctrhelper/ctrhelper.go` of Talos.
fn select_containerd(instance: Option<ContainerdInstance>) -> Result<ContainerDriver, Status> {
    let instance = instance.unwrap_or_default();
    match (instance.driver(), instance.namespace()) {
        (_, ContainerdNamespace::NsUnknown) => Err(Status::invalid_argument(
            "invalid containerd namespace NS_UNKNOWN",
        )),
        (ContainerDriver::Containerd, ContainerdNamespace::NsCri) => Err(Status::invalid_argument(
            "cannot use CRI namespace with containerd driver",
        )),
        (driver, _) => Ok(driver),
    }
}

/// `Pull` in `internal/app/images/images.go` of Talos v1.13.
pub(super) async fn pull(call: &Call) -> Result<Reply, Status> {
    let request: wire::ImageServicePullRequest = call.decode()?;
    let driver = select_containerd(request.containerd)?;
    tokio::time::sleep(call.runtime.timing.boot / 4).await;
    Installer::pull(&request.image_ref, &call.runtime.schematics)
        .map_err(|error| Status::not_found(format!("error pulling image: {error}")))?;
    call.update(|node| {
        node.images_mut(driver).insert(request.image_ref.clone());
    });
    let repository = request
        .image_ref
        .rsplit_once(':')
        .map_or(request.image_ref.as_str(), |(repository, _)| repository);
    let digest = hex(request.image_ref.as_bytes());
    let response = |response| wire::ImageServicePullResponse {
        response: Some(response),
    };
    let progress = wire::ImageServicePullProgress {
        layer_id: "layer-sha256:1".to_owned(),
    };
    let messages = [
        response(image_service_pull_response::Response::PullProgress(
            progress,
        )),
        response(image_service_pull_response::Response::Name(format!(
            "{repository}@sha256:{digest}"
        ))),
    ];
    Ok(Reply::all(&messages, None))
}

/// `Upgrade` in `internal/app/lifecycle/lifecycle.go` of Talos v1.13. The installer continues if
/// the client disconnects, and only one runs at a time.
pub(super) fn install(call: &Call) -> Result<Reply, Status> {
    let request: wire::LifecycleServiceUpgradeRequest = call.decode()?;
    let image = request.source.unwrap_or_default().image_name;
    if call.read(|node| node.installing)? {
        return Err(Status::failed_precondition(
            "another installation/upgrade is already in progress",
        ));
    }
    if image.is_empty() {
        return Err(Status::invalid_argument("installer image name is required"));
    }
    let driver = select_containerd(request.containerd).map_err(|refusal| {
        Status::internal(format!(
            "upgrade failed: rpc error: code = InvalidArgument desc = {}",
            refusal.message()
        ))
    })?;
    let mut is_pulled = false;
    call.update(|node| is_pulled = node.images_mut(driver).contains(&image));
    let installer = Installer::pull(&image, &call.runtime.schematics)
        .ok()
        .filter(|_| is_pulled)
        .ok_or_else(|| {
            Status::internal(format!(
                "upgrade failed: installer image {image:?} not found in containerd store: image \
                 {image:?}: not found"
            ))
        })?;
    call.update(|node| node.installing = true);
    let (sender, receiver) = mpsc::unbounded_channel::<Result<Bytes, Status>>();
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    call.runtime.spawn(&call.id, async move {
        use lifecycle_service_install_progress::Response;
        let send = |response| {
            let progress = Some(wire::LifecycleServiceInstallProgress {
                response: Some(response),
            });
            let message = wire::LifecycleServiceUpgradeResponse { progress };
            // The client may be gone.
            let _ = sender.send(Ok(message.encode_to_vec().into()));
        };
        send(Response::Message("running pre-flight checks\n".to_owned()));
        let (output, succeeded) = installer.run(&runtime, &id, boot).await;
        runtime.state.update(|state| {
            if let Some(node) = state.in_boot(&id, boot) {
                node.installing = false;
            }
        });
        send(Response::Message(output));
        send(Response::ExitCode(i32::from(!succeeded)));
    });
    let messages = stream::unfold(receiver, |mut receiver| async move {
        Some((receiver.recv().await?, receiver))
    });
    Ok(Reply::Many(messages.boxed()))
}
