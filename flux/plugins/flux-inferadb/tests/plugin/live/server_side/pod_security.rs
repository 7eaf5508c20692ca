//! The Pod Security settings that Talos configures in the API server.

use serde_json::{Value, json};
use test_support::repository;

/// Returns the defaults of Talos with the patches of one of our environments.
pub(crate) fn admission_configuration(environment: &str) -> Value {
    let mut configuration = talos_defaults();
    // The module talos-patches gives it to all other profiles, as its own tests check.
    if environment != "dev" {
        let file =
            repository().join("terraform/talos/patches/since-v1.14/production/pod-security.yaml");
        let text = std::fs::read_to_string(&file)
            .unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        for document in serde_saphyr::from_multiple::<Value>(&text).unwrap() {
            if document["kind"] == "KubeAdmissionControlConfig" {
                assert_eq!(
                    document["name"],
                    "PodSecurity",
                    "{}: unexpected plugin",
                    file.display()
                );
                merge(&mut configuration, &document["configuration"]);
            }
        }
    }
    json!({
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "AdmissionConfiguration",
        "plugins": [{"name": "PodSecurity", "configuration": configuration}],
    })
}

/// Returns the defaults of Talos 1.14, with an API version that Kubernetes still supports.
fn talos_defaults() -> Value {
    json!({
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": {
            "enforce": "baseline", "enforce-version": "latest",
            "audit": "restricted", "audit-version": "latest",
            "warn": "restricted", "warn-version": "latest",
        },
        "exemptions": {"usernames": [], "runtimeClasses": [], "namespaces": ["kube-system"]},
    })
}

/// Merges a patch like Talos: merges mappings, appends lists, and replaces other values.
fn merge(into: &mut Value, patch: &Value) {
    match (into, patch) {
        (Value::Object(into), Value::Object(patch)) => {
            for (key, value) in patch {
                merge(into.entry(key).or_insert(Value::Null), value);
            }
        }
        (Value::Array(into), Value::Array(patch)) => into.extend(patch.iter().cloned()),
        (into, patch) => {
            let same =
                into.is_null() || std::mem::discriminant(&*into) == std::mem::discriminant(patch);
            assert!(
                same,
                "a patch cannot change the type of a value: {patch} over {into}"
            );
            *into = patch.clone();
        }
    }
}
