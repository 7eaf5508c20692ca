//! The name that Kubernetes' audit log shows for the holder of a certificate.

use std::time::Duration;

use clouds::Cloud;

/// Timeout for looking up the caller's name. People also need credentials during an outage of the
/// service that knows their names.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the caller's name in the cloud. If the cloud does not say, returns `local:` and the name
/// of the operating system's user.
pub(super) async fn name(cloud: &dyn Cloud) -> String {
    match tokio::time::timeout(LOOKUP_TIMEOUT, cloud.caller()).await {
        Ok(Ok(Some(name))) => return name,
        Ok(Ok(None)) => {}
        Ok(Err(error)) => tracing::warn!(%error, "cannot get the caller's name"),
        Err(_) => tracing::warn!("the cloud did not name the caller in time"),
    }
    let local = ["USER", "LOGNAME"]
        .into_iter()
        .find_map(|name| std::env::var(name).ok().filter(|user| !user.is_empty()));
    format!("local:{}", local.as_deref().unwrap_or("unknown"))
}
