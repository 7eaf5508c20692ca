//! A new database beside the backup of other data, with a real server for the bucket.

use inferadb_agent_protocol::Withheld;
use tempfile::TempDir;

use super::played::Program;
use super::s3::{BackupPod, Server};
use crate::backup::keeper::Keeper;
use crate::fencing::epochs::Epochs;
use crate::fencing::heartbeat::Heartbeat;
use crate::status::Pages;

const OLD: &str = "nyc1-20260101-000000";
const NEWER: &str = "nyc1-20260601-000000";

struct Region {
    agent: BackupPod,
    pages: Pages,
    folder: TempDir,
}

impl Region {
    fn new(agent: BackupPod) -> Self {
        let machine = &agent.pod.machine;
        machine.set("HAS_BACKUPS", "true");
        machine.set("SNAPSHOT_INTERVAL", "86400s");
        machine
            .play(|_| Program::Prints(include_str!("recordings/status-aborted.json").to_owned()));
        Self {
            pages: Pages::new(agent.pod.database("nyc1")),
            folder: TempDir::new().unwrap(),
            agent,
        }
    }

    /// Returns what the gate learns, and why the database is withheld.
    async fn beat(&self) -> (String, Option<Withheld>) {
        let heartbeat = Heartbeat {
            database: self.agent.pod.database("nyc1"),
            region: "nyc1".parse().unwrap(),
            epochs: Epochs(self.folder.path().into()),
            health: self.pages.health.clone(),
        };
        // The first round of a new database only initializes it.
        for _ in 0..2 {
            heartbeat.round().await.unwrap();
        }
        let page = self.pages.page("/database").unwrap();
        (page.replace('"', ""), self.pages.health.withheld())
    }

    /// Returns whether the backup agent has started a backup.
    async fn keep(&self) -> anyhow::Result<bool> {
        let pod = &self.agent.pod;
        Keeper::new(pod.database("nyc1"))?.round().await?;
        let commands = std::mem::take(&mut pod.machine.state().commands);
        Ok(commands.iter().any(|it| it.starts_with("fdbbackup start")))
    }
}

fn closed(reason: Withheld) -> (String, Option<Withheld>) {
    ("locked".to_owned(), Some(reason))
}

fn open() -> (String, Option<Withheld>) {
    ("available".to_owned(), None)
}

fn beside(names: &[&str]) -> (Server, Region) {
    let (server, agent) = Server::start();
    server.put((names.iter()).map(|name| (format!("main/backups/{name}"), Vec::new())));
    (server, Region::new(agent))
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn only_the_name_of_the_newest_backup_opens_a_new_database() {
    let (_server, region) = beside(&[OLD, NEWER]);
    assert!(!region.keep().await.unwrap(), "before the heartbeat");
    assert_eq!(region.beat().await, closed(Withheld::ForCheck));
    for abandoned in ["", OLD] {
        region.agent.mount("ABANDONED_BACKUP_FILE", abandoned);
        assert!(!region.keep().await.unwrap());
        assert_eq!(region.beat().await, closed(Withheld::ForBackup));
    }
    assert!(region.agent.pod.machine.take_log().contains(NEWER));
    region.agent.mount("ABANDONED_BACKUP_FILE", NEWER);
    assert!(region.keep().await.unwrap());
    assert_eq!(region.beat().await, open());
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn a_restore_or_an_empty_bucket_opens_it_too() {
    let (_server, restored) = beside(&[OLD]);
    restored.beat().await;
    assert!(!restored.keep().await.unwrap());
    restored.agent.pod.store("nyc1").add("stamp=A.2.nyc1");
    assert_eq!(restored.beat().await, open());
    assert!(restored.keep().await.unwrap());

    let (_server, agent) = Server::start();
    let first = Region::new(agent);
    first.beat().await;
    assert!(first.keep().await.unwrap());
    assert_eq!(first.beat().await, open());
}

#[tokio::test]
async fn a_bucket_that_refuses_keeps_only_a_new_database_closed() {
    let server = test_server::serve(|_| test_server::Response::empty(403));
    let new = Region::new(BackupPod::new(server));
    new.beat().await;
    new.keep().await.unwrap_err();
    assert_eq!(new.beat().await, closed(Withheld::ForCheck));

    // An earlier release has created it.
    let existing = Region::new(BackupPod::new(server));
    existing.agent.pod.store("nyc1").add("stamp=A.0.nyc1");
    assert_eq!(existing.beat().await, open());
}
