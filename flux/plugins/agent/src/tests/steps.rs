//! The command `step`.

use inferadb_agent_protocol::{FORMAT, State};

use super::played::{Pod, Program};

const KEYS: &str = "stamp=A.1.nyc1 lease=b3du== lock=agents customer/a=1";
const STEP: &str = "step Clear nyc1 --expect stamp=A.1.nyc1 lease=b3du== lock=1 fence=";

#[tokio::test]
async fn a_change_before_or_during_the_transaction_keeps_the_data() {
    let clear = format!("{STEP} --commit data= lock= source=A.2.sfo1");
    for change in [
        "stamp=B.1.nyc1",
        "stamp=A.2.nyc1",
        "lease=other",
        "fence=A.2.sfo1",
    ] {
        for is_late in [false, true] {
            let pod = Pod::new(KEYS, "");
            if is_late {
                pod.store("nyc1").meanwhile = change.to_owned();
            } else {
                pod.store("nyc1").add(change);
            }
            assert_eq!(pod.run(&clear).await.0, 75, "{change}");
            let store = pod.store("nyc1");
            assert!(store.is_locked() && store.get("customer/a").is_some());
        }
    }
    let pod = Pod::new(KEYS, "stamp=A.2.sfo1");
    pod.store("nyc1").is_down = true;
    pod.fails(&clear, "timed out").await;
    pod.store("nyc1").is_down = false;
    pod.store("nyc1").version = 6;
    assert_eq!(pod.run(&format!("{clear} --before 5")).await.0, 75);
    let linked = format!("{clear} --before 6 --source sfo1 --expect-source stamp=A.");
    assert_eq!(pod.run(&format!("{linked}3.sfo1")).await.0, 75);
    assert!(pod.store("nyc1").get("customer/a").is_some());

    pod.store("nyc1").meanwhile = "heartbeat=1".to_owned();
    pod.succeeds(&format!("{linked}2.sfo1")).await;
    let store = pod.store("nyc1");
    assert_eq!(
        ["lock", "customer/a", "secret"].map(|it| store.get(it)),
        [None, None, None]
    );
    assert!(store.get("lease").is_some() && store.get("source").is_some());
}

#[tokio::test]
async fn a_lock_has_the_form_that_foundationdb_reads() {
    let pod = Pod::new("", "");
    pod.succeeds("step Lock nyc1 --expect lock= --commit lock=1")
        .await;
    assert_eq!(pod.store("nyc1").get("lock").unwrap().len(), 10 + 16);
}

#[tokio::test]
async fn a_program_only_runs_while_both_leases_hold() {
    let step = format!("{STEP} --source sfo1 --expect-source lease=b3du== -- fdbdr start -s a");
    for region in ["nyc1", "sfo1"] {
        let pod = Pod::new(KEYS, KEYS);
        pod.machine.play(|_| Program::Exits(3));
        assert_eq!(pod.run(&step).await.0, 3);
        assert_eq!(pod.machine.state().commands, ["fdbdr start -s a"]);

        pod.machine.play(|_| Program::Runs);
        // The program itself changes the other keys.
        let mut changes = ["", "lock= stamp=", "lease=other"].into_iter();
        pod.store(region).before_transaction = Some(Box::new(move |store| {
            store.add(changes.next().unwrap_or(""));
        }));
        assert_eq!(
            pod.run(&step).await,
            (75, "Error: Clear was stopped".to_owned())
        );
        assert_eq!(pod.store(region).get("lease").unwrap(), "other");
        assert_eq!(pod.machine.state().running, 0);

        assert_eq!(pod.run(&step).await.0, 75);
        assert_eq!(pod.machine.state().commands.len(), 2);
    }
}

#[tokio::test]
async fn a_step_stores_the_format_and_changes_nothing_in_a_newer_one() {
    let pod = Pod::new(KEYS, KEYS);
    pod.succeeds(&format!("{STEP} --commit ceiling=1")).await;
    assert_eq!(pod.store("nyc1").get("format").unwrap(), FORMAT.to_string());

    let newer = (FORMAT + 1).to_string();
    pod.store("nyc1").meanwhile = format!("format={newer}");
    for action in ["--commit data=", "-- fdbdr start"] {
        pod.fails(&format!("{STEP} {action}"), "only a later release knows")
            .await;
    }
    assert_eq!(pod.machine.state().commands, [] as [String; 0]);
    assert!(pod.store("nyc1").get("customer/a").is_some());
    assert!(pod.database("nyc1").values().await.is_err());

    pod.machine.play(|_| Program::Prints(String::new()));
    let state: State = serde_json::from_str(&pod.succeeds("state nyc1 nyc1").await).unwrap();
    assert_eq!(state.format, Some(FORMAT + 1));
}
