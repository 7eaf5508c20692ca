//! What starts and deletes backups.

use std::sync::{Arc, Mutex};

use anyhow::ensure;
use test_server::Response;

use super::played::{Pod, Program};
use super::s3::BackupPod;
use crate::backup::expiry::expire;
use crate::backup::keeper::Keeper;

const ABORTED: &str = include_str!("recordings/status-aborted.json");
const RUNNING: &str = include_str!("recordings/status-running.json");
const SUBMITTED: &str = include_str!("recordings/status-submitted.json");
const NO_DR: &str = include_str!("recordings/dr-none.txt");
const DR: &str = include_str!("recordings/dr-complete.txt");

/// Returns the commands that have changed something, with the time of a backup for its URL.
fn changes(pod: &Pod) -> Vec<String> {
    let commands = std::mem::take(&mut pod.machine.state().commands).into_iter();
    let only_reads =
        |it: &String| ["status", "list", "describe"].contains(&it.split(' ').nth(1).unwrap());
    let short = |word: &str| match word.split_once("/nyc1-") {
        Some((_, rest)) => rest.split('?').next().unwrap().to_owned(),
        None => word.to_owned(),
    };
    let changes = commands
        .filter(|it| !only_reads(it))
        .map(|it| it.replace(" -C nyc1", ""));
    changes
        .map(|it| {
            it.split(' ')
                .skip(1)
                .map(short)
                .collect::<Vec<_>>()
                .join(" ")
        })
        .collect()
}

/// Returns a pod, and the keys that it has written. The bucket refuses those while they are `None`.
fn keeper_pod() -> (BackupPod, Arc<Mutex<Option<Vec<String>>>>) {
    let written = Arc::new(Mutex::new(Some(Vec::new())));
    let keys = Arc::clone(&written);
    let pod = BackupPod::new(test_server::serve(move |request| {
        match &mut *keys.lock().unwrap() {
            Some(keys) => {
                keys.extend(
                    request
                        .path
                        .strip_prefix("/main/data/production-nyc1-")
                        .map(str::to_owned),
                );
                Response::empty(200)
            }
            None => Response::empty(403),
        }
    }));
    pod.pod.machine.set("SNAPSHOT_INTERVAL", "86400s");
    pod.pod.store("nyc1").add("stamp=A.0.nyc1");
    (pod, written)
}

fn answer(pod: &Pod, backup: &'static str, replication: &'static str) {
    pod.machine.play(move |command| {
        let is_dr = command.starts_with("fdbdr");
        Program::Prints(if is_dr { replication } else { backup }.to_owned())
    });
}

#[tokio::test]
async fn only_a_database_that_serves_starts_a_backup() {
    let start =
        "start --destcontainer 20270131-000000 --snapshot-interval 86400 --no-stop-when-done";
    for (backup, keys, replication, expected) in [
        (ABORTED, "", NO_DR, Some(vec![start])),
        (ABORTED, "lock=1", NO_DR, Some(vec![])),
        (ABORTED, "operation=drill", NO_DR, Some(vec![])),
        (SUBMITTED, "", NO_DR, Some(vec![])),
        (RUNNING, "", DR, Some(vec![])),
        (RUNNING, "lock=1", NO_DR, Some(vec![])),
        (RUNNING, "lock=1", DR, Some(vec!["abort"])),
        (RUNNING, "operation=eyJ9", NO_DR, Some(vec![])),
        (RUNNING, "lock=1", "unknown", None),
        ("{}", "", NO_DR, None),
    ] {
        let (BackupPod { pod, .. }, _) = &keeper_pod();
        pod.store("nyc1").add(keys);
        answer(pod, backup, replication);
        let result = Keeper::new(pod.database("nyc1")).unwrap().round().await;
        assert_eq!(result.is_ok(), expected.is_some(), "{keys}: {result:?}");
        assert_eq!(changes(pod), expected.unwrap_or_default(), "{keys}");
    }

    let (BackupPod { pod, .. }, _) = &keeper_pod();
    pod.machine.set("SNAPSHOT_INTERVAL", "60s");
    let mut keeper = Keeper::new(pod.database("nyc1")).unwrap();
    answer(pod, RUNNING, NO_DR);
    keeper.round().await.unwrap();
    assert_eq!(changes(pod), ["modify --snapshot-interval 60"]);

    // A restore begins while the backup starts.
    answer(pod, ABORTED, NO_DR);
    let mut later = ["", "", "", "operation=eyJ9", ""].into_iter();
    pod.store("nyc1").before_transaction = Some(Box::new(move |it| it.add(later.next().unwrap())));
    keeper.round().await.unwrap();
    assert_eq!(changes(pod)[1..], ["abort"]);
}

#[tokio::test]
async fn two_agents_start_one_backup() {
    let (BackupPod { pod, .. }, _) = &keeper_pod();
    let mut keeper = Keeper::new(pod.database("nyc1")).unwrap();
    let now = pod.context.host.now().as_secs();

    // The other agent takes its turn between this agent's read and its commit.
    answer(pod, ABORTED, NO_DR);
    let mut turns = [
        String::new(),
        String::new(),
        format!("backup-start={}", now - 1),
    ]
    .into_iter();
    pod.store("nyc1").before_transaction = Some(Box::new(move |store| {
        store.meanwhile = turns.next().unwrap_or_default();
    }));
    keeper.round().await.unwrap();
    assert_eq!(changes(pod), [""; 0]);

    // The other agent has ended its turn since this agent read the status.
    pod.store("nyc1").add("backup-start=");
    let statuses = Mutex::new([ABORTED, RUNNING].into_iter());
    pod.machine
        .play(move |_| Program::Prints(statuses.lock().unwrap().next().unwrap().to_owned()));
    keeper.round().await.unwrap();
    assert_eq!(changes(pod), [""; 0]);

    // The other agent has died in its turn.
    answer(pod, ABORTED, NO_DR);
    pod.store("nyc1")
        .add(&format!("backup-start={}", now - 120));
    keeper.round().await.unwrap();
    assert_eq!(changes(pod).len(), 1);
    assert_eq!(pod.store("nyc1").get("backup-start"), None);
}

#[tokio::test]
async fn a_backup_records_its_timeline_and_each_master_key() {
    let (backups, written) = keeper_pod();
    let pod = &backups.pod;
    let mut keeper = Keeper::new(pod.database("nyc1")).unwrap();
    answer(pod, RUNNING, NO_DR);
    let bucket = written.lock().unwrap().take();
    keeper.round().await.unwrap_err();
    *written.lock().unwrap() = bucket;

    let point = |seconds: u64, version: u64| {
        format!(
            "timeline/{}-{}",
            1_801_353_600_000 + seconds * 1000,
            version * 1_000_000
        )
    };
    let key = |digit: &str| format!("master-key/{}", digit.repeat(64));
    for (seconds, version, digit, status, expected) in [
        // The point that could not be written is written again.
        (0, 0, "1", RUNNING, vec![point(0, 0), key("1")]),
        (10, 10, "1", RUNNING, vec![]),
        // A jump has both its sides.
        (
            10,
            120,
            "2",
            RUNNING,
            vec![point(10, 10), point(20, 120), key("2")],
        ),
        (21_600, 21_720, "2", RUNNING, vec![]),
        (
            10,
            21_730,
            "2",
            RUNNING,
            vec![point(21_620, 21_720), point(21_630, 21_730)],
        ),
        (
            10,
            21_740,
            "2",
            SUBMITTED,
            vec![point(21_640, 21_740), key("2")],
        ),
    ] {
        pod.machine.pass(seconds);
        pod.store("nyc1").version = version * 1_000_000;
        backups.mount("MASTER_KEY_FINGERPRINT_FILE", &digit.repeat(64));
        answer(pod, status, NO_DR);
        keeper.round().await.unwrap();
        let name = if status == RUNNING {
            "20261227-140313"
        } else {
            "20261227-140543"
        };
        let expected: Vec<_> = expected.iter().map(|it| format!("{name}/{it}")).collect();
        assert_eq!(
            written.lock().unwrap().replace(Vec::new()).unwrap(),
            expected
        );
    }
}

/// Returns the changes, and `failed` if it does. `fault` is a command that fails, a backup that is
/// not restorable, `damage` or `verify`.
async fn expiry(backups: &'static str, fault: &'static str, role: &str) -> Vec<String> {
    let pod = Pod::new("", "");
    pod.machine
        .set("FDB_BACKUP_URL", "blobstore://@s3/nyc1?bucket=b&region=r");
    pod.machine.set("DATABASE_ROLE", role);
    pod.machine
        .play(move |command| match command.split(' ').nth(1).unwrap() {
            action if action == fault => Program::Exits(1),
            "list" => {
                let line = |name| {
                    let line = include_str!("recordings/list.txt");
                    line.replace("production-nyc1-20261227-140313", &format!("nyc1-{name}"))
                };
                Program::Prints(backups.split_whitespace().map(line).collect())
            }
            "describe" => {
                let restorable = format!("\"Restorable\":{}", !command.contains(fault));
                let description = include_str!("recordings/describe.json");
                Program::Prints(description.replace("\"Restorable\":true", &restorable))
            }
            _ => Program::Exits(0),
        });
    let result = expire(&pod.context, 30, async |_, _| {
        ensure!(fault != "verify");
        Ok((fault == "damage").then(String::new))
    })
    .await;
    let mut changes = changes(&pod);
    changes.retain(|change| !change.starts_with(fault));
    changes.extend(result.err().map(|_| "failed".to_owned()));
    changes
}

#[tokio::test]
async fn the_expiry_keeps_the_whole_retention() {
    let backups = "20260101-000000-saved 20260201-000000-recovered 20261101-000000 \
                   20261201-000000 20261215-000000-recovered 20270115-000000";
    assert_eq!(
        expiry(backups, "none", "active").await,
        [
            "expire --destcontainer 20261201-000000 --delete-before-days 30",
            "delete --destcontainer 20261101-000000",
            "delete --destcontainer 20260201-000000-recovered",
        ]
    );
    assert_eq!(
        expiry(backups, "20261201", "active").await,
        [
            "expire --destcontainer 20261101-000000 --delete-before-days 30",
            "delete --destcontainer 20260201-000000-recovered",
        ]
    );
    assert_eq!(
        expiry("20270101-000000 20270115-000000", "none", "active").await,
        [""; 0]
    );
}

#[tokio::test]
async fn the_expiry_fails_and_deletes_nothing_without_a_good_backup() {
    let old = "20261101-000000 20261201-000000";
    for fault in ["nyc1", "damage", "verify", "list", "describe", "expire"] {
        assert_eq!(expiry(old, fault, "active").await, ["failed"], "{fault}");
    }
    for backups in ["", "20260101-000000-saved"] {
        assert_eq!(expiry(backups, "none", "active").await, ["failed"]);
        assert_eq!(expiry(backups, "none", "standby").await, [""; 0]);
    }
    assert_eq!(expiry(old, "list", "standby").await, ["failed"]);
}
