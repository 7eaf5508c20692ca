//! Conversions of attribute values.

use std::collections::{BTreeMap, BTreeSet};

use tf_provider::{Diagnostic, Set, Value, path};

/// Returns the strings in a list attribute. Null is an empty list. Returns `None` if a value is
/// unknown.
pub(crate) fn strings(list: &Value<Vec<Value<String>>>) -> Option<Vec<String>> {
    match list {
        Value::Null => Some(Vec::new()),
        Value::Unknown(_) => None,
        Value::Known(items) => items
            .iter()
            .map(|item| item.as_str().map(str::to_owned))
            .collect(),
    }
}

/// Returns the strings in a map attribute. Null is an empty map. Returns `None` if a value is
/// unknown.
pub(crate) fn string_map(
    map: &Value<BTreeMap<String, Value<String>>>,
) -> Option<BTreeMap<String, String>> {
    let Value::Known(map) = map else {
        return map.is_null().then(BTreeMap::new);
    };
    map.iter()
        .filter(|(_, value)| !value.is_null())
        .map(|(key, value)| value.as_str().map(|value| (key.clone(), value.to_owned())))
        .collect()
}

/// Returns a list attribute that contains the elements as strings.
pub(crate) fn list_value<T: ToString>(elements: &[T]) -> Value<Vec<Value<String>>> {
    Value::Known(
        elements
            .iter()
            .map(|element| element.to_string().into())
            .collect(),
    )
}

/// Returns whether two lists have the same elements in any order.
pub(crate) fn same_elements(one: &[String], other: &[String]) -> bool {
    let sorted = |list: &[String]| {
        let mut list = list.to_vec();
        list.sort();
        list.dedup();
        list
    };
    sorted(one) == sorted(other)
}

/// Returns a string attribute, which is null if the text is empty.
pub(crate) fn non_empty(text: &str) -> Value<String> {
    if text.is_empty() {
        Value::Null
    } else {
        text.into()
    }
}

/// Returns the error for an attribute that is still unknown when Terraform applies the plan.
pub(crate) fn unknown_at_apply(attribute: &str) -> Diagnostic {
    Diagnostic::error(format!("`{attribute}` is unknown during the apply"))
        .detail("Nothing was changed.")
        .at(path!(attribute))
        .bug()
}

/// Returns the elements of a set, or `None` if one is unknown. Null is an empty set.
pub(crate) fn string_set(set: &Value<Set<String>>) -> Option<BTreeSet<String>> {
    if set.is_null() {
        return Some(BTreeSet::new());
    }
    set.known()?
        .iter()
        .map(|name| name.known().cloned())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_are_unknown_if_one_value_is() {
        let partly_unknown = Value::Known([("a".to_owned(), Value::unknown())].into());
        assert_eq!(string_map(&partly_unknown), None);
        assert_eq!(string_map(&Value::unknown()), None);
        assert_eq!(string_map(&Value::Null), Some(BTreeMap::new()));
    }
}
