//! The objects of the project, and the changes that are under way.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use ipnet::Ipv4Net;
use sandbox_core::image_factory::disk::Disk;
use sandbox_core::instance_host::InstanceHost;
use serde_json::Value as Json;

use crate::wire::{Outcome, PROJECT, Refusal};

/// Behavior of the cloud. Everything is faster than on Google Cloud.
#[derive(Clone, Debug)]
pub struct Config {
    /// Whether instances run Talos nodes.
    pub runs_nodes: bool,
    /// How long an operation takes.
    pub change_time: Duration,
    /// Limit of the time that load balancers take to notice a change of a target's health.
    pub max_check_time: Duration,
    /// How long a removed instance stays in its group without new connections (docs, "Enable
    /// connection draining").
    pub draining_time: Duration,
    /// How long lists leave out a new object, and other services do not know a new service account.
    pub listing_delay: Duration,
    /// Maximum number of objects on a page.
    pub page_size: usize,
    /// Maximum number of calls to one service in a time.
    pub rate_limit: (usize, Duration),
    /// Maximum number of instances.
    pub instance_quota: Option<usize>,
    /// Limits by metric, such as `SSD_TOTAL_GB`. No test reaches those of the others.
    pub quotas: BTreeMap<&'static str, u64>,
    /// How long a new load balancer refuses connections although it reports a healthy target. A
    /// global one can take several minutes (docs).
    pub balancer_delay: Duration,
    /// Whether zones have capacity for Spot VMs.
    pub has_spot_capacity: bool,
    /// Whether the organization's policy allows keys of service accounts. That of a new one does not.
    pub allows_account_keys: bool,
    /// Whether the organization's policy for locations allows the automatic replication of secrets.
    pub allows_global_secrets: bool,
    /// A collection of Compute Engine, such as `images`, whose inserts are accepted and then fail.
    pub failing_kind: Option<&'static str>,
    /// A zone whose part of Compute Engine's API is down. Its instances keep running.
    pub unavailable_zone: Option<String>,
}

impl Config {
    /// Sets the lowest limits that users of new projects report.
    pub fn limit_to_new_account(&mut self) {
        self.instance_quota = Some(8);
        self.quotas.extend([
            ("CPUS_ALL_REGIONS", 12),
            ("IN_USE_ADDRESSES", 4),
            ("NETWORKS", 5),
            ("SECURITY_POLICIES", 0),
            ("SSD_TOTAL_GB", 250),
        ]);
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            runs_nodes: true,
            change_time: Duration::from_millis(40),
            max_check_time: Duration::ZERO,
            draining_time: Duration::ZERO,
            listing_delay: Duration::from_millis(30),
            page_size: 500,
            rate_limit: (600, Duration::from_secs(1)),
            instance_quota: None,
            quotas: BTreeMap::new(),
            balancer_delay: Duration::ZERO,
            has_spot_capacity: true,
            allows_account_keys: true,
            allows_global_secrets: true,
            failing_kind: None,
            unavailable_zone: None,
        }
    }
}

/// A generation of an object in a bucket.
pub(crate) struct Blob {
    pub(crate) metadata: Json,
    pub(crate) content: Bytes,
}

/// A resumable upload.
pub(crate) struct Upload {
    pub(crate) metadata: Json,
    pub(crate) generation_to_match: String,
    pub(crate) content: Vec<u8>,
    pub(crate) result: Option<Json>,
}

type Change = Box<dyn FnOnce(&mut State) + Send>;

/// What the APIs do not return as objects. Keys are those of [`State::objects`].
#[derive(Default)]
pub(crate) struct Hidden {
    /// Objects whose operation is running.
    pub(crate) busy: BTreeSet<String>,
    pub(crate) unlisted: BTreeSet<String>,
    pub(crate) operations: BTreeMap<String, Json>,
    /// Operations by `requestId`.
    pub(crate) requests: BTreeMap<String, String>,
    /// Pairs of an instance group and an instance.
    pub(crate) members: BTreeSet<(String, String)>,
    /// The instances that a managed instance group should have.
    pub(crate) managed: BTreeMap<String, Vec<String>>,
    /// Instances that are leaving such a group or have left it, with the action.
    pub(crate) leaving: BTreeMap<String, &'static str>,
    /// Why a managed instance group cannot create an instance.
    pub(crate) launch_errors: BTreeMap<String, Json>,
    pub(crate) images: BTreeMap<String, Disk>,
    /// Addresses that passed their last health check.
    pub(crate) healthy: BTreeSet<SocketAddrV4>,
    /// The members that are being removed from their group.
    pub(crate) draining: BTreeSet<(String, String)>,
    /// Version and payload by secret.
    pub(crate) versions: BTreeMap<String, Vec<(Json, Json)>>,
    pub(crate) policies: BTreeMap<String, Json>,
    pub(crate) blobs: Vec<Blob>,
    pub(crate) uploads: BTreeMap<String, Upload>,
    pub(crate) recent_calls: BTreeMap<&'static str, VecDeque<Instant>>,
    pending: Vec<(Instant, Change)>,
    last_number: u32,
}

pub(crate) struct State {
    pub(crate) config: Config,
    /// Network that contains all subnets. `None` allows any.
    pub(crate) vpc_network: Option<Ipv4Net>,
    pub(crate) host: Arc<dyn InstanceHost>,
    /// The last external address that was reserved.
    pub(crate) last_address: Ipv4Addr,
    /// As the APIs return them, by their path in the project: `global/networks/NAME`,
    /// `secrets/NAME`.
    pub(crate) objects: BTreeMap<String, Json>,
    pub(crate) hidden: Hidden,
    pub(crate) violations: Vec<String>,
}

/// Returns the collection in a key: `networks`.
pub(crate) fn kind_of(key: &str) -> &str {
    key.rsplit('/').nth(1).unwrap_or_default()
}

/// Returns what precedes the collection in a key: `global`, `zones/us-east4-a`.
pub(crate) fn scope_of(key: &str) -> &str {
    key.rsplitn(3, '/').nth(2).unwrap_or_default()
}

/// Returns the name in messages.
pub(crate) fn full_name(key: &str) -> String {
    format!("projects/{PROJECT}/{key}")
}

impl State {
    /// Returns a small number that was not used before.
    pub(crate) fn number(&mut self) -> u32 {
        self.hidden.last_number += 1;
        self.hidden.last_number
    }

    /// Returns an ID that does not fit into a float.
    pub(crate) fn id(&mut self) -> String {
        (7_000_000_000_000_000_000 + u64::from(self.number())).to_string()
    }

    pub(crate) fn all<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = (&'a String, &'a Json)> {
        self.objects
            .iter()
            .filter(move |(key, _)| kind_of(key) == kind)
    }

    /// Returns the objects that lists show, in one scope or in all.
    pub(crate) fn listed(&self, kind: &str, scope: Option<&str>) -> Vec<Json> {
        let is_listed = |key: &str| {
            scope.is_none_or(|scope| scope_of(key) == scope) && !self.hidden.unlisted.contains(key)
        };
        self.all(kind)
            .filter(|(key, _)| is_listed(key))
            .map(|(_, object)| object.clone())
            .collect()
    }

    pub(crate) fn get(&self, key: &str) -> Outcome<&Json> {
        self.objects
            .get(key)
            .ok_or_else(|| Refusal::not_found(&full_name(key)))
    }

    pub(crate) fn get_mut(&mut self, key: &str) -> Outcome<&mut Json> {
        self.objects
            .get_mut(key)
            .ok_or_else(|| Refusal::not_found(&full_name(key)))
    }

    pub(crate) fn operation(&self, key: &str) -> Outcome {
        self.hidden
            .operations
            .get(key)
            .cloned()
            .ok_or_else(|| Refusal::not_found(&full_name(key)))
    }

    pub(crate) fn check_unused(&self, key: &str) -> Outcome<()> {
        if self.objects.contains_key(key) {
            Err(Refusal::exists(&full_name(key)))
        } else {
            Ok(())
        }
    }

    pub(crate) fn insert(&mut self, key: &str, object: Json) -> Outcome {
        self.check_unused(key)?;
        let key = key.to_owned();
        self.objects.insert(key.clone(), object.clone());
        self.hidden.unlisted.insert(key.clone());
        self.after(self.config.listing_delay, move |state| {
            state.hidden.unlisted.retain(|other| *other != key);
        });
        Ok(object)
    }

    pub(crate) fn replace(&mut self, key: &str, object: Json) -> Outcome {
        self.get_mut(key)?.clone_from(&object);
        Ok(object)
    }

    pub(crate) fn remove(&mut self, key: &str) {
        self.objects.remove(key);
        self.hidden.policies.remove(key);
        self.hidden.versions.remove(key);
        self.hidden.managed.remove(key);
        self.hidden
            .members
            .retain(|(group, instance)| group != key && instance != key);
    }

    pub(crate) fn members<'a>(&'a self, group: &'a str) -> impl Iterator<Item = &'a String> {
        self.hidden
            .members
            .iter()
            .filter(move |(other, _)| other == group)
            .map(|(_, instance)| instance)
    }

    pub(crate) fn after(
        &mut self,
        delay: Duration,
        change: impl FnOnce(&mut Self) + Send + 'static,
    ) {
        self.hidden
            .pending
            .push((Instant::now() + delay, Box::new(change)));
    }

    /// Makes a change when an operation that starts now ends.
    pub(crate) fn later(
        &mut self,
        key: &str,
        change: impl FnOnce(&mut Self, &str) + Send + 'static,
    ) {
        let key = key.to_owned();
        self.after(self.config.change_time, move |state| change(state, &key));
    }

    pub(crate) fn set_later(&mut self, key: &str, field: &'static str, value: &'static str) {
        self.later(key, move |state, key| {
            if let Ok(object) = state.get_mut(key) {
                object[field] = value.into();
            }
        });
    }

    /// Marks an object as not ready while an operation runs.
    pub(crate) fn occupy(&mut self, key: &str) {
        self.hidden.busy.insert(key.to_owned());
        self.later(key, |state, key| {
            state.hidden.busy.retain(|other| other != key);
        });
    }
}

#[derive(Clone)]
pub(crate) struct Shared(Arc<Mutex<State>>);

impl Shared {
    pub(crate) fn new(
        config: Config,
        vpc_network: Option<Ipv4Net>,
        host: Arc<dyn InstanceHost>,
        last_address: Ipv4Addr,
    ) -> Self {
        let (objects, hidden, violations) = Default::default();
        Self(Arc::new(Mutex::new(State {
            config,
            vpc_network,
            host,
            last_address,
            objects,
            hidden,
            violations,
        })))
    }

    /// Completes the changes that are due, and returns the state.
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        while let Some(due) = state.hidden.pending.iter().position(|(at, _)| *at <= now) {
            let (_, change) = state.hidden.pending.remove(due);
            change(&mut state);
        }
        state
    }
}
