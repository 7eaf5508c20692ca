//! The directory or bucket with the inventory.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use serde_json::{Value as Json, json};
use talos::client::{Client, Identity};
use talos::secrets::SecretsBundle;
use terraform_driver::Kind;

use super::lab::{BUCKET, Lab, reset, suggested_adoption};
use crate::harness::imports::import_finished;
use crate::harness::kubernetes::node_names;
use crate::harness::leaks;
use crate::harness::signals::Signal;

const REBUILD: &str = "INFERADB_REBUILD_INVENTORY";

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

#[acceptance]
async fn an_inventory_of_a_newer_release_loses_nothing(kind: Kind) {
    const VERSION: &str = "inferadb.com/version";
    let mut lab = Lab::with_cluster(kind, 1, 0).await;
    let folder = lab.inventory().join("clusters/test/lab");
    let path = folder.join("demo.json");
    let read = || -> Json { serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap() };
    let mut entry = read();
    entry["added"] = json!(1);
    entry["anchor"]["added"] = json!(2);
    std::fs::write(&path, entry.to_string()).unwrap();
    // Another cluster of the inventory is on the newer release, and must not block this one.
    entry["anchor"]["name"] = json!("other");
    entry["anchor"]["tags"] = json!({ VERSION: "2" });
    std::fs::write(folder.join("other.json"), entry.to_string()).unwrap();

    lab.cluster.extra = "deletion_protection = true".to_owned();
    lab.apply().await.succeeds();
    let mut entry = read();
    let tags = &entry["anchor"]["tags"];
    assert_eq!(tags["inferadb.com/deletion-protection"], "true");
    assert_eq!(tags[VERSION], "1");
    assert_eq!([&entry["added"], &entry["anchor"]["added"]], [1, 2]);

    entry["anchor"]["tags"][VERSION] = json!("2");
    std::fs::write(&path, entry.to_string()).unwrap();
    lab.cluster.extra.clear();
    lab.apply().await.fails().says(&["needs a newer release"]);
    assert_eq!(read(), entry);
}

#[acceptance(slow)]
async fn rebuilds_lost_inventory_from_the_state(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.cluster.extra = "secrets_in_state = true".to_owned();
    lab.apply().await.succeeds();
    lab.nodes().take_erasures();
    let owner = async |lab: &Lab| {
        let region = lab.workspace.attributes("inferadb_region.nyc1").await;
        region.unwrap()["ownership_id"].clone()
    };
    let first_owner = owner(&lab).await;
    let former = lab.workspace.path().join("former");
    std::fs::rename(lab.inventory(), &former).unwrap();
    std::fs::create_dir(lab.inventory()).unwrap();
    let before = lab.world.ledger().newest();
    lab.apply().await.fails().says(&["is missing", REBUILD]);
    let destroy = ["destroy", "-json", "-auto-approve", "-refresh=false"];
    let refused = lab.workspace.run(&destroy).await.unwrap().fails();
    refused.says(&["Only the state has the secrets"]);
    lab.workspace.set(REBUILD, "true");
    lab.plan()
        .await
        .has_changes()
        .warns(&["inventory of cluster `demo` is missing"]);
    assert_eq!(
        files(&lab.inventory()),
        [""; 0],
        "only an apply on request writes"
    );
    lab.workspace.unset(REBUILD);
    lab.workspace.apply_plan().await.unwrap().succeeds();
    lab.world.assert_unchanged_since(before);
    lab.plan().await.is_empty_plan();
    // The command has only the inventory.
    assert_eq!(node_names(&lab.workspace).await.len(), 2);
    assert_eq!(owner(&lab).await, first_owner);

    let variable = "INFERADB_METAL_INVENTORY";
    lab.workspace.set(variable, former.to_str().unwrap());
    lab.apply().await.fails().says(&["is outdated"]);
    lab.workspace
        .set(variable, lab.inventory().to_str().unwrap());

    lab.cluster.metal = "wipe_on_destroy = true".to_owned();
    lab.apply().await.succeeds();
    lab.workspace.destroy().await.unwrap().succeeds().warns(&[
        "will be erased",
        "SYSTEM1",
        "SYSTEM2",
    ]);
    assert_eq!(lab.nodes().take_erasures(), reset(&[1, 2]));
    assert_eq!(files(&lab.inventory()), [""; 0]);
}

#[acceptance(slow)]
async fn a_bucket_has_no_unencrypted_key(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.use_bucket();
    lab.list(1, 0).await;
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
    let secrets = SecretsBundle::from_machine_config(config.as_bytes()).unwrap();
    let objects = lab.world.digitalocean().objects(BUCKET).unwrap();
    assert_eq!(objects.len(), 3, "{:?}", objects.keys());
    for (key, content) in objects {
        assert!(
            !secrets.appears_in(&String::from_utf8_lossy(&content)),
            "{key}"
        );
    }
}

#[acceptance(slow)]
async fn errors_of_a_bucket_name_no_other_service(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.use_bucket();
    lab.list(1, 0).await;
    let refusal = Fault::Refuse {
        code: "InvalidAccessKeyId".to_owned(),
        message: "unknown key".to_owned(),
    };
    let write = Matcher::cloud("spaces", "PutObject");
    lab.world
        .ledger()
        .inject(write, Injection::Fault(refusal), None);
    let report = lab.apply().await.fails().says(&["s3:PutObject"]).report();
    assert!(!report.to_lowercase().contains("spaces"), "{report}");
}

#[acceptance(slow)]
async fn another_state_takes_a_finished_cluster_only_with_its_ownership_id(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 1).await;
    let forget = async |lab: &Lab| {
        let arguments = ["state", "rm", "inferadb_cluster.demo"];
        lab.workspace.run(&arguments).await.unwrap().succeeds();
    };
    let before = lab.world.ledger().newest();
    forget(&lab).await;
    let adoption = suggested_adoption(&lab.plan().await.fails());
    lab.cluster.metal = adoption.replace("ownership_id", "# ownership_id");
    lab.plan().await.fails().says(&["already exists"]);

    // It is in service, so it gets no change that a resumed creation would make without a drain.
    lab.cluster.metal = adoption;
    lab.cluster.extra =
        "config_patches = [\"machine: {sysctls: {vm.swappiness: '1'}}\"]".to_owned();
    lab.plan().await.fails().says(&["machine.sysctls"]);
    lab.cluster.extra = String::new();
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();

    // The block works once, and also after the loss of the whole state.
    forget(&lab).await;
    lab.plan().await.fails().says(&["already exists"]);
    std::fs::remove_file(lab.workspace.path().join("terraform.tfstate")).unwrap();
    lab.cluster.metal = suggested_adoption(&lab.plan().await.fails());
    import_finished(&lab.workspace, &lab.apply().await.fails()).await;
    lab.apply().await.succeeds();
    lab.world.assert_unchanged_since(before);
}

#[acceptance(slow)]
async fn the_inventory_of_a_destroyed_cluster_is_not_taken_for_lost(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.use_bucket();
    lab.list(1, 0).await;
    lab.cluster.metal = "wipe_on_destroy = true".to_owned();
    lab.apply().await.succeeds();
    let destroy = ["destroy", "-json", "-auto-approve"];
    // The first deletion is that of the secrets.
    let at = Matcher::cloud("spaces", "DeleteObjects").after(1);
    lab.world
        .signal_at(&lab.workspace, &destroy, Signal::KillProvider, at)
        .await;
    let objects = || lab.world.digitalocean().objects(BUCKET).unwrap();
    assert!(objects().keys().eq(["regions/test/lab.json"]));
    lab.workspace.destroy().await.unwrap().succeeds();
    assert!(objects().is_empty());
}

#[acceptance]
async fn the_secrets_are_encrypted_and_outlive_a_destroy(kind: Kind) {
    let mut lab = Lab::with_cluster(kind, 1, 0).await;
    let assert_has_no_key = |lab: &Lab| {
        let state = "../terraform.tfstate".to_owned();
        for name in files(&lab.inventory()).into_iter().chain([state]) {
            let content = std::fs::read(lab.inventory().join(&name)).unwrap();
            leaks::assert_free_of(&name, &content, &[leaks::PRIVATE_KEY]);
        }
    };
    assert_has_no_key(&lab);

    // The first release wrote plain text if the user had no key.
    let plain = lab.export_secrets().await + "    caGeneration: \"0\"\n";
    std::fs::write(lab.inventory().join("secrets/test/lab/demo.yaml"), plain).unwrap();
    lab.apply().await.succeeds();
    assert_has_no_key(&lab);

    let destroyed = lab.workspace.destroy().await.unwrap().succeeds();
    let [kept] = &files(&lab.inventory())[..] else {
        panic!("{:?}", files(&lab.inventory()));
    };
    assert!(kept.starts_with("kept-secrets/test/lab/demo/"), "{kept}");
    assert_has_no_key(&lab);

    lab.cluster.metal = suggested_adoption(&destroyed);
    lab.apply().await.succeeds();
    lab.plan().await.is_empty_plan();
    assert_eq!(node_names(&lab.workspace).await.len(), 1);
    assert_eq!(lab.nodes().take_erasures(), [""; 0]);
}

#[acceptance(slow)]
async fn an_export_gives_access_after_a_destroy(kind: Kind) {
    let lab = Lab::with_cluster(kind, 1, 1).await;
    let export = ["export", "test/metal/local/lab/demo", "--output", "saved"];
    lab.command(&export).await.succeeds();
    let refused = lab.command(&export).await;
    assert_eq!(refused.code, Some(1), "it overwrites nothing");
    lab.workspace.destroy().await.unwrap().succeeds();

    let folder = lab.workspace.path().join("saved");
    assert_eq!(
        folder.metadata().unwrap().permissions().mode() & 0o777,
        0o700
    );
    let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap();
    assert_eq!(read("general-0.yaml"), lab.nodes().config("m2").unwrap());
    assert!(read("images.txt").contains("general-0: schematic "));
    let expiry = talos::credentials::expiry(&read("talosconfig")).unwrap();
    assert!(expiry > time::OffsetDateTime::now_utc() + time::Duration::days(364));
    let (secrets, _) = SecretsBundle::from_file(read("secrets.yaml").as_bytes()).unwrap();
    let identity = Identity::talos_admin(&secrets, time::Duration::HOUR).unwrap();
    let node = Client::new(&lab.address(1).to_string(), &identity).unwrap();
    node.version().await.unwrap();
}
