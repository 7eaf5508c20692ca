//! Compares composed values with those of `github.com/fluxcd/pkg/chartutil`, which `flux-oracle`
//! runs, for generated releases.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests"
)]

use std::collections::BTreeMap;

use inferadb_go_compat::field_path::PathSegment;
use inferadb_go_compat::yaml;
use serde_json::{Value, json};
use test_support::random::{Random, seed};

use super::values::{ComposedValues, SecretValues, compose_values};
use crate::kubernetes::object::Object;
use crate::render::variables::ConfigStore;

const CASES: usize = 1500;
const KEYS: [&str; 6] = ["a", "b", "c", "list", "x.y", "n"];
const PATHS: [&str; 28] = [
    "a",
    "b",
    "a.b",
    "a.b.c",
    "a.c",
    "b.a.n",
    "n",
    "list",
    "list[0]",
    "list[1]",
    "list[3]",
    "list[0].a",
    "list[1].a.b",
    "list[0][1]",
    "list[1][0].c",
    "a.list[2]",
    "a.list[0].n",
    r"x\.y",
    r"a.x\.y",
    r"x\.y.a",
    "b[70000]",
    "a.",
    ".a",
    "a..b",
    "list[",
    "list[-1]",
    "list[x]",
    "a[0]b",
];
const SINGLES: [&str; 40] = [
    "5",
    "0",
    "007",
    "-0",
    "+5",
    "-3",
    "1.5",
    "1e3",
    "9223372036854775807",
    "9223372036854775808",
    "1000000",
    "true",
    "False",
    "FALſE",
    "null",
    "Null",
    "",
    " ",
    "text",
    "a b",
    "a,b",
    "a,c=5",
    r"a\,b",
    r"end\",
    "'quoted'",
    "'5'",
    "\"true\"",
    "'",
    "\"x'",
    "'a,b'",
    "{a,b}",
    "{1,true,null}",
    "{a",
    "{}",
    "{a}b=c",
    "{a},c=d",
    "x,list[0]",
    "x,list[",
    "x,a.b=",
    "line\nbreak",
];
const TEXTS: [&str; 8] = [
    "",
    "null",
    "[1]",
    "just text",
    "a: [",
    "a: 1\na: 2\n",
    "a: 0x1F\nb: 1_000\n1: yes\n",
    "# nothing\n",
];

/// Generates the inputs of a release.
struct Generator(Random);

impl Generator {
    fn below(&mut self, end: usize) -> usize {
        self.0.below(end)
    }

    fn choose<'a>(&mut self, of: &[&'a str]) -> &'a str {
        self.0.choose(of)
    }

    fn value(&mut self, depth: usize) -> Value {
        match self.below(if depth > 2 { 8 } else { 12 }) {
            0 => Value::Null,
            1 => json!(self.below(2) == 0),
            2 => json!(self.below(9)),
            3 => json!(1_000_000 * (1 + self.below(5))),
            4 => json!(9_007_199_254_740_993_u64),
            5 => json!([0.25, 1.5, 1e21][self.below(3)]),
            6 | 7 => json!(self.choose(&SINGLES)),
            8 | 9 => (0..self.below(4)).map(|_| self.value(depth + 1)).collect(),
            _ => self.map(depth + 1),
        }
    }

    fn map(&mut self, depth: usize) -> Value {
        let keys = (0..=self.below(3))
            .map(|_| self.choose(&KEYS))
            .collect::<Vec<_>>();
        keys.into_iter()
            .map(|key| (key.to_owned(), self.value(depth)))
            .collect::<serde_json::Map<_, _>>()
            .into()
    }

    fn objects(&mut self) -> Vec<Value> {
        let mut objects = Vec::new();
        for kind in ["ConfigMap", "Secret"] {
            for name in ["one", "two", "three"] {
                let whole = if self.below(6) == 0 {
                    self.choose(&TEXTS).to_owned()
                } else {
                    yaml::emit(&self.map(0))
                };
                let mut data =
                    json!({"values.yaml": whole, "other.yaml": yaml::emit(&self.map(0))});
                for key in ["v", "w", "x"] {
                    data[key] = json!(self.choose(&SINGLES));
                }
                let field = if kind == "Secret" {
                    "stringData"
                } else {
                    "data"
                };
                objects.push(
                    json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": "apps"}, field: data}),
                );
            }
        }
        objects
    }

    fn reference(&mut self) -> Value {
        let kind = if self.below(40) == 0 {
            "Other"
        } else {
            self.choose(&["ConfigMap", "Secret"])
        };
        let name = if self.below(15) == 0 {
            "missing"
        } else {
            self.choose(&["one", "two", "three"])
        };
        let mut reference = json!({"kind": kind, "name": name});
        if self.below(5) < 3 {
            let single = self.below(20) != 0;
            reference["valuesKey"] = json!(if single {
                self.choose(&["v", "w", "x"])
            } else {
                "values.yaml"
            });
            reference["targetPath"] = json!(if self.below(30) == 0 {
                "a.".repeat(31) + "b"
            } else {
                self.choose(&PATHS).to_owned()
            });
            if self.below(4) == 0 {
                reference["literal"] = json!(true);
            }
        } else if self.below(3) == 0 {
            reference["valuesKey"] = json!(if self.below(6) == 0 {
                "none.yaml"
            } else {
                "other.yaml"
            });
        }
        if self.below(3) == 0 {
            reference["optional"] = json!(true);
        }
        reference
    }
}

/// Makes equal numbers equal, whatever their type.
fn normalize(value: &Value) -> Value {
    match value {
        Value::Number(number) => {
            yaml::number_from_float(number.as_f64().unwrap()).map_or(Value::Null, Value::Number)
        }
        Value::Array(items) => items.iter().map(normalize).collect(),
        Value::Object(map) => {
            let sorted: BTreeMap<_, _> = map
                .iter()
                .map(|(key, item)| (key.clone(), normalize(item)))
                .collect();
            sorted.into_iter().collect::<serde_json::Map<_, _>>().into()
        }
        other => other.clone(),
    }
}

fn integers(composed: &ComposedValues) -> Vec<String> {
    let format = |segment: &PathSegment| match segment {
        PathSegment::Key(key) => format!("/{key}"),
        PathSegment::Index(index) => format!("/{index}"),
    };
    let path = |path: &[PathSegment]| path.iter().map(format).collect::<String>();
    let mut paths: Vec<String> = composed
        .integers
        .iter()
        .map(|(integer, _)| path(integer))
        .collect();
    paths.sort();
    paths
}

/// Set `SEED` to generate other releases.
#[test]
#[ignore = "needs flux-oracle"]
fn composes_values_like_flux() {
    let seed = seed(1);
    let mut random = Generator(Random::new(seed));
    let cases: Vec<(Value, Vec<Value>)> = (0..CASES)
        .map(|_| {
            let references: Vec<Value> = (0..random.below(5)).map(|_| random.reference()).collect();
            let mut spec = json!({"valuesFrom": references});
            if random.below(4) > 0 {
                spec["values"] = random.map(0);
            }
            let release = json!({"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
                "metadata": {"name": "r", "namespace": "apps"}, "spec": spec});
            (release, random.objects())
        })
        .collect();
    let requests: Vec<Value> = cases
        .iter()
        .map(|(release, objects)| json!({"release": release, "objects": objects}))
        .collect();
    let answers = test_support::oracle::ask("flux-oracle", &requests);
    let mut equal = 0;
    let mut rejected = 0;
    let mut different = Vec::new();
    for ((release, objects), theirs) in cases.iter().zip(&answers) {
        let mut config = ConfigStore::default();
        for object in objects {
            config.add(&Object(object.clone()), None);
        }
        match (
            compose_values(&release["spec"], "apps", &config, SecretValues::Real),
            theirs["error"].as_str(),
        ) {
            (Ok(ours), None) => {
                let same = normalize(&ours.values) == normalize(&theirs["values"]);
                let mut numbers: Vec<String> = theirs["integers"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .map(|one| one.as_str().unwrap().to_owned())
                    .collect();
                numbers.sort();
                if same && integers(&ours) == numbers {
                    equal += 1;
                } else {
                    different.push(format!(
                        "{release}\n{objects:?}\nplugin: {} {:?}\nFlux: {theirs}",
                        ours.values,
                        integers(&ours)
                    ));
                }
            }
            (Err(_), Some(_)) => rejected += 1,
            (ours, theirs) => different.push(format!(
                "{release}\n{objects:?}\nplugin: {ours:?}\nFlux: {theirs:?}"
            )),
        }
    }
    println!("{equal} equal, {rejected} rejected by both (seed {seed})");
    assert!(
        different.is_empty(),
        "{} differ:\n{}",
        different.len(),
        different
            .into_iter()
            .take(3)
            .collect::<Vec<_>>()
            .join("\n\n")
    );
    assert!(
        equal > CASES / 3 && rejected > CASES / 10,
        "too few cases: {equal} equal, {rejected} rejected"
    );
}
