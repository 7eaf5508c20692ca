//! Trying network settings in Talos' mode `try`, in which a node reverts them by itself.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::{
    Error, Operation,
    config::uses_config,
    wait::{CALL_TIMEOUT, Check},
};
use crate::{
    client::{self, ApplyMode, Client, ErrorKind},
    config::MachineConfig,
};

const TRY_STEP: &str = "Trying the network settings";
const REVERT_STEP: &str = "Waiting for the revert of the network settings";

/// How long Talos' controllers get to put the settings into effect. No resource shows when the
/// kernel has them.
const SETTLE_TIME: Duration = Duration::from_secs(5);

/// Until when a new connection must succeed. The rest of [`TRIAL_TIME`] is for the confirmation.
const CONNECT_TIME: Duration = Duration::from_secs(20);

/// When Talos reverts the settings.
const TRIAL_TIME: Duration = Duration::from_secs(30);

/// The result of a trial that has not cut the node off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trial {
    /// A new connection has reached the node.
    Passed,
    /// Talos accepts the settings only together with the rest of the config.
    Impossible,
}

impl Operation<'_> {
    /// Gives a node that runs `running` the network settings of `next` for a short time, and checks
    /// that a new connection reaches it. To confirm them, apply or stage `next` right afterwards.
    ///
    /// If no connection succeeds, waits until the node is back, and returns [`Error::Reverted`].
    pub async fn try_network(
        &self,
        node: &str,
        running: &MachineConfig,
        next: &MachineConfig,
    ) -> Result<Trial, Error> {
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let trial = running.with_unconfirmed_network_of(next);
        let trial = trial.to_yaml();
        self.dry_run(client, next.to_yaml(), ApplyMode::Staged)
            .await?;
        match self
            .dry_run(client, trial, ApplyMode::Try(TRIAL_TIME))
            .await
        {
            Err(Error::Node {
                source:
                    client::Error {
                        kind: ErrorKind::InvalidArgument(_),
                        ..
                    },
                ..
            }) => return Ok(Trial::Impossible),
            result => result?,
        }
        let limited = self.with_deadline(self.deadline.min(Instant::now() + CONNECT_TIME));
        let status = match limited.connect_with(client, trial).await {
            Err(Error::Timeout { status, .. }) => status,
            result => return result.map(|()| Trial::Passed),
        };
        self.poll_node(REVERT_STEP, || async move {
            Ok(if uses_config(client, trial).await? {
                Check::Pending(format!("`{node}` still has them"))
            } else {
                Check::Ready(())
            })
        })
        .await?;
        Err(Error::Reverted {
            node: node.to_owned(),
            status,
        })
    }

    /// Waits until a node has reverted the network settings that an interrupted apply has tried.
    ///
    /// Also succeeds if they outlast their trial. Another call has then ended the countdown, and
    /// the node is evidently reachable with them.
    pub async fn wait_for_revert(
        &self,
        node: &str,
        unconfirmed: &MachineConfig,
    ) -> Result<(), Error> {
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let started = Instant::now();
        self.poll_node(REVERT_STEP, || async move {
            client.disconnect().await;
            let is_reverted = !uses_config(client, unconfirmed.to_yaml()).await?;
            Ok(
                if is_reverted || started.elapsed() > TRIAL_TIME + SETTLE_TIME {
                    Check::Ready(())
                } else {
                    Check::Pending(format!("`{node}` still has them"))
                },
            )
        })
        .await
    }

    /// Starts a trial, and opens a new connection once it has taken effect.
    async fn connect_with(&self, client: &Client, trial: &str) -> Result<(), Error> {
        self.poll_node(TRY_STEP, || async move {
            // The settings can break the connection before the response. If they were sent again,
            // the node would revert to them.
            if !uses_config(client, trial).await? {
                client
                    .apply_configuration(trial, ApplyMode::Try(TRIAL_TIME))
                    .await?;
            }
            Ok(Check::Ready(()))
        })
        .await?;
        sleep(SETTLE_TIME).await;
        client.disconnect().await;
        self.wait_for_config(client.address(), trial).await
    }
}
