//! Kills during an upgrade of Talos. With `KILLS=all`, the tests kill at every different request.

use std::collections::BTreeSet;

use acceptance_tests::terraform::Kind;
use sandbox::ledger::{Call, Matcher};

use super::kills_at_every_request;
use crate::assertions;
use crate::signals::Signal;
use crate::upgrade_in_place::{
    all, assert_available, configuration, create, finish, installed_after, instances, versions, wait_until_ready,
};
use crate::world::World;

/// Returns a matcher for each different request, in the order in which they were sent. The unchanged nodes count as one.
fn different_requests(calls: &[Call], upgraded: &[String]) -> Vec<Matcher> {
    let mut matchers: Vec<Matcher> = Vec::new();
    for call in calls {
        let mut matcher = Matcher { plane: Some(call.plane), action: Some(call.action.clone()), ..Matcher::default() };
        if upgraded.contains(&call.service) {
            matcher = matcher.on(&call.service);
        }
        for key in ["resource", "path"] {
            if let Some(value) = call.detail[key].as_str() {
                matcher = matcher.with(key, value);
            }
        }
        if !matchers.contains(&matcher) {
            matchers.push(matcher);
        }
    }
    matchers
}

/// Kills the provider or Terraform at the selected requests of an upgrade of two nodes, and each time resumes the upgrade.
async fn resumes_after_kills(kind: Kind, signal: Signal, which: impl Fn(usize) -> bool) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = create(&world, kind, &configuration(&world, "v1.14.1", 1)).await;
    let instances = instances(&workspace).await;
    let upgraded = [instances["control-plane-1"].clone(), instances["general-0"].clone()];
    // Back to the old version, without Terraform.
    let prepare = async || {
        for id in &upgraded {
            nodes.reinstall(id, "v1.13.9");
        }
        wait_until_ready(nodes, &upgraded).await;
        workspace.plan().await.unwrap().has_changes();
        world.ledger().newest()
    };
    let before = prepare().await;
    workspace.apply_plan().await.unwrap().succeeds();
    let requests = different_requests(&world.ledger().calls_after(before), &upgraded);
    eprintln!("{} different requests", requests.len());

    for (_, request) in requests.into_iter().enumerate().filter(|(index, _)| which(*index)) {
        let place = format!("{signal:?} at {request:?}");
        eprintln!("{place}");
        prepare().await;
        nodes.take_availability();
        // Requests that only some runs send are no failure.
        let killed = world.kill_planned_apply_at(&workspace, signal, request).await.is_some();
        let is_done = |id: &&String| nodes.talos_version(id).as_deref() == Some("v1.14.1");
        let done: BTreeSet<&String> = upgraded.iter().filter(is_done).collect();
        let resumed = world.ledger().newest();
        let second = workspace.apply().await.unwrap();
        assert_eq!(second.code, Some(0), "{place}: {}", second.report());
        let again = installed_after(&world, resumed);
        assert!(again.iter().all(|id| !done.contains(id)), "{place}: a node with the new version was installed again");
        assert!(killed || again.is_empty(), "{place}");
        assert_eq!(all(&versions(&world, &workspace).await), ["v1.14.1"].into(), "{place}");
        assert_available(&nodes.take_availability(), 1);
        assert!(assertions::cordoned_nodes(&workspace).await.is_empty(), "{place}");
        workspace.plan().await.unwrap().is_empty_plan();
    }
    finish(&world, &workspace).await;
}

/// The two tests below share the requests. Without `KILLS=all`, they kill the apply at every eighth one.
fn selects(index: usize, remainder: usize) -> bool {
    index % if kills_at_every_request() { 2 } else { 8 } == remainder
}

#[tokio::test(flavor = "multi_thread")]
async fn resumes_after_the_provider_was_killed_at_any_request() {
    resumes_after_kills(Kind::Terraform, Signal::KillProvider, |index| selects(index, 0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn resumes_after_terraform_was_killed_at_any_request() {
    resumes_after_kills(Kind::OpenTofu, Signal::KillTerraform, |index| selects(index, 1)).await;
}
