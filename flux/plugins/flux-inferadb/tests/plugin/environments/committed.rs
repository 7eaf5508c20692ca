//! This repository's own environments, and the reference page. `make docs` updates them.

use std::fmt::Write as _;
use std::fs;

use inferadb_environment::Environment;
use inferadb_environment::settings::{Change, schema};
use serde_json::{Map, Value};
use test_support::generated::assert_up_to_date;
use test_support::repository;

#[test]
fn each_environment_is_up_to_date() {
    let names = Environment::names(repository()).unwrap();
    assert_eq!(names, ["dev", "production", "staging", "trial"]);
    for name in names {
        let environment = Environment::open(repository(), &name).unwrap();
        let stale = environment.stale_paths().unwrap();
        assert!(stale.is_empty(), "run `make docs` to update {stale:?}");
    }
}

/// A mapping with its own keys, which gets a section of the reference.
#[derive(Clone)]
struct Section<'s> {
    /// Such as `regions.NAME.aws`. It is empty for the file itself.
    path: String,
    keys: &'s Map<String, Value>,
}

impl<'s> Section<'s> {
    /// Returns the section for the value of a key, for its entries or for its items.
    fn below(path: &str, schema: &'s Value) -> Option<Self> {
        [
            ("", schema),
            (".NAME", &schema["additionalProperties"]),
            ("[]", &schema["items"]),
        ]
        .into_iter()
        .find_map(|(suffix, schema)| {
            let keys = schema["properties"].as_object()?;
            // The provider describes the fields of an object in the attribute's own description.
            let has_descriptions = keys.values().any(|key| key["description"].is_string());
            has_descriptions.then(|| Self {
                path: format!("{path}{suffix}"),
                keys,
            })
        })
    }

    fn link(&self) -> String {
        let id = self.path.replace(['.', '[', ']'], "").to_lowercase();
        format!("[`{}`](#{id})", self.path)
    }
}

fn describe(key: &str, schema: &Value) -> String {
    let texts = |list: &Value| serde_json::from_value::<Vec<String>>(list.clone()).ok();
    let kind = match (texts(&schema["enum"]), schema["type"].as_str()) {
        (Some(options), _) => format!("`{}`", options.join("`, `")),
        (None, Some("array")) => "list".to_owned(),
        (None, Some("object") | None) => "mapping".to_owned(),
        (None, Some(other)) => other.to_owned(),
    };
    let description = schema["description"].as_str().unwrap();
    let mut text = format!("- **`{key}`** ({kind}): {description}");
    if let Some(scopes) = texts(&schema["x-scope"]) {
        write!(text, " Only {}.", scopes.join(", ")).unwrap();
    }
    if let Some(change) = Change::in_schema(schema).filter(|it| !matches!(it, Change::Free)) {
        let mut rule = change.to_string();
        rule[..1].make_ascii_uppercase();
        write!(text, " *{rule}.*").unwrap();
    }
    text
}

/// Writes a section, and then those below it. Mappings with the same keys share a section.
fn write_section<'s>(page: &mut String, section: &Section<'s>, known: &mut Vec<Section<'s>>) {
    let (title, prefix) = match section.path.as_str() {
        "" => ("Top level".to_owned(), String::new()),
        path => (format!("`{path}`"), format!("{path}.")),
    };
    writeln!(page, "\n### {title}\n").unwrap();
    let mut below = Vec::new();
    for (key, schema) in section.keys {
        *page += &describe(key, schema);
        if let Some(inner) = Section::below(&format!("{prefix}{key}"), schema) {
            let same = known.iter().find(|other| other.keys == inner.keys);
            write!(page, " See {}.", same.unwrap_or(&inner).link()).unwrap();
            if same.is_none() {
                known.push(inner.clone());
                below.push(inner);
            }
        }
        page.push('\n');
    }
    for inner in below {
        write_section(page, &inner, known);
    }
}

#[test]
fn the_reference_is_up_to_date() {
    let marker = "<!-- BEGIN keys, which `make docs` generates from the schema -->\n";
    let path = "docs/reference/environment-file.md";
    let page = fs::read_to_string(repository().join(path)).unwrap();
    let mut expected = format!("{}{marker}", page.split_once(marker).unwrap().0);
    let file = Section::below("", schema()).unwrap();
    write_section(&mut expected, &file, &mut Vec::new());
    expected += "\n<!-- END keys -->\n";
    assert_up_to_date(path, &expected);
}
