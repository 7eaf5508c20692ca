//! Checks the arguments of conversions such as `string()` and `duration()`. For some values, the
//! `cel` crate returns something else than an API server. Rules that convert these fail here, and
//! count as not evaluated.

use cel::common::ast::{CallExpr, Expr};
use cel::common::types::{
    BOOL_TYPE, BYTES_TYPE, CelDouble, CelString, CelTimestamp, DOUBLE_TYPE, DURATION_TYPE,
    INT_TYPE, STRING_TYPE, TIMESTAMP_TYPE, Type, UINT_TYPE,
};
use cel::common::value::CowVal;
use cel::parser::Macro;
use cel::{DeclarationError, Env, ExecutionError};

use crate::re2;

/// Functions that check the argument of a conversion. Their names are not valid in a rule.
pub(super) const CHECKS: [&str; 5] = [
    "@of_string",
    "@of_timestamp",
    "@of_uint",
    "@of_duration",
    "@of_double",
];

/// Adds a check to `string`, `timestamp`, `uint`, `duration` and `double`.
pub(super) fn add_checks(env: &mut Env) -> Result<(), DeclarationError> {
    for (function, check) in ["string", "timestamp", "uint", "duration", "double"]
        .into_iter()
        .zip(CHECKS)
    {
        env.add_macro(Macro::global(function, 1, move |helper, _, arguments| {
            let call = |name: &str, args| {
                Expr::Call(CallExpr {
                    func_name: name.to_owned(),
                    target: None,
                    args,
                })
            };
            let checked = helper.next_expr(call(check, std::mem::take(arguments)));
            Ok(Some(helper.next_expr(call(function, vec![checked]))))
        }))?;
    }
    let [string, timestamp, uint, duration, double] = CHECKS;
    // These types need no check.
    let unchecked: [(&str, Vec<Type>); 5] = [
        (
            string,
            vec![
                BOOL_TYPE,
                BYTES_TYPE,
                DURATION_TYPE,
                INT_TYPE,
                STRING_TYPE,
                UINT_TYPE,
            ],
        ),
        (timestamp, vec![INT_TYPE, TIMESTAMP_TYPE]),
        (uint, vec![DOUBLE_TYPE, INT_TYPE, UINT_TYPE]),
        (duration, vec![DURATION_TYPE]),
        (double, vec![DOUBLE_TYPE, INT_TYPE, UINT_TYPE]),
    ];
    for (name, types) in unchecked {
        for one in types {
            let id = format!("{name}_{}", one.name());
            env.add_overload(name, &id, vec![one], identity)?;
        }
    }
    cel::add_overload!(env, fn check_timestamp: (CelTimestamp) -> Result<CelTimestamp>, name = "@of_string", id = "@of_string_timestamp")?;
    cel::add_overload!(env, fn check_duration: (CelString) -> Result<CelString>, name = "@of_duration", id = "@of_duration_string")?;
    cel::add_overload!(env, fn check_decimal: (CelString) -> Result<CelString>, name = "@of_double", id = "@of_double_string")?;
    cel::add_overload!(env, fn check_double: (CelDouble) -> Result<CelDouble>, name = "@of_string", id = "@of_string_double")?;
    cel::add_overload!(env, fn check_time: (CelString) -> Result<CelString>, name = "@of_timestamp", id = "@of_timestamp_string")?;
    cel::add_overload!(env, fn check_digits: (CelString) -> Result<CelString>, name = "@of_uint", id = "@of_uint_string")
}

fn identity<'b, 'v>(mut arguments: Vec<CowVal<'b, 'v>>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    arguments.pop().ok_or_else(|| unsupported("value"))
}

fn unsupported(what: &str) -> ExecutionError {
    ExecutionError::function_error("conversion", format!("unsupported {what}"))
}

/// Accepts times in UTC. An API server formats others differently.
fn check_timestamp(time: &CelTimestamp) -> Result<CelTimestamp, ExecutionError> {
    let is_utc = time.inner().offset().to_string() == "+00:00";
    if is_utc {
        Ok(time.clone())
    } else {
        Err(unsupported("time"))
    }
}

fn check_duration(text: &CelString<'_>) -> Result<CelString<'static>, ExecutionError> {
    check_pattern(
        text,
        r"^[-+]?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|\x{B5}s|ms|s|m|h))+)$",
    )
}

fn check_decimal(text: &CelString<'_>) -> Result<CelString<'static>, ExecutionError> {
    check_pattern(text, r"^[-+]?[0-9]{1,200}(\.[0-9]{1,200})?$")
}

/// Accepts numbers that are formatted without an exponent.
#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the macro passes references"
)]
fn check_double(number: &CelDouble) -> Result<CelDouble, ExecutionError> {
    let value = *number.inner();
    let is_plain = (value == 0.0 && value.is_sign_positive()) || (1e-4..1e6).contains(&value.abs());
    if is_plain {
        Ok(CelDouble::from(value))
    } else {
        Err(unsupported("number"))
    }
}

fn check_pattern(
    text: &CelString<'_>,
    pattern: &str,
) -> Result<CelString<'static>, ExecutionError> {
    if re2::matches(pattern, text.inner()) == Some(true) {
        Ok(CelString::from(text.inner().to_owned()))
    } else {
        Err(unsupported("text"))
    }
}

fn check_time(text: &CelString<'_>) -> Result<CelString<'static>, ExecutionError> {
    let clock = "([01][0-9]|2[0-3]):[0-5][0-9]";
    check_pattern(
        text,
        &format!(
            r"^[0-9]{{4}}-[0-9]{{2}}-[0-9]{{2}}T{clock}:[0-5][0-9](\.[0-9]{{1,9}})?(Z|[+-]{clock})$"
        ),
    )
}

fn check_digits(text: &CelString<'_>) -> Result<CelString<'static>, ExecutionError> {
    check_pattern(text, "^[0-9]+$")
}
