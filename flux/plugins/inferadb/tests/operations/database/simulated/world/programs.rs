//! The programs that the plugin runs in pods. Their answers have the formats of the recordings.

use inferadb_agent_protocol::Entry;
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
        let was_watched = site == pod && std::mem::take(&mut self.sites[site].is_watched);
        match words {
            ["bash", "/scripts/state.sh", ..] => Ok(self.state(site).to_string()),
            ["bash", "/scripts/guarded.sh", _, _, rest @ ..] => self.guarded(pod, site, rest),
            ["perl", "/scripts/backup-files.pl", action, url, ..] => {
                self.read_bucket(site, action, url)
            }
            ["test", "-s", _] => require(self.copies_back(pod), ""),
            ["bash", "/scripts/dr-verify.sh", ..] => require(
                self.sites[site].data.writes == self.sites[pod].data.writes,
                "Keys are missing.",
            ),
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

    fn resolve(&self, pod: usize, file: &str) -> Result<usize, (i32, String)> {
        if file.ends_with("remote.cluster") {
            self.remote(pod).ok_or((124, String::new()))
        } else {
            Ok(pod)
        }
    }

    fn state(&self, site: usize) -> Value {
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
        let backup = it.backups.get("default").map(|_| "log-backup\n".to_owned());
        let standbys = it.feeds.iter().map(|site| format!("log-id{site}\n"));
        json!({
            "keys": it.values(),
            "replicationId": format!("id{site}"),
            "version": self.version(site).to_string(),
            "time": self.clock(site),
            "isEmpty": it.data.writes.is_empty(),
            "age": it.echo.map(|echo| self.now - echo + it.skew.max(0)),
            "copies": standbys.chain(backup).collect::<String>(),
            "replication": replication,
        })
    }

    fn guarded(&mut self, pod: usize, site: usize, words: &[&str]) -> Answer {
        let changed = |what: &str| Err((75, format!("The key {what} has changed.")));
        match words {
            ["--before", version, ..] if self.version(site) > version.parse().unwrap() => {
                changed("version")
            }
            ["--before", _, rest @ ..] => self.guarded(pod, site, rest),
            ["--run", "bash", ..] => self.run(pod, &words[1..]),
            ["--run", program @ ..] => self.change(site, program),
            ["--commit", changes @ ..] => {
                let it = &mut self.sites[site];
                for change in changes {
                    match change.split_once('=').unwrap() {
                        ("data", "") => {
                            assert!(
                                !it.is_replicating()
                                    && it.feeds.is_empty()
                                    && !it.backups.contains_key("default")
                            );
                            it.data = Data::default();
                            it.echo = None;
                        }
                        ("lock", "1") => it.set("lock", "ours"),
                        (name, value) => it.set(name, value),
                    }
                }
                Ok(String::new())
            }
            _ => match words[0].parse().unwrap() {
                Entry(key, value) if self.sites[site].value(key) == value => {
                    self.guarded(pod, site, &words[1..])
                }
                Entry(key, _) => changed(&key.to_string()),
            },
        }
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
            "data": { "total_kv_size_bytes": self.sites[site].data.writes.len() * 1000, "state": { "healthy": true } },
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

    fn read_bucket(&mut self, site: usize, action: &str, url: &str) -> Answer {
        let name = backup_name(url);
        let answer = match action {
            "list" => self.backups.keys().cloned().collect(),
            "describe" => json!({ "versions": [1, 2], "bytes": self.backup_bytes, "timeline": [] }),
            "note-key" => json!({}),
            "recover" => {
                let data = self.backups.remove(name).unwrap();
                self.backups.insert("recovered".to_owned(), data);
                json!({ "url": "blobstore://@s3/recovered?bucket=a" })
            }
            _ => {
                let is_lost = self.sites[site].is_bucket_broken && name != "old";
                require(
                    self.backups.contains_key(name) && !is_lost,
                    "The backup has no snapshot.",
                )?;
                json!({
                    "files": 3, "bytes": 9, "readFiles": 3, "readBytes": 9,
                    "obstacle": self.has_hidden_files.then_some("2 files are hidden or overwritten"),
                    "masterKeys": ["ab"],
                    "clusterKey": if self.has_other_master_key { "cd" } else { "ab" },
                })
            }
        };
        Ok(answer.to_string())
    }
}
