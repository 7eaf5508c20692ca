//! The initialization of nodes by a cloud controller manager (`controllers/node` of
//! k8s.io/cloud-provider).

use std::time::Duration;

use tokio::time::Instant;

use super::{
    Error, Operation,
    wait::{Check, first_few},
};
use crate::kubernetes::UNINITIALIZED_TAINT;

/// How long the controller may take, including the pull of its image.
const TIMEOUT: Duration = Duration::from_mins(10);

impl Operation<'_> {
    /// Waits until the cloud controller manager has initialized the nodes with these names. Until
    /// then, they run no workloads.
    pub async fn wait_for_initialization(&self, names: &[String]) -> Result<(), Error> {
        let operation = self.with_deadline(self.deadline.min(Instant::now() + TIMEOUT));
        let wait =
            operation.wait_for_node_objects("Waiting for the cloud controller manager", |nodes| {
                let pending = names
                    .iter()
                    .filter(|name| nodes.get(*name).is_none_or(|node| node.uninitialized));
                let pending: Vec<String> = pending
                    .map(|name| format!("`{name}` is not initialized"))
                    .collect();
                (!pending.is_empty()).then(|| first_few(&pending))
            });
        wait.await
    }

    /// Sets the provider ID of a node that has none.
    pub async fn set_provider_id(&self, name: &str, provider_id: &str) -> Result<(), Error> {
        self.poll_kubernetes(
            "Setting the node's provider ID",
            Duration::ZERO,
            || async move {
                self.kubernetes
                    .set_provider_id(name, provider_id)
                    .await
                    .map(Check::Ready)
            },
        )
        .await
    }

    /// Lets the controller initialize a node that has registered without it.
    ///
    /// The controller skips nodes without its taint, so this adds the taint. It also removes the
    /// taint again if the controller does not in time.
    pub async fn initialize_node(&self, name: &str) -> Result<(), Error> {
        /// How long removing the taint may take after the deadline.
        const CLEAN_UP: Duration = Duration::from_secs(30);
        let taint = [format!("{UNINITIALIZED_TAINT}=true:NoSchedule")];
        self.replace_taints(name, &[], &taint).await?;
        let result = self.wait_for_initialization(&[name.to_owned()]).await;
        if result.is_err()
            && let Err(error) = self
                .with_deadline(Instant::now() + CLEAN_UP)
                .replace_taints(name, &taint, &[])
                .await
        {
            tracing::warn!(node = name, %error, "the node keeps the taint {UNINITIALIZED_TAINT}");
        }
        result
    }
}
