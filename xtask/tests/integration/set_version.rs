//! `cargo xtask set-version`, on a copy of the repository.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value as Json;

use crate::checkout::{Change, Checkout, read};
use crate::pins::pins;
use crate::task::{fails, succeeds, xtask};

const CONTROLLER: &str = "aws_cloud_controller_manager";

fn command(checkout: &Checkout, component: &str, version: &str) -> Command {
    xtask(checkout.path(), &["set-version", component, version])
}

fn set(checkout: &mut Checkout, component: &str, version: &str) -> Vec<Change> {
    let printed = succeeds(&mut command(checkout, component, version));
    let changes = checkout.changes();
    for Change { file, line, .. } in &changes {
        assert!(
            printed.contains(&format!("{file}:{line}: ")),
            "{file}:{line} is missing in:\n{printed}"
        );
    }
    changes
}

fn versions(checkout: &Checkout) -> Json {
    serde_saphyr::from_str(checkout.text("versions.yaml")).unwrap()
}

/// Sets a version that another component has too, and then the next one. Returns the new lines of
/// the second change, with the end of their file's path.
fn update(component: &str, old: &str, new: &str) -> Vec<String> {
    let mut checkout = Checkout::new();
    set(&mut checkout, component, old);
    let describe = |change: Change| {
        let start = change
            .file
            .rmatch_indices('/')
            .nth(1)
            .map_or(0, |(index, _)| index + 1);
        format!(
            "{} {}",
            &change.file[start..],
            change.new.split('#').next().unwrap().trim()
        )
    };
    set(&mut checkout, component, new)
        .into_iter()
        .map(describe)
        .collect()
}

#[test]
fn the_autoscaler_leaves_the_cloud_controller_manager_alone() {
    assert_eq!(
        update("cluster_autoscaler", "v1.36.1", "v1.36.2"),
        [
            "cluster-autoscaler/helmrelease.yaml tag: v1.36.2",
            "versions.yaml preferred: v1.36.2"
        ]
    );
}

#[test]
fn busybox_leaves_the_cloud_controller_manager_alone() {
    assert_eq!(
        update("busybox", "1.37.0", "1.38.0"),
        [
            "local-path-provisioner/helmrelease.yaml tag: 1.38.0",
            "versions.yaml preferred: 1.38.0"
        ]
    );
}

#[test]
fn the_cloud_controller_manager_changes_for_one_kubernetes_version_and_leaves_flux_alone() {
    let changes = update(CONTROLLER, "v1.37.0", "v1.37.1");
    assert!(
        changes[0].ends_with("/controller.rs (37, \"v1.37.1\"),"),
        "{changes:?}"
    );
    assert_eq!(changes[1..], ["versions.yaml \"1.37\": v1.37.1"]);
}

#[test]
fn the_registry_leaves_cosign_alone() {
    assert_eq!(
        update("registry", "3.1.2", "3.1.3"),
        [
            "docker/images.rs pub const REGISTRY: &str = \"docker.io/library/registry:3.1.3\";",
            "versions.yaml preferred: 3.1.3"
        ]
    );
}

#[test]
fn external_secrets_leaves_python_packages_alone() {
    assert_eq!(
        update("external_secrets", "2.9.0", "2.10.0"),
        [
            "external-secrets/helmrelease.yaml version: 2.10.0",
            "versions.yaml preferred: 2.10.0"
        ]
    );
}

/// Returns the key and the value of every version in `versions.yaml`, with its component.
fn all_versions(versions: &Json) -> Vec<(&str, String, &str)> {
    let mut all = Vec::new();
    for (component, entry) in versions.as_object().unwrap() {
        let keys: Vec<String> = match entry["by_kubernetes"].as_object() {
            Some(minors) => minors
                .keys()
                .map(|minor| format!("/{component}/by_kubernetes/{minor}"))
                .collect(),
            None => vec![format!("/{component}/preferred")],
        };
        all.extend(keys.into_iter().map(|key| {
            (
                component.as_str(),
                key.clone(),
                versions.pointer(&key).unwrap().as_str().unwrap(),
            )
        }));
    }
    all
}

/// Each component gets a version that no other has. If a place belonged to two, the second would
/// not find its old version there.
#[test]
#[ignore = "exhaustive"]
fn each_component_changes_its_own_places_and_together_they_change_all_pins() {
    let mut checkout = Checkout::new();
    let before = versions(&checkout);
    let mut expected = before.clone();
    let mut changed = BTreeSet::new();
    for (patch, (component, key, spelled)) in (700..).zip(all_versions(&before)) {
        let old = spelled.trim_start_matches('v');
        let new = format!(
            "{}.{patch}",
            old.split('.').take(2).collect::<Vec<_>>().join(".")
        );
        let changes = set(&mut checkout, component, &new);
        for change in &changes {
            assert_eq!(
                change.new,
                change.old.replace(old, &new),
                "{component}: {change:?}"
            );
            assert!(
                !change.file.contains("/tests/")
                    && !change.file.starts_with("acceptance-tests/tools/"),
                "{component}: {change:?}"
            );
            changed.insert((change.file.clone(), change.line));
        }
        assert_eq!(
            changes
                .iter()
                .filter(|change| change.file == "versions.yaml")
                .count(),
            1,
            "{component}: {changes:?}"
        );
        *expected.pointer_mut(&key).unwrap() = spelled.replace(old, &new).into();
    }
    assert_eq!(versions(&checkout), expected);
    let missed: Vec<_> = pins()
        .into_iter()
        .filter(|pin| !changed.contains(&(pin.file.clone(), pin.line)))
        .collect();
    assert!(
        missed.is_empty(),
        "add these to versions.yaml and xtask/src/versions/components.rs: {missed:#?}"
    );
}

#[test]
fn talos_changes_in_examples_environments_and_modules_but_not_in_upgrade_guides() {
    let changes = set(&mut Checkout::new(), "talos", "1.14.77");
    let files: BTreeSet<&str> = changes.iter().map(|change| change.file.as_str()).collect();
    for file in [
        "examples/quickstart/main.tf",
        "terraform/talos/talconfig.yaml",
        "environments/production.yaml",
        "flux/plugins/environment/profiles/production.yaml",
        "terraform/modules/talos-cluster/variables.tf",
    ] {
        assert!(files.contains(file), "{file} is not in {files:?}");
    }
    assert!(!files.contains("docs/guides/upgrades.md"));
    assert!(
        changes.iter().all(|change| change.new.contains("v1.14.77")),
        "{changes:?}"
    );
}

#[test]
fn repairs_a_place_that_disagrees_and_prints_the_next_steps() {
    let mut checkout = Checkout::new();
    set(&mut checkout, "cilium", "v1.20.77");
    checkout.write("versions.yaml", read("versions.yaml"));
    let preferred = versions(&checkout)["cilium"]["preferred"]
        .as_str()
        .unwrap()
        .to_owned();
    let printed = succeeds(
        command(&checkout, "cilium", &preferred).current_dir(checkout.path().join("flux")),
    );
    assert!(
        printed.contains(&format!("get github.com/cilium/cilium@{preferred}`")),
        "{printed}"
    );
    let changes = checkout.changes();
    assert!(
        matches!(&changes[..], [change] if change.new.trim() == format!("tag: {}", &preferred[1..])),
        "{changes:?}"
    );
}

#[test]
fn refuses_invalid_arguments_and_changes_nothing() {
    let mut checkout = Checkout::new();
    for (component, version, message) in [
        (
            "cert-manager",
            "v1.21.4",
            "Unknown component `cert-manager`",
        ),
        ("preferred", "1.2.3", "cert_manager"),
        ("talos", "v1.14", "is not a version"),
        ("talos", "latest", "is not a version"),
        ("talos", "vv1.14.2", "is not a version"),
        ("talos", "1.014.2", "is not a version"),
        ("talos", "1.14.2\nkey: value", "is not a version"),
        ("valkey", "9.0.2+build", "is not a version"),
        (CONTROLLER, "v1.99.0", "by_kubernetes/1.99"),
        ("foundationdb", "99.0.1", "fdb-upgrade.md"),
    ] {
        fails(&mut command(&checkout, component, version), message);
    }
    let preferred = versions(&checkout)["foundationdb"]["preferred"]
        .as_str()
        .unwrap()
        .to_owned();
    checkout.write(
        "versions.yaml",
        read("versions.yaml").replace("\nfoundationdb:\n", "\nfoundationdb:\n  upgrade: 99.0.1\n"),
    );
    fails(
        &mut command(&checkout, "foundationdb", &preferred),
        "is being upgraded",
    );
    assert!(checkout.changes().is_empty());
}

#[test]
fn changes_nothing_if_one_place_cannot_be_edited() {
    let mut checkout = Checkout::new();
    for (text, message) in [
        (
            "clusterName: demo\n",
            "Cannot find the key `talosVersion` in terraform/talos/talconfig.yaml",
        ),
        ("talosVersion: latest\n", "`talosVersion` is `latest`"),
        (
            "talosVersion: [\n",
            "Cannot edit terraform/talos/talconfig.yaml",
        ),
    ] {
        checkout.write("terraform/talos/talconfig.yaml", text.to_owned());
        fails(&mut command(&checkout, "talos", "v1.14.77"), message);
    }
    checkout.write(
        "flux/new.yaml",
        "image: docker.io/valkey/valkey:9.0.0@sha256:0123\n".to_owned(),
    );
    fails(&mut command(&checkout, "valkey", "9.0.77"), "has a digest");
    assert!(checkout.changes().is_empty());
}
