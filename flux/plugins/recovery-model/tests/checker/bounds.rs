//! No rule is broken within these bounds.

use inferadb_recovery_model::{Bounds, Bug, World, check, check_drill};

use crate::starts::{
    overtaken_restore, promoted_third_region, rebuilt_beside_a_lost_standby, starts,
};

fn holds(sites: usize, commands: u8, disturbances: u8) {
    holds_from(World::new(sites), commands, disturbances);
}

fn holds_without_git(sites: usize, commands: u8, disturbances: u8) {
    let mut new = World::new(sites);
    new.has_roles_in_clusters = true;
    holds_from(new, commands, disturbances);
}

fn holds_from(new: World, commands: u8, disturbances: u8) {
    let sites = new.sites.len();
    let bounds = Bounds {
        commands,
        disturbances,
    };
    let mut states = 0;
    let mut failures = Vec::new();
    for (title, world) in starts(new) {
        match check(&world, bounds, Bug::None) {
            Ok(count) => states += count,
            Err(counterexample) => failures.push(format!("From {title}:\n{counterexample}")),
        }
    }
    println!("{sites} regions, {bounds:?}: {states} states");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn two_regions_with_two_commands_and_a_disturbance() {
    holds(2, 2, 1);
}

#[test]
fn three_regions_with_a_command_and_a_disturbance() {
    holds(3, 1, 1);
}

#[test]
fn two_regions_with_their_roles_in_the_clusters() {
    holds_without_git(2, 1, 1);
}

#[test]
#[ignore = "slow"]
fn more_commands_and_regions_with_their_roles_in_the_clusters() {
    holds_without_git(2, 2, 1);
    holds_without_git(2, 1, 2);
    holds_without_git(3, 1, 1);
}

#[test]
fn a_restore_that_a_promotion_has_overtaken() {
    let bounds = Bounds {
        commands: 1,
        disturbances: 2,
    };
    if let Err(counterexample) = check(&overtaken_restore(Bug::None), bounds, Bug::None) {
        panic!("{counterexample}");
    }
}

#[test]
fn a_promoted_region_that_an_old_checkout_does_not_have() {
    let bounds = Bounds {
        commands: 1,
        disturbances: 1,
    };
    for world in promoted_third_region() {
        if let Err(counterexample) = check(&world, bounds, Bug::None) {
            panic!("{counterexample}");
        }
    }
}

#[test]
fn a_restore_into_a_rebuilt_region_whose_standby_is_lost() {
    let bounds = Bounds {
        commands: 1,
        disturbances: 2,
    };
    if let Err(counterexample) = check(&rebuilt_beside_a_lost_standby(), bounds, Bug::None) {
        panic!("{counterexample}");
    }
}

#[test]
fn a_drill_that_is_killed_twice_loses_nothing() {
    assert!(check_drill(2).unwrap() > 100);
}

#[test]
#[ignore = "slow"]
fn two_regions_with_three_commands_and_a_disturbance() {
    holds(2, 3, 1);
}

#[test]
#[ignore = "slow"]
fn two_regions_with_two_commands_and_two_disturbances() {
    holds(2, 2, 2);
}

#[test]
#[ignore = "slow"]
fn three_regions_with_two_commands_and_a_disturbance() {
    holds(3, 2, 1);
}

#[test]
#[ignore = "slow"]
fn three_regions_with_a_command_and_two_disturbances() {
    holds(3, 1, 2);
}
