//! Compares the items of lists by their key, so that an item that moves is not printed twice.

use std::collections::BTreeSet;

use serde_json::Value;

/// The fields that identify items in Kubernetes' lists. The first that is unique in a list counts.
const KEYS: [&str; 8] = [
    "name",
    "mountPath",
    "containerPort",
    "port",
    "key",
    "secretKey",
    "host",
    "path",
];

/// Puts the items of the lists in `old` into the order that they have in `new`. Returns a line for
/// each list whose order changes, because that can matter, as for `env` and `initContainers`.
pub(super) fn align(old: &mut Value, new: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    align_at(old, new, "", &mut lines);
    lines
}

fn align_at(old: &mut Value, new: &Value, path: &str, lines: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (field, old) in old {
                if let Some(new) = new.get(field).filter(|new| **new != *old) {
                    align_at(old, new, &format!("{path}.{field}"), lines);
                }
            }
        }
        (Value::Array(old), Value::Array(new)) => align_list(old, new, path, lines),
        _ => {}
    }
}

fn align_list(old: &mut [Value], new: &[Value], path: &str, lines: &mut Vec<String>) {
    let by_field = |field| Some((keys(old, field)?, keys(new, field)?));
    let Some((old_keys, new_keys)) = KEYS.into_iter().find_map(by_field) else {
        for (index, (old, new)) in old.iter_mut().zip(new).enumerate() {
            align_at(old, new, &format!("{path}[{index}]"), lines);
        }
        return;
    };
    // The indexes of the items that both have, in the new order.
    let position = |(index, key)| Some((old_keys.iter().position(|old| old == key)?, index));
    let pairs: Vec<(usize, usize)> = new_keys.iter().enumerate().filter_map(position).collect();
    let places: BTreeSet<usize> = pairs.iter().map(|(old, _)| *old).collect();
    if !pairs.is_sorted() {
        let [before, after] = [&old_keys, &new_keys].map(|keys| keys.join(", "));
        let path = path.trim_start_matches('.');
        lines.push(format!(
            "# the order of {path} changes from [{before}] to [{after}]"
        ));
    }
    let items: Vec<Value> = pairs.iter().map(|(index, _)| old[*index].take()).collect();
    for ((place, mut item), (_, index)) in places.into_iter().zip(items).zip(pairs) {
        let path = format!("{path}[{}]", new_keys[index]);
        align_at(&mut item, &new[index], &path, lines);
        old[place] = item;
    }
}

/// Returns the value of a field in each item, if all have one of their own.
fn keys(items: &[Value], field: &str) -> Option<Vec<String>> {
    let key = |item: &Value| match &item[field] {
        Value::String(text) => Some(text.escape_debug().to_string()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    };
    let keys: Vec<String> = items.iter().map(key).collect::<Option<_>>()?;
    (BTreeSet::from_iter(&keys).len() == keys.len()).then_some(keys)
}
