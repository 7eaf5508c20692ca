//! The cluster's nodes in the API load balancer and in the region's ingress load balancer.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use clouds::TargetHealth;
use clouds::poll::Poll;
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

/// Returns the machines for the API load balancer.
///
/// A machine that has left etcd cannot serve the API. A stopped one would make the load balancer
/// refuse the whole registration.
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

/// Closes the firewall of a cluster without `ingress`.
///
/// Call it after all workers have left the load balancer, including those of groups. Otherwise, the
/// load balancer would send traffic to a closed port.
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

async fn read_targets(
    cx: &Context<'_>,
    target_groups: &[String],
) -> Result<BTreeMap<String, TargetHealth>, Diagnostic> {
    let targets = cx.run.cloud().targets(target_groups).await;
    targets.map_err(|error| {
        diagnostics::apply_error("Cannot read the targets of a load balancer", &error)
    })
}

/// Returns the ID of a node's machine, which a rebuild changes.
fn current_id(cx: &Context<'_>, node: ObservedNode<'_>) -> String {
    let id = &node.machine.id;
    cx.run.journal().rebuilt.get(id).unwrap_or(id).clone()
}

/// The registration of a node with its load balancer, which the node leaves before it stops.
///
/// Health checks would notice the stop only after connections have failed.
pub(crate) struct Membership<'a> {
    node: ObservedNode<'a>,
    target_groups: &'a [String],
    /// `None` if it is not registered, or an interrupted apply has begun to deregister it.
    health: Option<TargetHealth>,
}

impl<'a> Membership<'a> {
    /// Returns `None` for the workers of a cluster without the ingress.
    pub(crate) async fn of(
        cx: &Context<'a>,
        node: ObservedNode<'a>,
    ) -> Result<Option<Self>, Diagnostics> {
        let target_groups = match &cx.run.region_context.region.ingress {
            _ if node.is_control_plane() => &cx.run.cluster.api_target_group_ids,
            Some(ingress) if cx.run.spec.ingress || node.state.is_target => {
                &ingress.target_group_ids
            }
            _ => return Ok(None),
        };
        let health = read_targets(cx, target_groups)
            .await?
            .remove(&node.machine.id);
        Ok(Some(Self {
            node,
            target_groups,
            health,
        }))
    }

    /// Deregisters the node, and waits until its connections have ended.
    pub(crate) async fn leave(&self, cx: &Context<'_>) -> Result<(), Diagnostics> {
        cx.report("Leaving the load balancer");
        wait_for_others(
            cx,
            self.target_groups,
            std::slice::from_ref(&self.node.machine.id),
        )
        .await?;
        self.set(cx, None).await
    }

    pub(crate) async fn rejoin(&self, cx: &Context<'_>) -> Result<(), Diagnostics> {
        self.set(cx, Some(current_id(cx, self.node))).await
    }

    async fn set(&self, cx: &Context<'_>, target: Option<String>) -> Result<(), Diagnostics> {
        if !self.node.is_control_plane() {
            return set_own_targets(cx, &[current_id(cx, self.node)], target.as_slice()).await;
        }
        let mut targets = api_targets(cx);
        targets.retain(|other| *other != self.node.machine.id);
        targets.extend(target);
        set_api_targets(cx, &targets).await
    }

    /// Waits until `successor` gets the traffic that the node had. Otherwise, a pool could run out
    /// of healthy targets, because machines can boot faster than they pass health checks.
    pub(crate) async fn wait_until_healthy(
        &self,
        cx: &Context<'_>,
        successor: ObservedNode<'_>,
    ) -> Result<(), Diagnostics> {
        let pool = &self.node.machine.pool;
        // A node that was not a healthy target has no traffic to take over. And once a wait has
        // timed out in a pool, each further node would cost another five minutes.
        if self.health != Some(TargetHealth::Healthy)
            || cx.run.journal().pools_with_idle_targets.contains(pool)
        {
            return Ok(());
        }
        cx.report("Waiting for the health checks of the load balancer");
        let id = current_id(cx, successor);
        let mut poll = Poll::frequent(HEALTHY_TIMEOUT, Duration::from_secs(5));
        while read_targets(cx, self.target_groups).await?.get(&id) == Some(&TargetHealth::Unhealthy)
        {
            // This is no error. With `externalTrafficPolicy: Local`, only nodes with a pod of the
            // gateway pass the health checks.
            if !poll.pause().await {
                tracing::warn!(
                    node = successor.name(),
                    "the node fails the health checks of its load balancer"
                );
                cx.run
                    .journal()
                    .pools_with_idle_targets
                    .insert(pool.clone());
                break;
            }
        }
        Ok(())
    }
}

/// Waits while the machines that leave are the only healthy targets, and others are registered.
///
/// If they left now, the load balancer would have nowhere to send requests.
pub(crate) async fn wait_for_others(
    cx: &Context<'_>,
    target_groups: &[String],
    leaving: &[String],
) -> Result<(), Diagnostics> {
    let started = Instant::now();
    loop {
        let targets = read_targets(cx, target_groups).await?;
        let serve = |leaves: bool| {
            targets.iter().any(|(id, health)| {
                *health == TargetHealth::Healthy && leaving.contains(id) == leaves
            })
        };
        // There is nothing to wait for if another target serves, if the leaving ones do not serve
        // either, or if no other target exists.
        if serve(false) || !serve(true) || targets.keys().all(|id| leaving.contains(id)) {
            return Ok(());
        }
        if started.elapsed() >= HEALTHY_TIMEOUT {
            return Err(
                Diagnostic::error("A load balancer would lose its last healthy target")
                    .detail(
                        "After five minutes, only the nodes to stop are healthy, so they stay. \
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
