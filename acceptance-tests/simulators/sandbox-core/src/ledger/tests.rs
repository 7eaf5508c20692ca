//! Recording, injections, and their audit.

use super::*;
use serde_json::json;

fn begin(ledger: &Ledger, action: &str) -> Ticket {
    ledger.begin(
        Plane::Cloud,
        "ec2",
        action,
        json!({"Name": action, "Count": 2}),
    )
}

#[tokio::test]
async fn numbers_all_calls_in_one_sequence() {
    let ledger = Ledger::new();
    assert_eq!(begin(&ledger, "A").number(), 1);
    assert_eq!(
        ledger
            .begin(Plane::Talos, "i-1", "Version", json!({}))
            .number(),
        2
    );
    assert_eq!(ledger.count(&Matcher::plane(Plane::Talos)), 1);
    assert_eq!(ledger.calls_after(1).len(), 1);
}

#[tokio::test]
async fn injects_faults_after_skipped_calls_as_often_as_requested() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    ledger.inject(
        Matcher::cloud("ec2", "A").after(1),
        Injection::Fault(Fault::Throttle),
        Some(1),
    );
    assert_eq!(begin(&ledger, "B").fault().await, None);
    assert_eq!(begin(&ledger, "A").fault().await, None);
    assert_eq!(begin(&ledger, "A").fault().await, Some(Fault::Throttle));
    assert_eq!(begin(&ledger, "A").fault().await, None);
}

#[tokio::test]
async fn withdraws_injections() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    let id = ledger.inject(
        Matcher::any().with("Count", "2"),
        Injection::Fault(Fault::ServerError),
        None,
    );
    assert!(begin(&ledger, "A").fault().await.is_some());
    assert!(ledger.withdraw(id));
    assert!(begin(&ledger, "A").fault().await.is_none());
    assert!(!ledger.withdraw(id));
}

#[tokio::test]
async fn hooks_run_once_and_can_lose_the_response() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    let (sender, receiver) = tokio::sync::oneshot::channel();
    ledger.on_answer(Matcher::action("A"), true, |call| async move {
        let _ = sender.send(call.number);
    });
    assert_eq!(begin(&ledger, "B").answer().await, Answer::Send);
    assert_eq!(begin(&ledger, "A").answer().await, Answer::Lose);
    assert_eq!(receiver.await.ok(), Some(2));
    assert_eq!(begin(&ledger, "A").answer().await, Answer::Send);
    let outcomes: Vec<Outcome> = ledger
        .calls()
        .into_iter()
        .map(|call| call.outcome)
        .collect();
    assert_eq!(outcomes, [Outcome::Ok, Outcome::Lost, Outcome::Ok]);
}

#[tokio::test]
async fn waits_for_calls_that_complete_later() {
    let ledger = Ledger::new();
    let ticket = begin(&ledger, "A");
    let waiting = ledger.clone();
    let wait = tokio::spawn(async move {
        waiting
            .wait_answered(&Matcher::action("A"), 1, Duration::from_secs(5))
            .await
    });
    ticket.failed("Nope");
    ticket.answer().await;
    let calls = wait.await.ok().flatten().unwrap_or_default();
    assert_eq!(
        calls.first().map(|call| call.outcome.clone()),
        Some(Outcome::Failed("Nope".to_owned()))
    );
}

const THROTTLE: Injection = Injection::Fault(Fault::Throttle);

#[tokio::test]
#[should_panic(expected = "ledger/tests.rs")]
async fn a_sandbox_names_the_place_of_a_fault_that_never_happened() {
    let site = crate::site::Site::with_defaults().await.unwrap();
    site.ledger
        .inject(Matcher::action("A").after(1), THROTTLE, None);
    begin(&site.ledger, "A");
}

#[test]
#[should_panic(expected = "happened 1 of 2 times")]
fn a_counted_fault_must_happen_each_time() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    ledger.inject(Matcher::any(), THROTTLE, Some(2));
    begin(&ledger, "A");
}

#[test]
#[should_panic(expected = "happened 0 of 1 times: Fault(ServerError)")]
fn a_fault_that_another_one_hides_has_not_happened() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    ledger.inject(Matcher::any(), THROTTLE, None);
    ledger.inject(Matcher::any(), Injection::Fault(Fault::ServerError), None);
    begin(&ledger, "A");
}

#[test]
#[should_panic(expected = "happened 0 of 1 times: a hook")]
fn a_removed_hook_must_have_run() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    let id = ledger.on_answer(Matcher::any(), true, |_| async {});
    assert!(ledger.withdraw(id));
    ledger.clear();
}

#[tokio::test]
#[should_panic(expected = "happened 0 of 1 times: missing images")]
async fn a_node_must_ask_for_a_missing_image() {
    let site = crate::site::Site::with_defaults().await.unwrap();
    site.nodes.set_kubelet_image(false);
}

#[test]
fn an_optional_fault_need_not_happen() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    ledger.make_optional(ledger.inject(Matcher::any(), THROTTLE, None));
}

#[test]
#[should_panic(expected = "the first failure")]
fn the_audit_does_not_hide_another_failure() {
    let ledger = Ledger::new();
    let _audit = ledger.audit();
    ledger.inject(Matcher::any(), THROTTLE, None);
    panic!("the first failure");
}

#[test]
#[should_panic(expected = "nothing would check")]
fn refuses_an_injection_without_an_audit() {
    let ledger = Ledger::new();
    drop(ledger.audit());
    ledger.inject(Matcher::any(), THROTTLE, None);
}
