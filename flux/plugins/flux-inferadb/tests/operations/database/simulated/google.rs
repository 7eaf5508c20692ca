//! `failover` and `restore`, with the home Google Cloud.

use super::world::{NYC1, PROMOTE, SFO1, World};
use crate::database::fork::Fork;

fn assert_calls_only_google(world: &World) {
    let calls = world.fork.workspace.read("provider/calls");
    assert!(
        calls.contains("gcp/us-west1") && !calls.to_lowercase().contains("aws"),
        "{calls}"
    );
}

/// The health checks of Cloud DNS move the name.
#[test]
fn a_promotion_needs_neither_the_lost_region_nor_the_dns_api() {
    let world = World::around(Fork::on_google()).replicate();
    world.set_running(NYC1, false);
    world.run(PROMOTE).exits(0);
    assert_eq!(world.writers(), [SFO1]);
    assert_eq!(world.fork.log(), "Fail over production to sfo1\nFork");
    assert_eq!(world.fork.workspace.read("provider/record"), "");
    assert_calls_only_google(world);
}

#[test]
fn a_lost_region_is_restored_from_its_dual_region_bucket() {
    let world = World::around(Fork::on_google());
    world.set_running(NYC1, false);
    world
        .run("restore production sfo1 --from nyc1 --backup old --to latest --yes")
        .exits(0);
    let url = "blobstore://@storage.googleapis.com/old?bucket=test-production-nyc1-fdb-backup&";
    assert!(world.fork.workspace.transcripts().contains(url));
    assert_eq!(world.writes(SFO1), [0]);
    assert_calls_only_google(world);
}
