//! Rule `secret-file`. One file that Flux cannot decrypt or apply stops all others of its folder, and
//! a file for other recipients can be readable by a person who has left.

use std::collections::BTreeSet;

use inferadb_fleet::checks::{Checker, Violation};
use inferadb_fleet::repository::location::Location;
use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml::{self, Node};
use serde_json::Value as Json;

use crate::flux::SecretFiles;

pub(super) fn find_unfit<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let tree = checker.tree();
    let mut violations = Vec::new();
    for layer in checker
        .subjects()
        .filter(|it| it.object.kind() == "Kustomization")
    {
        let path = layer.object.0["spec"]["path"].as_str().unwrap_or_default();
        let folder = Folder::at(tree, path.trim_start_matches("./"));
        let Some((folder, root)) = folder.zip(layer.cluster.appliers().next()) else {
            continue;
        };
        for file in tree.files_below(&folder.path) {
            let location = Location {
                file: file.to_owned(),
                line: 1,
            };
            let problem = folder.problem(tree, file);
            violations
                .extend(problem.map(|it| Violation::of_applier(layer.cluster, root, location, it)));
        }
    }
    violations
}

/// A folder of SOPS files.
struct Folder {
    path: String,
    environment: String,
    /// The people and the key of Flux. `None` before that key exists.
    recipients: Option<BTreeSet<String>>,
}

impl Folder {
    fn at(tree: &Tree, path: &str) -> Option<Self> {
        let name = path.strip_prefix("secrets/")?;
        let (environment, app) = match name.split_once(".apps/") {
            Some((environment, app)) => (environment, Some(app)),
            None => (name, None),
        };
        tree.has_file(&crate::environment::file_of(environment))
            .then_some(())?;
        let files = SecretFiles::of(environment);
        let key_file = match app {
            Some(app) => format!("{}/{}.yaml", files.folder, SecretFiles::key_of(app)),
            None => files.cluster_key(),
        };
        let first = |file: &str| documents(tree, file)?.into_iter().next();
        let recipients = first(&files.cluster_key()).zip(first(&key_file));
        let recipients = recipients.and_then(|(people, key)| {
            let key = key["metadata"]["annotations"][SecretFiles::NOTE].as_str()?;
            Some(recipients_of(&people).chain([key.to_owned()]).collect())
        });
        Some(Self {
            path: path.to_owned(),
            environment: environment.to_owned(),
            recipients,
        })
    }

    fn problem(&self, tree: &Tree, file: &str) -> Option<String> {
        let name = &file[self.path.len() + 1..];
        let (_, extension) = name.rsplit_once('.').unwrap_or_default();
        if name == "placeholder.yml" || !["yaml", "yml"].contains(&extension) {
            return None;
        }
        if name.contains('/') || extension != "yaml" {
            return Some(format!(
                "this file would not be encrypted again when a person leaves. Move it to `{}/NAME.yaml`.",
                self.path
            ));
        }
        // Other rules report a file that is not YAML.
        let documents = documents(tree, file)?;
        if documents
            .iter()
            .any(|it| it["apiVersion"] != "v1" || it["kind"] != "Secret")
        {
            return Some(
                "this folder is only for Secrets. Move other objects to the manifests of an app."
                    .to_owned(),
            );
        }
        let Some(expected) = &self.recipients else {
            return Some(format!(
                "Flux has no key for this file yet. Delete it, and run `flux inferadb bootstrap {} \
                 --only secrets`.",
                self.environment
            ));
        };
        let is_other =
            |document: &Json| recipients_of(document).collect::<BTreeSet<_>>() != *expected;
        documents.iter().any(is_other).then(|| {
            format!(
                "this file is not encrypted for exactly the people and the key of its folder. Encrypt \
                 it again with `sops encrypt --encrypted-regex '^(data|stringData)$' --age {}`.",
                expected.iter().cloned().collect::<Vec<_>>().join(",")
            )
        })
    }
}

fn documents(tree: &Tree, file: &str) -> Option<Vec<Json>> {
    let documents = yaml::parse(&tree.text(file).ok()?).ok()?;
    Some(
        documents
            .iter()
            .map(Node::to_json)
            .filter(|it| !it.is_null())
            .collect(),
    )
}

fn recipients_of(document: &Json) -> impl Iterator<Item = String> {
    let entries = document["sops"]["age"].as_array().into_iter().flatten();
    entries.filter_map(|entry| Some(entry["recipient"].as_str()?.to_owned()))
}
