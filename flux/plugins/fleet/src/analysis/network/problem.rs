//! Why a part of a policy cannot be evaluated.

use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    /// The API server or Cilium rejects the whole policy, for this reason.
    Invalid(&'static str),
    /// The effect of this feature is not known.
    Unsupported(&'static str),
}

/// Returns the items of a list that may be missing.
pub(super) fn items(list: &Value) -> Result<&[Value], Problem> {
    match list {
        Value::Null => Ok(&[]),
        Value::Array(items) => Ok(items),
        _ => Err(Problem::Invalid("a field is not a list")),
    }
}

/// Returns the items of a list of objects that may be missing.
pub(super) fn objects(list: &Value) -> Result<&[Value], Problem> {
    let items = items(list)?;
    let is_valid = items.iter().all(|item| item.is_object() || item.is_null());
    if is_valid {
        Ok(items)
    } else {
        Err(Problem::Invalid("an item of a list is not an object"))
    }
}
