//! The two ways to unlock a standby.

use std::time::{Duration, Instant};

use inferadb_terminal::error::{Error, Result};

use super::region::Region;
use crate::database::{Database, Link, Replication, Timestamp};
use crate::progress::{Poll, Step, wait_until};

/// What a standby had when it was unlocked.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Promotion {
    /// All commits before this time are there. `None` if nothing is lost.
    pub(crate) lost_since: Option<Timestamp>,
    /// How far it was behind when the old database was locked, or else when it was unlocked itself.
    pub(crate) lag: Duration,
}

/// Reverses the replication, without loss.
pub(super) async fn switch(
    target: &Region,
    source: Database<'_>,
    timeout: Duration,
) -> Result<Promotion> {
    let database = target.database();
    let step = Step::start(format!("Switching to {}", target.name()));
    let started = Instant::now();
    wait_until(&step, timeout.min(Link::TIMEOUT * 3), async || {
        if !database.state().await?.is_locked {
            return Ok(Poll::Done(()));
        }
        let Replication::Switched(version) = database.replication().await? else {
            return target.link().switch().await.map(Poll::Done);
        };
        // `fdbdr switch` cannot resume from here. A reverse replication that starts after the
        // unlock would miss commits.
        match source.replication().await? {
            Replication::Submitted => return Ok(Poll::Pending("the reverse replication has not started".to_owned())),
            reverse if !reverse.is_running() && started.elapsed() < Link::TIMEOUT => {
                return Ok(Poll::Pending("an earlier `fdbdr switch` may still run".to_owned()));
            }
            _ => {}
        }
        database.advance_past(version).await?;
        database.unlock().await.map(Poll::Done)
    })
    .await
    .map_err(|error| error.next("Both databases may be locked. Run the command again, with `--promote` if this repeats."))?;
    step.finish(format!(
        "{} has all commits, and accepts writes",
        target.name()
    ));
    Ok(Promotion {
        lost_since: None,
        lag: Duration::ZERO,
    })
}

/// Locks the old database if it is reachable, waits at most `patience` for its last commits, and
/// returns what is missing then.
pub(super) async fn fence(
    target: &Region,
    source: Option<Database<'_>>,
    patience: Duration,
) -> Result<Promotion> {
    let database = target.database();
    if let Some(source) = source {
        let step = Step::start("Locking the old database");
        source.lock().await.map_err(|error| {
            error.next("To promote without the lock, run the command with `--no-lock`.")
        })?;
        step.finish("The old database is locked");
    }
    let heartbeat = last_heartbeat(target).await?;
    let lag = database.now().await?.since(heartbeat);
    let is_complete = match (database.replication().await?, source) {
        (Replication::Switched(_), _) => true,
        (Replication::Complete, Some(source)) => {
            let last = source.write_heartbeat().await?;
            let step = Step::start("Waiting for the last commits");
            wait_until(&step, patience, async || {
                target.has_commits_until(last).await
            })
            .await
            .is_ok()
        }
        _ => false,
    };
    Ok(Promotion {
        lost_since: (!is_complete).then_some(heartbeat),
        lag,
    })
}

/// Ends the replication without the old database. This cannot be undone.
pub(super) async fn promote(target: &Region) -> Result<()> {
    let database = target.database();
    let step = Step::start(format!("Promoting {}", target.name()));
    if let Replication::Switched(version) = database.replication().await? {
        database.advance_past(version).await?;
    }
    database.abort_replication().await?;
    // `fdbdr abort` unlocks in a transaction of its own, and refuses to run twice.
    database.unlock().await?;
    step.finish(format!("{} accepts writes", target.name()));
    Ok(())
}

pub(super) async fn last_heartbeat(target: &Region) -> Result<Timestamp> {
    target.state().await?.heartbeat.ok_or_else(|| {
        Error::new(format!(
            "the copy in {} has no heartbeat, so its age is unknown",
            target.name()
        ))
        .next("If you know its age, follow the manual steps in docs/runbooks/region-failover.md.")
    })
}
