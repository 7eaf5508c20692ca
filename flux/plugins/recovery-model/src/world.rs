//! The state of the model. `Content` and `History` are what really happened: the rules never see
//! them, and the properties see nothing else of the data.

use std::sync::LazyLock;
use std::time::Duration;

use inferadb_recovery::pods::{Activity, Beat, Echo, Gate, Keys, Pulse};
use inferadb_recovery::{
    Database, Epoch, Identity, Lease, Link, Name, NextCounter, Observation, Observed, Region,
    Replication, Request, RestoreState, Role, Stamp, Version,
};

use crate::gate::opens;

/// Returns the name of a site. The public name prefers the sites in this order.
pub fn name(site: usize) -> Name {
    static NAMES: LazyLock<[Name; 3]> =
        LazyLock::new(|| ["nyc1", "sfo1", "lon1"].map(|it| it.parse().unwrap()));
    NAMES[site]
}

pub(crate) fn index(region: Name) -> usize {
    (0..3).find(|site| name(*site) == region).unwrap()
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct World {
    pub sites: Vec<Site>,
    /// True time, in minutes.
    pub now: u32,
    /// The active site according to Git, or to the Terraform configuration.
    pub(crate) branch: usize,
    /// Whether each cluster keeps its own role, as with the module `platform`. No command then
    /// changes `branch`, and only a new site reads it.
    pub has_roles_in_clusters: bool,
    pub(crate) is_cut: bool,
    /// Whether somebody has restored from a checkout that lacks a region.
    pub(crate) has_blind_restore: bool,
    pub(crate) histories: Vec<History>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Site {
    /// The stored keys. [`World::observe`] adds what depends on the time and the observer.
    pub(crate) keys: Database,
    pub(crate) owner: Option<u8>,
    pub(crate) delegated: Option<NextCounter>,
    /// The history that has begun elsewhere while its restore was delegated.
    pub(crate) overtaken_by: Option<usize>,
    /// `None` unless it has the whole data of one moment.
    pub(crate) content: Option<Content>,
    /// What a backup in its bucket has.
    pub(crate) saved: Option<Content>,
    /// Whether a command has given up its data while that was incomplete. Agents can still
    /// complete it, from a source that keeps it.
    pub(crate) is_abandoned: bool,
    pub(crate) is_bucket_broken: bool,
    /// When its copy was last current, unless it has had a recovery since.
    pub echo: Option<u32>,
    /// How many minutes its clock has been set forward since then.
    pub skew: i32,
    pub(crate) is_up: bool,
    pub(crate) is_deleted: bool,
    /// What its gate remembers of its start.
    pub(crate) gate: Gate,
    /// The active site according to its settings.
    pub(crate) active: usize,
    pub(crate) is_pinned: bool,
    /// The history for which a command has last set its role. A cluster stores that history's stamp.
    pub(crate) pinned_for: Option<usize>,
    pub(crate) is_disconnected: bool,
}

/// Somebody with a checkout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Person {
    pub(crate) id: u8,
    /// The number of sites in the checkout. An old one has only the first.
    pub(crate) sites: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Content {
    pub(crate) history: usize,
    /// A bit for each minute of commits.
    pub(crate) writes: u64,
}

/// The commits of one database, from its creation, promotion or restore on.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct History {
    /// The first history of this data. Zero is the customers' data.
    pub(crate) root: usize,
    pub(crate) writes: u64,
    /// A bit for each history that somebody has knowingly replaced by this one.
    pub(crate) replaces: u64,
    /// Whether it is a backup that has never served.
    pub(crate) is_backup: bool,
    pub(crate) has_yielded: bool,
    /// Whether it has begun empty while the customers' data served.
    pub(crate) is_latecomer: bool,
}

impl Site {
    pub(crate) fn new(site: usize, history: usize, active: usize) -> Self {
        let keys = Database {
            name: name(site),
            stamp: Some(Stamp {
                identity: Identity(history as u64),
                epoch: Epoch {
                    counter: 0,
                    region: name(site),
                },
            }),
            is_empty: true,
            is_locked: false,
            fence: None,
            source: None,
            ceiling: 0,
            is_restored: false,
            operation: None,
            last_attempt: None,
            lease: Lease::Available,
            replication: Replication::None,
            feeds: Vec::new(),
            has_silent_standby: false,
            version: Version(0),
            heartbeat: None,
            seal: None,
            age: None,
            restore: RestoreState::NotStarted,
            has_same_restore: false,
            is_delegated: false,
            is_unreported: false,
        };
        Self {
            keys,
            owner: None,
            delegated: None,
            overtaken_by: None,
            content: Some(Content { history, writes: 0 }),
            saved: None,
            is_abandoned: false,
            is_bucket_broken: false,
            echo: None,
            skew: 0,
            is_up: true,
            is_deleted: false,
            gate: Gate::default(),
            active,
            is_pinned: false,
            pinned_for: None,
            is_disconnected: false,
        }
    }

    /// Returns what its pods read.
    pub(crate) fn pod_keys(&self) -> Keys {
        let keys = &self.keys;
        Keys {
            region: Some(keys.name),
            stamp: keys.stamp,
            fence: keys.fence,
            source: keys.source,
            is_locked: keys.is_locked,
            is_sealed: keys.seal.is_some(),
            is_restored: keys.is_restored,
            activity: keys.operation.map_or(Activity::Idle, Activity::from),
        }
    }

    /// Returns what its heartbeat does after it has heard of these stamps.
    pub(crate) fn beat(&self, heard: &[Stamp]) -> Beat {
        let pulse = Pulse {
            region: self.keys.name,
            has_secret: true,
            heard,
            standby_silence: None,
            may_hide_backup: false,
        };
        Beat::decide(&self.pod_keys(), &pulse)
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.pod_keys().activity == Activity::Busy
    }

    pub(crate) fn has_own_stamp(&self) -> bool {
        self.keys
            .stamp
            .is_some_and(|stamp| stamp.epoch.region == self.keys.name)
    }
}

impl World {
    /// Returns new databases. The first one is active, and has the data of the only old backup.
    pub fn new(sites: usize) -> Self {
        let mut world = Self {
            sites: (0..sites).map(|site| Site::new(site, site, 0)).collect(),
            now: 0,
            branch: 0,
            has_roles_in_clusters: false,
            is_cut: false,
            has_blind_restore: false,
            histories: (0..sites)
                .map(|root| History {
                    root,
                    ..History::default()
                })
                .collect(),
        };
        world.write();
        world
    }

    pub(crate) fn all(&self) -> std::ops::Range<usize> {
        0..self.sites.len()
    }

    /// Returns somebody whose checkout has all sites.
    pub(crate) fn person(&self, id: u8) -> Person {
        Person {
            id,
            sites: self.sites.len(),
        }
    }

    /// Deletes a site, and tells no other one.
    pub fn delete(&mut self, site: usize) {
        self.sites[site] = Site {
            content: None,
            is_up: false,
            is_deleted: true,
            ..Site::new(site, 0, self.branch)
        };
    }

    /// The versions of two databases are years apart.
    pub(crate) fn version(&self, site: usize) -> Version {
        Version((u64::from(self.now) + [2, 0, 1][site] * 1_000_000) * 60_000_000)
    }

    /// Returns the site that the DR agents of another one reach.
    pub(crate) fn remote(&self, site: usize) -> Option<usize> {
        let remote = self.sites[site].active;
        let has_connector = self.sites[remote].is_up && self.sites[remote].active == remote;
        (self.sites[site].is_up && remote != site && has_connector && !self.is_cut)
            .then_some(remote)
    }

    pub(crate) fn accepts_writes(&self, site: usize) -> bool {
        let it = &self.sites[site];
        let has_clients = it.is_up && it.active == site && !it.is_disconnected;
        has_clients && opens(it.gate, &it.pod_keys(), it.beat(&[]))
    }

    /// Returns the age of a copy, as its region measures it.
    fn age(&self, site: usize) -> Option<Duration> {
        let it = &self.sites[site];
        let clock = |minutes: u32| Duration::from_mins(minutes.into());
        // Late enough for any clock that was set back.
        let written = 1000;
        let minutes = self.now - it.echo?;
        let echo = Echo {
            version: Version(0),
            time: clock(written),
        };
        let now = clock((written + minutes).saturating_add_signed(it.skew));
        echo.age(Version(u64::from(minutes) * 60_000_000), now)
    }

    pub fn writers(&self) -> Vec<usize> {
        self.all()
            .filter(|site| self.accepts_writes(*site))
            .collect()
    }

    /// Lets a minute pass, in which clients write wherever they can.
    pub(crate) fn write(&mut self) {
        let minute = 1 << self.now;
        self.now += 1;
        for site in self.writers() {
            let version = self.version(site);
            let it = &mut self.sites[site];
            it.keys.heartbeat = Some(version);
            it.keys.is_empty = false;
            if let Some(content) = &mut it.content {
                content.writes |= minute;
                self.histories[content.history].writes |= minute;
            }
        }
    }

    pub(crate) fn add_history(&mut self, history: History) -> usize {
        self.histories.push(history);
        self.histories.len() - 1
    }

    /// Returns a bit for each history of which a running site of the checkout has the data.
    pub(crate) fn visible_histories(&self, person: Person) -> u64 {
        let running = self.sites[..person.sites].iter().filter(|site| site.is_up);
        running
            .filter_map(|site| site.content)
            .fold(0, |all, it| all | 1 << it.history)
    }

    /// Any lease counts as expired, as it can with wrong clocks or `--take-over`.
    pub(crate) fn observe(&self, person: Person, request: &Request) -> Observation {
        let answers = |name: &Name| index(*name) < person.sites && self.sites[index(*name)].is_up;
        let region = |site: usize| {
            let it = &self.sites[site];
            let database = Database {
                lease: if it.owner == Some(person.id) {
                    Lease::Ours
                } else {
                    Lease::Available
                },
                version: self.version(site),
                age: self.age(site),
                is_delegated: it.delegated.is_some(),
                feeds: it.keys.feeds.iter().copied().filter(answers).collect(),
                has_silent_standby: !it.keys.feeds.iter().all(answers),
                ..it.keys.clone()
            };
            let role = if it.active == site {
                Role::Active
            } else if it.active < person.sites {
                Role::StandbyOf(name(it.active))
            } else {
                Role::StandbyOfUnknown
            };
            let link = Link {
                to: name(it.active),
                can_reverse: true,
            };
            Region {
                name: name(site),
                role: known_if(it.is_up, role),
                is_disconnected: known_if(it.is_up, it.is_disconnected),
                database: known_if(it.is_up, database),
                link: known_if(self.remote(site).is_some(), link),
            }
        };
        // Only the commands that run Terraform check the account. For the others, a missing cluster
        // can be in another one.
        let checks_account = matches!(request, Request::Retire { .. } | Request::Create { .. });
        let (absent, existing): (Vec<_>, Vec<_>) =
            (0..person.sites).partition(|site| checks_account && self.sites[*site].is_deleted);
        Observation {
            regions: existing.into_iter().map(region).collect(),
            absent: absent.into_iter().map(name).collect(),
        }
    }
}

fn known_if<T>(condition: bool, value: T) -> Observed<T> {
    if condition {
        Observed::Known(value)
    } else {
        Observed::Unknown
    }
}
