//! Fingerprints: 16 hexadecimal digits, short enough for tags.

/// Returns the first eight bytes of a digest as hexadecimal digits.
pub(crate) fn fingerprint(digest: &[u8]) -> String {
    hex::encode(digest.get(..8).unwrap_or(digest))
}
