//! The programs that the plugin runs in pods. Their answers have the formats of the recordings.

use clap::Parser as _;
use inferadb_agent_protocol::{
    BackupRequest, Change, Entry, HAS_CHANGED, Key, PROGRAM, Request, State, Step,
};
use serde_json::{Map, Value, json};

use super::database::{Data, Databases, Replication, Restore};

/// Standard output, or an exit code with a message.
pub(crate) type Answer = Result<String, (i32, String)>;

fn require(holds: bool, message: &str) -> Answer {
    if holds {
        Ok(String::new())
    } else {
        Err((1, message.to_owned()))
    }
}

fn option<'a>(words: &[&'a str], name: &str) -> &'a str {
    words.windows(2).find(|pair| pair[0] == name).unwrap()[1]
}

fn backup_name(url: &str) -> &str {
    url.split('?').next().unwrap().rsplit('/').next().unwrap()
}

impl Databases {
    /// Runs a program in a pod of `pod`'s region.
    pub(super) fn run(&mut self, pod: usize, words: &[&str]) -> Answer {
        self.tick();
        let site = self.resolve(
            pod,
            words
                .iter()
                .find(|word| word.starts_with("/var/run/fdb/"))
                .unwrap_or(&""),
        )?;
        if self.sites[site].empty_file_checks > 0 {
            self.sites[site].empty_file_checks -= usize::from(words[0] == "test");
            return require(false, "Connection string invalid (2104)");
        }
        let was_watched = site == pod && std::mem::take(&mut self.sites[site].is_watched);
        match words {
            [PROGRAM, ..] => self.answer(pod, site, Request::try_parse_from(words).unwrap()),
            ["test", "-s", "/var/run/fdb/cluster-file"] => Ok(String::new()),
            ["test", "-s", _] => require(self.copies_back(pod), ""),
            ["date", _] => Ok(self.clock(pod).to_string()),
            ["fdbcli", .., "status json"] => Ok(self.status(site).to_string()),
            ["fdbcli", .., commands] if commands.ends_with("/clock 1") => {
                Ok(format!("Committed ({})\n", self.version(site)))
            }
            ["fdbbackup", "status", ..] => {
                Ok(self.backup_status(site, option(words, "-t")).to_string())
            }
            ["fdbbackup", "start", ..] => {
                let name = backup_name(option(words, "-d"));
                self.backups
                    .insert(name.to_owned(), self.sites[site].data.clone());
                self.sites[site]
                    .backups
                    .insert(option(words, "-t").to_owned(), name.to_owned());
                Ok(String::new())
            }
            ["fdbrestore", "status", ..] => {
                self.sites[site].is_watched |= site == pod;
                Ok(self.restore_status(site, was_watched))
            }
            _ => panic!("unknown, or not guarded: {words:?}"),
        }
    }

    fn answer(&mut self, pod: usize, site: usize, request: Request) -> Answer {
        match request {
            Request::State { .. } => Ok(serde_json::to_string(&self.state(site)).unwrap()),
            Request::Health { .. } => require(false, "There is no status yet."),
            Request::Step(step) => self.step(pod, site, &step),
            Request::Compare { .. } => require(
                self.sites[site].data.writes == self.sites[pod].data.writes,
                "Keys are missing.",
            ),
            Request::Backups { request, .. } => self.read_bucket(site, &request),
        }
    }

    fn resolve(&self, pod: usize, file: &str) -> Result<usize, (i32, String)> {
        if file.ends_with("remote.cluster") {
            self.remote(pod).ok_or((124, String::new()))
        } else {
            Ok(pod)
        }
    }

    fn state(&self, site: usize) -> State {
        let it = &self.sites[site];
        let replication = match it.replication {
            Replication::Never => "No previous backups found.",
            Replication::Copying => {
                "The DR on tag `default' is NOT a complete copy of the primary database."
            }
            Replication::Complete => {
                "The DR on tag `default' is a complete copy of the primary database. Last log version is 1."
            }
            Replication::Switched => "The previous DR on tag `default' completed at version 1.",
            Replication::Aborted => {
                "The previous DR on tag `default' has been aborted. Last log version is 1."
            }
        };
        let backup = it.backups.get("default").map(|_| "log-backup".to_owned());
        let standbys = it.feeds.iter().map(|site| format!("log-id{site}"));
        let age = it.echo.map(|echo| self.now - echo + it.skew.max(0));
        State {
            format: it.get("format").parse().ok(),
            keys: it.values(),
            version: self.version(site).unsigned_abs(),
            time: self.clock(site),
            is_empty: it.data.writes.is_empty(),
            age: age.map(i64::unsigned_abs),
            replication_id: Some(format!("id{site}")),
            copies: standbys.chain(backup).collect(),
            replication: replication.to_owned(),
        }
    }

    fn step(&mut self, pod: usize, site: usize, step: &Step) -> Answer {
        let changed = |what: String| Err((HAS_CHANGED.into(), format!("{what} has changed")));
        let source = step.source.as_ref().map(|file| self.resolve(pod, file));
        let source = source.transpose()?.map(|it| (it, &step.expect_source));
        for (site, expected) in source.into_iter().chain([(site, &step.expect)]) {
            let differs = |entry: &&Entry| self.sites[site].value(entry.0) != entry.1;
            if let Some(Entry(key, _)) = expected.iter().find(differs) {
                return changed(format!("the key {key}"));
            }
        }
        if step
            .before
            .is_some_and(|last| self.version(site).unsigned_abs() > last)
        {
            return changed("the version".to_owned());
        }
        if !step.program.is_empty() {
            let program: Vec<&str> = step.program.iter().map(String::as_str).collect();
            return self.change(site, &program);
        }
        let it = &mut self.sites[site];
        for change in &step.commit {
            match change {
                Change::ClearData => {
                    assert!(
                        !it.is_replicating()
                            && it.feeds.is_empty()
                            && !it.backups.contains_key("default")
                    );
                    it.data = Data::default();
                    it.echo = None;
                }
                Change::Write(Entry(Key::Lock, value)) if !value.is_empty() => {
                    it.set("lock", "ours");
                }
                Change::Write(Entry(key, value)) => it.set(&key.to_string(), value),
            }
        }
        Ok(String::new())
    }

    fn change(&mut self, site: usize, words: &[&str]) -> Answer {
        let it = &mut self.sites[site];
        if words[1] == "start" {
            require(!it.has("lock"), "Database is locked")?;
            require(
                it.data.writes.is_empty() && !it.has("stamp"),
                "Attempted to restore into a non-empty destination database",
            )?;
            it.set("lock", words[0]);
        }
        match words[..2] {
            ["fdbbackup", "abort"] => {
                return require(
                    it.backups.remove(option(words, "-t")).is_some(),
                    "A backup was not running",
                );
            }
            ["fdbbackup", "cleanup"] => {
                let report = "Found a DR that is 0.0073 hours behind.\n".repeat(it.feeds.len());
                it.feeds.pop_first();
                return Ok(report);
            }
            ["fdbrestore", "start"] => {
                let data = self.backups[backup_name(option(words, "-r"))].clone();
                let restore = Restore {
                    data,
                    blocks: 0,
                    state: "running",
                };
                assert!(
                    it.restores
                        .insert(option(words, "-t").to_owned(), restore)
                        .is_none()
                );
            }
            ["fdbrestore", "abort"] => {
                it.restores.get_mut(option(words, "-t")).unwrap().state = "aborted";
                it.set("lock", "");
            }
            ["fdbdr", action] => {
                return self.fdbdr(action, site, self.resolve(site, option(words, "-s"))?);
            }
            _ => panic!("unknown: {words:?}"),
        }
        Ok(String::new())
    }

    fn fdbdr(&mut self, action: &str, site: usize, source: usize) -> Answer {
        if action == "start" {
            self.sites[site].replication = Replication::Copying;
            self.sites[source].feeds.insert(site);
            return Ok(String::new());
        }
        require(self.sites[site].is_replicating(), "A DR was not running")?;
        require(
            self.sites[site].get("lock") == "fdbdr",
            "Database is locked",
        )?;
        self.sites[site].replication = if action == "switch" {
            let [own, old] = self.sites.get_disjoint_mut([site, source]).unwrap();
            require(old.get("lock") != "ours", "Database is locked")?;
            old.set("lock", "fdbdr");
            old.replication = Replication::Complete;
            own.data.clone_from(&old.data);
            own.feeds.insert(source);
            Replication::Switched
        } else {
            Replication::Aborted
        };
        self.sites[source].feeds.remove(&site);
        self.sites[site].echo = None;
        self.sites[site].set("lock", "");
        Ok(String::new())
    }

    /// Production's default: nine volumes of 64 GiB.
    fn status(&self, site: usize) -> Value {
        let process = json!({ "uptime_seconds": 1, "roles": [{ "role": "storage", "kvstore_total_bytes": 64_u64 << 30 }] });
        let processes: Map<_, _> = (0..9).map(|id| (id.to_string(), process.clone())).collect();
        json!({ "client": { "database_status": { "available": true } }, "cluster": {
            "processes": processes,
            "recovery_state": { "name": "fully_recovered" },
            "configuration": { "redundancy_mode": "three_data_hall" },
            "data": { "total_kv_size_bytes": self.sites[site].data.writes.len() * 1000 + self.other_bytes, "state": { "healthy": true } },
        } })
    }

    fn backup_status(&self, site: usize, tag: &str) -> Value {
        let it = &self.sites[site];
        let Some(name) = it.backups.get(tag) else {
            return json!({ "SchemaVersion": "1.0.0", "Tag": tag });
        };
        let is_continuous = tag == "default";
        let point = json!({ "Version": self.version(site), "LagSeconds": 5 });
        json!({
            "SchemaVersion": "1.0.0",
            "UID": "1",
            "Status": { "Running": is_continuous, "Completed": !is_continuous },
            "DestinationURL": format!("blobstore://@s3/{name}?bucket=a"),
            "LatestRestorablePoint": (!is_continuous || !it.is_stalled).then_some(point),
        })
    }

    /// A restore advances by a block each time that a wait asks for it.
    fn restore_status(&mut self, site: usize, was_watched: bool) -> String {
        let total = self.restore_blocks;
        let it = &mut self.sites[site];
        it.restore(was_watched.into(), total);
        let lines = it.restores.iter().map(|(tag, Restore { state, blocks, .. })| {
            format!("Tag: {tag}  UID: 1  State: {state}  Blocks: {blocks}/{total}  LastError: None\n")
        });
        lines.collect()
    }

    fn read_bucket(&mut self, site: usize, request: &BackupRequest) -> Answer {
        let answer = match request {
            BackupRequest::List { .. } => self.backups.keys().cloned().collect(),
            BackupRequest::Describe { .. } => {
                json!({ "versions": [1, 2], "bytes": self.backup_bytes, "timeline": [] })
            }
            BackupRequest::NoteKey { .. } => json!({}),
            BackupRequest::Recover { url, .. } => {
                let data = self.backups.remove(backup_name(url)).unwrap();
                self.backups.insert("recovered".to_owned(), data);
                json!({ "url": "blobstore://@s3/recovered?bucket=a" })
            }
            BackupRequest::Verify { url, .. } => {
                let name = backup_name(url);
                let is_lost = self.sites[site].is_bucket_broken && name != "old";
                require(
                    self.backups.contains_key(name) && !is_lost,
                    "The backup has no snapshot.",
                )?;
                json!({
                    "files": 3, "bytes": 9 + self.backup_bytes + self.log_bytes, "readFiles": 3, "readBytes": 9,
                    "obstacle": self.has_hidden_files.then_some("2 files are hidden or overwritten"),
                    "masterKeys": ["ab"],
                    "clusterKey": if self.has_other_master_key { "cd" } else { "ab" },
                })
            }
        };
        Ok(answer.to_string())
    }
}
