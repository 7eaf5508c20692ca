//! The token with which workers join Kubernetes (docs/architecture-decisions/security.md).

use serde_json::json;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use zeroize::Zeroizing;

use super::inline_manifest;

/// Name of the inline manifest that makes the token valid.
pub(crate) const MANIFEST: &str = "inferadb-worker-join-token";

/// Talos lets the first group request kubelet certificates. Admission policies recognize workers by
/// the second.
const GROUPS: &str = "system:bootstrappers:nodes,system:bootstrappers:workers";

/// While a Node has this label, a join token can get a certificate for its name although the node
/// is running.
pub(crate) const MAY_REJOIN_LABEL: &str = "node-restriction.kubernetes.io/may-rejoin";

/// Prefix of the labels that keep the name of a new control-plane node from the workers' token.
pub(crate) const RESERVED_NAME_PREFIX: &str = "control-plane.node-restriction.kubernetes.io/";

/// Returns the patch for control-plane nodes that creates the token's Secret.
pub(super) fn patch(secrets: &SecretsBundle, contract: &TalosVersion) -> String {
    let token = secrets.worker_join_token();
    let secret = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": { "name": format!("bootstrap-token-{}", token.id()), "namespace": "kube-system" },
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": token.id(),
            "token-secret": token.secret(),
            "usage-bootstrap-authentication": "true",
            "auth-extra-groups": GROUPS,
        },
    });
    inline_manifest::patch(MANIFEST, &Zeroizing::new(secret.to_string()), contract)
}
