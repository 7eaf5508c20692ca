//! The functions that templates can call. Each file has some of them and returns nothing for the
//! names of others.
//!
//! The patterns of the arguments are the types that Go accepts. `Value::Int` is Go's `int`, which
//! differs from `int64`.

mod collections;
mod encoding;
mod format;
mod logic;
mod numbers;
mod text;

use super::value::{Value, unknown};
use super::{Result, invalid, unsupported};
pub use encoding::adler32;

/// Functions that Flux Operator provides, but that are not supported here.
const UNSUPPORTED: &[&str] = &[
    "ago",
    "b32dec",
    "b32enc",
    "base",
    "call",
    "chunk",
    "clean",
    "dateInZone",
    "dir",
    "duration",
    "durationRound",
    "ext",
    "floor",
    "hello",
    "html",
    "isAbs",
    "js",
    "maxf",
    "minf",
    "mustChunk",
    "mustDateModify",
    "mustRegexFindAll",
    "mustRegexSplit",
    "mustSlice",
    "mustToDate",
    "must_date_modify",
    "osBase",
    "osClean",
    "osDir",
    "osExt",
    "osIsAbs",
    "plural",
    "pluck",
    "println",
    "randInt",
    "regexFindAll",
    "regexQuoteMeta",
    "regexSplit",
    "round",
    "ceil",
    "seq",
    "set",
    "sha1sum",
    "slice",
    "splitn",
    "title",
    "toDate",
    "toDecimal",
    "typeIs",
    "typeIsLike",
    "typeOf",
    "kindIs",
    "kindOf",
    "unixEpoch",
    "unset",
    "untilStep",
    "urlJoin",
    "urlParse",
    "urlquery",
    "float64",
];

/// Calls a function.
pub(super) fn call(name: &str, arguments: &[Value]) -> Result<Value> {
    // These can use a map without looking at all of its values.
    let is_lazy = matches!(
        name,
        "dig" | "get" | "hasKey" | "index" | "keys" | "omit" | "pick" | "list" | "tuple" | "dict"
    );
    if !is_lazy && let Some(description) = arguments.iter().find_map(find_unknown) {
        return unknown(description);
    }
    for functions in [
        logic::call,
        text::call,
        format::call,
        collections::call,
        numbers::call,
        encoding::call,
    ] {
        if let Some(result) = functions(name, arguments) {
            return result;
        }
    }
    if UNSUPPORTED.contains(&name) {
        return unsupported(format!("the function `{name}` is not supported"));
    }
    invalid(format!("there is no function `{name}`"))
}

/// The error for arguments of the wrong number or type.
fn wrong_arguments(name: &str, arguments: &[Value]) -> Result<Value> {
    let types: Vec<&str> = arguments.iter().map(Value::type_name).collect();
    invalid(format!(
        "`{name}` does not accept the arguments ({})",
        types.join(", ")
    ))
}

fn find_unknown(value: &Value) -> Option<&str> {
    match value {
        Value::Unknown(description) => Some(description),
        Value::List(items) => items.iter().find_map(find_unknown),
        Value::Map(map) => map.values().find_map(find_unknown),
        _ => None,
    }
}

/// Returns the size of a value: the number of its parts and, for texts, of 32 bytes each. Stops
/// counting at a limit, as a small number of shared lists can stand for a huge value.
pub(super) fn size(value: &Value, limit: usize) -> usize {
    let sum = |values: &mut dyn Iterator<Item = &Value>| {
        let mut total = 1;
        for value in values {
            if total >= limit {
                break;
            }
            total += size(value, limit - total);
        }
        total
    };
    match value {
        Value::Text(text) => 1 + text.len() / 32,
        Value::List(items) => sum(&mut items.iter()),
        Value::Map(map) => sum(&mut map.values()),
        _ => 1,
    }
}
