//! Writes a disk image to a snapshot with the EBS direct APIs.

use std::collections::BTreeMap;
use std::time::Duration;

use aws_sdk_ebs::primitives::ByteStream;
use aws_sdk_ebs::types::{ChecksumAggregationMethod, ChecksumAlgorithm, Tag};
use aws_sdk_ec2::types::SnapshotState;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::{DiskImage, DiskImageSource, Error, OwnershipId, Result};
use futures_util::{StreamExt, stream};
use sha2::{Digest, Sha256};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::blocks::{self, Block};
use super::find;
use super::partitions::{self, BLOCK_SIZE};
use crate::call::{Api, Poll};
use crate::client::Aws;
use crate::tags::{Tags, set_ec2_tags};

/// Number of blocks that are written at the same time.
const CONCURRENT_WRITES: usize = 16;
/// Maximum number of downloads, if the connection breaks.
const ATTEMPTS: usize = 3;
/// Timeout until all blocks are in the snapshot.
const COMPLETION_TIMEOUT: Duration = Duration::from_mins(30);
/// How long to wait for the completion of a snapshot that EBS refuses to complete.
const LOST_RESPONSE_TIMEOUT: Duration = Duration::from_mins(2);
/// EBS' error code for invalid requests. It is also the one for writes that took too long, and for
/// concurrent writes of a block.
const INVALID: &str = "ValidationException";

/// Maximum number of characters in the value of a tag. EC2 accepts one more.
const MAX_TAG_VALUE: usize = 255;

/// The request for the image, in errors.
const DOWNLOAD: &str = "GET /image";

/// A snapshot that can be written.
struct Pending {
    id: String,
    /// Whether an interrupted upload has started it.
    is_resumed: bool,
}

/// The task that decompresses an image.
type Reader = JoinHandle<std::result::Result<(), String>>;

/// A disk image whose first block has arrived.
struct Disk {
    size_gib: i64,
    first: Block,
    rest: mpsc::UnboundedReceiver<Block>,
    reader: Reader,
}

impl Disk {
    async fn read(image: DiskImage, object: &str) -> Result<Self> {
        let failed = |message: &str| Error::Failed {
            operation: DOWNLOAD,
            object: object.to_owned(),
            message: message.to_owned(),
        };
        let (mut rest, reader) = blocks::read(image);
        let Some(first) = rest.recv().await else {
            finish(reader, object).await?;
            return Err(failed("the disk image is empty. Check `image_factory`"));
        };
        let size_gib = partitions::size_gib(&first.data).ok_or_else(|| {
            failed(
                "the disk image has no partition table, so it does not boot. Check `image_factory`",
            )
        })?;
        Ok(Self {
            size_gib,
            first,
            rest,
            reader,
        })
    }
}

/// Fails unless the whole image was read.
async fn finish(reader: Reader, object: &str) -> Result<()> {
    let read = reader.await.unwrap_or_else(|error| Err(error.to_string()));
    read.map_err(|message| Error::Failed {
        operation: DOWNLOAD,
        object: object.to_owned(),
        message,
    })
}

/// Returns the ID of a complete snapshot with the disk image. Its description is `name`.
pub(super) async fn ensure_snapshot(
    aws: &Aws,
    name: &str,
    tags: &Tags,
    source: &dyn DiskImageSource,
) -> Result<String> {
    let object = format!("the disk of image `{name}`");
    let existing = find::snapshots_of(aws, name, &object).await?;
    let id_in_state = |state: &SnapshotState| {
        existing
            .iter()
            .find(|snapshot| snapshot.state() == Some(state))
    };
    if let Some(id) =
        id_in_state(&SnapshotState::Completed).and_then(|snapshot| snapshot.snapshot_id())
    {
        return Ok(id.to_owned());
    }
    let mut pending = id_in_state(&SnapshotState::Pending).map(|snapshot| Pending {
        id: snapshot.snapshot_id().unwrap_or_default().to_owned(),
        is_resumed: true,
    });
    let mut attempt = 1;
    loop {
        // Open the image before the snapshot is started, because the source may refuse.
        let image = source.open().await.map_err(|message| Error::Failed {
            operation: DOWNLOAD,
            object: object.clone(),
            message,
        })?;
        let disk = match Disk::read(image, &object).await {
            Err(Error::Failed {
                operation: DOWNLOAD,
                message,
                ..
            }) if attempt < ATTEMPTS => {
                tracing::warn!(message, "repeating the download");
                attempt += 1;
                continue;
            }
            other => other?,
        };
        let snapshot = match pending.take() {
            Some(snapshot) => snapshot,
            None => start(aws, name, tags, disk.size_gib, &object).await?,
        };
        tracing::info!(
            snapshot = snapshot.id,
            image = name,
            size_gib = disk.size_gib,
            "uploading a disk image"
        );
        match write(aws, name, &snapshot, disk, &object).await {
            Ok(()) => {
                wait_completed(aws, name, &snapshot.id, &object).await?;
                return Ok(snapshot.id);
            }
            Err(error) if attempt == ATTEMPTS => return Err(error),
            // The download broke. Blocks can be written again.
            Err(Error::Failed {
                operation: DOWNLOAD,
                message,
                ..
            }) => {
                tracing::warn!(message, "repeating the upload");
                pending = Some(snapshot);
            }
            // The interrupted upload has written another build of the image, or the snapshot no
            // longer accepts blocks.
            Err(error) if snapshot.is_resumed => {
                tracing::warn!(snapshot = snapshot.id, %error, "cannot resume the upload, starting another one");
                delete_snapshot(aws, &snapshot.id).await?;
            }
            Err(error) => return Err(error),
        }
        attempt += 1;
    }
}

async fn start(aws: &Aws, name: &str, tags: &Tags, size_gib: i64, object: &str) -> Result<Pending> {
    let client = &aws.clients().ebs;
    // The token is the same for all attempts of this call, so that EBS starts only one snapshot.
    let token = OwnershipId::random().0;
    let (accepted, long): (Tags, Tags) = tags
        .clone()
        .into_iter()
        .partition(|(_, value)| value.chars().count() <= MAX_TAG_VALUE);
    let accepted: Vec<Tag> = accepted
        .iter()
        .map(|(key, value)| Tag::builder().key(key).value(value).build())
        .collect();
    let started = aws
        .call(Api::Ebs, "ebs:StartSnapshot", object)
        .send(|| {
            let request = client
                .start_snapshot()
                .client_token(&token)
                .volume_size(size_gib)
                .description(name);
            request.set_tags(Some(accepted.clone())).send()
        })
        .await?;
    let id = started.snapshot_id.unwrap_or_default();
    set_ec2_tags(aws, std::slice::from_ref(&id), &long).await?;
    Ok(Pending {
        id,
        is_resumed: false,
    })
}

/// Writes all blocks and completes the snapshot. [`Error::Failed`] means that the image could not
/// be read.
async fn write(aws: &Aws, name: &str, snapshot: &Pending, disk: Disk, object: &str) -> Result<()> {
    let Disk {
        first,
        mut rest,
        reader,
        ..
    } = disk;
    let mut checksums = BTreeMap::new();
    let writes = stream::iter([first])
        .chain(stream::poll_fn(|cx| rest.poll_recv(cx)))
        .map(|block| put(aws, snapshot, block, object));
    let mut writes = Box::pin(writes.buffer_unordered(CONCURRENT_WRITES));
    while let Some(written) = writes.next().await {
        let (index, checksum) = written?;
        checksums.insert(index, checksum);
    }
    finish(reader, object).await?;
    let mut aggregated = Sha256::new();
    for checksum in checksums.values() {
        aggregated.update(checksum);
    }
    let aggregated = STANDARD.encode(aggregated.finalize());
    let count = i32::try_from(checksums.len()).unwrap_or(i32::MAX);
    let client = &aws.clients().ebs;
    let completed = aws
        .call(Api::Ebs, "ebs:CompleteSnapshot", object)
        .send(|| {
            client
                .complete_snapshot()
                .snapshot_id(&snapshot.id)
                .changed_blocks_count(count)
                .checksum(&aggregated)
                .checksum_algorithm(ChecksumAlgorithm::ChecksumAlgorithmSha256)
                .checksum_aggregation_method(ChecksumAggregationMethod::ChecksumAggregationLinear)
                .send()
        })
        .await;
    let Err(failure) = completed else {
        return Ok(());
    };
    // The response to an earlier attempt may have been lost.
    if failure.is(&[INVALID]) && completes(aws, name, &snapshot.id, object).await? {
        return Ok(());
    }
    Err(failure.into())
}

/// Returns whether the snapshot is completed soon.
async fn completes(aws: &Aws, name: &str, id: &str, object: &str) -> Result<bool> {
    let mut poll = Poll::new(LOST_RESPONSE_TIMEOUT, Duration::from_secs(5));
    loop {
        let all = find::snapshots_of(aws, name, object).await?;
        let snapshot = all
            .iter()
            .find(|snapshot| snapshot.snapshot_id() == Some(id));
        if snapshot.and_then(|snapshot| snapshot.state()) == Some(&SnapshotState::Completed) {
            return Ok(true);
        }
        if !poll.pause().await {
            return Ok(false);
        }
    }
}

/// Writes a block, and returns its index and checksum.
async fn put(aws: &Aws, snapshot: &Pending, block: Block, object: &str) -> Result<(i32, [u8; 32])> {
    let client = &aws.clients().ebs;
    let checksum: [u8; 32] = Sha256::digest(&block.data).into();
    let encoded = STANDARD.encode(checksum);
    // A resumed snapshot may not accept blocks anymore. Then another one is started.
    let retried: &[&str] = if snapshot.is_resumed { &[] } else { &[INVALID] };
    aws.call(Api::Ebs, "ebs:PutSnapshotBlock", object)
        .retry_codes(retried)
        // The snapshot may not be visible everywhere yet.
        .retry_not_found()
        .send(|| {
            client
                .put_snapshot_block()
                .snapshot_id(&snapshot.id)
                .block_index(block.index)
                .data_length(i32::try_from(BLOCK_SIZE).unwrap_or(i32::MAX))
                .checksum(&encoded)
                .checksum_algorithm(ChecksumAlgorithm::ChecksumAlgorithmSha256)
                .block_data(ByteStream::from(block.data.clone()))
                .send()
        })
        .await?;
    Ok((block.index, checksum))
}

async fn wait_completed(aws: &Aws, name: &str, id: &str, object: &str) -> Result<()> {
    let mut poll = Poll::new(COMPLETION_TIMEOUT, Duration::from_secs(5));
    loop {
        let all = find::snapshots_of(aws, name, object).await?;
        let snapshot = all
            .iter()
            .find(|snapshot| snapshot.snapshot_id() == Some(id));
        match snapshot.and_then(|snapshot| snapshot.state()) {
            Some(SnapshotState::Completed) => return Ok(()),
            Some(SnapshotState::Error) => {
                let reason = snapshot
                    .and_then(|snapshot| snapshot.state_message())
                    .unwrap_or("EBS gives no reason")
                    .to_owned();
                return Err(Error::Failed {
                    operation: "ebs:CompleteSnapshot",
                    object: object.to_owned(),
                    message: reason,
                });
            }
            _ => {
                poll.pause_or_timeout(&format!("{object} (`{id}`)"), "complete")
                    .await?;
            }
        }
    }
}

/// Deletes a snapshot that no AMI refers to.
pub(super) async fn delete_snapshot(aws: &Aws, id: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let deleted = aws
        .call(Api::Ec2, "ec2:DeleteSnapshot", format!("snapshot `{id}`"))
        // Its AMI may just have been deregistered.
        .retry_codes(&["InvalidSnapshot.InUse"])
        .send(|| client.delete_snapshot().snapshot_id(id).send())
        .await;
    match deleted {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}
