//! Regions. The VPC is the anchor.

pub(crate) mod dns;
mod vpc;

use std::collections::BTreeSet;

use clouds::ResourceKind::{Cluster, Region};
use clouds::{
    ApplyContext, IngressState, NetworkSpec, OwnershipId, RegionApi, RegionSpec, RegionState,
    Result, Subnet, check_no_members, existing_network_unsupported,
};
use clouds_macros::async_trait;
use ipnet::Ipv4Net;

use crate::anchors::{self, Anchor};
use crate::api::types::{AccessLists, Vpc};
use crate::api::{CACHED, FRESH};
use crate::backup_anchors::BackupAnchor;
use crate::client::DigitalOcean;
use crate::load_balancer::Balancer;
use crate::tags;

#[async_trait]
impl RegionApi for DigitalOcean {
    /// A region is one data center.
    async fn zones(&self) -> Result<Vec<String>> {
        Ok(vec![self.region().to_owned()])
    }

    /// Includes other regions, because no two VPCs of a team may overlap.
    async fn networks(&self) -> Result<Vec<(String, Ipv4Net)>> {
        Ok(self
            .api
            .list::<Vpc>(CACHED)
            .await?
            .iter()
            .map(|vpc| (vpc.id.clone(), vpc.ip_range))
            .collect())
    }

    async fn apply_region(
        &self,
        spec: &RegionSpec,
        cx: &ApplyContext<'_, RegionState>,
    ) -> Result<RegionState> {
        let id = match (cx.anchor, &spec.network) {
            (Some(anchor), _) => anchor.id.clone(),
            (None, NetworkSpec::New(cidr)) => {
                vpc::ensure(self, &spec.scope, *cidr, cx.ownership_id)
                    .await?
                    .id
            }
            (None, NetworkSpec::Existing(network)) => {
                return Err(existing_network_unsupported(&network.id));
            }
        };
        let vpc = anchors::require(self, Region, &id, cx.ownership_id)
            .await?
            .vpc;
        cx.observer.observe(&network_state(&vpc));
        vpc::give_up_default(&self.api, &vpc).await?;
        let bucket = self.private_buckets.bucket(&id);
        bucket.ensure().await?;
        bucket.protect().await?;
        let mut data = self.private_buckets.region(&id).await?.unwrap_or_default();
        if data.tags != spec.tags {
            data.tags.clone_from(&spec.tags);
            self.private_buckets.write_region(&id, &data).await?;
        }
        let balancer = Balancer::ingress(&vpc)
            .with_proxy_protocol(spec.ingress_proxy_protocol)
            .with_sizing(spec.ingress_sizing);
        let ingress = balancer
            .apply(
                &self.api,
                &AccessLists::allowing(&spec.ingress_allowed_cidrs, &[]),
            )
            .await?;
        let entries = spec.dns.iter().map(|dns| dns::entry(dns, &ingress.ip));
        dns::apply(self, &id, data, entries.collect()).await?;
        // Another apply may have adopted the region in the meantime.
        let state = describe(
            self,
            &anchors::require(self, Region, &id, cx.ownership_id)
                .await?
                .vpc,
        )
        .await?;
        cx.observer.observe(&state);
        Ok(state)
    }

    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>> {
        let Some(anchor) = anchors::find(self, Region, anchor_id, CACHED).await? else {
            return Ok(None);
        };
        describe(self, &anchor.vpc).await.map(Some)
    }

    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()> {
        let Some(Anchor { vpc, scope, .. }) =
            anchors::owned(self, Region, anchor_id, ownership_id).await?
        else {
            return Ok(());
        };
        let clusters = anchors::list(self, Cluster, FRESH).await?;
        let stores = BackupAnchor::list(self, FRESH).await?;
        let members: Vec<_> = clusters
            .iter()
            .map(Anchor::resource)
            .chain(stores.iter().map(BackupAnchor::resource))
            .filter(|member| member.scope == scope && !member.is_kept())
            .collect();
        check_no_members(&scope.region, &members)?;
        vpc::check_no_droplets(&self.api, &vpc).await?;
        // The DNS records first, because other customers get the address of the load balancer.
        if let Some(data) = self.private_buckets.region(anchor_id).await? {
            dns::apply(self, anchor_id, data, BTreeSet::new()).await?;
            let bucket = self.private_buckets.bucket(anchor_id);
            bucket.empty().await?;
            bucket.delete_bucket().await?;
        }
        BackupAnchor::delete_orphans(self, &scope).await?;
        Balancer::ingress(&vpc).delete(&self.api).await?;
        tags::delete_all(&self.api, anchor_id).await?;
        vpc::delete(&self.api, &vpc).await
    }
}

/// Returns the state of the network. A VPC has no subnets, so the VPC itself counts as its only
/// subnet.
fn network_state(vpc: &Vpc) -> RegionState {
    RegionState {
        anchor_id: vpc.id.clone(),
        network_id: vpc.id.clone(),
        cidr: Some(vpc.ip_range),
        subnets: vec![Subnet {
            id: vpc.id.clone(),
            zone: vpc.region.clone(),
            cidr: vpc.ip_range,
        }],
        ..RegionState::default()
    }
}

async fn describe(cloud: &DigitalOcean, vpc: &Vpc) -> Result<RegionState> {
    let mut state = network_state(vpc);
    let balancer = Balancer::ingress(vpc);
    if let Some(ingress) = balancer.find(&cloud.api, CACHED).await? {
        let balancer = balancer
            .with_proxy_protocol(ingress.enable_proxy_protocol)
            .with_sizing(ingress.sizing());
        if !balancer.is_intact(&ingress)
            || ingress.firewall != AccessLists::allowing(&ingress.firewall.cidrs(), &[])
        {
            state
                .drift
                .push("the ingress load balancer has other settings".to_owned());
        }
        state.ingress = Some(IngressState {
            public: true,
            sizing: Some(ingress.sizing()),
            proxy_protocol: ingress.enable_proxy_protocol,
            target_group_ids: vec![balancer.target_tag()],
            allowed_cidrs: ingress.firewall.cidrs(),
            id: ingress.id,
            address: ingress.ip,
            ..IngressState::default()
        });
    }
    let Some(data) = cloud.private_buckets.region(&vpc.id).await? else {
        state.drift.push(format!(
            "bucket `{}` with the data of the region is missing",
            cloud.private_buckets.bucket(&vpc.id).name
        ));
        return Ok(state);
    };
    // Check who can use the bucket. It has the CA keys of all clusters, and the only list of
    // their Droplets.
    let bucket = cloud.private_buckets.bucket(&vpc.id);
    state.drift.extend(bucket.privacy_drift().await?);
    let address = state.ingress.as_ref().map(|it| it.address.as_str());
    let (dns, drift) = dns::read(&cloud.api, &data, address).await?;
    state.drift.extend(drift);
    Ok(RegionState {
        dns,
        tags: data.tags,
        ..state
    })
}
