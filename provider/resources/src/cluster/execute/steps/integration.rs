//! Enables `cloud_integration` on a running cluster, without reboots.

use planner::Issuer;
use tf_provider::Diagnostics;

use super::configure::apply_in_place;
use super::controller::{apply_controller, not_initialized};
use crate::capabilities::require;
use crate::cluster::access::machines::kubernetes_node;
use crate::cluster::execute::errors::lifecycle_error;
use crate::cluster::execute::run::{Context, Mode, ObservedNode};
use crate::diagnostics;

pub(crate) async fn set_issuer(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    stage: Issuer,
) -> Result<(), Diagnostics> {
    let Some((issuer, previous)) = cx.run.spec.issuers() else {
        return Ok(());
    };
    cx.report("Changing the issuers of service-account tokens");
    if stage != Issuer::Current {
        return apply_in_place(
            cx,
            node,
            &node
                .config()?
                .with_service_account_issuers(previous, issuer),
        )
        .await;
    }
    // From here on, pods get tokens of the new issuer. That is recorded first, because an apply
    // that reverted the change would make the API servers refuse those tokens.
    let api = require(
        cx.run.cloud().late_integration(),
        "enabling `cloud_integration` later",
    )?;
    let recorded = api
        .record_previous_issuer(&cx.run.cluster_ref(), previous)
        .await;
    recorded.map_err(|error| {
        diagnostics::apply_error(
            "Cannot record the previous issuer of service-account tokens",
            &error,
        )
    })?;
    if let Mode::Update {
        record_integration, ..
    } = cx.run.mode
    {
        record_integration();
    }
    apply_in_place(
        cx,
        node,
        &node
            .config()?
            .with_service_account_issuers(issuer, previous),
    )
    .await
}

/// Gives the nodes their provider IDs, and then starts the cloud controller manager.
///
/// In the other order, the controller would delete the nodes that are not ready, because it cannot
/// find their machines.
pub(crate) async fn initialize_nodes(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let configs = cx.configs();
    let Some(controller) = configs.controller() else {
        return Ok(());
    };
    let objects = cx.kubernetes_nodes().await?;
    let pending = cx
        .observed
        .nodes()
        .into_iter()
        .filter(|node| node.state.needs_initialization);
    let pending: Vec<_> = pending
        .filter_map(|node| Some((node.machine, kubernetes_node(node.machine, &objects)?)))
        .collect();
    for (machine, object) in &pending {
        if object.provider_id.is_none()
            && let Some(integration) = cx.run.cloud().integration()
        {
            cx.operation
                .set_provider_id(&object.name, &integration.provider_id(machine))
                .await
                .map_err(lifecycle_error)?;
        }
    }
    apply_controller(cx).await?;
    for (_, object) in pending {
        cx.operation
            .initialize_node(&object.name)
            .await
            .map_err(|error| not_initialized(controller, error))?;
    }
    Ok(())
}
