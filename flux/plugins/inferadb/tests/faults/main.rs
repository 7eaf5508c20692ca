//! Injects faults into a fleet of two clusters, and expects `flux inferadb validate` to report exactly these. The
//! locations are random; `FAULTS_SEED=7` chooses others.

#![allow(clippy::unwrap_used, clippy::panic, clippy::print_stdout, reason = "tests")]

mod build_faults;
mod object_faults;
mod reference_faults;
mod rng;
#[path = "../support/mod.rs"]
mod support;
mod tree;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use rng::Rng;
use serde_json::Value;
use support::built;
use tree::{Expected, Finding, Tree};

/// How often each fault is injected.
const ATTEMPTS: u64 = 2;

struct Fault {
    name: &'static str,
    needs: Needs,
    inject: fn(&mut Tree, &mut Rng) -> Expected,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Needs {
    Nothing,
    Schemas,
    Charts,
}

fn faults() -> Vec<Fault> {
    [build_faults::faults(), reference_faults::faults(), object_faults::faults()].into_iter().flatten().collect()
}

fn schemas() -> Option<PathBuf> {
    let folder = std::env::var_os("INFERADB_SCHEMA_DIR").map(PathBuf::from);
    let folder = folder.unwrap_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/schemas"));
    folder.canonicalize().ok()
}

/// Returns the exit code, the findings and the whole output.
fn validate(tree: &Tree, cache: &Path, options: &[String]) -> (i32, Vec<Finding>, String) {
    let folder = tempfile::tempdir().unwrap();
    tree.write(folder.path());
    let output = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .args(["validate", "--strict", "--output", "json", "--vars", "flux/bootstrap.yaml"])
        .args(options)
        .current_dir(folder.path())
        .env("KUSTOMIZE", built("kustomize"))
        .env("FLUX_INFERADB_CACHE", cache)
        // A missing folder disables schemas.
        .env("INFERADB_SCHEMA_DIR", schemas().unwrap_or_else(|| folder.path().join("none")))
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {stderr}"));
    let text = |finding: &Value, key: &str| finding[key].as_str().unwrap().to_owned();
    let findings = report["findings"].as_array().unwrap().iter().map(|finding| Finding {
        rule: text(finding, "rule"),
        file: text(finding, "file"),
        line: usize::try_from(finding["line"].as_u64().unwrap()).unwrap(),
    });
    let mut findings: Vec<Finding> = findings.collect();
    findings.sort();
    findings.dedup();
    (output.status.code().unwrap(), findings, format!("{report:#}\n{stderr}"))
}

#[test]
fn reports_nothing_without_a_fault() {
    let cache = tempfile::tempdir().unwrap();
    let (code, findings, output) = validate(&Tree::read(), cache.path(), &[]);
    assert_eq!((code, findings.as_slice()), (0, &[] as &[Finding]), "{output}");
}

#[test]
fn reports_each_fault_at_its_location() {
    let seed: u64 = std::env::var("FAULTS_SEED").map_or(1, |seed| seed.parse().unwrap());
    let (tree, faults) = (Tree::read(), faults());
    assert!(faults.len() >= 40, "{} faults", faults.len());
    let has_schemas = schemas().is_some();
    if !has_schemas {
        println!("skipped: faults that need schemas or charts: set INFERADB_SCHEMA_DIR");
    }
    let has_charts = !object_faults::chart_values(&tree).is_empty();
    if has_schemas && !has_charts {
        println!("skipped: faults in chart values: INFERADB_SCHEMA_DIR has no chart in the version of the tree");
    }
    let jobs: Vec<(&Fault, u64)> = faults
        .iter()
        .filter(|fault| match fault.needs {
            Needs::Nothing => true,
            Needs::Schemas => has_schemas,
            Needs::Charts => has_charts,
        })
        .flat_map(|fault| (0..ATTEMPTS).map(move |attempt| (fault, attempt)))
        .collect();
    let cache = tempfile::tempdir().unwrap();
    let (next, failures) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(2, usize::from) {
            scope.spawn(|| {
                while let Some((fault, attempt)) = jobs.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let mut tree = tree.clone();
                    let mut rng = Rng::new(seed, fault.name, *attempt);
                    let mut expected = (fault.inject)(&mut tree, &mut rng);
                    expected.findings.sort();
                    let (code, findings, output) = validate(&tree, cache.path(), &expected.arguments);
                    if (code, &findings) != (1, &expected.findings) {
                        failures.lock().unwrap().push(format!(
                            "{} (seed {seed}, attempt {attempt}):\n  expected {:?}\n  reported {findings:?}\n{}\n{output}",
                            fault.name,
                            expected.findings,
                            tree.changes()
                        ));
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{} of {} reports differ:\n{}", failures.len(), jobs.len(), failures.join("\n"));
    println!("{} faults at {} locations, seed {seed}", faults.len(), jobs.len());
}
