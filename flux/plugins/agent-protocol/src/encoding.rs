//! The values of the keys that have more than a number or a stamp.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_recovery::Operation;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// People read and write these two operations in `fdbcli`.
const REMOVING_STANDBYS: &str = "drill";
const MANUAL: &str = "manual";

/// Encodes a value as JSON in Base64, which needs no quoting in a command.
pub fn encode(value: &impl Serialize) -> serde_json::Result<String> {
    serde_json::to_vec(value).map(|json| STANDARD.encode(json))
}

/// The inverse of [`encode`].
pub fn decode<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_slice(&STANDARD.decode(text).ok()?).ok()
}

/// Returns the value of the key `operation`.
pub fn encode_operation(operation: Operation) -> serde_json::Result<String> {
    match operation {
        Operation::RemovingStandbys => Ok(REMOVING_STANDBYS.to_owned()),
        _ => encode(&operation),
    }
}

/// The inverse of [`encode_operation`].
pub fn decode_operation(text: &str) -> Option<Operation> {
    match text {
        REMOVING_STANDBYS => Some(Operation::RemovingStandbys),
        MANUAL => Some(Operation::Manual),
        _ => decode(text),
    }
}
