//! Regions. The network is the anchor.
//!
//! The ports of the ingress load balancer are published on the host. There is no firewall and no
//! DNS.

mod image_caches;
pub(crate) mod network;

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::check_no_members;
use clouds::existing_network_unsupported;
use clouds::{
    AnchorResource, ApplyContext, Error, IngressState, NetworkSpec, OwnershipId, RegionSpec,
    RegionState, ResourceKind, Result, Scope, Subnet,
};

use super::anchors::{adopt, delete_orphans, owned, update_tags};
use super::client::Docker;
use super::inventory::{Container, FRESH, Network, State};
use super::load_balancer::{self, LoadBalancerSpec, Purpose};
use super::network_bindings::{self, Port};
use super::{ANYWHERE, ZONE, anchors, containers, labels, naming, tag_volumes};

/// Creates or updates a region.
pub(crate) async fn apply(
    docker: &Docker,
    spec: &RegionSpec,
    cx: &ApplyContext<'_, RegionState>,
) -> Result<RegionState> {
    if let Some(dns) = spec.dns.first() {
        return Err(no_dns(&dns.zone));
    }
    let cidr = match &spec.network {
        NetworkSpec::New(cidr) => *cidr,
        NetworkSpec::Existing(network) => return Err(existing_network_unsupported(&network.id)),
    };
    let not_found = |id: &str| Error::NotFound {
        object: format!("network `{id}` of region `{}`", spec.scope.region),
        message: "it was deleted during this run. Plan again".to_owned(),
    };
    let id = match cx.anchor {
        Some(anchor) => anchor.id.clone(),
        None => {
            network::ensure(docker, spec, cidr, cx.ownership_id)
                .await?
                .id
        }
    };
    let (anchor, object) = adopt(docker, ResourceKind::Region, &id, cx.ownership_id)
        .await?
        .ok_or_else(|| not_found(&id))?;
    let mut state = RegionState {
        anchor_id: anchor.id.clone(),
        network_id: anchor.id.clone(),
        cidr: anchor.cidr,
        ..RegionState::default()
    };
    state.subnets = subnets(&anchor);
    state.tags = labels::user_tags(&anchor.tags);
    cx.observer.observe(&state);

    let network = network::require(docker, &spec.scope).await?;
    let ingress = ensure_ingress(docker, spec, network.clone()).await?;
    state.ingress = Some(ingress_state(docker, &ingress));
    cx.observer.observe(&state);
    image_caches::ensure(docker, &spec.scope, &network).await?;
    update_tags(docker, &anchor, &object, &spec.tags).await?;
    // Another apply may have adopted the region in the meantime.
    let Some((anchor, _)) = owned(docker, ResourceKind::Region, &id, cx.ownership_id).await? else {
        return Err(not_found(&id));
    };
    let state = describe(docker, &anchor, FRESH).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Returns the error for a DNS zone, which Docker does not have.
fn no_dns(zone: &str) -> Error {
    Error::Unsupported {
        feature: format!("DNS zone `{zone}`"),
        message: "Docker has no public DNS: remove the `dns` block".to_owned(),
    }
}

/// Creates the ingress load balancer, or finds it. Recreates it with the same targets if other
/// ports are configured.
async fn ensure_ingress(docker: &Docker, spec: &RegionSpec, network: Network) -> Result<Container> {
    let name = naming::ingress(&spec.scope);
    if let Some(existing) = containers::find(docker, &name).await? {
        let published: BTreeMap<u16, u16> = network_bindings::published_ports(&existing)
            .into_iter()
            .collect();
        if published != spec.ports && labels::belongs(&existing.labels, &spec.scope) {
            load_balancer::delete(docker, &name, None).await?;
        }
    }
    let ports = spec
        .ports
        .iter()
        .map(|(container_port, host_port)| Port {
            container_port: *container_port,
            host_port: Some(*host_port),
        })
        .collect();
    let load_balancer = LoadBalancerSpec {
        volume: name.clone(),
        name,
        purpose: Purpose::Ingress,
        scope: &spec.scope,
        network,
        ports,
        labels: labels::common(&spec.scope, &spec.tags),
    };
    load_balancer::ensure(docker, load_balancer).await
}

fn subnets(anchor: &AnchorResource) -> Vec<Subnet> {
    anchor
        .cidr
        .map(|cidr| Subnet {
            id: anchor.id.clone(),
            zone: ZONE.to_owned(),
            cidr,
        })
        .into_iter()
        .collect()
}

fn ingress_state(docker: &Docker, container: &Container) -> IngressState {
    IngressState {
        id: container.name.clone(),
        public: true,
        address: docker.published_address().reachable_at,
        firewall_id: String::new(),
        target_group_ids: vec![container.name.clone()],
        allowed_cidrs: vec![ANYWHERE],
        proxy_protocol: false,
        sizing: None,
        ports: network_bindings::published_ports(container)
            .into_iter()
            .collect(),
    }
}

/// Returns the region with this anchor.
pub(crate) async fn read(
    docker: &Docker,
    id: &str,
    max_age: Duration,
) -> Result<Option<RegionState>> {
    match anchors::find(docker, ResourceKind::Region, id, max_age).await? {
        Some((anchor, _)) => describe(docker, &anchor, max_age).await.map(Some),
        None => Ok(None),
    }
}

async fn describe(
    docker: &Docker,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<RegionState> {
    let containers = docker.containers(max_age).await?;
    let name = naming::ingress(&anchor.scope);
    let ingress = containers.iter().find(|container| {
        container.name == name && labels::belongs(&container.labels, &anchor.scope)
    });
    let mut drift = Vec::new();
    match ingress {
        None => drift.push("the ingress load balancer is missing".to_owned()),
        Some(container) if container.state != State::Running => {
            drift.push("the ingress load balancer is not running".to_owned());
        }
        Some(_) => {}
    }
    drift.extend(image_caches::drift(docker, &anchor.scope, &containers));
    Ok(RegionState {
        anchor_id: anchor.id.clone(),
        network_id: anchor.id.clone(),
        in_existing_network: false,
        cidr: anchor.cidr,
        subnets: subnets(anchor),
        ingress: ingress.map(|container| ingress_state(docker, container)),
        dns: Vec::new(),
        tags: labels::user_tags(&anchor.tags),
        drift,
        ..RegionState::default()
    })
}

/// Deletes a region.
pub(crate) async fn delete(docker: &Docker, id: &str, ownership_id: &OwnershipId) -> Result<()> {
    let Some((anchor, object)) = owned(docker, ResourceKind::Region, id, ownership_id).await?
    else {
        return Ok(());
    };
    check_no_clusters_or_backups(docker, &anchor.scope).await?;
    let name = naming::ingress(&anchor.scope);
    // Check before anything is deleted.
    check_no_unmanaged_containers(docker, &anchor.scope, &object.name).await?;
    load_balancer::delete(docker, &name, Some(&name)).await?;
    image_caches::delete(docker, &anchor.scope).await?;
    tag_volumes::delete_tags(docker, &object).await?;
    if !network::delete(docker, id).await? {
        check_no_unmanaged_containers(docker, &anchor.scope, &object.name).await?;
        return Err(Error::NotEmpty {
            object: format!("network `{}`", object.name),
            message: format!(
                "Docker did not delete it: `docker network inspect {}` shows what is in it",
                object.name
            ),
        });
    }
    delete_orphans(docker, &anchor.scope).await
}

async fn check_no_clusters_or_backups(docker: &Docker, scope: &Scope) -> Result<()> {
    let mut members = anchors::list(docker, ResourceKind::Cluster, FRESH).await?;
    members.extend(anchors::list(docker, ResourceKind::Backup, FRESH).await?);
    members.retain(|anchor| anchor.scope == *scope);
    check_no_members(&scope.region, &members)
}

async fn check_no_unmanaged_containers(
    docker: &Docker,
    scope: &Scope,
    network: &str,
) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    let unmanaged: Vec<String> = containers
        .iter()
        .filter(|container| container.networks.iter().any(|(name, _)| name == network))
        .filter(|container| !labels::belongs(&container.labels, scope))
        .map(|container| format!("`{}`", container.name))
        .collect();
    if unmanaged.is_empty() {
        return Ok(());
    }
    Err(Error::NotEmpty {
        object: format!("network `{network}`"),
        message: format!(
            "it contains unmanaged containers: {}. Delete or disconnect them first",
            unmanaged.join(", ")
        ),
    })
}
