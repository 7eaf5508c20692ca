//! A simulated DigitalOcean: its API and Spaces.
//!
//! Comments name the source of a behavior. The OpenAPI document is digitalocean/openapi, the
//! Terraform provider is digitalocean/terraform-provider-digitalocean, and "docs" is the product
//! documentation. There are no recordings, so the texts of most errors are assumed. Where the
//! sources are silent, the simulator does what is harder for a client: names can repeat, and lists
//! lag.
//!
//! | layer | content |
//! | --- | --- |
//! | [`Sandbox`] | starts the cloud and its nodes, and lets tests inspect and change it |
//! | [`server`] | receives a request, records it in the ledger, and checks it against the [`contract`] |
//! | [`api`], [`spaces`], [`traffic`] | the behavior |
//! | [`state`] | the objects |

mod api;
mod contract;
mod documents;
mod server;
mod spaces;
mod state;
mod traffic;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use bytes::Bytes;
use ipnet::Ipv4Net;
use sandbox_core::Object;
use sandbox_core::instance_host::{InstanceHost, Platform};
use sandbox_core::ledger::Ledger;
use sandbox_core::load_balancer::ports;
use sandbox_core::nodes::NodeHost;
use sandbox_core::site::{Error, Site};
use serde_json::Value as Json;
use tokio_util::sync::DropGuard;

pub use self::api::operations;
pub use self::contract::Contract;
pub use self::state::Config;
use self::state::{Bucket, Shared, State, TEAM, text};

/// A running sandbox. Stops when dropped.
pub struct Sandbox {
    state: Shared,
    address: SocketAddr,
    _stop: [DropGuard; 2],
    site: Arc<Site>,
}

impl Sandbox {
    /// Starts this cloud alone.
    pub async fn start(config: Config) -> Result<Self, Error> {
        let site = Site::with_defaults().await?;
        let network = config.runs_nodes.then(|| site.network());
        Self::start_at(site, config, network).await
    }

    /// Starts this cloud beside others. `network` contains all VPCs, and `None` allows any.
    pub async fn start_at(
        site: Arc<Site>,
        config: Config,
        network: Option<Ipv4Net>,
    ) -> Result<Self, Error> {
        let host = site.host(config.runs_nodes);
        let load_balancers = site.load_balancers(Platform::DigitalOcean);
        Self::serve(site, config, network, host, load_balancers).await
    }

    /// Starts this cloud alone, with another host for its Droplets, and another base address for
    /// its load balancers.
    pub async fn start_with(
        host: Arc<dyn InstanceHost>,
        load_balancers: Ipv4Addr,
    ) -> Result<Self, Error> {
        let site = Site::with_defaults().await?;
        Self::serve(site, Config::default(), None, host, load_balancers).await
    }

    async fn serve(
        site: Arc<Site>,
        config: Config,
        network: Option<Ipv4Net>,
        host: Arc<dyn InstanceHost>,
        load_balancers: Ipv4Addr,
    ) -> Result<Self, Error> {
        let schematics = site.nodes.schematics();
        let state = Shared::new(State::new(
            config,
            network,
            host,
            schematics,
            load_balancers,
        ));
        let (address, server) = server::start(state.clone(), site.ledger.clone())
            .await
            .map_err(|error| Error::Server("DigitalOcean", error))?;
        let shared = state.clone();
        let traffic = ports::serve(move |_| traffic::ports(&shared.lock()));
        Ok(Self {
            state,
            address,
            _stop: [server, traffic],
            site,
        })
    }

    /// Returns the ledger. The service `digitalocean` has actions such as `GET /v2/vpcs`, and
    /// `spaces` has those of S3.
    pub fn ledger(&self) -> &Ledger {
        &self.site.ledger
    }

    /// Returns the nodes.
    pub fn nodes(&self) -> &NodeHost {
        &self.site.nodes
    }

    /// Returns the host for the provider's `image_factory`.
    pub fn image_factory(&self) -> String {
        self.site.image_factory.host()
    }

    /// Returns the network that must contain all VPCs with nodes. This computer answers its
    /// addresses.
    pub fn vpc_cidr(&self) -> Ipv4Net {
        self.site.network()
    }

    /// Returns environment variables that make providers use this sandbox.
    pub fn env(&self) -> Vec<(String, String)> {
        let variables = [
            ("DIGITALOCEAN_API_URL", format!("http://{}", self.address)),
            ("DIGITALOCEAN_TOKEN", server::TOKEN.to_owned()),
            // Simulated nodes answer requests at once.
            (
                "INFERADB_DIGITALOCEAN_DEREGISTRATION_DELAY",
                "0.3".to_owned(),
            ),
            (
                "SPACES_ENDPOINT_URL",
                format!("http://{}/spaces/{{{{.Region}}}}", self.address),
            ),
            (
                "INFERADB_ENCRYPTION_KEY",
                sandbox_core::ENCRYPTION_KEY.to_owned(),
            ),
            ("SPACES_ACCESS_KEY_ID", spaces::signature::KEY_ID.to_owned()),
            (
                "SPACES_SECRET_ACCESS_KEY",
                spaces::signature::SECRET.to_owned(),
            ),
        ];
        variables
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect()
    }

    /// Returns the team's objects. Excludes the VPCs `default-REGION`, because a region's last VPC
    /// cannot be deleted.
    pub fn inventory(&self) -> Vec<Object> {
        let state = self.state.lock();
        let object = |kind: &str, id: &str, name: &str| Object {
            kind: kind.replace('_', "-"),
            id: id.to_owned(),
            name: name.to_owned(),
            tags: BTreeMap::new(),
            region: String::new(),
            account: TEAM.to_owned(),
        };
        let is_default =
            |json: &Json| json["default"] == true && text(&json["name"]).starts_with("default-");
        let objects = state.objects.iter().filter(|(_, json)| !is_default(json));
        let objects = objects.map(|((kind, id), json)| object(kind, id, text(&json["name"])));
        objects
            .chain(
                state
                    .buckets
                    .iter()
                    .filter(|(_, bucket)| !bucket.is_foreign)
                    .map(|(name, _)| object("bucket", name, name)),
            )
            .collect()
    }

    /// Calls the API without the ledger, for out-of-band changes, which are complete at once. The
    /// error is the API's message.
    pub fn call(&self, method: &str, path: &str, body: &Json) -> Result<Json, String> {
        let (route, ids) = api::route(method, path)
            .ok_or_else(|| format!("the sandbox has no `{method} {path}`"))?;
        let request = api::Request {
            ids,
            query: &BTreeMap::new(),
            body,
        };
        let mut state = self.state.lock();
        let change_time = std::mem::take(&mut state.config.change_time);
        let result = route.execute(&mut state, &request);
        state.config.change_time = change_time;
        result.map_err(|refusal| refusal.message)
    }

    /// Returns all objects by `KIND/ID`, as the API returns them, and the settings of buckets.
    pub fn documents(&self) -> BTreeMap<String, Json> {
        documents::read(&self.state.lock())
    }

    /// Writes one of [`Sandbox::documents`] without any check. Returns `None` for an unknown kind.
    pub fn put_document(&self, key: &str, object: Json) -> Option<()> {
        documents::write(&mut self.state.lock(), key, object)
    }

    /// Changes the behavior of the running cloud.
    pub fn configure(&self, change: impl FnOnce(&mut Config)) {
        change(&mut self.state.lock().config);
    }

    /// Creates or replaces a bucket in `nyc3`. That of another team allows every request.
    pub fn put_bucket(&self, name: &str, is_foreign: bool) {
        self.state.lock().buckets.insert(
            name.to_owned(),
            Bucket {
                region: "nyc3".to_owned(),
                is_foreign,
                ..Bucket::default()
            },
        );
    }

    /// Deletes a bucket with its objects.
    pub fn delete_bucket(&self, name: &str) {
        self.state.lock().buckets.remove(name);
    }

    /// Returns the objects of a bucket by key, or `None` if it does not exist.
    pub fn objects(&self, bucket: &str) -> Option<BTreeMap<String, Bytes>> {
        let state = self.state.lock();
        let bucket = state.buckets.get(bucket)?;
        let current = |key: &String| Some((key.clone(), bucket.current(key)?.clone()));
        Some(bucket.objects.keys().filter_map(current).collect())
    }

    /// Writes an object. Returns `None` if the bucket does not exist.
    pub fn put_object(&self, bucket: &str, key: &str, content: Bytes) -> Option<()> {
        let mut state = self.state.lock();
        state.buckets.get_mut(bucket)?.write(key, Some(content));
        Some(())
    }

    /// Checks all later calls of the API against a contract, and returns it.
    pub fn check_against(&self, contract: Contract) -> Arc<Contract> {
        Arc::clone(self.state.lock().contract.insert(Arc::new(contract)))
    }
}
