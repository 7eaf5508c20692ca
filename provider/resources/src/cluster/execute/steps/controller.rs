//! The objects of the cloud controller manager.

use talos::lifecycle;
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::execute::controller_token::apply_token;
use crate::cluster::execute::errors::{lifecycle_error, short_wait_error};
use crate::cluster::execute::run::Context;
use crate::cluster::spec::cloud_controller::Controller;

/// Since this minor version, Talos keeps an inventory of the Kubernetes objects that it installs.
pub(crate) const INVENTORY_SINCE: u16 = 13;

/// Installs or updates the controller, if the cluster has one. Talos creates the objects of inline
/// manifests, but never updates them.
pub(crate) async fn apply_controller(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let configs = cx.configs();
    let Some(controller) = configs.controller() else {
        return Ok(());
    };
    tracing::info!(
        name = controller.cloud.name,
        "updating the cloud controller manager"
    );
    Box::pin(apply_token(cx.run, &cx.operation)).await?;
    let in_inventory = configs.talos_version().minor() >= INVENTORY_SINCE;
    let applied = cx
        .operation
        .apply_inline_manifest(&controller.manifest, in_inventory)
        .await;
    applied.map_err(|error| short_wait_error(error, "Check that the Kubernetes API responds."))
}

pub(crate) fn not_initialized(controller: &Controller, error: lifecycle::Error) -> Diagnostics {
    if !matches!(error, lifecycle::Error::Timeout { .. }) {
        return lifecycle_error(error);
    }
    Diagnostic::error("The cloud controller manager has not initialized the nodes")
        .detail(format!(
            "{error}\n\nNew nodes run no workloads until it does. Read its log with `kubectl -n \
             kube-system logs daemonset/{}`. {} Then apply again.",
            controller.cloud.name, controller.cloud.permissions_hint
        ))
        .into()
}
