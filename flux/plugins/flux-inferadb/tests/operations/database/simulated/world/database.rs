//! Databases with their agents and buckets. The behavior is that of FoundationDB 7.3.79
//! (`fdbclient/DatabaseBackupAgent.actor.cpp`) with the decisions of the product's pods.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inferadb_agent_protocol::{Delegation, Entry, Key, Values};
use inferadb_recovery::pods::{Activity, Beat, Gate, Keys, Link, Pulse, Side, restored_stamp};
use inferadb_recovery::{Identity, RestoreState, Stamp};
use inferadb_recovery_model::{name, opens};

use crate::database::cluster::Cluster;
use crate::database::fork::REGIONS;

#[derive(Clone, Default)]
pub(crate) struct Data {
    keys: BTreeMap<String, String>,
    /// The minutes whose commits it has.
    pub(crate) writes: BTreeSet<u32>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Replication {
    #[default]
    Never,
    Copying,
    Complete,
    Switched,
    Aborted,
}

pub(super) struct Restore {
    pub(super) data: Data,
    pub(super) blocks: u32,
    pub(super) state: &'static str,
}

#[derive(Default)]
pub(crate) struct Database {
    pub(crate) data: Data,
    pub(super) system: BTreeMap<String, String>,
    pub(super) replication: Replication,
    /// The standbys for which it keeps mutations.
    pub(crate) feeds: BTreeSet<usize>,
    /// The true time at which its copy was last current, unless it has had a recovery since.
    pub(crate) echo: Option<i64>,
    /// The name of the backup of each tag.
    pub(super) backups: BTreeMap<String, String>,
    pub(super) restores: BTreeMap<String, Restore>,
    /// Whether the last program has asked for the progress of a restore.
    pub(super) is_watched: bool,
    /// The cluster file stays empty for this many checks.
    pub(crate) empty_file_checks: usize,
    /// What its gate remembers of its start.
    pub(super) gate: Gate,
    /// Milliseconds by which its clock is ahead.
    pub(crate) skew: i64,
    pub(crate) is_bucket_broken: bool,
    /// Whether first copies, first snapshots and restores make no progress.
    pub(crate) is_stalled: bool,
}

impl Database {
    pub(crate) fn get(&self, name: &str) -> &str {
        self.data
            .keys
            .get(name)
            .or(self.system.get(name))
            .map_or("", String::as_str)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        !self.get(name).is_empty()
    }

    pub(crate) fn set(&mut self, name: &str, value: impl std::fmt::Display) {
        let is_copied = Key::all().any(|key| key.is_copied() && key.to_string() == name);
        let keys = if is_copied {
            &mut self.data.keys
        } else {
            &mut self.system
        };
        keys.insert(name.to_owned(), value.to_string());
    }

    pub(crate) fn stamp(&self) -> Option<Stamp> {
        self.get("stamp").parse().ok()
    }

    pub(super) fn is_established(&self) -> bool {
        self.stamp().is_some_and(Stamp::is_established)
    }

    pub(super) fn is_replicating(&self) -> bool {
        matches!(
            self.replication,
            Replication::Copying | Replication::Complete
        )
    }

    pub(super) fn value(&self, key: Key) -> &str {
        match self.get(&key.to_string()) {
            owner if key == Key::Lock && !owner.is_empty() => "1",
            value => value,
        }
    }

    pub(super) fn values(&self) -> Values {
        let entry = |key| Entry(key, self.value(key).to_owned());
        Key::all().map(entry).collect()
    }

    /// The pods neither serve nor copy a database whose keys they do not understand.
    fn keys(&self) -> Keys {
        self.values().for_pods().unwrap_or(Keys {
            region: self.get("region").parse().ok(),
            activity: Activity::Busy,
            ..Keys::default()
        })
    }

    /// Returns what its heartbeat does after it has heard of these stamps.
    fn beat(&self, site: usize, heard: &[Stamp]) -> Beat {
        let pulse = Pulse {
            region: name(site),
            has_secret: true,
            heard,
            standby_silence: None,
            may_hide_backup: false,
        };
        Beat::decide(&self.keys(), &pulse)
    }

    fn fence(&mut self, stamp: Stamp) {
        self.set("fence", stamp);
        if !self.has("lock") {
            self.set("lock", "ours");
        }
    }

    /// Lets the agents restore some blocks.
    pub(super) fn restore(&mut self, blocks: u32, total: u32) {
        let running = self.restores.values_mut().find(|it| it.state == "running");
        if let Some(restore) = running.filter(|_| !self.is_stalled) {
            restore.blocks = total.min(restore.blocks + blocks);
            if restore.blocks == total {
                restore.state = "completed";
                self.data = restore.data.clone();
                self.set("lock", "");
            }
        }
    }
}

#[derive(Default)]
pub(crate) struct Databases {
    pub(super) clusters: Vec<Arc<Cluster>>,
    pub(crate) sites: Vec<Database>,
    /// True time, in milliseconds since the start.
    pub(super) now: i64,
    minute: u32,
    pub(crate) is_cut: bool,
    /// The backups of all buckets, by name.
    pub(crate) backups: BTreeMap<String, Data>,
    pub(crate) backup_bytes: u64,
    /// The size of each backup's logs.
    pub(crate) log_bytes: u64,
    /// How much larger each database is than its writes.
    pub(crate) other_bytes: usize,
    pub(crate) restore_blocks: u32,
    pub(crate) has_hidden_files: bool,
    pub(crate) has_other_master_key: bool,
}

impl Databases {
    /// The versions of two databases are far apart.
    pub(super) fn version(&self, site: usize) -> i64 {
        (self.now + [2, 1, 3][site] * 1_000_000_000) * 1000
    }

    pub(super) fn clock(&self, site: usize) -> i64 {
        1_800_000_000_000 + self.now + self.sites[site].skew
    }

    /// Returns the site that the DR agents of another one reach.
    pub(super) fn remote(&self, site: usize) -> Option<usize> {
        let own = &self.clusters[site];
        let pods = own
            .setting("ACTIVE_REGION_DNS")
            .replace("10.2", "10.1")
            .replace(".0.10", ".0.0/16");
        let remote = self
            .clusters
            .iter()
            .position(|it| it.setting("POD_CIDR") == pods)?;
        let has_connector =
            self.clusters[remote].is_reachable() && self.clusters[remote].is_active("database");
        let has_agents = own.is_reachable() && !own.is_active("database");
        (has_agents && has_connector && !self.is_cut).then_some(remote)
    }

    /// Sets up what the first `replicate` of each region leaves.
    pub(super) fn start_replication(&mut self) {
        let first = self.sites[0].stamp().unwrap();
        let stamp = first.in_epoch(1, first.epoch.region);
        self.sites[0].set("stamp", stamp);
        self.sites[0].feeds = (1..self.sites.len()).collect();
        for standby in &mut self.sites[1..] {
            standby.backups.clear();
            standby.replication = Replication::Complete;
            standby.set("lock", "fdbdr");
            standby.set("source", stamp);
            standby.set("ceiling", 1);
        }
    }

    fn running(&self) -> Vec<usize> {
        (0..self.sites.len())
            .filter(|site| self.clusters[*site].is_reachable())
            .collect()
    }

    pub(crate) fn writers(&self) -> Vec<usize> {
        let mut sites = self.running();
        sites.retain(|site| {
            let cluster = &self.clusters[*site];
            let has_clients = cluster.runs_clients() && !cluster.are_clients_disconnected();
            let it = &self.sites[*site];
            has_clients && opens(it.gate, &it.keys(), it.beat(*site, &[]))
        });
        sites
    }

    /// Lets a minute pass, in which clients write wherever they can.
    pub(crate) fn write(&mut self) {
        self.tick();
        self.now += 60_000;
        for site in self.writers() {
            self.sites[site].data.writes.insert(self.minute);
        }
        self.minute += 1;
        self.tick();
    }

    /// Runs the heartbeats, the backups and the replication once.
    pub(super) fn tick(&mut self) {
        self.now += 10;
        for site in self.running() {
            self.beat(site);
        }
        for site in self.running() {
            self.replicate(site);
        }
    }

    fn beat(&mut self, site: usize) {
        let version = self.version(site);
        let time = self.clock(site);
        let region = REGIONS[site];
        let it = &mut self.sites[site];
        if let Beat::Initialize {
            creates_identity, ..
        } = it.beat(site, &[])
        {
            it.set("region", region);
            if creates_identity {
                it.set("stamp", format!("{version:016x}.0.{region}"));
            }
        }
        match it.beat(site, &[]) {
            Beat::Fence(stamp) => it.fence(stamp),
            Beat::StandBy => it.set("standby", ""),
            Beat::Serve { commits: true, .. } => {
                it.set("heartbeat", time);
                it.set("version", version);
            }
            _ => {}
        }
        if !it.has("lock") && !it.has("operation") {
            it.backups.entry("default".to_owned()).or_insert_with(|| {
                let name = format!("production-{region}-{time}");
                self.backups.insert(name.clone(), Data::default());
                name
            });
        }
        if let Some(backup) = it
            .backups
            .get("default")
            .and_then(|name| self.backups.get_mut(name))
        {
            backup.clone_from(&it.data);
        }
    }

    fn link(&self, site: usize, remote: usize) -> Link {
        let source = &self.sites[remote];
        Link::decide(
            &self.sites[site].keys(),
            &source.keys(),
            source.feeds.contains(&site),
        )
    }

    /// Whether the agents of a standby may copy into the active region.
    pub(super) fn copies_back(&self, site: usize) -> bool {
        self.remote(site)
            .is_some_and(|remote| self.link(site, remote).copies_back)
    }

    fn replicate(&mut self, site: usize) {
        let Some(remote) = self.remote(site) else {
            return;
        };
        let copies_in = self.link(site, remote).copies_in;
        let [own, source] = self.sites.get_disjoint_mut([site, remote]).unwrap();
        if !copies_in || !own.is_replicating() || !source.feeds.contains(&site) {
            return;
        }
        own.data.clone_from(&source.data);
        if own.is_stalled && own.replication == Replication::Copying {
            own.data.writes.pop_first();
        } else {
            own.replication = Replication::Complete;
        }
        if self.link(site, remote).confirms {
            self.sites[remote].set("standby", self.now);
            self.sites[site].echo = Some(self.now);
        }
    }

    /// Lets all agents finish their work, and the pods activate a restore that was left to them.
    pub(crate) fn catch_up(&mut self) {
        for site in self.running() {
            let it = &mut self.sites[site];
            it.restore(self.restore_blocks, self.restore_blocks);
            let Ok(Delegation { tag, next }) = it.get("finish").parse() else {
                continue;
            };
            let state = match it.restores[&tag].state {
                "completed" => RestoreState::Completed,
                "aborted" => RestoreState::Aborted,
                _ => RestoreState::Running,
            };
            let next = (next, name(site));
            if it.beat(site, &[]) == Beat::Withdraw
                && let Some(stamp) = restored_stamp(&it.keys(), state, next, Identity(0))
            {
                it.set("stamp", stamp);
                it.set("unreported", 1);
                it.set("operation", "");
                it.set("finish", "");
            }
        }
        self.tick();
    }

    /// Does what the gates and the DR agents do with the stamps.
    pub(crate) fn exchange_epochs(&mut self) {
        for site in self.running() {
            if let Some(public) = self.writers().first().copied() {
                self.hear(site, public);
                self.hear(public, site);
            }
            if let Some(remote) = self.remote(site) {
                match self.link(site, remote).fence {
                    Some((Side::Local, stamp)) => self.sites[site].fence(stamp),
                    Some((Side::Remote, stamp)) => self.sites[remote].fence(stamp),
                    None => {}
                }
            }
        }
    }

    fn hear(&mut self, site: usize, other: usize) {
        let offers_epoch = self.sites[other].beat(other, &[]).offers_epoch();
        let offered = self.sites[other].stamp().filter(|_| offers_epoch);
        if let Beat::Fence(stamp) = self.sites[site].beat(site, offered.as_slice()) {
            self.sites[site].fence(stamp);
        }
    }
}
