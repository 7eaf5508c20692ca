//! The Talos API.
//!
//! `server.rs` accepts connections. [`serve`] handles a call: `routing.rs` finds the nodes that it
//! is for, and the modules of the gRPC services answer for each of them.

mod access;
mod apply_config;
mod certificate;
mod cluster;
mod cosi;
mod credentials;
mod diff;
mod etcd;
mod events;
mod grpc;
mod installation;
mod machine;
mod maintenance;
mod resource_types;
mod routing;
mod server;
mod snapshots;
mod upgrade;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use http::{Request, Response};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use prost::Message;
use proto::talos::common::Metadata;
use proto::talos::machine::{
    ApplyConfigurationRequest, ImagePullRequest, ReadRequest, UpgradeRequest,
};
use serde_json::{Value, json};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

pub(crate) use apply_config::apply_text;
pub(crate) use certificate::{issue_certificate, signer};
pub(crate) use server::open;

use super::runtime::Runtime;
use super::state::Node;
use super::versions;
use access::Roles;
use grpc::{Body, Reply};
use routing::{Route, Target};

use crate::ledger::{Answer, Fault, Plane};

/// A client connection.
#[derive(Clone)]
struct Client {
    /// Whether the node is in maintenance mode.
    maintenance: bool,
    /// Organisations in the client certificate.
    organizations: Arc<Vec<String>>,
    /// Closes the connection.
    close: CancellationToken,
    /// Closes the connection after its calls have been answered.
    drain: CancellationToken,
    /// Reports each new call.
    calls: Arc<Notify>,
}

impl Client {
    /// Lets running calls finish, and closes the connection. Talos waits for five seconds too:
    /// `shutdownServer` in internal/app/machined/pkg/controllers/runtime/maintenance_service.go.
    async fn close_gracefully(&self) {
        self.drain.cancel();
        let _ = tokio::time::timeout(Duration::from_secs(5), self.close.cancelled()).await;
    }

    /// Waits until the client calls again or leaves, and so no longer waits for an answer.
    async fn moves_on(&self) {
        let next_call = self.close.run_until_cancelled(self.calls.notified());
        let _ = tokio::time::timeout(Duration::from_secs(1), next_call).await;
    }
}

/// A call, as the node that answers gets it.
struct Call {
    runtime: Arc<Runtime>,
    /// Instance ID of the node.
    id: String,
    boot: u64,
    /// `/machine.MachineService/Version`
    path: String,
    message: Bytes,
    roles: Roles,
    client: Client,
}

impl Call {
    fn decode<M: Message + Default>(&self) -> Result<M, Status> {
        M::decode(self.message.clone()).map_err(|error| {
            Status::internal(format!("grpc: error unmarshalling request: {error}"))
        })
    }

    /// Reads something from the node that answers.
    fn read<T>(&self, read: impl FnOnce(&Node) -> T) -> Result<T, Status> {
        let state = self.runtime.state.read();
        let node = state
            .nodes
            .get(&self.id)
            .filter(|node| node.boot == self.boot && !node.powered_off);
        node.map(read)
            .ok_or_else(|| Status::unavailable("the node is shutting down"))
    }

    /// Changes the node that answers, unless it has shut down.
    fn update(&self, change: impl FnOnce(&mut Node)) {
        self.runtime.state.update(|state| {
            if let Some(node) = state.in_boot(&self.id, self.boot) {
                change(node);
            }
        });
    }

    /// Talos version of the node that answers.
    fn talos(&self) -> String {
        let state = self.runtime.state.read();
        state
            .nodes
            .get(&self.id)
            .map_or_default(|node| node.system.talos.clone())
    }

    /// Shuts the node down in the background.
    fn shut_down(&self, reboot: bool) {
        let runtime = Arc::clone(&self.runtime);
        let id = self.id.clone();
        let boot = self.boot;
        self.runtime.spawn_until_terminated(&self.id, async move {
            runtime.shut_down(&id, boot, reboot).await;
        });
    }
}

/// Handles a call to the node `endpoint`.
async fn serve(
    runtime: Arc<Runtime>,
    endpoint: String,
    client: Client,
    request: Request<Incoming>,
) -> Response<Body> {
    client.calls.notify_waiters();
    let (parts, body) = request.into_parts();
    let path = parts.uri.path().to_owned();
    let is_upload = path.ends_with("/EtcdRecover");
    let limit = if is_upload {
        snapshots::UPLOAD_LIMIT
    } else {
        grpc::MESSAGE_LIMIT + 5
    };
    let body = match Limited::new(body, limit).collect().await {
        Ok(body) => body.to_bytes(),
        Err(error) => return grpc::response(Err(Status::resource_exhausted(error.to_string()))),
    };
    let message = if is_upload {
        snapshots::uploaded(&body)
    } else {
        grpc::message(&body)
    };
    let message = match message {
        Ok(message) => message,
        Err(status) => return grpc::response(Err(status)),
    };
    let route = routing::route(
        &runtime.state.read(),
        &endpoint,
        client.maintenance,
        &path,
        &parts.headers,
    );
    let node = match &route {
        Ok(Route::One(Target {
            node: Ok((id, _)), ..
        })) => id.clone(),
        _ => endpoint,
    };
    let method = path.rsplit('/').next().unwrap_or_default().to_owned();
    let ticket = runtime
        .ledger
        .begin(Plane::Talos, node, method, detail(&path, &message, &route));
    let outcome = match (ticket.fault().await, route) {
        (Some(fault), _) => Err(fault_status(&fault)),
        (None, Ok(route)) => answer_route(&runtime, &client, &path, &message, route).await,
        (None, Err(status)) => Err(status),
    };
    match &outcome {
        Ok(_) => ticket.ok(),
        Err(status) => ticket.failed(grpc::code_name(status.code())),
    }
    if ticket.answer().await == Answer::Lose {
        client.close.cancel();
        std::future::pending::<()>().await;
    }
    grpc::response(outcome)
}

fn fault_status(fault: &Fault) -> Status {
    match fault {
        Fault::Throttle => Status::resource_exhausted("too many requests"),
        Fault::ServerError => Status::unavailable("the node is temporarily unavailable"),
        Fault::Refuse { code, message } => {
            let code = (0..=16)
                .map(Code::from)
                .find(|known| grpc::code_name(*known) == *code);
            Status::new(code.unwrap_or(Code::Unknown), message.clone())
        }
    }
}

/// Calls the targets, and merges the answers of several nodes into one.
async fn answer_route(
    runtime: &Arc<Runtime>,
    client: &Client,
    path: &str,
    message: &Bytes,
    route: Route,
) -> Result<Reply, Status> {
    let call = |target: &Target| {
        let node = target.node.clone();
        let runtime = Arc::clone(runtime);
        let path = path.to_owned();
        let message = message.clone();
        let roles = if client.maintenance {
            Roles::maintenance()
        } else {
            Roles::of(&client.organizations)
        };
        async move {
            let (id, boot) = node?;
            let call = Call {
                runtime,
                id,
                boot,
                path,
                message,
                roles,
                client: client.clone(),
            };
            if client.maintenance {
                maintenance::answer(call).await
            } else {
                answer(call).await
            }
        }
    };
    let targets = match route {
        Route::One(target) => return call(&target).await,
        Route::Many(targets) => targets,
    };
    let answers = join_all(targets.iter().map(call)).await;
    let is_stream = grpc::is_stream(path);
    let mut unary = Vec::new();
    let mut streams = Vec::new();
    for (target, answer) in targets.into_iter().zip(answers) {
        let metadata = Metadata {
            hostname: target.name.clone(),
            error: String::new(),
            status: None,
        };
        match answer {
            Err(status) if is_stream => {
                streams.push(
                    stream::iter([Ok(grpc::error_message(&target.name, &status, false))]).boxed(),
                );
            }
            Err(status) => {
                unary.extend_from_slice(&grpc::error_message(&target.name, &status, true));
            }
            Ok(Reply::One(message)) => {
                unary.extend_from_slice(&grpc::with_metadata(&message, true, &metadata));
            }
            Ok(Reply::Many(messages)) => streams.push(
                messages
                    .map(move |message| match message {
                        Ok(message) => Ok(grpc::with_metadata(&message, false, &metadata)),
                        Err(status) => Ok(grpc::error_message(&metadata.hostname, &status, false)),
                    })
                    .boxed(),
            ),
        }
    }
    Ok(if is_stream {
        Reply::Many(stream::select_all(streams).boxed())
    } else {
        Reply::One(unary.into())
    })
}

/// Answers a call to a node that has a config.
async fn answer(call: Call) -> Result<Reply, Status> {
    let (service, method) = split_path(&call.path)?;
    let has_lifecycle_service = versions::has_lifecycle_service(&call.talos());
    let is_known = match service {
        "machine.ImageService" if has_lifecycle_service => method == "Pull",
        "machine.LifecycleService" if has_lifecycle_service => method == "Upgrade",
        "machine.MachineService" => machine::METHODS.contains(&method),
        "cosi.resource.State" => cosi::METHODS.contains(&method),
        "storage.StorageService" => method == "Disks",
        "time.TimeService" => ["Time", "TimeCheck"].contains(&method),
        "cluster.ClusterService" => method == "HealthCheck",
        "inspect.InspectService" => method == "ControllerRuntimeDependencies",
        _ => return Err(Status::unimplemented(format!("unknown service {service}"))),
    };
    if !is_known {
        return Err(Status::unimplemented(format!(
            "unknown method {method} for service {service}"
        )));
    }
    if !access::allows(call.roles, method, &call.talos()) {
        return Err(Status::permission_denied("not authorized"));
    }
    installation::check_call(&call, method);
    match service {
        "machine.ImageService" => upgrade::pull(&call).await,
        "machine.LifecycleService" => upgrade::install(&call),
        "machine.MachineService" => machine::answer(&call, method).await,
        "cosi.resource.State" => cosi::answer(&call, method),
        "cluster.ClusterService" => cluster::health_check(&call),
        _ => Ok(machine::answer_other(&call, service, method)),
    }
}

fn split_path(path: &str) -> Result<(&str, &str), Status> {
    let names = path.trim_start_matches('/').split_once('/');
    names.ok_or_else(|| Status::unimplemented(format!("malformed method name: {path:?}")))
}

/// Returns the details of a call for the ledger, without the content of machine configs.
fn detail(path: &str, message: &Bytes, route: &Result<Route, Status>) -> Value {
    let mut detail = match route {
        Ok(Route::One(target)) if !target.name.is_empty() => json!({ "node": target.name }),
        Ok(Route::Many(targets)) => {
            json!({ "nodes": targets.iter().map(|target| &target.name).collect::<Vec<_>>() })
        }
        _ => json!({}),
    };
    if path.starts_with("/cosi.") {
        if let Some((namespace, kind, id)) = cosi::requested_resource(message) {
            detail["resource"] = format!("{namespace}/{kind}/{id}").into();
        }
    } else if path.ends_with("/ApplyConfiguration")
        && let Ok(request) = ApplyConfigurationRequest::decode(message.clone())
    {
        detail["mode"] = request.mode().as_str_name().into();
        detail["dry_run"] = request.dry_run.into();
        detail["bytes"] = request.data.len().into();
    } else if path.ends_with("/ImagePull")
        && let Ok(request) = ImagePullRequest::decode(message.clone())
    {
        detail["image"] = request.reference.into();
    } else if path.ends_with("/Read")
        && let Ok(request) = ReadRequest::decode(message.clone())
    {
        detail["path"] = request.path.into();
    } else if path == "/machine.MachineService/Upgrade"
        && let Ok(request) = UpgradeRequest::decode(message.clone())
    {
        detail["image"] = request.image.into();
    }
    detail
}
