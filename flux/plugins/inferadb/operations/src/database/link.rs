//! The replication into a standby. Its DR agents are the only pods that reach both databases.

use std::time::Duration;

use inferadb_terminal::error::Result;

use super::client::Database;
use super::containers::{DR_AGENT, REVERSE_AGENT};
use crate::kubernetes::Kubernetes;

const LOCAL: &str = "/var/run/fdb/local.cluster";
const REMOTE: &str = "/var/run/fdb/remote.cluster";

/// The DR agents of a standby.
pub(crate) struct Link<'a>(pub(crate) &'a Kubernetes);

impl<'a> Link<'a> {
    /// No `fdbdr` that this plugin has started runs for longer.
    pub(crate) const TIMEOUT: Duration = Duration::from_mins(2);

    /// Returns the active database. This works without the Kubernetes API of its region.
    pub(crate) fn source(&self) -> Database<'a> {
        Database {
            api: self.0,
            container: DR_AGENT,
            file: REMOTE,
        }
    }

    /// Without these, a switch hangs while both databases are locked.
    pub(crate) async fn has_reverse_agents(&self) -> Result<bool> {
        Ok(!self.0.pods(REVERSE_AGENT).await?.is_empty())
    }

    /// Locks the standby, which must be empty, and starts to copy.
    pub(crate) async fn start(&self) -> Result<()> {
        self.fdbdr(&["start"]).await
    }

    /// Ends the replication in both databases, which unlocks the standby.
    pub(crate) async fn abort(&self) -> Result<()> {
        self.fdbdr(&["abort", "--cleanup"]).await
    }

    /// Locks the source, waits for its last commit, reverses the replication, and unlocks the
    /// standby.
    pub(crate) async fn switch(&self) -> Result<()> {
        // Its own checks would refuse to resume, because the source is locked by then.
        self.fdbdr(&["switch", "-f"]).await
    }

    /// Compares a sample of both databases, and returns the result as a sentence.
    pub(crate) async fn compare(&self, timeout: Duration) -> Result<String> {
        Ok(self
            .0
            .exec(
                DR_AGENT,
                &["bash", "/scripts/dr-verify.sh", REMOTE, LOCAL],
                timeout,
            )
            .await?
            .trim()
            .to_owned())
    }

    async fn fdbdr(&self, action: &[&str]) -> Result<()> {
        self.0
            .exec(
                DR_AGENT,
                &[&["fdbdr"], action, &["-s", REMOTE, "-d", LOCAL]].concat(),
                Self::TIMEOUT,
            )
            .await
            .map(drop)
    }
}
