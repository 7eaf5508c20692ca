//! The planner has all properties. Each test prints how many states and transitions it has checked.

use planner_model::{Bound, Config, Faults, Pod, Scenario, check};

use crate::scenarios::{
    AFTER_A_FAULT, AFTER_TWO_FAULTS, INTERRUPTED, UNDISTURBED, about, at_version_limits,
    autoscaling, containers, creations, pairs, servers, singles, then_any_change, updates,
    with_pod, with_pods,
};

pub(crate) fn holds(scenarios: &[Vec<Scenario>]) {
    let report = check(planner::plan, scenarios.concat());
    println!("{report}");
    assert!(report.transitions > 0 && report.counterexamples.is_empty());
}

#[test]
fn each_change_with_an_interruption() {
    holds(&[
        updates(
            &[
                servers(3, 2),
                servers(1, 2),
                containers(3, 2),
                containers(1, 0),
                autoscaling(),
            ],
            &singles(),
            INTERRUPTED,
        ),
        updates(
            &at_version_limits(servers(3, 1)),
            &about("both", singles()),
            INTERRUPTED,
        ),
        creations(INTERRUPTED),
    ]);
}

#[test]
fn each_change_after_a_fault() {
    holds(&[updates(
        &[servers(3, 2), containers(1, 2), autoscaling()],
        &singles(),
        AFTER_A_FAULT,
    )]);
}

#[test]
fn each_change_with_workloads() {
    let bases = [servers(1, 3), containers(1, 2), autoscaling()];
    holds(&bases.map(|base| updates(&with_pods(base), &singles(), UNDISTURBED)));
}

#[test]
fn each_change_while_the_volumes_cannot_be_read() {
    let bases = [servers(3, 0), servers(1, 1)].map(|base| with_pod(Pod::UnlistedVolume, base));
    holds(&[updates(&bases, &singles(), UNDISTURBED)]);
}

#[test]
fn a_fault_while_a_control_plane_node_has_a_local_volume() {
    let bases = [Pod::LocalVolume, Pod::UnlistedVolume].map(|pod| with_pod(pod, servers(3, 0)));
    holds(&[
        updates(&bases, &[Vec::new()], AFTER_A_FAULT),
        updates(&bases, &singles(), AFTER_A_FAULT),
    ]);
}

#[test]
fn each_change_while_a_health_check_fails() {
    let bases = [with_pod(Pod::Degraded, servers(3, 2))];
    holds(&[
        updates(&bases, &singles(), UNDISTURBED),
        updates(&bases, &[Vec::new()], AFTER_A_FAULT),
    ]);
}

/// As after the failure of a zone: a member of etcd is lost, and a worker is dead.
#[test]
fn two_faults_while_the_volumes_cannot_be_read() {
    holds(&[updates(
        &[with_pod(Pod::UnlistedVolume, servers(3, 2))],
        &[Vec::new()],
        AFTER_TWO_FAULTS,
    )]);
}

#[test]
#[ignore = "slow"]
fn workloads_with_a_second_change_an_interruption_or_a_fault() {
    let bases = [with_pods(servers(3, 2)), with_pods(autoscaling())].concat();
    holds(&[
        updates(&bases, &pairs(), UNDISTURBED),
        updates(&bases, &singles(), INTERRUPTED),
        updates(&bases, &singles(), AFTER_A_FAULT),
    ]);
}

#[test]
fn each_change_of_groups_with_a_drain_that_fails() {
    holds(&[updates(
        &[with_pod(Pod::Stuck, autoscaling())],
        &singles(),
        UNDISTURBED,
    )]);
}

#[test]
fn each_pair_of_changes() {
    holds(&[updates(
        &[servers(3, 3), containers(1, 2)],
        &pairs(),
        UNDISTURBED,
    )]);
}

#[test]
#[ignore = "slow"]
fn each_pair_of_changes_with_an_interruption() {
    holds(&[
        updates(
            &[
                servers(3, 3),
                servers(1, 2),
                containers(3, 2),
                containers(1, 1),
                autoscaling(),
            ],
            &pairs(),
            INTERRUPTED,
        ),
        updates(
            &at_version_limits(servers(3, 1)),
            &about("both", pairs()),
            INTERRUPTED,
        ),
    ]);
}

#[test]
#[ignore = "slow"]
fn each_pair_of_changes_after_a_fault() {
    holds(&[
        updates(&[servers(3, 2)], &pairs(), AFTER_A_FAULT),
        updates(
            &at_version_limits(servers(3, 1)),
            &about("both", pairs()),
            AFTER_A_FAULT,
        ),
    ]);
}

#[test]
#[ignore = "slow"]
fn larger_batches_and_a_second_pool() {
    let bases = [
        Config {
            batch: 2,
            ..servers(3, 4)
        },
        Config {
            has_storage_pool: true,
            ..servers(1, 3)
        },
    ];
    holds(&[INTERRUPTED, AFTER_A_FAULT].map(|bound| updates(&bases, &singles(), bound)));
}

#[test]
#[ignore = "slow"]
fn another_change_after_an_interruption() {
    let bases = [servers(3, 1), servers(1, 2), containers(1, 1)];
    holds(
        &[
            updates(&bases, &singles(), INTERRUPTED),
            creations(INTERRUPTED),
        ]
        .map(then_any_change),
    );
}

#[test]
#[ignore = "slow"]
fn two_interruptions() {
    let bound = Bound {
        interruptions: 2,
        faults: Faults::None,
    };
    holds(&[
        updates(
            &[
                servers(3, 0),
                servers(1, 2),
                containers(3, 1),
                autoscaling(),
            ],
            &singles(),
            bound,
        ),
        creations(bound),
    ]);
}

#[test]
#[ignore = "slow"]
fn a_fault_after_each_operation() {
    let bound = Bound {
        interruptions: 0,
        faults: Faults::DuringApply,
    };
    holds(&[
        updates(
            &[
                servers(3, 2),
                servers(1, 2),
                containers(3, 2),
                autoscaling(),
            ],
            &singles(),
            bound,
        ),
        creations(bound),
    ]);
}

#[test]
#[ignore = "slow"]
fn a_fault_and_an_interruption() {
    let bound = Bound {
        interruptions: 1,
        ..AFTER_A_FAULT
    };
    holds(&[updates(
        &[
            servers(3, 0),
            servers(1, 2),
            containers(3, 0),
            autoscaling(),
        ],
        &singles(),
        bound,
    )]);
}

#[test]
#[ignore = "slow"]
fn two_faults() {
    holds(&[updates(
        &[servers(3, 2)],
        &singles(),
        Bound {
            interruptions: 0,
            faults: Faults::BetweenApplies(2),
        },
    )]);
}
