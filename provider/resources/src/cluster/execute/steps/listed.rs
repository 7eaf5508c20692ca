//! Makes sure that listed machines are where the inventory says.

use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use planner::listed::{Presence, Stage};
use talos::client::Clients;
use talos::config::MachineConfig;
use talos::kubernetes::Node;
use tf_provider::{Diagnostic, Diagnostics, path};
use tokio::time::{Instant, sleep};

use crate::cluster::access::listed::{RESET_LOSS_TAG, STAGE_TAG, ask, entry_of, stage_name, tag};
use crate::cluster::execute::disk_writes::{check_planned, new_claims};
use crate::cluster::execute::image_loss::{ImageOwner, check_image};
use crate::cluster::execute::run::{
    BOOT_TIMEOUT, Context, Observed, ObservedNode, RESPONSE_TIMEOUT, Run,
};
use crate::cluster::spec::extensions::schematic_value;
use crate::cluster::spec::host_names::check_host_name;
use crate::cluster::spec::installation::Installation;
use crate::machine::hard_disk;

const SHORTEST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// Records that machines have responded with the cluster's certificate, before any step uses them.
/// From then on, they get no config in maintenance mode.
pub(crate) async fn confirm_machines(
    run: &Run<'_>,
    talos: &Clients,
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
    let nodes = observed.nodes();
    let losses: Vec<_> = nodes.iter().map(|node| reset_loss(talos, *node)).collect();
    // The plan of a reset has neither the machine's block nor, with write-only patches, its config.
    for (node, lost) in nodes.iter().zip(join_all(losses).await) {
        let recorded = tag(&node.machine.tags, RESET_LOSS_TAG).unwrap_or_default();
        if let Some(lost) = lost.filter(|lost| lost != recorded) {
            run.tag(node.machine, RESET_LOSS_TAG, &lost).await?;
        }
    }
    Ok(())
}

/// Says what a reset destroys besides the system disk's volumes. `None` if the machine has not told.
async fn reset_loss(talos: &Clients, node: ObservedNode<'_>) -> Option<String> {
    let config = entry_of(node.machine).and_then(|_| node.facts.config())?;
    let disks = Box::pin(talos.node(&node.address().ok()?).disks())
        .await
        .ok()?;
    let mut lost = config.volumes_lost_in_reset();
    // Talos finds its volumes by their labels, also when the patch that has placed them is gone.
    for disk in disks.iter().filter(|disk| !disk.is_system_disk) {
        let name = hard_disk(disk).name().to_owned();
        lost.extend(
            disk.system_volumes()
                .map(|it| format!("`{it}` on the disk {name}")),
        );
    }
    Some(lost.join(", and "))
}

/// Stops before a config that would write to a disk which the plan has not named, or strand the
/// volumes on it. A plan that could not read the cluster's secrets has not seen those volumes.
pub(super) async fn check_disks(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    config: &MachineConfig,
) -> Result<(), Diagnostics> {
    let running = node.facts.config();
    if let Some(running) = &running {
        let observed = &cx.observed.observation;
        check_host_name((node.facts, node.state), [running, config], observed)?;
    }
    let Some(listed) = cx.desired(&node.state.node)?.listed else {
        return Ok(());
    };
    let claims = new_claims(running.as_ref(), config);
    if claims.is_empty() {
        return Ok(());
    }
    let disks = Box::pin(cx.operation.talos.node(&node.address()?).disks()).await;
    let disks = disks.map_err(|error| unreadable(node, "disks", &error))?;
    let listed = listed.without_spent_entries(cx.run.prior());
    Ok(check_planned(&listed, &claims, &disks, cx.run.erasures)?)
}

/// Stops before an installer with which a machine would lose a part of its image. `running` is the
/// schematic that the machine reports.
pub(super) async fn check_next_image(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    running: Option<&str>,
    next: &Installation,
) -> Result<(), Diagnostics> {
    let (spec, prior) = (cx.run.spec, cx.run.prior());
    let owner = match cx.desired(&node.state.node)?.listed {
        Some(listed) => ImageOwner::from(&listed.without_spent_entries(prior)),
        None if has_planned_with(cx, node, running) => return Ok(()),
        None => ImageOwner {
            cloud: spec.cloud(),
            node: node.name(),
            path: path!("accept_image_loss"),
            accepted: spec.accepted_image_loss(prior),
        },
    };
    let client = cx.operation.talos.node(&node.address()?);
    let booted = client.booted_image().await;
    let booted = booted.map_err(|error| unreadable(node, "extensions", &error))?;
    let image_factory = &cx.run.region_context.image_factory;
    Ok(check_image(owner, (&booted, &node.machine.tags), next, image_factory).await?)
}

/// Returns whether the plan has known the schematic of a cloud's node, and so has named its losses.
/// No plan knows what an image has that somebody has built without an Image Factory.
fn has_planned_with(cx: &Context<'_>, node: ObservedNode<'_>, running: Option<&str>) -> bool {
    let saved = cx.run.recorder.saved_nodes().remove(&node.machine.id);
    let reported = schematic_value(cx.run.spec.cloud(), running).into_known();
    running.is_some() && saved.is_some_and(|saved| saved.schematic == reported)
}

/// Returns the name of a machine's installer in the Image Factory. Only the machine knows whether it
/// boots with Secure Boot, because that can be switched on and off in its firmware.
pub(super) async fn installer_name(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<String, Diagnostics> {
    let platform = cx.operation.talos.node(&node.address()?).platform().await;
    let mut platform = platform.map_err(|error| unreadable(node, "platform", &error))?;
    let of_cloud = cx.run.spec.cloud().descriptor().talos_installer.as_ref();
    if let Some(installer) = of_cloud.filter(|_| !cx.run.spec.lists_machines()) {
        installer.platform.clone_into(&mut platform.name);
    }
    Ok(platform.installer())
}

fn unreadable(node: ObservedNode<'_>, what: &str, error: &talos::client::Error) -> Diagnostic {
    Diagnostic::error(format!("Cannot read the {what} of node `{}`", node.name())).detail(format!(
        "{error}.\n\nThe machine was not changed. Apply again."
    ))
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
        let (answer, cause) = ask(&client, &entry, &node.machine.tags).await;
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
                "Its console shows whether the installation has failed. With its config, it must \
                 have its `address`. If it is in maintenance mode again, the next apply installs it."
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
