//! `destroy`, `bootstrap` and `apply` ask the data before they delete or create a region.

use serde_json::json;

use super::world::{LON1, NYC1, PROMOTE, SFO1, World};
use crate::database::cluster::PODS;
use crate::database::fork::REGIONS;
use crate::workspace::{Run, TERRAFORM};

/// Lets Terraform plan actions on the cluster of a region. After its apply, the cluster is gone.
fn plan(world: &World, site: usize, actions: &[&str]) {
    let workspace = &world.fork.workspace;
    let region = REGIONS[site];
    workspace.install("terraform", TERRAFORM);
    workspace.shell("echo .terraform.lock.hcl >>.git/info/exclude");
    let change = json!({ "actions": actions, "before": { "force_destroy": true } });
    let cluster = json!({ "address": "cluster", "type": "inferadb_cluster", "change": change });
    let plan = json!({ "resource_changes": [cluster] });
    workspace.write(&format!("home/{region}.plan"), &plan.to_string());
    let effect = format!("rm -f ../provider/prod-{region}.kubeconfig");
    workspace.write(&format!("home/{region}.effect"), &effect);
}

fn destroy_command(site: usize) -> String {
    format!("destroy production {} --confirm production", REGIONS[site])
}

fn destroy(world: &World, site: usize, options: &str) -> Run {
    plan(world, site, &["delete"]);
    world.run(&format!("{} {options}", destroy_command(site)))
}

#[track_caller]
fn refuse_to_destroy(world: &World, site: usize, options: &str) -> Run {
    plan(world, site, &["delete"]);
    let run = world.run_without_changes(&format!("{} {options}", destroy_command(site)));
    assert_ne!(run.code, 0);
    assert_eq!(applied(world), "");
    run
}

fn applied(world: &World) -> String {
    world.fork.workspace.read("home/applied").trim().to_owned()
}

fn delete_by_hand(world: &World, site: usize) {
    world.set_running(site, false);
    let command = format!("rm provider/prod-{}.kubeconfig", REGIONS[site]);
    world.fork.workspace.shell(&command);
}

fn standbys(world: &World, source: usize) -> Vec<usize> {
    Vec::from_iter(world.databases().sites[source].feeds.clone())
}

fn backups(world: &World) -> Vec<String> {
    world.databases().backups.keys().cloned().collect()
}

#[test]
fn only_the_region_that_may_go_loses_its_hold() {
    const HOLD: &str = "/api/v1/namespaces/kube-system/configmaps/fdb-holder";
    let world = World::replicating(2);
    let text = json!({ "format": 1, "cluster": "It replicates." }).to_string();
    let held = json!({ "data": { "hold.json": text } });
    for cluster in &world.fork.clusters {
        cluster.put(HOLD, &held);
    }
    refuse_to_destroy(world, NYC1, "");
    destroy(world, SFO1, "").exits(0);
    let [active, standby] = [NYC1, SFO1].map(|site| world.fork.clusters[site].get(HOLD).unwrap());
    assert_eq!(active, held);
    let text = standby["data"]["hold.json"].as_str().unwrap();
    assert!(!text.contains("cluster"), "{text}");
    assert!(standby["metadata"]["annotations"]["inferadb.com/retired-at"].is_string());
}

#[test]
fn a_deleted_standby_leaves_the_other_one_and_the_backup_running() {
    let world = World::replicating(3);
    let before = backups(world);
    refuse_to_destroy(world, NYC1, "").says("is the active region");
    let workspace = &world.fork.workspace;
    workspace.write("provider/contexts", r#"["admin@prod-lon1"]"#);
    destroy(world, LON1, "")
        .exits(0)
        .says("End the replication into prod-lon1")
        .says("Removed admin@prod-lon1 from your kubeconfig");
    assert_eq!(applied(world), "lon1");
    world.set_running(LON1, false);
    world.run(&destroy_command(LON1)).exits(0);
    world.pass(1);
    assert_eq!(standbys(world, NYC1), [SFO1]);
    assert_eq!(world.writes(SFO1), [0, 1, 2]);

    destroy(world, SFO1, "").exits(0);
    world.pass(1);
    assert_eq!(standbys(world, NYC1), [] as [usize; 0]);
    // Otherwise, the gate would wait for it after each outage.
    assert!(!world.databases().sites[NYC1].has("standby"));
    assert_eq!(backups(world), before);
}

#[test]
fn the_newest_data_stays_whatever_git_says() {
    let world = World::promoted();
    world.commit_roles(NYC1);
    world.fork.workspace.run("init production").exits(0);
    for options in ["", "--lost"] {
        refuse_to_destroy(world, SFO1, options)
            .says("prod-sfo1 has the newest data")
            .says("failover production --to sfo1");
    }
    world.set_running(SFO1, false);
    refuse_to_destroy(world, SFO1, "").says("prod-sfo1 may have the newest data");
}

#[test]
fn a_region_that_serves_stays_while_its_commit_awaits_review() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    world.kill_before("Activate", PROMOTE);
    refuse_to_destroy(world, SFO1, "");
    world.fork.protect_branch();
    world
        .run("failover production --to sfo1 --yes --accept-any-loss")
        .says("Merge the branch");
    refuse_to_destroy(world, SFO1, "").says("Fail over to another region first");
    world.set_running(SFO1, false);
    refuse_to_destroy(world, SFO1, "").says("may have the newest data");
    refuse_to_destroy(world, SFO1, "--lost");
}

#[test]
fn a_standby_stays_unless_another_region_serves_its_data() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    refuse_to_destroy(world, SFO1, "--lost").says("The command needs prod-nyc1");
    world.rebuild(NYC1);
    world.pass(1);
    refuse_to_destroy(world, SFO1, "").says("prod-sfo1 has the newest data");
    delete_by_hand(world, NYC1);
    refuse_to_destroy(world, SFO1, "").says("prod-sfo1 has the newest data");
}

#[test]
fn a_database_without_pods_still_counts() {
    let world = World::replicating(2);
    let objects = &world.fork.clusters[SFO1].objects;
    (objects.lock().unwrap()).retain(|path, _| !path.starts_with(PODS));
    refuse_to_destroy(world, SFO1, "").says("may have the newest data");
}

#[test]
fn nothing_is_deleted_if_the_active_region_fails_after_the_approval() {
    let world = World::replicating(2);
    world.before("Begin", || world.set_running(NYC1, false));
    assert_ne!(destroy(world, SFO1, "").code, 0);
    assert_eq!(applied(world), "");
    world.run(PROMOTE).exits(0);
    assert_eq!(world.writes(SFO1), [0, 1]);
}

#[test]
fn nothing_is_deleted_after_a_colleague_has_taken_the_lease() {
    let world = World::replicating(2);
    world.before("UpdateLease", || {
        let holder = r#"{"person":"b@example.com","run":1}"#;
        world.databases().sites[NYC1].set("lease", holder);
    });
    destroy(world, SFO1, "")
        .exits(2)
        .says("taken over the lease");
    assert_eq!(applied(world), "");
}

#[test]
fn the_commits_that_a_promotion_has_lost_are_saved_first() {
    let world = World::promoted();
    world.fork.pull();
    world.databases().sites[NYC1].data.writes.insert(9);
    world.databases().sites[NYC1].is_bucket_broken = true;
    destroy(world, NYC1, "").exits(2).hides(&["--abort"]);
    assert_eq!(applied(world), "");
    world.databases().sites[NYC1].is_bucket_broken = false;
    destroy(world, NYC1, "").exits(0);
    let saved = world.databases().backups.clone();
    let mut saved = saved.iter().filter(|(name, _)| name.ends_with("-saved"));
    assert!(saved.any(|(_, data)| data.writes.contains(&9)));
}

#[test]
fn a_lost_standby_goes_once_a_person_says_so() {
    let world = World::replicating(3);
    world.set_running(LON1, false);
    refuse_to_destroy(world, LON1, "").says("pass `--lost`");
    world.kill_before(
        "RemoveStandbys",
        &format!("{} --lost", destroy_command(LON1)),
    );
    destroy(world, LON1, "--lost")
        .exits(0)
        .says("prod-lon1 does not answer")
        .says("The replication to prod-sfo1 ends too");
    assert_eq!(standbys(world, NYC1), [] as [usize; 0]);
    world.run("replicate production sfo1 --yes").exits(0);
    assert_eq!(standbys(world, NYC1), [SFO1]);
}

#[test]
fn the_replication_to_a_region_that_is_already_gone_ends_too() {
    let world = World::replicating(2);
    delete_by_hand(world, SFO1);
    world.fork.workspace.install("terraform", TERRAFORM);
    world.run(&destroy_command(SFO1)).exits(0);
    assert_eq!(standbys(world, NYC1), [] as [usize; 0]);
}

#[test]
fn bootstrap_neither_replaces_a_database_nor_starts_an_empty_one_beside_the_data() {
    let world = World::replicating(2);
    let workspace = &world.fork.workspace;
    let bootstrap = |site: usize, actions: &[&str]| {
        plan(world, site, actions);
        let region = REGIONS[site];
        workspace.run(&format!(
            "bootstrap production {region} --only infrastructure --yes --skip-dns-check"
        ))
    };
    bootstrap(SFO1, &["delete", "create"])
        .exits(2)
        .says("first run `flux inferadb destroy production sfo1`");

    delete_by_hand(world, NYC1);
    world.set_running(SFO1, false);
    bootstrap(NYC1, &["create"]).says("The command needs prod-sfo1");
    world.set_running(SFO1, true);
    let refusal = bootstrap(NYC1, &["create"])
        .exits(2)
        .says("prod-nyc1 would be the active region with an empty database");
    assert_eq!(applied(world), "");
    world.follow(&refusal, "--yes --accept-any-loss").exits(0);
    world.fork.pull();
    bootstrap(NYC1, &["create"]).exits(0);
    assert_eq!(applied(world), "nyc1");
}

#[test]
fn apply_keeps_the_files_of_a_region_until_another_one_serves_without_it() {
    let world = World::replicating(3);
    let workspace = &world.fork.workspace;
    workspace
        .run("init production --set regions.lon1=null")
        .exits(0);
    workspace.shell("git commit -qam Remove && git push -q origin main");
    delete_by_hand(world, LON1);
    let apply = "apply production --yes";
    world
        .run_without_changes(apply)
        .exits(2)
        .says("cannot remove prod-lon1: that ends the replication to another standby");
    world.rebuild(NYC1);
    world
        .run_without_changes(apply)
        .exits(2)
        .says("cannot remove prod-lon1: prod-sfo1 has the newest data");
}
