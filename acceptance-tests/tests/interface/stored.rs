//! Compares the frozen interfaces with today's.

use std::collections::BTreeSet;
use std::fs;

use serde::Deserialize;
use test_support::repository;
use test_support::stored::{folder, formats};

use crate::FILE;
use crate::release::Release;

/// An entry of `removed.yaml`, which explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Removal {
    lines: Vec<String>,
    old: String,
    replacement: String,
    refused: Option<String>,
}

impl Removal {
    /// Whether our code reads the old input. Terraform itself refuses an unknown attribute or
    /// variable, but not an unknown attribute inside a variable.
    fn needs_own_error(&self, is_known: impl Fn(&str) -> bool) -> bool {
        self.lines.iter().any(|line| {
            let name = line.split(" = ").next().unwrap();
            let is_nested_input = name.contains(" input ") && name.contains('.');
            let parent = name.rsplit_once('.').map_or(name, |(parent, _)| parent);
            let is_ours = ["command ", "key ", "variable "].map(|kind| name.starts_with(kind));
            !is_known(name) && (is_ours.contains(&true) || (is_nested_input && is_known(parent)))
        })
    }
}

fn removals() -> Vec<Removal> {
    let text = fs::read_to_string(folder().join("removed.yaml")).unwrap();
    serde_saphyr::from_str(&text).unwrap()
}

/// Terraform and the plugin wrap their lines.
fn on_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
#[ignore = "needs terraform"]
fn each_frozen_line_holds_or_has_a_replacement() {
    let release = Release::today();
    let today = release.interface();
    let mut gone = BTreeSet::new();
    for format in formats() {
        let frozen = fs::read_to_string(format.folder.join(FILE)).unwrap();
        assert!(frozen.lines().count() > 1000, "{}", format.name);
        let broken = frozen.lines().filter(|line| !today.keep(line));
        gone.extend(broken.map(str::to_owned));
    }
    let removals = removals();
    let listed: BTreeSet<String> = (removals.iter())
        .flat_map(|removal| removal.lines.clone())
        .collect();
    let [unlisted, needless] =
        [gone.difference(&listed), listed.difference(&gone)].map(Vec::from_iter);
    assert!(
        unlisted.is_empty(),
        "A release has documented these lines, which no longer hold. Restore them, or add them to \
         acceptance-tests/stored/removed.yaml: {unlisted:#?}"
    );
    assert!(
        needless.is_empty(),
        "These lines still hold, or were never frozen. Delete them from removed.yaml: {needless:#?}"
    );

    for removal in &removals {
        let Some(script) = &removal.refused else {
            let needs_script = removal.needs_own_error(|name| today.keep(name));
            assert!(!needs_script, "`{}` needs `refused`", removal.old);
            continue;
        };
        let output = release.run(script);
        let error = on_one_line(&String::from_utf8_lossy(&output.stderr));
        assert!(
            !output.status.success() && error.contains(&removal.replacement),
            "`{script}` must fail, and name `{}`: {error}",
            removal.replacement
        );
    }
}

#[test]
fn the_changelog_names_each_replacement() {
    let changelog = fs::read_to_string(repository().join("CHANGELOG.md")).unwrap();
    let sections = changelog.split("\n### Upgrade\n").skip(1);
    let steps: Vec<&str> = sections
        .flat_map(|rest| rest.split("\n#").next().unwrap().lines())
        .collect();
    for removal in removals() {
        let names = [&removal.old, &removal.replacement];
        assert!(
            (steps.iter()).any(|step| names.iter().all(|name| step.contains(*name))),
            "no line of the section \"Upgrade\" in CHANGELOG.md has {names:?}"
        );
    }
}

/// Terraform drops a misspelled attribute of an object, and these decide who can read data, or how
/// long it is kept.
#[test]
#[ignore = "needs terraform"]
fn a_module_refuses_a_misspelled_key_that_guards_data() {
    let release = Release::today();
    for (module, variable, value) in [
        ("talos-cluster", "etcd_snapshots", r#"{bucket="a",typo=1}"#),
        ("talos-cluster", "aws", "{typo=1}"),
        ("talos-cluster", "gcp", "{typo=1}"),
        (
            "talos-cluster",
            "restore_from",
            r#"{bucket="a",key="a",aws={typo=1}}"#,
        ),
        ("fdb-backup", "replica", r#"{provider_region="a",typo=1}"#),
        ("aws-services", "observability_retention_days", "{typo=1}"),
        ("gcp-services", "observability_retention_days", "{typo=1}"),
    ] {
        let output = release.run(&format!("plan_variable {module} {variable} '{value}'"));
        let error = on_one_line(&String::from_utf8_lossy(&output.stderr));
        assert!(error.contains("only takes the keys"), "{variable}: {error}");
    }
}
