//! Validates objects of Kubernetes' own kinds like an API server, without one.
//!
//! `structure` applies what the server's OpenAPI v3 says: types, allowed values, required fields
//! and the keys of lists. The other modules follow `pkg/apis/*/validation` of Kubernetes, and leave
//! out what `structure` checks. Start with `validate`, and with `field`, which they all use.
//!
//! The test `mutations` compares the results with a real API server.

mod addresses;
mod autoscaling;
mod batch;
mod config;
mod field;
mod formats;
mod metadata;
mod networking;
mod pods;
mod quantity;
mod rbac;
mod schedule;
mod services;
mod storage;
mod structure;
mod workloads;

use serde_json::Value;

use crate::field_path::PathSegment;
use field::{Field, Validation};
pub use quantity::parse_quantity;

/// The minor version of Kubernetes 1 that the rules follow.
pub const MINOR: u32 = 36;

/// A reason why an API server refuses an object.
#[derive(Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The field that causes it.
    pub path: Vec<PathSegment>,
    /// The text that follows the field's name. It never contains a value, which may be secret.
    pub message: String,
    /// When the server refuses the object.
    pub condition: Condition,
    /// Whether the answer is `Invalid`. It is another one if the server cannot decode the object.
    pub is_invalid: bool,
}

/// When an API server refuses an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// With every request that creates it.
    Always,
    /// Only with server-side apply.
    ServerSideApply,
    /// Depending on a value that is not known.
    Unknown,
}

/// Checks an object of one kind.
type Rules = fn(&Field<'_>);

/// The kinds whose fields are checked, by API version.
const KINDS: [(&str, &str, Rules); 20] = [
    ("v1", "ConfigMap", config::config_map),
    ("v1", "Namespace", config::namespace),
    ("v1", "PersistentVolumeClaim", storage::claim),
    ("v1", "Pod", pods::pod),
    ("v1", "Secret", config::secret),
    ("v1", "Service", services::service),
    ("v1", "ServiceAccount", |_| ()),
    ("apps/v1", "DaemonSet", workloads::daemon_set),
    ("apps/v1", "Deployment", workloads::deployment),
    ("apps/v1", "StatefulSet", workloads::stateful_set),
    (
        "autoscaling/v2",
        "HorizontalPodAutoscaler",
        autoscaling::autoscaler,
    ),
    ("batch/v1", "CronJob", batch::cron_job),
    ("batch/v1", "Job", batch::job),
    ("networking.k8s.io/v1", "Ingress", networking::ingress),
    (
        "networking.k8s.io/v1",
        "NetworkPolicy",
        networking::network_policy,
    ),
    (
        "policy/v1",
        "PodDisruptionBudget",
        workloads::disruption_budget,
    ),
    (rbac::V1, "ClusterRole", rbac::role),
    (rbac::V1, "ClusterRoleBinding", rbac::binding),
    (rbac::V1, "Role", rbac::role),
    (rbac::V1, "RoleBinding", rbac::binding),
];

/// Whether `validate` checks all fields of an object. Of other kinds, it checks the metadata.
pub fn is_covered(object: &Value) -> bool {
    rules_of(object).is_some()
}

/// Returns why an API server of Kubernetes 1.`minor` refuses to create an object, with at most one
/// reason for each field. `is_unknown` says whether a value contains something that only the
/// cluster knows. Unknown fields are ignored, as they depend on the version.
pub fn validate(object: &Value, minor: u32, is_unknown: &dyn Fn(&Value) -> bool) -> Vec<Refusal> {
    let validation = Validation::new(minor, is_unknown);
    let root = validation.root(object);
    metadata::object(&root);
    if let Some((kind, rules)) = rules_of(object) {
        structure::check(&root, kind);
        rules(&root);
    }
    validation.into_refusals()
}

fn rules_of(object: &Value) -> Option<(&'static str, Rules)> {
    KINDS
        .into_iter()
        .find(|(version, kind, _)| object["apiVersion"] == *version && object["kind"] == *kind)
        .map(|(_, kind, rules)| (kind, rules))
}
