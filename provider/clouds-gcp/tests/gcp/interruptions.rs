//! Kills and lost responses at every call that changes something. A kill at a read leaves the same
//! objects.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::{MachineSpec, Result, Topology};
use futures_util::{StreamExt, stream};
use sandbox_core::ledger::{Call, Injection, Matcher, Outcome, Plane};
use sandbox_gcp::{PROJECT, Sandbox};
use tokio::sync::oneshot;

use crate::fixture::{Run, cluster_ref, counts, destroy, get, start};

fn is_change(call: &Call) -> bool {
    let is_read = |method: &str| {
        ["get", "list", "access"]
            .iter()
            .any(|verb| method.starts_with(verb))
    };
    call.plane == Plane::Cloud
        && call
            .action
            .split_once('.')
            .is_some_and(|(_, method)| !is_read(method))
}

/// Has every kind of object: Cloud NAT, an internal load balancer and a public one.
fn private(sandbox: &Sandbox) -> Run {
    let mut run = Run::new(sandbox);
    run.topology = Topology::Private;
    run.public_ingress = false;
    run
}

/// Drops the work after a call was executed, and before its response. Returns `false` if the work
/// ends first.
async fn kill_at<T>(
    sandbox: &Sandbox,
    call: impl FnMut(&Call) -> bool + Send + 'static,
    work: impl Future<Output = Result<T>>,
) -> bool {
    let (kill, killed) = oneshot::channel();
    let hook = sandbox
        .ledger()
        .on_answer(call, true, |_| async { kill.send(()).unwrap() });
    let was_killed = tokio::select! { biased; _ = killed => true, result = work => result.map(|_| false).unwrap() };
    // The callers assert the result.
    sandbox.ledger().make_optional(hook);
    sandbox.ledger().withdraw(hook);
    was_killed
}

fn nth_change(mut remaining: usize) -> impl FnMut(&Call) -> bool + Send {
    move |call| {
        remaining = remaining.saturating_sub(usize::from(
            is_change(call) && !matches!(call.outcome, Outcome::Failed(_)),
        ));
        remaining == 0
    }
}

/// Lists lag. A new Terraform process starts too slowly to notice, but a test does not.
async fn wait_until_anchors_are_listed(sandbox: &Sandbox) {
    let path = format!("/v1/projects/{PROJECT}/secrets");
    let listed = || get(sandbox, &path)["secrets"].as_array().map(Vec::len);
    let waiting = async {
        while listed() < counts(sandbox).get("secret").copied() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let limit = Duration::from_mins(1);
    tokio::time::timeout(limit, waiting).await.unwrap();
}

#[tokio::test]
#[ignore = "slow, needs gcp"]
async fn resumes_after_a_kill_at_every_change() {
    let sandbox = start().await;
    let changes = || {
        sandbox
            .ledger()
            .calls()
            .iter()
            .filter(|call| is_change(call) && call.outcome == Outcome::Ok)
            .count()
    };
    private(&sandbox).apply().await.unwrap();
    let expected = &counts(&sandbox);
    let creation = changes();
    destroy(&sandbox).await;
    let deletion = changes() - creation;
    assert!(
        creation > deletion && deletion > 50,
        "{creation} and {deletion}"
    );
    let resume = async |point: usize| {
        let sandbox = start().await;
        assert!(
            kill_at(&sandbox, nth_change(point), private(&sandbox).apply()).await,
            "{point} of {creation}"
        );
        wait_until_anchors_are_listed(&sandbox).await;
        let run = private(&sandbox);
        let (_, _, machine) = run.apply().await.unwrap();
        assert_eq!(
            (&counts(&sandbox), run.drift().await),
            (expected, Vec::new()),
            "{point}"
        );
        assert_eq!(
            *run.cloud.user_data(&machine.id).await.unwrap().unwrap(),
            b"secrets"
        );
        assert_eq!(
            kill_at(&sandbox, nth_change(point), Run::new(&sandbox).destroy()).await,
            point <= deletion,
            "{point}"
        );
        destroy(&sandbox).await;
    };
    stream::iter(1..=creation)
        .for_each_concurrent(4, resume)
        .await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn an_instance_that_is_listed_late_stays_only_with_the_same_config() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let spec = run
        .machine_spec(&run.apply().await.unwrap().0)
        .await
        .unwrap();
    for (index, user_data, creations) in [(1, "secrets", 0), (2, "other secrets", 1)] {
        let spec = MachineSpec {
            index,
            ..spec.clone()
        };
        let cluster = &cluster_ref();
        sandbox.configure(|config| config.listing_delay = Duration::from_secs(3));
        assert!(
            kill_at(
                &sandbox,
                |call| call.action == "instances.insert",
                run.cloud.create_machine(cluster, &spec)
            )
            .await
        );
        sandbox.configure(|config| config.listing_delay = Duration::ZERO);

        let insert = Matcher::action("instances.insert");
        let spec = MachineSpec {
            user_data: user_data.as_bytes().to_vec().into(),
            ..spec
        };
        let before = sandbox.ledger().count(&insert);
        let machine = run.cloud.create_machine(cluster, &spec).await.unwrap();
        assert_eq!(sandbox.ledger().count(&insert) - before, creations);
        assert_eq!(
            *run.cloud.user_data(&machine.id).await.unwrap().unwrap(),
            user_data.as_bytes()
        );
    }
    assert_eq!(counts(&sandbox)["instance"], 3);
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn lost_responses_create_nothing_twice() {
    let sandbox = start().await;
    private(&sandbox).apply().await.unwrap();
    let expected = counts(&sandbox);
    destroy(&sandbox).await;
    let actions: BTreeSet<String> = sandbox
        .ledger()
        .calls()
        .into_iter()
        .filter(is_change)
        .map(|call| call.action)
        .collect();

    let sandbox = start().await;
    for action in actions {
        sandbox
            .ledger()
            .inject(Matcher::action(action), Injection::LoseAnswer, Some(1));
    }
    private(&sandbox).apply().await.unwrap();
    assert_eq!(counts(&sandbox), expected);
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_second_apply_changes_nothing() {
    let sandbox = start().await;
    sandbox.configure(|config| config.page_size = 2);
    let run = private(&sandbox);
    run.apply().await.unwrap();
    let before = sandbox.ledger().newest();
    run.apply().await.unwrap();
    assert_eq!(
        sandbox
            .ledger()
            .calls_after(before)
            .into_iter()
            .find(is_change)
            .map(|call| call.action),
        None
    );
}
