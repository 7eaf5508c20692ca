//! Requests and limits.

use super::refers_to;
use crate::built_in::Condition;
use crate::built_in::field::Field;
use crate::built_in::formats::Format;

pub(super) fn requirements(resources: &Field<'_>, pod: &Field<'_>) {
    let (requests, limits) = (resources.get("requests"), resources.get("limits"));
    quantities(&limits);
    quantities(&requests);
    for (name, request) in requests.entries() {
        let limit = limits.key(name);
        let is_shared = !is_extended(name) && !name.starts_with("hugepages-");
        match thousandths(&request).zip(thousandths(&limit)) {
            Some((wanted, allowed)) if wanted > allowed => {
                request.refuse("must be at most its limit");
            }
            Some((wanted, allowed)) if wanted < allowed && !is_shared => {
                request.refuse("must equal its limit");
            }
            None if !is_shared => limit.require_with(&request, "with a request for this resource"),
            _ => {}
        }
    }
    let claims: Vec<Field<'_>> = pod
        .each("resourceClaims")
        .iter()
        .map(|claim| claim.get("name"))
        .collect();
    for claim in resources.each("claims") {
        refers_to(&claim.get("name"), &claims, "an item of `resourceClaims`");
    }
}

/// The server rounds resources up to thousandths.
fn thousandths(field: &Field<'_>) -> Option<f64> {
    // Without the first rounding, the error of a float could add one.
    Some(((field.quantity()? * 1e6).round() / 1e3).ceil())
}

/// Checks a mapping from resources to their quantities.
pub(super) fn quantities(quantities: &Field<'_>) {
    for (name, field) in quantities.entries() {
        resource_name(&field, name);
        if let Some(quantity) = field.quantity() {
            field.refuse_if(quantity < 0.0, "must be at least 0");
            field.refuse_if(
                is_extended(name) && quantity.fract() > 0.0,
                "must be an integer",
            );
        }
    }
}

/// Checks the name of a container's resource, which is the key or the value of the field.
pub(in crate::built_in) fn resource_name(field: &Field<'_>, name: &str) {
    let is_standard =
        matches!(name, "cpu" | "memory" | "ephemeral-storage") || name.starts_with("hugepages-");
    if !Format::QualifiedName.matches(name) || !(is_standard || name.contains('/')) {
        let message = "unknown resource. Use `cpu`, `memory`, `ephemeral-storage`, \
                       `hugepages-SIZE`, or a name with a prefix, such as `nvidia.com/gpu`";
        field.record(field.is_known_text(name), Condition::Always, message);
    }
}

fn is_extended(name: &str) -> bool {
    name.contains('/') && !name.contains("kubernetes.io/")
}
