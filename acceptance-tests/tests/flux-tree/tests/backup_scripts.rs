//! The scripts that start and delete backups. `recordings` has the answers of FoundationDB 7.3.79.

use std::fs;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

const URL: &str =
    "blobstore://@s3.us-east-1.amazonaws.com/production-nyc1?bucket=b&region=us-east-1";

/// Programs that answer with the recordings that variables name, and write changes to a file.
const PROGRAMS: &str = r#"
timeout() { "${@:2}"; }
date() {
  case $* in
  +%s%3N) echo "${now:-1798380300000}" ;;
  *'30 days ago'*) echo 20270101-000000 ;;
  *) echo 20270131-000000 ;;
  esac
}
change() { echo "$*" | sed -E 's| -C cluster||; s|blobstore://[^/]*/production-nyc1-([^?]*)\?bucket=b&region=us-east-1|\1|' >>changes; }
fdbcli() {
  [ ! -e changes ] || keys=${later_keys:-$keys}
  cat "$recordings/keys-$keys.txt" "$recordings/commit.txt"
}
fdbdr() { cat "$recordings/dr-$replication.txt"; }
fdbbackup() {
  [ "$1" != "${failing:-}" ] || return 1
  case $1 in
  status) cat "$recordings/status-$backup_state.json" ;;
  list) for name in $backups; do sed "s/20261227-140313/$name/" "$recordings/list.txt"; done ;;
  describe) jq --arg url "$3" '.Restorable = ($url | test(env.broken // "^$") | not)' "$recordings/describe.json" ;;
  *) change "$@" ;;
  esac
}
perl() {
  [ "${failing:-}" != perl ] || return 1
  case $2 in
  note-key) change "${@:2}" ;;
  note-times) echo "${@:4}" >>timeline ;;
  *) jq --null-input '{obstacle: env.damage}' ;;
  esac
}
export -f timeout date change fdbcli fdbdr fdbbackup perl
"#;

/// Returns the changes that a script makes, and `failed` if it does.
fn run(folder: &TempDir, variables: &str, script: &str) -> Vec<String> {
    let output = Command::new("bash")
        .arg("-c")
        .arg(format!(
            "{PROGRAMS}\nrm -f changes\n{variables} bash \"$scripts\"/{script}"
        ))
        .current_dir(folder)
        .env("scripts", repository().join("flux/database/scripts"))
        .env(
            "recordings",
            repository().join("acceptance-tests/tests/flux-tree/tests/recordings"),
        )
        .env("FDB_BACKUP_URL", URL)
        .env("FDB_CLUSTER_FILE", "cluster")
        .env("MASTER_KEY_FINGERPRINT_FILE", "fingerprint")
        .env("SNAPSHOT_INTERVAL", "86400s")
        .output()
        .unwrap();
    let changes = fs::read_to_string(folder.path().join("changes")).unwrap_or_default();
    let failure = (!output.status.success()).then_some("failed");
    changes.lines().chain(failure).map(str::to_owned).collect()
}

fn expire(variables: &str) -> Vec<String> {
    run(
        &TempDir::new().unwrap(),
        variables,
        "backup-expiry.sh --days=30",
    )
}

#[test]
#[ignore = "needs jq"]
fn only_a_database_that_serves_starts_a_backup() {
    let start =
        "start --destcontainer 20270131-000000 --snapshot-interval 86400 --no-stop-when-done";
    for (variables, expected) in [
        ("backup_state=aborted keys=unlocked", vec![start]),
        ("backup_state=aborted keys=locked", vec![]),
        ("backup_state=aborted keys=operation", vec![]),
        (
            "backup_state=aborted keys=unlocked later_keys=operation",
            vec![start, "abort"],
        ),
        ("backup_state=submitted keys=unlocked", vec![]),
        ("backup_state=running keys=unlocked", vec![]),
        ("backup_state=running keys=locked replication=none", vec![]),
        (
            "backup_state=running keys=locked replication=complete",
            vec!["abort"],
        ),
        ("backup_state=running keys=operation", vec![]),
        (
            "backup_state=running keys=unlocked SNAPSHOT_INTERVAL=60s",
            vec!["modify --snapshot-interval 60"],
        ),
        ("failing=status keys=unlocked", vec!["failed"]),
        ("backup_state=aborted keys=unreadable", vec!["failed"]),
    ] {
        let changes = run(&TempDir::new().unwrap(), variables, "backup.sh .");
        assert_eq!(changes, expected, "{variables}");
    }
}

#[test]
#[ignore = "needs jq"]
fn a_backup_records_its_timeline_and_each_master_key() {
    let folder = TempDir::new().unwrap();
    let note = "note-key 20261227-140313";
    for (fingerprint, variables, expected) in [
        ("aa", "failing=perl", vec!["failed"]),
        ("aa", "", vec![note]),
        ("aa", "", vec![]),
        ("bb", "now=1798380400000", vec![note]),
        (
            "bb",
            "backup_state=submitted",
            vec!["note-key 20261227-140543"],
        ),
    ] {
        fs::write(folder.path().join("fingerprint"), fingerprint).unwrap();
        let variables = format!("backup_state=running keys=unlocked {variables}");
        assert_eq!(
            run(&folder, &variables, "backup.sh ."),
            expected,
            "{variables}"
        );
    }
    // The point that could not be written is written again, and a jump has both its sides.
    let [first, second] =
        ["1798380300000", "1798380400000"].map(|it| format!("{it}-31536272395650"));
    assert_eq!(
        fs::read_to_string(folder.path().join("timeline")).unwrap(),
        format!("{first}\n{first} {second}\n{first}\n")
    );
}

#[test]
#[ignore = "needs jq"]
fn the_expiry_keeps_the_whole_retention() {
    let backups = "backups='20260101-000000-saved 20260201-000000-recovered 20261101-000000 \
                   20261201-000000 20261215-000000-recovered 20270115-000000'";
    assert_eq!(
        expire(backups),
        [
            "expire --destcontainer 20261201-000000 --delete-before-days 30",
            "delete --destcontainer 20261101-000000",
            "delete --destcontainer 20260201-000000-recovered",
        ]
    );
    assert_eq!(
        expire(&format!("{backups} broken=20261201")),
        [
            "expire --destcontainer 20261101-000000 --delete-before-days 30",
            "delete --destcontainer 20260201-000000-recovered",
        ]
    );
    assert_eq!(expire("backups='20270110-000000 20270115-000000'"), [""; 0]);
}

#[test]
#[ignore = "needs jq"]
fn the_expiry_fails_and_deletes_nothing_without_a_good_backup() {
    for variables in [
        "backups=",
        "backups=20260101-000000-saved",
        "broken=.",
        "damage=hidden",
        "failing=list",
        "failing=list DATABASE_ROLE=standby",
        "failing=describe",
        "failing=perl",
        "failing=expire",
    ] {
        let changes = expire(&format!(
            "backups='20261101-000000 20261201-000000' {variables}"
        ));
        assert_eq!(changes, ["failed"], "{variables}");
    }
    assert_eq!(expire("backups= DATABASE_ROLE=standby"), [""; 0]);
}
