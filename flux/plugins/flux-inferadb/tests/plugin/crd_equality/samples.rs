//! Generates random objects from a structural schema. Most are valid, and optional fields vary.

use std::collections::HashMap;

use serde_json::{Map, Value, json};
use test_support::random::Random;

/// The state of the generator.
pub(crate) struct Sampler {
    random: Random,
    /// Valid strings by pattern, length and format.
    valid_texts: HashMap<String, Vec<String>>,
}

impl Sampler {
    pub(crate) fn new(seed: u64) -> Self {
        Sampler {
            random: Random::new(seed),
            valid_texts: HashMap::new(),
        }
    }
}

/// Strings that match most patterns in CustomResourceDefinitions.
const TEXTS: [&str; 36] = [
    "",
    "a",
    "b",
    "web",
    "flux",
    "a.b.example.com",
    "*.example.com",
    "10.0.0.1",
    "fd00::1",
    "10.0.0.0/8",
    "https://example.com/x",
    "http://x.y",
    "oci://ghcr.io/a/b",
    "oci://a",
    "ssh://git@example.com/x",
    "/foo",
    "/foo//bar",
    "/../x",
    "/a/.",
    "/a#b",
    "/%2f",
    "5m",
    "1h30m",
    "0s",
    "10s",
    "100ms",
    "v1",
    "1.2.3",
    "50%",
    "65535",
    "A_b",
    "trust-manager.io/x",
    "key/value",
    "2024-05-06T07:08:09Z",
    "YWJj",
    "arn:aws:iam::123456789012:role/x",
];

/// Returns `TEXTS` and the string literals in the rules of a schema.
pub(crate) fn words(schema: &Value) -> Vec<String> {
    let mut words: Vec<String> = TEXTS.map(str::to_owned).to_vec();
    gather(schema, &mut words);
    words.sort();
    words.dedup();
    words
}

fn gather(value: &Value, words: &mut Vec<String>) {
    match value {
        Value::Object(map) => {
            if let Some(rule) = map.get("rule").and_then(Value::as_str) {
                words.extend(
                    rule.split(['\'', '"'])
                        .skip(1)
                        .step_by(2)
                        .filter(|word| word.len() < 30)
                        .map(str::to_owned),
                );
            }
            map.values().for_each(|value| gather(value, words));
        }
        Value::Array(items) => items.iter().for_each(|value| gather(value, words)),
        _ => {}
    }
}

/// Generates an object.
pub(crate) fn object(schema: &Value, words: &[String], sampler: &mut Sampler) -> Value {
    let mut object = json!({});
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        if !matches!(name.as_str(), "apiVersion" | "kind" | "metadata" | "status")
            && let Some(value) = generate(property, words, sampler, 0)
        {
            object[name] = value;
        }
    }
    object
}

fn generate(
    schema: &Value,
    words: &[String],
    sampler: &mut Sampler,
    depth: usize,
) -> Option<Value> {
    if sampler.random.chance(1) {
        return Some(Value::Null);
    }
    if let Some(values) = schema["enum"].as_array() {
        return Some(values[sampler.random.below(values.len())].clone());
    }
    if schema["x-kubernetes-int-or-string"] == true {
        return if sampler.random.chance(50) {
            number(schema, sampler)
        } else {
            text(schema, words, sampler)
        };
    }
    match schema["type"].as_str() {
        Some("object") => Some(fields(schema, words, sampler, depth)),
        Some("array") => {
            let least = schema["minItems"].as_u64().unwrap_or(0);
            let most = schema["maxItems"].as_u64().unwrap_or(4).min(least + 3);
            let count = least
                + sampler
                    .random
                    .below(usize::try_from(most - least + 1).unwrap()) as u64;
            Some(
                (0..count)
                    .filter_map(|_| generate(&schema["items"], words, sampler, depth + 1))
                    .collect(),
            )
        }
        Some("string") => text(schema, words, sampler),
        Some("integer") => number(schema, sampler),
        Some("number") => Some(json!([0.5, 1.5, 20.0][sampler.random.below(3)])),
        Some("boolean") => Some(Value::Bool(sampler.random.chance(50))),
        _ => Some(json!("anything")),
    }
}

fn fields(schema: &Value, words: &[String], sampler: &mut Sampler, depth: usize) -> Value {
    let mut map = Map::new();
    let required = schema["required"].as_array();
    let properties = schema["properties"].as_object();
    // Fewer of many fields, and about half of those that a rule uses.
    let percent = match properties.map_or(0, Map::len) {
        0..=4 => 55,
        5..=12 => 40,
        many => u32::try_from(200 / many).unwrap(),
    };
    let percent = if depth > 5 { percent / 3 } else { percent };
    let rules = schema["x-kubernetes-validations"].to_string();
    for (name, property) in properties.into_iter().flatten() {
        let needed = required.is_some_and(|names| names.iter().any(|one| one == name));
        let percent = if rules.contains(name.as_str())
            || property.to_string().contains("x-kubernetes-validations")
        {
            percent.max(50)
        } else {
            percent
        };
        if (if needed {
            sampler.random.chance(99)
        } else {
            sampler.random.chance(percent)
        }) && let Some(value) = generate(property, words, sampler, depth + 1)
        {
            map.insert(name.clone(), value);
        }
    }
    if schema["additionalProperties"].is_object() {
        for _ in 0..sampler.random.below(3) {
            let key = words[sampler.random.below(words.len())].clone();
            if let Some(value) =
                generate(&schema["additionalProperties"], words, sampler, depth + 1)
            {
                map.insert(key, value);
            }
        }
    }
    Value::Object(map)
}

fn number(schema: &Value, sampler: &mut Sampler) -> Option<Value> {
    let least = schema["minimum"].as_i64().unwrap_or(i64::MIN);
    let most = schema["maximum"].as_i64().unwrap_or(i64::MAX);
    let mut numbers = vec![-1, 0, 1, 2, 3, 5, 80, 443, 8080];
    numbers.extend(schema["minimum"].as_i64());
    numbers.retain(|number| (least..=most).contains(number) || sampler.random.chance(1));
    (!numbers.is_empty()).then(|| json!(numbers[sampler.random.below(numbers.len())]))
}

fn text(schema: &Value, words: &[String], sampler: &mut Sampler) -> Option<Value> {
    if sampler.random.chance(1) {
        return Some(json!(words[sampler.random.below(words.len())]));
    }
    let mut wanted = Map::new();
    for key in ["pattern", "minLength", "maxLength"] {
        if let Some(value) = schema.get(key) {
            wanted.insert(key.to_owned(), value.clone());
        }
    }
    let wanted = Value::Object(wanted);
    let key = format!("{wanted}{}", schema["format"]);
    if !sampler.valid_texts.contains_key(&key) {
        let patterns = jsonschema::PatternOptions::regex();
        let wanted = jsonschema::options()
            .with_pattern_options(patterns)
            .build(&wanted)
            .unwrap();
        let fits =
            |word: &&String| fits_format(&schema["format"], word) && wanted.is_valid(&json!(word));
        sampler
            .valid_texts
            .insert(key.clone(), words.iter().filter(fits).cloned().collect());
    }
    let which = sampler.random.below(1_000_000);
    let valid_texts = &sampler.valid_texts[&key];
    (!valid_texts.is_empty()).then(|| json!(valid_texts[which % valid_texts.len()]))
}

fn fits_format(format: &Value, word: &str) -> bool {
    match format.as_str() {
        Some("date-time") => word.contains('T') && word.starts_with("20"),
        Some("byte") => word == "YWJj",
        Some("cidr") => word == "10.0.0.0/8",
        Some("ipv4") => word == "10.0.0.1",
        Some("duration") => ["5m", "1h30m", "10s"].contains(&word),
        _ => true,
    }
}
