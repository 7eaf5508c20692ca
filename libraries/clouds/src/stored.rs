//! Writes the JSON of anchors and inventories without losing what a newer release has added.
//!
//! Releases share these files: one account or inventory can have a staging environment on a newer
//! release than production, and each release lists the anchors of both. So a release may add
//! optional fields, but never removes or renames one. If an older release must not act on the
//! resource any more, the newer release raises [`crate::tags::VERSION`].

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

/// Returns the JSON of a value, with the fields of `original` that its type does not have.
/// `original` is what the value was read from, or empty for a new value.
pub fn encode<T: Serialize + DeserializeOwned>(value: &T, original: &[u8]) -> Json {
    let mut encoded = json!(value);
    let original: Json = serde_json::from_slice(original).unwrap_or_default();
    if let Ok(known) = T::deserialize(&original) {
        keep_unknown(&mut encoded, &original, &json!(known));
    }
    encoded
}

/// Adds to `encoded` what `original` has beyond `known`. What the caller has removed stays removed,
/// with its unknown fields.
fn keep_unknown(encoded: &mut Json, original: &Json, known: &Json) {
    match (encoded, original) {
        (Json::Object(fields), Json::Object(original)) => {
            for (name, original) in original {
                match (fields.get_mut(name), known.get(name)) {
                    (Some(field), Some(known)) => keep_unknown(field, original, known),
                    (None, None) => drop(fields.insert(name.clone(), original.clone())),
                    _ => {}
                }
            }
        }
        // Elements have no names, and their positions change. So only their content identifies them.
        (Json::Array(elements), Json::Array(originals)) => {
            for element in elements {
                if let Some(original) = originals.iter().find(|other| extends(other, element)) {
                    element.clone_from(original);
                }
            }
        }
        _ => {}
    }
}

/// Returns whether `whole` has all fields of the object `part`.
fn extends(whole: &Json, part: &Json) -> bool {
    part.as_object().is_some_and(|fields| {
        fields
            .iter()
            .all(|(name, value)| whole.get(name) == Some(value))
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Serialize, Deserialize)]
    struct File {
        by_name: BTreeMap<String, Part>,
        list: Vec<Part>,
    }

    #[derive(Serialize, Deserialize)]
    struct Part {
        size: u8,
    }

    #[test]
    fn keeps_the_unknown_fields_of_all_that_stays() {
        let original = json!({
            "by_name": { "changed": { "size": 1, "new": "a" }, "removed": { "size": 2, "new": "b" } },
            "list": [{ "size": 3, "new": "c" }, { "size": 4, "new": "d" }],
            "new": { "nested": true },
        });
        let changed = File {
            by_name: [("changed".to_owned(), Part { size: 5 })].into(),
            list: vec![Part { size: 4 }, Part { size: 6 }],
        };
        let expected = json!({
            "by_name": { "changed": { "size": 5, "new": "a" } },
            "list": [{ "size": 4, "new": "d" }, { "size": 6 }],
            "new": { "nested": true },
        });
        assert_eq!(encode(&changed, original.to_string().as_bytes()), expected);
        assert_eq!(encode(&changed, &[]), json!(changed));
    }
}
