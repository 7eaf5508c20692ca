//! Keeps the clients away from the database. A lock cannot do that, because `fdbrestore` needs
//! the database unlocked and empty.

use inferadb_terminal::error::Result;
use serde_json::json;

use super::region::Region;
use crate::clients::kubernetes::{Object, kinds};
use crate::database::containers::{CLIENT_LABEL, NAMESPACE, SERVER_LABEL};

const POLICY: &str = "deny-fdb-clients-during-restore";

/// Adds a policy that denies the traffic. It overrides the policies from Git that allow it, so Flux
/// need not be suspended.
pub(super) async fn disconnect(region: &Region) -> Result<()> {
    // Without this expression, Cilium only selects the pods of the policy's namespace.
    let any_namespace = json!({ "key": "k8s:io.kubernetes.pod.namespace", "operator": "Exists" });
    let clients = json!({ "matchLabels": { CLIENT_LABEL.0: CLIENT_LABEL.1 }, "matchExpressions": [any_namespace] });
    let spec = json!({
        "endpointSelector": { "matchLabels": { SERVER_LABEL.0: SERVER_LABEL.1 } },
        "ingressDeny": [{ "fromEndpoints": [clients] }],
    });
    region
        .api
        .apply(
            kinds::CILIUM_POLICY,
            &Object::new(kinds::CILIUM_POLICY, NAMESPACE, POLICY, spec),
        )
        .await
        .map(drop)
}

pub(super) async fn are_disconnected(region: &Region) -> Result<bool> {
    let policy = region
        .api
        .get(kinds::CILIUM_POLICY, Some(NAMESPACE), POLICY);
    Ok(policy.await?.is_some())
}

pub(super) async fn reconnect(region: &Region) -> Result<()> {
    restart(region).await?;
    region
        .api
        .delete(kinds::CILIUM_POLICY, Some(NAMESPACE), POLICY)
        .await
}

/// Restarts the clients, which would otherwise answer from caches of the replaced data.
async fn restart(region: &Region) -> Result<()> {
    let api = &region.api;
    for namespace in region.cluster.database_apps().chain([NAMESPACE]).map(Some) {
        for pod in api.pods_with(namespace, CLIENT_LABEL).await? {
            api.delete(kinds::POD, namespace, pod.name()).await?;
        }
    }
    Ok(())
}
