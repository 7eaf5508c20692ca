//! The event stream of a node.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use proto::talos::machine::EventsRequest;
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use crate::nodes::state::Node;

/// Starts the stream: an empty event, past events if requested, and then new ones.
pub(super) fn stream(call: &Call) -> Result<Reply, Status> {
    let request: EventsRequest = call.decode()?;
    let mut first: Vec<Result<Bytes, Status>> = vec![Ok(Node::first_event())];
    if !request.tail_id.is_empty() && request.tail_id.len() != 20 {
        first.push(Err(Status::unknown(
            "error parsing tail_id: xid: invalid ID",
        )));
        return Ok(Reply::Many(stream::iter(first).boxed()));
    }
    let changes = call.runtime.state.subscribe(&call.id);
    let sent = {
        let state = call.runtime.state.read();
        let events = state
            .nodes
            .get(&call.id)
            .map_or_default(|node| node.events.as_slice());
        let tail = if request.tail_events < 0 {
            events.len()
        } else {
            usize::try_from(request.tail_events).unwrap_or(0)
        };
        first.extend(
            events[events.len().saturating_sub(tail)..]
                .iter()
                .cloned()
                .map(Ok),
        );
        events.len()
    };
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    let later = stream::unfold((changes, sent), move |(mut changes, sent)| {
        let runtime = Arc::clone(&runtime);
        let id = id.clone();
        async move {
            loop {
                let new: Vec<Result<Bytes, Status>> = {
                    let state = runtime.state.read();
                    let node = state.nodes.get(&id).filter(|node| node.boot == boot)?;
                    node.events[sent.min(node.events.len())..]
                        .iter()
                        .cloned()
                        .map(Ok)
                        .collect()
                };
                if !new.is_empty() {
                    let sent = sent + new.len();
                    return Some((stream::iter(new), (changes, sent)));
                }
                changes.changed().await.ok()?;
            }
        }
    })
    .flatten();
    Ok(Reply::Many(stream::iter(first).chain(later).boxed()))
}
