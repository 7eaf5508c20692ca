//! A checkout that is older than a region.

use super::world::{LON1, NYC1, RESTORE, SFO1, World};

const COMMANDS: [&str; 5] = [
    "replicate production",
    "replicate production sfo1 --rebuild",
    "failover production --to nyc1 --accept-any-loss",
    "failover production --to sfo1 --accept-any-loss",
    RESTORE,
];

/// lon1 was promoted while the others were down, and they have learned nothing of that yet.
fn promoted_third_region() -> &'static World {
    let world = World::replicating(3);
    world.set_running(NYC1, false);
    world.set_running(SFO1, false);
    let promote = "failover production --to lon1 --yes --max-loss 1h";
    world.run(promote).exits(0);
    world.pass(1);
    world.set_running(NYC1, true);
    world.set_running(SFO1, true);
    world
}

fn remove_folder(world: &World, cluster: &str) {
    let command = format!("rm -r flux/clusters/{cluster}");
    world.fork.workspace.shell(&command);
}

#[track_caller]
fn assert_all_are_refused(world: &World, problem: &str) {
    for command in COMMANDS {
        world
            .run_without_changes(&format!("{command} --yes"))
            .exits(2)
            .says(problem)
            .says("Run `git pull`")
            .hides(&["flux inferadb failover"]);
    }
}

#[test]
fn any_trace_of_an_unknown_active_region_stops_every_command() {
    let world = promoted_third_region();
    remove_folder(world, "prod-lon1");
    world.databases().is_cut = true;
    let newest = world.databases().sites[LON1].stamp().unwrap();
    for key in ["fence", "source", "stamp"] {
        let old = world.databases().sites[SFO1].get(key).to_owned();
        world.databases().sites[SFO1].set(key, newest);
        assert_all_are_refused(world, "name the region lon1");
        world.databases().sites[SFO1].set(key, old);
    }
    // Only Git knows, and the command leaves the roles there as they are.
    world
        .run("failover production --to nyc1 --yes --accept-any-loss")
        .exits(2)
        .says("prod-lon1 is active in `main`");
    assert_eq!(world.fork.log(), "Fail over production to lon1\nFork");
    world.fork.clusters[NYC1].reset();
    assert_all_are_refused(world, "prod-nyc1 is the standby of a region");
}

#[test]
fn the_name_of_a_removed_region_in_old_data_stops_nothing() {
    let world = promoted_third_region();
    world.fork.clusters[SFO1].fetch();
    world.set_running(NYC1, false);
    remove_folder(world, "prod-nyc1");
    world.run("replicate production --yes").exits(0);
    assert_eq!(world.writes(SFO1), [0, 1, 2]);
}
