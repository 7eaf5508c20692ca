//! New nodes go to the zone with the fewest nodes of their pool.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};

use super::replacement::{each, is_complete};
use crate::harness::assertions::cluster;
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

const MAJORITY: &str = "majority of etcd";

/// Returns a cloud region with four zones, which the tests call `a` to `d`.
fn region() -> (&'static str, [&'static str; 4]) {
    if Cloud::selected() == Cloud::Gcp {
        ("us-central1", ["-a", "-b", "-c", "-f"])
    } else {
        ("us-east-1", ["a", "b", "c", "d"])
    }
}

fn zone(letter: char) -> String {
    format!("{}{}", region().0, region().1["abcd".find(letter).unwrap()])
}

fn zones(letters: &str) -> String {
    format!(
        "zones = {:?}",
        letters.chars().map(zone).collect::<Vec<_>>()
    )
}

/// Returns a cluster whose control plane and pool `w` both have this size and these zones.
fn spread(world: &World, count: u32, letters: &str) -> Configuration {
    world
        .cluster()
        .with(|it| {
            it.region_extra = format!("provider_region = {:?}\n{}", region().0, zones("abcd"));
        })
        .with_cluster(|it| {
            it.control_plane = count;
            it.workers = 0;
            it.control_plane_extra = zones(letters);
            it.extra = format!(
                "worker_pool {{\nname = \"w\"\ncount = {count}\nmachine_type = \"small\"\n{}\n}}",
                zones(letters)
            );
        })
}

/// Applies three zones, and asserts that each gets one node of each role. Returns how many machines
/// were deleted.
async fn spread_over(world: &World, workspace: &Workspace, letters: &str) -> usize {
    let before = world.inventory().await.machines();
    workspace
        .write("main.tf", &spread(world, 3, letters).hcl())
        .unwrap();
    let applied = workspace.apply().await.unwrap().succeeds();
    assert!(!applied.report().contains(MAJORITY), "{}", applied.report());
    let nodes = each(&cluster(workspace).await, "zone");
    for pool in ["control-plane", "w"] {
        let mut used = [0, 1, 2].map(|index| nodes[&format!("{pool}-{index}")].as_str());
        used.sort_unstable();
        assert_eq!(
            used.concat(),
            letters.chars().map(zone).collect::<String>(),
            "{nodes:?}"
        );
    }
    is_complete(world, workspace).await;
    (&before - &world.inventory().await.machines()).len()
}

#[acceptance(every_cloud, zones, slow)]
async fn nodes_stay_spread_when_they_grow_and_swap_a_zone(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &spread(&world, 1, "b"));
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(spread_over(&world, &workspace, "abc").await, 0);
    assert_eq!(
        spread_over(&world, &workspace, "bcd").await,
        2,
        "only the nodes in the removed zone move"
    );

    workspace
        .write("main.tf", &spread(&world, 3, "bc").hcl())
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&[MAJORITY]);
}

#[acceptance(zones)]
async fn warns_if_one_zone_gets_the_majority_of_a_new_cluster(kind: Kind) {
    let world = World::start().await;
    world
        .workspace(kind, &spread(&world, 3, "ab"))
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&[MAJORITY]);
}
