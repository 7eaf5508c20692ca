//! The checker can fail: each property finds a bug that is planted in the planner's input or
//! output.

use planner::{
    Action, Component, Etcd, Machine, Observation, Plan, PlannedStep, Power, Refusal, Spec, Step,
    Task, Trust, plan,
};
use planner_model::{Bound, Config, Planner, Property, check};

use crate::scenarios::{
    AFTER_A_FAULT, INTERRUPTED, UNDISTURBED, at_version_limits, autoscaling, servers, updates,
};

/// Returns the counterexample.
#[track_caller]
pub(crate) fn finds(
    property: Property,
    base: Config,
    changes: &[&'static str],
    bound: Bound,
    bug: Planner,
) -> Vec<String> {
    let scenarios = updates(&[base], &[changes.to_vec()], bound);
    let sound = check(plan, scenarios.clone());
    assert!(sound.counterexamples.is_empty(), "without the bug: {sound}");
    let report = check(bug, scenarios);
    let found = report
        .counterexamples
        .iter()
        .find(|(violation, _)| violation.0 == property);
    found
        .unwrap_or_else(|| panic!("{property:?} is not violated: {report}"))
        .1
        .clone()
}

pub(crate) fn misreading(
    spec: &Spec,
    observed: &Observation,
    bug: impl Fn(&mut Machine),
) -> Result<Plan, Refusal> {
    let mut observed = observed.clone();
    observed.machines.iter_mut().for_each(bug);
    plan(spec, &observed)
}

pub(crate) fn altering(
    spec: &Spec,
    observed: &Observation,
    bug: impl Fn(&mut PlannedStep),
) -> Result<Plan, Refusal> {
    let mut plan = plan(spec, observed)?;
    plan.steps.iter_mut().for_each(bug);
    Ok(plan)
}

pub(crate) fn skipping(
    spec: &Spec,
    observed: &Observation,
    is_skipped: fn(&Step) -> bool,
) -> Result<Plan, Refusal> {
    let mut plan = plan(spec, observed)?;
    plan.steps.retain(|planned| !is_skipped(&planned.step));
    Ok(plan)
}

#[test]
fn a_reboot_while_another_member_is_down() {
    let counterexample = finds(
        Property::Quorum,
        servers(3, 0),
        &["reboot patch"],
        AFTER_A_FAULT,
        |spec, observed| {
            misreading(spec, observed, |it| {
                it.etcd = Some(Etcd::Voter);
                it.power = Power::Responding;
                it.is_ready = true;
            })
        },
    );
    let expected = [
        "3 + 0 nodes, 1 at a time, Kubernetes 1.33",
        "control-plane-1 dies",
        "apply [\"reboot patch\"] (Slow)",
        "  Configure(Reboot) control-plane-0",
        "  violation after Reboot control-plane-0",
    ];
    assert_eq!(counterexample, expected);
}

#[test]
fn taking_an_unconfirmed_config_for_applied() {
    finds(
        Property::Access,
        servers(1, 1),
        &["network patch"],
        INTERRUPTED,
        |spec, observed| misreading(spec, observed, |it| it.has_unconfirmed_config = false),
    );
}

#[test]
fn an_unannounced_outage() {
    finds(
        Property::Quorum,
        servers(1, 0),
        &["Talos"],
        UNDISTURBED,
        |spec, observed| altering(spec, observed, |it| it.interrupts_api = false),
    );
}

#[test]
fn keeping_a_machine_that_has_left_etcd() {
    finds(
        Property::Membership,
        servers(3, 0),
        &["control-plane type"],
        INTERRUPTED,
        |spec, observed| {
            misreading(spec, observed, |machine| {
                if machine.etcd == Some(Etcd::Left) {
                    machine.etcd = Some(Etcd::Voter);
                    machine.is_drained = false;
                }
            })
        },
    );
}

#[test]
fn creating_all_machines_in_one_zone() {
    for change in ["worker type", "more workers"] {
        finds(
            Property::Placement,
            servers(1, 2),
            &[change],
            UNDISTURBED,
            |spec, observed| {
                let mut spec = spec.clone();
                spec.pools
                    .values_mut()
                    .for_each(|pool| pool.zones.truncate(1));
                plan(&spec, observed)
            },
        );
    }
}

#[test]
fn ignoring_the_version_of_a_pool() {
    finds(
        Property::Completeness,
        servers(1, 1),
        &["canary"],
        UNDISTURBED,
        |spec, observed| {
            let mut spec = spec.clone();
            spec.pools.values_mut().for_each(|pool| pool.talos = None);
            plan(&spec, observed)
        },
    );
}

#[test]
fn exceeding_max_unavailable() {
    finds(
        Property::Capacity,
        servers(1, 3),
        &["Talos"],
        UNDISTURBED,
        |spec, observed| {
            let mut spec = spec.clone();
            spec.pools
                .values_mut()
                .for_each(|pool| pool.max_unavailable += 1);
            plan(&spec, observed)
        },
    );
}

#[test]
fn starting_a_renamed_autoscaling_pool_at_its_minimum() {
    finds(
        Property::Capacity,
        autoscaling(),
        &["rename"],
        UNDISTURBED,
        |spec, observed| {
            plan(
                spec,
                &Observation {
                    applied_pools: ["apps", "general"].map(String::from).into(),
                    ..observed.clone()
                },
            )
        },
    );
}

#[test]
fn not_registering_replacements_with_the_ingress() {
    finds(
        Property::Capacity,
        servers(1, 3),
        &["worker type"],
        UNDISTURBED,
        |spec, observed| skipping(spec, observed, |step| matches!(step, Step::SetTargets(_))),
    );
}

#[test]
fn upgrading_nodes_before_their_replacement() {
    finds(
        Property::NoWaste,
        servers(1, 1),
        &["Talos", "worker generation"],
        UNDISTURBED,
        |spec, observed| {
            misreading(spec, observed, |machine| {
                machine.generation += u32::from(machine.talos < spec.talos);
            })
        },
    );
}

#[test]
fn waiting_for_a_dead_node() {
    finds(
        Property::NoWaste,
        servers(1, 1),
        &["patch"],
        AFTER_A_FAULT,
        |spec, observed| misreading(spec, observed, |it| it.is_unhealthy = false),
    );
}

#[test]
fn upgrading_other_components_before_the_api_servers() {
    finds(
        Property::Skew,
        servers(3, 1),
        &["Kubernetes"],
        UNDISTURBED,
        |spec, observed| {
            skipping(spec, observed, |step| {
                matches!(
                    step,
                    Step::Nodes {
                        action: Action::SetVersion(Component::ApiServer),
                        ..
                    }
                )
            })
        },
    );
}

#[test]
fn upgrading_talos_beyond_the_running_kubernetes() {
    finds(
        Property::Skew,
        at_version_limits(servers(1, 1))[0],
        &["both versions"],
        UNDISTURBED,
        |spec, observed| {
            plan(
                &Spec {
                    oldest_kubernetes: 0,
                    ..spec.clone()
                },
                observed,
            )
        },
    );
}

#[test]
fn not_marking_irreversible_steps() {
    for change in ["Talos", "Kubernetes", "disk", "CAs"] {
        finds(
            Property::Revert,
            servers(1, 1),
            &[change],
            INTERRUPTED,
            |spec, observed| altering(spec, observed, |it| it.is_irreversible = false),
        );
    }
}

#[test]
fn rebooting_before_an_installation_is_reverted() {
    let mut scenarios = updates(&[servers(1, 1)], &[vec!["Talos"]], INTERRUPTED);
    scenarios[0].others.push(vec!["reboot patch"]);
    let report = check(
        |spec, observed| misreading(spec, observed, |it| it.has_pending_installation = false),
        scenarios,
    );
    assert!(
        report
            .counterexamples
            .keys()
            .any(|violation| violation.0 == Property::Revert),
        "{report}"
    );
}

#[test]
fn using_new_cas_before_all_nodes_accept_them() {
    finds(
        Property::Credentials,
        servers(1, 1),
        &["CAs"],
        UNDISTURBED,
        |spec, observed| {
            misreading(spec, observed, |it| {
                it.trust = it.trust.max(Trust::OldAndNew);
            })
        },
    );
}

#[test]
fn upgrading_without_a_snapshot() {
    finds(
        Property::Snapshots,
        servers(1, 0),
        &["Talos"],
        UNDISTURBED,
        |spec, observed| skipping(spec, observed, |step| *step == Step::Task(Task::Snapshot)),
    );
}

#[test]
fn changing_an_addon_without_a_mark() {
    finds(
        Property::Completeness,
        servers(1, 0),
        &["add-on patch"],
        INTERRUPTED,
        |spec, observed| skipping(spec, observed, |step| *step == Step::Task(Task::MarkAddons)),
    );
}

#[test]
fn showing_only_the_first_step() {
    finds(
        Property::Approval,
        servers(3, 0),
        &["reboot patch"],
        UNDISTURBED,
        |spec, observed| {
            let mut plan = plan(spec, observed)?;
            plan.steps.truncate(1);
            Ok(plan)
        },
    );
}

#[test]
fn adding_a_member_while_a_lost_one_is_listed() {
    finds(
        Property::Convergence,
        servers(3, 0),
        &[],
        AFTER_A_FAULT,
        |spec, observed| skipping(spec, observed, |step| *step == Step::RemoveLostMembers),
    );
}

#[test]
fn refusing_without_a_way_out() {
    finds(
        Property::Convergence,
        servers(1, 1),
        &["reboot patch"],
        INTERRUPTED,
        |spec, observed| {
            let drained = observed.machines.iter().find(|machine| machine.is_drained);
            drained.map_or_else(
                || plan(spec, observed),
                |machine| Err(Refusal::Unhealthy(vec![machine.node.clone()])),
            )
        },
    );
}

#[test]
fn leaving_a_node_cordoned() {
    finds(
        Property::Completeness,
        servers(1, 2),
        &["fewer workers"],
        INTERRUPTED,
        |spec, observed| misreading(spec, observed, |it| it.is_drained = false),
    );
}
