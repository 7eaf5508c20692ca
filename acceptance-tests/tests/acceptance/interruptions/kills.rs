//! If Terraform or the provider is killed at any time, the next apply resumes without creating
//! anything twice. Only a finished resource that the state does not have yet needs an import.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use acceptance_macros::acceptance;
use regex::Regex;
use sandbox::ledger::{Call, Matcher, Outcome};
use terraform_driver::{Kind, process};

use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_finished;
use crate::harness::signals::Signal;
use crate::harness::world::{World, is_change};

/// Only ends the wait for a provider that outlives Terraform.
const PROVIDER_TIMEOUT: Duration = Duration::from_mins(1);

/// Kills the process at up to ten requests that are evenly spread over the apply, from the first to
/// the last. `which` selects some of them, so that several tests can share them.
async fn resumes_after_kills(
    kind: Kind,
    signal: Signal,
    which: impl Fn(usize) -> bool,
    configuration: impl Fn(&World) -> Configuration,
) {
    let world = World::start().await;
    let configuration = configuration(&world);
    let ledger = world.ledger();

    // The first apply is not killed. It shows which requests there are, and what must exist in the
    // end.
    let workspace = world.workspace(kind, &configuration);
    workspace.plan().await.unwrap().has_changes();
    let before = ledger.newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let mut calls = ledger.calls_after(before);
    let expected = world.inventory().await.counts();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;

    for point in (0..10).filter(|&point| which(point)) {
        // Because of polling, the number of requests varies between runs, and some are cancelled.
        // If the request was never answered, use the requests of that run and try again.
        let mut tries = 0;
        let (place, workspace) = loop {
            tries += 1;
            assert!(tries <= 5, "the request was not answered in five runs");
            let index = (calls.len() - 1) * point / 9;
            let call = &calls[index];
            let place = format!(
                "{signal:?} at request {} of {} ({:?} {} {})",
                index + 1,
                calls.len(),
                call.plane,
                call.service,
                call.action
            );
            eprintln!("{place}");
            let workspace = world.workspace(kind, &configuration);
            workspace.plan().await.unwrap().has_changes();
            let before = ledger.newest();
            let at = Matcher::number(before + 1 + index as u64);
            let Some(sent) = world
                .try_kill_planned_apply_at(&workspace, signal, at)
                .await
            else {
                calls = ledger.calls_after(before);
                // If the client cancels the request, nothing is killed.
                let missed = calls
                    .get(index)
                    .is_none_or(|call| call.outcome == Outcome::Open);
                assert!(
                    missed,
                    "{place}: the request was answered, but nothing was killed"
                );
                workspace.destroy().await.unwrap().succeeds();
                continue;
            };
            if signal == Signal::KillTerraform {
                let stopped = process::wait_until_ended(sent.provider, PROVIDER_TIMEOUT).await;
                assert!(
                    stopped.is_some(),
                    "{place}: the provider did not stop within {PROVIDER_TIMEOUT:?}"
                );
            }
            break (place, workspace);
        };

        let existing = world.inventory().await.machines();
        let mut second = workspace.apply().await.unwrap();
        // A kill can come after a resource is finished, and before the state has it. OpenTofu does
        // not always write its state at once, so it can lose both the region and the cluster.
        for _ in 0..2 {
            if second.code == Some(0) {
                break;
            }
            import_finished(&workspace, &second).await;
            second = workspace.apply().await.unwrap();
        }
        assert_eq!(second.code, Some(0), "{place}: {}", second.report());
        let now = world.inventory().await;
        assert_eq!(now.counts(), expected, "{place}: each resource exists once");
        assert!(
            now.machines().is_superset(&existing),
            "{place}: existing machines were replaced: {existing:?}, {:?}",
            now.machines()
        );
        assertions::one_etcd_cluster(&world).await;
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

/// Kills each apply at its first change that no apply was killed at, until one completes.
#[acceptance(every_cloud, slow)]
async fn resumes_after_a_kill_at_every_change(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let expected = world.inventory().await.counts();
    workspace.destroy().await.unwrap().succeeds();

    let killed = Arc::new(Mutex::new(BTreeSet::new()));
    let mut machines = BTreeSet::new();
    let random = Regex::new("[0-9a-f]{6,}").unwrap();
    for run in 1.. {
        assert!(run < 300, "the applies make no progress");
        let killed = Arc::clone(&killed);
        let mut counts = BTreeMap::new();
        let random = random.clone();
        let is_new = move |call: &Call| {
            if !is_change(call) || matches!(call.outcome, Outcome::Failed(_)) {
                return false;
            }
            let names = ["Name", "GroupName", "CidrBlock", "Bucket", "Key"]
                .map(|it| call.detail[it].as_str().unwrap_or_default());
            let change = format!(
                "{} {}",
                call.action,
                random.replace_all(&names.concat(), "")
            );
            let count = *counts
                .entry(change.clone())
                .and_modify(|count| *count += 1)
                .or_insert(1);
            killed
                .lock()
                .unwrap()
                .insert((change.clone(), count))
                .then(|| eprintln!("apply {run}: {change} ({count})"))
                .is_some()
        };
        let (outcome, sent) = world
            .try_signal_at(
                &workspace,
                &["apply", "-json", "-auto-approve"],
                Signal::KillProvider,
                is_new,
            )
            .await;
        machines.extend(world.inventory().await.machines());
        match (sent, outcome.code) {
            (Some(_), _) => {}
            (None, Some(0)) => break,
            // The provider was killed after it had finished a resource.
            (None, _) => import_finished(&workspace, &outcome).await,
        }
    }
    assert!(killed.lock().unwrap().len() > 10);
    assert_eq!(
        world.inventory().await.counts(),
        expected,
        "each resource exists once"
    );
    assert_eq!(
        machines.len(),
        2,
        "no instance was created twice: {machines:?}"
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

fn even(point: usize) -> bool {
    point.is_multiple_of(2)
}

fn odd(point: usize) -> bool {
    !even(point)
}

/// If the provider is killed during an update, Terraform loses its private state, which contains
/// the cluster's secrets.
async fn resumes_an_update_after_a_kill(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();
    let patched = configuration.with_cluster(|it| {
        it.extra = "config_patches = [yamlencode({ machine = { sysctls = { \"vm.max_map_count\" \
                    = \"262144\" } } })]"
            .to_owned();
    });
    workspace.write("main.tf", &patched.hcl()).unwrap();
    // After the dry run and the update of the first node, and the dry run of the second.
    world
        .kill_provider_at(&workspace, Matcher::talos("ApplyConfiguration").after(3))
        .await;

    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        world.inventory().await.machines(),
        machines,
        "the machines stay the same"
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn resumes_an_update_after_the_provider_was_killed(kind: Kind) {
    resumes_an_update_after_a_kill(kind).await;
}

#[acceptance(docker)]
async fn resumes_an_update_on_docker_after_the_provider_was_killed(kind: Kind) {
    resumes_an_update_after_a_kill(kind).await;
}

#[acceptance(aws, slow)]
async fn resumes_a_region_after_the_provider_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillProvider, even, World::region).await;
}

#[acceptance(slow)]
async fn resumes_a_region_after_terraform_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillTerraform, odd, World::region).await;
}

#[acceptance(every_cloud, slow)]
async fn resumes_a_cluster_after_the_provider_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillProvider, even, World::cluster).await;
}

#[acceptance(opentofu, slow)]
async fn resumes_a_cluster_after_terraform_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillTerraform, odd, World::cluster).await;
}

#[acceptance(aws, slow)]
async fn resumes_a_backup_store_after_the_provider_was_killed(kind: Kind) {
    resumes_after_kills(
        kind,
        Signal::KillProvider,
        |point| point % 3 == 0,
        World::backup,
    )
    .await;
}

#[acceptance(docker, slow)]
async fn resumes_a_cluster_on_docker_after_the_provider_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillProvider, even, World::cluster).await;
}

#[acceptance(docker, slow)]
async fn resumes_a_cluster_on_docker_after_terraform_was_killed(kind: Kind) {
    resumes_after_kills(kind, Signal::KillTerraform, odd, World::cluster).await;
}

#[acceptance(docker, slow)]
async fn resumes_a_backup_store_on_docker_after_the_provider_was_killed(kind: Kind) {
    resumes_after_kills(
        kind,
        Signal::KillProvider,
        |point| point % 3 == 0,
        World::backup,
    )
    .await;
}

#[acceptance(opentofu)]
async fn resumes_a_region_that_was_killed_halfway(kind: Kind) {
    resumes_after_kills(
        kind,
        Signal::KillTerraform,
        |point| point == 5,
        World::region,
    )
    .await;
}

#[acceptance(every_cloud, opentofu)]
async fn resumes_a_cluster_that_was_killed_halfway(kind: Kind) {
    resumes_after_kills(
        kind,
        Signal::KillProvider,
        |point| point == 4,
        World::cluster,
    )
    .await;
}

#[acceptance]
async fn resumes_a_backup_store_that_was_killed_halfway(kind: Kind) {
    resumes_after_kills(
        kind,
        Signal::KillProvider,
        |point| point == 6,
        World::backup,
    )
    .await;
}
