//! Snapshots of etcd, and their upload for a recovery.

use bytes::Bytes;
use prost::Message;
use proto::talos::common::Data;
use proto::talos::machine as wire;
use tonic::Status;

use super::Call;
use super::grpc::{self, Reply};
use crate::nodes::state::Snapshot;

/// Maximum size of an uploaded snapshot in the sandbox. Talos writes it to the disk, and has no
/// limit.
pub(super) const UPLOAD_LIMIT: usize = 256 << 20;

/// Length of the messages of a snapshot, as recorded.
const CHUNK: usize = 1024;

/// Returns the snapshot of a node's etcd, or `None` if etcd does not respond.
pub(super) fn snapshot(call: &Call) -> Result<Option<Reply>, Status> {
    let snapshot = {
        let state = call.runtime.state.read();
        let Some(local) = state.local_etcd(&call.id) else {
            return Ok(None);
        };
        let config = state
            .nodes
            .get(&call.id)
            .and_then(|node| node.config.as_ref());
        let config = config.ok_or_else(|| Status::unavailable("the node is shutting down"))?;
        Snapshot::new(config, &state.kubernetes[local.cluster]).encode(state.etcd_size)
    };
    let messages: Vec<Data> = snapshot
        .chunks(CHUNK)
        .map(|chunk| Data {
            metadata: None,
            bytes: chunk.to_vec(),
        })
        .collect();
    Ok(Some(Reply::all(&messages, None)))
}

/// Joins the messages of an upload to a single one.
pub(super) fn uploaded(body: &Bytes) -> Result<Bytes, Status> {
    let mut bytes = Vec::with_capacity(body.len());
    for message in grpc::messages(body)? {
        let data = Data::decode(message).map_err(|error| {
            Status::internal(format!("grpc: error unmarshalling request: {error}"))
        })?;
        bytes.extend_from_slice(&data.bytes);
    }
    Ok(Data {
        metadata: None,
        bytes,
    }
    .encode_to_vec()
    .into())
}

/// Stores an uploaded snapshot. Like Talos, it checks neither the snapshot nor whether etcd has
/// data: the bootstrap does. An upload to a node with etcd data is a violation, because nobody
/// would use it.
pub(super) fn recover(call: &Call) -> Result<Reply, Status> {
    let data: Data = call.decode()?;
    call.runtime.state.update(|state| {
        let node = state
            .in_boot(&call.id, call.boot)
            .ok_or_else(|| Status::unavailable("the node is shutting down"))?;
        if node.service("etcd").is_none() {
            return Err(Status::failed_precondition(
                "etcd service is not ready for recovery yet",
            ));
        }
        node.disk.snapshot = Some(data.bytes.into());
        if node.disk.etcd.is_some() || node.bootstrapping {
            state.violations.push(format!(
                "instance `{}` got a snapshot although it has etcd data",
                call.id
            ));
        }
        Ok(Reply::message(&wire::EtcdRecoverResponse {
            messages: vec![wire::EtcdRecover::default()],
        }))
    })
}
