//! SHA-256.

use sha2::{Digest, Sha256};

/// Returns the hash in hex.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}
