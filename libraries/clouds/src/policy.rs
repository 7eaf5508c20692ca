//! Policies in the JSON format of AWS, which Spaces uses too.

use serde_json::{Value, json};

/// Returns whether two policies or statements are the same. A cloud can return one in another form
/// than it was written.
pub fn is_same(one: &Value, other: &Value) -> bool {
    normalized(one) == normalized(other)
}

fn normalized(value: &Value) -> Value {
    match value {
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(normalized).collect();
            items.sort_by_cached_key(Value::to_string);
            if items.len() == 1 {
                items.remove(0)
            } else {
                Value::Array(items)
            }
        }
        Value::Object(fields) => {
            let mut object: Value = fields
                .iter()
                .map(|(key, value)| (key.clone(), normalized(value)))
                .collect();
            object.sort_all_objects();
            if object == json!({ "AWS": "*" }) {
                json!("*")
            } else {
                object
            }
        }
        other => other.clone(),
    }
}

/// Returns the statements of a policy. `Statement` is a list or a single object (IAM user guide,
/// "IAM JSON policy elements: Statement").
pub fn statements(policy: &Value) -> &[Value] {
    match &policy["Statement"] {
        Value::Array(all) => all,
        Value::Null => &[],
        single => std::slice::from_ref(single),
    }
}

/// Returns whether a statement can give somebody access.
pub fn is_grant(statement: &Value) -> bool {
    statement["Effect"] != "Deny"
}
