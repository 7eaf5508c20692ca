//! Arithmetic. Most functions accept any value and calculate with `int64`, in which a text without
//! a number is zero.

use super::wrong_arguments;
use crate::template::value::Value;
use crate::template::{Result, invalid, unsupported};

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    let number = |result: Option<i64>| {
        result.map_or_else(
            || unsupported("a number is too large"),
            |number| Ok(Value::Int64(number)),
        )
    };
    Some(match (name, arguments) {
        ("int", [value]) => Ok(Value::Int(integer(value))),
        ("atoi", [Value::Text(text)]) => Ok(Value::Int(text.parse().unwrap_or_default())),
        ("int64", [value]) => Ok(Value::Int64(integer(value))),
        ("add", values) => number(
            values
                .iter()
                .try_fold(0_i64, |sum, value| sum.checked_add(integer(value))),
        ),
        ("add1", [value]) => number(integer(value).checked_add(1)),
        ("sub", [one, other]) => number(integer(one).checked_sub(integer(other))),
        ("mul", [first, others @ ..]) => {
            number(others.iter().try_fold(integer(first), |product, value| {
                product.checked_mul(integer(value))
            }))
        }
        ("div" | "mod", [_, divisor]) if integer(divisor) == 0 => invalid("division by zero"),
        ("div", [one, other]) => number(integer(one).checked_div(integer(other))),
        ("mod", [one, other]) => number(integer(one).checked_rem(integer(other))),
        ("max" | "biggest", [first, others @ ..]) => number(Some(
            others.iter().map(integer).fold(integer(first), i64::max),
        )),
        ("min", [first, others @ ..]) => number(Some(
            others.iter().map(integer).fold(integer(first), i64::min),
        )),
        (
            "int" | "atoi" | "int64" | "add1" | "sub" | "mul" | "div" | "mod" | "max" | "biggest"
            | "min",
            _,
        ) => wrong_arguments(name, arguments),
        _ => return None,
    })
}

fn integer(value: &Value) -> i64 {
    match value {
        Value::Int(number) | Value::Int64(number) => *number,
        #[expect(clippy::cast_possible_truncation, reason = "as Go does")]
        Value::Float(number) => *number as i64,
        Value::Bool(value) => i64::from(*value),
        Value::Text(text) => text.parse().unwrap_or_default(),
        _ => 0,
    }
}
