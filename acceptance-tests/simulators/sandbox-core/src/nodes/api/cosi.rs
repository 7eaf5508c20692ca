//! COSI's state service, which returns the resources of a node.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use prost::Message;
use proto::cosi::resource::{
    Event, EventType, GetRequest, GetResponse, ListRequest, ListResponse, Metadata, Resource, Spec,
    WatchRequest, WatchResponse,
};
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use super::resource_types::{NAMESPACES, is_sensitive, known_name};
use crate::nodes::state::{MEMBERS, Resources};

pub(super) const METHODS: &[&str] = &["Get", "List", "Create", "Update", "Destroy", "Watch"];

/// Returns the namespace, type and ID in a request.
pub(super) fn requested_resource(message: &Bytes) -> Option<(String, String, String)> {
    // All requests that read start with the same three fields.
    let request = GetRequest::decode(message.clone()).ok()?;
    Some((request.namespace, request.r#type, request.id))
}

/// Checks whether the client can read a type, and makes the node publish it.
fn open_type(call: &Call, namespace: &str, kind: &str) -> Result<(), Status> {
    match is_sensitive(kind) {
        None => {
            return Err(Status::permission_denied(format!(
                "resource type {kind:?} is not supported"
            )));
        }
        Some(true) if !call.roles.admin => return Err(Status::permission_denied("not authorized")),
        Some(_) => {}
    }
    if !NAMESPACES.contains(&namespace) {
        return Err(Status::permission_denied(format!(
            "namespace {namespace:?} is not supported"
        )));
    }
    if kind.eq_ignore_ascii_case(MEMBERS) {
        let state = &call.runtime.state;
        state.update(|state| state.member_listers.insert(call.id.clone()));
    }
    Ok(())
}

pub(super) fn answer(call: &Call, method: &str) -> Result<Reply, Status> {
    match method {
        "Get" => get(call),
        "List" => list(call),
        "Watch" => watch(call),
        "Update" => Err(Status::internal(
            "runtime error: invalid memory address or nil pointer dereference",
        )),
        _ => Err(Status::permission_denied("write access is not allowed")),
    }
}

fn get(call: &Call) -> Result<Reply, Status> {
    let request: GetRequest = call.decode()?;
    open_type(call, &request.namespace, &request.r#type)?;
    if request.namespace == "meta"
        && let Some(definition) = definition(&request)
    {
        return Ok(Reply::message(&GetResponse {
            resource: Some(definition),
        }));
    }
    let state = call.runtime.state.read();
    let node = state.nodes.get(&call.id);
    match node.and_then(|node| {
        node.resources
            .get(&request.namespace, &request.r#type, &request.id)
    }) {
        Some(resource) => Ok(Reply::message(&GetResponse {
            resource: Some(resource),
        })),
        None => Err(Status::not_found(format!(
            "resource {}({}/{}@undefined) doesn't exist",
            request.r#type, request.namespace, request.id
        ))),
    }
}

/// Returns the definition of a type.
fn definition(request: &GetRequest) -> Option<Resource> {
    let name = known_name(&request.id)
        .filter(|_| request.r#type == "ResourceDefinitions.meta.cosi.dev")?;
    let mut yaml = format!("type: {name}\n");
    if is_sensitive(name) == Some(true) {
        yaml.push_str("sensitivity: sensitive\n");
    }
    let mut resource = without_content("meta", &request.r#type, &request.id);
    if let Some(metadata) = &mut resource.metadata {
        "1".clone_into(&mut metadata.version);
        "meta".clone_into(&mut metadata.owner);
    }
    resource.spec = Some(Spec {
        proto_spec: Vec::new(),
        yaml_spec: yaml,
    });
    Some(resource)
}

fn list(call: &Call) -> Result<Reply, Status> {
    let request: ListRequest = call.decode()?;
    open_type(call, &request.namespace, &request.r#type)?;
    let state = call.runtime.state.read();
    let resources = state
        .nodes
        .get(&call.id)
        .map(|node| node.resources.list(&request.namespace, &request.r#type));
    let messages: Vec<ListResponse> = resources
        .unwrap_or_default()
        .into_iter()
        .map(|resource| ListResponse {
            resource: Some(resource),
        })
        .collect();
    Ok(Reply::all(&messages, None))
}

/// Whether a watch includes an event.
fn is_watched(event: &Event, request: &WatchRequest) -> bool {
    let metadata = event
        .resource
        .as_ref()
        .and_then(|resource| resource.metadata.as_ref());
    metadata.is_some_and(|metadata| {
        metadata.namespace == request.namespace
            && metadata.r#type == request.r#type
            && request.id.as_ref().is_none_or(|id| metadata.id == *id)
    })
}

fn event(kind: EventType, resource: Resource) -> Event {
    Event {
        resource: Some(resource),
        event_type: kind.into(),
        old: None,
        error: None,
        bookmark: None,
    }
}

/// Returns a resource that consists of its name only.
fn without_content(namespace: &str, kind: &str, id: &str) -> Resource {
    Resource {
        metadata: Some(Metadata {
            namespace: namespace.to_owned(),
            r#type: kind.to_owned(),
            id: id.to_owned(),
            version: "undefined".to_owned(),
            phase: "running".to_owned(),
            ..Metadata::default()
        }),
        spec: Some(Spec::default()),
    }
}

fn watch(call: &Call) -> Result<Reply, Status> {
    let request: WatchRequest = call.decode()?;
    open_type(call, &request.namespace, &request.r#type)?;
    // The first message is empty: it confirms the watch.
    let mut first = vec![WatchResponse::default()];
    let changes = call.runtime.state.subscribe(&call.id);
    let sent = {
        let state = call.runtime.state.read();
        let Some(node) = state.nodes.get(&call.id) else {
            return Err(Status::unavailable("the instance is terminated"));
        };
        let events = initial_events(&request, &node.resources);
        if request
            .options
            .as_ref()
            .is_some_and(|options| options.aggregated)
            && !events.is_empty()
        {
            first.push(WatchResponse { event: events });
        } else {
            first.extend(
                events
                    .into_iter()
                    .map(|event| WatchResponse { event: vec![event] }),
            );
        }
        node.resources.events.len()
    };
    let first: Vec<Result<Bytes, Status>> = first
        .iter()
        .map(|message| Ok(message.encode_to_vec().into()))
        .collect();
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    let later = stream::unfold((changes, sent), move |(mut changes, mut sent)| {
        let runtime = Arc::clone(&runtime);
        let id = id.clone();
        let request = request.clone();
        async move {
            loop {
                let new: Vec<Event> = {
                    let state = runtime.state.read();
                    let node = state.nodes.get(&id).filter(|node| node.boot == boot)?;
                    let events = &node.resources.events;
                    let new = &events[sent.min(events.len())..];
                    sent = events.len();
                    new.iter()
                        .filter(|event| is_watched(event, &request))
                        .cloned()
                        .collect()
                };
                if !new.is_empty() {
                    let messages: Vec<Result<Bytes, Status>> = new
                        .into_iter()
                        .map(|event| {
                            Ok(WatchResponse { event: vec![event] }.encode_to_vec().into())
                        })
                        .collect();
                    return Some((stream::iter(messages), (changes, sent)));
                }
                changes.changed().await.ok()?;
            }
        }
    })
    .flatten();
    Ok(Reply::Many(stream::iter(first).chain(later).boxed()))
}

/// Returns the events that a watch starts with: past ones, or the current resources.
fn initial_events(request: &WatchRequest, resources: &Resources) -> Vec<Event> {
    let options = request.options.clone().unwrap_or_default();
    let namespace = request.namespace.as_str();
    let kind = request.r#type.as_str();
    if options.tail_events > 0 {
        let past: Vec<&Event> = resources
            .events
            .iter()
            .filter(|event| is_watched(event, request))
            .collect();
        let from = past
            .len()
            .saturating_sub(usize::try_from(options.tail_events).unwrap_or(0));
        return past[from..].iter().map(|event| (*event).clone()).collect();
    }
    if let Some(id) = &request.id {
        return vec![match resources.get(namespace, kind, id) {
            Some(resource) => event(EventType::Created, resource),
            None => event(EventType::Destroyed, without_content(namespace, kind, id)),
        }];
    }
    if !options.bootstrap_contents {
        return Vec::new();
    }
    let mut events: Vec<Event> = resources
        .list(namespace, kind)
        .into_iter()
        .map(|resource| event(EventType::Created, resource))
        .collect();
    if request.api_version >= 1 {
        events.push(event(
            EventType::Bootstrapped,
            without_content(namespace, kind, ""),
        ));
    }
    events
}
