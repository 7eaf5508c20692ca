//! The comparisons with a standby and with a restored backup.

use tempfile::TempDir;

use super::played::{Pod, Program};

const FRESH: &str = "heartbeat=9999999999999";

#[tokio::test]
async fn a_standby_must_have_the_keys_of_the_original() {
    for (live, copy, code, expected) in [
        (
            "a/=private ~/=3",
            "a/=private b/=2 ~/=3",
            0,
            "All 2 compared keys are equal",
        ),
        (
            "a/=private c/=3",
            "a/=other c/=3",
            1,
            "1 of 2 keys are missing",
        ),
        ("a/=private c/=3", "", 1, "2 of 2 keys are missing"),
        ("", "", 1, "no keys to compare"),
        (
            "a/=1",
            "a/=1 heartbeat=1",
            1,
            "until the standby has a new heartbeat",
        ),
    ] {
        let pod = Pod::new(live, &format!("{FRESH} lock=1 {copy}"));
        let (actual, output) = pod.run("compare nyc1 sfo1").await;
        assert!(actual == code && output.contains(expected), "{output}");
        assert!(!output.contains("private"));
    }
}

#[tokio::test]
async fn a_value_that_changes_and_returns_does_not_fail_a_standby() {
    // The copy happens to have the other value in its first five samples. Each has two transactions.
    let pod = Pod::new("flag/=a", &format!("{FRESH} flag/=b"));
    let mut transactions = 0..;
    pod.store("sfo1").before_transaction = Some(Box::new(move |store| {
        store.add(if transactions.next() == Some(10) {
            "flag/=a"
        } else {
            ""
        });
    }));
    pod.succeeds("compare nyc1 sfo1").await;

    // It always has, and only a later sample of the original shows the change.
    let pod = Pod::new("fixed/=1 flag/=a", &format!("{FRESH} fixed/=1 flag/=b"));
    let mut transactions = 0..;
    pod.store("nyc1").before_transaction = Some(Box::new(move |store| {
        store.add(if transactions.next() == Some(0xff + 3) {
            "flag/=b"
        } else {
            "flag/=a"
        });
    }));
    pod.succeeds("compare nyc1 sfo1").await;
}

#[tokio::test]
async fn a_restore_is_compared_with_the_version_that_it_has_restored() {
    for (max_range, restored, expected) in [
        (
            None,
            "flag/=2",
            "All 2 compared keys are equal.\nfdb_restore_test_success 1",
        ),
        (
            Some(100),
            "flag/=2",
            "All 2 compared keys are equal.\nfdb_restore_test_success 1",
        ),
        (
            None,
            "flag/=1",
            "fdb_restore_test_success 0\nError: 1 of 2 keys are missing",
        ),
    ] {
        // The second key comes after our own, which have the same first byte.
        let pod = Pod::new("flag/=1 item/=1", "");
        pod.machine.set("FDB_CLUSTER_FILE", "nyc1");
        pod.store("nyc1").max_range = max_range;
        // The value changes after the search for the prefixes.
        let mut transactions = 0..;
        pod.store("nyc1").before_transaction = Some(Box::new(move |store| {
            if transactions.next() == Some(0xff) {
                store.version = 77;
                store.add("flag/=2");
            }
        }));
        pod.store("restore")
            .add(&format!("stamp=A.1.nyc1 secret=1 item/=1 {restored}"));
        pod.machine
            .play(|command| match command.split(' ').next().unwrap() {
                "fdbbackup" => {
                    Program::Prints(include_str!("recordings/status-running.json").into())
                }
                "fdbrestore" => Program::Exits(u8::from(!command.contains("--version 77 "))),
                "fdbcli" => Program::Exits(0),
                _ => Program::Runs,
            });
        let scratch = TempDir::new().unwrap();
        let (_, output) = pod
            .run(&format!("test-restore {}", scratch.path().display()))
            .await;
        assert!(output.contains(expected), "{output}");
        assert_eq!(pod.machine.state().running, 0);
        let store = pod.store("restore");
        assert!(store.get("stamp").unwrap().ends_with(".0.restore-test"));
        assert_eq!(store.get("secret"), None);
    }
}
