//! The data source `inferadb_cluster`.

use std::collections::BTreeMap;

use clouds::{Machine, MachineRole};
use tf_provider::{DataSource, Diagnostic, Diagnostics, Model, Object, ReadContext, Value};

use super::conditions::{Condition, Health};
use super::{copies, token_issuer};
use crate::cluster::access::existing::ExistingCluster;
use crate::cluster::access::machines::CONTRACT_TAG;
use crate::cluster::model::pool_value;
use crate::cluster::spec::endpoints::{endpoint, host};
use crate::ids::{self, MemberId};
use crate::provider_data::ProviderData;
use crate::values::{list_value, non_empty};
use crate::{diagnostics, ownership, tags};

/// An existing cluster and its health. Use it to refer to a cluster that another configuration
/// manages, or in a `check` block.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct ClusterData {
    /// ID of the cluster: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as
    /// `production/aws/us-east-1/nyc1/prod-nyc1`.
    #[attr(required, validate = ids::check_member)]
    id: Value<String>,
    /// Health of the cluster by condition: `NodesReady`, `EtcdHealthy`, `ApiReachable`,
    /// `CertificatesValid` and `VersionsMatch`. Each has a `status`, which is `True`, `False` or
    /// `Unknown`, and a `message`.
    #[attr(computed)]
    conditions: Value<BTreeMap<String, Value<Condition>>>,
    /// Name of the cluster.
    #[attr(computed)]
    name: Value<String>,
    /// `id` of the region.
    #[attr(computed)]
    region_id: Value<String>,
    /// Environment that the cluster belongs to.
    #[attr(computed)]
    environment: Value<String>,
    /// Cloud of the cluster, such as `aws`.
    #[attr(computed)]
    provider_type: Value<String>,
    /// Region of the cloud, such as `us-east-1`.
    #[attr(computed)]
    provider_region: Value<String>,
    /// ID of the cloud account.
    #[attr(computed)]
    account_id: Value<String>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed)]
    status: Value<String>,
    /// Out-of-band changes to the cluster's cloud resources.
    #[attr(computed)]
    drift: Value<Vec<Value<String>>>,
    /// Whether the provider refuses to destroy or replace the cluster.
    #[attr(computed)]
    deletion_protection: Value<bool>,
    /// Talos version of the first control-plane node. Null if it does not respond.
    #[attr(computed)]
    talos_version: Value<String>,
    /// Version of the Kubernetes API server. Null if it does not respond.
    #[attr(computed)]
    kubernetes_version: Value<String>,
    /// Talos version that the cluster was created with.
    #[attr(computed)]
    config_contract: Value<String>,
    /// URL of the Kubernetes API.
    #[attr(computed)]
    endpoint: Value<String>,
    /// URL of the Kubernetes API for the nodes, if it differs from `endpoint`.
    #[attr(computed)]
    internal_endpoint: Value<String>,
    /// Address of the Talos API, with the port if it is not 50000.
    #[attr(computed)]
    talos_endpoint: Value<String>,
    /// Certificate of the Kubernetes CA, in PEM format. Null if the cluster's secrets cannot be
    /// read.
    #[attr(computed)]
    cluster_ca_certificate: Value<String>,
    /// CIDR blocks allowed to reach the Kubernetes API.
    #[attr(computed)]
    kubernetes_api_allowed_cidrs: Value<Vec<Value<String>>>,
    /// CIDR blocks allowed to reach the Talos API.
    #[attr(computed)]
    talos_api_allowed_cidrs: Value<Vec<Value<String>>>,
    /// ID of the cloud object that identifies the cluster and has its ownership ID. On AWS, it is
    /// the nodes' security group.
    #[attr(computed)]
    anchor_id: Value<String>,
    /// Cluster ID for the cloud controller manager and add-ons, as in the tag
    /// `kubernetes.io/cluster/ID`. Null without `cloud_integration`.
    #[attr(computed)]
    cloud_cluster_id: Value<String>,
    /// URL of the issuer of service-account tokens. Null if pods cannot assume IAM roles.
    #[attr(computed)]
    oidc_issuer_url: Value<String>,
    /// ID of the identity provider through which the cloud trusts the cluster's pods: the ARN of an
    /// IAM OIDC provider on AWS, or the name of a workload identity pool provider on Google Cloud.
    /// Null on other clouds, and without `cloud_integration`.
    #[attr(computed)]
    oidc_provider_id: Value<String>,
    /// Nodes by name, such as `control-plane-0` or `general-0`.
    #[attr(computed)]
    nodes: Value<BTreeMap<String, Value<NodeData>>>,
    /// Tags of the cluster's cloud resources.
    #[attr(computed)]
    tags_all: Value<BTreeMap<String, Value<String>>>,
}

/// A node of a cluster.
#[derive(Object, Clone, PartialEq)]
struct NodeData {
    role: Value<String>,
    pool: Value<String>,
    machine_type: Value<String>,
    zone: Value<String>,
    instance_id: Value<String>,
    private_ip: Value<String>,
    public_ip: Value<String>,
    talos_version: Value<String>,
}

/// The `inferadb_cluster` data source.
pub(crate) struct ClusterDataSource;

impl DataSource for ClusterDataSource {
    const NAME: &'static str = "cluster";
    type ProviderData = ProviderData;
    type Model = ClusterData;

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        config: ClusterData,
    ) -> Result<ClusterData, Diagnostics> {
        let id = MemberId::parse(config.id.require("id")?);
        let id = id.map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
        let mut cluster = ExistingCluster::read(&cx.provider_data, id, "`id`").await?;
        let secrets = Box::pin(cluster.secrets()).await;
        let drift =
            token_issuer::drift(&*cluster.cloud, &cluster.anchor, secrets.as_ref().ok()).await;
        let failed = |error| {
            diagnostics::read_error(&format!("Cannot read cluster `{}`", cluster.id), &error)
        };
        cluster.state.drift.extend(drift.map_err(failed)?);
        let (health, ca) = match secrets {
            Ok(secrets) => {
                let health = Box::pin(Health::check(&cluster, &secrets)).await;
                (
                    health.unwrap_or_else(|errors| Health::unknown(&errors)),
                    Some(secrets.kubernetes_ca().to_owned()),
                )
            }
            Err(errors) => (Health::unknown(&errors), None),
        };
        Ok(describe(config.id, &cluster, health, ca))
    }
}

fn describe(
    id: Value<String>,
    cluster: &ExistingCluster,
    health: Health,
    ca: Option<String>,
) -> ClusterData {
    let state = &cluster.state;
    let region = &cluster.id.region;
    let url = (!state.api_address.is_empty()).then(|| endpoint(&state.api_address));
    let talos_endpoint = state
        .talos_api_address
        .clone()
        .or_else(|| url.as_deref().map(|url| host(url).to_owned()));
    let control_plane = cluster
        .machines
        .iter()
        .find(|machine| machine.role == MachineRole::ControlPlane);
    let talos_version = |machine: &Machine| health.talos_versions.get(&machine.id).cloned();
    let nodes = cluster.machines.iter().map(|machine| {
        let node = NodeData {
            role: machine.role.as_str().into(),
            pool: pool_value(machine.role, &machine.pool),
            machine_type: machine.machine_type.as_str().into(),
            zone: machine.zone.as_str().into(),
            instance_id: machine.id.as_str().into(),
            private_ip: machine.private_ip.map(|ip| ip.to_string()).into(),
            public_ip: machine.public_ip.map(|ip| ip.to_string()).into(),
            talos_version: talos_version(machine).into(),
        };
        (machine.name(), node.into())
    });
    ClusterData {
        id,
        name: cluster.id.name.as_str().into(),
        region_id: region.to_string().into(),
        environment: region.environment.as_str().into(),
        provider_type: region.cloud_region.provider_type.as_str().into(),
        provider_region: region.cloud_region.provider_region.as_str().into(),
        account_id: cluster.account_id.as_str().into(),
        status: ownership::status(&cluster.anchor).into(),
        drift: copies::drift(state, &[]),
        deletion_protection: cluster.anchor.is_protected().into(),
        talos_version: control_plane.and_then(talos_version).into(),
        kubernetes_version: health.kubernetes_version.clone().into(),
        config_contract: control_plane
            .and_then(|machine| machine.tags.get(CONTRACT_TAG).cloned())
            .into(),
        endpoint: cluster.endpoint().into(),
        internal_endpoint: state.internal_api_address.as_deref().map(endpoint).into(),
        talos_endpoint: talos_endpoint.into(),
        cluster_ca_certificate: ca.into(),
        kubernetes_api_allowed_cidrs: list_value(&state.kubernetes_api_allowed_cidrs),
        talos_api_allowed_cidrs: list_value(&state.talos_api_allowed_cidrs),
        anchor_id: non_empty(&state.anchor_id),
        cloud_cluster_id: state
            .integration
            .as_ref()
            .map(|integration| integration.cluster_id.clone())
            .into(),
        oidc_issuer_url: state
            .token_issuer
            .as_ref()
            .map(|issuer| issuer.url.clone())
            .into(),
        oidc_provider_id: state
            .token_issuer
            .as_ref()
            .and_then(|issuer| issuer.provider_id.clone())
            .into(),
        nodes: nodes.collect::<BTreeMap<_, _>>().into(),
        tags_all: tags::refresh(&Value::Null, &state.user_tags()),
        conditions: health.conditions.into(),
    }
}
