//! The recoveries of an environment whose only client is an app with `database: true`.

use serde_json::json;

use super::world::{NYC1, PROMOTE, RESTORE, SFO1, World};
use crate::database::fork::Fork;
use crate::database::staging;

fn world() -> &'static World {
    World::around(Fork::with_own_app("production")).replicate()
}

#[test]
fn a_promotion_starts_the_app_without_git() {
    let world = world();
    let standby = &world.fork.clusters[SFO1];
    world.fork.protect_branch();
    world.set_running(NYC1, false);
    assert!(!standby.runs_clients());
    world.run(PROMOTE).says("prod-sfo1 serves your apps");
    assert!(standby.runs_clients() && standby.is_pinned());
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn a_switch_warns_about_the_app_and_hands_it_back_to_git() {
    let world = world();
    let clusters = &world.fork.clusters;
    let metadata = json!({ "namespace": "shop", "name": "web" });
    clusters[SFO1].put(
        "/apis/external-secrets.io/v1/namespaces/shop/externalsecrets/web",
        &json!({ "metadata": metadata }),
    );
    let status = json!({ "lastAppliedSpec": "new", "lastPromotedSpec": "old" });
    clusters[NYC1].put(
        "/apis/flagger.app/v1beta1/canaries/web",
        &json!({ "metadata": metadata, "status": status }),
    );
    world
        .run("failover production --to sfo1 --yes")
        .exits(0)
        .says("in the app shop, the Secret `web` does not exist")
        .says("The release of web has not passed its canary");
    let roles = clusters
        .iter()
        .map(|it| (it.runs_clients(), it.is_pinned()));
    assert_eq!(roles.collect::<Vec<_>>(), [(false, false), (true, false)]);
}

#[test]
fn a_restore_restarts_the_app_and_needs_no_master_key() {
    let world = world();
    let active = &world.fork.clusters[NYC1];
    let path = "/api/v1/namespaces/shop/pods/shop";
    let labels = json!({ "inferadb.com/fdb-client": "true" });
    active.put(
        path,
        &json!({ "metadata": { "name": "shop", "labels": labels } }),
    );
    world.databases().has_other_master_key = true;
    world.run(&format!("{RESTORE} --yes")).exits(0);
    assert_eq!(world.writes(NYC1), [0]);
    assert!(active.get(path).is_none() && !active.are_clients_disconnected());
}

#[test]
#[ignore = "needs terraform"]
fn a_drill_moves_the_app_and_returns() {
    let world = World::around(Fork::with_own_app("staging"));
    staging::create(&world.fork.workspace);
    world.run("drill staging --yes").exits(0).says("RPO");
    assert_eq!(world.writers(), [NYC1]);
    let home = &world.fork.clusters[NYC1];
    assert!(home.runs_clients() && !home.is_pinned());
}
