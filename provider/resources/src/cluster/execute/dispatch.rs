//! Runs one step of the planner, with as many nodes at a time as it allows.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use planner::{Action, NodeName, Plan, Step, Target, Task, Trust};
use talos::lifecycle::{Blocker, Operation};
use tf_provider::Diagnostics;
use tokio::time::sleep;

use super::capacity::Capacity;
use super::errors::health_check_error;
use super::progress::{Position, Warnings};
use super::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use super::steps::addons::{mark_addons, update_addons};
use super::steps::bootstrap::bootstrap_etcd;
use super::steps::change_disk::change_disk;
use super::steps::clean_up::clean_up;
use super::steps::configure::{
    configure_node, label_node, restart_pods, restart_system_pods, set_trust,
};
use super::steps::create_machines::{create_machines, start_machine};
use super::steps::groups::apply::{apply_groups, remove_groups, roll_groups};
use super::steps::install::{install_machines, resume_installation};
use super::steps::integration::{initialize_nodes, set_issuer};
use super::steps::listed::await_answers;
use super::steps::load_balancers::set_ingress_targets;
use super::steps::network::await_reverts;
use super::steps::rebuild::rebuild_machine;
use super::steps::remove::{discard_machines, remove_lost_members, remove_node, repel_pods};
use super::steps::restore_etcd::adapt_restored_objects;
use super::steps::snapshot::snapshot_etcd;
use super::steps::upgrade_kubernetes::{prepare_kubernetes, set_version, update_manifests};
use super::steps::upgrade_talos::{keep_installation, upgrade_talos};
use super::steps::verify::{contact_nodes, rejoin_etcd, verify_nodes};
use crate::cluster::spec::planning::talos_component;

/// How often to check whether the other workers are ready again. That only reads a running watch.
const RECHECK_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) async fn run_step(
    cx: &Context<'_>,
    plan: &Plan,
    step: &Step,
    position: Position<'_>,
) -> Result<(), Diagnostics> {
    let subject = subject(step);
    let progress = |line: &str| position.report(&subject, line);
    let warnings = Warnings::new(position, cx.run.is_on_docker());
    let blocked = |blocker: &Blocker| warnings.report(blocker);
    let cx = &Context {
        operation: Operation {
            progress: &progress,
            blocked: &blocked,
            ..cx.operation.clone()
        },
        ..*cx
    };
    match step {
        Step::Nodes {
            action,
            targets,
            at_once,
        } => {
            let all: BTreeMap<_, _> = cx
                .observed
                .nodes()
                .into_iter()
                .map(|node| (&node.state.id, node))
                .collect();
            let find = |target: &Target| Some((*all.get(&target.id)?, target.trust));
            let nodes: Vec<_> = targets.iter().filter_map(find).collect();
            // These actions handle all nodes in one call, so that the nodes share their requests.
            if matches!(action, Action::Contact | Action::Verify | Action::Discard) {
                run_action(cx, *action, &nodes, 0).await?;
            } else {
                Box::pin(roll(cx, *action, &nodes, targets, *at_once, position)).await?;
            }
        }
        Step::Create { nodes, kubernetes } => {
            if nodes.iter().any(|node| node.awaits_health_checks) {
                wait_for_health_checks(cx).await?;
            }
            if cx.run.spec.lists_machines() {
                Box::pin(install_machines(cx, nodes, kubernetes)).await?;
            } else {
                Box::pin(create_machines(cx, nodes, kubernetes)).await?;
            }
        }
        Step::RemoveLostMembers => Box::pin(remove_lost_members(cx)).await?,
        Step::SetTargets(targets) => set_ingress_targets(cx, targets).await?,
        Step::ApplyGroups { pool, sizes, trust } => {
            Box::pin(apply_groups(cx, pool, sizes, *trust)).await?;
        }
        Step::RollGroups { pool, trust } => Box::pin(roll_groups(cx, pool, *trust)).await?,
        Step::RemoveGroups { pool, zones } => Box::pin(remove_groups(cx, pool, zones)).await?,
        Step::Announce(pools) => {
            let announced = Box::pin(cx.within(RESPONSE_TIMEOUT).announce(pools)).await;
            announced.map_err(|error| cx.wait_error(error))?;
        }
        Step::Task(task) => {
            run_task(cx, plan, *task).await?;
            // Only after it has succeeded, because the planner does not choose a completed task
            // again.
            cx.run.journal().completed.insert(*task);
        }
    }
    Ok(())
}

async fn wait_for_health_checks(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let checks = &cx.run.spec.health_checks;
    Box::pin(cx.operation.wait_for_health_checks(checks))
        .await
        .map_err(health_check_error)
}

/// Returns what a step changes. Empty for the whole cluster.
fn subject(step: &Step) -> String {
    let nodes: Vec<&NodeName> = match step {
        Step::Create { nodes, .. } => nodes.iter().map(|new| &new.node).collect(),
        Step::Nodes { targets, .. } => targets.iter().map(|target| &target.node).collect(),
        Step::ApplyGroups { pool, .. }
        | Step::RollGroups { pool, .. }
        | Step::RemoveGroups { pool, .. } => {
            return format!("pool {pool}");
        }
        Step::RemoveLostMembers | Step::SetTargets(_) | Step::Announce(_) | Step::Task(_) => {
            return String::new();
        }
    };
    if let [only] = nodes[..] {
        only.to_string()
    } else {
        format!("{} nodes", nodes.len())
    }
}

fn run_task<'a>(
    cx: &'a Context<'_>,
    plan: &'a Plan,
    task: Task,
) -> BoxFuture<'a, Result<(), Diagnostics>> {
    match task {
        Task::AwaitReverts => Box::pin(await_reverts(cx)),
        Task::Bootstrap => Box::pin(bootstrap_etcd(cx)),
        Task::AdaptRestoredObjects => Box::pin(adapt_restored_objects(cx)),
        Task::Snapshot | Task::SnapshotWithNewCas => Box::pin(snapshot_etcd(cx, plan, task)),
        Task::InitializeNodes => Box::pin(initialize_nodes(cx)),
        Task::PrepareKubernetes => Box::pin(prepare_kubernetes(cx, plan)),
        Task::UpdateManifests => Box::pin(update_manifests(cx)),
        Task::MarkAddons => Box::pin(mark_addons(cx)),
        Task::UpdateAddons => Box::pin(update_addons(cx)),
        Task::RestartSystemPods => Box::pin(restart_system_pods(cx)),
        Task::RestartPods => Box::pin(restart_pods(cx)),
        Task::CleanUp => Box::pin(clean_up(cx)),
    }
}

/// Runs an action for the node at `index`. `Contact`, `Verify` and `Discard` run for all nodes.
fn run_action<'a>(
    cx: &'a Context<'_>,
    action: Action,
    nodes: &[(ObservedNode<'a>, Trust)],
    index: usize,
) -> BoxFuture<'a, Result<(), Diagnostics>> {
    let Some(&(node, trust)) = nodes.get(index) else {
        return Box::pin(async { Ok(()) });
    };
    let all = || nodes.iter().map(|(node, _)| *node).collect();
    match action {
        Action::Contact if cx.run.spec.lists_machines() => Box::pin(await_answers(cx, all())),
        Action::Contact => Box::pin(contact_nodes(cx, all())),
        Action::Verify => Box::pin(verify_nodes(cx, all())),
        Action::Discard => Box::pin(discard_machines(cx, all())),
        Action::Start if cx.run.spec.lists_machines() => Box::pin(resume_installation(cx, node)),
        Action::Start => Box::pin(start_machine(cx, node, trust)),
        Action::Configure(change) => Box::pin(configure_node(cx, node, change, trust, index == 0)),
        Action::SetVersion(component) => {
            Box::pin(set_version(cx, node, talos_component(component)))
        }
        Action::SetTrust => Box::pin(set_trust(cx, node, trust)),
        Action::SetIssuer(issuer) => Box::pin(set_issuer(cx, node, issuer)),
        Action::Label => Box::pin(label_node(cx, node)),
        Action::RepelPods(repels) => Box::pin(repel_pods(cx, node, repels)),
        Action::ChangeDisk => Box::pin(change_disk(cx, node)),
        Action::UpgradeTalos => Box::pin(upgrade_talos(cx, node, index == 0)),
        Action::KeepInstallation => Box::pin(keep_installation(cx, node)),
        Action::Rebuild => Box::pin(rebuild_machine(cx, node, trust)),
        Action::RejoinEtcd => Box::pin(rejoin_etcd(cx, node)),
        Action::Remove(_) => Box::pin(remove_node(cx, node)),
    }
}

/// Runs an action for `at_once` nodes at a time.
///
/// After a failure, or if another worker has gone down, no further node begins: a bad change would
/// spread, or the pool would exceed `max_unavailable`. Nodes that have begun are completed, so that
/// none is left drained.
async fn roll(
    cx: &Context<'_>,
    action: Action,
    nodes: &[(ObservedNode<'_>, Trust)],
    targets: &[Target],
    at_once: usize,
    position: Position<'_>,
) -> Result<(), Diagnostics> {
    let begin = |index: usize, name: String| async move {
        let progress = |line: &str| position.report(&name, line);
        let cx = Context {
            operation: Operation {
                progress: &progress,
                ..cx.operation.clone()
            },
            ..*cx
        };
        (index, run_action(&cx, action, nodes, index).await)
    };
    let mut running = FuturesUnordered::new();
    let mut capacity = Capacity::new(cx, action, nodes.first().map(|(node, _)| *node));
    let mut begun = 0;
    let mut is_surprised = false;
    let mut errors = Diagnostics::new();
    loop {
        let next = nodes
            .get(begun)
            .filter(|_| !errors.has_errors() && !is_surprised && running.len() < at_once);
        let is_changing = !running.is_empty();
        let check = async {
            let (node, _) = next?;
            let target = targets.iter().find(|target| target.id == node.state.id);
            if target.is_some_and(|target| target.awaits_health_checks)
                && let Err(error) = wait_for_health_checks(cx).await
            {
                return Some(Err(error));
            }
            loop {
                match capacity.is_as_observed(cx).await {
                    // A node can be not ready for a moment after its reboot. Ending the step for
                    // that would gain nothing while other nodes are still changing.
                    Ok(false) if is_changing => sleep(RECHECK_INTERVAL).await,
                    result => return Some(result.map(|may_begin| may_begin.then_some(*node))),
                }
            }
        };
        tokio::select! {
            Some((index, result)) = running.next() => {
                // The next node relies on this one being back, so it is checked from now on.
                if let Some((node, _)) = nodes.get(index).filter(|_| !action.deletes()) {
                    capacity.count_on(*node);
                }
                errors.extend(Result::err(result).into_iter().flatten());
            }
            Some(result) = check => match result {
                Ok(Some(node)) => {
                    capacity.do_without(node);
                    running.push(begin(begun, node.name()));
                    begun += 1;
                }
                Ok(None) => is_surprised = true,
                Err(error) => errors.extend(error),
            },
            else => return errors.into_result(),
        }
    }
}
