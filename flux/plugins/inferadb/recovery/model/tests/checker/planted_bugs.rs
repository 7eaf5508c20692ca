//! Each rule finds the bugs that it is there for.

use std::time::Duration;

use inferadb_recovery::{Action, Advice, Database, Observation, Observed, Plan, Refusal};
use inferadb_recovery_model::{Bounds, Bug, Rule, check};

use crate::starts::{overtaken_restore, starts};

#[track_caller]
fn finds(rule: Rule, start: &str, bug: Bug) {
    let (_, world) = starts(2)
        .into_iter()
        .find(|(title, _)| *title == start)
        .unwrap();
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
    match &mut observation.regions[site].database {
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
fn a_failback_that_trusts_a_rebuilt_region() {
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
    let (_, world) = starts(2).pop().unwrap();
    let bounds = Bounds {
        commands: 2,
        disturbances: 1,
    };
    assert!(check(&world, bounds, Bug::NoGuards).is_err());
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
