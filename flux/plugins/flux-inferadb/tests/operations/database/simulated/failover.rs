//! `failover`.

use serde_json::json;

use super::world::{LON1, NYC1, PROMOTE, SFO1, World};
use crate::database::cluster::STATE;

const SWITCH: &str = "failover production --to sfo1 --yes";

/// Returns for each cluster whether it is active, and whether that is pinned.
fn roles(world: &World) -> Vec<(bool, bool)> {
    world
        .fork
        .clusters
        .iter()
        .map(|it| (it.runs_clients(), it.is_pinned()))
        .collect()
}

#[test]
fn a_switch_pushes_one_commit_and_ignores_the_checkout() {
    let world = World::replicating(2);
    let workspace = &world.fork.workspace;
    workspace.shell("echo '# draft' >>flux/clusters/prod-sfo1/state/role.yaml && git add flux");
    world
        .run(SWITCH)
        .exits(0)
        .says("Both regions run, so no data is lost")
        .says("Lost data  none");
    assert_eq!(world.fork.log(), "Fail over production to sfo1\nFork");
    let added =
        workspace.shell("git -C home/fork.git show main | sed -n 's/^+ *\\([-A-Za-z#]\\)/\\1/p'");
    let setting = |name: &str| world.fork.clusters[SFO1].setting(name);
    let images = [("engine", "ENGINE_TAG"), ("control", "CONTROL_TAG")]
        .map(|(name, tag)| format!("{}/{name}:{}", setting("IMAGE_REPOSITORY"), setting(tag)));
    let dns = r#"ACTIVE_REGION_DNS: "10.220.0.10""#;
    let expected = [
        "active_region: sfo1",
        "# It verified these images as a standby, and starts them without the registry.",
        &format!("held_images: [{}]", images.join(", ")),
        r#"DATABASE_ROLE: "standby""#,
        dns,
        &format!(r#"HELD_IMAGES: "{}""#, images.join(",")),
        r#"DATABASE_ROLE: "active""#,
        dns,
    ];
    assert_eq!(added, expected.join("\n"));
    assert_eq!(roles(world), [(false, false), (true, false)]);
    world.pass(1);
    assert_eq!(world.writes(NYC1), [0, 1, 2]);
}

#[test]
#[ignore = "exhaustive"]
fn the_roles_reach_git_after_a_kill_at_any_object_of_flux() {
    let world = World::replicating(2);
    // Each cluster has three objects to pin and to release.
    assert!(world.kill_after_each_patch(SWITCH) >= 12);
    assert_eq!(world.fork.log(), "Fail over production to sfo1\nFork");
    assert_eq!(roles(world), [(false, false), (true, false)]);
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn a_protected_branch_does_not_delay_the_service() {
    let world = World::replicating(2);
    world.fork.protect_branch();
    world
        .run(SWITCH)
        .exits(2)
        .says("prod-sfo1 serves InferaDB")
        .says("Merge the branch `failover/production-sfo1`");
    // Git still calls the promoted region a standby.
    world
        .run("replicate production --yes")
        .exits(0)
        .says("Make prod-nyc1 a standby of prod-sfo1");
    assert_eq!(roles(world), [(false, true), (true, true)]);
}

#[test]
fn a_switch_deploys_no_change_that_awaits_apply() {
    let world = World::replicating(2);
    let workspace = &world.fork.workspace;
    workspace
        .run("init production --set replicas.engine.max=7 --set dns_record=authz")
        .exits(0);
    workspace.shell("git commit -qam Pending && git push -q origin main");
    world.run(SWITCH).exits(0);
    assert_eq!(roles(world), [(false, false), (true, false)]);
    for cluster in &world.fork.clusters {
        let settings = ["ENGINE_REPLICAS_MAX", "DNS_RECORD"].map(|key| cluster.setting(key));
        assert_eq!(settings, ["15", "api"]);
    }
    world.fork.pull();
    assert_eq!(
        workspace.shell("git grep -l authz -- flux/clusters || true"),
        ""
    );
}

#[test]
fn data_is_only_lost_with_consent_whatever_the_clocks_say() {
    let world = World::replicating(2);
    world.databases().is_cut = true;
    world.pass(10);
    for (options, code, message) in [
        ("--dry-run", 0, "seconds of data will be lost"),
        ("", 2, "without a terminal"),
        ("--yes", 2, "pass `--max-loss`"),
    ] {
        let run = world.run_without_changes(&format!("failover production --to sfo1 {options}"));
        run.exits(code)
            .says(message)
            .says("The standby cannot reach the old database");
    }
    for is_running in [true, false] {
        world.set_running(NYC1, is_running);
        for skew in [-3_600_000, -600_000, 600_000] {
            world.databases().sites[SFO1].skew = skew;
            world
                .run_without_changes(&format!("{SWITCH} --max-loss 9m59s"))
                .exits(2)
                .says("the promotion can lose");
        }
    }
}

#[test]
fn a_plan_shows_each_side_to_people_and_to_programs() {
    let world = World::replicating(2);
    world.databases().is_cut = true;
    world.pass(1);
    let dry_run = "failover production --to sfo1 --dry-run";
    let identity = world.databases().sites[NYC1].stamp().unwrap().identity;
    world
        .run(dry_run)
        .says(&format!(
            "prod-nyc1  unlocked  {identity}  1.nyc1  3000 bytes  2027-01-15T08:03"
        ))
        .says(&format!(
            "prod-sfo1  locked    {identity}  1.nyc1  2000 bytes  2027-01-15T08:02"
        ));
    let plan = world.run(&format!("{dry_run} --output json")).json();
    assert_eq!(plan["loss"], json!({ "kind": "bounded", "seconds": 71 }));
    assert_eq!(plan["databases"][1]["bytes"], 2000);
}

#[test]
fn no_limit_accepts_a_loss_without_a_bound() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    // The standby was down too, for an unknown time.
    world.set_running(SFO1, true);
    world
        .run_without_changes(PROMOTE)
        .exits(2)
        .says("has no bound");
    world
        .run(&format!("{SWITCH} --accept-any-loss"))
        .exits(0)
        .says("Lost data  no bound");
}

#[test]
fn a_slow_backup_delays_neither_the_report_nor_git() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    world.databases().sites[SFO1].is_stalled = true;
    let run = world
        .run(PROMOTE)
        .exits(2)
        .says("prod-nyc1 will not be locked")
        .says("the failover is complete");
    assert!(!world.fork.clusters[SFO1].is_pinned());
    let loss = run
        .stdout
        .lines()
        .find(|line| line.starts_with("Lost data  at most"))
        .unwrap();
    world.databases().sites[SFO1].is_stalled = false;
    world.run(PROMOTE).exits(0).says(loss);
}

#[test]
fn a_region_without_a_copy_is_not_promoted() {
    let world = World::new(2);
    world
        .run_without_changes(PROMOTE)
        .exits(2)
        .says("nothing replicates into it")
        .says("replicate production");
    world.set_running(NYC1, false);
    world
        .run_without_changes(PROMOTE)
        .exits(2)
        .says("restore production sfo1 --from REGION");
}

#[test]
fn an_abandoned_failover_can_be_cancelled_and_skips_no_check() {
    let world = World::replicating(2);
    let promote = format!("{PROMOTE} --promote");
    *world.failing.lock().unwrap() = Some("HandOver");
    world.run(&promote).exits(3).says("`--abort`");
    *world.failing.lock().unwrap() = None;
    world
        .run("replicate production --yes")
        .exits(0)
        .hides(&["deletes"]);

    world.kill_before("Commit", &promote);
    assert_eq!(world.writers(), [] as [usize; 0]);
    let refusal = world.run("replicate production --yes").exits(2);
    world
        .follow(&refusal, "--yes")
        .exits(0)
        .says("Aborted the failover to sfo1");
    world.pass(1);
    assert_eq!(world.writes(SFO1), [0, 1, 2]);

    world.kill_before("Commit", &promote);
    world.remove_standby(SFO1);
    world
        .run_without_changes(&promote)
        .exits(2)
        .says("can have a gap")
        .says("replicate production");
}

#[test]
fn a_decided_failover_can_only_be_finished() {
    let world = World::replicating(2);
    world.kill_before("Activate", &format!("{PROMOTE} --promote"));
    let refusal = world
        .run_without_changes(&format!("{SWITCH} --abort"))
        .exits(2);
    world
        .follow(&refusal, "--yes")
        .exits(0)
        .says("Lost data  none");
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn a_database_that_commits_nothing_needs_no_lock() {
    let world = World::replicating(2);
    *world.failing.lock().unwrap() = Some("prod-nyc1 /agent/fdb-agent step");
    world
        .run(&format!("{PROMOTE} --no-lock"))
        .exits(0)
        .says("prod-nyc1 will not be locked");
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn the_link_replaces_the_pods_of_the_old_region() {
    let world = World::replicating(2);
    *world.failing.lock().unwrap() = Some("prod-nyc1 ");
    world
        .run(&format!("{PROMOTE} --promote"))
        .exits(0)
        .says("Lost data  none");
    assert!(world.is_locked(NYC1));
}

#[test]
fn an_unready_standby_is_refused_before_any_lock() {
    let world = World::replicating(2);
    let objects = &world.fork.clusters[SFO1].objects;
    objects
        .lock()
        .unwrap()
        .retain(|path, _| !path.contains("/secrets/"));
    world
        .run_without_changes(SWITCH)
        .exits(2)
        .says("`--allow-unready`");
    world.run(&format!("{SWITCH} --allow-unready")).exits(0);
}

#[test]
fn what_is_not_understood_is_no_default() {
    let world = World::replicating(2);
    for key in ["stamp", "fence", "source", "operation", "lease", "ceiling"] {
        let valid = world.databases().sites[NYC1].get(key).to_owned();
        world.databases().sites[NYC1].set(key, "what");
        world
            .run_without_changes("replicate production --rebuild --yes")
            .exits(2)
            .says("has an unknown value");
        world.databases().sites[NYC1].set(key, valid);
    }
    // A region with a newer format must not count as silent, which would allow a promotion.
    world.databases().sites[NYC1].set("format", inferadb_agent_protocol::FORMAT + 1);
    for command in [PROMOTE, SWITCH] {
        world
            .run_without_changes(command)
            .exits(2)
            .says("only a later release knows");
    }
    world.databases().sites[NYC1].set("format", "");
    world.fork.clusters[SFO1].put(STATE, &json!({ "data": { "DATABASE_ROLE": "Standby" } }));
    world
        .run_without_changes(SWITCH)
        .exits(2)
        .says("`DATABASE_ROLE` is `Standby`");
}

#[test]
fn a_resumed_promotion_keeps_the_epoch_that_it_has_announced() {
    let world = World::replicating(3);
    let promote = format!("{PROMOTE} --promote");
    world.set_running(LON1, false);
    world.kill_before("Commit", &promote);
    world.set_running(LON1, true);
    world.run(&promote).exits(0);
    let stamp = world.databases().sites[SFO1].stamp().unwrap();
    assert_eq!(stamp.epoch.to_string(), "102.sfo1");
}
