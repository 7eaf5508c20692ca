//! Today's provider finds and decodes the frozen records, on the clouds where they are documents.
//!
//! The records get a field that no release knows, and return to an empty cloud. AWS and Docker
//! have only plain tags, for which `names` is enough.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use clouds::ProviderType;
use regex::Regex;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::stored::formats;

use super::deployment::{Deployment, SNAPSHOTS};
use super::records::{Records, fields};
use super::state_files::{resources, set_attribute, thaw};
use crate::harness::assertions::cluster;

#[acceptance(digitalocean)]
async fn loses_nothing_on_digitalocean(kind: Kind) {
    assert_records_open(kind, ProviderType::DigitalOcean).await;
}

#[acceptance(gcp)]
async fn loses_nothing_on_google_cloud(kind: Kind) {
    assert_records_open(kind, ProviderType::Gcp).await;
}

#[acceptance]
async fn loses_nothing_on_existing_machines(kind: Kind) {
    assert_records_open(kind, ProviderType::Metal).await;
}

async fn assert_records_open(kind: Kind, cloud: ProviderType) {
    for format in formats() {
        eprintln!("The records of {}:", format.name);
        let deployment = Deployment::start(kind, cloud, None).await;
        let mut records = Records::frozen(&format, cloud);
        add_unknown_field(&mut records);
        records.restore(&deployment);
        thaw(&deployment.workspace, &format, cloud);

        assert_refresh_finds_everything(&deployment.workspace).await;
        assert_update_keeps_all_fields(&deployment, &records).await;
        if cloud == ProviderType::DigitalOcean {
            assert_snapshot_can_be_restored(&deployment.workspace, &records).await;
        }
    }
}

fn add_unknown_field(records: &mut Records) {
    let with_field = |text: &[u8]| {
        let mut document: serde_json::Map<String, Json> = serde_json::from_slice(text).ok()?;
        document.insert("added_later".to_owned(), json!({ "setting": 1 }));
        Some(json!(document).to_string())
    };
    for content in records.files.values_mut() {
        if let Some(extended) = with_field(content) {
            *content = extended.into();
        }
    }
    let annotations = records
        .objects
        .values_mut()
        .filter_map(|object| object.get_mut("annotations")?.as_object_mut());
    for annotation in annotations.flat_map(|annotations| annotations.values_mut()) {
        if let Some(extended) = with_field(annotation.as_str().unwrap().as_bytes()) {
            *annotation = extended.into();
        }
    }
}

/// Asserts that a refresh reads the values that the frozen state has.
async fn assert_refresh_finds_everything(workspace: &Workspace) {
    let before = attributes(workspace);
    let refresh = ["apply", "-json", "-refresh-only", "-auto-approve"];
    let refreshed = workspace.run(&refresh).await.unwrap().succeeds();
    let after = attributes(workspace);
    let (lost, new) = (&before - &after, &after - &before);
    let has_drift = new.iter().any(|line| line.contains(" drift = "));
    assert!(
        lost.is_empty() && !has_drift,
        "lost: {lost:#?}\nnew: {new:#?}\n{}",
        refreshed.report()
    );
    // Without a cluster's secrets, the refresh would not even ask its nodes.
    let is_cluster = |resource: &&Json| resource["type"] == "inferadb_cluster";
    let warnings = refreshed.warnings();
    let asked = warnings
        .iter()
        .filter(|warning| warning.summary.contains("do not respond"));
    let clusters = resources(workspace).iter().filter(is_cluster).count();
    assert_eq!(asked.count(), clusters, "{}", refreshed.report());
}

/// Returns the attributes in the state, without the sandbox's port.
fn attributes(workspace: &Workspace) -> BTreeSet<String> {
    let of_resource = |resource: &Json| {
        let address = format!("{}.{}", resource["type"], resource["name"]);
        fields(&address, &resource["instances"][0]["attributes"])
    };
    let port = Regex::new(r"127\.0\.0\.1:\d+").unwrap();
    let without_port = |line: String| port.replace(&line, "sandbox").into_owned();
    resources(workspace)
        .iter()
        .flat_map(of_resource)
        .map(without_port)
        .collect()
}

/// Turns `deletion_protection` off, which needs no node, and writes the anchors again.
async fn assert_update_keeps_all_fields(deployment: &Deployment, frozen: &Records) {
    // A reviewed step would wait for the nodes, which do not run. The provider leaves nodes alone
    // if the state says that they have patches which the configuration lacks.
    set_attribute(
        &deployment.workspace,
        "unstored_patches",
        &json!(["config_patches_wo"]),
    );
    deployment.unprotect().await;
    let lost = &documents(frozen) - &documents(&Records::of(deployment).await);
    let is_intended = |field: &String| field.contains("protect");
    assert!(
        !lost.is_empty() && lost.iter().all(is_intended),
        "{lost:#?}"
    );
}

/// Returns the fields of all documents. A migration may move one to another annotation.
fn documents(records: &Records) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for (key, content) in &records.files {
        lines.extend(fields(
            key,
            &serde_json::from_slice(content).unwrap_or_default(),
        ));
    }
    for (key, object) in &records.objects {
        let annotations = object["annotations"].as_object().into_iter().flatten();
        lines.extend(annotations.flat_map(|(_, annotation)| fields(key, annotation)));
    }
    lines
}

/// Plans a new cluster from the frozen snapshot, which reads its name and decrypts its secrets.
async fn assert_snapshot_can_be_restored(workspace: &Workspace, records: &Records) {
    let snapshot = records.files.keys().find(|key| key.ends_with(".snapshot"));
    let (_, key) = snapshot.unwrap().split_once('/').unwrap();
    let original = cluster(workspace).await;
    let (talos, kubernetes) = (&original["talos_version"], &original["kubernetes_version"]);
    let restored = format!(
        r#"
resource "inferadb_cluster" "restored" {{
  name               = "restored"
  region_id          = inferadb_region.nyc1.id
  talos_version      = {talos}
  kubernetes_version = {kubernetes}

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {{
    count        = 1
    machine_type = "medium"
  }}

  restore_from {{
    bucket = "{SNAPSHOTS}"
    key    = "{key}"
  }}
}}
"#
    );
    workspace.write("restored.tf", &restored).unwrap();
    let plan = [
        "plan",
        "-json",
        "-refresh=false",
        "-target=inferadb_cluster.restored",
    ];
    let planned = workspace.run(&plan).await.unwrap().succeeds();
    assert_eq!(planned.planned()["inferadb_cluster.restored"], "create");
    // The plan warns if it cannot read the versions in the snapshot's name.
    assert!(
        !planned.stdout.contains("Cannot check"),
        "{}",
        planned.report()
    );
}
