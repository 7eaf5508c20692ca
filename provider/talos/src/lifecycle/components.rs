//! Waiting until Kubernetes components run a new version.

use std::ops::RangeInclusive;
use std::time::Duration;

use tokio::time::Instant;

use super::{
    Error, NodeReadiness, Operation,
    wait::{Check, REJECTION_GRACE_PERIOD},
};
use crate::config::Component;

/// How long Talos may take to use the image of a new machine config for a static pod.
const IMAGE_TIMEOUT: Duration = Duration::from_mins(1);

/// How long the Kubernetes API may take to respond before an upgrade.
const API_TIMEOUT: Duration = Duration::from_mins(1);

/// How long a kubelet that runs may take to report its version.
const REPORT_TIMEOUT: Duration = Duration::from_mins(5);

impl Operation<'_> {
    /// Returns the API resources that these minor versions of Kubernetes remove and that have
    /// objects.
    pub async fn removed_apis_in_use(
        &self,
        minors: RangeInclusive<u16>,
    ) -> Result<Vec<String>, Error> {
        let operation = self.with_deadline(self.deadline.min(Instant::now() + API_TIMEOUT));
        let check = || async {
            self.kubernetes
                .removed_apis_in_use(minors.clone())
                .await
                .map(Check::Ready)
        };
        operation
            .poll_kubernetes(
                "Checking for objects of removed APIs",
                REJECTION_GRACE_PERIOD,
                check,
            )
            .await
    }

    /// Waits until the static pod of a component runs this image on a control-plane node, and all
    /// of the node's static pods are ready. The kubelet and kube-proxy have no static pod: see
    /// [`Operation::wait_for_kubelet_version`] and [`Operation::sync_manifests`].
    pub async fn wait_for_component(
        &self,
        address: &str,
        component: Component,
        image: &str,
    ) -> Result<(), Error> {
        const STEP: &str = "Waiting for the new static pod";
        let node = &self.talos.node(address);
        let operation = self.with_deadline(self.deadline.min(Instant::now() + IMAGE_TIMEOUT));
        operation
            .poll_node(STEP, || async move {
                let current = node.component_image(component.name()).await?;
                if current.as_deref().is_none_or(|current| current == image) {
                    return Ok(Check::Ready(()));
                }
                Ok(Check::Pending(format!(
                    "Talos has not processed the new image of {} yet",
                    component.name()
                )))
            })
            .await?;
        self.wait_for_static_pods(address).await
    }

    /// Waits until a Kubernetes node reports this kubelet version, like `v1.35.4`, and has reached
    /// `readiness`.
    pub async fn wait_for_kubelet_version(
        &self,
        name: &str,
        version: &str,
        readiness: NodeReadiness,
    ) -> Result<(), Error> {
        const STEP: &str = "Waiting for the new kubelet";
        let operation = self.with_deadline(self.deadline.min(Instant::now() + REPORT_TIMEOUT));
        operation
            .poll_kubernetes(STEP, REPORT_TIMEOUT, || async move {
                Ok(match self.kubernetes.node(name).await? {
                    None => Check::Pending(format!("`{name}` is not registered")),
                    Some(node) if node.kubelet_version != version => Check::Pending(format!(
                        "`{name}` still reports kubelet {}",
                        node.kubelet_version
                    )),
                    Some(node) if readiness == NodeReadiness::Ready && !node.ready => {
                        Check::Pending(format!("`{name}` is not ready"))
                    }
                    Some(_) => Check::Ready(()),
                })
            })
            .await
    }
}
