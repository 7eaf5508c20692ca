//! Sources are named `KIND/NAMESPACE/NAME`.

use serde_json::Value;

/// Returns `KIND/NAMESPACE/NAME` of the source that a reference selects. `namespace` is that of the
/// object with the reference.
pub(crate) fn source_name(reference: &Value, namespace: &str) -> String {
    let text = |key: &str| reference[key].as_str().unwrap_or_default();
    let namespace = reference["namespace"].as_str().unwrap_or(namespace);
    format!("{}/{namespace}/{}", text("kind"), text("name"))
}
