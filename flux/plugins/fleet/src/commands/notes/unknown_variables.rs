//! Tells the user about ConfigMaps and Secrets in `substituteFrom` that are not in the repository:
//! once for each, however many Kustomizations and clusters use it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use inferadb_terminal::output::{escape_line, print_note, print_warning};
use serde_json::Value;

use crate::builder::{Applier, Cluster};
use crate::error::Error;
use crate::secrets::placeholder::PLACEHOLDER;

/// Who uses an object.
#[derive(Default)]
struct Users<'c> {
    /// Describes the problem.
    message: String,
    clusters: BTreeSet<&'c str>,
    appliers: BTreeSet<String>,
    variables: BTreeSet<&'c str>,
}

/// Prints each object, with a manifest that has all variables that it may define.
pub(super) fn print(appliers: &[(&Cluster, &Applier)]) {
    let mut objects: BTreeMap<[&str; 3], Users<'_>> = BTreeMap::new();
    for (cluster, applier) in appliers {
        for gap in applier.gaps() {
            if let Error::UnknownVariables {
                kind,
                namespace,
                name,
                variables,
            } = gap
            {
                let users = objects
                    .entry([kind, namespace, name].map(String::as_str))
                    .or_default();
                users.message = gap.to_string();
                users.clusters.insert(&cluster.name);
                users.appliers.insert(applier.title());
                users.variables.extend(variables.iter().map(String::as_str));
            }
        }
    }
    for (id @ [kind, ..], users) in objects {
        let first = users.appliers.first().map_or("", String::as_str);
        let who = match users.appliers.len() {
            0 | 1 => format!("{first} is"),
            count => format!("{first} and {} more are", count - 1),
        };
        let clusters = Vec::from_iter(users.clusters).join(", ");
        let problem = escape_line(&format!(
            "{clusters}: {who} not fully rendered: {}",
            users.message
        ));
        let message = format!("{problem} For example:{}", manifest(id, &users.variables));
        // Secrets are often not in Git. For a ConfigMap, a mistake is more likely.
        if kind == "Secret" {
            print_note(&message);
        } else {
            print_warning(&message);
        }
    }
}

/// Returns an indented manifest for `--vars`. Each line starts with a line feed.
fn manifest([kind, namespace, name]: [&str; 3], variables: &BTreeSet<&str>) -> String {
    // YAML would read some names, such as `y`, as other types.
    let quote = |text: &str| Value::from(text).to_string();
    let data = if kind == "Secret" {
        "stringData"
    } else {
        "data"
    };
    let mut out = format!(
        "\n  ---\n  apiVersion: v1\n  kind: {kind}\n  metadata: {{name: {}, namespace: {}}}\n  {data}:",
        quote(name),
        quote(namespace)
    );
    for variable in variables {
        let _ = write!(out, "\n    {}: {PLACEHOLDER}", quote(variable));
    }
    out
}
