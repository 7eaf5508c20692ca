//! The variables of a cluster, which are in up to three files of its folder.

use serde_json::Value;

/// Returns the ConfigMap `cluster-settings` with the values of `cluster-state`. `read` parses a file
/// of the folder.
pub fn merged(read: impl Fn(&str) -> Value) -> Value {
    let mut settings = read("cluster-settings.yaml");
    for (key, value) in state(&read)["data"].as_object().unwrap() {
        settings["data"][key] = value.clone();
    }
    settings
}

/// Returns the ConfigMap `cluster-state`.
pub fn state(read: impl Fn(&str) -> Value) -> Value {
    let mut state = read("state/role.yaml");
    if read("state/kustomization.yaml")["patches"].is_array() {
        for (key, value) in read("state/image-tags.yaml")["data"].as_object().unwrap() {
            state["data"][key] = value.clone();
        }
    }
    state
}
