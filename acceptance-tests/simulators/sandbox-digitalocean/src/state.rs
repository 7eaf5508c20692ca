//! The objects of the cloud, and the changes that are under way.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use ipnet::Ipv4Net;
use serde_json::Value as Json;

use crate::contract::Contract;
use sandbox_core::image_factory::schematics::Schematics;
use sandbox_core::instance_host::InstanceHost;
pub(crate) use sandbox_core::json::{items, merge, text};

pub(crate) const TEAM: &str = "5df3e300-4a17-4e24-ab7c-20ca6c9fc25b";

/// Behavior of the cloud. Everything is faster than on DigitalOcean.
#[derive(Clone, Debug)]
pub struct Config {
    /// Whether Droplets run Talos nodes.
    pub runs_nodes: bool,
    /// How long it takes to create, change or delete an object.
    pub change_time: Duration,
    /// How long the creation of a `droplet`, an `image` or a `load_balancer` takes instead.
    pub creation_times: &'static [(&'static str, Duration)],
    /// Limit of the time that load balancers take to notice a change of a target's health.
    pub max_check_time: Duration,
    /// How long lists leave out a new object.
    pub listing_delay: Duration,
    /// Maximum number of objects on a page.
    pub page_size: usize,
    /// Maximum number of calls in a time. DigitalOcean allows 250 a minute (OpenAPI document).
    pub rate_limit: (usize, Duration),
    /// Maximum number of Droplets.
    pub droplet_limit: Option<usize>,
    /// Maximum number of load balancers.
    pub load_balancer_limit: usize,
    /// The only sizes that the team's tier has.
    pub sizes: Option<&'static [&'static str]>,
    /// When a load balancer closes an idle connection (docs). The API describes its setting only for
    /// HTTP, so that has no effect here.
    pub idle_timeout: Duration,
    /// How long a new load balancer refuses connections although it has a healthy target.
    pub balancer_delay: Duration,
    /// Whether Spaces honors `If-None-Match: *` in buckets without versioning. Users report that
    /// it does, but it is not documented.
    pub has_conditional_writes: bool,
    /// A field of load balancers that keeps its default, whatever a request says.
    pub ignored_field: Option<&'static str>,
    /// A kind whose creation is accepted and then fails: `droplet`, `image` or `load_balancer`.
    pub failing_kind: Option<&'static str>,
}

impl Config {
    /// Sets the lowest limits that users of new teams report.
    pub fn limit_to_new_account(&mut self) {
        self.droplet_limit = Some(3);
        self.sizes = Some(&["s-2vcpu-4gb", "s-4vcpu-8gb"]);
    }

    pub(crate) fn creation_time(&self, kind: &str) -> Duration {
        let own = self.creation_times.iter().find(|(it, _)| *it == kind);
        own.map_or(self.change_time, |(_, time)| *time)
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            runs_nodes: true,
            change_time: Duration::from_millis(100),
            creation_times: &[],
            max_check_time: Duration::ZERO,
            listing_delay: Duration::from_millis(30),
            page_size: 200,
            rate_limit: (250, Duration::from_secs(2)),
            droplet_limit: None,
            load_balancer_limit: 10_000,
            sizes: None,
            idle_timeout: Duration::from_mins(1),
            balancer_delay: Duration::ZERO,
            has_conditional_writes: true,
            ignored_field: None,
            failing_kind: None,
        }
    }
}

/// An error response.
#[derive(Debug)]
pub(crate) struct Refusal {
    pub(crate) status: u16,
    pub(crate) code: String,
    pub(crate) message: String,
}

impl Refusal {
    pub(crate) fn new(status: u16, code: &str, message: &str) -> Self {
        Self {
            status,
            code: code.to_owned(),
            message: message.to_owned(),
        }
    }

    pub(crate) fn not_found() -> Self {
        Self::new(
            404,
            "not_found",
            "The resource you requested could not be found.",
        )
    }

    pub(crate) fn invalid(message: &str) -> Self {
        Self::new(422, "unprocessable_entity", message)
    }
}

/// Refuses a request unless a condition holds.
pub(crate) fn require(condition: bool, message: &str) -> Result<(), Refusal> {
    if condition {
        Ok(())
    } else {
        Err(Refusal::invalid(message))
    }
}

#[derive(Default)]
pub(crate) struct Bucket {
    pub(crate) region: String,
    pub(crate) is_foreign: bool,
    pub(crate) is_public: bool,
    pub(crate) is_versioned: bool,
    /// Whether versioning was ever enabled. It can only be suspended.
    pub(crate) has_versions: bool,
    /// Number of requests that do not find the new bucket yet (Terraform provider).
    pub(crate) misses: u8,
    pub(crate) lifecycle: Option<Bytes>,
    pub(crate) policy: Option<Json>,
    /// ID and content of each version by key, oldest first. Delete markers have no content.
    pub(crate) objects: BTreeMap<String, Vec<(String, Option<Bytes>)>>,
    /// Key and parts by the ID of the upload.
    pub(crate) uploads: BTreeMap<String, (String, BTreeMap<String, Bytes>)>,
}

/// Kind and ID. The kind is the key of such an object in a response.
pub(crate) type Key = (&'static str, String);
type Change = Box<dyn FnOnce(&mut State) + Send>;

pub(crate) struct State {
    pub(crate) config: Config,
    /// Network that contains all VPCs. `None` allows any.
    pub(crate) vpc_network: Option<Ipv4Net>,
    pub(crate) host: Arc<dyn InstanceHost>,
    pub(crate) schematics: Schematics,
    pub(crate) load_balancer_base: Ipv4Addr,
    /// As the API returns them.
    pub(crate) objects: BTreeMap<Key, Json>,
    pub(crate) unlisted: BTreeSet<Key>,
    /// Schematic and version of Talos by the ID of an image.
    pub(crate) image_contents: BTreeMap<String, (String, String)>,
    /// VPCs that still count a deleted member, and until when.
    pub(crate) busy_vpcs: BTreeMap<String, Instant>,
    pub(crate) buckets: BTreeMap<String, Bucket>,
    /// By the ID of a Spaces key, also of a revoked one.
    pub(crate) key_secrets: BTreeMap<String, String>,
    /// By the ID of a DNS record.
    pub(crate) record_domains: BTreeMap<String, String>,
    pub(crate) recent_calls: VecDeque<Instant>,
    pub(crate) contract: Option<Arc<Contract>>,
    pending: Vec<(Instant, Change)>,
    last_number: u32,
}

impl State {
    pub(crate) fn new(
        config: Config,
        vpc_network: Option<Ipv4Net>,
        host: Arc<dyn InstanceHost>,
        schematics: Schematics,
        load_balancer_base: Ipv4Addr,
    ) -> Self {
        Self {
            config,
            vpc_network,
            host,
            schematics,
            load_balancer_base,
            objects: BTreeMap::new(),
            unlisted: BTreeSet::new(),
            image_contents: BTreeMap::new(),
            busy_vpcs: BTreeMap::new(),
            buckets: BTreeMap::new(),
            key_secrets: BTreeMap::new(),
            record_domains: BTreeMap::new(),
            recent_calls: VecDeque::new(),
            contract: None,
            pending: Vec::new(),
            last_number: 1,
        }
    }

    /// Returns a small number that was not used before, for IDs and addresses.
    pub(crate) fn number(&mut self) -> u32 {
        self.last_number += 1;
        self.last_number
    }

    pub(crate) fn numeric_id(&mut self) -> u32 {
        300_000_000 + self.number()
    }

    pub(crate) fn all(&self, kind: &'static str) -> impl Iterator<Item = &Json> {
        self.objects
            .iter()
            .filter(move |(key, _)| key.0 == kind)
            .map(|(_, object)| object)
    }

    pub(crate) fn get(&self, kind: &'static str, id: &str) -> Option<&Json> {
        self.objects.get(&(kind, id.to_owned()))
    }

    pub(crate) fn get_mut(&mut self, kind: &'static str, id: &str) -> Result<&mut Json, Refusal> {
        self.objects
            .get_mut(&(kind, id.to_owned()))
            .ok_or_else(Refusal::not_found)
    }

    pub(crate) fn insert(&mut self, kind: &'static str, object: Json) -> Json {
        let key = (kind, id_text(&object["id"]));
        self.objects.insert(key.clone(), object.clone());
        self.unlisted.insert(key.clone());
        self.after(self.config.listing_delay, move |state| {
            state.unlisted.retain(|other| *other != key);
        });
        object
    }

    pub(crate) fn remove(&mut self, kind: &'static str, id: &str) -> Result<Json, Refusal> {
        let object = self
            .objects
            .remove(&(kind, id.to_owned()))
            .ok_or_else(Refusal::not_found)?;
        if let Some(vpc) = object["vpc_uuid"].as_str() {
            self.busy_vpcs
                .insert(vpc.to_owned(), Instant::now() + self.config.change_time);
        }
        // Nothing promises that a Droplet's volumes are detached when it is gone. The Terraform
        // provider detaches them first.
        let attached = self
            .all("volume")
            .filter(|volume| items(&volume["droplet_ids"]).contains(&object["id"]));
        for volume in attached
            .map(|volume| id_text(&volume["id"]))
            .collect::<Vec<_>>()
        {
            self.complete_later("volume", volume, serde_json::json!({ "droplet_ids": [] }));
        }
        Ok(object)
    }

    pub(crate) fn after(
        &mut self,
        delay: Duration,
        change: impl FnOnce(&mut Self) + Send + 'static,
    ) {
        self.pending
            .push((Instant::now() + delay, Box::new(change)));
    }

    /// Sets fields of an object when its change is complete.
    pub(crate) fn complete_later(&mut self, kind: &'static str, id: String, fields: Json) {
        // A new object is inserted afterwards.
        let time = match self.get(kind, &id) {
            Some(_) => self.config.change_time,
            None => self.config.creation_time(kind),
        };
        self.after(time, move |state| {
            if let Ok(object) = state.get_mut(kind, &id) {
                merge(object, &fields);
            }
        });
    }
}

#[derive(Clone)]
pub(crate) struct Shared(Arc<Mutex<State>>);

impl Shared {
    pub(crate) fn new(state: State) -> Self {
        Self(Arc::new(Mutex::new(state)))
    }

    /// Completes the changes that are due, and returns the state.
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some(due) = state
            .pending
            .iter()
            .position(|(at, _)| *at <= Instant::now())
        {
            let (_, change) = state.pending.remove(due);
            change(&mut state);
        }
        state
    }
}

/// Returns an ID, which is a number or a string.
pub(crate) fn id_text(id: &Json) -> String {
    id.as_str().map_or_else(|| id.to_string(), str::to_owned)
}
