//! What `upgrade` writes and refuses, and the time in which regions have different formats.

use std::fs;

use inferadb_environment::{Environment, Release};
use serde_json::{Value, json};
use test_support::repository;

use super::checkout::{Checkout, DEV, INFERADB, PRODUCTION};
use crate::repo::Ran;

const ROLES: &str = "environments/production.roles.yaml";
const RELEASE_FORMAT: &str = "flux/templates/format";

fn current_format() -> u64 {
    let text = fs::read_to_string(repository().join(RELEASE_FORMAT)).unwrap();
    text.trim().parse().unwrap()
}

#[track_caller]
fn assert_says(ran: &Ran, text: &str) {
    assert!(ran.err.contains(text), "expected {text}: {ran:?}");
}

#[track_caller]
fn assert_refuses(checkout: &Checkout, line: &str, text: &str) {
    let before = checkout.user.files();
    let ran = checkout.run(line);
    assert_says(&ran, text);
    assert_eq!(ran.code, 2);
    assert!(checkout.user.files() == before, "{line} changed files");
}

/// Changes the files as `failover` does.
fn fail_over(checkout: &Checkout, region: &str) {
    let root = checkout.user.repo.path();
    for file in Environment::with_active_region(root, "production", region).unwrap() {
        file.write(root).unwrap();
    }
}

/// Installs a release that looks like one of format 1 or 2, and returns its commit.
fn install_release_of(checkout: &Checkout, format: usize) -> String {
    let product = &checkout.user.product;
    product.git(&["rm", "--quiet", "--ignore-unmatch", RELEASE_FORMAT]);
    if format == 1 {
        product.write("flux/components/cluster/kustomization.yaml", "");
    }
    product.commit();
    checkout.install()
}

#[test]
fn an_upgrade_writes_the_old_defaults_and_names_the_other_steps() {
    let checkout = Checkout::of(1, PRODUCTION);
    let before = checkout.user.files();
    let ran = checkout.upgrade();
    assert_says(&ran, "`apps/production/shop/secret.yaml` reads the store");
    assert_says(&ran, "secrets set production shop VARIABLE");

    let values = checkout.values();
    assert_eq!(values["format"], current_format());
    let shop = &values["apps"]["shop"];
    assert_eq!(shop["substitute"], true);
    for key in ["cpu", "memory_gib", "storage_gib", "container_memory_gib"] {
        assert!(shop["quota"][key].as_u64() > Some(10_000), "{key}");
    }
    let after = checkout.user.files();
    let comments = |text: &str| -> Vec<String> {
        let lines = text.lines().filter(|line| line.starts_with('#'));
        lines.map(str::to_owned).collect()
    };
    let file = checkout.file();
    assert_eq!(comments(&after[&file]), comments(&before[&file]));

    // The plugin of the region's release still reads these files.
    for (path, text) in &before {
        if path.starts_with("flux/") || path.starts_with("environments/") && *path != file {
            let values = |text: &str| -> String {
                let lines = text.split_inclusive('\n');
                lines.filter(|line| !line.starts_with('#')).collect()
            };
            assert_eq!(values(&after[path]), values(text), "{path}");
        }
    }
    let environment = Environment::open(checkout.user.repo.path(), "production").unwrap();
    let steps = environment.steps(None);
    assert!(steps.contains(&inferadb_environment::Step::StoreSecrets));

    checkout.upgrade();
    assert_eq!(checkout.user.files(), after);
    checkout.deploy("nyc1");
    checkout.upgrade();
    for file in [
        "environments/production.applied/nyc1.yaml",
        "flux/clusters/prod-nyc1/cluster.yaml",
        ROLES,
    ] {
        assert_eq!(checkout.user.yaml(file)["format"], current_format());
    }
}

#[test]
fn an_upgrade_keeps_the_comments_in_the_release() {
    let checkout = Checkout::of(2, PRODUCTION);
    let file = checkout.file();
    let commit = checkout.values()["release"]["commit"].take();
    let line = format!("  commit: {}", commit.as_str().unwrap());
    let commented = format!("  # Staging runs it first.\n{line} # ask on-call");
    checkout.user.edit(&file, &line, &commented);
    checkout.upgrade();
    assert_eq!(checkout.values()["release"], checkout.user.release());
    let text = &checkout.user.files()[&file];
    for comment in ["# Staging runs it first.", "# ask on-call"] {
        assert!(text.contains(comment), "{text}");
    }
}

#[test]
fn going_back_is_refused_for_a_key_that_the_release_does_not_know() {
    let checkout = Checkout::of(1, PRODUCTION);
    checkout.upgrade();
    let line = format!("upgrade ENV --to {}", install_release_of(&checkout, 2));
    assert_refuses(&checkout, &line, "only reads format 2");
    let format = format!("format: {}", current_format());
    checkout.user.edit(&checkout.file(), &format, "format: 4");
    assert_refuses(&checkout, &line, "`apps.shop.quota.container_memory_gib`");
}

#[test]
fn an_upgrade_accepts_the_risks_that_the_environment_already_takes() {
    let checkout = Checkout::of(3, INFERADB);
    checkout.upgrade();
    let values = checkout.values();
    assert_eq!(
        values["accepted_risks"],
        json!(["pages-nobody", "shared-database"])
    );
    assert_eq!(values["accepted_bugs"].as_array().unwrap().len(), 2);
}

#[test]
fn only_upgrade_and_init_leave_format_1() {
    let checkout = Checkout::of(1, DEV);
    let file = checkout.file();
    let frozen = checkout.values()["release"]["commit"].take();
    let commit = checkout.install();
    checkout.user.edit(&file, frozen.as_str().unwrap(), &commit);
    assert_refuses(&checkout, "plan ENV --offline", "upgrade dev --to");

    checkout.user.init("dev --set apps.shop.substitute=false");
    let values = checkout.values();
    assert_eq!(values["regions"]["local"]["image_cache"], false);
    assert_eq!(values["apps"]["shop"]["substitute"], false);
    assert!(!checkout.exists("flux/clusters/dev-local/layers"));
}

#[test]
fn a_moved_key_moves_and_an_app_stays_in_each_region() {
    let checkout = Checkout::of(1, INFERADB);
    let old = "{ bucket: snapshots, key: a, expected_bucket_owner: \"123456789012\" }";
    let region = format!("  sfo1:\n    restore_from: {old}\n");
    checkout.user.edit(&checkout.file(), "  sfo1:\n", &region);
    assert_says(
        &checkout.upgrade(),
        "secrets rotate production tailscale-router",
    );
    let values = checkout.values();
    let owner = json!({ "expected_bucket_owner": "123456789012" });
    assert_eq!(
        values["regions"]["sfo1"]["restore_from"],
        json!({ "bucket": "snapshots", "key": "a", "aws": owner })
    );
    assert_eq!(values["apps"]["shop"]["regions"], json!(["nyc1", "sfo1"]));
    assert_eq!(values["apps"]["ledger"]["regions"], Value::Null);
}

#[test]
fn a_failover_works_before_and_between_the_applies() {
    for format in [1, 2] {
        let checkout = Checkout::of(format, INFERADB);
        let root = checkout.user.repo.path();
        let settings = |cluster: &str| -> Value {
            let folder = root.join("flux/clusters").join(cluster);
            let text = fs::read_to_string(inferadb_environment::role_settings_file(&folder));
            serde_saphyr::from_str::<Value>(&text.unwrap()).unwrap()["data"].take()
        };
        let before = checkout.user.files();
        fail_over(&checkout, "nyc1");
        assert!(checkout.user.files() == before, "format {format}");

        let standby = settings("prod-sfo1");
        fail_over(&checkout, "sfo1");
        let (active, other) = (settings("prod-sfo1"), settings("prod-nyc1"));
        assert_eq!(active["DATABASE_ROLE"], "active");
        assert_eq!(active["HELD_IMAGES"], standby["HELD_IMAGES"]);
        assert_eq!(other["DATABASE_ROLE"], "standby");
        assert_eq!(other["ACTIVE_REGION_DNS"], active["ACTIVE_REGION_DNS"]);
        assert_ne!(other["ACTIVE_REGION_DNS"], standby["ACTIVE_REGION_DNS"]);

        checkout.upgrade();
        checkout.deploy("nyc1");
        let deployed = Release::deployed_in(root, "production").unwrap();
        assert_eq!(json!(deployed), checkout.user.release());
        fail_over(&checkout, "nyc1");
        assert_eq!(settings("prod-nyc1")["DATABASE_ROLE"], "active");
        assert_eq!(settings("prod-sfo1"), standby);
        assert_eq!(checkout.user.yaml(ROLES)["format"], Value::Null);
        assert!(!checkout.user.init("production").contains("wrote"));
    }
}

#[test]
fn no_region_goes_back_to_a_release_whose_folder_follows_the_branch() {
    let checkout = Checkout::of(2, INFERADB);
    checkout.upgrade();
    for region in checkout.deployed_regions() {
        checkout.deploy(&region);
    }
    checkout.upgrade();
    let formats =
        || [checkout.values(), checkout.user.yaml(ROLES)].map(|mut file| file["format"].take());
    assert_eq!(formats(), [current_format(); 2]);

    for format in [2, 1] {
        let earlier = install_release_of(&checkout, format);
        for regions in ["ENV", "ENV sfo1"] {
            let back = format!("upgrade {regions} --to {earlier}");
            assert_refuses(&checkout, &back, &format!("only reads format {format}"));
        }
    }
}

#[test]
fn regions_leave_an_earlier_format_together() {
    for format in [1, 2] {
        let checkout = Checkout::of(format, INFERADB);
        let today = checkout.install();
        let frozen = checkout.values()["release"]["commit"].take();
        let earlier = install_release_of(&checkout, format);
        let file = checkout.file();
        checkout
            .user
            .edit(&file, frozen.as_str().unwrap(), &earlier);
        let one = format!("upgrade ENV sfo1 --to {today}");
        assert_refuses(
            &checkout,
            &one,
            &format!("can only leave format {format} together"),
        );
    }
}

#[test]
fn a_newer_format_is_refused_before_anything_is_written() {
    let checkout = Checkout::of(2, INFERADB);
    checkout.upgrade();
    checkout.push();
    let upgrade = format!("upgrade ENV --to {}", checkout.install());
    let failover = "failover ENV --to sfo1 --yes";
    for (file, lines) in [
        ("environments/production.yaml", [&upgrade, "init ENV"]),
        (
            "environments/production.applied/sfo1.yaml",
            [&upgrade, "init ENV"],
        ),
        (ROLES, [&upgrade, failover]),
        (
            "flux/clusters/prod-sfo1/cluster.yaml",
            ["status ENV", failover],
        ),
    ] {
        let mut values = checkout.user.yaml(file);
        values["format"] = json!(current_format() + 1);
        values["key_of_a_later_release"] = json!(true);
        checkout.user.repo.write(file, &values.to_string());
        for line in lines {
            assert_refuses(&checkout, line, "Install the release");
        }
        checkout.user.repo.git(&["checkout", "--quiet", "."]);
    }
}
