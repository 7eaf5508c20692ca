//! `failover` and `replicate`.

use std::sync::atomic::Ordering::SeqCst;

use inferadb_recovery::pods::Availability;
use serde_json::{Value, json};
use test_support::{program, repository};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::world::{Commit, ONE_SERVER, Region, World, keys, printed, record_status, wait_until};

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_planned_failover_and_the_way_back_lose_nothing() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    world
        .run("failover production --to sfo1 --yes")
        .exits(2)
        .says("nothing replicates into it");
    world
        .record("new-standby", "replicate production --yes")
        .exits(0);
    let agents = sfo1.pod("dr-agent").unwrap();
    assert_eq!(
        agents.read("cluster-files/remote.cluster"),
        world
            .fork
            .workspace
            .read("nyc1/fdb-cluster-file/cluster-file")
    );

    let first = world.commits().len();
    world
        .record("switch", "failover production --to sfo1 --yes")
        .exits(0)
        .says("Lost data  none");
    println!(
        "RESULT a switch paused commits for {:.1}",
        world.longest_pause(first)
    );
    assert!(world.lost_in(sfo1).is_empty());
    assert_refuses_writes(nyc1);
    // It reads the roles from the branch, so the checkout may be old.
    world
        .run("replicate production --yes")
        .exits(0)
        .hides(&["deletes all data"]);
    world.fork.pull();

    // `fdbdr switch` dies with both databases locked, where it cannot resume by itself.
    let agents = nyc1.pod("dr-agent").unwrap();
    let back = "failover production --to nyc1 --yes";
    agents.signal("STOP", Some("reverse-agent"));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let status = [
                "sh",
                "-c",
                "fdbdr status -s $FDB_CLUSTER_FILE -d $FDB_CLUSTER_FILE",
            ];
            let pod = sfo1.pod("fdb-status").unwrap();
            wait_until("the switch hangs", || {
                printed(&pod.exec("foundationdb", &status)).contains("just started")
            });
            agents.signal("KILL", Some(""));
            agents.signal("CONT", None);
        });
        world.run_with_kills(back).exits(0);
    });
    assert!(world.lost_in(nyc1).is_empty());
    let written = keys(nyc1);
    wait_until("sfo1 has all of them", || keys(sfo1).is_superset(&written));
    assert_eq!(
        world.fork.log(),
        "Fail over production to nyc1\nFail over production to sfo1\nFork"
    );
    assert!(
        world
            .fork
            .clusters
            .iter()
            .all(|cluster| !cluster.is_pinned())
    );
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn after_a_cut_link_the_alert_fires_and_the_stated_loss_is_a_bound() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    world.run("replicate production --yes").exits(0);
    wait_until("the agents report", || {
        sfo1.is("fdb_dr_complete_copy")
            && nyc1.is("fdb_dr_lag_seconds")
            && nyc1.is("fdb_backup_restorable")
    });
    record_status("active", nyc1);
    record_status("standby", sfo1);
    assert_alerts(world, sfo1, &[]);

    world.is_cut.store(true, SeqCst);
    let is_older = |seconds: f64| sfo1.metrics().get("fdb_heartbeat_age_seconds") > Some(&seconds);
    wait_until("the copy falls behind", || is_older(10.0));
    record_status("standby-without-link", sfo1);
    wait_until("the copy is a minute old, and the agents stop", || {
        is_older(60.0) && !sfo1.is("fdb_dr_complete_copy")
    });
    assert_alerts(world, sfo1, &["FoundationDBReplicationStopped"]);
    assert_eq!(
        nyc1.gate(),
        "open",
        "the active region must not depend on the standby"
    );
    let plan = world
        .run("failover production --to sfo1 --dry-run")
        .exits(0)
        .stdout;
    let stated = plan
        .split_once("all commits after ")
        .unwrap()
        .1
        .split_once('.')
        .unwrap()
        .0;
    world
        .run_with_kills("failover production --to sfo1 --yes --max-loss 1h")
        .exits(0);
    let lost = world.lost_in(sfo1);
    assert!(lost.len() > 20);
    assert_lost_after(&lost, stated);
    assert_refuses_writes(nyc1);
    let promoted = world
        .commits()
        .iter()
        .find(|commit| commit.key.contains("sfo1"))
        .unwrap()
        .sent;
    assert!(lost.iter().all(|commit| commit.sent < promoted));

    world.is_cut.store(false, SeqCst);
    world.fork.pull();
    world
        .run("replicate production --dry-run")
        .exits(0)
        .says("Save the data of prod-nyc1");
    world.run_with_kills("replicate production --yes").exits(0);
    assert!(keys(nyc1).is_subset(&keys(sfo1)));
    let listing = world.run("backup list production nyc1").exits(0).stdout;
    let saved = listing
        .split_whitespace()
        .find(|word| word.ends_with("-saved"))
        .unwrap();
    world
        .run(&format!(
            "restore production nyc1 --backup {saved} --to latest --yes"
        ))
        .exits(0);
    let restored = keys(nyc1);
    assert!(
        lost.iter().all(|commit| restored.contains(&commit.key)),
        "`replicate` must save what only nyc1 had"
    );
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_lost_region_that_returns_does_not_serve() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    world.run("replicate production --yes").exits(0);
    wait_until("the standby has confirmed", || {
        !nyc1
            .fdbcli(r"option on READ_SYSTEM_KEYS; get \xff\x02/inferadb/standby")
            .contains("not found")
    });

    nyc1.servers()[0].signal("STOP", None);
    println!(
        "RESULT a hanging database closed the gate after {:.0?}",
        wait_until("the gate closes", || nyc1.gate() == "closed")
    );
    record_status("unavailable", nyc1);
    nyc1.servers()[0].signal("CONT", None);
    wait_until("the gate opens", || nyc1.gate() == "open");
    world
        .run("replicate production --yes")
        .exits(0)
        .hides(&["deletes all data"]);

    wait_until("the standby can measure its age", || {
        sfo1.fdbcli("option on READ_LOCK_AWARE; get inferadb-deploy/echo-sfo1")
            .contains("' is `")
    });
    nyc1.lose_power();
    let outage = std::time::Instant::now();
    let run = std::thread::scope(|scope| {
        scope.spawn(|| {
            let rto = wait_until("the standby serves", || sfo1.gate() == "open");
            println!("RESULT the standby's gate opened {rto:.0?} after the outage began");
        });
        let arguments = "failover production --to sfo1 --yes --max-loss 1h";
        world.record("promotion", arguments)
    })
    .exits(0)
    .says("will not be locked");
    println!(
        "RESULT the command ended {:.0?} after the outage began",
        outage.elapsed()
    );
    let log = sfo1.pod("region-gate").unwrap().read("gate.log");
    assert!(log.contains("within the last minute"), "{log}");
    assert_lost_after(
        &world.lost_in(sfo1),
        run.stdout
            .split_once("the commits after ")
            .unwrap()
            .1
            .lines()
            .next()
            .unwrap(),
    );

    // It has not fetched the commit, and the public name does not tell it about the promotion.
    world.are_services_down.store(true, SeqCst);
    nyc1.boot(|| {});
    let gate = nyc1.pod("region-gate").unwrap();
    wait_until("its database answers", || {
        nyc1.availability() == Some(Availability::Unconfirmed)
    });
    for _ in 0..2 {
        let memory = gate.read("memory/gate.json");
        wait_until("the gate has checked again", || {
            gate.read("memory/gate.json") != memory
        });
    }
    world.are_services_down.store(false, SeqCst);
    println!(
        "RESULT the old gate closed after {:.0?}",
        wait_until("the gate closes", || nyc1.gate() == "closed")
    );
    assert!(!gate.read("gate.log").contains("is open"));
    wait_until("it has locked itself", || nyc1.is_locked());
    world
        .run("failover production --to nyc1 --yes")
        .exits(2)
        .says("another region has been promoted");
    world.run("failover production --to sfo1 --yes").exits(0);
    assert_refuses_writes(nyc1);
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_removed_standby_looks_current_but_is_not_promoted() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    world.run("replicate production --yes").exits(0);
    world.is_cut.store(true, SeqCst);
    world.await_commits();
    world.run("backup now production nyc1").exits(0);
    // It removes the copy that is furthest behind.
    let cleanup = [
        "fdbbackup",
        "cleanup",
        "--delete-data",
        "--min-cleanup-seconds",
        "0",
    ];
    printed(
        &nyc1
            .pod("fdb-status")
            .unwrap()
            .exec("foundationdb", &cleanup),
    );
    world.is_cut.store(false, SeqCst);
    world.await_commits();
    let written = keys(nyc1);
    wait_until("sfo1 gets new commits", || {
        keys(sfo1).last() > written.last()
    });
    assert!(!keys(sfo1).is_superset(&written));

    world
        .run("failover production --to sfo1 --yes --max-loss 1h")
        .exits(2)
        .says("can have a gap");
    world
        .run("replicate production --yes")
        .exits(0)
        .says("deletes all data");
    assert!(keys(sfo1).is_superset(&written));
}

fn assert_lost_after(lost: &[Commit], stated: &str) {
    let period = lost.first().zip(lost.last()).map(|(first, last)| {
        (
            first.sent,
            (last.acknowledged - first.sent).as_seconds_f32(),
        )
    });
    println!(
        "RESULT {} commits are lost. Their start and seconds: {period:?}. Stated start: {stated}",
        lost.len()
    );
    let stated = OffsetDateTime::parse(stated, &Rfc3339).unwrap();
    assert!(lost.iter().all(|commit| commit.acknowledged > stated));
}

fn assert_refuses_writes(region: &Region) {
    let answer = region.try_fdbcli("writemode on; set a b");
    assert!(
        String::from_utf8_lossy(&answer.stderr).contains("Database is locked"),
        "{answer:?}"
    );
}

/// Evaluates the standby's rules, as if its metrics stayed as they are.
fn assert_alerts(world: &World, standby: &Region, expected: &[&str]) {
    let rules =
        std::fs::read_to_string(repository().join("flux/database/roles/standby/alerts.yaml"))
            .unwrap();
    world.fork.workspace.write(
        "rules.json",
        &serde_saphyr::from_str::<Value>(&rules).unwrap()["spec"].to_string(),
    );
    // The test plays Tailscale, with a direct path.
    let traffic = json!({ "series": "tailscaled_inbound_bytes_total{path='direct_ipv4'}", "values": "0+1000x20" });
    let series: Value = standby
        .metrics()
        .iter()
        .map(|(name, value)| json!({ "series": name, "values": format!("{value}x20") }))
        .chain([traffic])
        .collect();
    let samples: Value = expected
        .iter()
        .map(|name| json!({ "labels": format!("{{alertname={name:?}}}"), "value": 1 }))
        .collect();
    let query = json!({ "expr": "count by (alertname) (ALERTS{alertstate='firing'})", "eval_time": "20m", "exp_samples": samples });
    let test = json!({ "rule_files": ["rules.json"], "tests": [{ "input_series": series, "promql_expr_test": [query] }] });
    world.fork.workspace.write("test.json", &test.to_string());
    world.fork.workspace.shell(&format!(
        "'{}' test rules test.json",
        program("promtool").display()
    ));
}
