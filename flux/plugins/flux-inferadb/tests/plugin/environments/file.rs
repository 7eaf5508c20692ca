//! What an environment's file may contain. Each error has the line of its key.

use std::fs;

use inferadb_environment::settings::{Change, schema};
use inferadb_environment::{Draft, Environment, EnvironmentError};
use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value, json};
use test_support::repository;

/// Returns the line that the error names, and its message.
#[track_caller]
fn refusal(name: &str, old: &str, new: &str) -> (String, String) {
    let text = fs::read_to_string(repository().join(format!("environments/{name}.yaml"))).unwrap();
    assert!(text.contains(old), "{name} has no `{old}`");
    let text = text.replacen(old, new, 1);
    match Environment::from_text(&Tree::default(), name, &text) {
        Err(EnvironmentError::Invalid { line, message, .. }) => {
            (text.lines().nth(line - 1).unwrap().to_owned(), message)
        }
        other => panic!("{new}: {:?}", other.map(drop)),
    }
}

fn visit(schema: &Value, path: &str, check: &mut impl FnMut(&str, &Value)) {
    check(path, schema);
    for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
        visit(inner, &format!("{path}.{key}"), check);
    }
    for inner in [&schema["additionalProperties"], &schema["items"]] {
        if inner.is_object() {
            visit(inner, &format!("{path}.0"), check);
        }
    }
}

#[test]
fn no_mapping_accepts_unknown_keys_and_every_example_is_valid() {
    visit(schema(), "", &mut |path, schema| {
        if schema["properties"].is_object() {
            assert_eq!(schema["additionalProperties"], false, "{path}");
        }
        if let Some(example) = schema["examples"].get(0) {
            assert!(jsonschema::draft7::is_valid(schema, example), "{path}");
        }
    });
}

#[test]
fn each_key_that_passes_through_has_an_attribute_and_a_rule_for_changes() {
    let mut count = 0;
    visit(schema(), "", &mut |path, schema| {
        if schema["x-attribute"].is_string() {
            count += 1;
            assert!(Change::in_schema(schema).is_some(), "{path}");
            visit(schema, path, &mut |path, schema| {
                assert!(schema["type"].is_string(), "the provider lacks {path}");
            });
        }
    });
    assert!(count > 30, "{count}");
}

/// docs/architecture-decisions/environments.md has the reasons.
#[test]
fn refuses_the_attributes_that_it_withholds() {
    let at_the_top = [
        "cloud_integration: false",
        "config_patches: []",
        "credentials_in_state: true",
        "secrets_in_state: true",
        "secrets_wo: secret",
    ];
    let in_a_region = [
        "aws: { permissions_boundary: other }",
        "ingress_allowed_cidrs: []",
        "restore_from: { bucket: old, key: a, cloud_region: aws/us-east-1 }",
        "topology: public",
    ];
    let cases = [
        ("\nregions:", "\n", at_the_top.as_slice()),
        ("\n    pod_cidr:", "\n    ", &in_a_region),
        ("\n  noncurrent_days:", "\n  ", &["retention_days: 9"]),
    ];
    for (old, margin, entries) in cases {
        for entry in entries {
            let (line, message) = refusal("production", old, &format!("{margin}{entry}{old}"));
            assert_eq!(line.trim(), *entry);
            assert!(message.starts_with("unknown key"), "{message}");
        }
    }
}

#[test]
fn a_misspelled_key_is_an_error_with_its_line_at_every_depth() {
    for (key, typo) in [
        ("domain", "domian"),
        ("talos_version", "talos_versoin"),
        ("noncurrent_days", "noncurent_days"),
        ("pod_cidr", "pods_cidr"),
        ("disk_size", "disksize"),
        ("instance_types", "instance_type"),
    ] {
        let (line, message) = refusal("production", &format!("{key}:"), &format!("{typo}:"));
        assert!(line.contains(typo), "{line}");
        assert!(message.starts_with("unknown key"), "{message}");
        assert!(
            message.ends_with(&format!("Did you mean `{key}`?")),
            "{message}"
        );
    }
}

#[test]
fn refuses_values_that_contradict_each_other() {
    let cases: Vec<[String; 5]> = serde_saphyr::from_str(include_str!("refusals.yaml")).unwrap();
    for [name, old, new, expected_line, expected] in cases {
        let (line, message) = refusal(&name, &old, &new);
        assert!(
            line.contains(&expected_line) && message.contains(&expected),
            "{new}: {line}: {message}"
        );
    }
}

#[test]
fn refuses_values_that_would_mean_something_else() {
    let mut draft = Draft::open(repository(), "production").unwrap().unwrap();
    for (key, value) in [
        ("account", json!(123_456_789_012_u64)),
        ("git_url", json!("https://me:hunter2@github.com/a/b.git")),
        ("git_url", json!(["https://me:hunter2@github.com/a/b.git"])),
        ("git_url", json!("http://github.com/example/deploy.git")),
        ("git_url", json!("http://127.0.0.1.example.com/deploy.git")),
        ("git_url", json!("ssh://git:hunter2@example.com/a.git")),
        ("git_url", json!("ssh://-oProxyCommand@example.com/a.git")),
        ("git_url", json!("ssh://git@example.com:2222/deploy.git")),
        ("git_url", json!("ssh://git@example.com/a';b")),
        ("image_repository", json!("ghcr.io")),
        ("image_repository", json!("example/team")),
        ("image_repository", json!("ghcr.io/a', 'docker.io")),
        ("apps.shop.registries", json!(["docker.io"])),
        ("image_tags.engine", json!("v1,ghcr.io/a/b:c")),
        ("image_signer", json!("")),
        ("image_signer", json!("https://github.com/example/*")),
        ("image_signer", json!("https://example.com/a\nissuer: b")),
        ("allowed_client_cidrs", json!([])),
        ("allowed_client_cidrs", json!(["203.0.113.7/8"])),
        ("allowed_client_cidrs", json!(["203.0.113.700/32"])),
        ("domain", json!("example.com\n")),
        ("email", json!("${file(\"x\")}@example.com")),
        ("delegations", json!({"a.example.com": ["${x}"]})),
        ("release", json!("latest")),
        ("release.version", json!("../../bin")),
        ("replicas.dashboard", json!(-1)),
    ] {
        let error = draft.set(key, value).unwrap_err().to_string();
        assert!(error.contains(key) && !error.contains("hunter2"), "{error}");
    }
}
