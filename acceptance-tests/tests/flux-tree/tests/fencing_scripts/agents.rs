//! The scripts of the DR agents, and the age of a copy.

use serde_json::{Value, json};

use super::regions::Regions;

const STANDBY: &str = r"stamp=A.1.nyc1 source=A.1.nyc1 lock=agents replication_id=\x07id";

#[test]
fn agents_only_run_for_the_database_that_they_began_with() {
    for (remote, forward, reverse, echoes) in [
        ("stamp=A.1.nyc1 copy=1", true, false, true),
        ("stamp=A.1.nyc1", true, false, false),
        ("stamp=A.1.nyc1 copy=1 source=A.2.sfo1", true, true, true),
        ("stamp=A.1.nyc1 copy=1 source=A.2.lon1", true, false, true),
        ("stamp=A.1.nyc1 lock=1 source=A.2.sfo1", true, true, false),
        ("stamp=A.1.nyc1 lock=1 source=A.2.lon1", false, false, false),
        (
            "stamp=A.1.nyc1 lock=1 source=A.2.lon1 seal=1",
            true,
            false,
            false,
        ),
        ("stamp=A.1.nyc1 copy=1 region=lon1", false, false, false),
        ("stamp=A.1.nyc1 copy=1 operation=eyJ9", false, false, false),
        ("stamp=A.1.nyc1 copy=1 restored=1", false, false, false),
        ("stamp=A.2.nyc1 copy=1", false, false, false),
        ("stamp=B.1.nyc1 copy=1", false, false, false),
    ] {
        let regions = Regions::new(remote, STANDBY);
        regions.run("echo old | tee sfo1/{source,destination}.cluster; agents sfo1 nyc1");
        let runs = |file: &str| !regions.read(&format!("sfo1/{file}.cluster")).is_empty();
        assert_eq!(
            (runs("source"), runs("destination")),
            (forward, reverse),
            "{remote}"
        );
        assert_eq!(
            regions.get("nyc1", "echo-sfo1").is_some(),
            echoes,
            "{remote}"
        );
        assert_eq!(regions.get("sfo1", "lock").unwrap(), "agents");
    }
}

/// `check` runs a round of `cluster-files.sh` while the active region's DNS server does not answer.
/// Each `sleep` of `dr-agent.sh` prints whether the agent runs, and takes the next step.
const AGENT: &str = r#"
export ACTIVE_REGION_DNS=192.0.2.10
dig() { return 9; }
dr_agent() { exec cat "$work/idle"; }
check() { pod sfo1 cluster-files "$work/sfo1" >&2 || true; }
sleep() {
  if kill -0 "${agent:-}" 2>/dev/null; then printf 'runs ' >&3; else printf 'stopped ' >&3; fi
  read -r step <&4 || exit 0
  eval "$step"
}
export -f dig dr_agent check pod sleep
mkfifo idle
cp nyc1/local.cluster sfo1/remote.cluster
agent() {
  printf '%s\n' "$@" >steps
  bash "$scripts/dr-agent.sh" "$work/sfo1/source.cluster" "$work/sfo1/local.cluster" 3>&1 4<steps >&2
}
"#;

#[test]
fn an_agent_only_runs_while_its_source_is_checked() {
    for (steps, expected) in [
        (
            "'second=25; check' 'second=50; check' second=70",
            "runs runs runs",
        ),
        ("'cp replaced nyc1/keys; check'", "stopped"),
        // The checks hang, or their container is gone.
        ("second=29 second=31 check", "runs stopped runs"),
        (
            "'touch nyc1/down; second=20; check' 'second=40; check'",
            "runs stopped",
        ),
    ] {
        let regions = Regions::new("stamp=A.1.nyc1 copy=1", STANDBY);
        regions.add("replaced", "region=nyc1 stamp=A.2.lon1");
        let states = regions.run(&format!("{AGENT} agent check {steps}"));
        assert_eq!(states, format!("stopped runs {expected}"), "{steps}");
    }
}

#[test]
fn the_link_locks_the_database_with_old_data() {
    for (case, active, standby, expected) in [
        ("returned region", "A.2.nyc1", "A.1.sfo1", [false, true]),
        ("reverted failover", "A.1.nyc1", "A.2.sfo1", [true, false]),
        ("rebuilt region", "B.0.nyc1", "A.1.nyc1", [true, false]),
        ("new regions", "A.0.nyc1", "B.0.sfo1", [false, false]),
        ("unrelated data", "A.1.nyc1", "B.2.sfo1", [false, false]),
    ] {
        let regions = Regions::new(&format!("stamp={active}"), &format!("stamp={standby}"));
        regions.run("agents sfo1 nyc1");
        assert_eq!(
            ["nyc1", "sfo1"].map(|it| regions.is_locked(it)),
            expected,
            "{case}"
        );
    }
}

fn state(regions: &Regions, variables: &str) -> Value {
    let output = regions.run(&format!(
        "{variables} pod sfo1 state sfo1/local.cluster sfo1"
    ));
    serde_json::from_str(&output).unwrap()
}

#[test]
#[ignore = "needs jq"]
fn no_clock_makes_a_copy_look_younger() {
    let regions = Regions::new("stamp=A.1.nyc1 copy=1", STANDBY);
    assert_eq!(state(&regions, "")["age"], json!(null));
    regions.run("agents sfo1 nyc1");
    regions.add(
        "sfo1/keys",
        &format!("echo-sfo1={}", regions.get("nyc1", "echo-sfo1").unwrap()),
    );
    for (skew, seconds) in [(0, 600), (-600, 600), (-9000, 600), (60, 660)] {
        assert_eq!(
            state(&regions, &format!("second=600 skew={skew}"))["age"],
            seconds * 1000
        );
    }
    regions.add("sfo1/keys", "recovery=2");
    assert_eq!(state(&regions, "second=600")["age"], json!(null));
}

#[test]
#[ignore = "needs jq"]
fn the_state_shows_whether_there_is_data_but_none_of_it() {
    assert_eq!(state(&Regions::new("", STANDBY), "")["isEmpty"], true);
    for key in ["customer", "user"] {
        let state = state(&Regions::new("", &format!("{key}=1")), "");
        assert_eq!(state["isEmpty"], false);
        assert!(!state.to_string().contains(key));
    }
}
