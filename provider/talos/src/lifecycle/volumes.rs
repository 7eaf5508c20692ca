//! The user's volumes. Talos reports a machine as ready without them.

use std::time::Duration;

use tokio::time::Instant;

use super::{
    Error, Operation,
    wait::{CALL_TIMEOUT, Check},
};
use crate::config::user_volumes;

const STEP: &str = "Waiting for volumes";

/// How long after the start of a wait a volume may still have failed. Talos tries again every 30 s.
const RETRY_PERIOD: Duration = Duration::from_secs(35);

impl Operation<'_> {
    /// Waits until the volumes of a node's active config are ready. Fails if one has failed or is
    /// missing, also after Talos' next attempt.
    pub async fn wait_for_volumes(&self, node: &str) -> Result<(), Error> {
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let volumes = self
            .poll_node(STEP, || async move {
                Ok(match user_volumes(&client.machine_config().await?) {
                    Ok(volumes) => Check::Ready(volumes),
                    Err(_) => Check::Pending(format!("the config of `{node}` is not valid YAML")),
                })
            })
            .await?;
        let started = Instant::now();
        for volume in &volumes {
            let failure = self.poll_node(STEP, || async move {
                let Some(status) = client.volume_status(volume).await? else {
                    return Ok(Check::Pending(format!("`{volume}` has no status yet")));
                };
                let reason = match status.error_message.as_str() {
                    "" => status.phase.clone(),
                    message => format!("{}: {message}", status.phase),
                };
                Ok(match status.phase.as_str() {
                    "ready" => Check::Ready(None),
                    "failed" | "missing" if started.elapsed() >= RETRY_PERIOD => {
                        Check::Ready(Some(reason))
                    }
                    _ => Check::Pending(format!("`{volume}` on `{node}`: {reason}")),
                })
            });
            if let Some(reason) = failure.await? {
                return Err(Error::Volume {
                    node: node.to_owned(),
                    volume: volume.clone(),
                    reason,
                });
            }
        }
        Ok(())
    }
}
