//! Reads all regions of an environment. A region that does not answer is no error here.

use std::cell::{Cell, OnceCell};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use futures_util::future::join_all;
use inferadb_recovery::{Link, Method, Name, Observed, Operation, Request, RestoreState, Role};
use inferadb_terminal::error::{Error, ErrorKind, Result};
use tokio::time::Instant;

use super::clients;
use super::region::Region;
use super::snapshot::{ClusterReading, DatabaseReading, Reading, Snapshot, no_cluster};
use super::wait::until;
use crate::clients::inventory::{self, Cluster, Fleet};
use crate::database::{Database, State};
use crate::deployment::Deployment;
use crate::output::duration::before;
use crate::output::progress::Step;

/// The timeout for a region that did not answer last time. It is short because every step of a
/// promotion observes again, and so waits this long for a lost region.
const GLANCE: Duration = Duration::from_secs(3);

pub(crate) struct Regions {
    pub(super) environment: String,
    pub(super) repository: PathBuf,
    /// Whether the regions are known from a checkout, and not from the clusters.
    pub(super) is_in_git: bool,
    sites: BTreeMap<Name, Site>,
    /// The further clusters of the checkout, which have no database.
    absent: BTreeMap<Name, Site>,
    is_link_silent: Cell<bool>,
}

struct Site {
    cluster: Cluster,
    /// The address of its DNS Service.
    dns: String,
    region: OnceCell<Region>,
    is_silent: Cell<bool>,
}

impl Site {
    async fn connect(&self) -> Result<&Region> {
        if let Some(region) = self.region.get() {
            return Ok(region);
        }
        let region = Region::connect(&self.cluster).await?;
        Ok(self.region.get_or_init(|| region))
    }
}

impl Regions {
    /// Opens the regions for a recovery. A permanent cluster that is not found counts as silent,
    /// because the credentials can be for another account.
    pub(crate) async fn open(fleet: &Fleet, environment: &str) -> Result<Self> {
        let active = fleet.active(environment).ok();
        // A drill's region only exists during a drill, and a new one after `apply`. If they counted
        // as silent, commands would refuse, or warn of a writer that does not exist.
        let is_absent = async |site: &Site| {
            site.cluster.is_standby()
                && active.is_some_and(|active| !active.knows(&site.cluster.name))
                && (site.connect().await).is_err_and(|it| it.kind() == ErrorKind::MissingCluster)
        };
        Self::open_with(fleet, environment, is_absent).await
    }

    /// Opens the regions for a command that has checked the account, and creates or deletes one.
    pub(crate) async fn of_deployment(deployment: &Deployment) -> Result<Self> {
        let is_absent = async |site: &Site| match site.connect().await {
            Ok(region) => region.has_database().await == Ok(false),
            Err(error) => {
                let place = site.cluster.home_region.as_deref().unwrap_or_default();
                error.kind() == ErrorKind::MissingCluster || deployment.settings().is_lost(place)
            }
        };
        Self::open_with(&deployment.fleet, deployment.name(), is_absent).await
    }

    async fn open_with(
        fleet: &Fleet,
        environment: &str,
        is_absent: impl AsyncFn(&Site) -> bool,
    ) -> Result<Self> {
        let mut sites = BTreeMap::new();
        let mut absent = BTreeMap::new();
        for cluster in fleet.environment(environment)? {
            let site = Site {
                cluster: cluster.clone(),
                dns: cluster.dns_address.to_string(),
                region: OnceCell::new(),
                is_silent: Cell::new(false),
            };
            let name = Self::name_of(cluster)?;
            if Box::pin(is_absent(&site)).await {
                absent.insert(name, site);
            } else {
                sites.insert(name, site);
            }
        }
        Ok(Self {
            environment: environment.to_owned(),
            repository: fleet.root.clone(),
            is_in_git: sites.values().all(|site| site.cluster.is_in_git()),
            sites,
            absent,
            is_link_silent: Cell::new(false),
        })
    }

    /// Returns what has named the regions, for messages.
    pub(super) const fn origin(&self) -> &'static str {
        if self.is_in_git {
            "this checkout"
        } else {
            "the clusters' description"
        }
    }

    pub(crate) fn name_of(cluster: &Cluster) -> Result<Name> {
        cluster
            .region
            .parse()
            .map_err(|problem: String| Error::new(problem))
    }

    fn site(&self, name: Name) -> Result<&Site> {
        self.sites.get(&name).ok_or_else(|| no_cluster(name))
    }

    pub(crate) async fn get(&self, name: Name) -> Result<&Region> {
        Box::pin(self.site(name)?.connect()).await
    }

    /// Whether more than one region can have a database.
    pub(crate) fn has_several(&self) -> bool {
        self.sites.len() > 1
    }

    /// Returns the regions that have answered last time.
    pub(crate) fn answering(&self) -> impl Iterator<Item = &Region> {
        let sites = self.sites.values().filter(|site| !site.is_silent.get());
        sites.filter_map(|site| site.region.get())
    }

    /// Waits for the databases that were silent because they have only just been created. Returns
    /// whether there was one.
    pub(crate) async fn await_new_databases(&self, patience: Duration) -> Result<bool> {
        let mut has_waited = false;
        let silent = self.sites.values().filter(|site| site.is_silent.get());
        for region in silent.filter_map(|site| site.region.get()) {
            let database = region.database();
            if database.has_empty_file().await {
                let step = Step::start(format!("Waiting for the database of {}", region.name()));
                let has_file = async || Ok(!database.has_empty_file().await);
                until(&step, patience, "its cluster file is empty", has_file).await?;
                has_waited = true;
            }
        }
        Ok(has_waited)
    }

    pub(super) fn dns(&self, name: Name) -> Result<&str> {
        Ok(&self.site(name)?.dns)
    }

    /// Returns the name of a region's cluster, for messages.
    pub(super) fn title(&self, name: Name) -> String {
        (self.sites.get(&name).or(self.absent.get(&name)))
            .map_or_else(|| name.to_string(), |site| site.cluster.name.clone())
    }

    /// Returns a client that reaches a database the way the snapshot did: directly, or through a
    /// standby's link.
    pub(super) async fn database(&self, snapshot: &Snapshot, name: Name) -> Result<Database<'_>> {
        let via = snapshot.database(name)?.via;
        let region = self.get(via).await?;
        Ok(if via == name {
            region.database()
        } else {
            region.link().source()
        })
    }

    /// Gives silent regions their full timeout again at the next observation.
    pub(super) fn forget_silence(&self) {
        self.is_link_silent.set(false);
        for site in self.sites.values() {
            site.is_silent.set(false);
        }
    }

    pub(super) async fn observe(&self, request: &Request) -> Snapshot {
        let (target, needs_link) = match request {
            Request::Failover { to, method, .. } => (Some(*to), *method == Method::Best),
            Request::AbortFailover(to) => (Some(*to), false),
            Request::Retire { region, .. } => (Some(*region), true),
            _ => (None, false),
        };
        let others = self.sites.iter().filter(|(name, _)| Some(**name) != target);
        let others =
            join_all(others.map(async |(name, site)| (*name, self.read(*name, site).await)));
        let (others, mut linked) =
            tokio::join!(others, self.read_link(target.filter(|_| needs_link)));
        let mut readings = BTreeMap::from_iter(others);
        // A source whose Kubernetes API is down can still accept writes. Through the link, the
        // command can still read and lock it.
        if !needs_link && readings.values().any(|it| it.database.is_err()) {
            linked = self.read_link(target).await;
        }
        // The target is read last. `Commit` must follow within ten seconds of this reading, and
        // waiting for a lost region could exceed that.
        if let Some((name, site)) = target.and_then(|name| self.sites.get_key_value(&name)) {
            let mut own = self.read(*name, site).await;
            if let Some((link, database)) = linked
                && let Some(source) = readings.get_mut(&link.to)
            {
                own.link = Observed::Known(link);
                if source.database.is_err() {
                    source.database = Ok(database);
                }
            }
            readings.insert(*name, own);
        }
        if matches!(request, Request::Retire { .. }) {
            for (name, reading) in &mut readings {
                self.read_backup(*name, &mut reading.database).await;
            }
        }
        Snapshot {
            readings,
            absent: self.absent.keys().copied().collect(),
        }
    }

    /// A database lists its backup like a standby, so only this tells them apart.
    async fn read_backup(&self, name: Name, reading: &mut Result<DatabaseReading>) {
        let Ok(database) = reading else { return };
        let status = async {
            self.get(name)
                .await?
                .database()
                .backup_status("default")
                .await
        };
        match status.await {
            Ok(status) => database.is_backed_up = Some(status.is_running()),
            Err(error) => *reading = Err(error),
        }
    }

    async fn read(&self, name: Name, site: &Site) -> Reading {
        let both = Box::pin(async {
            let region = site.connect().await?;
            let database = async { complete(region.database(), region.state().await?, name).await };
            Ok(tokio::join!(self.read_cluster(region), database))
        });
        let both = if site.is_silent.get() {
            before(Instant::now() + GLANCE, both).await
        } else {
            both.await
        };
        let (cluster, database) = match (both, site.region.get()) {
            (Ok(both), _) => both,
            // The database may hang while the Kubernetes API answers. Without the role, the command
            // would leave the region's services running.
            (Err(error), Some(region)) => (
                before(Instant::now() + GLANCE, self.read_cluster(region)).await,
                Err(error),
            ),
            (Err(error), None) => (Err(error.clone()), Err(error)),
        };
        site.is_silent.set(database.is_err());
        Reading {
            cluster,
            database,
            link: Observed::Unknown,
        }
    }

    async fn read_cluster(&self, region: &Region) -> Result<ClusterReading> {
        let assignment = region.assignment().await?;
        let active = (self.sites.iter().chain(&self.absent))
            .find(|(_, site)| site.dns == assignment.active_dns);
        let role = match (assignment.role, active) {
            (inventory::Role::Standby, None) => Role::StandbyOfUnknown,
            // A kill can leave a role half set. Trusting the ConfigMap alone would skip the repair.
            _ if !region.is_applied(assignment.role).await? => Role::Mixed,
            (inventory::Role::Active, _) => Role::Active,
            (inventory::Role::Standby, Some((name, _))) => Role::StandbyOf(*name),
        };
        Ok(ClusterReading {
            role,
            is_disconnected: clients::are_disconnected(region).await?,
        })
    }

    async fn read_link(&self, from: Option<Name>) -> Option<(Link, DatabaseReading)> {
        let from = from.filter(|_| !self.is_link_silent.get())?;
        let linked = Box::pin(async {
            let region = self.get(from).await.ok()?;
            let source = region.link().source();
            let state = source.state(&region.cluster.region).await.ok()?;
            let link = Link {
                to: state.region?,
                can_reverse: region.link().has_reverse_agents().await.ok()?,
            };
            Some((link, complete(source, state, from).await.ok()?))
        });
        let linked = linked.await;
        self.is_link_silent.set(linked.is_none());
        linked
    }
}

/// Adds the state of an unfinished restore.
async fn complete(database: Database<'_>, state: State, via: Name) -> Result<DatabaseReading> {
    let restore = match (state.operation, &state.details) {
        (Some(Operation::Restore { .. }), Some(details)) => {
            database.restore_status(&details.tag()).await?.state
        }
        _ => RestoreState::NotStarted,
    };
    Ok(DatabaseReading {
        state,
        restore,
        is_backed_up: None,
        via,
    })
}
