//! `guarded.sh`.

use super::regions::Regions;

const KEYS: &str = "stamp=A.1.nyc1 lease=b3du== lock=agents customer=1";
const GUARD: &str = "guarded nyc1 stamp=A.1.nyc1 lease=b3du== lock=1 fence=";

#[test]
fn a_change_before_or_during_the_transaction_keeps_the_data() {
    let clear = format!("{GUARD} --commit data= lock= || echo $?");
    for change in [
        "stamp=B.1.nyc1",
        "stamp=A.2.nyc1",
        "lease=other",
        "fence=A.2.sfo1",
    ] {
        for (file, code) in [("nyc1/keys", "75"), ("nyc1/meanwhile", "1")] {
            let regions = Regions::new(KEYS, "");
            regions.add(file, change);
            assert_eq!(regions.run(&clear), code, "{change}");
            assert!(regions.is_locked("nyc1") && regions.get("nyc1", "customer").is_some());
        }
    }
    let regions = Regions::new(KEYS, "");
    assert_eq!(
        regions.run(&format!("touch nyc1/down; {clear}; rm nyc1/down")),
        "1"
    );
    assert_eq!(
        regions.run(&format!("{GUARD} --before 5 --commit data= || echo $?")),
        "75"
    );
    assert_eq!(regions.run(&clear), "");
    assert!(!regions.is_locked("nyc1") && regions.get("nyc1", "customer").is_none());
}

#[test]
fn a_program_only_runs_while_its_lease_holds() {
    let regions = Regions::new(KEYS, "");
    assert_eq!(
        regions.run(&format!(
            "{GUARD} --run sh -c 'echo ran; exit 3' || echo $?"
        )),
        "ran\n3"
    );
    regions.add("taken", "lease=other");
    let endless = "sh -c 'cat taken >>nyc1/keys; exec sleep 600'";
    assert_eq!(
        regions.run(&format!(
            "CHECK_SECONDS=0.05 {GUARD} --run {endless} || echo $?"
        )),
        "75"
    );
    assert_eq!(
        regions.run(&format!("{GUARD} --run echo ran || echo $?")),
        "75"
    );
}

#[test]
fn the_played_fdbcli_prints_what_the_real_one_has_printed() {
    for recorded in [
        include_str!("../recordings/keys-locked.txt"),
        include_str!("../recordings/keys-unlocked.txt"),
    ] {
        let regions = Regions::new("", "");
        let commands = recorded
            .lines()
            .filter_map(|line| line.strip_prefix(">>> "));
        let commands = commands
            .collect::<Vec<_>>()
            .join("; ")
            .replace("  ", r#" "" "#);
        // A key in a range has no value. It comes first, so that a value of `get` replaces it.
        let keys = recorded
            .lines()
            .rev()
            .filter_map(|line| line.strip_prefix('`')?.strip_suffix('\''));
        let keys: String = keys
            .map(|line| line.split_once("' is `").unwrap_or((line, "1")))
            .map(|(key, value)| format!("{key} {value}\n"))
            .collect();
        let played = regions.run(&format!(
            "cat >nyc1/keys <<'END'\n{keys}END\nfdbcli -C nyc1/local.cluster --exec '{commands}'"
        ));
        assert_eq!(played, recorded.trim());
    }
}
