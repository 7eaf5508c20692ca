//! A simulated Google Cloud with one project.
//!
//! Comments name the source of a behavior: Google's discovery documents, the Terraform provider
//! hashicorp/terraform-provider-google, or "docs" for the product documentation. There are no
//! recordings, so the texts of most errors are assumed. Where the sources are silent, the simulator
//! does what is harder for a client: lists lag, and an object takes one operation at a time.
//!
//! | layer | content |
//! | --- | --- |
//! | [`Sandbox`] | starts the cloud, and lets tests inspect and change it |
//! | [`server`], [`routes`] | receive a request, record it in the ledger, and check it against the [`contract`] |
//! | [`compute`], [`dns`], [`iam`], [`secrets`], [`storage`], [`tokens`] | the behavior |
//! | [`state`] | the objects |
//! | [`wire`], [`filter`] | requests, responses and errors |

mod compute;
mod contract;
mod dns;
mod filter;
mod iam;
mod routes;
mod secrets;
mod server;
mod state;
mod storage;
mod tokens;
mod wire;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::Ipv4Net;
use sandbox_core::Object;
use sandbox_core::instance_host::Platform;
use sandbox_core::json::{items, text};
use sandbox_core::ledger::Ledger;
use sandbox_core::load_balancer::ports;
use sandbox_core::nodes::NodeHost;
use sandbox_core::site::{Error, Site};
use serde_json::{Value as Json, json};
use tokio_util::sync::DropGuard;

pub use self::state::Config;
use self::state::{Shared, kind_of, scope_of};
pub use self::wire::{PROJECT, PROJECT_NUMBER};
use self::wire::{Reply, Request, last_part};

/// A running cloud. Stops when dropped.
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

    /// Starts this cloud beside others. `network` contains all subnets, and `None` allows any.
    pub async fn start_at(
        site: Arc<Site>,
        config: Config,
        network: Option<Ipv4Net>,
    ) -> Result<Self, Error> {
        let host = site.host(config.runs_nodes);
        let state = Shared::new(config, network, host, site.load_balancers(Platform::Gcp));
        let (address, server) = server::start(state.clone(), site.ledger.clone())
            .await
            .map_err(|error| Error::Server("Google Cloud", error))?;
        let shared = state.clone();
        let traffic = ports::serve(move |healthy| {
            let mut state = shared.lock();
            state.hidden.healthy = healthy;
            compute::managers::reconcile(&mut state);
            compute::traffic::ports(&state)
        });
        Ok(Self {
            state,
            address,
            _stop: [server, traffic],
            site,
        })
    }

    /// Returns the ledger. Services and actions have the names of the discovery documents:
    /// `compute`, `instances.insert`.
    pub fn ledger(&self) -> &Ledger {
        &self.site.ledger
    }

    /// Returns the nodes. Their IDs are the names of the instances.
    pub fn nodes(&self) -> &NodeHost {
        &self.site.nodes
    }

    /// Returns the host for the provider's `image_factory`.
    pub fn image_factory(&self) -> String {
        self.site.image_factory.host()
    }

    /// Returns the network that must contain all subnets with nodes. This computer answers its
    /// addresses.
    pub fn vpc_cidr(&self) -> Ipv4Net {
        self.site.network()
    }

    /// Returns the URL of all services.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns environment variables that make providers use this sandbox.
    pub fn env(&self) -> Vec<(String, String)> {
        let endpoint = |name: &str, path: &str| {
            (
                format!("GOOGLE_{name}_CUSTOM_ENDPOINT"),
                format!("{}{path}/v1/", self.endpoint()),
            )
        };
        let mut variables = vec![
            ("GOOGLE_PROJECT".to_owned(), PROJECT.to_owned()),
            (
                "GOOGLE_OAUTH_ACCESS_TOKEN".to_owned(),
                tokens::ACCESS_TOKEN.to_owned(),
            ),
            (
                "INFERADB_ENCRYPTION_KEY".to_owned(),
                sandbox_core::ENCRYPTION_KEY.to_owned(),
            ),
            ("INFERADB_IMAGE_FACTORY".to_owned(), self.image_factory()),
        ];
        variables.extend(
            ["COMPUTE", "DNS", "STORAGE"]
                .map(|name| endpoint(name, &format!("/{}", name.to_lowercase()))),
        );
        variables.extend(
            [
                "IAM",
                "IAM_BETA",
                "IAM_CREDENTIALS",
                "OPENID_CONNECT",
                "RESOURCE_MANAGER",
                "SECRET_MANAGER",
            ]
            .map(|it| endpoint(it, "")),
        );
        variables
    }

    /// Returns the credentials of a user, as `gcloud auth application-default login` writes them.
    pub fn credentials(&self) -> Json {
        json!({
            "type": "authorized_user", "client_id": "sandbox", "client_secret": "sandbox",
            "refresh_token": tokens::REFRESH_TOKEN, "token_uri": format!("{}/token", self.endpoint()),
        })
    }

    /// Returns the project's objects and the roles that were granted in it. `region` is the scope,
    /// such as `zones/us-east4-a`. Excludes deleted custom roles and workload identity pools, which
    /// stay for weeks.
    pub fn inventory(&self) -> Vec<Object> {
        let state = self.state.lock();
        let object = |kind: String, name: &str, region: &str, json: &Json| Object {
            kind,
            id: name.to_owned(),
            name: name.to_owned(),
            tags: compute::instances::tags(json),
            region: region.to_owned(),
            account: PROJECT.to_owned(),
        };
        let is_deleted = |key: &str| {
            state
                .objects
                .get(key)
                .is_some_and(|json| json["state"] == "DELETED" || json["deleted"] == true)
        };
        let own = state.objects.iter().filter(|(_, json)| {
            json.get("projectNumber")
                .is_none_or(|it| it == PROJECT_NUMBER)
        });
        let existing = own.filter(|(key, _)| !is_deleted(key) && !is_deleted(scope_of(key)));
        let objects = existing
            .map(|(key, json)| object(singular(kind_of(key)), last_part(key), scope_of(key), json));
        let grants = iam::policies::grants(&state)
            .into_iter()
            .map(|(role, member)| format!("{role} {member}"));
        objects
            .chain(grants.map(|name| object("role-binding".to_owned(), &name, "", &Json::Null)))
            .collect()
    }

    /// Returns the names of the instances whose user data every viewer of the project can read.
    pub fn instances_with_user_data(&self) -> Vec<String> {
        let state = self.state.lock();
        let exposed = state
            .all("instances")
            .filter(|(_, it)| !compute::instances::metadata(it, "user-data").is_empty());
        exposed.map(|(key, _)| last_part(key).to_owned()).collect()
    }

    /// Calls an API without the ledger, for out-of-band changes, which are complete at once. A
    /// relative path is one of Compute Engine, such as `global/networks`. The error has the status,
    /// reason and message, also of an operation.
    pub fn call(&self, method: &str, path: &str, body: &Json) -> Result<Json, String> {
        let path = if path.starts_with('/') {
            path.to_owned()
        } else {
            format!("/compute/v1/projects/{PROJECT}/{path}")
        };
        let request = Request::new(
            method,
            &path,
            http::HeaderMap::new(),
            body.to_string().into(),
        );
        let result = {
            let mut state = self.state.lock();
            let config = state.config.clone();
            (state.config.change_time, state.config.listing_delay) = Default::default();
            let result = server::execute(&mut state, &request);
            state.config = config;
            result
        };
        match result.map_err(|it| format!("{} {}: {}", it.status, it.reason, it.message))? {
            Reply::Json(json) => {
                let state = self.state.lock();
                let failed = state
                    .hidden
                    .operations
                    .values()
                    .find(|it| it["name"] == json["name"] && it["error"].is_object());
                failed.map_or(Ok(json), |operation| {
                    Err(format!("operation: {}", operation["error"]))
                })
            }
            Reply::Content(content) => Ok(String::from_utf8_lossy(&content).into()),
            Reply::Empty(..) => Ok(Json::Null),
        }
    }

    /// Returns all objects by their path in the project. Their IAM policies are in the field
    /// `iamBindings`, and the members of instance groups in `instances`.
    pub fn documents(&self) -> BTreeMap<String, Json> {
        let state = self.state.lock();
        let mut objects = state.objects.clone();
        for (key, object) in &mut objects {
            if let Some(policy) = state.hidden.policies.get(key) {
                object["iamBindings"] = policy["bindings"].clone();
            }
            if kind_of(key) == "instanceGroups" {
                object["instances"] = state.members(key).cloned().collect();
            }
        }
        objects
    }

    /// Writes one of [`Sandbox::documents`] without any check.
    pub fn put_document(&self, key: &str, mut object: Json) {
        let mut state = self.state.lock();
        let policy =
            json!({ "bindings": object["iamBindings"].take(), "etag": wire::fingerprint() });
        state.hidden.policies.insert(key.to_owned(), policy);
        state.hidden.members.retain(|(group, _)| group != key);
        for instance in items(&object["instances"].take()) {
            state
                .hidden
                .members
                .insert((key.to_owned(), text(instance).to_owned()));
        }
        wire::prune(&mut object);
        state.objects.insert(key.to_owned(), object);
    }

    /// Returns all addresses with which Cloud DNS can answer for a name. Runs its health checks.
    pub async fn resolve(&self, name: &str) -> Vec<String> {
        dns::resolver::resolve(&self.state, name).await
    }

    /// Makes all versions of secrets look as if they were added years ago.
    pub fn age_secrets(&self) {
        let mut state = self.state.lock();
        for (version, _) in state.hidden.versions.values_mut().flatten() {
            version["createTime"] = "2020-01-01T00:00:00Z".into();
        }
    }

    /// Changes the behavior of the running cloud.
    pub fn configure(&self, change: impl FnOnce(&mut Config)) {
        change(&mut self.state.lock().config);
    }

    /// Creates a bucket of another project, which allows every request.
    pub fn put_foreign_bucket(&self, name: &str) {
        let bucket = json!({ "name": name, "projectNumber": "999999999999", "location": "US-EAST4", "metageneration": "1" });
        self.state
            .lock()
            .objects
            .insert(format!("b/{name}"), bucket);
    }

    /// Returns the calls that the discovery documents do not allow, and those that Google would
    /// accept although they do harm. Without its document, a call is answered and listed here.
    pub fn violations(&self) -> Vec<String> {
        self.state.lock().violations.clone()
    }
}

/// Returns `target-tcp-proxy` for `targetTcpProxies`.
fn singular(collection: &str) -> String {
    let name = match collection {
        "addresses" => "address",
        "b" => "bucket",
        "providers" => "identityProvider",
        "rrsets" => "dnsRecord",
        "securityPolicies" => "securityPolicy",
        "targetTcpProxies" => "targetTcpProxy",
        other => other.trim_end_matches('s'),
    };
    name.chars()
        .flat_map(|it| {
            it.is_uppercase()
                .then_some('-')
                .into_iter()
                .chain(it.to_lowercase())
        })
        .collect()
}
