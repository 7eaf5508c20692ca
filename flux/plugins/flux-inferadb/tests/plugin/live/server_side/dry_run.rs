//! Sends objects to an API server in a dry run, after creating everything that the server needs to
//! validate them.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value, json};
use test_support::api_server::wait_until;

use super::api::Api;
use super::definitions::wait_until_served;

/// An object that the API server rejected.
#[derive(Clone, Debug)]
pub(crate) struct Rejection {
    pub(crate) object: String,
    pub(crate) message: String,
}

impl fmt::Display for Rejection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}: {}", self.object, self.message)
    }
}

pub(crate) struct DryRun<'s> {
    api: &'s Api,
}

/// The kinds that an API server reads to validate other objects, in the order of their
/// dependencies. (It also reads ResourceQuotas, but these have no effect without their controller.)
const DEPENDENCIES: [&str; 6] = [
    "CustomResourceDefinition",
    "Namespace",
    "PriorityClass",
    "RuntimeClass",
    "LimitRange",
    "ServiceAccount",
];

impl<'s> DryRun<'s> {
    /// Creates the dependencies among some objects, and those that every cluster has.
    pub(crate) fn prepare(api: &'s Api, objects: &[Value]) -> Self {
        let namespaces: BTreeSet<&str> = objects
            .iter()
            .filter(|one| one["kind"] == "Namespace")
            .filter_map(name_of)
            .collect();
        // The manifests of Flux Operator contain `flux-system`.
        let default_namespaces = ["default", "kube-system", "flux-system"];
        // The dry run reports errors.
        let create = |object: &Value| api.apply(object, "").is_ok();
        for name in default_namespaces
            .into_iter()
            .filter(|name| !namespaces.contains(name))
        {
            create(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}));
        }
        for kind in DEPENDENCIES {
            for object in objects.iter().filter(|one| one["kind"] == kind) {
                if create(object) && kind == "PriorityClass" {
                    wait_until_known(api, object);
                }
            }
            if kind == "CustomResourceDefinition" {
                wait_until_served(api);
            }
        }
        // A controller would create this account.
        for namespace in namespaces.into_iter().chain(default_namespaces) {
            create(
                &json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default", "namespace": namespace}}),
            );
        }
        DryRun { api }
    }

    /// Applies objects like Flux, except that unknown fields are errors. Returns the rejected ones.
    pub(crate) fn apply(&self, objects: &[Value]) -> Vec<Rejection> {
        rejections(objects, |object| self.api.apply(object, "&dryRun=All"))
    }

    /// Creates pods like a controller. Returns the rejected ones.
    pub(crate) fn create(&self, pods: &[Value]) -> Vec<Rejection> {
        rejections(pods, |pod| self.api.create(pod))
    }
}

/// Waits until the API server accepts a priority class. It caches these, unlike all other
/// dependencies.
fn wait_until_known(api: &Api, class: &Value) {
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "kube-system"},
        "spec": {"priorityClassName": name_of(class), "containers": [{"name": "a", "image": "a"}]}});
    wait_until("the API server accepts a priority class", || {
        match api.create(&pod) {
            Err(message) if message.contains("no PriorityClass with name") => Err(message),
            _ => Ok(()),
        }
    });
}

fn rejections(objects: &[Value], send: impl Fn(&Value) -> Result<(), String>) -> Vec<Rejection> {
    let rejection = |object: &Value| {
        Some(Rejection {
            object: name(object),
            message: send(object).err()?,
        })
    };
    objects.iter().filter_map(rejection).collect()
}

fn name_of(object: &Value) -> Option<&str> {
    object["metadata"]["name"].as_str()
}

/// Returns `KIND NAMESPACE/NAME`.
pub(crate) fn name(object: &Value) -> String {
    let metadata = &object["metadata"];
    let name = metadata["name"]
        .as_str()
        .or(metadata["generateName"].as_str())
        .unwrap_or_default();
    let namespace = metadata["namespace"]
        .as_str()
        .map_or_default(|namespace| format!("{namespace}/"));
    format!(
        "{} {namespace}{name}",
        object["kind"].as_str().unwrap_or_default()
    )
}
