//! Planted bugs for the rules about volumes, budgets, cordons, load balancers and revoked CAs.

use planner::{
    Action, Affinity, ConfigChange, Observation, Plan, Power, Refusal, Spec, Step, Task, plan,
};
use planner_model::{Config, Pod, Property};

use crate::planted_bugs::{altering, finds, misreading, skipping};
use crate::scenarios::{
    AFTER_A_FAULT, AFTER_TWO_FAULTS, UNDISTURBED, autoscaling, servers, with_pod,
};

fn overlooking(
    spec: &Spec,
    observed: &Observation,
    bug: impl Fn(&mut Observation),
) -> Result<Plan, Refusal> {
    let mut observed = observed.clone();
    bug(&mut observed);
    plan(spec, &observed)
}

#[test]
fn overlooking_volumes() {
    for (pod, change) in [
        (Pod::LocalVolume, "worker type"),
        (Pod::LocalVolume, "CAs"),
        (Pod::ZonalVolume, "fewer workers"),
    ] {
        for base in [servers(1, 3), autoscaling()] {
            finds(
                Property::Volumes,
                with_pod(pod, base),
                &[change],
                UNDISTURBED,
                |spec, observed| overlooking(spec, observed, |it| it.workloads.volumes.clear()),
            );
        }
    }
}

#[test]
fn changing_the_control_plane_while_the_volumes_cannot_be_read() {
    let base = with_pod(Pod::UnlistedVolume, servers(3, 0));
    let change = &["control-plane type"];
    finds(
        Property::Volumes,
        base,
        change,
        UNDISTURBED,
        |spec, observed| altering(spec, observed, |it| it.needs_workloads = false),
    );
    finds(
        Property::Foresight,
        base,
        change,
        UNDISTURBED,
        |spec, observed| {
            altering(spec, observed, |it| {
                it.needs_workloads &= it.step.deletes_nodes();
            })
        },
    );
}

#[test]
fn rejoining_etcd_without_regard_to_volumes() {
    finds(
        Property::Volumes,
        with_pod(Pod::LocalVolume, servers(3, 0)),
        &[],
        AFTER_A_FAULT,
        |spec, observed| overlooking(spec, observed, |it| it.workloads.volumes.clear()),
    );
    finds(
        Property::Volumes,
        with_pod(Pod::UnlistedVolume, servers(3, 0)),
        &[],
        AFTER_A_FAULT,
        |spec, observed| {
            altering(spec, observed, |it| {
                it.needs_workloads &= it.step.deletes_nodes();
            })
        },
    );
}

#[test]
fn counting_a_worker_on_which_the_pod_cannot_run() {
    let base = with_pod(
        Pod::ZonalVolume,
        servers(1, 3).with(&["storage pool"]).unwrap(),
    );
    finds(
        Property::Volumes,
        base,
        &["fewer workers"],
        UNDISTURBED,
        |spec, observed| {
            overlooking(spec, observed, |it| {
                for volume in &mut it.workloads.volumes {
                    let pools = spec
                        .pools
                        .keys()
                        .map(|pool| (pool.clone(), Some("c".to_owned())));
                    volume.affinity = Affinity::Pools(pools.collect());
                }
            })
        },
    );
}

#[test]
fn not_marking_the_loss_of_data() {
    let base = with_pod(Pod::LocalVolume, servers(1, 1));
    finds(
        Property::Revert,
        base,
        &["worker type"],
        UNDISTURBED,
        |spec, observed| altering(spec, observed, |it| it.is_irreversible = false),
    );
}

#[test]
fn shrinking_to_a_dead_worker() {
    finds(
        Property::Capacity,
        servers(1, 3),
        &["fewer workers"],
        AFTER_A_FAULT,
        |spec, observed| {
            misreading(spec, observed, |it| {
                if it.is_verified && it.etcd.is_none() {
                    it.power = Power::Responding;
                    it.is_ready = true;
                }
            })
        },
    );
}

#[test]
fn counting_a_cordoned_worker() {
    for change in ["fewer workers", "Talos"] {
        finds(
            Property::Capacity,
            servers(1, 3),
            &[change],
            AFTER_A_FAULT,
            |spec, observed| misreading(spec, observed, |it| it.is_cordoned = false),
        );
    }
}

#[test]
fn draining_before_a_node_is_added() {
    let base = with_pod(Pod::Stuck, servers(1, 1));
    finds(
        Property::Progress,
        base,
        &["Talos", "storage pool"],
        UNDISTURBED,
        |spec, observed| {
            let mut spec = spec.clone();
            if observed.machines.iter().any(|it| it.talos < spec.talos) {
                spec.pools.pop_last();
            }
            plan(&spec, observed)
        },
    );
}

#[test]
fn tainting_a_node_without_a_drain() {
    finds(
        Property::Evictions,
        servers(1, 2),
        &["worker taint"],
        UNDISTURBED,
        |spec, observed| {
            misreading(spec, observed, |it| {
                if it.config == ConfigChange::Drain {
                    it.config = ConfigChange::InPlace;
                }
            })
        },
    );
}

#[test]
fn evicting_pods_onto_a_worker_that_goes() {
    for change in ["rename", "fewer workers", "worker type"] {
        finds(
            Property::Evictions,
            servers(1, 3),
            &[change],
            UNDISTURBED,
            |spec, observed| {
                skipping(spec, observed, |step| {
                    matches!(
                        step,
                        Step::Nodes {
                            action: Action::RepelPods(_),
                            ..
                        }
                    )
                })
            },
        );
    }
}

#[test]
fn repairing_a_worker_before_a_lost_member() {
    let base = with_pod(Pod::UnlistedVolume, servers(3, 2));
    finds(
        Property::Progress,
        base,
        &[],
        AFTER_TWO_FAULTS,
        |spec, observed| {
            let mut plan = plan(spec, observed)?;
            let is_creation = |step: &Step| matches!(step, Step::Create { .. });
            if plan
                .steps
                .first()
                .is_some_and(|first| is_creation(&first.step))
                && let Some(removal) = plan.steps.iter().position(|it| it.step.deletes_nodes())
            {
                plan.steps.swap(0, removal);
            }
            Ok(plan)
        },
    );
}

fn awaiting_health_checks(
    spec: &Spec,
    observed: &Observation,
    awaits: bool,
) -> Result<Plan, Refusal> {
    altering(spec, observed, |it| {
        if let Step::Nodes { targets, .. } = &mut it.step {
            for target in targets {
                target.awaits_health_checks = awaits;
            }
        }
    })
}

#[test]
fn ignoring_health_checks() {
    let base = with_pod(Pod::Degraded, servers(1, 2));
    for change in ["reboot patch", "worker taint", "fewer workers"] {
        finds(
            Property::Health,
            base,
            &[change],
            UNDISTURBED,
            |spec, observed| awaiting_health_checks(spec, observed, false),
        );
    }
}

#[test]
fn repairing_only_when_health_checks_pass() {
    let base = with_pod(Pod::Degraded, servers(1, 2));
    finds(
        Property::Progress,
        base,
        &[],
        AFTER_A_FAULT,
        |spec, observed| awaiting_health_checks(spec, observed, true),
    );
}

#[test]
fn not_naming_a_budget() {
    let base = with_pod(Pod::Protected, servers(1, 2));
    finds(
        Property::Foresight,
        base,
        &["reboot patch"],
        UNDISTURBED,
        |spec, observed| overlooking(spec, observed, |it| it.workloads.budgets.clear()),
    );
}

#[test]
fn not_checking_budgets_first() {
    let base = with_pod(Pod::Protected, servers(1, 2));
    for change in ["CAs", "Talos", "worker type"] {
        finds(
            Property::Foresight,
            base,
            &[change],
            UNDISTURBED,
            |spec, observed| altering(spec, observed, |it| it.awaited_budgets.clear()),
        );
    }
}

#[test]
fn draining_while_etcd_is_full() {
    finds(
        Property::Foresight,
        servers(1, 1),
        &["Talos"],
        AFTER_A_FAULT,
        |spec, observed| overlooking(spec, observed, |it| it.is_etcd_full = false),
    );
}

#[test]
fn terminating_a_target() {
    finds(
        Property::Traffic,
        servers(1, 1),
        &["worker type"],
        UNDISTURBED,
        |spec, observed| {
            altering(spec, observed, |it| {
                if let Step::Nodes {
                    action: action @ Action::Remove(_),
                    ..
                } = &mut it.step
                {
                    *action = Action::Discard;
                }
            })
        },
    );
}

#[test]
fn hiding_that_revoked_cas_are_back() {
    let rotated = servers(1, 1).with(&["CAs"]).unwrap();
    finds(
        Property::Credentials,
        rotated,
        &[],
        AFTER_A_FAULT,
        |spec, observed| misreading(spec, observed, |it| it.accepts_revoked_cas = false),
    );
}

#[test]
fn rotating_without_a_new_snapshot() {
    finds(
        Property::Credentials,
        servers(1, 1),
        &["CAs"],
        UNDISTURBED,
        |spec, observed| {
            skipping(spec, observed, |step| {
                *step == Step::Task(Task::SnapshotWithNewCas)
            })
        },
    );
}

#[test]
fn not_marking_a_roll_whose_machines_cannot_return() {
    let base = Config {
        reattaches_machines: false,
        ..with_pod(Pod::Stuck, autoscaling())
    };
    finds(
        Property::Revert,
        base,
        &["patch"],
        UNDISTURBED,
        |spec, observed| altering(spec, observed, |it| it.is_irreversible = false),
    );
}
