//! Listing, starting and restarting services.

use std::sync::Arc;

use proto::talos::machine as wire;
use tokio::time::sleep;
use tonic::Status;

use super::super::Call;
use super::super::grpc::Reply;
use crate::nodes::state::{Health, Service, service_health};

/// Services that clients can restart.
const RESTARTABLE: [&str; 3] = ["kubelet", "cri", "udevd"];

pub(super) fn list(call: &Call) -> Result<Reply, Status> {
    let services = call.read(|node| node.services.iter().map(info).collect())?;
    Ok(Reply::message(&wire::ServiceListResponse {
        messages: vec![wire::ServiceList {
            metadata: None,
            services,
        }],
    }))
}

fn info(service: &Service) -> wire::ServiceInfo {
    let events = service
        .events
        .iter()
        .map(|(state, message, at)| wire::ServiceEvent {
            msg: message.clone(),
            state: (*state).to_owned(),
            ts: Some((*at).into()),
        });
    wire::ServiceInfo {
        id: service.id.to_owned(),
        state: service.state.to_owned(),
        events: Some(wire::ServiceEvents {
            events: events.collect(),
        }),
        health: Some(service_health(service)),
    }
}

/// Returns the service that a request names, and whether it is up.
fn requested(call: &Call) -> Result<(String, bool), Status> {
    // The requests to start, stop and restart a service have the same field.
    let id = call.decode::<wire::ServiceRestartRequest>()?.id;
    match call.read(|node| node.service(&id).map(Service::is_up))? {
        Some(is_up) => Ok((id, is_up)),
        None => Err(Status::unknown(format!("service {id:?} not defined"))),
    }
}

pub(super) fn start(call: &Call) -> Result<Reply, Status> {
    let (id, is_up) = requested(call)?;
    if !is_up {
        start_stopped(call, &id)?;
    }
    let message = wire::ServiceStart {
        metadata: None,
        resp: format!("Service {id:?} started"),
    };
    Ok(Reply::message(&wire::ServiceStartResponse {
        messages: vec![message],
    }))
}

pub(super) fn stop(call: &Call) -> Result<Reply, Status> {
    let (id, _) = requested(call)?;
    Err(Status::unknown(format!(
        "service {id:?} doesn't support stop operation via API"
    )))
}

pub(super) fn restart(call: &Call) -> Result<Reply, Status> {
    let (id, is_up) = requested(call)?;
    let Some(service) = RESTARTABLE.into_iter().find(|service| *service == id) else {
        return Err(Status::unknown(format!(
            "service {id:?} doesn't support restart operation via API"
        )));
    };
    if is_up {
        restart_in_background(call, service);
    } else {
        start_stopped(call, service)?;
    }
    let message = wire::ServiceRestart {
        metadata: None,
        resp: format!("Service {id:?} restarted"),
    };
    Ok(Reply::message(&wire::ServiceRestartResponse {
        messages: vec![message],
    }))
}

/// Starts a service that does not run. Talos allows this for the kubelet and for extension services
/// (`APIStart` in `internal/app/machined/pkg/system`).
fn start_stopped(call: &Call, id: &str) -> Result<(), Status> {
    let state = call.read(|node| node.service(id).map(|service| service.state))?;
    match (id, state) {
        ("kubelet", Some("Failed" | "Finished")) => {
            call.update(|node| {
                node.set_service("kubelet", "Starting", "Starting service");
                node.set_service("kubelet", "Preparing", "Running pre state");
            });
            Ok(())
        }
        (_, Some("Failed" | "Finished")) => Err(Status::unknown(format!(
            "service {id:?} doesn't support start operation via API"
        ))),
        _ => Ok(()),
    }
}

fn restart_in_background(call: &Call, service: &'static str) {
    call.update(|node| {
        node.set_service(
            service,
            "Stopping",
            format!("Sending SIGTERM to task {service} (container {service})"),
        );
        node.set_service(service, "Finished", "Service finished successfully");
        node.set_service(service, "Preparing", "Running pre state");
        node.set_health(service, Health::Unknown);
    });
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    call.runtime.spawn(&call.id, async move {
        sleep(runtime.timing.health).await;
        runtime.state.update(|state| {
            if let Some(node) = state.in_boot(&id, boot) {
                node.set_service(
                    service,
                    "Running",
                    format!("Started task {service} for container {service}"),
                );
                node.set_health(service, Health::Healthy);
            }
        });
    });
}
