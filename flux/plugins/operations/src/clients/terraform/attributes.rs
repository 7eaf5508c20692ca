//! The attributes that a plan changes. Reports end up in pull requests, so they never include a
//! sensitive value. They have its keyed digest, so that an approval only holds for the planned value.

use std::collections::BTreeSet;

use aws_lc_rs::hmac;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use serde_json::value::Index;

const SENSITIVE: &str = "(sensitive)";
const DIGEST_BYTES: usize = 16;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct AttributeChange {
    /// Such as `worker_pool[0].count`.
    pub(crate) path: String,
    pub(crate) before: Json,
    pub(crate) after: Json,
}

impl AttributeChange {
    pub(super) fn is_sensitive(&self) -> bool {
        self.before == SENSITIVE
    }
}

/// A value before and after a change. Terraform's marks have the shape of the value, with `true`
/// where they apply.
#[derive(Clone, Copy)]
pub(super) struct Values<'a> {
    pub(super) before: &'a Json,
    pub(super) after: &'a Json,
    pub(super) sensitive: [&'a Json; 2],
    pub(super) unknown: &'a Json,
    /// The key of the digests. Without it, readers of a report could test guesses of a value.
    pub(super) key: &'a str,
}

impl Values<'_> {
    /// Returns the known values that differ.
    pub(super) fn changes(self, path: &str) -> Vec<AttributeChange> {
        if self.before == self.after || *self.unknown == true {
            return Vec::new();
        }
        let change = |before, after| {
            let path = path.trim_start_matches('.').to_owned();
            vec![AttributeChange {
                path,
                before,
                after,
            }]
        };
        if self.sensitive.contains(&&Json::Bool(true)) {
            let key = hmac::Key::new(hmac::HMAC_SHA256, self.key.as_bytes());
            let tag = hmac::sign(&key, self.after.to_string().as_bytes());
            let digest = hex::encode(&tag.as_ref()[..DIGEST_BYTES]);
            return change(SENSITIVE.into(), format!("(sensitive, {digest})").into());
        }
        let sides = [self.before, self.after];
        let objects = sides.into_iter().filter_map(Json::as_object);
        let keys: BTreeSet<&String> = objects.flat_map(serde_json::Map::keys).collect();
        let lists = sides.into_iter().filter_map(Json::as_array);
        let length = lists.map(Vec::len).max().unwrap_or(0);
        if keys.is_empty() && length == 0 {
            return change(self.before.clone(), self.after.clone());
        }
        let fields = keys
            .into_iter()
            .flat_map(|key| self.at(key).changes(&format!("{path}.{key}")));
        let items =
            (0..length).flat_map(|index| self.at(index).changes(&format!("{path}[{index}]")));
        fields.chain(items).collect()
    }

    fn at(self, index: impl Index + Copy) -> Self {
        Self {
            before: &self.before[index],
            after: &self.after[index],
            sensitive: self.sensitive.map(|marks| &marks[index]),
            unknown: &self.unknown[index],
            key: self.key,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn hides_what_either_side_marks_as_sensitive_at_any_depth() {
        let values = Values {
            before: &json!({ "id": "a", "old": { "key": "planted" }, "pools": [{ "count": 1 }] }),
            after: &json!({ "old": "planted", "pools": [{ "count": 2 }, { "key": "planted" }] }),
            sensitive: [
                &json!({ "old": true }),
                &json!({ "pools": [{}, { "key": true }] }),
            ],
            unknown: &json!({ "id": true }),
            key: "lineage",
        };
        let changes = values.changes("");
        let paths: Vec<&str> = changes.iter().map(|change| change.path.as_str()).collect();
        assert_eq!(paths, ["old", "pools[0].count", "pools[1].key"]);
        assert_eq!(changes[1].after, 2);
        assert!(!json!(changes).to_string().contains("planted"));
    }

    #[test]
    fn another_sensitive_value_or_key_is_another_change() {
        let change = |after: &str, key| {
            let values = Values {
                before: &Json::Null,
                after: &json!(after),
                sensitive: [&Json::Null, &json!(true)],
                unknown: &Json::Null,
                key,
            };
            values.changes("token")
        };
        assert_eq!(change("first", "a"), change("first", "a"));
        assert_ne!(change("first", "a"), change("second", "a"));
        assert_ne!(change("first", "a"), change("first", "b"));
    }
}
