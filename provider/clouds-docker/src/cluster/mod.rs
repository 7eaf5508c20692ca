//! Clusters. The volume with the configuration of the API load balancer is the anchor.

mod cleanup;
pub(crate) mod machine_container;
pub(crate) mod machines;

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::{
    AnchorResource, ApplyContext, ClusterImport, ClusterSpec, ClusterState, Error, OwnershipId,
    RegionState, ResourceKind, Result,
};
use clouds::{FirewallRules, tags};

pub(crate) use self::cleanup::terminate;
use self::machine_container::TALOS_API_PORT;
use super::anchors::{adopt, delete_orphans, owned, update_tags};
use super::client::Docker;
use super::inventory::{CACHED, Container, FRESH, State};
use super::load_balancer::{self, LoadBalancerSpec, Purpose};
use super::network_bindings::{self, Port};
use super::region::network;
use super::{ANYWHERE, anchors, labels, naming, tag_volumes, targets, volumes};

/// Port of the Kubernetes API.
const KUBERNETES_API_PORT: u16 = 6443;

/// Creates or updates the API load balancer.
pub(crate) async fn apply(
    docker: &Docker,
    spec: &ClusterSpec,
    cx: &ApplyContext<'_, ClusterState>,
) -> Result<ClusterState> {
    let network = network::require(docker, &spec.scope).await?;
    let common = labels::of_cluster(&spec.scope, &spec.name, &spec.tags);
    let id = cx.anchor.map_or_else(
        || naming::cluster(&spec.scope, &spec.name),
        |anchor| anchor.id.clone(),
    );
    if cx.anchor.is_none() {
        let labels = labels::of_anchor(
            common.clone(),
            ResourceKind::Cluster,
            &spec.name,
            cx.ownership_id,
        );
        let existing = volumes::create(docker, &id, &labels).await?;
        if existing.get(tags::KIND).map(String::as_str)
            != Some(tags::kind_name(ResourceKind::Cluster))
        {
            return Err(Error::NotOwned {
                object: format!("volume `{id}`"),
                message: format!("delete it with `docker volume rm {id}`"),
            });
        }
    }
    let not_found = || Error::NotFound {
        object: format!("volume `{id}` of cluster `{}`", spec.name),
        message: "it was deleted during this run. Plan again".to_owned(),
    };
    let (anchor, object) = adopt(docker, ResourceKind::Cluster, &id, cx.ownership_id)
        .await?
        .ok_or_else(not_found)?;
    cx.observer.observe(&ClusterState {
        anchor_id: id.clone(),
        tags: labels::user_tags(&anchor.tags),
        ..ClusterState::default()
    });
    let load_balancer = LoadBalancerSpec {
        name: naming::api(&id),
        purpose: Purpose::Api,
        scope: &spec.scope,
        network,
        volume: id.clone(),
        ports: [KUBERNETES_API_PORT, TALOS_API_PORT]
            .map(|container_port| Port {
                container_port,
                host_port: None,
            })
            .to_vec(),
        labels: common,
    };
    load_balancer::ensure(docker, load_balancer).await?;
    cleanup::delete_leftovers(docker, &anchor).await?;
    update_tags(docker, &anchor, &object, &spec.tags).await?;
    let (anchor, _) = owned(docker, ResourceKind::Cluster, &id, cx.ownership_id)
        .await?
        .ok_or_else(not_found)?;
    let state = describe(docker, &anchor, FRESH).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Returns the cluster with this anchor.
pub(crate) async fn read(
    docker: &Docker,
    id: &str,
    max_age: Duration,
) -> Result<Option<ClusterState>> {
    match anchors::find(docker, ResourceKind::Cluster, id, max_age).await? {
        Some((anchor, _)) => describe(docker, &anchor, max_age).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the cluster of an anchor.
async fn describe(
    docker: &Docker,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<ClusterState> {
    let containers = docker.containers(max_age).await?;
    let name = naming::api(&anchor.id);
    let api = containers.iter().find(|container| container.name == name);
    let mut drift = Vec::new();
    match api {
        None => drift.push("the API load balancer is missing".to_owned()),
        Some(container) if container.state != State::Running => {
            drift.push("the API load balancer is not running".to_owned());
        }
        Some(_) => {}
    }
    let host_port = |container: &Container, port| {
        network_bindings::host_port(container, port)
            .map(|host_port| docker.published_address().with_port(host_port))
    };
    Ok(ClusterState {
        anchor_id: anchor.id.clone(),
        api_firewall_id: String::new(),
        public_api: None,
        api_load_balancer_id: api.map_or_default(|container| container.name.clone()),
        api_address: api
            .and_then(|container| host_port(container, KUBERNETES_API_PORT))
            .unwrap_or_default(),
        internal_api_address: api
            .and_then(network_bindings::address)
            .map(|address| address.to_string()),
        talos_api_address: api.and_then(|container| host_port(container, TALOS_API_PORT)),
        node_cidr: None,
        host_memory_mib: Some(docker.engine().facts().await?.memory_mib),
        api_target_group_ids: api
            .map(|container| container.name.clone())
            .into_iter()
            .collect(),
        kubernetes_api_allowed_cidrs: vec![ANYWHERE],
        talos_api_allowed_cidrs: vec![ANYWHERE],
        firewall_rules: FirewallRules::new(),
        allows_ingress: true,
        token_issuer: None,
        integration: None,
        tags: labels::user_tags(&anchor.tags),
        drift,
        copies: machines::copies(docker, &containers, anchor),
        shared_rules: Vec::new(),
    })
}

/// Returns whether the region's ingress load balancer has any of the machines as target. Machines
/// have no root disks.
pub(crate) async fn import_details(
    docker: &Docker,
    cluster: &ClusterState,
    region: &RegionState,
) -> Result<ClusterImport> {
    let machines = machines::list(docker, &cluster.anchor_id, CACHED).await?;
    let targets = match &region.ingress {
        Some(ingress) => targets::registered(docker, &ingress.target_group_ids).await?,
        None => BTreeMap::new(),
    };
    Ok(ClusterImport {
        permissions_boundary: None,
        root_disks: BTreeMap::new(),
        serves_ingress: machines
            .iter()
            .any(|machine| targets.contains_key(&machine.id)),
    })
}

/// Deletes a cluster: machines and load balancer first, the anchor last.
pub(crate) async fn delete(docker: &Docker, id: &str, ownership_id: &OwnershipId) -> Result<()> {
    let Some((anchor, object)) = owned(docker, ResourceKind::Cluster, id, ownership_id).await?
    else {
        return Ok(());
    };
    targets::remove_cluster(docker, &anchor).await?;
    let api = naming::api(id);
    tokio::try_join!(
        cleanup::delete_all(docker, &anchor),
        load_balancer::delete(docker, &api, None)
    )?;
    tag_volumes::delete_tags(docker, &object).await?;
    volumes::delete_released(docker, id).await?;
    delete_orphans(docker, &anchor.scope).await
}
