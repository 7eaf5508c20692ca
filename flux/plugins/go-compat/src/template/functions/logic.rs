//! Conditions, comparisons and defaults.

use std::cmp::Ordering;

use super::wrong_arguments;
use crate::template::value::Value;
use crate::template::{Result, invalid};

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    let result = match (name, arguments) {
        // `evaluate` has already returned if an earlier argument decided the result.
        ("and" | "or", [.., last]) => Ok(last.clone()),
        ("not", [value]) => value.is_true().map(|value| Value::Bool(!value)),
        ("eq", [first, others @ ..]) if !others.is_empty() => {
            equals_any(first, others).map(Value::Bool)
        }
        ("ne", [one, other]) => {
            equals_any(one, std::slice::from_ref(other)).map(|equal| Value::Bool(!equal))
        }
        ("lt", [one, other]) => compare(one, other).map(|order| Value::Bool(order.is_lt())),
        ("le", [one, other]) => compare(one, other).map(|order| Value::Bool(order.is_le())),
        ("gt", [one, other]) => compare(one, other).map(|order| Value::Bool(order.is_gt())),
        ("ge", [one, other]) => compare(one, other).map(|order| Value::Bool(order.is_ge())),
        ("default", [default]) => Ok(default.clone()),
        ("default", [default, value, ..]) => value.is_true().map(|is_set| {
            if is_set {
                value.clone()
            } else {
                default.clone()
            }
        }),
        ("empty", [value]) => value.is_true().map(|value| Value::Bool(!value)),
        ("coalesce", values) => first_set(values).map(|value| value.cloned().unwrap_or(Value::Nil)),
        ("any", values) => first_set(values).map(|value| Value::Bool(value.is_some())),
        ("all", values) => values
            .iter()
            .try_fold(true, |all, value| Ok(value.is_true()? && all))
            .map(Value::Bool),
        ("ternary", [yes, no, Value::Bool(condition)]) => {
            Ok(if *condition { yes.clone() } else { no.clone() })
        }
        ("deepEqual", [one, other]) => Ok(Value::Bool(one == other)),
        ("fail", [Value::Text(message)]) => invalid(message.clone()),
        (
            "and" | "or" | "not" | "eq" | "ne" | "lt" | "le" | "gt" | "ge" | "default" | "empty"
            | "ternary" | "deepEqual" | "fail",
            _,
        ) => wrong_arguments(name, arguments),
        _ => return None,
    };
    Some(result)
}

fn first_set(values: &[Value]) -> Result<Option<&Value>> {
    for value in values {
        if value.is_true()? {
            return Ok(Some(value));
        }
    }
    Ok(None)
}

fn equals_any(first: &Value, others: &[Value]) -> Result<bool> {
    for other in others {
        let equal = match (first, other) {
            (Value::Int(one) | Value::Int64(one), Value::Int(other) | Value::Int64(other)) => {
                one == other
            }
            (Value::Nil, other) | (other, Value::Nil) => *other == Value::Nil,
            (Value::List(_) | Value::Map(_), _) | (_, Value::List(_) | Value::Map(_)) => {
                return invalid("`eq` and `ne` cannot compare lists and maps");
            }
            (one, other) if one.type_name() == other.type_name() => one == other,
            (one, other) => return incomparable(one, other),
        };
        if equal {
            return Ok(true);
        }
    }
    Ok(false)
}

fn compare(one: &Value, other: &Value) -> Result<Ordering> {
    match (one, other) {
        (Value::Int(one) | Value::Int64(one), Value::Int(other) | Value::Int64(other)) => {
            Ok(one.cmp(other))
        }
        (Value::Float(one), Value::Float(other)) => Ok(one.total_cmp(other)),
        (Value::Text(one), Value::Text(other)) => Ok(one.cmp(other)),
        (one, other) => incomparable(one, other),
    }
}

fn incomparable<T>(one: &Value, other: &Value) -> Result<T> {
    invalid(format!(
        "a {} cannot be compared with a {}",
        one.type_name(),
        other.type_name()
    ))
}
