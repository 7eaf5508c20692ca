//! Databases with their agents and buckets. The behavior is that of FoundationDB 7.3.79
//! (`fdbclient/DatabaseBackupAgent.actor.cpp`) with the scripts of `flux/database`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inferadb_recovery::Stamp;

use crate::database::cluster::Cluster;
use crate::database::fork::REGIONS;

/// The keys that replication and backups copy.
const COPIED: [&str; 3] = ["stamp", "heartbeat", "version"];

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
    /// Whether its gate has seen other data serve.
    pub(super) has_seen_data: bool,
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
        let keys = if COPIED.contains(&name) {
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

    fn is_busy(&self) -> bool {
        !["", "manual", "drill"].contains(&self.get("operation"))
    }

    fn is_original(&self) -> bool {
        self.get("stamp").ends_with(self.get("region")) && !self.is_busy() && !self.has("restored")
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

    /// Sets up what the first failback of each region leaves.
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
            let is_open = it.is_established() || !it.has_seen_data;
            has_clients && is_open && it.is_original() && !it.has("lock")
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
        it.set("region", region);
        if !it.has("lock") && !it.has("operation") {
            if !it.has("stamp") {
                it.set("stamp", format!("{version:016x}.0.{region}"));
            }
            it.set("heartbeat", time);
            it.set("version", version);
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

    fn replicate(&mut self, site: usize) {
        let Some(remote) = self.remote(site) else {
            return;
        };
        let [own, source] = self.sites.get_disjoint_mut([site, remote]).unwrap();
        let is_allowed = source.is_original() && own.get("source") == source.get("stamp");
        if !is_allowed || !own.is_replicating() || !source.feeds.contains(&site) {
            return;
        }
        if !source.has("lock") {
            source.set("standby", self.now);
        }
        own.data.clone_from(&source.data);
        if own.is_stalled && own.replication == Replication::Copying {
            own.data.writes.pop_first();
        } else {
            own.replication = Replication::Complete;
            own.echo = if source.has("lock") {
                own.echo
            } else {
                Some(self.now)
            };
        }
    }

    /// Lets all agents finish their work, and runs `finish-restore.sh`.
    pub(crate) fn catch_up(&mut self) {
        for site in self.running() {
            let it = &mut self.sites[site];
            it.restore(self.restore_blocks, self.restore_blocks);
            if let Some((tag, counter)) = it.get("finish").split_once('.')
                && it.restores[tag].state == "completed"
            {
                let stamp = it.stamp().unwrap();
                let counter = counter.parse::<u32>().unwrap().max(stamp.epoch.counter + 1);
                it.set(
                    "stamp",
                    stamp.in_epoch(counter, REGIONS[site].parse().unwrap()),
                );
                it.set("unreported", 1);
                it.set("operation", "");
                it.set("finish", "");
            }
        }
        self.tick();
    }

    /// Does what the gates and `standby.sh` do with the stamps.
    pub(crate) fn exchange_epochs(&mut self) {
        for site in self.running() {
            let identity = |site: usize| self.sites[site].stamp().map(|it| it.identity);
            let public = self
                .writers()
                .first()
                .copied()
                .filter(|it| identity(*it) == identity(site));
            for other in public.into_iter().chain(self.remote(site)) {
                self.compare(site, other);
                self.compare(other, site);
            }
        }
    }

    fn compare(&mut self, own: usize, other: usize) {
        if let Ok([own, other]) = self.sites.get_disjoint_mut([own, other])
            && let Some((stamp, newer)) = own.stamp().zip(other.stamp())
            && stamp.yields_to(newer)
            && !(own.is_busy() || other.is_busy() || other.has("restored") || own.has("fence"))
        {
            own.set("fence", newer);
            if !own.has("lock") {
                own.set("lock", "ours");
            }
        }
    }
}
