//! The commands for clusters that only Terraform has made, in a folder without a repository.

use serde_json::{Value, json};

use super::world::{NYC1, PROMOTE, SFO1, World};
use crate::database::cluster::{SETTINGS, STATE};
use crate::database::fork::Fork;

const SWITCH: &str = "failover production --to sfo1 --yes";

/// The user has a context for each of these sites.
fn world(contexts: &[usize]) -> &'static World {
    let world = World::around(Fork::of_module(contexts)).replicate();
    let workspace = &world.fork.workspace;
    workspace.write("provider/sfo1.ingress", r#""203.0.113.7""#);
    workspace.write("provider/nyc1.ingress", r#""203.0.113.6""#);
    world
}

/// Returns for each cluster its stored role, whether it runs the services, and whether Flux ignores
/// one of its objects.
fn roles(world: &World) -> Vec<(String, bool, bool)> {
    let clusters = world.fork.clusters.iter();
    clusters
        .map(|it| {
            (
                it.setting("DATABASE_ROLE"),
                it.runs_clients(),
                it.is_pinned(),
            )
        })
        .collect()
}

fn after_failover() -> [(String, bool, bool); 2] {
    [
        ("standby".to_owned(), false, false),
        ("active".to_owned(), true, false),
    ]
}

#[test]
fn one_context_is_enough_for_a_switch_and_the_way_back() {
    let world = world(&[NYC1]);
    world
        .run(SWITCH)
        .exits(0)
        .says("Lost data  none")
        .hides(&["Commit and push"]);
    assert_eq!(roles(world), after_failover());
    assert_eq!(
        world.fork.workspace.read("provider/record"),
        "digitalocean/sfo3 example.com api 203.0.113.7\n"
    );
    assert_eq!(
        world.fork.clusters[SFO1].setting("HELD_IMAGES"),
        "ghcr.io/example/engine:v1.2.3,ghcr.io/example/control:v1.2.3"
    );
    world.pass(1);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);

    world.run("failover production --to nyc1 --yes").exits(0);
    assert_eq!(world.writers(), [NYC1]);
}

#[test]
fn a_region_that_returns_with_its_old_role_becomes_a_standby() {
    let world = world(&[NYC1, SFO1]);
    world.set_running(NYC1, false);
    world.run(PROMOTE).exits(0);
    world.pass(1);
    world.set_running(NYC1, true);
    assert_eq!(world.fork.clusters[NYC1].setting("DATABASE_ROLE"), "active");

    // Both say that they are active, and the later failover decides.
    world
        .run("backup now production --dry-run")
        .says("Back up production-sfo1");
    world
        .run("status production")
        .says("its role is active, but standby after the latest failover")
        .hides(&["Git", "secrets export"]);
    world
        .run("replicate production --yes")
        .exits(0)
        .says("Make production-nyc1 a standby of production-sfo1");
    assert_eq!(roles(world), after_failover());
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn without_a_region_that_answers_it_says_how_to_add_one() {
    let world = world(&[NYC1]);
    world.set_running(NYC1, false);
    world
        .run_without_changes(PROMOTE)
        .exits(3)
        .says("the context `admin@production-nyc1`")
        .says("flux inferadb kubeconfig CLUSTER_ID");
    world
        .run_without_changes("failover prod --to sfo1")
        .exits(2)
        .hides(&["context"]);

    let workspace = &world.fork.workspace;
    let merged = json!({ "context": "a", "file": "b", "otherContexts": 0, "oidc": false });
    workspace.write("provider/production-sfo1.merged", &merged.to_string());
    let id = "production/digitalocean/sfo3/sfo1/production-sfo1";
    workspace.run(&format!("kubeconfig {id}")).exits(0);
    assert!(workspace.read("provider/calls").contains(id));

    // Without the cloud's login, too.
    workspace.shell("mv provider/production-sfo1.kubeconfig spare");
    world
        .run(&format!("{PROMOTE} --kubeconfig production-sfo1=spare"))
        .exits(0);
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn a_lost_region_is_restored_from_the_bucket_that_its_peer_names() {
    let world = World::around(Fork::of_module(&[SFO1]));
    world.set_running(NYC1, false);
    world
        .run("restore production sfo1 --from nyc1 --backup old --to latest --yes")
        .exits(0);
    assert_eq!(world.writes(SFO1), [0]);
    let url = "blobstore://@sfo3.digitaloceanspaces.com/old\
               ?bucket=idb-5df3e3004a17-production-nyc1-fdb-backup&region=sfo3&";
    assert!(world.fork.workspace.transcripts().contains(url));
}

#[test]
fn a_description_that_is_not_understood_changes_nothing() {
    let world = world(&[NYC1]);
    let cluster = &world.fork.clusters[NYC1];
    let description: Value = serde_json::from_str(&cluster.setting("FLEET_DESCRIPTION")).unwrap();
    for (pointer, value, message) in [
        ("/format", json!(2), "only reads format 1"),
        ("/regions/sfo1/cluster", json!("../a"), "is not a name"),
        ("/regions/sfo1/dns_address", json!(null), "is invalid"),
    ] {
        let mut changed = description.clone();
        *changed.pointer_mut(pointer).unwrap() = value;
        let data = json!({ "FLEET_DESCRIPTION": changed.to_string() });
        cluster.put(SETTINGS, &json!({ "data": data }));
        world.run_without_changes(SWITCH).exits(2).says(message);
    }
    assert_eq!(
        cluster.get(STATE).unwrap()["data"]["DATABASE_ROLE"],
        "active"
    );
}

#[test]
#[ignore = "exhaustive"]
fn flux_gets_its_layers_back_after_a_kill_at_any_object() {
    let world = world(&[NYC1, SFO1]);
    assert!(world.kill_after_each_patch(SWITCH) >= 12);
    assert_eq!(roles(world), after_failover());
    assert_eq!(world.writers(), [SFO1]);
}
