//! Makes sure that listed machines are where the inventory says.

use std::time::Duration;

use futures_util::future::try_join_all;
use planner::listed::{Presence, Stage};
use talos::kubernetes::Node;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::{Instant, sleep};

use crate::cluster::access::listed::{STAGE_TAG, ask, entry_of, stage_name};
use crate::cluster::execute::run::{
    BOOT_TIMEOUT, Context, Observed, ObservedNode, RESPONSE_TIMEOUT, Run,
};

const SHORTEST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// Records that machines have responded with the cluster's certificate, before any step uses them.
/// From then on, they get no config in maintenance mode.
pub(crate) async fn confirm_machines(
    run: &Run<'_>,
    observed: &Observed,
) -> Result<(), Diagnostics> {
    for node in observed
        .nodes()
        .into_iter()
        .filter(|node| node.facts.talos.is_some())
    {
        let is_due = entry_of(node.machine).is_some_and(|entry| match entry.stage {
            Stage::Claimed => true,
            Stage::Known => false,
            // Its removal was reverted in time.
            Stage::Resetting => run.spec.nodes.contains_key(&entry.node),
        });
        if is_due {
            run.tag(node.machine, STAGE_TAG, stage_name(Stage::Known))
                .await?;
        }
    }
    Ok(())
}

/// Waits until each address gives an answer that the planner can act on.
pub(crate) async fn await_answers(
    cx: &Context<'_>,
    nodes: Vec<ObservedNode<'_>>,
) -> Result<(), Diagnostics> {
    cx.report("Waiting for the Talos API");
    let waits: Vec<_> = nodes
        .into_iter()
        .map(|node| await_answer(cx, node))
        .collect();
    try_join_all(waits).await.map(drop)
}

async fn await_answer(cx: &Context<'_>, node: ObservedNode<'_>) -> Result<(), Diagnostics> {
    let name = node.name();
    let entry = entry_of(node.machine)
        .ok_or_else(|| Diagnostic::error(format!("Node `{name}` has no UUID")).bug())?;
    let client = cx.operation.talos.node(&node.address()?);
    let has_config = cx.run.journal().unverified.contains(&node.machine.id);
    let leaves = !cx.run.spec.nodes.contains_key(&name);
    let started = Instant::now();
    let patience = if entry.stage == Stage::Known {
        RESPONSE_TIMEOUT
    } else {
        BOOT_TIMEOUT
    };
    loop {
        let (answer, cause) = ask(&client, &entry).await;
        let is_news = match entry.presence(&answer) {
            Presence::Responds | Presence::Misplaced => true,
            Presence::Waits => !has_config,
            Presence::Missing => leaves && entry.may_skip_reset(&answer, false),
        };
        if is_news {
            cx.run.journal().booting.remove(&node.machine.id);
            return Ok(());
        }
        let pause = (started.elapsed() / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        // Shortly before the deadline, because the apply's general timeout would hide the cause.
        if started.elapsed() >= patience || Instant::now() + LONGEST_PAUSE * 2 >= cx.run.deadline {
            let next_step = if entry.stage == Stage::Claimed {
                "Its console shows whether the installation has failed. It must keep its address \
                 with its config. If it is in maintenance mode again, the next apply installs it."
            } else {
                "Start the machine, or correct its `address`. If it is gone for good, remove its \
                 block, and list its node in `accept_unreachable` in the block `metal`."
            };
            return Err(Diagnostic::error(format!("Node `{name}` does not respond"))
                .detail(format!(
                    "At `{}`, {cause}.\n\n{next_step}",
                    client.address()
                ))
                .into());
        }
        sleep(pause).await;
    }
}

/// Refuses a listed machine that Kubernetes knows by another address. No later step would find its
/// Node object, so it would be removed without a drain.
pub(super) fn check_address(node: ObservedNode<'_>, object: &Node) -> Result<(), Diagnostics> {
    let address = node.address()?;
    if entry_of(node.machine).is_none() || object.internal_ips.contains(&address) {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "Node `{}` has another address in Kubernetes",
        node.name()
    ))
    .detail(format!(
        "Its internal addresses are [{}], but `address` is `{address}`. Change `address`, or \
             the kubelet's `nodeIP.validSubnets`.",
        object.internal_ips.join(", ")
    ))
    .into())
}
