//! Kills and lost responses at every call that changes something. A kill at a read leaves the same
//! objects.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use sandbox_core::ledger::{Call, Injection, Matcher};
use sandbox_digitalocean::Sandbox;
use tokio::sync::oneshot;

use crate::fixture::{Run, assert_complete, destroy, start};

/// Returns a matcher for each change among the calls.
fn changes(calls: &[Call]) -> Vec<Matcher> {
    let is_change = |call: &Call| {
        !["GET ", "Get", "List", "Head"]
            .iter()
            .any(|verb| call.action.starts_with(verb))
    };
    let earlier = |call: &Call| {
        calls
            .iter()
            .filter(|other| other.action == call.action && other.number < call.number)
            .count()
    };
    let changes = calls.iter().filter(|call| is_change(call));
    // How often it takes to delete a VPC depends on time.
    let changes =
        changes.filter(|call| !call.action.starts_with("DELETE /v2/vpcs") || earlier(call) == 0);
    changes
        .map(|call| Matcher::action(&call.action).after(earlier(call).try_into().unwrap()))
        .collect()
}

/// Returns the changes of a creation, and those of a deletion.
async fn all_changes() -> (Vec<Matcher>, Vec<Matcher>) {
    let sandbox = start().await;
    Run::new(&sandbox).apply().await.unwrap();
    let creation = changes(&sandbox.ledger().calls());
    let before = sandbox.ledger().newest();
    destroy(&sandbox).await;
    let deletion = changes(&sandbox.ledger().calls_after(before));
    assert!(
        creation.len() > 20 && deletion.len() > 20,
        "{} and {}",
        creation.len(),
        deletion.len()
    );
    (creation, deletion)
}

/// Drops the work after the call was executed, and before its response.
async fn kill_at(sandbox: &Sandbox, call: &Matcher, work: impl Future) {
    let (kill, killed) = oneshot::channel();
    sandbox
        .ledger()
        .on_answer(call.clone(), true, |_| async { kill.send(()).unwrap() });
    let was_killed = tokio::select! { biased; _ = killed => true, _ = work => false };
    assert!(was_killed, "{call:?} was not called");
}

#[tokio::test]
#[ignore = "exhaustive"]
async fn resumes_after_a_kill_at_every_change() {
    let (creation, deletion) = all_changes().await;
    let points = creation
        .iter()
        .cycle()
        .zip(deletion.iter().cycle())
        .take(creation.len().max(deletion.len()));
    let resume = async |(in_creation, in_deletion)| {
        let sandbox = start().await;
        // Terraform takes longer to start again than lists lag. The next test has the other case.
        sandbox.configure(|config| config.listing_delay = Duration::ZERO);
        kill_at(&sandbox, in_creation, Run::new(&sandbox).apply()).await;
        let run = Run::new(&sandbox);
        let (_, _, machine) = run.apply().await.unwrap();
        assert_complete(&sandbox);
        assert_eq!(
            *run.cloud.user_data(&machine.id).await.unwrap().unwrap(),
            b"secrets"
        );
        kill_at(&sandbox, in_deletion, Run::new(&sandbox).destroy()).await;
        destroy(&sandbox).await;
    };
    stream::iter(points).for_each_concurrent(10, resume).await;
}

#[tokio::test]
async fn a_droplet_that_is_listed_late_stays_only_with_the_same_config() {
    for (user_data, creations) in [("secrets", 0), ("other secrets", 1)] {
        let sandbox = start().await;
        let (region, cluster, _) = Run::new(&sandbox).apply().await.unwrap();
        let create = Matcher::action("POST /v2/droplets");
        sandbox.configure(|config| config.listing_delay = Duration::from_secs(4));
        kill_at(
            &sandbox,
            &create,
            Run::new(&sandbox).machine(&region, &cluster, 1),
        )
        .await;
        sandbox.configure(|config| config.listing_delay = Duration::ZERO);

        let run = Run {
            user_data,
            ..Run::new(&sandbox)
        };
        let before = sandbox.ledger().count(&create);
        let machine = run.machine(&region, &cluster, 1).await.unwrap();
        assert_eq!(sandbox.ledger().count(&create) - before, creations);
        assert_eq!(
            *run.cloud.user_data(&machine.id).await.unwrap().unwrap(),
            user_data.as_bytes()
        );
        assert_eq!(
            sandbox
                .inventory()
                .iter()
                .filter(|object| object.kind == "droplet")
                .count(),
            2
        );
    }
}

#[tokio::test]
async fn lost_responses_create_nothing_twice() {
    let (creation, deletion) = all_changes().await;
    let sandbox = start().await;
    let lose = |calls: Vec<Matcher>| {
        for call in calls.into_iter().filter(|call| call.skip % 2 == 0) {
            sandbox
                .ledger()
                .inject(call, Injection::LoseAnswer, Some(1));
        }
    };
    lose(creation);
    Run::new(&sandbox).apply().await.unwrap();
    assert_complete(&sandbox);
    lose(deletion);
    destroy(&sandbox).await;
}

#[tokio::test]
async fn a_tag_that_was_replaced_halfway_has_the_new_value() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let key = "inferadb.com/installs";
    let (_, cluster, machine) = run.apply().await.unwrap();
    run.cloud
        .tag_machine(&machine.id, key, "v1.14")
        .await
        .unwrap();
    kill_at(
        &sandbox,
        &Matcher::action("POST /v2/tags/{tag_id}/resources"),
        run.cloud.tag_machine(&machine.id, key, ""),
    )
    .await;
    assert_eq!(
        Run::new(&sandbox)
            .cloud
            .machines(&cluster.anchor_id)
            .await
            .unwrap()[0]
            .tags[key],
        ""
    );
}
