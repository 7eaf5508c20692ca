//! Snapshots of etcd: the Kubernetes objects of a cluster, in pages like etcd's database, and their
//! SHA-256.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use crate::kube_api::KubeCluster;
use crate::nodes::config::MachineConfig;

const PAGE: usize = 4096;
const HASH: usize = 32;

/// The content of a snapshot.
#[derive(Serialize, Deserialize)]
pub(crate) struct Snapshot {
    /// Identifies the cluster of nodes.
    pub(crate) cluster_key: String,
    /// Identifies the key and the settings with which Kubernetes has encrypted its secrets.
    pub(crate) encryption: String,
    pub(crate) objects: Json,
}

impl Snapshot {
    pub(crate) fn new(config: &MachineConfig, kubernetes: &KubeCluster) -> Self {
        Self {
            cluster_key: config.cluster_key().to_owned(),
            encryption: config.etcd_encryption(),
            objects: kubernetes.export(),
        }
    }

    /// Returns the snapshot as etcd sends it. The database has at least `size` bytes.
    pub(crate) fn encode(&self, size: usize) -> Vec<u8> {
        let mut bytes = serde_json::to_vec(self).unwrap_or_default();
        let size = bytes.len().max(size).next_multiple_of(PAGE);
        // JSON can end with spaces.
        bytes.resize(size, b' ');
        let hash = Sha256::digest(&bytes);
        bytes.extend_from_slice(&hash);
        bytes
    }

    /// Reads a snapshot. The errors are those of etcd (`etcdutl/snapshot/v3_snapshot.go`).
    pub(crate) fn decode(bytes: &[u8], skip_hash_check: bool) -> Result<Self, String> {
        let has_hash = bytes.len() % 512 == HASH;
        let (database, hash) = bytes.split_at(if has_hash {
            bytes.len() - HASH
        } else {
            bytes.len()
        });
        if !has_hash && !skip_hash_check {
            return Err("snapshot missing hash but --skip-hash-check=false".to_owned());
        }
        if has_hash && !skip_hash_check && Sha256::digest(database).as_slice() != hash {
            return Err("expected sha256 does not match the database".to_owned());
        }
        serde_json::from_slice(database).map_err(|_| "invalid database".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snapshot() -> Vec<u8> {
        Snapshot {
            cluster_key: "a".to_owned(),
            encryption: "b".to_owned(),
            objects: Json::Null,
        }
        .encode(5000)
    }

    #[test]
    fn snapshots_have_pages_and_a_hash() {
        assert_eq!(snapshot().len(), 2 * PAGE + HASH);
        assert!(Snapshot::decode(&snapshot(), false).is_ok_and(|read| read.cluster_key == "a"));
    }

    #[test]
    fn a_changed_byte_is_noticed() {
        let mut bytes = snapshot();
        bytes[4000] = b'\n';
        assert!(Snapshot::decode(&bytes, false).is_err());
        assert!(Snapshot::decode(&bytes, true).is_ok());
    }

    #[test]
    fn a_copy_of_the_database_has_no_hash() {
        let bytes = &snapshot()[..2 * PAGE];
        assert!(Snapshot::decode(bytes, false).is_err());
        assert!(Snapshot::decode(bytes, true).is_ok());
    }
}
