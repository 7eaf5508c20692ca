//! `backup`, `restore`, and the jobs for backups.

use std::fs::File;

use test_support::program;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::world::{
    OLD_VERSION, ONE_SERVER, Region, World, deliver_fingerprint, keys, record_status, wait_until,
};
use crate::workspace::Run;

/// Returns a time in the middle of the backup, after a recovery has made the version jump.
fn choose_time(world: &World) -> String {
    let server = &world.regions[0].servers()[0];
    world.run("backup now production nyc1").exits(0);
    server.restart("foundationdb");
    world.await_commits();
    let time = world
        .run("backup now production nyc1 --output json")
        .exits(0)
        .json()["time"]
        .as_str()
        .unwrap()
        .to_owned();
    world.await_commits();
    time
}

/// Checks that of the first `count` commits, a database has none after the time, and all until two
/// seconds before it.
fn assert_data_as_of(world: &World, region: &Region, time: &str, count: usize) {
    let time = OffsetDateTime::parse(time, &Rfc3339).unwrap();
    let keys = keys(region);
    let commits = world.commits();
    let (kept, removed) = commits[..count].split_at(
        commits
            .iter()
            .take_while(|commit| keys.contains(&commit.key))
            .count(),
    );
    println!(
        "RESULT restored {} of {count} commits, until {:.2} before the time",
        kept.len(),
        time - removed[0].acknowledged
    );
    assert!(
        removed.iter().all(|commit| !keys.contains(&commit.key)),
        "the data must be that of one moment"
    );
    assert!(
        kept.last().unwrap().sent <= time && removed[0].acknowledged > time - Duration::seconds(2)
    );
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_restore_has_the_data_of_its_time_and_can_be_undone() {
    let Some(world) = World::start("production", &[ONE_SERVER]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let time = choose_time(world);
    world
        .run(&format!("restore production nyc1 --to {time} --dry-run"))
        .exits(0);
    let count = world.commits().len();
    let before = keys(nyc1);
    let run = world
        .record(
            "restore",
            &format!("restore production nyc1 --to {time} --yes"),
        )
        .exits(0);
    assert_data_as_of(world, nyc1, &time, count);
    let undo = format!(
        "{} --yes",
        run.stdout
            .rsplit_once("`flux inferadb ")
            .unwrap()
            .1
            .split_once('`')
            .unwrap()
            .0
    );

    // An abort before the first deletion lets the clients return, and a later one does not.
    assert!((0..3).all(|_| world.run_one_step(&undo).is_none()));
    world
        .run("restore production nyc1 --abort --yes")
        .exits(0)
        .says("The data is unchanged");
    world.await_commits();
    while !keys(nyc1).is_empty() {
        assert!(world.run_one_step(&undo).is_none());
    }
    let agents = nyc1.pod("fdb-backup-agent").unwrap();
    agents.signal("STOP", Some("foundationdb"));
    assert!(world.run_one_step(&undo).is_none());
    world
        .run(&format!("restore production nyc1 --to {time} --yes"))
        .exits(2)
        .says("is not finished");
    world
        .run("restore production nyc1 --abort --yes")
        .exits(0)
        .says("The data is incomplete");
    let count = world.commits().len();
    while nyc1.cluster.are_clients_disconnected() {
        assert!(world.run_one_step(&undo).is_none());
    }
    // The pods finish it without the command.
    assert!(world.run_one_step(&undo).is_none());
    agents.signal("CONT", None);
    wait_until("the gate opens", || nyc1.gate() == "open");
    world
        .run("restore production nyc1 --abort --yes")
        .exits(2)
        .says("cannot abort");
    world.await_commits();
    world.run(&undo).exits(0);
    let commits = world.commits();
    let after = keys(nyc1);
    assert!(after.is_superset(&before));
    assert!(
        commits[count..]
            .iter()
            .all(|commit| after.contains(&commit.key)),
        "a resumed restore must keep new commits"
    );
    assert_jobs_work(world);
}

/// Returns the numbers of continuous and of saved backups.
fn count_backups(world: &World) -> (usize, usize) {
    let listing = world
        .run("backup list production nyc1 --output json")
        .exits(0)
        .json();
    let backups = listing["backups"].as_array().unwrap();
    let saved = backups
        .iter()
        .filter(|backup| backup["name"].as_str().unwrap().ends_with("-saved"))
        .count();
    (backups.len() - saved, saved)
}

fn assert_jobs_work(world: &World) {
    let nyc1 = &world.regions[0];
    nyc1.run_job("fdb-backup-expiry");
    // A run was killed after it had stopped the continuous backup, so the next one saved the data.
    assert_eq!(count_backups(world), (3, 1));
    assert!(
        nyc1.run_job("fdb-restore-test")
            .contains("compared keys are equal")
    );
    // As if they had all started long ago.
    world.fork.workspace.shell(
        r#"for path in nyc1/s3/*/data/* nyc1/s3/*/backups/*; do cp -a $path "$(echo $path | sed 's/nyc1-20/nyc1-19/')"; done"#,
    );
    nyc1.run_job("fdb-backup-expiry");
    assert_eq!(
        count_backups(world),
        (4, 2),
        "the newest of the old ones covers the start of the retention period"
    );
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq, age"]
fn the_replica_and_the_exported_keys_are_enough() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    let workspace = &world.fork.workspace;
    let id = nyc1.cluster.setting("ACCOUNT_ID");
    workspace.edit_account(|account| {
        account.id = id;
        account.zone = None;
    });
    let age = program("age").display().to_string();
    let recipient = workspace.shell(&format!(
        "'{age}-keygen' -o identity && '{age}-keygen' -y identity"
    ));
    world
        .run(&format!(
            "secrets export production --file keys.age --recipient {recipient}"
        ))
        .exits(0);
    let time = choose_time(world);
    nyc1.lose_power();
    let count = world.commits().len();
    world.fork.workspace.shell(
        "rm provider/store/* && mv nyc1/s3/test-production-nyc1-fdb-backup \
         sfo1/s3/test-production-nyc1-fdb-backup-replica-usw2",
    );
    world
        .run("backup list production sfo1 --from nyc1")
        .exits(0);
    wait_until("the new cluster has a backup near version 0", || {
        sfo1.is("fdb_backup_running")
    });
    let restore = format!(
        "restore production sfo1 --from s3://test-production-nyc1-fdb-backup-replica-usw2 --to {time} --yes"
    );
    workspace.write(
        "secrets/master-key-fingerprint/fingerprint",
        &"ab".repeat(32),
    );
    world.run(&restore).exits(2).says("needs the master key");
    workspace.shell(&format!(
        "'{age}' --decrypt --identity identity keys.age >keys.json"
    ));
    let keys = File::open(workspace.path("keys.json")).unwrap();
    Run::of(workspace.command("secrets import production").stdin(keys)).exits(0);
    deliver_fingerprint(workspace);
    world.run_with_kills(&restore).exits(0);
    assert_data_as_of(world, sfo1, &time, count);
    record_status("restored", sfo1);

    world
        .run("failover production --to sfo1 --yes --accept-any-loss")
        .exits(0)
        .says("The standby has restored data");
    assert!(sfo1.fdbcli("getversion").trim().parse::<u64>().unwrap() > OLD_VERSION);
    assert!(
        sfo1.run_job("fdb-restore-test")
            .contains("compared keys are equal")
    );
    let files: u32 = world
        .fork
        .workspace
        .shell("find sfo1/s3/test-production-sfo1-fdb-backup -type f | wc -l")
        .parse()
        .unwrap();
    println!("RESULT after a jump of one year, the new bucket has {files} files");
    assert!(files < 1000);
}
