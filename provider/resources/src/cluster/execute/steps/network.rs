//! Tries changes of a node's network and firewall before they become permanent.

use futures_util::future::try_join_all;
use talos::config::MachineConfig;
use talos::lifecycle::{self, Trial};
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};

/// Checks that a node stays reachable with the network settings of its next config. The caller
/// confirms them by applying or staging that config.
pub(super) async fn try_network(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    next: &MachineConfig,
) -> Result<(), Diagnostics> {
    // A new cluster has nothing to lose.
    let running = node.facts.config().filter(|_| !cx.run.is_creating());
    let Some(running) = running.filter(|running| !running.has_network_of(next)) else {
        return Ok(());
    };
    let name = node.name();
    let operation = cx.within(RESPONSE_TIMEOUT);
    match Box::pin(operation.try_network(&node.address()?, &running, next)).await {
        Ok(Trial::Passed) => Ok(()),
        Ok(Trial::Impossible) => Err(Diagnostic::error(format!(
            "Cannot try the new network settings of node `{name}`"
        ))
        .detail(
            "Talos accepts them only together with other changes, which it could not revert. The \
             node was not changed. Apply the other changes first, and then the network settings.",
        )
        .into()),
        Err(error @ lifecycle::Error::Reverted { .. }) => Err(Diagnostic::error(format!(
            "The new network settings cut node `{name}` off"
        ))
        .detail(format!(
            "{error}\n\nThe node has its previous machine config, and the remaining nodes were not \
             changed. Correct the patches, and apply again. The firewall must admit Terraform to \
             TCP port 50000."
        ))
        .into()),
        Err(error) => Err(cx.wait_error(error)),
    }
}

/// Waits for the nodes whose trial an interrupted apply has not confirmed.
pub(crate) async fn await_reverts(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let mut nodes = cx.observed.nodes();
    nodes.retain(|node| node.state.has_unconfirmed_config);
    let wait = |node: ObservedNode<'_>| {
        let target = node
            .address()
            .and_then(|address| Ok((address, node.config()?)));
        async move {
            let (address, config) = target?;
            cx.within(RESPONSE_TIMEOUT)
                .wait_for_revert(&address, &config)
                .await
                .map_err(|error| cx.wait_error(error))
        }
    };
    let waits: Vec<_> = nodes.into_iter().map(wait).collect();
    try_join_all(waits).await.map(drop)
}
