//! What happens before and after every reboot, and around a new `NoExecute` taint.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tf_provider::Diagnostics;

use super::load_balancers::Membership;
use super::volumes::check_volumes;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{BOOT_TIMEOUT, Context, ObservedNode, RESPONSE_TIMEOUT};

/// How long to wait for a node after a failure, to uncordon it.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(3);

/// Runs `change`, which stops the pods of a node. Before, it drains the node and takes it out of
/// its load balancer.
///
/// Otherwise, pods would be killed regardless of their budgets, and connections would fail. Both
/// are undone when the node is ready again, also after a failure.
pub(crate) async fn while_drained(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    change: BoxFuture<'_, Result<(), Diagnostics>>,
) -> Result<(), Diagnostics> {
    // The node runs no pods yet, and a drain could wait for an API that is not up. The planner
    // verifies the node later.
    if cx.run.is_creating() || (node.is_control_plane() && !node.state.is_voter()) {
        return change.await;
    }
    let address = &node.address()?;
    let name = &cx.kubernetes_name(node).await?;
    let observation = &cx.observed.observation;
    let is_only_member = node.is_control_plane() && observation.voters() == 1;
    // Without other API servers, the load balancer has nowhere else to send requests.
    let has_stand_in = !node.is_control_plane() || (observation.api_responds && !is_only_member);
    let membership = if has_stand_in {
        Membership::of(cx, node).await?
    } else {
        None
    };
    let membership = membership.as_ref();
    let changed = async {
        // A broken control-plane node may be why the API is down. A drain needs the API, so it
        // would block the reboot that repairs it.
        let may_repair_api =
            node.is_control_plane() && !observation.api_responds && !node.state.is_verified;
        if observation.drains_for_reboot(&node.state.node) && !may_repair_api {
            cx.operation.drain(name).await.map_err(lifecycle_error)?;
        }
        if let Some(membership) = membership {
            membership.leave(cx).await?;
        }
        if node.state.is_healthy_voter() && !is_only_member {
            // The planner has checked the quorum, but a drain can take long. If another member has
            // failed since, this reboot would stop etcd.
            let voters = cx.observed.addresses(planner::Machine::is_voter);
            cx.within(RESPONSE_TIMEOUT)
                .wait_for_quorum_without(&voters, address)
                .await
                .map_err(|error| cx.wait_error(error))?;
            // If the leader just stopped, etcd would refuse writes until it has elected another
            // one.
            cx.operation.move_etcd_leadership(&voters, address).await;
        }
        change.await
    };
    if let Err(error) = Box::pin(changed).await {
        // Otherwise, a failed step would leave a working node cordoned and without traffic.
        if let Err(error) =
            Box::pin(return_to_service(cx, node, membership, RECOVERY_TIMEOUT)).await
        {
            tracing::warn!(node = node.name(), %error, "the node stays cordoned, because it is not ready");
        }
        return Err(error);
    }
    // Without a quorum, this member cannot become healthy until others are repaired too. Waiting
    // for it would time out before the apply reaches them.
    if node.state.is_voter() && observation.healthy_voters() == 0 && !is_only_member {
        if let Some(membership) = membership {
            membership.rejoin(cx).await?;
        }
        return Ok(());
    }
    Box::pin(return_to_service(cx, node, membership, BOOT_TIMEOUT)).await
}

/// Waits until a node is ready, and uncordons it if a drain has cordoned it.
async fn return_to_service(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    membership: Option<&Membership<'_>>,
    time: Duration,
) -> Result<(), Diagnostics> {
    let operation = cx.within(time);
    let nodes = [node.address()?];
    let readiness = cx.readiness()?;
    let control_plane: &[String] = if node.is_control_plane() { &nodes } else { &[] };
    let wait = async {
        operation.wait_for_voters(control_plane, &[]).await?;
        operation.wait_for_machines(&nodes, readiness).await?;
        operation.wait_for_api_servers(control_plane).await?;
        let names = operation.node_names(&nodes).await?;
        // The load balancer only checks the port, and would send requests to a starting server.
        if node.is_control_plane() && membership.is_some() {
            for name in names.values() {
                operation.wait_for_api_server_pod(name).await?;
            }
        }
        Ok(names)
    };
    let names = Box::pin(wait).await.map_err(|error| cx.wait_error(error))?;
    Box::pin(check_volumes(cx, node)).await?;
    // The node rejoins its load balancer before it is uncordoned. After a kill, only the cordon
    // shows the next apply that the node is unfinished.
    if let Some(membership) = membership {
        membership.rejoin(cx).await?;
    }
    // A node is ready even if its CNI crashes after the reboot. The next node must stay up then.
    let names: Vec<String> = names.into_values().collect();
    Box::pin(operation.wait_for_kubernetes_nodes(&names, readiness))
        .await
        .map_err(|error| cx.wait_error(error))?;
    for name in &names {
        operation
            .uncordon(name)
            .await
            .map_err(|error| cx.wait_error(error))?;
    }
    match membership {
        Some(membership) => membership.wait_until_healthy(cx, node).await,
        None => Ok(()),
    }
}
