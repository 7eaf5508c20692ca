//! This repository's own environments, and the reference page. `make docs` updates them.

use std::fmt::Write as _;
use std::fs;

use inferadb_environment::Environment;
use inferadb_environment::settings::{Change, schema};
use serde_json::Value;
use test_support::repository;

fn should_update() -> bool {
    std::env::var_os("UPDATE_DOCS").is_some()
}

#[test]
fn each_environment_is_up_to_date() {
    let names = Environment::names(repository()).unwrap();
    assert_eq!(names, ["dev", "production", "staging", "trial"]);
    for name in names {
        let open = || Environment::open(repository(), &name).unwrap();
        if should_update() {
            open().write(repository()).unwrap();
        }
        let stale = open().stale_paths().unwrap();
        assert!(stale.is_empty(), "run `make docs` to update {stale:?}");
    }
}

fn add_rows(table: &mut String, prefix: &str, schema: &Value) {
    let texts = |list: &Value| serde_json::from_value::<Vec<String>>(list.clone()).ok();
    for (key, schema) in schema["properties"].as_object().into_iter().flatten() {
        let kind = match (texts(&schema["enum"]), schema["type"].as_str()) {
            (Some(options), _) => format!("`{}`", options.join("`, `")),
            (None, Some("array")) => "list".to_owned(),
            (None, Some("object") | None) => "mapping".to_owned(),
            (None, Some(other)) => other.to_owned(),
        };
        let description = schema["description"].as_str().unwrap();
        let scope = texts(&schema["x-scope"]).map(|scopes| format!(" Only {}.", scopes.join(", ")));
        let change = Change::in_schema(schema).map(|change| change.to_string());
        writeln!(
            table,
            "| `{prefix}{key}` | {kind} | {description}{} | {} |",
            scope.unwrap_or_default(),
            change.as_deref().unwrap_or("with its mapping")
        )
        .unwrap();
        add_rows(table, &format!("{prefix}{key}."), schema);
        add_rows(table, &format!("{prefix}{key}[]."), &schema["items"]);
        add_rows(
            table,
            &format!("{prefix}{key}.*."),
            &schema["additionalProperties"],
        );
    }
}

#[test]
fn the_reference_is_up_to_date() {
    let heading = "| key | type | description | may change |\n";
    let path = repository().join("docs/reference/environment-file.md");
    let page = fs::read_to_string(&path).unwrap();
    let mut expected = format!(
        "{}{heading}| --- | --- | --- | --- |\n",
        page.split_once(heading).unwrap().0
    );
    add_rows(&mut expected, "", schema());
    if should_update() {
        fs::write(&path, expected).unwrap();
    } else {
        assert!(page == expected, "run `make docs`");
    }
}
