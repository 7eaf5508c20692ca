//! Checks the volumes of a node's machine config.

use tf_provider::Diagnostics;

use crate::cluster::execute::errors::unhealthy_with_config;
use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};

/// Waits until the volumes of the config that a node has now are ready.
///
/// Neither Talos nor the kubelet waits for them. Without this check, one patch could take the data
/// away from a whole pool.
pub(super) async fn check_volumes(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    cx.within(RESPONSE_TIMEOUT)
        .wait_for_volumes(&node.address()?)
        .await
        .map_err(|error| unhealthy_with_config(&node.name(), &error))
}
