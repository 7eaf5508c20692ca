//! Snapshots of etcd: its database, followed by the SHA-256 of the database.
//!
//! etcd checks the hash when it restores a snapshot (`etcdutl/snapshot/v3_snapshot.go`). A copy of
//! the database from the disk of a node has none.

use aws_lc_rs::digest::{Context, SHA256, SHA256_OUTPUT_LEN};

/// etcd's database consists of pages whose size is a multiple of this.
const BLOCK: u64 = 512;

/// Whether a snapshot ends with a hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotFormat {
    /// The snapshot ends with the hash.
    WithHash,
    /// The snapshot has no hash, so it is a copy of a database.
    WithoutHash,
}

/// Why a file is not a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// The size is impossible.
    #[error("with {0} bytes, it is incomplete, compressed or encrypted")]
    Size(u64),
    /// The hash does not fit the content.
    #[error("its SHA-256 is wrong, so it is damaged")]
    Hash,
}

impl SnapshotFormat {
    /// Returns whether a snapshot of this size ends with a hash.
    pub fn of_size(size: u64) -> Result<Self, SnapshotError> {
        match size % BLOCK {
            _ if size < BLOCK => Err(SnapshotError::Size(size)),
            0 => Ok(Self::WithoutHash),
            rest if rest == SHA256_OUTPUT_LEN as u64 => Ok(Self::WithHash),
            _ => Err(SnapshotError::Size(size)),
        }
    }
}

/// Checks a snapshot while it is transferred.
pub struct SnapshotCheck {
    hash: Context,
    /// The last bytes, which can be the hash.
    tail: Vec<u8>,
    size: u64,
}

impl Default for SnapshotCheck {
    fn default() -> Self {
        Self {
            hash: Context::new(&SHA256),
            tail: Vec::new(),
            size: 0,
        }
    }
}

impl SnapshotCheck {
    /// Adds the next part.
    pub fn update(&mut self, part: &[u8]) {
        self.size += part.len() as u64;
        self.tail.extend_from_slice(part);
        let content = self.tail.len().saturating_sub(SHA256_OUTPUT_LEN);
        self.hash.update(&self.tail[..content]);
        self.tail.drain(..content);
    }

    /// Returns the number of bytes so far.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Checks the complete snapshot.
    pub fn finish(self) -> Result<SnapshotFormat, SnapshotError> {
        let format = SnapshotFormat::of_size(self.size)?;
        if format == SnapshotFormat::WithHash && self.hash.finish().as_ref() != self.tail {
            return Err(SnapshotError::Hash);
        }
        Ok(format)
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::digest::digest;

    use super::*;

    fn snapshot() -> Vec<u8> {
        let database: Vec<u8> = (0_u8..=255).cycle().take(4096).collect();
        [&database, digest(&SHA256, &database).as_ref()].concat()
    }

    fn check(bytes: &[u8], part: usize) -> Result<SnapshotFormat, SnapshotError> {
        let mut check = SnapshotCheck::default();
        bytes.chunks(part).for_each(|part| check.update(part));
        check.finish()
    }

    #[test]
    fn accepts_snapshots_in_parts_of_any_size() {
        for part in [1, 31, 32, 33, 1024, 5000] {
            assert_eq!(
                check(&snapshot(), part),
                Ok(SnapshotFormat::WithHash),
                "{part}"
            );
        }
        assert_eq!(
            check(&snapshot()[..4096], 1000),
            Ok(SnapshotFormat::WithoutHash)
        );
    }

    #[test]
    fn refuses_damaged_and_incomplete_snapshots() {
        let mut damaged = snapshot();
        damaged[100] ^= 1;
        assert_eq!(check(&damaged, 1024), Err(SnapshotError::Hash));
        assert_eq!(
            check(&snapshot()[..4000], 1024),
            Err(SnapshotError::Size(4000))
        );
        assert_eq!(check(&[], 1), Err(SnapshotError::Size(0)));
    }
}
