//! Runs the commands against what FoundationDB's programs have printed. A command must make the
//! recorded changes, in their order.

use std::sync::Mutex;

use serde_json::{Value, json};

use super::cluster::Backend;
use super::fork::{Fork, recording};
use crate::workspace::Run;

struct Player {
    /// Those that have not been used. The last answer to a command stays.
    calls: Mutex<Vec<Value>>,
    changes: Mutex<Vec<String>>,
}

impl Backend for Player {
    fn exec(&self, cluster: &str, pod: &str, container: &str, command: &[String]) -> Value {
        let mut calls = self.calls.lock().unwrap();
        let call = format!("{cluster}/{pod}/{container}: {}", command[2..].join(" "));
        match (0..calls.len())
            .filter(|index| calls[*index]["call"] == call)
            .collect::<Vec<_>>()
            .as_slice()
        {
            [] => {
                json!({ "code": 1, "stdout": "", "stderr": format!("not recorded: {call}. Run `RECORD=1 make test-database`") })
            }
            [only] => calls[*only].clone(),
            [first, ..] => calls.remove(*first),
        }
    }

    fn changed(&self, change: String) {
        self.changes.lock().unwrap().push(change);
    }
}

struct Replay {
    fork: Fork,
    player: &'static Player,
    recorded: Value,
}

impl Replay {
    /// All recordings begin with nyc1 as the active region.
    fn of(name: &str) -> Self {
        let recorded: Value =
            serde_json::from_str(&std::fs::read_to_string(recording(name)).unwrap()).unwrap();
        let calls = Mutex::new(recorded["calls"].as_array().unwrap().clone());
        let fork = Fork::new("production");
        let player = &*Box::leak(Box::new(Player {
            calls,
            changes: Mutex::default(),
        }));
        for (index, cluster) in fork.clusters.iter().enumerate() {
            cluster.backend.get_or_init(|| player);
            cluster.set_reachable(recorded["reachable"][index] == true);
        }
        Self {
            fork,
            player,
            recorded,
        }
    }

    fn command(&self, arguments: &str) -> Run {
        self.fork
            .services
            .answer_as(if arguments.contains("--to sfo1") {
                "sfo1"
            } else {
                "nyc1"
            });
        Run::of(&mut self.fork.command(arguments))
    }

    fn run(&self) -> Run {
        let run = self.command(self.recorded["arguments"].as_str().unwrap());
        assert_eq!(
            json!(*self.player.changes.lock().unwrap()),
            self.recorded["changes"]
        );
        run
    }

    fn run_without_changes(&self, arguments: &str) -> Run {
        let run = self.command(arguments);
        assert_eq!(*self.player.changes.lock().unwrap(), [""; 0]);
        run
    }
}

#[test]
fn a_switch_pushes_one_commit_and_ignores_the_checkout() {
    let replay = Replay::of("switch");
    replay
        .fork
        .workspace
        .shell("echo '# draft' >>flux/clusters/prod-sfo1/cluster-settings.yaml && git add flux");
    replay
        .run()
        .exits(0)
        .says("Both regions run, so no data is lost")
        .says("Lost data  none");
    assert_eq!(replay.fork.log(), "Fail over production to sfo1\nFork");
    let added = replay
        .fork
        .workspace
        .shell("git -C home/fork.git show main | sed -n 's/^+ *\\([A-Za-z#]\\)/\\1/p'");
    let dns = r#"ACTIVE_REGION_DNS: "10.220.0.10""#;
    assert_eq!(
        added,
        [
            r#"DATABASE_ROLE: "standby""#,
            dns,
            r#"DATABASE_ROLE: "active""#,
            dns,
            r#"active_region = "sfo1""#
        ]
        .join("\n")
    );
    assert_eq!(
        replay
            .fork
            .clusters
            .each_ref()
            .map(|it| (it.is_active("apps"), it.is_pinned())),
        [(false, false), (true, false)]
    );
}

#[test]
fn a_protected_branch_does_not_delay_the_service() {
    let replay = Replay::of("switch");
    replay
        .fork
        .workspace
        .write("hook", "#!/bin/sh\n[ $1 != refs/heads/main ]\n");
    replay
        .fork
        .workspace
        .shell("mkdir -p home/fork.git/hooks && install -m 700 hook home/fork.git/hooks/update");
    let run = replay
        .command("failover production --to sfo1 --yes")
        .exits(2);
    run.says("prod-sfo1 serves InferaDB")
        .says("Merge the branch `failover/production-sfo1`");
    assert_eq!(
        replay
            .fork
            .clusters
            .each_ref()
            .map(|it| (it.is_active("apps"), it.is_pinned())),
        [(false, true), (true, true)]
    );
    // Git still calls the promoted region a standby.
    replay
        .command("failback production --yes")
        .exits(2)
        .says("prod-nyc1 is not the only active region");
}

#[test]
fn data_is_only_lost_with_consent() {
    for (options, code, message) in [
        ("--dry-run", 0, "seconds of data will be lost"),
        ("", 2, "without a terminal"),
        ("--yes", 2, "pass `--max-loss`"),
        ("--yes --max-loss 30s", 2, "pass `--max-loss`"),
    ] {
        let run = Replay::of("cut-link")
            .run_without_changes(&format!("failover production --to sfo1 {options}"));
        run.exits(code)
            .says(message)
            .says("The standby cannot reach the old database");
    }
}

#[test]
fn a_promotion_needs_nothing_of_the_old_region() {
    Replay::of("promotion")
        .run()
        .exits(0)
        .says("The old database will not be locked")
        .says("Lost data  at most");
}

#[test]
fn a_region_without_a_copy_is_not_promoted() {
    Replay::of("no-copy")
        .run()
        .exits(2)
        .says("nothing replicates into it")
        .says("restore prod-sfo1 --from REGION");
}

#[test]
fn a_copy_with_a_gap_is_not_promoted() {
    Replay::of("gap")
        .run()
        .exits(2)
        .says("can have a gap")
        .says("failback production");
}

#[test]
fn a_failback_starts_the_replication_of_a_new_region() {
    Replay::of("new-standby")
        .run()
        .exits(0)
        .says("prod-sfo1 has a current copy of prod-nyc1")
        .hides(&["Delete all data"]);
}

#[test]
fn a_restore_checks_before_it_deletes() {
    for (options, message) in [
        (
            "--to 2020-01-01T00:00:00Z",
            "no backup in `test-production-nyc1-fdb-backup` matches",
        ),
        ("--to 2100-01-01T00:00:00Z", "no backup in"),
        ("--to latest --backup other", "no backup in"),
        ("--to latest", "has the data that it has now"),
        ("--to 09:30", "invalid time"),
    ] {
        Replay::of("restore")
            .run_without_changes(&format!("restore prod-nyc1 {options} --yes"))
            .exits(2)
            .says(message);
    }
}

#[test]
fn a_restore_says_how_to_abort_and_undo_it() {
    Replay::of("restore")
        .run()
        .exits(0)
        .says("restore prod-nyc1 --abort")
        .says("To get the replaced data back");
}

#[test]
fn lists_the_replica_of_a_lost_region() {
    Replay::of("replica")
        .run()
        .exits(0)
        .says("Reading test-production-nyc1-fdb-backup-replica")
        .says("UNTIL");
}

#[test]
fn chaos_in_production_needs_a_flag() {
    for fault in [
        "partition",
        "kill-process",
        "disconnect-tailscale",
        "lose-zone",
    ] {
        Replay::of("switch")
            .run_without_changes(&format!("chaos {fault} prod-nyc1 --yes"))
            .exits(2)
            .says("`--allow-production`");
    }
}
