//! `restore` and `backup list`.

use super::world::{LON1, NYC1, PROMOTE, RESTORE, SFO1, World};

fn restore() -> String {
    format!("{RESTORE} --yes")
}

#[test]
fn the_backups_of_a_lost_region_are_listed_from_their_replica() {
    let world = World::new(2);
    world.set_running(NYC1, false);
    world
        .run_without_changes("backup list production nyc1")
        .exits(3);
    for (from, bucket) in [
        ("nyc1", "test-production-nyc1-fdb-backup-replica-usw2"),
        ("sfo1", "test-production-sfo1-fdb-backup"),
        ("s3://elsewhere/", "elsewhere"),
    ] {
        let listing = world
            .run_without_changes(&format!(
                "backup list production sfo1 --from {from} --output json"
            ))
            .exits(0)
            .json();
        assert_eq!(listing["bucket"], bucket);
        let backups = listing["backups"].as_array().unwrap();
        assert!(backups.iter().any(|backup| backup["name"] == "old"));
    }
    world
        .run_without_changes("backup list production sfo1 --from s3://elsewhere/path")
        .exits(2)
        .says("is not a bucket");
}

#[test]
fn checks_before_it_deletes() {
    let world = World::new(2);
    for (options, message) in [
        (
            "--to 2020-01-01T00:00:00Z",
            "no backup in `test-production-nyc1-fdb-backup` matches",
        ),
        ("--to latest --backup other", "no backup in"),
        ("--to latest", "the data that prod-nyc1 already has"),
        ("--to 09:30", "invalid time"),
    ] {
        world
            .run_without_changes(&format!("restore production nyc1 {options} --yes"))
            .exits(2)
            .says(message);
    }
    world
        .run_without_changes("restore production --backup old --to latest --yes")
        .exits(2)
        .says("Name the region: `production nyc1` or `production sfo1`.");
    world.databases().backup_bytes = 180 << 30;
    world
        .run_without_changes(&restore())
        .exits(2)
        .says("room for 109 GiB");
    world.databases().backup_bytes = 100 << 30;
    world.databases().log_bytes = 20 << 30;
    let doubt = "with its logs, the backup has up to 120 GiB";
    world.run_without_changes(&restore()).exits(2).says(doubt);
    world
        .run(&format!("{RESTORE} --dry-run"))
        .exits(0)
        .says(doubt);
    world.databases().log_bytes = 0;
    world.databases().has_other_master_key = true;
    world
        .run_without_changes(&restore())
        .exits(2)
        .says("needs the master key");
    world
        .run(&format!("{RESTORE} --ignore-master-key --dry-run"))
        .exits(0)
        .says("unchecked");
}

#[test]
#[ignore = "slow"]
fn can_be_undone_even_if_the_continuous_backup_is_gone() {
    for is_gone in [false, true] {
        let world = World::replicating(2);
        world
            .databases()
            .backups
            .retain(|name, _| name == "old" || !is_gone);
        let run = world
            .run(&restore())
            .exits(0)
            .says("restore production nyc1 --abort");
        assert_eq!(run.stdout.contains("-saved"), is_gone);
        assert_eq!(world.writes(NYC1), [0]);
        assert_eq!(world.writes(SFO1), [0, 1]);
        world.follow(&run, "--yes").exits(0);
        assert_eq!(world.writes(NYC1), [0, 1]);
        assert_eq!(
            world.databases().sites[NYC1].stamp().unwrap().epoch.counter,
            3
        );
    }
}

#[test]
fn deletes_nothing_without_a_way_back() {
    let world = World::replicating(2);
    world.databases().sites[NYC1].is_bucket_broken = true;
    world.run(&restore()).exits(2).says("No data was deleted");
    world
        .run("restore production nyc1 --abort --yes")
        .exits(0)
        .says("The data is unchanged");
    world.pass(1);
    assert_eq!(world.writes(SFO1), [0, 1, 2]);
}

#[test]
fn reads_hidden_files_from_a_copy() {
    let world = World::replicating(2);
    world.databases().has_hidden_files = true;
    world
        .run(&restore())
        .exits(0)
        .says("Copied the original files");
    assert_eq!(world.writes(NYC1), [0]);
}

#[test]
fn waits_for_as_long_as_it_makes_progress() {
    let world = World::new(2);
    // The pauses between these many checks are longer than the timeout.
    world.databases().restore_blocks = 6;
    world.run(&restore()).exits(0).says("5/6 blocks");
}

#[test]
fn ends_without_its_terminal() {
    let world = World::replicating(2);
    world.databases().sites[NYC1].is_stalled = true;
    world
        .run(&restore())
        .exits(2)
        .says("no progress for 1s: 0/1 blocks");
    assert_eq!(world.writers(), [] as [usize; 0]);
    world.databases().sites[NYC1].is_stalled = false;
    world.databases().catch_up();
    world.pass(1);
    world
        .run(&restore())
        .exits(0)
        .says("To get the replaced data back");
    assert_eq!(world.writes(NYC1), [0, 2]);
}

/// nyc1 was lost during a restore, and has returned. lon1 was promoted meanwhile, and has minute 2.
/// With equal counters, nyc1 would win.
fn overtaken() -> &'static World {
    let world = World::replicating(3);
    world.databases().sites[NYC1].is_stalled = true;
    world.run(&restore()).exits(2).says("no progress");
    world.set_running(NYC1, false);
    world
        .run("failover production --to lon1 --yes --max-loss 1h")
        .exits(0);
    world.pass(1);
    world.set_running(NYC1, true);
    world
}

#[test]
fn a_restore_that_the_pods_finish_yields_to_a_promotion() {
    let world = overtaken();
    world.databases().sites[NYC1].is_stalled = false;
    world.databases().catch_up();
    assert_eq!(world.writers(), [NYC1, LON1]);
    world
        .run(&restore())
        .exits(0)
        .says("Another region has taken over")
        .says("Keep prod-nyc1 locked")
        .hides(&["Keep prod-sfo1 locked"]);
    assert_eq!(world.writers(), [LON1]);
    world.databases().exchange_epochs();
    assert_eq!(world.writers(), [LON1]);
    world.fork.pull();
    world.run("replicate production nyc1 --yes").exits(0);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);
}

#[test]
fn the_pods_do_not_activate_a_restore_that_was_resumed_after_a_promotion() {
    let world = overtaken();
    world.run(&restore()).exits(2).says("no progress");
    world.databases().sites[NYC1].is_stalled = false;
    world.databases().catch_up();
    assert_eq!(world.writers(), [LON1]);
}

#[test]
fn resumes_during_the_recovery_that_it_has_caused() {
    let world = World::new(2);
    world.kill_before("Delegate", &restore());
    world.fail_next_read("prod-nyc1");
    world.run(&restore()).exits(0);
    assert_eq!(world.writers(), [NYC1]);
}

#[test]
fn an_aborted_restore_serves_nothing() {
    let world = World::replicating(2);
    world.databases().restore_blocks = 9000;
    world.kill_before("Delegate", &restore());
    world
        .run_without_changes(PROMOTE)
        .exits(2)
        .says("the restore of prod-nyc1 is not finished");
    world
        .run("restore production nyc1 --abort --yes")
        .exits(0)
        .says("To get the deleted data back");
    world.databases().catch_up();
    assert!(world.is_locked(NYC1));
    world.run(PROMOTE).exits(0);
    assert_eq!(world.writes(SFO1), [0, 1]);
}

#[test]
fn restored_data_in_a_standby_waits_for_its_promotion() {
    let world = World::new(2);
    world.set_running(NYC1, false);
    let run = world
        .run("restore production sfo1 --from nyc1 --backup old --to latest --yes")
        .exits(0);
    assert!(world.is_locked(SFO1));
    world
        .follow(&run, "--yes --accept-any-loss")
        .exits(0)
        .says("The standby has restored data");
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn only_an_environment_with_a_standby_is_advised_to_replicate() {
    let (alone, replicating) = (World::of("staging", 1), World::replicating(2));
    let in_staging = restore().replace("production", "staging");
    alone.run(&in_staging).exits(0).hides(&["replicate"]);
    replicating.run(&restore()).exits(0).says("replicate");
}
