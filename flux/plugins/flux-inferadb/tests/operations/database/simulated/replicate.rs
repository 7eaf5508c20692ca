//! `replicate`: the data decides which copy is right.

use super::world::{LON1, NYC1, PROMOTE, SFO1, World};

const REPLICATE: &str = "replicate production --yes";

#[test]
fn a_new_region_gets_a_copy() {
    let world = World::new(2);
    world
        .run(REPLICATE)
        .exits(0)
        .says("prod-sfo1 has a current copy of prod-nyc1")
        .hides(&["deletes"]);
    assert_eq!(world.writes(SFO1), [0]);
}

#[test]
fn it_waits_until_a_new_region_has_its_cluster_file() {
    let world = World::new(2);
    world.databases().sites[SFO1].empty_file_checks = 2;
    let run = world.run(REPLICATE).exits(0);
    run.says("Waiting for the database of prod-sfo1");
    assert_eq!(world.writes(SFO1), [0]);
}

#[test]
fn the_way_back_keeps_all_commits() {
    let world = World::promoted();
    // The checkout still has the roles from before the failover.
    world.run(REPLICATE).exits(0).says("-saved");
    assert!(!world.fork.clusters[NYC1].is_pinned());
    world.run("failover production --to nyc1 --yes").exits(0);
    assert_eq!(world.writers(), [NYC1]);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);
}

#[test]
fn a_rebuilt_region_never_replaces_the_data() {
    let world = World::replicating(2);
    world.rebuild(NYC1);
    world.pass(1);
    for command in [
        "replicate production sfo1 --rebuild --yes",
        "failover production --to nyc1 --yes --accept-any-loss",
    ] {
        world
            .run_without_changes(command)
            .exits(2)
            .says("Run `flux inferadb failover production --to sfo1`");
    }
    let refusal = world.run_without_changes(REPLICATE).exits(2);
    let promotion = world.follow(&refusal, "--yes --max-loss 1h").exits(0);
    world.follow(&promotion, "--yes").exits(0);
    assert_eq!(world.writers(), [SFO1]);
    assert_eq!(world.writes(NYC1), [0, 1]);
}

#[test]
fn unrelated_data_only_goes_by_its_name() {
    let world = World::replicating(2);
    let identity = world.databases().sites[SFO1].stamp().unwrap().identity;
    world.rebuild(NYC1);
    world.pass(1);
    world
        .run(&format!(
            "failover production --to nyc1 --discard {identity} --yes --accept-any-loss"
        ))
        .exits(0);
    assert_eq!(world.writes(SFO1), [0, 1]);
    world.run(REPLICATE).exits(0).says("-saved");
    assert_eq!(world.writes(SFO1), [2]);
}

#[test]
fn a_reverted_commit_does_not_change_which_data_is_right() {
    let world = World::promoted();
    world.commit_roles(NYC1);
    world.pass(1);
    world
        .run_without_changes(REPLICATE)
        .exits(2)
        .says("prod-sfo1 has the newest data");
    let refusal = world
        .run_without_changes("failover production --to nyc1 --yes")
        .exits(2);
    let finished = world.follow(&refusal, "--yes").exits(0);
    assert!(world.is_locked(NYC1));
    world.follow(&finished, "--yes").exits(0);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);
    let backups = world.databases().backups.clone();
    assert!(
        backups
            .iter()
            .any(|(name, data)| name.ends_with("-saved") && data.writes.contains(&3))
    );
}

#[test]
fn a_region_gets_a_standby_without_the_git_host() {
    let world = World::replicating(2);
    world
        .fork
        .workspace
        .shell("git remote set-url origin /missing");
    world.set_running(NYC1, false);
    world
        .run(PROMOTE)
        .exits(2)
        .says("prod-sfo1 is active, but not in Git");
    world.pass(1);
    world.set_running(NYC1, true);
    world
        .run(REPLICATE)
        .exits(0)
        .says("cannot check that Git names sfo1");
    assert_eq!(world.writers(), [SFO1]);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);
}

#[test]
fn advises_how_to_correct_the_roles_in_git() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    world.kill_before("Acknowledge", PROMOTE);
    world.set_running(NYC1, true);
    world.commit_roles(NYC1);
    world
        .run(REPLICATE)
        .exits(0)
        .says("Git does not name sfo1 as the active region");
}

#[test]
fn nothing_is_deleted_until_the_bucket_has_it() {
    let world = World::promoted();
    world.fork.pull();
    world.databases().sites[NYC1].is_bucket_broken = true;
    world.run(REPLICATE).exits(2).says("No data was deleted");
    world
        .run(&format!("{REPLICATE} --abort"))
        .exits(0)
        .says("The data is unchanged");
    assert!(world.is_locked(NYC1));
    assert_eq!(world.writes(NYC1), [0, 1]);
}

#[test]
#[ignore = "slow"]
fn other_standbys_stay_intact_and_are_copied_one_at_a_time() {
    let world = World::replicating(3);
    world.run(&format!("{PROMOTE} --promote")).exits(0);
    world.fork.pull();
    world.pass(1);
    assert!(world.is_locked(LON1));
    assert_eq!(world.writes(LON1), [0, 1]);
    world
        .run_without_changes("failover production --to lon1 --yes")
        .exits(2)
        .says("has old data");
    world
        .run_without_changes(REPLICATE)
        .exits(2)
        .says("lon1 or nyc1");

    world.databases().sites[NYC1].is_stalled = true;
    world
        .run(&format!("{REPLICATE} nyc1"))
        .exits(2)
        .says("no progress");
    let last = format!("{REPLICATE} lon1");
    let refusal = world.run_without_changes(&last).exits(2);
    world.databases().sites[NYC1].is_stalled = false;
    world.follow(&refusal, "--yes").exits(0);
    world.run(&last).exits(0);
    assert_eq!(world.writes(LON1), [0, 1, 2]);
}

#[test]
fn a_region_keeps_its_data_if_the_copy_cannot_fit() {
    let world = World::promoted();
    world.databases().other_bytes = 180 << 30;
    world
        .run_without_changes("replicate production nyc1 --yes")
        .exits(2)
        .says("the storage servers of prod-nyc1 have room for 109 GiB");
}
