//! Random identifiers.

/// Returns a UUID of version 4.
pub fn uuid() -> String {
    uuid::Builder::from_random_bytes(rand::random())
        .into_uuid()
        .to_string()
}
