//! The client, and Node objects.

use std::{
    collections::BTreeMap,
    future::Future,
    time::{Duration, SystemTime},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use k8s_openapi::{api::core::v1 as corev1, apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry};
use kube::{
    Api, Client, Config,
    api::{DeleteParams, ListParams, Patch, PatchParams, Preconditions},
};
use rustls::crypto::aws_lc_rs;
use serde_json::json;

use super::{Error, host_pods::network_problem};
use crate::client::Identity;

/// The name under which Kubernetes records the fields that we set (`metadata.managedFields`).
pub(super) const FIELD_MANAGER: &str = "inferadb";

/// Marks nodes that a drain has cordoned.
const DRAINED_ANNOTATION: &str = "inferadb.com/drained";

/// Key of the taint that keeps pods from a node until a cloud controller manager has initialized
/// it.
pub(crate) const UNINITIALIZED_TAINT: &str = "node.cloudprovider.kubernetes.io/uninitialized";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The page size that `kubectl` uses.
const PAGE_SIZE: u32 = 500;

/// A client of one Kubernetes API server. Cheap to clone.
#[derive(Clone)]
pub struct KubernetesClient {
    client: Client,
    server: String,
}

/// A Node object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// The name.
    pub name: String,
    /// The UID. A later node of the same name has another one.
    pub uid: String,
    /// Whether its condition `Ready` is true.
    pub ready: bool,
    /// Since when it is ready, or not ready.
    pub ready_changed_at: Option<SystemTime>,
    /// Why pods on the node get no network, even if the node is ready. See
    /// [`KubernetesClient::nodes_with_networks`].
    pub network_problem: Option<String>,
    /// Whether the node is cordoned.
    pub unschedulable: bool,
    /// Whether a drain has cordoned it, and not someone else. Stays true after `kubectl uncordon`:
    /// see `unschedulable`.
    pub cordoned_by_drain: bool,
    /// The addresses of type `InternalIP`.
    pub internal_ips: Vec<String>,
    /// The version of the kubelet, like `v1.35.4`.
    pub kubelet_version: String,
    /// The cloud's ID of its machine, such as `aws:///us-east-1a/i-0123456789abcdef0`. It cannot
    /// change once it is set.
    pub provider_id: Option<String>,
    /// Whether it has the taint that a cloud controller manager removes when it has initialized the
    /// node.
    pub uninitialized: bool,
    /// The taints, as `KEY:EFFECT`.
    pub taints: Vec<String>,
    /// The labels.
    pub labels: BTreeMap<String, String>,
}

/// How [`Node::problem`] starts for a node that is ready, but whose pods get no network.
pub const NO_NETWORK: &str = "has no network";

impl Node {
    /// Returns why no pod can start on the node, like `is not ready`.
    pub fn problem(&self) -> Option<String> {
        match &self.network_problem {
            Some(problem) if self.ready => Some(format!("{NO_NETWORK}: {problem}")),
            Some(problem) => Some(format!("is not ready: {problem}")),
            None => (!self.ready).then(|| "is not ready".to_owned()),
        }
    }
}

/// The nodes that a request reads about.
#[derive(Clone, Copy, Debug)]
pub enum NodeScope<'a> {
    /// All nodes of the cluster.
    All,
    /// The node with this name.
    One(&'a str),
}

impl KubernetesClient {
    /// Creates a client of the API at `server`, like `https://HOST:6443`. The server's certificate
    /// must be signed by the CA of `identity`. Does not connect yet. Call it within a Tokio
    /// runtime.
    pub fn new(server: &str, identity: &Identity) -> Result<Self, Error> {
        let setup = |error: &dyn std::fmt::Display| Error::Setup(error.to_string());
        // kube uses the default provider of the process. An error means that it is already set.
        let _ = aws_lc_rs::default_provider().install_default();
        let mut config = Config::new(
            server
                .parse()
                .map_err(|error: http::uri::InvalidUri| setup(&error))?,
        );
        config.root_cert = Some(
            identity
                .ca_certificates()?
                .iter()
                .map(|certificate| certificate.to_vec())
                .collect(),
        );
        config.auth_info.client_certificate_data =
            Some(BASE64_STANDARD.encode(identity.certificate()));
        config.auth_info.client_key_data = Some(BASE64_STANDARD.encode(identity.key()).into());
        config.connect_timeout = Some(CONNECT_TIMEOUT);
        config.read_timeout = Some(REQUEST_TIMEOUT);
        // kube would also retry evictions that a disruption budget blocks. Callers retry instead.
        config.default_retry = false;
        let client = Client::try_from(config).map_err(|error| setup(&error))?;
        Ok(Self {
            client,
            server: server.to_owned(),
        })
    }

    /// Checks `/readyz`.
    pub async fn ready(&self) -> Result<(), Error> {
        let call = || "readyz".to_owned();
        let request = http::Request::get("/readyz")
            .body(Vec::new())
            .map_err(|error| Error::Setup(error.to_string()))?;
        self.request(call, self.client.request_text(request))
            .await
            .map(drop)
    }

    /// Returns the API server's version, like `v1.35.4`.
    pub async fn version(&self) -> Result<String, Error> {
        let info = self
            .request(|| "version".to_owned(), self.client.apiserver_version())
            .await?;
        Ok(info.git_version)
    }

    /// Returns all Node objects by name.
    pub async fn nodes(&self) -> Result<BTreeMap<String, Node>, Error> {
        Ok(self.versioned_nodes().await?.0)
    }

    /// Returns the nodes of `scope` that exist, by name.
    pub(crate) async fn nodes_in(
        &self,
        scope: NodeScope<'_>,
    ) -> Result<BTreeMap<String, Node>, Error> {
        match scope {
            NodeScope::All => self.nodes().await,
            NodeScope::One(name) => {
                let node = self.node(name).await?;
                Ok(BTreeMap::from_iter(
                    node.map(|node| (name.to_owned(), node)),
                ))
            }
        }
    }

    /// Also returns the resource version of the list.
    pub(super) async fn versioned_nodes(&self) -> Result<(BTreeMap<String, Node>, String), Error> {
        let api: Api<corev1::Node> = Api::all(self.client.clone());
        let entry = |node: corev1::Node| Some((node.metadata.name.clone()?, Node::from(node)));
        let (nodes, version) = self
            .list_as(
                || "list nodes".to_owned(),
                &api,
                ListParams::default(),
                entry,
            )
            .await?;
        Ok((nodes.into_iter().collect(), version))
    }

    /// Returns a Node object if it exists.
    pub async fn node(&self, name: &str) -> Result<Option<Node>, Error> {
        let api: Api<corev1::Node> = Api::all(self.client.clone());
        match self
            .request(|| format!("get node {name}"), api.get(name))
            .await
        {
            Ok(node) => Ok(Some(node.into())),
            Err(error) if error.code() == Some(404) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Marks a node as unschedulable because of a drain. Returns a 404 error if the node does not
    /// exist.
    pub async fn cordon(&self, name: &str) -> Result<(), Error> {
        self.set_unschedulable("cordon", name, true).await
    }

    /// Marks a node as schedulable. Returns a 404 error if the node does not exist.
    pub async fn uncordon(&self, name: &str) -> Result<(), Error> {
        self.set_unschedulable("uncordon", name, false).await
    }

    async fn set_unschedulable(
        &self,
        verb: &str,
        name: &str,
        unschedulable: bool,
    ) -> Result<(), Error> {
        let api: Api<corev1::Node> = Api::all(self.client.clone());
        let annotations = json!({ DRAINED_ANNOTATION: unschedulable.then_some("true") });
        let patch = Patch::Merge(
            json!({ "metadata": { "annotations": annotations }, "spec": { "unschedulable": unschedulable } }),
        );
        let parameters = PatchParams {
            field_manager: Some(FIELD_MANAGER.to_owned()),
            ..PatchParams::default()
        };
        self.request(
            || format!("{verb} node {name}"),
            api.patch(name, &parameters, &patch),
        )
        .await
        .map(drop)
    }

    /// Sets labels of a node, and removes those without a value. Does nothing if the node does not
    /// exist.
    pub async fn set_labels(
        &self,
        name: &str,
        labels: &BTreeMap<String, Option<String>>,
    ) -> Result<(), Error> {
        self.patch_node("label", name, json!({ "metadata": { "labels": labels } }))
            .await
    }

    /// Sets the provider ID of a node that has none. Does nothing if the node does not exist.
    pub async fn set_provider_id(&self, name: &str, provider_id: &str) -> Result<(), Error> {
        self.patch_node(
            "set the provider ID of",
            name,
            json!({ "spec": { "providerID": provider_id } }),
        )
        .await
    }

    async fn patch_node(
        &self,
        verb: &str,
        name: &str,
        patch: serde_json::Value,
    ) -> Result<(), Error> {
        let api: Api<corev1::Node> = Api::all(self.client.clone());
        match self
            .request(
                || format!("{verb} node {name}"),
                api.patch(name, &PatchParams::default(), &Patch::Merge(patch)),
            )
            .await
        {
            Err(error) if error.code() != Some(404) => Err(error),
            _ => Ok(()),
        }
    }

    /// Deletes a Node object if it exists and has this UID. Returns whether it did.
    pub async fn delete_node(&self, name: &str, uid: &str) -> Result<bool, Error> {
        let api: Api<corev1::Node> = Api::all(self.client.clone());
        let parameters = DeleteParams {
            preconditions: Some(Preconditions {
                uid: Some(uid.to_owned()),
                resource_version: None,
            }),
            ..DeleteParams::default()
        };
        match self
            .request(
                || format!("delete node {name}"),
                api.delete(name, &parameters),
            )
            .await
        {
            Ok(_) => Ok(true),
            // 409: another node has this name now.
            Err(error) if matches!(error.code(), Some(404 | 409)) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns kube's client, for requests through [`KubernetesClient::request`].
    pub(super) fn connection(&self) -> &Client {
        &self.client
    }

    pub(super) fn api<K>(&self, namespace: &str) -> Api<K>
    where
        K: kube::Resource<Scope = k8s_openapi::NamespaceResourceScope>,
        K::DynamicType: Default,
    {
        Api::namespaced(self.client.clone(), namespace)
    }

    /// Returns the API of a kind in all namespaces, or of a kind without namespaces, such as Node.
    pub(super) fn api_of_all_namespaces<K>(&self) -> Api<K>
    where
        K: kube::Resource,
        K::DynamicType: Default,
    {
        Api::all(self.client.clone())
    }

    /// Returns the items of all pages.
    pub(super) async fn list<K>(
        &self,
        call: impl Fn() -> String,
        api: &Api<K>,
        parameters: ListParams,
    ) -> Result<Vec<K>, Error>
    where
        K: Clone + std::fmt::Debug + serde::de::DeserializeOwned,
    {
        Ok(self.list_as(call, api, parameters, Some).await?.0)
    }

    /// Converts the items page by page. Also returns the resource version of the list.
    pub(super) async fn list_as<K, T>(
        &self,
        call: impl Fn() -> String,
        api: &Api<K>,
        parameters: ListParams,
        convert: fn(K) -> Option<T>,
    ) -> Result<(Vec<T>, String), Error>
    where
        K: Clone + std::fmt::Debug + serde::de::DeserializeOwned,
    {
        let mut parameters = parameters.limit(PAGE_SIZE);
        let mut items = Vec::new();
        loop {
            let page = self.request(&call, api.list(&parameters)).await?;
            items.extend(page.items.into_iter().filter_map(convert));
            match page.metadata.continue_.filter(|token| !token.is_empty()) {
                Some(token) => parameters.continue_token = Some(token),
                None => return Ok((items, page.metadata.resource_version.unwrap_or_default())),
            }
        }
    }

    /// Sends a request with a timeout. `call` describes it in errors.
    pub(super) async fn request<T>(
        &self,
        call: impl Fn() -> String,
        request: impl Future<Output = Result<T, kube::Error>>,
    ) -> Result<T, Error> {
        match tokio::time::timeout(REQUEST_TIMEOUT, request).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => Err(Error::from_kube(call(), &self.server, &error)),
            Err(_) => Err(Error::Unreachable {
                call: call(),
                server: self.server.clone(),
                reason: format!("no response within {} s", REQUEST_TIMEOUT.as_secs()),
            }),
        }
    }
}

impl From<corev1::Node> for Node {
    fn from(node: corev1::Node) -> Self {
        let network_problem = network_problem(&node);
        let status = node.status.unwrap_or_default();
        let condition = status
            .conditions
            .unwrap_or_default()
            .into_iter()
            .find(|condition| condition.type_ == "Ready");
        let ready = condition
            .as_ref()
            .is_some_and(|condition| condition.status == "True");
        let ready_changed_at =
            condition.and_then(|condition| Some(condition.last_transition_time?.0.into()));
        let internal_ips = status.addresses.unwrap_or_default().into_iter();
        let internal_ips = internal_ips
            .filter(|address| address.type_ == "InternalIP")
            .map(|address| address.address)
            .collect();
        // `kubectl uncordon` leaves the annotation. If a user cordons the node after that, the
        // field has another manager.
        let is_cordon_of_others = |entry: &ManagedFieldsEntry| {
            entry.manager.as_deref() != Some(FIELD_MANAGER)
                && entry
                    .fields_v1
                    .as_ref()
                    .is_some_and(|fields| !fields.0["f:spec"]["f:unschedulable"].is_null())
        };
        let cordoned_by_drain = node
            .metadata
            .annotations
            .iter()
            .flatten()
            .any(|(name, _)| name == DRAINED_ANNOTATION)
            && !node
                .metadata
                .managed_fields
                .iter()
                .flatten()
                .any(is_cordon_of_others);
        let spec = node.spec.unwrap_or_default();
        Self {
            cordoned_by_drain,
            taints: spec
                .taints
                .iter()
                .flatten()
                .map(|taint| format!("{}:{}", taint.key, taint.effect))
                .collect(),
            provider_id: spec.provider_id.filter(|id| !id.is_empty()),
            uninitialized: spec
                .taints
                .iter()
                .flatten()
                .any(|taint| taint.key == UNINITIALIZED_TAINT),
            internal_ips,
            kubelet_version: status.node_info.map_or_default(|info| info.kubelet_version),
            labels: node.metadata.labels.unwrap_or_default(),
            name: node.metadata.name.unwrap_or_default(),
            uid: node.metadata.uid.unwrap_or_default(),
            ready,
            ready_changed_at,
            network_problem,
            unschedulable: spec.unschedulable.unwrap_or_default(),
        }
    }
}
