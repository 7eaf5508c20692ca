//! Each rule finds the bugs that it is there for.

use std::time::Duration;

use inferadb_recovery::{
    Action, Advice, Database, Observation, Observed, Plan, Reason, Refusal, Role, Step,
};
use inferadb_recovery_model::{Bounds, Bug, Rule, World, check, name};

use crate::starts::{
    overtaken_restore, promoted_third_region, rebuilt_beside_a_lost_standby, starts,
};

fn start(sites: usize, title: &str) -> World {
    let mut all = starts(World::new(sites)).into_iter();
    all.find(|(own, _)| *own == title).unwrap().1
}

#[track_caller]
fn finds(rule: Rule, title: &str, bug: Bug) {
    let world = start(2, title);
    let bounds = Bounds {
        commands: 2,
        disturbances: 1,
    };
    let counterexample = check(&world, bounds, bug).expect_err("the bug was not found");
    assert_eq!(counterexample.violation.rule, rule, "{counterexample}");
}

fn skip(decision: &mut Result<Plan, Refusal>, is_skipped: fn(Action) -> bool) {
    if let Ok(plan) = decision {
        plan.steps.retain(|step| !is_skipped(step.action));
    }
}

fn database(observation: &mut Observation, site: usize) -> Option<&mut Database> {
    let mut regions = observation.regions.iter_mut();
    match &mut regions.find(|region| region.name == name(site))?.database {
        Observed::Known(database) => Some(database),
        Observed::Unknown => None,
    }
}

#[test]
fn a_deletion_without_a_backup() {
    let bug = Bug::Decision(|decision| skip(decision, |action| action == Action::Save));
    finds(Rule::KeepsNewestData, "healthy regions", bug);
}

#[test]
fn a_replication_that_trusts_a_rebuilt_region() {
    let bug = Bug::Observation(|_, observation| {
        let rebuilt = database(observation, 0).and_then(|it| it.stamp);
        if let Some(standby) = database(observation, 1) {
            standby.stamp = standby.stamp.and(rebuilt);
            standby.source = standby.source.and(rebuilt);
        }
    });
    finds(Rule::KeepsNewestData, "a rebuilt active region", bug);
}

#[test]
fn transactions_without_guards() {
    let (_, world) = starts(World::new(2)).pop().unwrap();
    let bounds = Bounds {
        commands: 2,
        disturbances: 1,
    };
    assert!(check(&world, bounds, Bug::NoGuards).is_err());
}

#[test]
fn a_paused_failover_that_sets_its_roles_after_a_later_one() {
    finds(Rule::KeepsRoles, "healthy regions", Bug::UnguardedPins);
}

#[test]
fn a_restore_that_skips_no_counters() {
    let bug = Bug::Decision(|decision| {
        for step in decision.iter_mut().flat_map(|plan| &mut plan.steps) {
            if let Action::Activate(counter) = &mut step.action {
                *counter %= 10;
            }
        }
    });
    let bounds = Bounds {
        commands: 1,
        disturbances: 0,
    };
    let world = rebuilt_beside_a_lost_standby();
    let counterexample = check(&world, bounds, bug).expect_err("the bug was not found");
    assert_eq!(
        counterexample.violation.detail,
        "different data has the same stamp"
    );
}

#[test]
fn a_gate_that_prefers_the_old_region() {
    finds(Rule::OneWriter, "a returned region", Bug::GateIgnoresEpochs);
}

#[test]
fn a_promotion_that_does_not_lock_the_old_region() {
    let bug = Bug::Decision(|decision| {
        skip(decision, |action| {
            matches!(action, Action::HandOver(_) | Action::Seal)
        });
    });
    finds(Rule::OneWriter, "a cut link", bug);
}

#[track_caller]
fn finds_after_an_overtaken_restore(detail: &str, bug: Bug) {
    let bounds = Bounds {
        commands: 0,
        disturbances: 1,
    };
    let counterexample =
        check(&overtaken_restore(bug), bounds, bug).expect_err("the bug was not found");
    assert!(
        counterexample.violation.detail.starts_with(detail),
        "{counterexample}"
    );
}

#[test]
fn a_promotion_that_skips_no_counters() {
    let bug = Bug::Decision(|decision| {
        for step in decision.iter_mut().flat_map(|plan| &mut plan.steps) {
            if let Action::Activate(counter) = &mut step.action {
                *counter %= 100;
            }
        }
    });
    finds_after_an_overtaken_restore("the newer region yields to the older one", bug);
}

#[test]
fn a_restore_that_stays_delegated_beside_another_writer() {
    let bug = Bug::Decision(|decision| skip(decision, |action| action == Action::Withdraw));
    finds_after_an_overtaken_restore("a region is activated although", bug);
}

#[test]
fn a_loss_that_trusts_a_clock() {
    let bug = Bug::Observation(|world, observation| {
        let site = &world.sites[1];
        let minutes = site
            .echo
            .map(|echo| (world.now - echo).saturating_add_signed(site.skew));
        if let Some(standby) = database(observation, 1) {
            standby.age = minutes.map(|minutes| Duration::from_mins(minutes.into()));
        }
    });
    finds(Rule::BoundsLoss, "a lost region", bug);
}

#[test]
fn an_answer_that_approves_any_plan() {
    finds(Rule::KeepsNewestData, "a cut link", Bug::BlankApproval);
}

#[test]
fn advice_that_goes_in_a_circle() {
    let bug = Bug::Decision(|decision| {
        if let Err(refusal) = decision {
            refusal.advice = Advice::Review;
        }
    });
    finds(Rule::HasWayOut, "a reverted failover", bug);
}

#[test]
fn an_abort_that_leaves_the_lock() {
    let bug = Bug::Decision(|decision| skip(decision, |action| action == Action::TakeBack));
    finds(Rule::HasWayOut, "healthy regions", bug);
}

#[track_caller]
fn finds_in_one_command(detail: &str, world: &World, bug: Bug) {
    let bounds = Bounds {
        commands: 1,
        disturbances: 1,
    };
    let counterexample = check(world, bounds, bug).expect_err("the bug was not found");
    assert!(
        counterexample.violation.detail.starts_with(detail),
        "{counterexample}"
    );
}

fn is_retirement(decision: &Result<Plan, Refusal>) -> bool {
    let mut steps = decision.iter().flat_map(|plan| &plan.steps);
    steps.any(|step| matches!(step.action, Action::Delete(_)))
}

#[test]
fn a_deletion_of_a_region_that_does_not_answer() {
    let bug = Bug::Decision(|decision| {
        if let Err(Refusal {
            reason: Reason::MayHaveNewestData(region),
            ..
        }) = *decision
        {
            let action = Action::Delete(None);
            *decision = Ok(Plan {
                steps: vec![Step { region, action }],
                ..Plan::default()
            });
        }
    });
    let world = start(2, "a lost region");
    finds_in_one_command("the region with the only live copy", &world, bug);
}

#[test]
fn a_deletion_that_trusts_the_roles() {
    let bug = Bug::Decision(|decision| {
        if let Err(Refusal {
            reason: Reason::NotServing(region),
            ..
        }) = *decision
        {
            let action = Action::Delete(Some(name(0)));
            *decision = Ok(Plan {
                steps: vec![Step { region, action }],
                ..Plan::default()
            });
        }
    });
    let world = start(2, "a reverted failover");
    finds_in_one_command("the region with the only live copy", &world, bug);
}

#[test]
fn a_deleted_region_whose_lost_commits_are_not_saved() {
    let bug = Bug::Decision(|decision| {
        if is_retirement(decision) {
            skip(decision, |action| action == Action::Save);
        }
    });
    let world = start(2, "a returned region");
    finds_in_one_command("no verified backup has the commits", &world, bug);
}

#[test]
fn a_replication_that_outlives_its_standby() {
    let bug = Bug::Decision(|decision| skip(decision, |action| action == Action::RemoveStandbys));
    finds_in_one_command("mutations pile up", &start(2, "a cut link"), bug);
}

#[test]
fn a_deletion_that_silently_cuts_off_another_standby() {
    let bug = Bug::Decision(|decision| {
        for step in decision.iter_mut().flat_map(|plan| &mut plan.steps) {
            if let Action::Detach(region) = step.action {
                let action = Action::RemoveStandbys;
                *step = Step { region, action };
            }
        }
    });
    let world = start(3, "healthy regions");
    finds_in_one_command("another standby is removed", &world, bug);
}

#[test]
fn a_new_active_region_beside_the_data() {
    let bug = Bug::Decision(|decision| {
        if matches!(decision, Err(it) if matches!(it.reason, Reason::WouldServeNothing(_))) {
            *decision = Ok(Plan::default());
        }
    });
    let world = start(2, "a deleted active region");
    finds_in_one_command("an empty database becomes", &world, bug);
}

#[test]
fn an_old_checkout_that_ignores_a_fence_of_an_unknown_region() {
    let bug = Bug::Observation(|_, observation| {
        if observation.regions.len() < 3 {
            observation.absent.push(name(2));
        }
    });
    let [_, fenced, _] = promoted_third_region();
    finds_in_one_command("a region is activated although", &fenced, bug);
}

#[test]
fn an_old_checkout_that_ignores_the_standby_of_an_unknown_region() {
    let bug = Bug::Observation(|_, observation| {
        for region in &mut observation.regions {
            if region.role == Observed::Known(Role::StandbyOfUnknown) {
                region.role = Observed::Known(Role::Mixed);
            }
        }
    });
    let [with_roles, ..] = promoted_third_region();
    finds_in_one_command("a region is activated although", &with_roles, bug);
}

#[test]
fn a_gate_that_forgets_the_data_that_it_has_seen() {
    let bounds = Bounds {
        commands: 0,
        disturbances: 2,
    };
    let world = start(2, "a returned region");
    let counterexample = check(&world, bounds, Bug::GateForgets).expect_err("it was not found");
    let detail = &counterexample.violation.detail;
    assert!(
        detail.starts_with("a new database serves"),
        "{counterexample}"
    );
}
