//! Decides whether a database node may go down. `fdb-status` serves the decision, and the readiness
//! probes of `fdb-drain-guard` and `fdb-log-drain-guard` read it.
//!
//! A status only describes the processes that ran when it was read. Every start of a process has
//! its own interface, so the cluster controller's list of interfaces shows each stop and restart.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Result, ensure};

use crate::context::client::{Access, Pair};
use crate::database::Database;
use crate::http::{cluster_client, fetch};

const ALLOWED: &str = "allowed";
const MAX_STATUS_AGE: Duration = Duration::from_secs(90);
/// Shorter than the time that the operator needs to start an evicted pod again.
const MAX_LIST_AGE: Duration = Duration::from_secs(4);
const MAX_PROCESSES: usize = 10_000;

/// `getWorkerInterfaces` in `fdbclient/ReadYourWrites.actor.cpp`.
const INTERFACES: [&[u8]; 2] = [
    b"\xff\xff/worker_interfaces/",
    b"\xff\xff/worker_interfaces0",
];
/// `serverListKeys` in `fdbclient/SystemData.cpp`.
const STORAGE_SERVERS: [&[u8]; 2] = [b"\xff/serverList/", b"\xff/serverList0"];

/// The database's processes at an uptime.
#[derive(Clone)]
pub(super) struct Processes {
    interfaces: Vec<Pair>,
    time: Duration,
}

/// The processes of one node that may stop.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Evictable {
    Nothing,
    /// All coordinators answer, but the data is not replicated yet.
    Log,
    Node,
}

#[derive(Default)]
struct Observations {
    newest: Option<Processes>,
    /// The processes just before the newest status, and what that status allows.
    status: Option<(Processes, Evictable)>,
}

#[derive(Clone, Default)]
pub(crate) struct DrainGuard(Arc<Mutex<Observations>>);

impl DrainGuard {
    fn lock(&self) -> MutexGuard<'_, Observations> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) async fn list_processes(&self, database: Database<'_>) -> Result<()> {
        let time = database.context.host.uptime();
        let interfaces = read(database, INTERFACES).await?;
        self.lock().newest = Some(Processes { interfaces, time });
        Ok(())
    }

    pub(super) fn processes(&self) -> Option<Processes> {
        self.lock().newest.clone()
    }

    /// Records a status that was requested after `processes` were listed.
    pub(super) fn record_status(&self, processes: Option<Processes>, evictable: Evictable) {
        self.lock().status = processes.map(|processes| (processes, evictable));
    }

    /// Returns whether a process has stopped or started since the newest status.
    pub(super) fn has_other_processes(&self) -> bool {
        let Observations { newest, status } = &*self.lock();
        let known = status.as_ref().map(|(it, _)| &it.interfaces);
        newest.as_ref().map(|it| &it.interfaces) != known
    }

    /// Returns [`ALLOWED`], or the reason to wait.
    pub(super) fn page(&self, now: Duration, wanted: Evictable) -> &'static str {
        let Observations { newest, status } = &*self.lock();
        let (Some(newest), Some((known, evictable))) = (newest, status) else {
            return "the database has no status yet";
        };
        if now.saturating_sub(newest.time) > MAX_LIST_AGE
            || now.saturating_sub(known.time) > MAX_STATUS_AGE
        {
            "the status of the database is out of date"
        } else if newest.interfaces != known.interfaces {
            "a process has stopped or started since the last status"
        } else if *evictable >= wanted {
            ALLOWED
        } else if *evictable == Evictable::Nothing {
            "the database or a coordinator does not answer"
        } else {
            "the database is not fully replicated"
        }
    }
}

/// Counts the storage servers that have data, including those that are down.
pub(super) async fn count_storage_servers(database: Database<'_>) -> Result<usize> {
    Ok(read(database, STORAGE_SERVERS).await?.len())
}

async fn read(database: Database<'_>, [begin, end]: [&[u8]; 2]) -> Result<Vec<Pair>> {
    database
        .transact(Access::Admin, async |transaction| {
            transaction.range(begin, end, MAX_PROCESSES).await
        })
        .await
}

/// Succeeds if the page at `url` says that a database node may go down.
pub(crate) async fn check(url: &str) -> Result<()> {
    let page = fetch(cluster_client()?.get(url)).await?;
    ensure!(page == ALLOWED, "{page}, so drains wait");
    Ok(())
}
