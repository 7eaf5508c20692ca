//! Pools that a workload holds: the properties, planted bugs, and the words of plans.

use planner::{Holds, Objection, Observation, Plan, Step, plan};
use planner_model::{Apply, Bound, Config, Fault, Faults, Holder, Plans, Property, World};

use crate::bounds::holds;
use crate::planted_bugs::{altering, finds};
use crate::scenarios::{
    AFTER_A_FAULT, Changes, INTERRUPTED, UNDISTURBED, autoscaling, containers, pairs, servers,
    singles, then_any_change, updates,
};

const TWICE_INTERRUPTED: Bound = Bound {
    interruptions: 2,
    faults: Faults::None,
};

fn held(holder: Holder, base: Config) -> Config {
    Config {
        holder: Some(holder),
        ..base
    }
}

fn with_holders(bases: &[Config]) -> Vec<Config> {
    let both = |base: &Config| [Holder::Releases, Holder::Refuses].map(|kind| held(kind, *base));
    bases.iter().flat_map(both).collect()
}

fn changes_of_pools() -> Changes {
    [
        "more workers",
        "fewer workers",
        "worker type",
        "worker zones",
        "rename",
        "autoscaling",
    ]
    .map(|name| vec![name])
    .into()
}

#[test]
fn each_change_of_a_held_pool_with_an_interruption_or_a_fault() {
    let bases = with_holders(&[servers(1, 3), autoscaling()]);
    holds(&[INTERRUPTED, AFTER_A_FAULT].map(|bound| updates(&bases, &changes_of_pools(), bound)));
}

#[test]
#[ignore = "slow"]
fn a_held_pool_with_any_second_change() {
    let bases = with_holders(&[servers(1, 3), containers(1, 2), autoscaling()]);
    holds(&[
        updates(&bases, &pairs(), UNDISTURBED),
        updates(&bases, &singles(), AFTER_A_FAULT),
        then_any_change(updates(&bases[..1], &changes_of_pools(), INTERRUPTED)),
    ]);
}

#[test]
fn not_waiting_for_the_holder() {
    for base in [servers(1, 3), autoscaling()] {
        for change in ["fewer workers", "worker zones", "rename"] {
            finds(
                Property::Holds,
                held(Holder::Releases, base),
                &[change],
                UNDISTURBED,
                |spec, observed| altering(spec, observed, |step| step.awaited_holds.clear()),
            );
        }
    }
}

#[test]
fn counting_a_release_from_before_a_revert() {
    finds(
        Property::Holds,
        held(Holder::Releases, servers(1, 1)),
        &["fewer workers"],
        TWICE_INTERRUPTED,
        |spec, observed| {
            let mut observed = observed.clone();
            if let Some(Holds {
                announcement: Some(announcement),
                holders,
            }) = &mut observed.holds
            {
                for hold in holders.values_mut().flatten() {
                    if let Some(answer) = &mut hold.answer {
                        answer.announcement.clone_from(&announcement.id);
                    }
                }
            }
            plan(spec, &observed)
        },
    );
}

fn describe(config: Config, observed: &Observation) -> (Plan, String) {
    let plan = plan(&config.spec(), observed).unwrap();
    let text = plan.describe(&config.spec(), observed, "none", |_| Vec::new());
    (plan, text)
}

#[test]
fn a_plan_names_the_hold_and_its_revert_is_not_empty() {
    let base = held(Holder::Refuses, servers(1, 3));
    let smaller = base.with(&["fewer workers"]).unwrap();
    let world = World::with(base);
    assert_eq!(
        describe(smaller, &world.observe(smaller)).1,
        "1. Drain and delete 2 nodes: general-1, general-2\n   \
         Waits until the hold `holder` releases the nodes."
    );
    let refused = Apply::of(smaller).run(&world, &mut Plans::default()).world;
    assert_eq!(
        describe(base, &refused.observe(base)).1,
        "1. Announce the sizes of the worker pools, and that no node leaves\n\
         2. Update 2 nodes in place: general-1, general-2"
    );
}

#[test]
fn a_dead_node_is_replaced_without_a_release_even_in_another_zone() {
    let base = held(Holder::Refuses, servers(1, 3));
    let world = World::with(base);
    let world = Fault::Dies(world.machines[1].id).strike(&world).later();
    for changes in [&[][..], &["worker zones"]] {
        let run = Apply::of(base.with(changes).unwrap()).run(&world, &mut Plans::default());
        assert_eq!(run.stop, None, "{changes:?}");
    }
}

#[test]
fn an_unreadable_hold_holds_every_pool_and_the_cluster() {
    let base = held(
        Holder::Releases,
        servers(1, 1).with(&["storage pool"]).unwrap(),
    );
    let config = base.with(&["storage pool"]).unwrap();
    let mut observed = World::with(base).observe(config);
    let objections = |observed: &Observation| -> Vec<Objection> {
        let steps = describe(config, observed).0.steps.into_iter();
        steps
            .flat_map(|step| step.awaited_holds.into_values())
            .collect()
    };
    assert_eq!(objections(&observed), []);
    let holds = observed.holds.as_mut().unwrap();
    assert!(holds.of_cluster().is_empty());
    (holds.holders).insert("newer".to_owned(), Err("format 2".to_owned()));
    assert_eq!(holds.of_cluster().len(), 1);
    assert_eq!(
        objections(&observed),
        [Objection::Unreadable("format 2".to_owned())]
    );
}

#[test]
fn a_missing_announcement_is_a_change_only_for_a_holder() {
    let config = held(Holder::Releases, servers(1, 1));
    let mut observed = World::with(config).observe(config);
    observed.holds.as_mut().unwrap().announcement = None;
    let steps = describe(config, &observed).0.steps;
    assert!(matches!(steps[0].step, Step::Announce(_)));
    observed.holds = Some(Holds::default());
    assert_eq!(describe(config, &observed).1, "");
}
