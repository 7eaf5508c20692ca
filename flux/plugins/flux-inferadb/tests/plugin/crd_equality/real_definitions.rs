//! Random objects of real CustomResourceDefinitions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::{Value, json};
use test_support::folders::{SchemaFile, schema_files};
use test_support::random::seed;

use super::samples::{self, Sampler};
use crate::repo::Repo;

/// The number of objects to generate for each version of a definition.
const GENERATED: usize = 120;

/// The number of these to compare.
const COMPARED: usize = 16;

/// A version with rules. Its API group is changed, so that checks for known kinds do not apply to
/// its objects.
struct Case {
    name: String,
    definition: Value,
    objects: Vec<Value>,
}

fn definitions_with_rules() -> Vec<Value> {
    schema_files("crd-manifests")
        .iter()
        .map(SchemaFile::read)
        .filter(|text| text.contains("x-kubernetes-validations"))
        .map(|text| serde_saphyr::from_str(&text).unwrap())
        .collect()
}

fn cases(seed: u64) -> Vec<Case> {
    let mut all = Vec::new();
    for mut definition in definitions_with_rules() {
        let group = format!("copy.{}", definition["spec"]["group"].as_str().unwrap());
        definition["spec"]["group"] = json!(group);
        let kind = definition["spec"]["names"]["kind"]
            .as_str()
            .unwrap()
            .to_owned();
        for version in definition["spec"]["versions"].as_array().unwrap() {
            let schema = &version["schema"]["openAPIV3Schema"];
            if version["served"] == false
                || !schema.to_string().contains("x-kubernetes-validations")
            {
                continue;
            }
            let version = version["name"].as_str().unwrap();
            let name = format!("case-{}", all.len());
            let mut sampler = Sampler::new(seed * 1_000_003 + all.len() as u64);
            let words = samples::words(schema);
            let objects = (0..GENERATED).map(|number| {
                let mut object = samples::object(schema, &words, &mut sampler);
                object["apiVersion"] = json!(format!("{group}/{version}"));
                object["kind"] = json!(kind);
                object["metadata"] =
                    json!({"name": format!("{name}-{number}"), "namespace": "default"});
                if number % 40 == 0 {
                    object["spec"]["notAField"] = json!(1);
                }
                object
            });
            let objects = objects.collect();
            all.push(Case {
                name,
                definition: definition.clone(),
                objects,
            });
        }
    }
    all
}

/// Selects the most useful objects: those that violate a rule which no earlier object did, valid
/// ones, and some that do not match the schema.
fn select(objects: Vec<Value>, results: &[Value]) -> Vec<(Value, Value)> {
    let mut seen = BTreeSet::new();
    let mut violating = Vec::new();
    let mut others = Vec::new();
    let mut mismatched = Vec::new();
    for pair in objects.into_iter().zip(results.iter().cloned()) {
        let rules: Vec<String> = pair.1["rules"]
            .as_array()
            .into_iter()
            .flatten()
            .map(Value::to_string)
            .collect();
        if !matches_schema(&pair.1) {
            mismatched.push(pair);
        } else if rules.is_empty() || !rules.iter().any(|rule| seen.insert(rule.clone())) {
            others.push(pair);
        } else {
            violating.push(pair);
        }
    }
    mismatched.truncate(4);
    violating
        .into_iter()
        .chain(others)
        .take(COMPARED - mismatched.len())
        .chain(mismatched)
        .collect()
}

fn matches_schema(result: &Value) -> bool {
    let none = |key: &str| result[key].as_array().is_none_or(Vec::is_empty);
    none("schema") && none("unknown")
}

/// Formats a violation like the plugin, which writes `spec.a[0].b` as `spec.a.0.b`.
fn format_violation(violation: &Value) -> String {
    let path = violation["path"]
        .as_str()
        .unwrap()
        .replace("<nil>", "")
        .replace('[', ".")
        .replace(']', "");
    let message = violation["message"].as_str().unwrap();
    let message = without_reason(message);
    let path = path.trim_start_matches('.');
    let field = if path.is_empty() {
        "the object".to_owned()
    } else {
        format!("`{path}`")
    };
    format!("{field}: {message}")
}

/// Removes the reason of a runtime error: if there are two, each side may report another one.
fn without_reason(message: &str) -> &str {
    message
        .find("evaluating rule: ")
        .map_or(message, |position| &message[position..])
}

#[test]
#[ignore = "slow, needs kustomize, crd-oracle, schemas"]
fn validates_generated_objects_like_an_api_server() {
    let seed = seed(1);
    let cases = cases(seed);
    let jobs: Vec<Value> = cases
        .iter()
        .map(|case| json!({"crd": case.definition, "objects": case.objects}))
        .collect();
    let answers = test_support::oracle::ask("crd-oracle", &jobs);
    let repo = Repo::new(&[]);
    let mut all = String::new();
    let mut theirs: BTreeMap<String, Value> = BTreeMap::new();
    for (case, answer) in cases.into_iter().zip(&answers) {
        assert_eq!(
            answer["error"],
            Value::Null,
            "{}",
            case.definition["metadata"]["name"]
        );
        let selected = select(case.objects, answer["objects"].as_array().unwrap());
        let objects: Vec<String> = selected
            .iter()
            .map(|(object, _)| object.to_string())
            .collect();
        repo.write(&format!("{}/all.yaml", case.name), &objects.join("\n---\n"));
        repo.write(
            &format!("crds/{}.json", case.name),
            &case.definition.to_string(),
        );
        let kustomization = json!({
            "apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization",
            "metadata": {"name": case.name, "namespace": "flux-system"},
            "spec": {"path": format!("./{}", case.name), "prune": true, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}},
        });
        let _ = write!(all, "{kustomization}\n---\n");
        theirs.extend(selected.into_iter().map(|(object, result)| {
            (
                object["metadata"]["name"].as_str().unwrap().to_owned(),
                result,
            )
        }));
    }
    repo.write("clusters/one/all.yaml", &all);
    let ran = repo.run(&[
        "validate",
        "--clusters=clusters",
        "--crd-location=crds",
        "--output=json",
    ]);
    let ours: Value =
        serde_json::from_str(&ran.out).unwrap_or_else(|error| panic!("{error}: {}", ran.err));
    let mut findings: BTreeMap<&str, (usize, Vec<String>)> = BTreeMap::new();
    for finding in ours["findings"].as_array().unwrap() {
        // Cluster-scoped objects have no namespace.
        let name = finding["object"]
            .as_str()
            .unwrap()
            .rsplit(['/', ' '])
            .next()
            .unwrap();
        let one = findings.entry(name).or_default();
        match finding["rule"].as_str().unwrap() {
            "schema" => one.0 += 1,
            "crd-rule" => {
                let (field, message) = finding["message"]
                    .as_str()
                    .unwrap()
                    .split_once(": ")
                    .unwrap();
                one.1.push(format!("{field}: {}", without_reason(message)));
            }
            "build" => panic!("{finding}"),
            _ => {}
        }
    }
    let not_evaluated: BTreeSet<&str> = ours["notEvaluated"]
        .as_object()
        .unwrap()
        .values()
        .flat_map(|rules| rules.as_array().unwrap())
        .map(|rule| rule.as_str().unwrap())
        .collect();
    let mut valid = 0;
    let mut violating = 0;
    let mut mismatched = 0;
    let mut different = Vec::new();
    let mut rules = BTreeSet::new();
    for (name, result) in &theirs {
        let (schema_errors, mut ours) = findings.remove(name.as_str()).unwrap_or_default();
        if (schema_errors == 0) != matches_schema(result) {
            let theirs = format!("{} {}", result["schema"], result["unknown"]);
            different.push(format!(
                "{name}: {schema_errors} schema errors, API server: {theirs}"
            ));
            continue;
        }
        if schema_errors > 0 {
            mismatched += 1;
            continue;
        }
        let mut theirs: Vec<String> = result["rules"]
            .as_array()
            .unwrap()
            .iter()
            .map(format_violation)
            .collect();
        ours.sort();
        theirs.sort();
        rules.extend(
            theirs
                .iter()
                .map(|one| one.split_once(": ").unwrap().1.to_owned()),
        );
        if theirs.is_empty() {
            valid += 1;
        } else {
            violating += 1;
        }
        if ours != theirs {
            different.push(format!(
                "{name}: {ours:#?}\nAPI server: {theirs:#?}\nobject: {}",
                result["defaulted"]
            ));
        }
    }
    println!(
        "{valid} objects are valid, {violating} violate one of {} rules, {mismatched} do not \
         match their schema (seed {seed}); rules not evaluated: {not_evaluated:?}",
        rules.len()
    );
    assert!(
        different.is_empty(),
        "{} differ:\n{}",
        different.len(),
        different
            .iter()
            .take(12)
            .cloned()
            .collect::<Vec<_>>()
            .join("\n")
    );
    assert!(
        valid > 100 && violating > 100 && mismatched > 20,
        "too few objects of one kind"
    );
    assert!(rules.len() > 60, "only {} rules were violated", rules.len());
    assert!(not_evaluated.is_empty(), "{not_evaluated:?}");
}
