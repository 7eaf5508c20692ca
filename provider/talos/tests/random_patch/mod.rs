//! Generates random patches from the schema, to cover all types and merge rules.

use serde_json::{Map, Value, json};
use test_support::random::Random;

/// The schema of one minor version.
pub(crate) struct Fields {
    table: Value,
    minor: u64,
}

impl Fields {
    pub(crate) fn new(minor: u16) -> Self {
        let table = serde_json::from_str(include_str!("../../schema/fields.json")).unwrap();
        Self {
            table,
            minor: minor.into(),
        }
    }

    fn available<'t>(&self, entries: &'t Value) -> Vec<(&'t str, &'t str)> {
        let number = |value: &Value| value.as_u64().unwrap();
        entries
            .as_array()
            .unwrap()
            .iter()
            .filter(|entry| (number(&entry[2])..=number(&entry[3])).contains(&self.minor))
            .map(|entry| (entry[0].as_str().unwrap(), entry[1].as_str().unwrap()))
            .collect()
    }

    /// Generates a patch of one document.
    pub(crate) fn patch(&self, random: &mut Random) -> String {
        let kinds = self.available(&self.table["documents"]);
        let (kind, expression) = if random.chance(50) {
            kinds[0]
        } else {
            *random.pick(&kinds)
        };
        let type_name = expression.trim_start_matches(['&', '@']);
        let mut document = self.structure(random, type_name, 0);
        if !kind.is_empty() {
            document.insert("apiVersion".to_owned(), json!("v1alpha1"));
            document.insert("kind".to_owned(), json!(kind));
            if expression.starts_with('&') {
                document.insert(
                    "name".to_owned(),
                    json!(*random.pick(&["a", "b", "EPHEMERAL"])),
                );
            }
        }
        Value::Object(document).to_string()
    }

    fn structure(&self, random: &mut Random, type_name: &str, depth: usize) -> Map<String, Value> {
        let fields = self.available(&self.table["types"][type_name]);
        let mut map = Map::new();
        if fields.is_empty() {
            return map;
        }
        for _ in 0..=random.below(3) {
            let (name, expression) = *random.pick(&fields);
            if matches!(name, "apiVersion" | "kind") {
                continue;
            }
            let value = if random.chance(4) {
                json!({"$patch": "delete"})
            } else if random.chance(3) {
                random
                    .pick(&[json!(null), json!("text"), json!(7), json!([]), json!({})])
                    .clone()
            } else {
                self.value(random, expression, depth + 1)
            };
            map.insert(name.to_owned(), value);
        }
        map
    }

    fn value(&self, random: &mut Random, expression: &str, depth: usize) -> Value {
        for prefix in ["*", "=", "!"] {
            if let Some(rest) = expression.strip_prefix(prefix) {
                return self.value(random, rest, depth);
            }
        }
        if let Some(rest) = expression.strip_prefix('%') {
            return self.value(random, rest.split_once(':').unwrap().1, depth);
        }
        if let Some(inner) = expression.strip_prefix("[]") {
            let count = random.below(3);
            return Value::Array(
                (0..count)
                    .map(|_| self.value(random, inner, depth + 1))
                    .collect(),
            );
        }
        if let Some(inner) = expression.strip_prefix("{}") {
            let count = random.below(3);
            let mut map = Map::new();
            for _ in 0..count {
                let key = *random.pick(&["a", "b", "c.d/e"]);
                map.insert(key.to_owned(), self.value(random, inner, depth + 1));
            }
            return Value::Object(map);
        }
        if let Some(type_name) = expression.strip_prefix('@') {
            return Value::Object(self.structure(random, type_name, depth));
        }
        if let Some(format) = expression.strip_prefix('#') {
            return self.formatted(random, format);
        }
        match expression {
            "b" => json!(random.chance(50)),
            "i" | "u" => json!(*random.pick(&[0, 1, 5, 1400])),
            "f" => json!(*random.pick(&[0.0, 0.5])),
            "any" => any(random, depth),
            _ => random
                .pick(&[
                    json!("x"),
                    json!("y"),
                    json!(""),
                    json!("yes"),
                    json!(1.5),
                    json!(true),
                    json!("multi\nline\n"),
                ])
                .clone(),
        }
    }

    fn formatted(&self, random: &mut Random, name: &str) -> Value {
        if let Some(values) = self.table["values"][name].as_array() {
            let values: Vec<_> = values.iter().filter(|value| *value != "").collect();
            return (*random.pick(&values)).clone();
        }
        let choices: &[Value] = &match name {
            "address" => [json!("10.0.0.1"), json!("fd00::1"), json!("10.0.0.2")],
            "prefix" => [
                json!("10.0.0.0/8"),
                json!("fd00::/64"),
                json!("10.1.0.5/16"),
            ],
            "endpoint" => [
                json!("10.0.0.1:80"),
                json!("[fd00::1]:80"),
                json!("10.0.0.2:1"),
            ],
            "duration" => [json!("30s"), json!("1h30m"), json!("0s")],
            "url" => [
                json!("https://a.example.com/path?q=1"),
                json!("udp://10.0.0.1:514"),
                json!("https://b.example.com:6443"),
            ],
            "base64" => [json!("aGk="), json!(""), json!("eA==")],
            "arg" => [json!("x"), json!(["x", "y"]), json!(5)],
            "block.ByteSize" | "v1alpha1.DiskSize" | "block.Size" => {
                [json!("10GiB"), json!("1MB"), json!("5GB")]
            }
            "block.PercentageSize" => [json!("10%"), json!("50%"), json!("5%")],
            "network.PortRange" => [json!(80), json!("1000-2000"), json!(22)],
            "nethelpers.HardwareAddr" => [
                json!("00:1a:2b:3c:4d:5e"),
                json!("00:1a:2b:3c:4d:5f"),
                json!("00:1a:2b:3c:4d:60"),
            ],
            "nethelpers.RoutingTable" => [json!("main"), json!("local"), json!("100")],
            "v1alpha1.InstallDiskSizeMatcher" => [json!(">= 10GB"), json!("<= 1TB"), json!("4GB")],
            "v1alpha1.InstallDiskType" => [json!("nvme"), json!("ssd"), json!("hdd")],
            _ => [
                json!("disk.size > 10u"),
                json!("true"),
                json!("!system_disk"),
            ],
        };
        random.pick(choices).clone()
    }
}

fn any(random: &mut Random, depth: usize) -> Value {
    match random.below(if depth > 6 { 4 } else { 6 }) {
        0 => json!("text"),
        1 => json!(*random.pick(&[0, 3])),
        2 => json!(random.chance(50)),
        3 => json!(""),
        4 => json!([random.below(3)]),
        _ => json!({ *random.pick(&["a", "b"]): any(random, depth + 1) }),
    }
}
