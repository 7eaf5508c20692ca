//! The kinds of policies, and the parser of each.

use serde_json::Value;

use super::policy::Spec;
use super::problem::Problem;
use super::selector::Selector;
use super::{cilium, kubernetes};
use crate::kubernetes::object::ObjectId;

/// Includes the kinds of other network plugins, which are reported as not evaluated.
pub(super) fn is_policy(kind: &str) -> bool {
    kind.ends_with("NetworkPolicy")
}

/// Returns the specs of a policy, or why it is invalid.
pub(super) fn parse(
    id: &ObjectId,
    namespace: &str,
    policy: &Value,
) -> Result<Vec<Spec>, &'static str> {
    let specs = match (id.group.as_str(), id.kind.as_str()) {
        ("networking.k8s.io", "NetworkPolicy") => {
            kubernetes::parse(&policy["spec"], namespace).map(|spec| vec![spec])
        }
        ("cilium.io", "CiliumNetworkPolicy") => cilium::parse(policy, namespace),
        ("cilium.io", "CiliumClusterwideNetworkPolicy") => cilium::parse(policy, ""),
        _ => Err(Problem::Unsupported("policies of other kinds")),
    };
    specs.or_else(|problem| match problem {
        Problem::Invalid(reason) => Err(reason),
        Problem::Unsupported(feature) => Ok(vec![Spec::unsupported(
            Selector::default().in_namespace(&id.namespace),
            feature,
        )]),
    })
}
