//! Decoy values, which show where values of Secrets end up. Objects are rendered a second time with
//! decoys in place of the secret values. Where the two results differ, an object contains secret
//! data.
//!
//! Decoys contain nothing of the values that they replace, so no part of a decoy is secret either.

use serde_json::Value;

/// Replaces secret values in the output.
pub(crate) const MASK: &str = "***";

/// Longer than most secrets, and without the separators that functions split text at.
const TEXT: &str = "zqzqzqzqzqzqzqzqzqzqzqzqzqzqzqzqzqzqzqz";
const NUMBERS: [i64; 2] = [1_000_003, 1_000_033];

/// Returns a decoy for a text, which YAML parses as the same type.
pub(crate) fn for_text(text: &str) -> String {
    match (text, text.parse::<i64>()) {
        ("true", _) => "false".to_owned(),
        ("false", _) => "true".to_owned(),
        (_, Ok(value)) => for_number(value).to_string(),
        _ => TEXT.to_owned(),
    }
}

fn for_number(value: i64) -> i64 {
    NUMBERS[usize::from(value == NUMBERS[0])]
}

/// Replaces everything in a value with decoys of the same types.
pub(crate) fn replace_all(value: &mut Value) {
    match value {
        Value::Null => {}
        Value::Bool(value) => *value = !*value,
        Value::Number(value) => *value = for_number(value.as_i64().unwrap_or_default()).into(),
        Value::String(text) => TEXT.clone_into(text),
        Value::Array(items) => items.iter_mut().for_each(replace_all),
        Value::Object(map) => map.values_mut().for_each(replace_all),
    }
}

/// Combines two decoys of an object: the result differs from the object wherever `decoy` or `other`
/// does, and contains nothing of `other`.
pub(crate) fn combine(object: &Value, mut decoy: Value, other: &Value) -> Value {
    mark_differences(object, &mut decoy, other);
    decoy
}

fn mark_differences(object: &Value, decoy: &mut Value, other: &Value) {
    match (object, &mut *decoy, other) {
        (Value::Object(object), Value::Object(decoy), Value::Object(other))
            if object.len() == other.len()
                && object
                    .keys()
                    .all(|key| decoy.contains_key(key) && other.contains_key(key)) =>
        {
            for (key, item) in object {
                if let Some(decoy) = decoy.get_mut(key) {
                    mark_differences(item, decoy, &other[key]);
                }
            }
        }
        (Value::Array(object), Value::Array(decoy), Value::Array(other))
            if object.len() == other.len() && object.len() == decoy.len() =>
        {
            for ((item, decoy), other) in object.iter().zip(decoy).zip(other) {
                mark_differences(item, decoy, other);
            }
        }
        (object, decoy, other) if object != other && object == decoy => {
            let before = decoy.clone();
            replace_all(decoy);
            // Null and empty values have no decoy of their type.
            if *decoy == before {
                *decoy = TEXT.into();
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn decoys_differ_from_the_value_and_keep_its_type() {
        for before in ["a", "true", "false", "5", "1000003", TEXT] {
            let decoy = for_text(before);
            assert!(decoy != before || before == TEXT, "{before}");
            assert_eq!(decoy.parse::<i64>().is_ok(), before.parse::<i64>().is_ok());
        }
        let mut value = json!({"a": ["b", 5, true, null], "n": 1_000_003});
        replace_all(&mut value);
        assert_eq!(
            value,
            json!({"a": [TEXT, 1_000_003, false, null], "n": 1_000_033})
        );
    }

    #[test]
    fn a_combined_decoy_differs_wherever_either_does() {
        let object = json!({"a": "own", "b": "5", "c": ["x", "y"], "d": {}, "e": "same"});
        let decoy = json!({"a": "other", "b": "5", "c": ["x", "y"], "d": {}, "e": "same"});
        let wrapped =
            json!({"a": "<own>", "b": "13", "c": ["x", "<y>"], "d": {"z": 1}, "e": "same"});
        let combined = combine(&object, decoy, &wrapped);
        assert_eq!(
            combined,
            json!({"a": "other", "b": TEXT, "c": ["x", TEXT], "d": TEXT, "e": "same"})
        );
    }
}
