//! The directory or bucket with the records.

use std::path::Path;

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::lab::{BUCKET, Lab, reset};
use crate::harness::kubernetes::node_names;

/// Returns the paths of all files below a folder.
pub(super) fn files(folder: &Path) -> Vec<String> {
    let of_entry = |entry: std::io::Result<std::fs::DirEntry>| {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() {
            files(&entry.path())
                .iter()
                .map(|file| format!("{name}/{file}"))
                .collect()
        } else {
            vec![name]
        }
    };
    std::fs::read_dir(folder)
        .unwrap()
        .flat_map(of_entry)
        .collect()
}

#[acceptance(slow)]
async fn rebuilds_lost_records_from_the_state(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 1).await;
    std::fs::remove_dir_all(lab.records()).unwrap();
    std::fs::create_dir(lab.records()).unwrap();
    let before = lab.world.ledger().newest();
    lab.plan()
        .await
        .has_changes()
        .warns(&["records of cluster `demo` are missing"]);
    assert_eq!(files(&lab.records()), [""; 0], "a plan writes nothing");
    lab.workspace.apply_plan().await.unwrap().succeeds();
    lab.world.assert_unchanged_since(before);
    lab.plan().await.is_empty_plan();
    // The command has only the records.
    assert_eq!(node_names(&lab.workspace).await.len(), 2);

    lab.cluster.metal = "wipe_on_destroy = true".to_owned();
    lab.apply().await.succeeds();
    lab.workspace.destroy().await.unwrap().succeeds().warns(&[
        "will be erased",
        "SYSTEM1",
        "SYSTEM2",
    ]);
    assert_eq!(lab.nodes().take_erasures(), reset(&[1, 2]));
    assert_eq!(files(&lab.records()), [""; 0]);
}

#[acceptance(slow)]
async fn a_bucket_has_no_unencrypted_key(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.use_bucket();
    lab.list(1, 0).await;
    lab.cluster.extra = "secrets_in_state = false".to_owned();
    let (name, key) = lab
        .world
        .env()
        .into_iter()
        .find(|(name, _)| name == "INFERADB_ENCRYPTION_KEY")
        .unwrap();
    lab.workspace.unset(&name);
    lab.apply().await.fails().says(&[&name]);
    assert_eq!(lab.nodes().configs(), [""; 0]);
    lab.workspace.set(&name, key);
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();

    let config = lab.nodes().config("m1").unwrap();
    let secrets = talos::secrets::SecretsBundle::from_machine_config(config.as_bytes()).unwrap();
    let objects = lab.world.digitalocean().objects(BUCKET).unwrap();
    assert_eq!(objects.len(), 3, "{:?}", objects.keys());
    for (key, content) in objects {
        assert!(
            !secrets.appears_in(&String::from_utf8_lossy(&content)),
            "{key}"
        );
    }
}
