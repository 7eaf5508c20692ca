//! Streams of etcd snapshots. They have connections of their own, because they can take many
//! minutes.

use std::{future::pending, time::Duration};

use error_causes::root_cause;
use futures_util::stream;
use proto::talos::{common::Data, machine as wire};
use tokio::{
    sync::{Mutex, mpsc},
    task::JoinHandle,
    time::timeout,
};
use tonic::{Request, Status, Streaming};

use super::{Client, Error, ErrorKind, connection::is_local, node::Retry};
use crate::snapshot::SnapshotFormat;

const SNAPSHOT: &str = "EtcdSnapshot";
const RECOVER: &str = "EtcdRecover";

/// How long a node may take to start a stream, or to send or accept the next part.
const PART_TIMEOUT: Duration = Duration::from_mins(1);

/// How long an upload may take. Callers usually have an earlier deadline.
const UPLOAD_TIMEOUT: Duration = Duration::from_hours(2);

/// A snapshot that a node is sending. The node stops when this is dropped.
pub struct EtcdSnapshot {
    parts: Streaming<Data>,
    /// Keeps the connection open.
    client: Client,
}

/// A snapshot that is being uploaded to a node. The node deletes it if this is dropped before
/// [`SnapshotUpload::finish`].
pub struct SnapshotUpload {
    /// `None` is the end of the upload.
    sender: mpsc::Sender<Option<Data>>,
    call: JoinHandle<Result<(), Error>>,
    client: Client,
}

impl Client {
    /// Starts a snapshot of this node's etcd.
    pub async fn etcd_snapshot(&self) -> Result<EtcdSnapshot, Error> {
        let client = self.for_silent_calls(PART_TIMEOUT);
        let parts = client
            .machine(SNAPSHOT, Retry::No, |mut api| async move {
                // The request has no timeout, because it would apply to the whole stream.
                Ok(api
                    .etcd_snapshot(Request::new(wire::EtcdSnapshotRequest {}))
                    .await?
                    .into_inner())
            })
            .await?;
        Ok(EtcdSnapshot { parts, client })
    }

    /// Starts the upload of a snapshot for [`Client::bootstrap_from_snapshot`].
    pub fn upload_etcd_snapshot(&self) -> SnapshotUpload {
        let client = self.for_silent_calls(UPLOAD_TIMEOUT);
        let (sender, receiver) = mpsc::channel(1);
        let parts = stream::unfold(
            receiver,
            |mut receiver: mpsc::Receiver<Option<Data>>| async move {
                match receiver.recv().await {
                    Some(part) => Some((part?, receiver)),
                    // The upload was dropped. If the stream ended here, the node would keep an
                    // incomplete snapshot.
                    None => pending().await,
                }
            },
        );
        let call = {
            let client = client.clone();
            async move {
                let parts = &Mutex::new(Some(parts));
                let response = client
                    .machine(RECOVER, Retry::No, |mut api| async move {
                        let parts = parts
                            .lock()
                            .await
                            .take()
                            .ok_or_else(|| Status::aborted("the upload cannot be repeated"))?;
                        Ok(api.etcd_recover(Request::new(parts)).await?.into_inner())
                    })
                    .await?;
                client.single_message(RECOVER, response.messages).map(drop)
            }
        };
        SnapshotUpload {
            sender,
            call: tokio::spawn(call),
            client,
        }
    }

    /// Starts a new etcd cluster with the data of the uploaded snapshot and this node as its only
    /// member. `format` says whether the snapshot ends with its SHA-256.
    pub async fn bootstrap_from_snapshot(&self, format: SnapshotFormat) -> Result<(), Error> {
        let recover_skip_hash_check = format == SnapshotFormat::WithoutHash;
        self.send_bootstrap(wire::BootstrapRequest {
            recover_etcd: true,
            recover_skip_hash_check,
        })
        .await
    }
}

impl EtcdSnapshot {
    /// Returns the next part, or `None` at the end.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let client = &self.client;
        let late = |_| client.error(SNAPSHOT, ErrorKind::DeadlineExceeded(PART_TIMEOUT));
        let part = timeout(PART_TIMEOUT, self.parts.message())
            .await
            .map_err(late)?;
        let part = part.map_err(|status| {
            if is_local(&status) {
                return client.error(SNAPSHOT, ErrorKind::Unreachable(root_cause(&status)));
            }
            client.error_from_code(SNAPSHOT, status.code(), status.message().to_owned())
        })?;
        let Some(part) = part else { return Ok(None) };
        client.check_metadata(SNAPSHOT, part.metadata.as_ref())?;
        Ok(Some(part.bytes))
    }
}

impl SnapshotUpload {
    /// Uploads the next part. After an error, drop the upload: it cannot be continued or finished.
    pub async fn write(&mut self, bytes: Vec<u8>) -> Result<(), Error> {
        match timeout(
            PART_TIMEOUT,
            self.sender.send(Some(Data {
                metadata: None,
                bytes,
            })),
        )
        .await
        {
            Ok(Ok(())) => Ok(()),
            // The node has ended the call.
            Ok(Err(_)) => {
                self.response().await?;
                Err(self.ended())
            }
            Err(_) => Err(self.late()),
        }
    }

    /// Ends the upload, and waits until the node has stored the snapshot.
    pub async fn finish(mut self) -> Result<(), Error> {
        // An error means that the node has ended the call. Its response has the reason.
        let _ = timeout(PART_TIMEOUT, self.sender.send(None)).await;
        self.response().await
    }

    async fn response(&mut self) -> Result<(), Error> {
        match timeout(PART_TIMEOUT, &mut self.call).await {
            Ok(Ok(response)) => response,
            Ok(Err(_)) => Err(self.ended()),
            Err(_) => Err(self.late()),
        }
    }

    fn ended(&self) -> Error {
        self.client.error(
            RECOVER,
            ErrorKind::Malformed("the upload ended early".to_owned()),
        )
    }

    fn late(&self) -> Error {
        self.client
            .error(RECOVER, ErrorKind::DeadlineExceeded(PART_TIMEOUT))
    }
}

impl Drop for SnapshotUpload {
    fn drop(&mut self) {
        self.call.abort();
    }
}
