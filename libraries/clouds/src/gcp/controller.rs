//! Google's cloud controller manager (kubernetes/cloud-provider-gcp). It initializes nodes, and
//! deletes those without an instance.

use super::naming;
use crate::integration::{CloudController, without_comments};

/// One release for all versions of Kubernetes, as in kubermatic/kubeone: Google publishes images of
/// only a few. A test compares it with `versions.yaml`.
const VERSION: &str = "v35.0.0";

pub(super) const CLOUD_CONTROLLER: CloudController = CloudController {
    name: "cloud-controller-manager-gcp",
    manifest: |_| {
        Some(without_comments(include_str!("controller.yaml")).replace("${VERSION}", VERSION))
    },
    cluster_id: naming::cluster_id,
    credential_provider: None,
    token_secret: None,
    permissions_hint: "If Google denies its requests, check the roles of `gcp.control_plane_service_account`.",
};

#[cfg(test)]
mod tests {
    #[test]
    fn has_the_version_of_versions_yaml() {
        let entry = format!(
            "gcp_cloud_controller_manager:\n  preferred: {}\n",
            super::VERSION
        );
        assert!(include_str!("../../../../versions.yaml").contains(&entry));
    }
}
