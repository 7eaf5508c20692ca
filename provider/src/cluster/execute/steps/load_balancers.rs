//! The cluster's nodes in the API load balancer and in the region's ingress load balancer.

use std::net::Ipv4Addr;
use std::time::Duration;

use clouds::TargetHealth;
use planner::{Etcd, MachineId, Power};
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::{Instant, sleep};

use crate::cluster::execute::run::{Context, ObservedNode};
use crate::diagnostics;

/// How long ready nodes may take to become healthy targets. A load balancer can take minutes to
/// register one.
const HEALTHY_TIMEOUT: Duration = Duration::from_mins(5);
const INTERVAL: Duration = Duration::from_secs(1);

/// What this apply has set, so that only changes cost calls.
#[derive(Default)]
pub(crate) struct LoadBalancers {
    addresses: Option<Vec<Ipv4Addr>>,
    api_targets: Option<Vec<String>>,
    allows_ingress: bool,
}

impl LoadBalancers {
    /// Registers the control plane and opens the firewalls for the machines that exist. No node can
    /// join without that.
    pub(crate) async fn admit(&mut self, cx: &Context<'_>) -> Result<(), Diagnostics> {
        let run = cx.run;
        let region = &cx.run.region_context.region;
        let mut addresses: Vec<Ipv4Addr> = cx
            .observed
            .machines
            .iter()
            .filter_map(|machine| machine.public_ip)
            .collect();
        addresses.extend(
            region
                .nat_addresses
                .iter()
                .filter(|_| run.cluster.public_api == Some(true)),
        );
        if self.addresses.replace(addresses.clone()).as_ref() != Some(&addresses) {
            let allowed = run.cloud().allow_nodes(run.cluster, &addresses).await;
            allowed.map_err(|error| {
                diagnostics::apply_error(
                    "Cannot allow the nodes to reach the API load balancer",
                    &error,
                )
            })?;
        }
        let targets = api_targets(cx);
        if self.api_targets.replace(targets.clone()).as_ref() != Some(&targets) {
            set_api_targets(cx, &targets).await?;
        }
        if run.spec.ingress && !std::mem::replace(&mut self.allows_ingress, true) {
            run.cloud()
                .allow_ingress(run.cluster, region, true)
                .await
                .map_err(|error| ingress_error(&error))?;
        }
        Ok(())
    }
}

/// Load balancers refuse stopped machines.
fn api_targets(cx: &Context<'_>) -> Vec<String> {
    let machines = cx
        .observed
        .observation
        .machines
        .iter()
        .filter(|it| it.etcd > Some(Etcd::Left) && it.power != Power::Stopped);
    machines.map(|machine| machine.id.0.clone()).collect()
}

async fn set_api_targets(cx: &Context<'_>, targets: &[String]) -> Result<(), Diagnostics> {
    cx.run
        .cloud()
        .set_targets(&cx.run.cluster.api_target_group_ids, targets)
        .await
        .map_err(|error| {
            diagnostics::apply_error(
                "Cannot register the control-plane nodes with the API load balancer",
                &error,
            )
            .into()
        })
}

fn ingress_error(error: &clouds::Error) -> Diagnostics {
    diagnostics::apply_error(
        "Cannot register the workers with the ingress load balancer",
        error,
    )
    .into()
}

async fn set_own_targets(
    cx: &Context<'_>,
    own: &[String],
    targets: &[String],
) -> Result<(), Diagnostics> {
    let Some(ingress) = &cx.run.region_context.region.ingress else {
        return Ok(());
    };
    cx.run
        .cloud()
        .set_own_targets(&ingress.target_group_ids, own, targets)
        .await
        .map_err(|error| ingress_error(&error))
}

pub(crate) async fn set_ingress_targets(
    cx: &Context<'_>,
    targets: &[MachineId],
) -> Result<(), Diagnostics> {
    cx.report("Updating the targets of the ingress load balancer");
    let own: Vec<String> = cx
        .observed
        .machines
        .iter()
        .map(|machine| machine.id.clone())
        .collect();
    set_own_targets(
        cx,
        &own,
        &targets.iter().map(|id| id.0.clone()).collect::<Vec<_>>(),
    )
    .await
}

/// Closes the firewall of a cluster without `ingress`, after its groups have left the load balancer
/// too.
pub(crate) async fn close_ingress(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let run = cx.run;
    if run.spec.ingress || !run.cluster.allows_ingress {
        return Ok(());
    }
    // An interrupted apply can leave a worker in only some of the target groups, which no
    // observation shows.
    set_ingress_targets(cx, &[]).await?;
    run.cloud()
        .allow_ingress(run.cluster, &run.region_context.region, false)
        .await
        .map_err(|error| ingress_error(&error))
}

/// Takes a node out of its load balancer.
pub(crate) async fn deregister(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let id = &node.machine.id;
    if node.is_control_plane() {
        let remaining: Vec<String> = api_targets(cx)
            .into_iter()
            .filter(|other| other != id)
            .collect();
        wait_for_others(
            cx,
            &cx.run.cluster.api_target_group_ids,
            std::slice::from_ref(id),
        )
        .await?;
        return set_api_targets(cx, &remaining).await;
    }
    let ingress = cx
        .run
        .region_context
        .region
        .ingress
        .as_ref()
        .filter(|_| cx.run.spec.ingress || node.state.is_target);
    let Some(ingress) = ingress else {
        return Ok(());
    };
    wait_for_others(cx, &ingress.target_group_ids, std::slice::from_ref(id)).await?;
    set_own_targets(cx, std::slice::from_ref(id), &[]).await
}

/// Waits while the machines that leave are the only healthy targets, and others are registered.
pub(crate) async fn wait_for_others(
    cx: &Context<'_>,
    target_groups: &[String],
    leaving: &[String],
) -> Result<(), Diagnostics> {
    let started = Instant::now();
    loop {
        let targets = cx.run.cloud().targets(target_groups).await;
        let targets = targets.map_err(|error| {
            diagnostics::apply_error("Cannot read the targets of a load balancer", &error)
        })?;
        let serve = |leaves: bool| {
            targets.iter().any(|(id, health)| {
                *health == TargetHealth::Healthy && leaving.contains(id) == leaves
            })
        };
        if serve(false) || !serve(true) || targets.keys().all(|id| leaving.contains(id)) {
            return Ok(());
        }
        if started.elapsed() >= HEALTHY_TIMEOUT {
            return Err(
                Diagnostic::error("A load balancer would lose its last healthy target")
                    .detail(
                        "After five minutes, only the nodes to delete are healthy, so they stay. \
                         Check why the other targets fail their health checks. Then apply again.",
                    )
                    .into(),
            );
        }
        if started.elapsed() < INTERVAL {
            cx.report("Waiting for another healthy target of the load balancer");
        }
        sleep(INTERVAL.max(started.elapsed() / 20)).await;
    }
}
