//! Machines that the user lists: no history erases the wrong thing, and each rule is needed for that.

use planner::listed::{
    Answer, DiskRequest, Erasures, InstallRefusal, InstallRequest, InventoryEntry, Presence, Reset,
    ResetRefusal, Stage, check_install, check_volumes,
};
use planner::{Observation, Spec, plan};
use planner_model::listed::{Harm, Limits, Rules, check};

const ONE_APPLY: Limits = Limits {
    applies: 1,
    faults: 1,
};
const PRODUCT: Rules = Rules::PRODUCT;

#[track_caller]
fn is_harmless(limits: Limits) {
    let report = check(PRODUCT, limits);
    println!("{} applies", report.applies);
    assert!(report.counterexamples.is_empty(), "{report:#?}");
}

#[track_caller]
fn finds(harm: Harm, rules: Rules) {
    let report = check(rules, ONE_APPLY);
    assert!(report.counterexamples.contains_key(&harm), "{report:#?}");
}

#[test]
#[ignore = "slow"]
fn no_fault_makes_an_apply_do_harm() {
    is_harmless(ONE_APPLY);
}

#[test]
fn no_kill_makes_the_next_apply_do_harm() {
    is_harmless(Limits {
        applies: 2,
        faults: 0,
    });
}

#[test]
#[ignore = "slow"]
fn neither_do_kills_with_faults() {
    is_harmless(Limits {
        applies: 2,
        faults: 1,
    });
    is_harmless(Limits {
        applies: 1,
        faults: 2,
    });
}

#[test]
fn taking_the_first_of_two_matches() {
    finds(
        Harm::ErasedData,
        Rules {
            check_install: |request, machine, inventory| match check_install(
                request, machine, inventory,
            ) {
                Err(InstallRefusal::Matches(2)) => Ok(machine.disks.first()),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn a_volume_on_any_disk_once_one_is_given_up() {
    finds(
        Harm::ErasedData,
        Rules {
            check_volumes: |requests, disks, given_up| match check_volumes(
                requests, disks, given_up,
            ) {
                Err(writes) if !given_up.is_empty() => Ok(writes),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn installing_over_data_that_nobody_has_given_up() {
    finds(
        Harm::ErasedData,
        Rules {
            check_install: |request, machine, inventory| {
                let disk = request.disk.clone().map(|it| DiskRequest {
                    erases_data: true,
                    ..it
                });
                check_install(
                    &InstallRequest {
                        disk,
                        ..request.clone()
                    },
                    machine,
                    inventory,
                )
            },
            ..PRODUCT
        },
    );
}

#[test]
fn trusting_the_path_of_a_real_disk() {
    finds(
        Harm::ErasedData,
        Rules {
            check_install: |request, machine, inventory| match check_install(
                request, machine, inventory,
            ) {
                Err(InstallRefusal::HasIdentifier(_)) => Ok(machine.disks.last()),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn trusting_the_path_of_one_of_two_equal_disks() {
    finds(
        Harm::ErasedData,
        Rules {
            check_install: |request, machine, inventory| match check_install(
                request, machine, inventory,
            ) {
                Err(InstallRefusal::Unidentified(_)) => Ok(machine.disks.last()),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn installing_whatever_has_the_address() {
    finds(
        Harm::WrongMachine,
        Rules {
            check_install: |request, machine, _| match check_install(
                &InstallRequest {
                    uuid: None,
                    ..request.clone()
                },
                machine,
                &[],
            ) {
                Err(InstallRefusal::Matches(0) | InstallRefusal::Unidentified(_)) => Ok(None),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn resetting_whatever_has_the_address() {
    finds(
        Harm::UnplannedReset,
        Rules {
            check_reset: |entry, answer, is_given_up, planned| match entry.check_reset(
                answer,
                is_given_up,
                planned,
            ) {
                Err(ResetRefusal::Misplaced) => Ok(Reset::Erase),
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn draining_whatever_has_the_address() {
    finds(
        Harm::WrongDrain,
        Rules {
            plan: |spec, observed| {
                let released = observed
                    .released
                    .union(&observed.misplaced)
                    .cloned()
                    .collect();
                plan(
                    spec,
                    &Observation {
                        released,
                        misplaced: [].into(),
                        ..observed.clone()
                    },
                )
            },
            ..PRODUCT
        },
    );
}

#[test]
fn taking_unreachable_for_gone() {
    finds(
        Harm::Forgotten,
        Rules {
            check_reset: |entry, answer, _, planned| entry.check_reset(answer, true, planned),
            ..PRODUCT
        },
    );
}

#[test]
fn taking_a_stranger_in_maintenance_mode_for_a_reset() {
    finds(
        Harm::Forgotten,
        Rules {
            check_reset: |entry, answer, is_given_up, planned| {
                entry.check_reset(
                    answer,
                    is_given_up || matches!(answer, Answer::Waiting(_)),
                    planned,
                )
            },
            ..PRODUCT
        },
    );
}

#[test]
fn repairing_an_unhealthy_machine_like_an_instance() {
    finds(
        Harm::Forgotten,
        Rules {
            plan: |spec, observed| {
                plan(
                    &Spec {
                        lists_machines: false,
                        ..spec.clone()
                    },
                    observed,
                )
            },
            check_reset: |entry, answer, is_given_up, planned| match entry.check_reset(
                answer,
                is_given_up,
                planned,
            ) {
                Err(ResetRefusal::Unreachable) if !planned.resets.contains(&entry.id) => {
                    Ok(Reset::Skip)
                }
                other => other,
            },
            ..PRODUCT
        },
    );
}

#[test]
fn resetting_a_listed_machine_that_has_left_etcd() {
    let rules = Rules {
        plan: |spec, observed| {
            plan(
                &Spec {
                    lists_machines: false,
                    ..spec.clone()
                },
                observed,
            )
        },
        erasures: |configured, inventory| Erasures {
            resets: inventory.iter().map(|entry| entry.id.clone()).collect(),
            ..Erasures::of(configured, inventory)
        },
        ..PRODUCT
    };
    let report = check(
        rules,
        Limits {
            applies: 2,
            faults: 0,
        },
    );
    assert!(
        report.counterexamples.contains_key(&Harm::UnplannedReset),
        "{report:#?}"
    );
}

#[test]
fn falling_back_to_maintenance_mode_for_a_known_node() {
    finds(
        Harm::Unverified,
        Rules {
            presence: |entry, answer| -> Presence {
                InventoryEntry {
                    stage: Stage::Claimed,
                    ..entry.clone()
                }
                .presence(answer)
            },
            erasures: |configured, inventory| Erasures {
                installs: configured.clone(),
                ..Erasures::of(configured, inventory)
            },
            ..PRODUCT
        },
    );
}

#[test]
fn waiting_for_a_machine_that_an_interrupted_apply_has_reset() {
    finds(
        Harm::Stuck,
        Rules {
            may_skip_reset: |_, _, is_given_up| is_given_up,
            ..PRODUCT
        },
    );
}
