//! The blocks that turn a worker pool into groups of instances.

use tf_provider::{Model, Value};

use super::validators;

type Validation = Result<(), String>;

/// A group can have 40 instance types, including `machine_type` (Auto Scaling API reference,
/// `LaunchTemplateOverrides`).
const MAX_INSTANCE_TYPES: usize = 39;

/// Lowest `max_price` (Auto Scaling API reference, `InstancesDistribution`).
const MIN_PRICE: f64 = 0.001;

/// Spot Instances of a worker pool.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Spot {
    /// Number of nodes that are On-Demand Instances, spread over the zones. The other nodes are
    /// Spot Instances. Only supported on AWS.
    #[attr(optional, default = 0, validate = validators::worker_count)]
    pub(crate) on_demand_base: Value<i64>,
    /// Instance types to choose from in addition to `machine_type`, such as `t3a.2xlarge`. With
    /// more types, AWS interrupts fewer nodes. They must have the architecture of `machine_type`,
    /// and be available in all zones of the pool. If you remove a type, its nodes are replaced.
    /// Only supported on AWS.
    #[attr(optional, computed, stable, validate = instance_types)]
    pub(crate) instance_types: Value<Vec<Value<String>>>,
    /// Maximum price of a Spot Instance in US dollars per hour, such as `0.10`. Defaults to the
    /// On-Demand price. It applies to new nodes. Only supported on AWS.
    #[attr(optional, validate = max_price)]
    pub(crate) max_price: Value<String>,
}

/// Limits for the cluster autoscaler.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Autoscaling {
    /// Minimum number of nodes, from 0 to 1000, spread over the zones.
    #[attr(required, validate = validators::worker_count)]
    pub(crate) min: Value<i64>,
    /// Maximum number of nodes, from `min` to 1000, spread over the zones. If you decrease it,
    /// surplus nodes are drained and deleted.
    #[attr(required, validate = validators::worker_count)]
    pub(crate) max: Value<i64>,
}

fn instance_types(names: &[Value<String>]) -> Validation {
    if names.len() > MAX_INSTANCE_TYPES {
        return Err(format!(
            "Use at most {MAX_INSTANCE_TYPES} instance types, not {}.",
            names.len()
        ));
    }
    if names.iter().any(Value::is_null) {
        return Err("An instance type is null. Remove it.".to_owned());
    }
    Ok(())
}

fn max_price(text: &str) -> Validation {
    let is_decimal = text.bytes().all(|c| c.is_ascii_digit() || c == b'.');
    if is_decimal && text.parse::<f64>().is_ok_and(|price| price >= MIN_PRICE) {
        return Ok(());
    }
    Err(format!(
        "`{text}` is not a valid price. Use a number from {MIN_PRICE}, such as `0.10`."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_prices_that_aws_does_not_accept() {
        assert_eq!((max_price("0.10"), max_price("2")), (Ok(()), Ok(())));
        for wrong in ["", "0", "0.0001", "$1", "1e3", "inf", "-1"] {
            assert!(max_price(wrong).is_err(), "{wrong}");
        }
    }
}
