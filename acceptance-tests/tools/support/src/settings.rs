//! The ConfigMap `cluster-settings`, which has two files in a cluster's folder.

use serde_json::Value;

/// Returns the ConfigMap with the values of its role. `read` parses a file of the folder.
pub fn merged(read: impl Fn(&str) -> Value) -> Value {
    let mut settings = read("cluster-settings.yaml");
    for (key, value) in read("role/settings.yaml")["data"].as_object().unwrap() {
        settings["data"][key] = value.clone();
    }
    settings
}
