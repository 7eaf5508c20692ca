//! Regions: a network, an ingress load balancer and DNS records.

mod dns;
mod health_check;
pub(crate) mod network;
mod record_set;

use clouds::ResourceKind::{Backup, Cluster, Region};
use clouds::gcp::naming;
use clouds::{
    ApplyContext, IngressState, NetworkSpec, OwnershipId, RegionApi, RegionSpec, RegionState,
    Result, Subnet, Topology, check_no_members, existing_network_unsupported,
};
use clouds_macros::async_trait;
use google_cloud_compute_v1::model::Subnetwork;
use ipnet::Ipv4Net;

use crate::anchors::{self, Anchor, AnchorData, NetworkData};
use crate::balancer::{Balancer, BalancerSpec, INGRESS_PORTS, check_cidrs};
use crate::client::Gcp;
use crate::compute::{CACHED, FRESH, Location, path_of};
use crate::labels::LabelChange;

const DEFAULT_ZONES: usize = 3;

#[async_trait]
impl RegionApi for Gcp {
    async fn zones(&self) -> Result<Vec<String>> {
        Ok(self.compute.zones().await?.to_vec())
    }

    /// Lists the CIDR blocks in use. A network has none of its own, so a foreign network counts
    /// with each of its subnets.
    async fn networks(&self) -> Result<Vec<(String, Ipv4Net)>> {
        let regions = anchors::list(self, Region, CACHED).await?;
        let subnets = self
            .compute
            .list::<Subnetwork>(&Location::Region, CACHED)
            .await?;
        let own: Vec<_> = regions
            .iter()
            .map(|region| (region.data.network.path(self), region.data.network.cidr))
            .collect();
        let all = subnets.into_iter().filter_map(|it| {
            Some((
                path_of(&it.network?).to_owned(),
                it.ip_cidr_range?.parse().ok()?,
            ))
        });
        Ok(all
            .filter(|(id, _)| own.iter().all(|(other, _)| other != id))
            .chain(own.clone())
            .collect())
    }

    async fn apply_region(
        &self,
        spec: &RegionSpec,
        cx: &ApplyContext<'_, RegionState>,
    ) -> Result<RegionState> {
        let cidr = match &spec.network {
            NetworkSpec::New(cidr) => *cidr,
            NetworkSpec::Existing(network) => {
                return Err(existing_network_unsupported(&network.id));
            }
        };
        check_cidrs(
            spec.public_ingress,
            cidr,
            "ingress_allowed_cidrs",
            &spec.ingress_allowed_cidrs,
        )?;
        let id = naming::region_id(&spec.scope, self.region());
        let zones = self.compute.zones().await?;
        if cx.anchor.is_none() {
            let mut data =
                AnchorData::new(self, &id, &spec.scope, &spec.scope.region, cx.ownership_id);
            let private = spec.topology == Topology::Private;
            data.network = NetworkData {
                name: id.clone(),
                cidr,
                private,
                ..NetworkData::default()
            };
            configure(&mut data, spec, zones);
            anchors::create(self, Region, &data, &spec.tags).await?;
        }
        let anchor = anchors::require(self, Region, &id)
            .await?
            .owned_by(self, cx.ownership_id)?;
        let anchor = anchor
            .update(self, &|anchor| configure(&mut anchor.data, spec, zones))
            .await?;
        cx.observer.observe(&recorded_state(self, &anchor));
        Box::pin(network::apply(self, &anchor)).await?;
        let ingress = BalancerSpec {
            allowed_cidrs: [&spec.ingress_allowed_cidrs; 2],
            nodes: &[],
            proxy_protocol: spec.ingress_proxy_protocol,
            labels: LabelChange {
                previous: &anchor.labels,
                desired: &spec.tags,
            },
        };
        let balancer = Balancer::ingress(self, &anchor);
        let address = balancer.apply(&ingress).await?;
        dns::apply(self, &anchor, &spec.dns, &address).await?;
        balancer.delete_counterpart().await?;
        // Another apply may have adopted the region in the meantime.
        let anchor = anchor
            .update(self, &|anchor| anchor.labels.clone_from(&spec.tags))
            .await?
            .owned_by(self, cx.ownership_id)?;
        let state = describe(self, &anchor).await?;
        cx.observer.observe(&state);
        Ok(state)
    }

    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>> {
        let Some(anchor) = anchors::cached(self, Region, anchor_id).await? else {
            return Ok(None);
        };
        describe(self, &anchor).await.map(Some)
    }

    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()> {
        let Some(anchor) = anchors::owned(self, Region, anchor_id, ownership_id).await? else {
            return Ok(());
        };
        let mut candidates = [
            anchors::list(self, Cluster, FRESH).await?,
            anchors::list(self, Backup, CACHED).await?,
        ]
        .concat();
        candidates.retain(|member| member.data.scope() == anchor.data.scope());
        let mut members = Vec::new();
        for member in candidates {
            if member.is_live(self).await? {
                members.push(member.resource(self));
            } else {
                member.delete(self).await?;
            }
        }
        members.retain(|member| !member.is_kept());
        check_no_members(&anchor.data.name, &members)?;
        network::check_empty(self, &anchor).await?;
        // The DNS records first, because other customers get the address of the load balancer.
        dns::delete(self, &anchor).await?;
        Balancer::ingress(self, &anchor).delete().await?;
        network::delete(self, &anchor).await?;
        anchor.delete(self).await
    }
}

fn configure(data: &mut AnchorData, spec: &RegionSpec, all_zones: &[String]) {
    let zones = &mut data.network.zones;
    if spec.zones.is_empty() {
        let others: Vec<String> = all_zones
            .iter()
            .filter(|zone| !zones.contains(zone))
            .cloned()
            .collect();
        zones.extend(
            others
                .into_iter()
                .take(DEFAULT_ZONES.saturating_sub(zones.len())),
        );
    } else {
        zones.clone_from(&spec.zones);
    }
    zones.sort();
    data.network.single_nat_gateway = spec.single_nat_gateway;
    data.set_access(
        spec.public_ingress,
        INGRESS_PORTS.map(|port| port.listener),
        [&spec.ingress_allowed_cidrs; 2],
    );
}

fn recorded_state(cloud: &Gcp, region: &Anchor) -> RegionState {
    let network = &region.data.network;
    let subnet = |zone: &String| Subnet {
        id: network.subnet_path(cloud),
        zone: zone.clone(),
        cidr: network.node_cidr(),
    };
    let subnets: Vec<Subnet> = network.zones.iter().map(subnet).collect();
    RegionState {
        anchor_id: region.data.id.clone(),
        network_id: network.path(cloud),
        cidr: Some(network.cidr),
        topology: if network.private {
            Topology::Private
        } else {
            Topology::Public
        },
        // Public load balancers need no subnet of their own, so they use that of the nodes.
        public_subnets: if network.private {
            subnets.clone()
        } else {
            Vec::new()
        },
        subnets,
        single_nat_gateway: network.single_nat_gateway,
        tags: region.labels.clone(),
        ..RegionState::default()
    }
}

async fn describe(cloud: &Gcp, region: &Anchor) -> Result<RegionState> {
    let balancer = Balancer::ingress(cloud, region);
    let (drift, ingress, nat, (dns, dns_drift)) = tokio::try_join!(
        network::read_drift(cloud, region),
        Box::pin(balancer.read(&[])),
        network::nat_address(cloud, &region.data.network),
        dns::read(cloud, region)
    )?;
    let mut state = RegionState {
        drift: [drift, dns_drift].concat(),
        dns,
        nat_addresses: Vec::from_iter(nat),
        tags: balancer.common_labels(region.labels.clone()).await?,
        ..recorded_state(cloud, region)
    };
    let records = &region.data.dns;
    let address = ingress.as_ref().map(|ingress| &ingress.address);
    if records.iter().any(|entry| Some(&entry.address) != address) {
        state
            .drift
            .push("the region has an outdated DNS record".to_owned());
    }
    let Some(ingress) = ingress else {
        return Ok(state);
    };
    let [http, https] = ingress.allowed_cidrs;
    state.drift.extend(ingress.drift);
    state
        .drift
        .extend((http != https).then(|| "ports 80 and 443 allow different CIDR blocks".to_owned()));
    state.ingress = Some(IngressState {
        id: ingress.id,
        public: region.data.public,
        address: ingress.address,
        target_group_ids: balancer.target_group_ids(),
        allowed_cidrs: https,
        proxy_protocol: ingress.proxy_protocol,
        ..IngressState::default()
    });
    Ok(state)
}
