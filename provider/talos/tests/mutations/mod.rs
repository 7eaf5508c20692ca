//! Mutates valid documents of every kind, and lets Talos' library judge the results.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use talos::config::MachineConfig;
use talos::validate::validate;
use talos::version::TalosVersion;
use test_support::machinery::Machinery;
use test_support::random::Random;

use super::base;

/// The share of what Talos rejects that validation must reject too, in percent.
const MIN_SHARE: usize = 95;

/// A valid document, and the others of a valid config that contains it.
struct Original {
    document: Value,
    others: String,
}

impl Original {
    fn config_with(&self, document: &Value) -> String {
        format!("{}{document}\n", self.others)
    }
}

/// Returns the kind of a document, which is empty for the main one.
fn kind(document: &Value) -> &str {
    document["kind"].as_str().unwrap_or_default()
}

/// Returns a valid document of each kind that a library has.
fn originals(machinery: &mut Machinery) -> Vec<Original> {
    let mut written: Vec<Value> = serde_saphyr::from_str(include_str!("documents.yaml")).unwrap();
    for document in &mut written {
        document["apiVersion"] = json!("v1alpha1");
    }
    let mut originals = Vec::new();
    let mut kinds = BTreeSet::new();
    for contract in ["v1.8".to_owned(), format!("v1.{}", machinery.minor())] {
        let config = base(machinery, &contract, "controlplane");
        let generated: Vec<Value> = serde_saphyr::from_multiple(&config).unwrap();
        for document in written.iter().chain(&generated) {
            let others = generated.iter().filter(|it| kind(it) != kind(document));
            let original = Original {
                document: document.clone(),
                others: others.map(|it| it.to_string() + "\n---\n").collect(),
            };
            if machinery.load(&original.config_with(document)).is_ok()
                && kinds.insert(kind(document).to_owned())
            {
                originals.push(original);
            }
        }
    }
    let schema: Value = serde_json::from_str(include_str!("../../schema/fields.json")).unwrap();
    // Each entry has a kind, a type, and the first and last minor version.
    let entries: Vec<(String, String, u16, u16)> =
        serde_json::from_value(schema["documents"].clone()).unwrap();
    let missing: Vec<_> = entries
        .into_iter()
        .filter(|(_, _, first, last)| (*first..=*last).contains(&machinery.minor()))
        .filter_map(|(kind, ..)| (!kinds.contains(&kind)).then_some(kind))
        .collect();
    assert!(
        missing.is_empty(),
        "documents.yaml needs a valid {missing:?}"
    );
    originals
}

/// Returns the JSON pointers of everything below a value.
fn pointers(value: &Value, prefix: &str) -> Vec<String> {
    let children: Vec<_> = match value {
        Value::Object(map) => map
            .iter()
            .map(|(key, value)| (key.replace('/', "~1"), value))
            .collect(),
        Value::Array(list) => (0..)
            .map(|index: u32| index.to_string())
            .zip(list)
            .collect(),
        _ => Vec::new(),
    };
    let mut all = Vec::new();
    for (key, child) in children {
        let pointer = format!("{prefix}/{key}");
        all.extend(pointers(child, &pointer));
        all.push(pointer);
    }
    all.retain(|pointer| pointer != "/kind" && pointer != "/apiVersion");
    all
}

/// Removes, repeats or replaces one value. Replacements have the right type, so that most results
/// get past the decoder.
fn mutate(document: &mut Value, random: &mut Random) {
    let pointers = pointers(document, "");
    let pointer = random.pick(&pointers);
    if random.chance(30) {
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        match document.pointer_mut(parent).unwrap() {
            Value::Array(list) => list.remove(key.parse().unwrap()),
            map => map
                .as_object_mut()
                .unwrap()
                .remove(&key.replace("~1", "/"))
                .unwrap(),
        };
        return;
    }
    match document.pointer_mut(pointer).unwrap() {
        Value::Array(list) => list.extend(list.first().cloned()),
        Value::Object(map) => map.clear(),
        Value::Bool(value) => *value = !*value,
        Value::String(text) => {
            let replacements = [
                String::new(),
                "x".to_owned(),
                "a b".to_owned(),
                "1s".to_owned(),
                "1TB".to_owned(),
                "0.0.0.0".to_owned(),
                "ftp://example.com/a".to_owned(),
                format!("-{text}"),
                format!("{text}x"),
                text.repeat(20),
            ];
            random.pick(&replacements).clone_into(text);
        }
        number => *number = json!(*random.pick(&[-1, 0, 1, 5000, 70000])),
    }
}

/// Returns the first reason for which the provider rejects a config.
fn objection(config: &str, version: &TalosVersion) -> Option<String> {
    match MachineConfig::parse(config, version) {
        Ok(config) => validate(&config, version).first().map(ToString::to_string),
        Err(error) => Some(error.to_string()),
    }
}

/// Random mutations seldom hit a given field, and Go often treats an empty value as a missing one.
#[test]
#[ignore = "exhaustive, needs machinery"]
fn accepts_each_empty_value_that_talos_accepts() {
    let mut wrongly_rejected = Vec::new();
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        for original in originals(&mut machinery) {
            for pointer in pointers(&original.document, "") {
                let mut document = original.document.clone();
                let value = document.pointer_mut(&pointer).unwrap();
                *value = match value {
                    Value::Array(_) => json!([]),
                    Value::Object(_) => json!({}),
                    Value::String(_) => json!(""),
                    _ => continue,
                };
                let config = original.config_with(&document);
                if let Some(ours) = objection(&config, &version)
                    && machinery.load(&config).is_ok()
                {
                    wrongly_rejected
                        .push(format!("{version}, {}{pointer}: {ours}", kind(&document)));
                }
            }
        }
    }
    assert!(wrongly_rejected.is_empty(), "{wrongly_rejected:#?}");
}

fn rejects_the_mutations_that_talos_rejects(cases: u64) {
    for mut machinery in Machinery::all() {
        let version = TalosVersion::parse(&machinery.version).unwrap();
        let originals = originals(&mut machinery);
        let (mut rejected, mut missed, mut wrongly_rejected) = (0, Vec::new(), Vec::new());
        for (seed, original) in (0..cases).zip(originals.iter().cycle()) {
            let mut document = original.document.clone();
            mutate(&mut document, &mut Random::new(seed));
            let config = original.config_with(&document);
            let ours = objection(&config, &version);
            let name = format!("seed {seed}, {}", kind(&document));
            match (machinery.load(&config), ours) {
                (Ok(_), None) => {}
                (Ok(_), Some(ours)) => wrongly_rejected.push(format!("{name}: {ours}")),
                (Err(_), Some(_)) => rejected += 1,
                (Err(theirs), None) => missed.push(format!("{name}: {}", theirs.trim())),
            }
        }
        let total = rejected + missed.len();
        println!("Talos {version}: {rejected} of {total} invalid configs rejected");
        assert!(wrongly_rejected.is_empty(), "{wrongly_rejected:#?}");
        assert!(rejected * 100 >= total * MIN_SHARE, "{missed:#?}");
    }
}

test_support::random_tests!(
    #[ignore = "needs machinery"]
    rejects_the_mutations_that_talos_rejects,
    4000
);
