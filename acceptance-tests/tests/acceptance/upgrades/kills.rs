//! Kills during an upgrade of Talos.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use terraform_driver::Kind;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use super::talos_in_place::{
    all, assert_available, configuration, create, finish, installed_after, instances, versions,
    wait_until_ready,
};
use crate::harness::kubernetes;
use crate::harness::running::Running;
use crate::harness::signals::Signal;
use crate::harness::world::World;

/// Returns a matcher for each different request, in the order in which they were sent. The
/// unchanged nodes count as one.
fn different_requests(calls: &[Call], upgraded: &[String]) -> Vec<Matcher> {
    let mut matchers: Vec<Matcher> = Vec::new();
    for call in calls {
        let mut matcher = Matcher {
            plane: Some(call.plane),
            action: Some(call.action.clone()),
            ..Matcher::default()
        };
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

/// Kills the provider or Terraform at the selected requests of an upgrade of two nodes, and each
/// time resumes the upgrade.
async fn resumes_after_kills(kind: Kind, signal: Signal, which: impl Fn(usize, &Matcher) -> bool) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = create(&world, kind, &configuration(&world, TALOS, 1)).await;
    let instances = instances(&workspace).await;
    let upgraded = [
        instances["control-plane-1"].clone(),
        instances["general-0"].clone(),
    ];
    // Back to the old version, without Terraform.
    let prepare = async || {
        for id in &upgraded {
            nodes.reinstall(id, PREVIOUS_TALOS);
        }
        wait_until_ready(nodes, &upgraded).await;
        workspace.plan().await.unwrap().has_changes();
        world.ledger().newest()
    };
    let before = prepare().await;
    workspace.apply_plan().await.unwrap().succeeds();
    let requests = different_requests(&world.ledger().calls_after(before), &upgraded);
    eprintln!("{} different requests", requests.len());

    let selected: Vec<_> = requests
        .into_iter()
        .enumerate()
        .filter(|(index, request)| which(*index, request))
        .collect();
    let points = selected.len();
    let mut kills = 0;
    for (_, request) in selected {
        let place = format!("{signal:?} at {request:?}");
        eprintln!("{place}");
        prepare().await;
        nodes.take_availability();
        // Requests that only some runs send are no failure.
        let killed = world
            .try_kill_planned_apply_at(&workspace, signal, request)
            .await
            .is_some();
        kills += usize::from(killed);
        let is_done = |id: &&String| nodes.talos_version(id).as_deref() == Some(TALOS);
        let done: BTreeSet<&String> = upgraded.iter().filter(is_done).collect();
        let resumed = world.ledger().newest();
        let second = workspace.apply().await.unwrap();
        assert_eq!(second.code, Some(0), "{place}: {}", second.report());
        let again = installed_after(&world, resumed);
        assert!(
            again.iter().all(|id| !done.contains(id)),
            "{place}: a node with the new version was installed again"
        );
        assert!(killed || again.is_empty(), "{place}");
        for id in &upgraded {
            let fallback = nodes.fallback_version(id);
            assert_eq!(fallback.as_deref(), Some(PREVIOUS_TALOS), "{place}");
        }
        assert_eq!(
            all(&versions(&world, &workspace).await),
            [TALOS].into(),
            "{place}"
        );
        assert_available(&nodes.take_availability(), 1);
        assert!(
            kubernetes::cordoned_nodes(&workspace).await.is_empty(),
            "{place}"
        );
        workspace.plan().await.unwrap().is_empty_plan();
    }
    assert!(
        kills > points / 2,
        "only {kills} of {points} applies were killed"
    );
    finish(&world, &workspace).await;
}

/// The provider does not learn the installer's result: on one node because it is killed, and on the
/// other because the connection breaks.
#[acceptance]
async fn keeps_the_running_version_if_an_installer_may_have_run(kind: Kind) {
    let cluster = Running::create(kind, |it| it.workers = 1).await;
    let world = &cluster.world;
    cluster.configure(|it| TALOS.clone_into(&mut it.talos_version));
    world
        .kill_provider_at(&cluster.workspace, Matcher::node("install"))
        .await;
    let upgrade = Matcher::talos("Upgrade").on(cluster.instance("general-0"));
    world.ledger().on_answer(upgrade, true, |_| async {});
    cluster.apply().await.succeeds();

    let nodes = world.nodes().unwrap();
    for id in ["control-plane-0", "general-0"].map(|node| cluster.instance(node)) {
        assert_eq!(nodes.talos_version(id).as_deref(), Some(TALOS));
        assert_eq!(nodes.fallback_version(id).as_deref(), Some(PREVIOUS_TALOS));
    }
}

#[acceptance(slow)]
async fn resumes_after_the_provider_was_killed_during_a_reboot(kind: Kind) {
    resumes_after_kills(kind, Signal::KillProvider, |_, request| {
        request.action.as_deref() == Some("Reboot")
    })
    .await;
}

// The next two tests share the requests: each request is a kill point once.

#[acceptance(slow)]
async fn resumes_after_the_provider_was_killed_at_any_request(kind: Kind) {
    resumes_after_kills(kind, Signal::KillProvider, |index, _| index % 2 == 0).await;
}

#[acceptance(slow)]
async fn resumes_after_terraform_was_killed_at_any_request(kind: Kind) {
    resumes_after_kills(kind, Signal::KillTerraform, |index, _| index % 2 == 1).await;
}
