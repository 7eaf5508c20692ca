//! An approval holds only for what was shown, and a step only for what was observed.

use serde_json::json;

use super::world::{NYC1, PROMOTE, RESTORE, SFO1, World};
use crate::database::cluster::STATE;

fn move_back(world: &World) {
    world.run("replicate production --yes").exits(0);
    world.run("failover production --to nyc1 --yes").exits(0);
    world.pass(1);
}

#[test]
fn a_late_yes_does_not_empty_the_active_database() {
    let world = World::promoted();
    world.fork.pull();
    let question = world.ask("replicate production");
    move_back(world);
    question
        .answer()
        .exits(2)
        .says("the approved plan is out of date");
    assert_eq!(world.writers(), [NYC1]);
    assert_eq!(world.writes(NYC1), [0, 1, 2, 3]);
}

#[test]
fn nor_does_a_command_that_has_paused_before_its_deletion() {
    let world = World::promoted();
    world.fork.pull();
    world.before("Copy", || move_back(world));
    world
        .run("replicate production --yes")
        .exits(2)
        .says("has taken the lease");
    assert_eq!(world.writers(), [NYC1]);
    assert_eq!(world.writes(NYC1), [0, 1, 2, 3]);
}

#[test]
fn a_deletion_checks_that_its_source_is_still_there() {
    let world = World::replicating(2);
    world.before("Copy", || world.rebuild(NYC1));
    world.run("replicate production --rebuild --yes").exits(2);
    assert_eq!(world.writes(SFO1), [0, 1]);
}

#[test]
fn a_late_yes_to_a_promotion_measures_again() {
    for (limit, code, writer) in [
        ("", 2, NYC1),
        ("--max-loss 30s", 2, NYC1),
        ("--max-loss 1h", 0, SFO1),
    ] {
        let world = World::replicating(2);
        world.fork.services.answer_as("sfo1");
        world.databases().is_cut = true;
        world.set_running(NYC1, false);
        let question = world.ask(&format!("failover production --to sfo1 {limit}"));
        world.set_running(NYC1, true);
        world.pass(10);
        question.answer().exits(code);
        assert_eq!(world.writers(), [writer]);
        assert!(world.is_locked(1 - writer));
    }
}

#[test]
fn so_does_a_promotion_that_has_paused_before_its_decision() {
    let world = World::replicating(2);
    world.set_running(NYC1, false);
    world.before("Commit", || world.pass(61));
    world.run(PROMOTE).exits(2).says("the promotion can lose");
    assert!(world.is_locked(SFO1));
}

#[test]
fn a_late_yes_does_not_unlock_an_incomplete_copy() {
    let world = World::replicating(2);
    let question = world.ask("failover production --to sfo1 --promote");
    world.databases().sites[SFO1].is_stalled = true;
    world.run("replicate production --rebuild --yes").exits(2);
    question
        .answer()
        .exits(2)
        .says("its first copy is not complete");
    assert_eq!(world.writers(), [NYC1]);
    assert!(world.is_locked(SFO1));
}

#[test]
fn a_yes_to_a_switch_is_no_yes_to_a_promotion() {
    let world = World::replicating(2);
    let question = world.ask("failover production --to sfo1 --max-loss 1h");
    world.databases().is_cut = true;
    question.answer().exits(2).says("out of date");
    assert_eq!(world.writers(), [NYC1]);
}

#[test]
fn a_late_yes_does_not_restore_twice() {
    let world = World::replicating(2);
    let question = world.ask(RESTORE);
    world.run(&format!("{RESTORE} --yes")).exits(0);
    world.pass(1);
    question.answer().exits(2).says("out of date");
    assert_eq!(world.writes(NYC1), [0, 2]);
}

#[test]
fn a_lease_names_its_holder_until_it_expires_or_is_taken() {
    let world = World::replicating(2);
    world.kill_before("Commit", PROMOTE);
    world
        .fork
        .workspace
        .shell("git config user.email b@example.com");
    let dry_run = "failover production --to sfo1 --dry-run";
    world
        .run_without_changes(PROMOTE)
        .exits(2)
        .says("a@example.com holds the lease");
    world.run(&format!("{dry_run} --take-over")).exits(0);
    world.pass(6);
    world.run(PROMOTE).exits(0).says("b@example.com");
}

#[test]
fn a_command_that_has_paused_does_not_undo_the_roles_of_a_later_one() {
    let world = World::replicating(2);
    let later = json!({ "metadata": { "annotations": { "inferadb.com/pinned-for": "later" } } });
    world.before("Activate", move || {
        world.fork.clusters[SFO1].put(STATE, &later);
    });
    world
        .run("failover production --to sfo1 --yes")
        .exits(2)
        .says("another command has changed the role of prod-sfo1 meanwhile");
    assert!(!world.fork.clusters[SFO1].runs_clients());
    // A new run has seen that pin.
    world.run("failover production --to sfo1 --yes").exits(0);
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn nor_does_it_unpin_them() {
    let world = World::replicating(2);
    let later = json!({ "metadata": { "annotations": { "inferadb.com/pinned-for": "later" } } });
    world.before("Acknowledge", move || {
        world.fork.clusters[SFO1].put(STATE, &later);
    });
    world
        .run("failover production --to sfo1 --yes")
        .exits(2)
        .says("another command has changed the role of prod-sfo1 meanwhile");
}

#[test]
fn a_switch_names_the_standby_that_it_leaves_behind() {
    World::replicating(3)
        .run("failover production --to sfo1 --yes")
        .exits(0)
        .says("lon1 does not copy the active region. Run `flux inferadb replicate production lon1`")
        .hides(&["nyc1 does not copy"]);
}
