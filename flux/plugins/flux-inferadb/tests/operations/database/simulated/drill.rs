//! `drill`.

use super::world::{NYC1, SFO1, World};
use crate::database::staging;

#[test]
#[ignore = "slow, needs terraform"]
fn a_killed_drill_starts_again_and_leaves_nothing() {
    let world = World::of("staging", 2);
    staging::create(&world.fork.workspace);
    world.kill_before("Switch", "drill staging --yes");
    assert_eq!(world.writers(), [SFO1]);
    world.pass(1);
    world.run("drill staging --yes").exits(0).says("RPO");
    assert_eq!(world.writers(), [NYC1]);
    assert_eq!(world.writes(NYC1), [0, 1]);
    assert!(world.databases().sites[NYC1].feeds.is_empty());
    assert!(!world.fork.clusters[NYC1].is_pinned());
    assert_eq!(staging::regions(&world.fork.workspace), "nyc1");
    assert_eq!(world.fork.log(), "Fork");
}

#[test]
#[ignore = "slow, needs terraform"]
fn a_silent_region_stays_once_it_can_have_been_promoted() {
    let world = World::of("staging", 2);
    staging::create(&world.fork.workspace);
    world.kill_before("HandOver", "drill staging --yes");
    world.set_running(SFO1, false);
    world
        .run("drill staging --clean-up --yes")
        .exits(2)
        .says("staging-sfo1 may have the newest data")
        .says("flux inferadb destroy staging sfo1 --lost");
    assert_ne!(staging::regions(&world.fork.workspace), "nyc1");

    world.set_running(SFO1, true);
    world.run("drill staging --clean-up --yes").exits(0);
    assert_eq!(staging::regions(&world.fork.workspace), "nyc1");
}

#[test]
#[ignore = "slow, needs terraform"]
fn the_clean_up_ends_a_drill_whose_region_was_given_up() {
    let world = World::of("staging", 2);
    let workspace = &world.fork.workspace;
    staging::create(workspace);
    world.kill_before("RemoveStandbys", "drill staging --yes");
    assert!(world.fork.clusters[NYC1].is_pinned());
    world.set_running(SFO1, false);
    world.run("drill staging --clean-up --yes").exits(2);

    world
        .run("destroy staging sfo1 --lost --confirm staging")
        .exits(0);
    workspace.shell("rm provider/staging-sfo1.kubeconfig");
    world.run("drill staging --clean-up --yes").exits(0);
    assert!(!world.fork.clusters[NYC1].is_pinned());
    assert!(world.databases().sites[NYC1].feeds.is_empty());
}
