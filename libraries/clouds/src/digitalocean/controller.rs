//! DigitalOcean's cloud controller manager (digitalocean/digitalocean-cloud-controller-manager). It
//! initializes nodes.

use crate::anchor::Scope;
use crate::integration::{CloudController, TokenSecret, without_comments};

/// The version of the controller. Its releases do not follow those of Kubernetes.
const VERSION: &str = "v0.1.68";

pub(super) const CLOUD_CONTROLLER: CloudController = CloudController {
    name: "cloud-controller-manager-digitalocean",
    manifest: |_| {
        Some(without_comments(include_str!("controller.yaml")).replace("${VERSION}", VERSION))
    },
    cluster_id,
    credential_provider: None,
    // The CSI driver reads its token from the same Secret.
    token_secret: Some(TokenSecret {
        name: "digitalocean",
        key: "access-token",
    }),
    permissions_hint: "Check that `digitalocean.controller_token` is valid and has the scope `droplet:read`. \
         If you have changed it, restart the DaemonSet.",
};

/// Returns the tag that the CSI driver gives the volumes of a cluster.
pub fn cluster_id(scope: &Scope, name: &str) -> String {
    format!("{}-{}-{name}", scope.environment, scope.region)
}
