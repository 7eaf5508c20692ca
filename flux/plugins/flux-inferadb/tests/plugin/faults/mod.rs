//! Injects faults into a fleet of two clusters, and expects `flux inferadb validate` to report
//! exactly these. The locations are random; `SEED=7` chooses others.

mod build_faults;
mod object_faults;
mod reference_faults;
mod tree;

use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;
use test_support::folders::names;
use test_support::random::{Random, seed};
use test_support::{charts, program};

use tree::{Expected, Finding, Tree};

/// How often each fault is injected.
const ATTEMPTS: u64 = 2;

struct Fault {
    name: &'static str,
    needs: Needs,
    inject: fn(&mut Tree, &mut Random) -> Expected,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Needs {
    Nothing,
    Schemas,
}

fn faults() -> Vec<Fault> {
    [
        build_faults::faults(),
        reference_faults::faults(),
        object_faults::faults(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns the exit code, the findings and the whole output.
fn validate(tree: &Tree, cache: &Path, options: &[String]) -> (i32, Vec<Finding>, String) {
    let folder = tempfile::tempdir().unwrap();
    tree.write(folder.path());
    let output = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .args([
            "validate",
            "--strict",
            "--output",
            "json",
            "--vars",
            "flux/bootstrap.yaml",
        ])
        // Objects are added to random files, which may come before their namespace.
        .arg("--skip-rule=order")
        .args(options)
        .current_dir(folder.path())
        .env("KUSTOMIZE", program("kustomize"))
        .env("FLUX_INFERADB_CACHE", cache)
        .env_remove("INFERADB_SCHEMA_DIR")
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let report: Value =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {stderr}"));
    let text = |finding: &Value, key: &str| finding[key].as_str().unwrap().to_owned();
    let findings = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| Finding {
            rule: text(finding, "rule"),
            file: text(finding, "file"),
            line: usize::try_from(finding["line"].as_u64().unwrap()).unwrap(),
        });
    let mut findings: Vec<Finding> = findings.collect();
    findings.sort();
    findings.dedup();
    (
        output.status.code().unwrap(),
        findings,
        format!("{report:#}\n{stderr}"),
    )
}

#[test]
#[ignore = "exhaustive, needs kustomize, charts"]
fn reports_each_fault_at_its_location() {
    assert!(faults().len() >= 40, "{} faults", faults().len());
    // The fleet is compared with the version of cert-manager's chart that is available.
    let version = names(&charts())
        .iter()
        .find_map(|name| name.strip_prefix("cert-manager-").map(str::to_owned))
        .unwrap();
    let location = format!(
        "--chart-location={}/{{{{.Chart}}}}-{version}",
        charts().display()
    );
    inject_each(
        Needs::Nothing,
        &[location, "--skip-rule=schema-missing".to_owned()],
    );
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn reports_each_schema_fault_at_its_location() {
    // The fleet pins other versions than this repository, so it uses the folders without
    // versions.
    let folder = test_support::schemas().display().to_string();
    let file = "{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
    inject_each(
        Needs::Schemas,
        &[
            format!("--schema-location={folder}/k8s/{file}"),
            format!("--crd-location={folder}/crd-manifests"),
        ],
    );
}

/// Expects no finding without a fault, and exactly its findings with each one.
fn inject_each(needs: Needs, options: &[String]) {
    let seed = seed(1);
    let tree = Tree::read();
    let faults = faults();
    let cache = tempfile::tempdir().unwrap();
    let (code, findings, output) = validate(&tree, cache.path(), options);
    assert_eq!(
        (code, findings.as_slice()),
        (0, &[] as &[Finding]),
        "{output}"
    );
    let selected = faults.iter().filter(|fault| fault.needs == needs);
    let jobs: Vec<(&Fault, u64)> = selected
        .flat_map(|fault| (0..ATTEMPTS).map(move |attempt| (fault, attempt)))
        .collect();
    assert!(!jobs.is_empty());
    let next = AtomicUsize::new(0);
    let failures = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(2, usize::from) {
            scope.spawn(|| {
                while let Some((fault, attempt)) = jobs.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let mut tree = tree.clone();
                    // Each fault and attempt has its own sequence, so that adding a fault does not
                    // change others.
                    let mix = |sum: u64, byte: u8| sum.wrapping_mul(31).wrapping_add(u64::from(byte));
                    let mut random = Random::new(fault.name.bytes().fold(seed ^ (attempt << 32), mix));
                    let mut expected = (fault.inject)(&mut tree, &mut random);
                    expected.findings.sort();
                    let (code, findings, output) = validate(&tree, cache.path(), &[options, &expected.arguments].concat());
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
    assert!(
        failures.is_empty(),
        "{} of {} reports differ:\n{}",
        failures.len(),
        jobs.len(),
        failures.join("\n")
    );
}
