//! What the pods, FoundationDB's agents and Flux do by themselves. The pods' decisions are the
//! product's.

use inferadb_recovery::pods::{Beat, Link, Side, restored_stamp};
use inferadb_recovery::{Epoch, Identity, Replication, RestoreState, Stamp};

use crate::bug::Bug;
use crate::world::{Content, History, World, name};

impl World {
    fn link(&self, site: usize, remote: usize) -> Link {
        let source = &self.sites[remote];
        let is_fed = source.keys.feeds.contains(&name(site));
        Link::decide(&self.sites[site].pod_keys(), &source.pod_keys(), is_fed)
    }

    pub(crate) fn replicate(&mut self, site: usize) -> bool {
        let Some(remote) = self.remote(site) else {
            return false;
        };
        let own = &self.sites[site].keys;
        if !own.replication.is_running() || !self.link(site, remote).copies_in {
            return false;
        }
        let source = self.sites[remote].clone();
        // A reverse replication copies no ranges, so a late start would leave a gap.
        let is_late = own.replication == Replication::Submitted;
        if !is_late && !source.keys.feeds.contains(&name(site)) {
            return false;
        }
        self.feed(remote, site);
        let it = &mut self.sites[site];
        it.content = source.content.filter(|_| !is_late);
        it.keys.stamp = source.keys.stamp;
        it.keys.heartbeat = source.keys.heartbeat;
        it.keys.is_empty = source.keys.is_empty;
        it.keys.replication = Replication::Complete;
        if self.link(site, remote).confirms {
            let it = &mut self.sites[site];
            it.echo = Some(self.now);
            it.skew = 0;
        }
        true
    }

    pub(crate) fn feed(&mut self, source: usize, standby: usize) {
        let feeds = &mut self.sites[source].keys.feeds;
        if !feeds.contains(&name(standby)) {
            feeds.push(name(standby));
            feeds.sort();
        }
    }

    /// Lets a minute pass. Complete copies are then one minute behind.
    pub(crate) fn pass_time(&mut self) {
        for site in self.all() {
            if self.sites[site].keys.replication == Replication::Complete {
                self.replicate(site);
            }
        }
        self.write();
    }

    pub(crate) fn complete_restore(&mut self, site: usize) {
        if !self.sites[site].is_up || self.sites[site].keys.restore != RestoreState::Running {
            return;
        }
        let history = self.add_history(History {
            is_backup: true,
            ..History::default()
        });
        let it = &mut self.sites[site];
        it.content = Some(Content { history, writes: 1 });
        it.keys.stamp = Some(Stamp {
            identity: Identity(0),
            epoch: Epoch {
                counter: 0,
                region: name(0),
            },
        });
        it.keys.restore = RestoreState::Completed;
        it.keys.is_empty = false;
        it.keys.is_locked = false;
    }

    /// Lets all agents finish their work, and the pods activate a restore that was left to them.
    pub(crate) fn catch_up(&mut self) {
        for site in self.all() {
            self.complete_restore(site);
            let it = &self.sites[site];
            let is_watched = it.is_up && it.beat(&[]) == Beat::Withdraw;
            let stamp = it.delegated.filter(|_| is_watched).and_then(|next| {
                let next = (next, name(site));
                restored_stamp(&it.pod_keys(), it.keys.restore, next, Identity(0))
            });
            if let Some(stamp) = stamp {
                self.activate(site, stamp.epoch.counter, 0);
            }
            self.replicate(site);
        }
    }

    /// `seen` has the histories that the person has chosen to replace. The pods see none.
    pub(crate) fn activate(&mut self, site: usize, counter: u32, seen: u64) {
        if let Some(content) = self.sites[site].content {
            let direct = seen | 1 << content.history;
            let earlier = self
                .histories
                .iter()
                .enumerate()
                .filter(|(id, _)| direct >> id & 1 == 1);
            let history = self.add_history(History {
                root: self.histories[content.history].root,
                replaces: earlier.fold(direct, |all, (_, it)| all | it.replaces),
                ..History::default()
            });
            self.sites[site].content = Some(Content { history, ..content });
            // A promotion also replaces the result of a restore that was left to the pods.
            let is_by_pods = seen == 0;
            if let Some(later) = self.sites[site].overtaken_by.filter(|_| is_by_pods) {
                self.histories[later].replaces |= 1 << history;
            }
            for other in self.all().filter(|other| *other != site) {
                let other = &mut self.sites[other];
                if !other.is_up && other.delegated.is_some() {
                    other.overtaken_by = Some(history);
                }
            }
        }
        let version = self.version(site);
        let it = &mut self.sites[site];
        it.keys.stamp = it
            .keys
            .stamp
            .map(|stamp| stamp.in_epoch(counter, name(site)));
        it.keys.heartbeat = Some(version);
        it.keys.is_unreported = true;
        it.keys.operation = None;
        self.unlock_and_forget(site);
    }

    /// Removes the keys that were about the previous data or epoch.
    pub(crate) fn unlock_and_forget(&mut self, site: usize) {
        let it = &mut self.sites[site];
        it.keys.is_locked = false;
        it.keys.is_restored = false;
        it.keys.fence = None;
        it.keys.source = None;
        it.keys.seal = None;
        it.keys.restore = RestoreState::NotStarted;
        it.delegated = None;
        it.overtaken_by = None;
    }

    pub(crate) fn fence(&mut self, site: usize, stamp: Stamp) {
        let it = &mut self.sites[site];
        it.keys.fence = Some(stamp);
        it.keys.is_locked = true;
        if let Some(content) = it.content.filter(|_| it.has_own_stamp()) {
            self.histories[content.history].has_yielded = true;
        }
    }

    /// Gates exchange their epochs with the region that answers the public name, and DR agents
    /// compare both databases.
    pub(crate) fn exchange_epochs(&mut self, bug: Bug) {
        for site in self.all() {
            if let Some(public) = self.writers().first().copied().filter(|it| *it != site) {
                let [own, other] = [site, public].map(|it| self.sites[it].keys.stamp);
                if let Some((own, other)) = own.zip(other)
                    && own.identity == other.identity
                    && own != other
                    && matches!(bug, Bug::GateIgnoresEpochs)
                {
                    self.fence(site, other);
                } else if self.sites[site].is_up {
                    self.hear(site, public);
                    self.hear(public, site);
                }
            }
            if let Some(remote) = self.remote(site) {
                match self.link(site, remote).fence {
                    Some((Side::Local, stamp)) => self.fence(site, stamp),
                    Some((Side::Remote, stamp)) => self.fence(remote, stamp),
                    None => {}
                }
            }
        }
    }

    fn hear(&mut self, site: usize, other: usize) {
        let other = &self.sites[other];
        let offered = other.keys.stamp.filter(|_| other.beat(&[]).offers_epoch());
        if let Beat::Fence(stamp) = self.sites[site].beat(offered.as_slice()) {
            self.fence(site, stamp);
        }
    }

    pub(crate) fn apply_git(&mut self) {
        if self.has_roles_in_clusters {
            return;
        }
        for site in self
            .sites
            .iter_mut()
            .filter(|site| site.is_up && !site.is_pinned)
        {
            site.active = self.branch;
        }
    }
}
