//! Values that clusters accept although the schema does not.

use serde_json::Value;

use crate::kubernetes::object::Object;
use crate::secrets::placeholder::PLACEHOLDER;

/// Flux Operator adds its kinds to the definitions of Alerts and Receivers.
const KINDS_OF_FLUX_OPERATOR: [&str; 3] =
    ["FluxInstance", "ResourceSet", "ResourceSetInputProvider"];

/// Whether the value at a JSON pointer is valid in the cluster.
pub(super) fn is_tolerated(object: &Object, pointer: &str) -> bool {
    let Some(value) = object.0.pointer(pointer) else {
        return false;
    };
    // Kubernetes reads a number as a quantity, but some schemas allow only strings.
    (value.is_number() && is_quantity(pointer))
        || (object.group() == "notification.toolkit.fluxcd.io"
            && value
                .as_str()
                .is_some_and(|kind| KINDS_OF_FLUX_OPERATOR.contains(&kind)))
}

fn is_quantity(pointer: &str) -> bool {
    matches!(
        pointer.rsplit('/').take(2).collect::<Vec<_>>()[..],
        [_, "hard" | "limits" | "overhead" | "requests"]
            | ["averageValue" | "divisor" | "sizeLimit" | "tolerance", _]
            | ["value", "target"]
    )
}

/// Whether a value contains something that only the cluster knows. Some clusters substitute
/// variables after Flux.
pub(super) fn is_unknown(value: &Value, is_strict: bool) -> bool {
    match value {
        Value::String(text) => text.contains(PLACEHOLDER) || (!is_strict && text.contains("${")),
        Value::Array(items) => items.iter().any(|item| is_unknown(item, is_strict)),
        Value::Object(map) => map.values().any(|item| is_unknown(item, is_strict)),
        _ => false,
    }
}
