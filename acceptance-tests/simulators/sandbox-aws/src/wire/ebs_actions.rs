//! Action names of the EBS direct APIs, which use methods and paths instead.

use http::Method;

/// Returns the name of an action, or `Unknown`.
pub(crate) fn name(method: &Method, path: &str) -> &'static str {
    let parts: Vec<&str> = path.trim_start_matches('/').split('/').collect();
    match (method.as_str(), parts.as_slice()) {
        ("POST", ["snapshots"]) => "StartSnapshot",
        ("PUT", ["snapshots", _, "blocks", _]) => "PutSnapshotBlock",
        ("POST", ["snapshots", "completion", _]) => "CompleteSnapshot",
        _ => "Unknown",
    }
}
