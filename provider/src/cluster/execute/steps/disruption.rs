//! What happens before and after every reboot.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tf_provider::Diagnostics;

use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{BOOT_TIMEOUT, Context, ObservedNode, RESPONSE_TIMEOUT};

/// How long to wait for a node after a failure, to uncordon it.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(3);

/// Runs `change`, which stops a node: drains the node, and uncordons it when it is ready again,
/// also after a failure.
pub(crate) async fn while_drained(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    change: BoxFuture<'_, Result<(), Diagnostics>>,
) -> Result<(), Diagnostics> {
    // It runs no pods yet, and the planner verifies it later.
    if cx.run.is_creating() || (node.is_control_plane() && !node.state.is_voter()) {
        return change.await;
    }
    let address = &node.address()?;
    let name = &cx.kubernetes_name(node).await?;
    let observation = &cx.observed.observation;
    let is_only_member = node.is_control_plane() && observation.voters() == 1;
    let changed = async {
        // The pods of a single control-plane node have no other place. A broken one may be why the
        // API is down.
        let may_repair_api =
            node.is_control_plane() && !observation.api_responds && !node.state.is_verified;
        if !is_only_member && !may_repair_api {
            cx.operation.drain(name).await.map_err(lifecycle_error)?;
        }
        if node.state.is_healthy_voter() && !is_only_member {
            // Again, because a drain can take long.
            let voters = cx.observed.addresses(planner::Machine::is_voter);
            cx.within(RESPONSE_TIMEOUT)
                .wait_for_quorum_without(&voters, address)
                .await
                .map_err(|error| cx.wait_error(error))?;
            cx.operation.move_etcd_leadership(&voters, address).await;
        }
        change.await
    };
    if let Err(error) = Box::pin(changed).await {
        if let Err(error) = Box::pin(return_to_service(cx, node, RECOVERY_TIMEOUT)).await {
            tracing::warn!(node = node.name(), %error, "the node stays cordoned, because it is not ready");
        }
        return Err(error);
    }
    // etcd needs further members before any of them is healthy.
    if node.state.is_voter() && observation.healthy_voters() == 0 && !is_only_member {
        return Ok(());
    }
    Box::pin(return_to_service(cx, node, BOOT_TIMEOUT)).await
}

/// Waits until a node is ready, and uncordons it if a drain has cordoned it.
async fn return_to_service(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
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
        for name in operation.node_names(&nodes).await?.values() {
            operation.uncordon(name).await?;
        }
        Ok(())
    };
    Box::pin(wait).await.map_err(|error| cx.wait_error(error))
}
