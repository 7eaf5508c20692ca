//! What the commands read from Terraform's state.

use std::collections::BTreeMap;

use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;
use serde_json::Value as Json;

/// It has no `Debug`, because outputs and attributes can be secrets.
#[derive(Default, Deserialize)]
pub(crate) struct State {
    /// A random ID, which only the readers of the state know.
    #[serde(default)]
    pub(super) lineage: String,
    #[serde(default)]
    outputs: BTreeMap<String, Output>,
    resources: Vec<Resource>,
}

#[derive(Deserialize)]
struct Output {
    value: Json,
}

#[derive(Deserialize)]
struct Resource {
    module: Option<String>,
    mode: String,
    #[serde(rename = "type")]
    kind: String,
    name: String,
    instances: Vec<Instance>,
}

#[derive(Deserialize)]
struct Instance {
    status: Option<String>,
    #[serde(default)]
    index_key: Json,
    #[serde(default)]
    attributes: Json,
}

impl State {
    /// Parses the output of `state pull`. Only empty output means that there is no state. Anything
    /// else that is not understood is an error, because a missing state may be overwritten.
    pub(super) fn parse(text: &str) -> Result<Self> {
        if text.trim().is_empty() {
            return Ok(Self::default());
        }
        // The parser's message could quote a secret.
        serde_json::from_str(text).map_err(|_| {
            Error::new("`state pull` printed no valid state")
                .next("If a script wraps Terraform, set `TF_BIN` to the program itself.")
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    pub(super) fn output(&self, name: &str) -> Option<&Json> {
        self.outputs.get(name).map(|output| &output.value)
    }

    /// Returns an attribute of all managed resources of a type.
    pub(crate) fn values(&self, kind: &str, attribute: &str) -> Vec<&str> {
        self.resources
            .iter()
            .filter(|resource| resource.mode == "managed" && resource.kind == kind)
            .flat_map(|resource| &resource.instances)
            .filter_map(|instance| instance.attributes[attribute].as_str())
            .collect()
    }

    /// Returns the addresses of the managed resources in some cloud regions. A region is their
    /// attribute, or a key of `for_each` in their address.
    pub(crate) fn in_regions(&self, regions: &[String]) -> Vec<String> {
        let mut addresses = Vec::new();
        for resource in self.resources.iter().filter(|it| it.mode == "managed") {
            let module = resource.module.as_ref().map(|it| format!("{it}."));
            let (module, kind) = (module.unwrap_or_default(), &resource.kind);
            for instance in &resource.instances {
                let address = match &instance.index_key {
                    Json::Null => format!("{module}{kind}.{}", resource.name),
                    index => format!("{module}{kind}.{}[{index}]", resource.name),
                };
                let is_in = |region: &String| {
                    instance.attributes["region"] == *region
                        || address.contains(&format!("[\"{region}\"]"))
                };
                if regions.iter().any(is_in) {
                    addresses.push(address);
                }
            }
        }
        addresses
    }

    /// Returns the addresses of the tainted instances of these resources, and of the tainted
    /// resources without an index in these modules.
    pub(super) fn tainted(&self, parents: &[&str]) -> Vec<String> {
        let mut addresses = Vec::new();
        for resource in &self.resources {
            let Some(module) = &resource.module else {
                continue;
            };
            let address = format!("{module}.{}.{}", resource.kind, resource.name);
            let is_in_module = parents.iter().any(|prefix| module.starts_with(prefix));
            for instance in &resource.instances {
                let index = &instance.index_key;
                if instance.status.as_deref() != Some("tainted") {
                    continue;
                }
                if index.is_null() && is_in_module {
                    addresses.push(address.clone());
                } else if parents.contains(&address.as_str()) {
                    addresses.push(format!("{address}[{index}]"));
                }
            }
        }
        addresses
    }

    /// The provider protects a resource once its creation has finished.
    pub(super) fn is_protected(&self) -> bool {
        self.resources
            .iter()
            .filter(|resource| resource.mode == "managed" && resource.kind.starts_with("inferadb_"))
            .flat_map(|resource| &resource.instances)
            .any(|Instance { attributes, .. }| {
                attributes["deletion_protection"] == true && attributes["status"] != "unfinished"
            })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_is_not_understood_is_not_empty() {
        assert!(State::parse("\n").unwrap().is_empty());
        assert!(State::parse(r#"{"resources": []}"#).unwrap().is_empty());
        for text in [
            "Using Terraform 1.11\n{}",
            "{}",
            "null",
            r#"{"resources": [{"#,
        ] {
            assert!(State::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn only_finished_resources_of_the_provider_are_protected() {
        for (kind, protection, status, expected) in [
            ("inferadb_cluster", true, "ready", true),
            ("inferadb_cluster", false, "ready", false),
            ("inferadb_cluster", true, "unfinished", false),
            ("google_compute_instance", true, "ready", false),
        ] {
            let attributes = json!({ "deletion_protection": protection, "status": status });
            let state = json!({ "resources": [{
                "mode": "managed", "type": kind, "name": "a", "instances": [{ "attributes": attributes }],
            }] });
            assert_eq!(
                State::parse(&state.to_string()).unwrap().is_protected(),
                expected,
                "{state}"
            );
        }
    }

    #[test]
    fn finds_tainted_instances_by_module_and_by_resource() {
        let resource = |module: &str, instances: Json| json!({ "module": module, "mode": "managed", "type": "bucket", "name": "this", "instances": instances });
        let indexed = json!([{ "index_key": "a" }, { "index_key": "b", "status": "tainted" }]);
        let state = json!({ "resources": [
            resource("module.one[0]", json!([{ "status": "tainted" }])),
            resource("module.two", indexed.clone()),
            resource("module.other", indexed),
        ] });
        let state: State = serde_json::from_value(state).unwrap();
        assert_eq!(
            state.tainted(&["module.one", "module.two.bucket.this"]),
            [
                "module.one[0].bucket.this",
                r#"module.two.bucket.this["b"]"#
            ]
        );
    }
}
