//! `drill`.

use super::world::{NYC1, SFO1, World};
use crate::database::staging;

#[test]
#[ignore = "needs terraform"]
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
