//! The actions that only wait.

use std::time::Duration;

use inferadb_recovery::{Name, Replication, RestoreState, Stake};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use super::context::Context;
use crate::output::bytes;
use crate::output::duration::short;
use crate::procedures::wait::{Progress, until, while_progressing};

/// How long a promotion waits for the last commits of a locked database.
const LAST_COMMITS: Duration = Duration::from_secs(15);
/// Long enough for a new DR agent to take over the tasks of a lost one, which takes a minute.
const AGENT_TAKEOVER: Duration = Duration::from_mins(2);

impl Context<'_> {
    pub(super) async fn await_seal(&self, source: Name) -> Result<()> {
        let region = self.region().await?;
        let seal = self.snapshot.state(source)?.seal;
        let has_arrived = async || Ok(region.state().await?.heartbeat >= seal);
        // A timeout is no failure, because the source is locked and the outage has begun. The next
        // plan counts the missing commits as loss, and checks that against the limit.
        let _ = until(
            self.progress,
            self.patience.min(LAST_COMMITS),
            "the last commits have not arrived",
            has_arrived,
        )
        .await;
        Ok(())
    }

    pub(super) async fn await_copy(&self, source: Name) -> Result<()> {
        let region = self.region().await?;
        let source = self.snapshot.state(source)?;
        // A sealed source writes no more heartbeats, so the copy would never reach its current
        // version.
        let wanted = source.seal.unwrap_or(source.version);
        let is_replicating = self
            .plan
            .stakes
            .iter()
            .any(|it| matches!(it, Stake::Follows(..)));
        // A failover gives up sooner, because clients may be waiting, and a promotion is still
        // possible.
        let patience = if is_replicating {
            self.patience
        } else {
            self.patience.min(AGENT_TAKEOVER)
        };
        let copied = while_progressing(self.progress, patience, async || {
            let state = region.state().await?;
            // A heartbeat from an earlier epoch is a version of another database. It can be higher
            // than `wanted`, and would end the wait too early.
            let heartbeat = state.heartbeat.filter(|_| state.stamp == source.stamp);
            Ok(match (state.replication, heartbeat) {
                (Replication::Complete, Some(heartbeat)) if heartbeat >= wanted => {
                    Progress::Done(())
                }
                (Replication::Complete, Some(heartbeat)) => {
                    let lag = short(wanted.since(heartbeat).unwrap_or_default());
                    Progress::At((2, heartbeat.0), format!("{lag} of commits are missing"))
                }
                (Replication::Complete, None) => {
                    Progress::At((1, 0), "no heartbeat has arrived".to_owned())
                }
                (Replication::Submitted | Replication::Copying, _) => {
                    let size = region.database().storage().await?.size().unwrap_or(0);
                    Progress::At((0, size), format!("the first copy has {}", bytes(size)))
                }
                _ => return Err(Error::new("the replication has ended")),
            })
        });
        copied.await.map_err(about_replication)
    }

    pub(super) async fn await_link(&self, source: Name) -> Result<()> {
        let region = self.region().await?;
        let is_linked = async || {
            let remote = region.link().source().state(&region.cluster.region).await?;
            // Agents that started before the role changed still reach the previous active region.
            Ok(remote.region == Some(source))
        };
        until(
            self.progress,
            self.patience,
            &format!("the DR agents still reach another database than that of {source}"),
            is_linked,
        )
        .await
        .map_err(about_replication)
    }

    pub(super) async fn await_reverse_agents(&self) -> Result<()> {
        let link = self.region().await?.link();
        let patience = self.patience.min(AGENT_TAKEOVER);
        until(
            self.progress,
            patience,
            "starting the reverse agents",
            async || link.may_reverse().await,
        )
        .await
    }

    pub(super) async fn await_reverse(&self) -> Result<()> {
        let database = self
            .regions
            .database(self.snapshot, self.step.region)
            .await?;
        let name = self.step.region.to_string();
        let has_started =
            async || Ok(database.state(&name).await?.replication != Replication::Submitted);
        // A timeout is no failure. Without the reverse replication, the old region needs a new
        // copy, but waiting longer would prolong the outage.
        let _ = until(
            self.progress,
            self.patience.min(AGENT_TAKEOVER),
            "the reverse replication has not started",
            has_started,
        )
        .await;
        Ok(())
    }

    pub(super) async fn await_restore(&self) -> Result<()> {
        let database = self.region().await?.database();
        let tag = self.details()?.tag();
        let ended = while_progressing(self.progress, self.patience, async || {
            let status = database.restore_status(&tag).await?;
            Ok(match status.state {
                RestoreState::Running => Progress::At((0, status.work), status.summary),
                _ => Progress::Done(()),
            })
        });
        ended.await.map_err(|error| {
            error.next(
                "The restore continues in the cluster. Read the log of the Deployment \
                 fdb-backup-agent. Run the command again to keep waiting, or with `--abort`.",
            )
        })
    }
}

fn about_replication(error: Error) -> Error {
    error.next(format!(
        "Follow {PAGES}/docs/runbooks/replication.md, and run the command again."
    ))
}
