//! `drill`. Terraform is real, but its regions are `terraform_data`, and sfo1 runs with Flux from
//! the start.

use super::world::{ONE_SERVER, World, printed};
use crate::database::staging;

fn prepare(world: &World) {
    let workspace = &world.fork.workspace;
    staging::create(workspace);
    workspace
        .run("init staging --force --set bucket_prefix=missing")
        .exits(0);
    world
        .run("drill staging --dry-run")
        .says("cannot read the bucket");
    workspace.shell("git checkout .");
}

fn assert_is_as_before(world: &World) {
    let nyc1 = &world.regions[0];
    world.await_commits();
    assert!(world.lost_in(nyc1).is_empty());
    assert!(nyc1.cluster.runs_clients() && !nyc1.cluster.is_pinned());
    assert_eq!(staging::regions(&world.fork.workspace), "nyc1");
    assert_eq!(world.fork.log(), "Fork");
    assert!(
        !printed(
            &nyc1
                .pod("fdb-status")
                .unwrap()
                .exec("foundationdb", &["fdbbackup", "cleanup"])
        )
        .contains("DR")
    );
    world.run("backup now staging nyc1").exits(0);
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq, terraform"]
fn a_drill_measures_a_promotion_and_leaves_nothing() {
    let Some(world) = World::start("staging", &[ONE_SERVER; 2]) else {
        return;
    };
    prepare(world);
    world.run("drill staging --dry-run").exits(0);
    let run = world
        .run("drill staging --yes")
        .says("staging-sfo1 serves what a client wrote")
        .says("RPO");
    // A busy machine can miss the objectives.
    assert!(run.code <= 1);
    assert_is_as_before(world);
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq, terraform"]
fn a_killed_drill_moves_the_data_back_before_it_deletes_the_region() {
    let Some(world) = World::start("staging", &[ONE_SERVER; 2]) else {
        return;
    };
    prepare(world);
    while !world.regions[1].cluster.runs_clients() {
        assert!(world.run_one_step("drill staging --yes").is_none());
    }
    world.await_commits();
    world.fork.workspace.shell("rm -r .inferadb");
    world
        .run("drill staging --yes")
        .exits(2)
        .says("another drill has created sfo1");
    world
        .run_with_kills("drill staging --clean-up --yes")
        .exits(0);
    assert_is_as_before(world);
}
