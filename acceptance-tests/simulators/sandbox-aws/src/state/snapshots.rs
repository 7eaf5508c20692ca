//! EBS snapshots.

use std::collections::BTreeMap;
use std::time::Instant;

use bytes::Bytes;
use sandbox_core::image_factory::disk::{BLOCK_SIZE, Disk};

/// A snapshot.
#[derive(Clone, Debug)]
pub(crate) struct Snapshot {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) description: String,
    pub(crate) volume_size: u64,
    pub(crate) encrypted: bool,
    /// Client token, and a hash of the request.
    pub(crate) token: (String, String),
    pub(crate) blocks: BTreeMap<usize, Bytes>,
    pub(crate) completed_from: Option<Instant>,
}

impl Snapshot {
    /// Whether the snapshot is complete, so that volumes and images can use it.
    pub(crate) fn is_completed(&self) -> bool {
        self.completed_from
            .is_some_and(|from| from <= Instant::now())
    }

    /// Returns the disk of a volume from this snapshot, if a node can boot from it. On encrypted
    /// volumes, blocks that were never written read as random data, even if the snapshot is not
    /// encrypted (README of awslabs/coldsnap, `--omit-zero-blocks`).
    pub(crate) fn disk(&self, is_volume_encrypted: bool) -> Option<Disk> {
        static ZEROS: [u8; BLOCK_SIZE] = [0; BLOCK_SIZE];
        Disk::read(|index| {
            let written = self.blocks.get(&index).map(Bytes::as_ref);
            written.or((!self.encrypted && !is_volume_encrypted).then_some(ZEROS.as_slice()))
        })
    }
}
