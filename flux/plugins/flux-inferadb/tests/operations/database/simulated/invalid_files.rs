//! A recovery reads only what is deployed.

use super::world::{NYC1, PROMOTE, RESTORE, SFO1, World};
use crate::database::staging;

/// Edits that Flux ignores, or that concern another environment.
const EDITS: [&str; 11] = [
    "rm flux/clusters/*-sfo1/cluster.yaml",
    "sed -i /^pages_nobody:/d flux/clusters/*/cluster.yaml",
    "sed -i /^#/d flux/clusters/*/cluster.yaml",
    "echo 'drain_timout: 20m' >>environments/$name.yaml",
    "sed -i 's/restorable_days: .*/restorable_days: 4500/' environments/$name.yaml",
    "sed -i 's/^release: .*/release: {version: 9.9.9}/' environments/$name.yaml",
    "echo 'tags: [' >>environments/$name.yaml",
    "rm environments/$name.yaml",
    "for file in qa.yaml qa.roles.yaml; do echo '<<<<<<< HEAD' >environments/$file; done",
    "mkdir flux/clusters/qa-fra1; echo '<<<<<<< HEAD' >flux/clusters/qa-fra1/cluster.yaml",
    "mkdir flux/clusters/qa-lon1; echo 'name: qa-lon1' >flux/clusters/qa-lon1/cluster.yaml",
];

fn edit(world: &World, environment: &str, edit: &str) {
    let script = format!("name={environment}; {edit}");
    world.fork.workspace.shell(&script);
}

fn undo(world: &World) {
    let script = "git checkout -q . && git clean -qfd flux environments";
    world.fork.workspace.shell(script);
}

/// Pushes all edits but the deletion of the file.
fn merge_edits(world: &World, environment: &str) {
    for it in EDITS.iter().filter(|it| !it.starts_with("rm")) {
        edit(world, environment, it);
    }
    let script = "git add flux environments && git commit -qm Typos && git push -q origin main";
    world.fork.workspace.shell(script);
}

#[test]
fn no_edit_in_the_checkout_stops_a_recovery() {
    let world = World::replicating(2);
    for it in EDITS {
        edit(world, "production", it);
        for command in [
            "failover production --to sfo1",
            "replicate production",
            RESTORE,
        ] {
            world
                .run(&format!("{command} --dry-run"))
                .exits(0)
                .hides(&["warning:"]);
        }
        undo(world);
    }
}

#[test]
fn no_edit_on_the_branch_keeps_the_roles_from_git() {
    let world = World::replicating(2);
    merge_edits(world, "production");
    world.set_running(NYC1, false);
    world.run(PROMOTE).exits(0);
    assert_eq!(
        world.fork.log(),
        "Fail over production to sfo1\nTypos\nFork"
    );
    world.set_running(NYC1, true);
    world.run("replicate production --yes").exits(0);
    assert!(world.fork.clusters.iter().all(|it| !it.is_pinned()));
    assert_eq!(world.writers(), [SFO1]);
}

#[test]
fn a_region_with_invalid_settings_is_never_left_out() {
    let world = World::replicating(3);
    let file = "flux/clusters/prod-lon1/cluster.yaml";
    for it in [
        "echo '<<<<<<< HEAD' >",
        "sed -i /dns_address/d ",
        "rm flux/clusters/prod-lon1/cluster-settings.yaml ",
    ] {
        edit(world, "production", &format!("{it}{file}"));
        world
            .run_without_changes(PROMOTE)
            .exits(2)
            .says(file)
            .says("Git's history");
        undo(world);
    }
}

#[test]
fn roles_that_flux_has_not_got_stay_pinned() {
    let world = World::replicating(2);
    world.fork.protect_branch();
    world.set_running(NYC1, false);
    world.run(PROMOTE);
    world.fork.workspace.shell(
        "rm home/fork.git/hooks/update && echo 'active_region: sfo1' >environments/production.roles.yaml
         git commit -qam 'Without init' && git push -q origin main",
    );
    world.set_running(NYC1, true);
    world.run("replicate production --yes").exits(0);
    let promoted = &world.fork.clusters[SFO1];
    assert!(promoted.is_pinned() && promoted.runs_clients());
}

#[test]
#[ignore = "slow, needs terraform"]
fn no_edit_stops_a_drill() {
    let world = World::of("staging", 2);
    staging::create(&world.fork.workspace);
    edit(
        world,
        "staging",
        "echo 'dns_record: other' >>environments/$name.yaml",
    );
    world.run("drill staging --dry-run").exits(0);
    merge_edits(world, "staging");
    world
        .run("drill staging --yes")
        .exits(0)
        .says("continues with the active region's values");
    assert_eq!(world.writers(), [NYC1]);
}
