//! The replication into a standby. Its DR agents are the only pods that reach both databases.

use std::time::Duration;

use inferadb_agent_protocol::PROGRAM;
use inferadb_terminal::error::Result;

use super::client::Database;
use super::containers::{DR_AGENT, LOCAL_FILE, REMOTE_FILE, REVERSE_AGENT};
use crate::clients::kubernetes::Kubernetes;

/// The DR agents of a standby.
pub(crate) struct Link<'a>(pub(crate) &'a Kubernetes);

impl<'a> Link<'a> {
    /// Returns the active database. This works without the Kubernetes API of its region.
    pub(crate) fn source(&self) -> Database<'a> {
        Database {
            api: self.0,
            container: DR_AGENT,
            file: REMOTE_FILE,
        }
    }

    /// Whether the agents for the reverse replication exist. Without them, a switch hangs while
    /// both databases are locked.
    pub(crate) async fn has_reverse_agents(&self) -> Result<bool> {
        Ok(!self.0.pods(REVERSE_AGENT).await?.is_empty())
    }

    /// Whether the container `link` has seen the announcement of a switch, and lets the reverse
    /// agents run.
    pub(crate) async fn may_reverse(&self) -> Result<bool> {
        let destination = Database {
            api: self.0,
            container: REVERSE_AGENT,
            file: "/var/run/fdb/destination.cluster",
        };
        destination.has_file().await
    }

    /// Compares a sample of both databases, and returns the result as a sentence.
    pub(crate) async fn compare(&self, timeout: Duration) -> Result<String> {
        let command = [PROGRAM, "compare", REMOTE_FILE, LOCAL_FILE];
        Ok(self
            .0
            .exec(DR_AGENT, &command, timeout)
            .await?
            .trim()
            .to_owned())
    }
}
