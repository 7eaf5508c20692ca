//! Masks the values of Secrets, in other objects too.

use serde_json::{Value, json};

use crate::kubernetes::object::Object;
use crate::secrets::decoys::MASK;
use crate::secrets::sops;

/// An object, with its decoy: the same object with other values for secrets. What differs in the
/// decoy comes from a secret.
type WithDecoy<'o> = (&'o Object, Option<&'o Value>);

/// Masks both sides of an object. Masks of values that changed differ, so that the diff shows the
/// change. A missing side is null.
pub(super) fn mask_secrets(
    old: Option<WithDecoy<'_>>,
    new: Option<WithDecoy<'_>>,
) -> (Value, Value) {
    let mask = |side: Option<WithDecoy<'_>>, label: &str, other: Option<WithDecoy<'_>>| {
        let Some((object, decoy)) = side else {
            return Value::Null;
        };
        let other = other.map(|(object, _)| &object.0);
        let mut value = object.0.clone();
        if let Some(decoy) = decoy {
            mask_differences(&mut value, decoy, other, label);
        }
        if object.is("", "Secret") {
            for field in ["data", "stringData"] {
                if let Some(data) = value.get_mut(field) {
                    mask_all(data, other.map(|other| &other[field]), label);
                }
            }
        }
        mask_encrypted(&mut value, other, label);
        value
    };
    (mask(old, "before", new), mask(new, "after", old))
}

/// Masks values that differ in the decoy.
fn mask_differences(value: &mut Value, decoy: &Value, other: Option<&Value>, label: &str) {
    match (&mut *value, decoy) {
        (Value::Object(map), Value::Object(decoy))
            if map.len() == decoy.len() && map.keys().all(|key| decoy.contains_key(key)) =>
        {
            for (key, item) in map {
                mask_differences(
                    item,
                    &decoy[key],
                    other.map(|other| &other[key.as_str()]),
                    label,
                );
            }
        }
        (Value::Array(items), Value::Array(decoy)) if items.len() == decoy.len() => {
            for (index, item) in items.iter_mut().enumerate() {
                mask_differences(item, &decoy[index], other.map(|other| &other[index]), label);
            }
        }
        (item, decoy) if *item != *decoy => mask_all(item, other, label),
        _ => {}
    }
}

/// Masks the placeholders of values that SOPS encrypted.
fn mask_encrypted(value: &mut Value, other: Option<&Value>, label: &str) {
    match value {
        Value::Object(map) => {
            for (key, item) in map {
                mask_encrypted(item, other.map(|other| &other[key.as_str()]), label);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                mask_encrypted(item, other.map(|other| &other[index]), label);
            }
        }
        Value::String(text) if text.starts_with(sops::PLACEHOLDER) => mask_all(value, other, label),
        _ => {}
    }
}

/// Masks all values, but not the keys of mappings.
fn mask_all(value: &mut Value, other: Option<&Value>, label: &str) {
    match value {
        Value::Object(map) => {
            for (key, item) in map {
                mask_all(item, other.map(|other| &other[key.as_str()]), label);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                mask_all(item, other.map(|other| &other[index]), label);
            }
        }
        Value::Null => {}
        item => {
            let has_changed = other.is_some_and(|other| !other.is_null() && other != item);
            *item = if has_changed {
                json!(format!("{MASK} ({label})"))
            } else {
                json!(MASK)
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn masks_secrets_but_shows_that_they_changed() {
        let secret = |value: &str| {
            Object(json!({"apiVersion": "v1", "kind": "Secret", "data": {"a": value, "b": "same"}}))
        };
        let old = secret("one");
        let new = secret("two");
        let (old, new) = mask_secrets(Some((&old, None)), Some((&new, None)));
        assert_eq!(old["data"], json!({"a": "*** (before)", "b": "***"}));
        assert_eq!(new["data"], json!({"a": "*** (after)", "b": "***"}));
    }

    #[test]
    fn masks_secrets_in_other_objects() {
        let object = Object(
            json!({"kind": "Thing", "spec": {"url": "db://root@x", "port": 5, "n": [1, "s3cret"]}}),
        );
        let decoy = json!({"kind": "Thing", "spec": {"url": "db://zqrootqz@x", "port": 5, "n": [1, "zqs3cretqz"]}});
        let (_, new) = mask_secrets(None, Some((&object, Some(&decoy))));
        assert_eq!(
            new["spec"],
            json!({"url": "***", "port": 5, "n": [1, "***"]})
        );
    }

    #[test]
    fn masks_an_object_without_a_valid_decoy_completely() {
        let object = Object(json!({"kind": "Thing", "spec": {"a": "b"}}));
        let (_, new) = mask_secrets(None, Some((&object, Some(&Value::Null))));
        assert_eq!(new["spec"], json!({"a": "***"}));
    }
}
