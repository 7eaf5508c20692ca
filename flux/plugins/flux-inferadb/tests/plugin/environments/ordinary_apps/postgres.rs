//! No database starts a new history in an archive that has one.

use std::fs;
use std::process::Command;

use test_support::{program, repository};

use super::pull_requests::failed_check;
use super::{SHOP, shop};
use crate::environments::user::User;

const FIRST: &str = "apps/qa/shop/postgres.yaml";
const RESTORED: &str = "apps/qa/shop/postgres-v2.yaml";

/// Returns the code block of the runbook that contains a text, for the environment `qa`.
fn block(text: &str) -> String {
    let page = fs::read_to_string(repository().join("docs/runbooks/postgres.md")).unwrap();
    let mut blocks = page.split("```").skip(1).step_by(2);
    let lines = blocks.find(|block| block.contains(text)).unwrap().lines();
    let lines = lines.skip(1).filter_map(|line| line.strip_prefix("   "));
    let lines = lines.map(|line| line.trim_start_matches("$ ").replace("production", "qa") + "\n");
    lines.collect()
}

/// Adds the fields of the runbook that start the Cluster in a file from a backup.
fn add_recovery(user: &User, file: &str) {
    let block = block("recoveryTarget");
    user.edit(file, "spec:\n", &block[block.find("spec:\n").unwrap()..]);
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_runbook_restores_beside_the_running_database() {
    let user = User::new();
    user.init_for_apps("production", "aws", "--components monitoring");
    user.succeeds(&format!("{SHOP} --postgres"));
    let running = user.objects("qa-fra1").get("Cluster", "postgres").clone();
    let mut copy = Command::new("sh");
    let script = format!(r#"kustomize() {{ "$0" "$@"; }}; {}"#, block(">postgres-v2"));
    copy.args(["-ec", &script]).arg(program("kustomize"));
    assert!(
        copy.current_dir(user.repo.path())
            .status()
            .unwrap()
            .success()
    );
    user.finds("Set `spec.serviceAccountName` to `postgres`");
    add_recovery(&user, RESTORED);
    let ran = user.validate_with("--releases never --skip-rule schema-missing");
    assert_eq!(ran.code, 0, "{ran:?}");

    let objects = user.objects("qa-fra1");
    assert_eq!(*objects.get("Cluster", "postgres"), running);
    let restored = &objects.get("Cluster", "postgres-v2")["spec"];
    let token = &running["spec"]["projectedVolumeTemplate"];
    assert!(token.is_object() && restored["projectedVolumeTemplate"] == *token);
    objects.get("ServiceAccount", "postgres");
    let backup = objects.get("ScheduledBackup", "postgres-v2");
    assert_eq!(backup["spec"]["cluster"]["name"], "postgres-v2");

    user.edit(RESTORED, "serverName: postgres }", "serverName: imported }");
    user.edit(RESTORED, "serverName: postgres-v2", "serverName: postgres");
    user.finds("the folder `postgres` also has the backups of the Cluster `postgres`");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_restore_or_a_major_upgrade_needs_a_new_folder() {
    let user = shop("--postgres");
    user.repo.commit();
    let assert_passes = || {
        user.repo.commit();
        user.succeeds("plan qa --offline --base HEAD^");
    };
    user.edit(FIRST, "postgresql:18.", "postgresql:18.1");
    assert_passes();
    user.edit(FIRST, "postgresql:18.", "postgresql:19.");
    let report = failed_check(&user);
    assert!(
        report.contains("major version needs a new serverName"),
        "{report}"
    );

    add_recovery(&user, FIRST);
    user.finds("also has the backups that this database is restored from");
    user.edit(FIRST, "serverName: postgres #", "serverName: postgres-v2 #");
    user.edit(FIRST, "postgresql:19.", "postgresql:20.");
    assert_passes();
    user.edit(FIRST, "09:30:00Z", "09:00:00Z");
    let report = failed_check(&user);
    assert!(
        report.contains("restore needs a new serverName"),
        "{report}"
    );
}
