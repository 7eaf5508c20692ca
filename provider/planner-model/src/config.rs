//! What a user can configure, and how that can change.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use planner::{GroupPool, Limits, PoolName, Spec, Version, share};

/// A zone: `a`, `b` or `c`.
pub type Zone = char;

/// The control plane or a worker pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Pool {
    /// The control plane.
    ControlPlane,
    /// The main worker pool.
    General,
    /// Another name for the main pool.
    Apps,
    /// An unrelated pool with one node.
    Storage,
}

/// What a bad patch breaks. The Talos API still responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Defect {
    /// The kubelet and its static pods, without a reboot.
    Kubelet,
    /// Also etcd, after a reboot.
    Boot,
}

/// A pod on the last worker of a cluster, or on the last control-plane node if it has no workers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Pod {
    /// Its PodDisruptionBudget allows no disruption.
    Protected,
    /// It never terminates, which no plan can see.
    Stuck,
    /// It lacks a replica, so that the user's health check fails.
    Degraded,
    /// Its volume is on the disk of its machine.
    LocalVolume,
    /// The same, but the API refuses to list the volumes.
    UnlistedVolume,
    /// Its volume is in the zone of its machine, and it runs only in the main pool.
    ZonalVolume,
}

/// A workload that holds the pool `general`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Holder {
    /// It empties and releases what is announced, while the apply waits.
    Releases,
    /// It refuses each announcement.
    Refuses,
}

/// A configuration of a cluster. Versions are minor versions. Other numbers without a unit only
/// tell values apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "named after the attributes of the resource")]
pub struct Config {
    pub rebuilds_machines: bool,
    pub reattaches_machines: bool,
    pub restores: bool,
    pub pod: Option<Pod>,
    pub holder: Option<Holder>,
    pub accepts_volume_loss: bool,
    pub control_plane: Nodes,
    pub workers: Nodes,
    pub main_pool: Pool,
    /// With `workers.count` as the maximum, and 1 as the minimum.
    pub autoscales: bool,
    pub has_storage_pool: bool,
    /// `max_surge` and `max_unavailable`.
    pub batch: u8,
    pub talos: u8,
    /// The main pool's own version, unless the cluster's is newer.
    pub canary_talos: u8,
    pub kubernetes: u8,
    pub extensions: u8,
    pub patch: u8,
    pub reboot_patch: u8,
    pub network_patch: u8,
    /// The settings of kube-proxy.
    pub addon_patch: u8,
    /// The oldest version of Talos that accepts the patches.
    pub patches_need: u8,
    pub labels: u8,
    pub disk: u8,
    pub ingress: bool,
    pub integration: bool,
    pub ca_generation: u8,
}

/// The settings of one role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "named after the attributes of the resource")]
pub struct Nodes {
    pub count: u8,
    pub machine_type: u8,
    pub zones: &'static str,
    /// Generation of the first node.
    pub generation: u8,
    /// Value of a `NoExecute` taint.
    pub taint: u8,
    pub defect: Option<Defect>,
}

/// A named edit of a configuration.
#[derive(Clone, Copy)]
pub struct Change(pub &'static str, pub fn(&mut Config));

impl Change {
    /// All changes that the checker knows.
    pub const ALL: &[Self] = &[
        Self("control-plane count", |it| {
            it.control_plane.count = 4 - it.control_plane.count;
        }),
        Self("control-plane type", |it| {
            it.control_plane.machine_type += 1;
        }),
        Self("control-plane zones", |it| it.control_plane.zones = "bc"),
        Self("control-plane generation", |it| {
            it.control_plane.generation += 1;
        }),
        Self("more workers", |it| it.workers.count += 1),
        Self("fewer workers", |it| {
            it.workers.count = it.workers.count.saturating_sub(2);
        }),
        Self("worker type", |it| it.workers.machine_type += 1),
        Self("worker zones", |it| it.workers.zones = "bc"),
        Self("worker generation", |it| it.workers.generation += 1),
        Self("worker taint", |it| it.workers.taint += 1),
        Self("rename", |it| it.main_pool = Pool::Apps),
        Self("autoscaling", |it| it.autoscales ^= true),
        Self("storage pool", |it| it.has_storage_pool ^= true),
        Self("Talos", |it| it.talos += 1),
        Self("canary", |it| it.canary_talos = 13),
        Self("Kubernetes", |it| it.kubernetes += 1),
        Self("both versions", |it| {
            it.talos += 1;
            it.kubernetes += 1;
            it.patches_need = it.talos;
        }),
        Self("extensions", |it| it.extensions += 1),
        Self("patch", |it| {
            it.patch += 1;
            it.labels += 1;
        }),
        Self("reboot patch", |it| it.reboot_patch += 1),
        Self("network patch", |it| it.network_patch += 1),
        Self("add-on patch", |it| it.addon_patch += 1),
        Self("bad control-plane patch", |it| {
            it.control_plane.defect = Some(Defect::Kubelet);
        }),
        Self("bad control-plane reboot patch", |it| {
            it.control_plane.defect = Some(Defect::Boot);
        }),
        Self("bad worker patch", |it| {
            it.workers.defect = Some(Defect::Kubelet);
        }),
        Self("bad worker reboot patch", |it| {
            it.workers.defect = Some(Defect::Boot);
        }),
        Self("disk", |it| it.disk += 1),
        Self("ingress", |it| it.ingress ^= true),
        Self("integration", |it| it.integration = true),
        Self("CAs", |it| it.ca_generation += 1),
    ];
}

/// Returns the versions of Kubernetes that a version of Talos supports.
pub(crate) fn supported_kubernetes(talos: u8) -> RangeInclusive<u8> {
    talos + 18..=talos + 23
}

pub(crate) fn version(minor: u8) -> Version {
    Version::new(1, minor.into(), 0)
}

pub(crate) fn minor(version: &Version) -> u8 {
    u8::try_from(version.minor).unwrap_or(u8::MAX)
}

impl Pool {
    pub(crate) const ALL: [Self; 4] =
        [Self::ControlPlane, Self::General, Self::Apps, Self::Storage];

    /// Returns its name in a configuration.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::ControlPlane => "control-plane",
            Self::General => "general",
            Self::Apps => "apps",
            Self::Storage => "storage",
        }
    }

    pub(crate) fn named(name: &str) -> Self {
        Self::ALL
            .into_iter()
            .find(|pool| pool.as_str() == name)
            .unwrap_or(Self::ControlPlane)
    }

    pub(crate) fn name(self) -> PoolName {
        if self == Self::ControlPlane {
            PoolName::ControlPlane
        } else {
            PoolName::Workers(self.as_str().to_owned())
        }
    }

    pub(crate) fn is_main(self) -> bool {
        matches!(self, Self::General | Self::Apps)
    }
}

impl Config {
    /// Returns a cluster with this many nodes in three zones.
    pub fn new(control_plane: u8, workers: u8) -> Self {
        let nodes = |count| Nodes {
            count,
            machine_type: 0,
            zones: "abc",
            generation: 0,
            taint: 0,
            defect: None,
        };
        Self {
            rebuilds_machines: false,
            reattaches_machines: true,
            restores: false,
            pod: None,
            holder: None,
            accepts_volume_loss: false,
            control_plane: nodes(control_plane),
            workers: nodes(workers),
            main_pool: Pool::General,
            autoscales: false,
            has_storage_pool: false,
            batch: 1,
            talos: 12,
            canary_talos: 0,
            kubernetes: 33,
            extensions: 0,
            patch: 0,
            reboot_patch: 0,
            network_patch: 0,
            addon_patch: 0,
            patches_need: 0,
            labels: 0,
            disk: 0,
            ingress: true,
            integration: false,
            ca_generation: 0,
        }
    }

    /// Returns it after the changes with these names. `None` if a name is unknown, or the
    /// provider's validation refuses the result.
    pub fn with(mut self, changes: &[&str]) -> Option<Self> {
        for name in changes {
            Change::ALL.iter().find(|change| change.0 == *name)?.1(&mut self);
        }
        let has_hardware = [self.control_plane, self.workers]
            .iter()
            .any(|it| it.machine_type > 0 || it.zones != "abc");
        let needs_servers =
            has_hardware || self.autoscales || self.integration || self.disk + self.extensions > 0;
        let is_supported = self
            .pools()
            .all(|pool| supported_kubernetes(self.talos_of(pool)).contains(&self.kubernetes));
        (is_supported && !(self.rebuilds_machines && needs_servers)).then_some(self)
    }

    /// Returns the settings of a pool, with the number of its named nodes.
    pub(crate) fn nodes(&self, pool: Pool) -> Nodes {
        match pool {
            Pool::ControlPlane => self.control_plane,
            Pool::Storage => Nodes {
                count: self.has_storage_pool.into(),
                machine_type: 0,
                zones: "c",
                generation: 0,
                taint: 0,
                defect: None,
            },
            _ if pool == self.main_pool && !self.autoscales => self.workers,
            _ => Nodes {
                count: 0,
                ..self.workers
            },
        }
    }

    pub(crate) fn talos_of(&self, pool: Pool) -> u8 {
        if pool.is_main() {
            self.talos.max(self.canary_talos)
        } else {
            self.talos
        }
    }

    pub(crate) fn pools(&self) -> impl Iterator<Item = Pool> {
        [Pool::ControlPlane, self.main_pool]
            .into_iter()
            .chain(self.has_storage_pool.then_some(Pool::Storage))
    }

    pub(crate) fn limits(&self, pool: Pool, zone: Zone) -> Option<Limits> {
        let Nodes { zones, count, .. } = self.workers;
        let index = zones
            .find(zone)
            .filter(|_| self.autoscales && pool == self.main_pool)?;
        Some(Limits {
            min: share(count.min(1).into(), index, zones.len()),
            max: share(count.into(), index, zones.len()),
        })
    }

    pub(crate) fn has_defect(&self) -> bool {
        self.control_plane.defect.or(self.workers.defect).is_some()
    }

    /// Returns the planner's input.
    pub fn spec(&self) -> Spec {
        let named = |pool: Pool| {
            let nodes = self.nodes(pool);
            let zones: Vec<String> = nodes.zones.chars().map(String::from).collect();
            planner::Pool {
                indexes: (0..nodes.count.into()).collect(),
                machine_type: nodes.machine_type.to_string(),
                talos: Some(version(self.talos_of(pool))),
                extensions: BTreeMap::new(),
                listed_zones: Some(zones.clone()),
                zones,
                max_surge: self.batch.into(),
                max_unavailable: self.batch.into(),
                generations: [(0, nodes.generation.into())].into(),
            }
        };
        let grouped = |pool: Pool| GroupPool {
            zones: self
                .workers
                .zones
                .chars()
                .filter_map(|zone| Some((zone.into(), self.limits(pool, zone)?)))
                .collect(),
            initial_size: self.workers.count.min(1).into(),
        };
        let has_groups = |pool: &Pool| self.autoscales && pool.is_main();
        Spec {
            talos: version(self.talos),
            kubernetes: version(self.kubernetes),
            oldest_kubernetes: (*supported_kubernetes(self.talos_of(self.main_pool)).start())
                .into(),
            pools: self
                .pools()
                .filter(|pool| !has_groups(pool))
                .map(|pool| (pool.name(), named(pool)))
                .collect(),
            group_pools: self
                .pools()
                .filter(has_groups)
                .map(|pool| (pool.as_str().to_owned(), grouped(pool)))
                .collect(),
            ingress: self.ingress,
            takes_snapshots: true,
            rebuilds_machines: self.rebuilds_machines,
            reattaches_machines: self.reattaches_machines,
            lists_machines: false,
        }
    }
}
