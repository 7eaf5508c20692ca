//! Fingerprints: 16 hexadecimal digits, short enough for tags.

use std::fmt::Write;

/// Returns the first eight bytes of a digest as hexadecimal digits.
pub(crate) fn fingerprint(digest: &[u8]) -> String {
    digest
        .iter()
        .take(8)
        .fold(String::with_capacity(16), |mut text, byte| {
            // Writing to a string never fails.
            let _ = write!(text, "{byte:02x}");
            text
        })
}
