//! The Kubernetes group of a cluster's admins (docs/architecture-decisions/security.md).

use serde_json::json;
use talos::version::TalosVersion;

use super::inline_manifest;

/// The default group of credentials. Unlike `system:masters`, it is subject to RBAC.
pub(crate) const ADMIN_GROUP: &str = "inferadb:admins";

const BINDING: &str = "inferadb-admins";

/// Returns the patch for control-plane nodes that binds the group to the role `cluster-admin`.
pub(super) fn patch(contract: &TalosVersion) -> String {
    let rbac = "rbac.authorization.k8s.io";
    let binding = json!({
        "apiVersion": format!("{rbac}/v1"),
        "kind": "ClusterRoleBinding",
        "metadata": { "name": BINDING },
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": "cluster-admin" },
        "subjects": [{ "apiGroup": rbac, "kind": "Group", "name": ADMIN_GROUP }],
    });
    inline_manifest::patch(BINDING, &binding.to_string(), contract)
}
