//! Keeps engine and control away from the database. A lock cannot do that, because `fdbrestore`
//! needs the database unlocked and empty.

use inferadb_terminal::error::Result;
use serde_json::json;

use super::region::Region;
use crate::database::containers::{NAMESPACE, SERVER_LABEL};
use crate::kubernetes::{Object, kinds};

const POLICY: &str = "deny-fdb-clients-during-restore";
const CLIENT_LABEL: &str = "inferadb.com/fdb-client";

/// Adds a policy that denies the traffic. It overrides the policies from Git that allow it, so Flux
/// need not be suspended.
pub(super) async fn disconnect(region: &Region) -> Result<()> {
    let spec = json!({
        "endpointSelector": { "matchLabels": { CLIENT_LABEL: "true" } },
        "egressDeny": [{ "toEndpoints": [{ "matchLabels": { SERVER_LABEL.0: SERVER_LABEL.1 } }] }],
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

/// Restarts engine and control, which would otherwise answer from caches of the replaced data.
async fn restart(region: &Region) -> Result<()> {
    for pod in region
        .api
        .pods_with(Some(NAMESPACE), (CLIENT_LABEL, "true"))
        .await?
    {
        region
            .api
            .delete(kinds::POD, Some(NAMESPACE), pod.name())
            .await?;
    }
    Ok(())
}
