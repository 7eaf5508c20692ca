//! Lost zones, and `chaos`.

use super::world::{Layout, ONE_SERVER, Region, World, record_status, wait_until};

fn is_drain_allowed(region: &Region) -> bool {
    let probe =
        region.object("Deployment", "fdb-drain-guard")["spec"]["template"]["spec"]["containers"][0]
            ["readinessProbe"]
            .take();
    let command: Vec<&str> = probe["exec"]["command"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|word| word.as_str())
        .collect();
    region
        .pod("fdb-status")
        .unwrap()
        .exec("foundationdb", &command)
        .status
        .success()
}

/// Kills the zone with the cluster controller, whose loss takes longest.
fn lose_a_zone(world: &World, mode: &str) {
    let nyc1 = &world.regions[0];
    wait_until("the database is replicated", || {
        is_drain_allowed(nyc1) && nyc1.is("fdb_fault_tolerance_availability_nodes")
    });
    let filter = r#".cluster.processes[] | select(any(.roles[]; .role == "cluster_controller")).locality.zoneid[5:] | tonumber % 3"#;
    let script = format!("fdbcli --exec 'status json' | sed -n '/^{{/,$p' | jq '{filter}'");
    let zone = nyc1
        .pod("fdb-status")
        .unwrap()
        .exec("foundationdb", &["sh", "-c", &script])
        .stdout;
    let servers = nyc1.select(&format!(
        "zone=zone-{}",
        String::from_utf8_lossy(&zone).trim()
    ));
    let first = world.commits().len();
    assert_eq!(servers.len() * 3, nyc1.servers().len());
    for server in &servers {
        server.signal("KILL", None);
    }
    world.await_commits();
    assert!(world.lost_in(nyc1).is_empty());
    println!(
        "RESULT with {mode}, a lost zone paused commits for {:.1}",
        world.longest_pause(first)
    );
    wait_until("the exporter has noticed", || {
        nyc1.is("fdb_coordinators_unreachable") && nyc1.is("fdb_database_available")
    });
    record_status(&format!("{mode}-without-a-zone"), nyc1);
    assert!(!is_drain_allowed(nyc1));
    for server in &servers {
        server.start("foundationdb");
    }
    wait_until("drains are allowed again", || is_drain_allowed(nyc1));
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn three_data_halls_survive_a_lost_zone() {
    // One server for each node, to fit a small machine.
    let Some(world) = World::start(
        "production",
        &[Layout {
            mode: "three_data_hall",
            nodes: 9,
            ..ONE_SERVER
        }],
    ) else {
        return;
    };
    lose_a_zone(world, "three_data_hall");
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn three_nodes_survive_a_lost_zone_and_a_killed_server() {
    let layout = Layout {
        mode: "double",
        nodes: 3,
        classes: &["log", "storage", "stateless"],
    };
    let Some(world) = World::start("staging", &[layout]) else {
        return;
    };
    lose_a_zone(world, "double");
    world
        .run("chaos partition staging nyc1 --yes")
        .exits(2)
        .says("would change nothing");
    world
        .run("chaos lose-zone staging nyc1 --dry-run")
        .exits(0)
        .says("Isolate 3 pods");
    world
        .run("chaos kill-process staging nyc1 --yes")
        .exits(0)
        .says("Healthy again");
    world
        .run("chaos lose-zone staging nyc1 --duration 40s --yes")
        .exits(0)
        .says("Healthy again");
    assert!(world.lost_in(&world.regions[0]).is_empty());
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_killed_experiment_ends_by_itself() {
    let Some(world) = World::start("staging", &[ONE_SERVER; 2]) else {
        return;
    };
    world.run("replicate staging sfo1 --yes").exits(0);
    world.await_commits();
    let first = world.commits().len();
    world
        .run_with_kills("chaos partition staging nyc1 --duration 5s --yes")
        .exits(0);
    world
        .run("chaos disconnect-tailscale staging nyc1 --duration 20s --yes")
        .exits(0)
        .says("Failed smoke tests        0 of");
    println!(
        "RESULT without its standby, the active region paused commits for {:.1}",
        world.longest_pause(first)
    );
    assert!(
        world.fork.clusters[0]
            .objects
            .lock()
            .unwrap()
            .keys()
            .all(|path| !path.contains("chaos"))
    );
}
