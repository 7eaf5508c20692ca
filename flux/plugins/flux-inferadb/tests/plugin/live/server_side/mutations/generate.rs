//! Changes one field of a valid object at a time. It knows the types of the fields, but none of the
//! plugin's rules.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::openapi::{Types, allowed, type_name};

/// Returns the mutations of some objects, as JSON with the fields `seed` (an index), `change` (a
/// description), `object` and `isMistyped`.
pub(super) fn mutations(seeds: &[Value], types: &Types) -> Vec<Value> {
    let mut generator = Generator {
        types,
        seeds,
        seed: 0,
        seen: BTreeSet::new(),
        mutations: Vec::new(),
    };
    for (index, seed) in seeds.iter().enumerate() {
        generator.seed = index;
        generator.rename();
        generator.mapping("", seed["kind"].as_str().unwrap());
    }
    generator.mutations
}

struct Generator<'g> {
    types: &'g Types,
    seeds: &'g [Value],
    seed: usize,
    /// Several seeds of a kind have some fields in common.
    seen: BTreeSet<String>,
    mutations: Vec<Value>,
}

impl<'g> Generator<'g> {
    fn at(&self, pointer: &str) -> &'g Value {
        self.seeds[self.seed]
            .pointer(pointer)
            .unwrap_or(&Value::Null)
    }

    /// Sets a field, or removes it.
    fn add(&mut self, pointer: &str, value: Option<Value>, is_mistyped: bool) {
        let mut object = self.seeds[self.seed].clone();
        let kind = object["kind"].as_str().unwrap();
        let change = match &value {
            Some(value) => format!("{kind} {pointer} = {value}"),
            None => format!("{kind} {pointer} removed"),
        };
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        let key = key.replace("~1", "/");
        match (object.pointer_mut(parent).unwrap(), value) {
            (Value::Array(items), Some(value)) => items[key.parse::<usize>().unwrap()] = value,
            (Value::Array(items), None) => _ = items.remove(key.parse().unwrap()),
            (parent, Some(value)) => parent[key] = value,
            (parent, None) => _ = parent.as_object_mut().unwrap().remove(&key),
        }
        if object != self.seeds[self.seed]
            && self
                .seen
                .insert(format!("{change} from {}", self.at(pointer)))
        {
            self.mutations.push(json!({"seed": self.seed, "change": change, "object": object, "isMistyped": is_mistyped}));
        }
    }

    fn set(&mut self, pointer: &str, values: impl IntoIterator<Item = impl Into<Value>>) {
        for value in values {
            self.add(pointer, Some(value.into()), false);
        }
    }

    /// Names must be unique, so only the first seed of each kind gets others.
    fn rename(&mut self) {
        if self.seen.insert(self.at("/kind").to_string()) {
            self.set("/metadata/name", ["Upper_Case", "a.b", "a:b", "1a", "a-"]);
            self.set(
                "/metadata/name",
                [53, 64, 254].map(|length| "a".repeat(length)),
            );
        }
    }

    fn mapping(&mut self, pointer: &str, name: &str) {
        self.add(&format!("{pointer}/unknownField"), Some(json!(1)), true);
        for (field, schema) in self.types.fields(name) {
            let pointer = format!("{pointer}/{field}");
            let type_name = type_name(schema);
            match pointer.as_str() {
                "/apiVersion" | "/kind" | "/metadata/name" | "/metadata/namespace" => {}
                "/metadata" => self.mapping(&pointer, &type_name),
                _ if self.at(&pointer).is_null() => {
                    self.set(&pointer, samples(&type_name, &allowed(schema)));
                }
                _ => self.value(&pointer, &type_name, &allowed(schema)),
            }
        }
    }

    fn value(&mut self, pointer: &str, type_name: &str, allowed: &[&str]) {
        let value = self.at(pointer);
        self.add(pointer, None, false);
        self.add(pointer, Some(Value::Null), false);
        let mistyped = match value {
            Value::String(_) => json!(true),
            Value::Array(_) | Value::Object(_) => json!("text"),
            other => json!(other.to_string()),
        };
        self.add(pointer, Some(mistyped), true);
        match value {
            Value::Bool(value) => self.set(pointer, [!value]),
            Value::Array(items) => {
                self.set(
                    pointer,
                    [json!([]), json!([&items[..], &items[..1]].concat())],
                );
                for index in 0..items.len() {
                    self.value(&format!("{pointer}/{index}"), &type_name[2..], allowed);
                }
            }
            Value::Object(entries) => {
                self.set(pointer, [json!({})]);
                let Some(entry_type) = type_name.strip_prefix("{}") else {
                    return self.mapping(pointer, type_name);
                };
                for (key, value) in entries {
                    self.value(
                        &format!("{pointer}/{}", key.replace('/', "~1")),
                        entry_type,
                        &[],
                    );
                    for key in [
                        "other",
                        "with space",
                        "Example.com~1other",
                        "example.com~1other",
                        "-other",
                    ] {
                        self.set(&format!("{pointer}/{key}"), [value.clone()]);
                    }
                }
            }
            _ => self.scalar(pointer, type_name, allowed),
        }
    }

    fn scalar(&mut self, pointer: &str, type_name: &str, allowed: &[&str]) {
        let value = self.at(pointer);
        match type_name {
            "int32" | "int64" => self.set(pointer, [-1, 0, 2, 101, 644, 70000, 1_i64 << 31]),
            "IntOrString" => {
                self.set(pointer, [-1, 0, 70000]);
                self.set(
                    pointer,
                    [
                        "",
                        "0%",
                        "150%",
                        "other",
                        "Upper_Case",
                        "a-very-long-port-name",
                    ],
                );
            }
            "Quantity" => self.set(
                pointer,
                [
                    "", "0", "-1", "0.5", "1m", "512MB", "1K", "1 Gi", "900Gi", "1e3",
                ],
            ),
            _ => {
                let text = value.as_str().unwrap();
                self.set(pointer, ["", "other"]);
                self.set(pointer, [text.to_lowercase(), text.to_uppercase()]);
                self.set(pointer, allowed.iter().copied());
                if allowed.is_empty() {
                    self.set(pointer, ["with space", "a_b", "a.b", "/a", "../a", "80"]);
                    self.set(
                        pointer,
                        ["a".repeat(64), text.replace('0', "9"), format!("{text}0")],
                    );
                }
            }
        }
    }
}

/// Returns values for a field that the seed lacks.
fn samples(type_name: &str, allowed: &[&str]) -> Vec<Value> {
    if let Some(item) = type_name.strip_prefix("[]") {
        return samples(item, allowed)
            .into_iter()
            .map(|item| json!([item]))
            .collect();
    }
    if let Some(entry) = type_name.strip_prefix("{}") {
        return samples(entry, allowed)
            .into_iter()
            .map(|entry| json!({"other": entry}))
            .collect();
    }
    match type_name {
        "string" | "byte" => {
            let values = if allowed.is_empty() {
                &["other"]
            } else {
                allowed
            };
            values
                .iter()
                .chain(&["Upper_Case"])
                .map(|value| json!(value))
                .collect()
        }
        "boolean" => vec![json!(true), json!(false)],
        "int32" | "int64" | "IntOrString" | "Quantity" => vec![json!(1), json!(-1)],
        _ => vec![json!({})],
    }
}
