//! What a person needs for a recovery, besides the databases.

use serde_json::json;
use stand_in::Fault;

use super::world::{NYC1, PROMOTE, RESTORE, SFO1, World};
use crate::workspace::Run;

const CANARY: &str = "/apis/flagger.app/v1beta1/namespaces/inferadb/canaries/engine";
const IMAGES: &str = "/apis/apps/v1/namespaces/inferadb/daemonsets/standby-images";

fn set_canary(world: &World, applied: &str) {
    let canary = json!({
        "metadata": { "namespace": "inferadb", "name": "engine" },
        "status": { "lastAppliedSpec": applied, "lastPromotedSpec": "old" },
    });
    let cluster = &world.fork.clusters[NYC1];
    cluster.put(CANARY, &canary);
    // `status` lists all namespaces.
    cluster.put(&CANARY.replace("namespaces/inferadb/", ""), &canary);
}

#[test]
fn a_recovery_does_not_wait_for_an_allow_list_to_change() {
    let world = World::replicating(2);
    world.fork.services.inject(Fault::ForbiddenAddress);
    let run = |arguments: &str| {
        Run::of(&mut world.fork.command(&format!("{arguments} --timeout 1h")))
            .exits(0)
            .says("refuses this machine, so only /healthz was tested")
    };
    run(&format!("{RESTORE} --yes"));
    world.run("replicate production --yes").exits(0);
    world.set_running(NYC1, false);
    run(PROMOTE).says("Lost data");
}

#[test]
fn the_plan_says_if_the_standby_may_start_an_untested_release() {
    let world = World::replicating(2);
    let volumes = json!([{ "image": { "reference": "ghcr.io/inferadb/engine:v2" } }]);
    let images = json!({ "spec": { "template": { "spec": { "volumes": volumes } } } });
    world.fork.clusters[SFO1].put(IMAGES, &images);
    let plan = || {
        world
            .run("failover production --to sfo1 --dry-run")
            .exits(0)
    };
    set_canary(world, "old");
    plan().hides(&["starts the images"]);
    set_canary(world, "new");
    plan().says("(engine:v2). The release of engine has not passed its canary");
    world.set_running(NYC1, false);
    plan().says("(engine:v2). The command cannot check");
}

/// Writes kubectl's file, with one context for sfo1.
fn set_user(world: &World, user: &serde_json::Value) {
    let file = json!({
        "users": [{ "name": "a", "user": user }],
        "contexts": [{ "name": "a@prod-sfo1", "context": { "cluster": "a", "user": "a" } }],
    });
    let workspace = &world.fork.workspace;
    workspace.write("home/.kube/config", &file.to_string());
}

#[test]
#[ignore = "needs openssl"]
fn status_lists_what_a_failover_would_lack() {
    let world = World::replicating(3);
    let workspace = &world.fork.workspace;
    workspace.shell("rm -r flux/clusters/prod-lon1");
    set_canary(world, "new");
    world
        .run("status production")
        .exits(0)
        .says("A failover or a restore of production would lack:")
        .says("- a checkout that has prod-lon1")
        .says("- in prod-sfo1, a healthy database")
        .says("- a tested release of engine")
        .says("- an export of the secrets");
    world.set_running(SFO1, false);
    let status = || world.run("status production").exits(3);
    status().says("- a connection to prod-sfo1");

    let certificate = |days: u32| {
        let data = workspace.shell(&format!(
            "'{}' req -x509 -newkey ed25519 -nodes -keyout home/key -subj /CN=a -days {days} | base64",
            test_support::program("openssl").display()
        ));
        json!({ "client-certificate-data": data.replace('\n', "") })
    };
    let program = |argument: &str| json!({ "exec": { "command": "a", "args": [argument] } });
    for (user, is_enough) in [
        (program("kubeconfig"), false),
        (program("oidc-login"), true),
        (certificate(6), false),
        (certificate(8), true),
    ] {
        set_user(world, &user);
        let is_listed = status().stdout.contains("- a kubeconfig for prod-sfo1");
        assert_eq!(is_listed, !is_enough, "{user}");
    }
}

#[test]
fn known_bugs_stop_no_recovery() {
    let world = World::replicating(2);
    world.fork.services.inject(Fault::ReadsFirstBatch);
    world.set_running(NYC1, false);
    world.run(PROMOTE).exits(0);
}
