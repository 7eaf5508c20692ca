//! Stored names never change: those of objects, tags, annotations, files and their fields.
//!
//! The provider looks for an object by the names that it would give it. So a frozen name that
//! today's provider no longer writes is one that it no longer finds, unless a migration reads it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use acceptance_macros::acceptance;
use clouds::ProviderType;
use regex::Regex;
use serde_json::Value as Json;
use terraform_driver::Kind;
use test_support::folders::files_below;
use test_support::repository;
use test_support::stored::{Format, formats};

use super::deployment::{Deployment, selected_cloud};
use super::records::{Records, fields};
use super::reviewed::assert_names;

/// The fields of a cloud's objects by which the provider can find them.
const IDENTIFYING: [&str; 6] = [
    "annotations",
    "description",
    "labels",
    "metadata",
    "tag",
    "tags",
];

#[acceptance(every_cloud)]
async fn stay_on_each_cloud(kind: Kind) {
    assert_frozen_names(kind, selected_cloud()).await;
}

#[acceptance(docker)]
async fn stay_on_docker(kind: Kind) {
    assert_frozen_names(kind, ProviderType::Docker).await;
}

#[acceptance]
async fn stay_on_existing_machines(kind: Kind) {
    assert_frozen_names(kind, ProviderType::Metal).await;
}

/// Most tags belong to a feature or to a step that the frozen deployment does not have.
#[test]
fn the_keys_of_all_tags_stay() {
    let today = tag_keys(repository());
    for format in formats() {
        let frozen = fs::read_to_string(tag_keys_file(&format)).unwrap();
        assert_names(&format, frozen.lines().map(str::to_owned).collect(), &today);
    }
}

pub(super) fn tag_keys_file(format: &Format) -> PathBuf {
    format.folder.join("records/tag-keys.txt")
}

/// Returns the keys of the tags, labels and annotations that the provider of a checkout declares.
pub(super) fn tag_keys(checkout: &Path) -> BTreeSet<String> {
    let constant =
        Regex::new(r#"const \w+: &str =\s+"(inferadb(?:\.com/|-)[a-z/-]+(?:\.[a-z]+)?)";"#)
            .unwrap();
    let is_product = |file: &PathBuf| {
        let file = file.strip_prefix(checkout).unwrap();
        file.extension().is_some_and(|extension| extension == "rs")
            && !file.iter().any(|folder| folder == "tests")
    };
    let mut keys = BTreeSet::new();
    for file in ["libraries", "provider"]
        .into_iter()
        .flat_map(|folder| files_below(&checkout.join(folder)))
        .filter(is_product)
    {
        let source = fs::read_to_string(file).unwrap();
        keys.extend(
            constant
                .captures_iter(&source)
                .map(|found| found[1].to_owned()),
        );
    }
    assert!(keys.contains("inferadb.com/claim"), "{keys:?}");
    keys
}

async fn assert_frozen_names(kind: Kind, cloud: ProviderType) {
    let deployment = Deployment::start(kind, cloud, None).await;
    deployment.create().await;
    let today = names(&Records::of(&deployment).await);
    if cloud == ProviderType::Docker {
        // The engine outlives the test.
        deployment.unprotect().await;
        deployment.destroy().await;
    }
    for format in formats() {
        assert_names(&format, names(&Records::frozen(&format, cloud)), &today);
    }
}

/// Returns a line for each name, with `#` for whatever differs from run to run: IDs, digests,
/// addresses, times and versions.
fn names(records: &Records) -> BTreeSet<String> {
    let mut lines = Vec::new();
    for (key, object) in &records.objects {
        let kind = key.rsplit('/').nth(1).unwrap();
        let name = format!("{kind} {}", object["name"].as_str().unwrap_or_default());
        for field in IDENTIFYING {
            lines.extend(fields(&format!("{name}: {field}"), &object[field]));
        }
        lines.push(name);
    }
    for (key, content) in &records.files {
        let document: Json = serde_json::from_slice(content).unwrap_or_default();
        lines.extend(fields(&format!("file {key}:"), &document));
        lines.push(format!("file {key}"));
    }
    // Google Cloud adds a random fingerprint to each list of tags.
    lines.retain(|line| !line.contains(" fingerprint = "));
    // Only the first line marks a temporary config. Its keys are random.
    for line in &mut lines {
        if let Some(end) = line.find("\nversion: v1alpha1") {
            line.truncate(end);
        }
    }
    let varying =
        Regex::new("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{6,}|[0-9]+").unwrap();
    let without_varying = |line: &String| varying.replace_all(line, "#").into_owned();
    lines.iter().map(without_varying).collect()
}
