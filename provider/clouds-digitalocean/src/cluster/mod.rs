//! Clusters. A file in the bucket of the region is the anchor.

mod firewall;
mod foreign_access;
mod secrets;
mod targets;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds::ResourceKind::Cluster;
use clouds::tags::Tags;
use clouds::{
    AnchorResource, ApplyContext, ClusterApi, ClusterImport, ClusterSpec, ClusterState, MachineApi,
    OwnershipId, RegionState, Result, TargetHealth, VolumePolicy, api_target_drift,
};
use clouds_macros::async_trait;

use self::firewall::NodeFirewall;
use self::foreign_access::ForeignAccess;
use crate::anchors::{self, Anchor};
use crate::api::types::{AccessLists, Droplet, Firewall, SshKey};
use crate::api::{CACHED, FRESH};
use crate::client::DigitalOcean;
use crate::load_balancer::Balancer;
use crate::machines::{self, droplets};
use crate::private_buckets::AnchorData;
use crate::{images, integration, naming, tags};

#[async_trait]
impl ClusterApi for DigitalOcean {
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState> {
        let anchor = match cx.anchor {
            Some(anchor) => anchors::require(self, Cluster, &anchor.id, cx.ownership_id).await?,
            None => ensure_anchor(self, spec, cx.ownership_id).await?,
        };
        let id = &anchor.data.id;
        cx.observer.observe(&ClusterState {
            anchor_id: id.clone(),
            tags: anchor.data.tags.clone(),
            ..ClusterState::default()
        });
        let nodes = droplets::of_cluster(self, id, FRESH).await?;
        machines::launches::confirm_all(self, id, &nodes).await?;
        // The plan has checked that the Talos API has the same CIDR blocks.
        let lists = AccessLists::allowing(
            &spec.kubernetes_api_allowed_cidrs,
            &public_addresses(&nodes),
        );
        Balancer::api(&anchor.vpc, id)
            .apply(&self.api, &lists)
            .await?;
        firewall::apply(&self.api, &anchor, |access| {
            access
                .talos_api_cidrs
                .clone_from(&spec.talos_api_allowed_cidrs);
            access.rules.clone_from(&spec.firewall_rules);
        })
        .await?;
        machines::ssh_key::ensure(&self.api, id).await?;
        update_tags(self, &anchor, &nodes, &spec.tags).await?;
        ForeignAccess::read(self, id).await?.revoke(self).await?;
        // Another apply may have adopted the cluster in the meantime.
        let anchor = anchors::require(self, Cluster, id, cx.ownership_id).await?;
        let change = |data: &mut AnchorData| {
            data.tags.clone_from(&spec.tags);
            let integration = data.integration.take().unwrap_or_default();
            data.integration = (spec.integration.is_some()
                || integration.previous_issuer.is_some())
            .then_some(integration);
        };
        let state = describe(self, &anchors::update(self, anchor, change).await?).await?;
        cx.observer.observe(&state);
        Ok(state)
    }

    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>> {
        let Some(anchor) = anchors::find(self, Cluster, anchor_id, CACHED).await? else {
            return Ok(None);
        };
        describe(self, &anchor).await.map(Some)
    }

    async fn api_address(&self, anchor: &AnchorResource) -> Result<Option<String>> {
        let Some(anchor) = anchors::find(self, Cluster, &anchor.id, CACHED).await? else {
            return Ok(None);
        };
        let balancer = Balancer::api(&anchor.vpc, &anchor.data.id);
        let existing = balancer.find(&self.api, CACHED).await?;
        Ok(existing.map(|api| api.ip).filter(|ip| !ip.is_empty()))
    }

    async fn cluster_drift(
        &self,
        spec: &ClusterSpec,
        cluster: &ClusterState,
    ) -> Result<Vec<String>> {
        let id = &cluster.anchor_id;
        let mut drift = ForeignAccess::read(self, id).await?.drift();
        for tag in &cluster.api_target_group_ids {
            let targets = self
                .api
                .filter(CACHED, |droplet: &Droplet| droplet.has_tag(tag))
                .await?;
            let targets: Vec<String> = targets
                .iter()
                .map(|droplet| droplet.id.to_string())
                .collect();
            drift.extend(api_target_drift(&self.machines(id).await?, &targets));
        }
        let desired = tags::of_user(&spec.tags);
        for node in droplets::of_cluster(self, id, CACHED).await? {
            let lost = desired.iter().filter(|tag| !node.has_tag(tag));
            drift.extend(
                lost.map(|tag| format!("Droplet `{}` has lost the tag `{tag}`", node.name)),
            );
        }
        Ok(drift)
    }

    async fn import_details(
        &self,
        cluster: &ClusterState,
        _: &RegionState,
    ) -> Result<ClusterImport> {
        Ok(ClusterImport {
            serves_ingress: cluster.allows_ingress,
            ..ClusterImport::default()
        })
    }

    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        volumes: VolumePolicy,
    ) -> Result<()> {
        let Some(anchor) = anchors::owned(self, Cluster, anchor_id, ownership_id).await? else {
            return Ok(());
        };
        let name = naming::object(anchor_id);
        // First, so that no Droplet runs without its firewall.
        machines::delete_all(self, &anchor).await?;
        if let Some(own) = firewall::find(&self.api, anchor_id, FRESH).await? {
            // A request of a killed apply can have created the firewall a second time.
            let is_own = |other: &Firewall| {
                other.id == own.id
                    || (other.name == name
                        && other.droplet_ids.is_empty()
                        && other.tags.iter().all(|tag| own.tags.contains(tag)))
            };
            self.api.delete_all(is_own).await?;
        }
        Balancer::api(&anchor.vpc, anchor_id)
            .delete(&self.api)
            .await?;
        self.api.delete_all(|key: &SshKey| key.name == name).await?;
        if volumes == VolumePolicy::Delete {
            integration::delete_volumes(self, &anchor).await?;
        }
        images::delete_unused(self, anchor_id).await?;
        tags::delete_all(&self.api, anchor_id).await?;
        self.private_buckets
            .delete(&anchor.vpc.id, Cluster, &anchor.data)
            .await
    }

    async fn set_targets(&self, target_group_ids: &[String], machine_ids: &[String]) -> Result<()> {
        targets::set(self, target_group_ids, None, machine_ids).await
    }

    async fn set_own_targets(
        &self,
        target_group_ids: &[String],
        own: &[String],
        targets: &[String],
    ) -> Result<()> {
        targets::set(self, target_group_ids, Some(own), targets).await
    }

    async fn targets(&self, target_group_ids: &[String]) -> Result<BTreeMap<String, TargetHealth>> {
        targets::registered(self, target_group_ids).await
    }

    async fn allow_nodes(&self, cluster: &ClusterState, addresses: &[Ipv4Addr]) -> Result<()> {
        let anchor = anchor_of(self, cluster).await?;
        let lists = AccessLists::allowing(&cluster.kubernetes_api_allowed_cidrs, addresses);
        Balancer::api(&anchor.vpc, &cluster.anchor_id)
            .apply(&self.api, &lists)
            .await
            .map(drop)
    }

    async fn allow_ingress(
        &self,
        cluster: &ClusterState,
        _: &RegionState,
        allow: bool,
    ) -> Result<()> {
        firewall::apply(&self.api, &anchor_of(self, cluster).await?, |access| {
            access.allows_ingress = allow;
        })
        .await
    }
}

async fn anchor_of(cloud: &DigitalOcean, cluster: &ClusterState) -> Result<Anchor> {
    anchors::find(cloud, Cluster, &cluster.anchor_id, CACHED)
        .await?
        .ok_or_else(|| anchors::deleted("cluster", &cluster.anchor_id))
}

async fn ensure_anchor(
    cloud: &DigitalOcean,
    spec: &ClusterSpec,
    owner: &OwnershipId,
) -> Result<Anchor> {
    if let Some(anchor) = anchors::named(cloud, Cluster, &spec.scope, &spec.name).await? {
        return anchor.owned_by(owner);
    }
    let data = AnchorData::new(
        &naming::new_cluster_id(&spec.name),
        &spec.name,
        owner,
        &spec.tags,
    );
    cloud
        .private_buckets
        .create(&spec.region.network_id, Cluster, &data)
        .await?;
    anchors::named(cloud, Cluster, &spec.scope, &spec.name)
        .await?
        .ok_or_else(|| anchors::deleted("cluster", &spec.name))?
        .owned_by(owner)
}

/// Gives the Droplets the user's tags, and the tag of the firewall if somebody has removed it.
async fn update_tags(
    cloud: &DigitalOcean,
    anchor: &Anchor,
    nodes: &[Droplet],
    user: &Tags,
) -> Result<()> {
    let mut desired = tags::of_user(user);
    desired.push(naming::tag(&anchor.data.id));
    for tag in &desired {
        tags::add(&cloud.api, tag, nodes).await?;
    }
    for tag in tags::of_user(&anchor.data.tags) {
        if !desired.contains(&tag) {
            tags::remove(&cloud.api, &tag, nodes).await?;
        }
    }
    Ok(())
}

fn public_addresses(nodes: &[Droplet]) -> Vec<Ipv4Addr> {
    nodes
        .iter()
        .filter_map(|droplet| droplet.address("public"))
        .collect()
}

async fn describe(cloud: &DigitalOcean, anchor: &Anchor) -> Result<ClusterState> {
    let id = &anchor.data.id;
    let balancer = Balancer::api(&anchor.vpc, id);
    let firewall = NodeFirewall::read(&cloud.api, anchor, CACHED).await?;
    let nodes = droplets::of_cluster(cloud, id, CACHED).await?;
    let is_copy = |droplet: &Droplet| {
        droplet.status != "archive"
            && nodes.iter().all(|node| node.id != droplet.id)
            && droplets::cluster_id(droplet).as_ref() == Some(id)
    };
    let copies = cloud.api.filter(CACHED, is_copy).await?;
    let access = firewall.access();
    let mut state = ClusterState {
        anchor_id: id.clone(),
        integration: integration::state(anchor),
        token_issuer: integration::token_issuer(anchor),
        node_cidr: Some(anchor.vpc.ip_range),
        talos_api_allowed_cidrs: access.talos_api_cidrs,
        firewall_rules: access.rules,
        allows_ingress: access.allows_ingress,
        copies: copies
            .iter()
            .filter_map(|copy| Some(droplets::machine(copy, cloud.region())?.as_copy()))
            .collect(),
        tags: anchor.data.tags.clone(),
        drift: firewall.drift().map(str::to_owned).into_iter().collect(),
        ..ClusterState::default()
    };
    let exposed = nodes
        .iter()
        .filter(|droplet| !droplet.has_tag(&naming::tag(id)));
    state.drift.extend(exposed.map(|droplet| {
        format!(
            "Droplet `{}` has lost the tag of its firewall",
            droplet.name
        )
    }));
    let Some(api) = balancer.find(&cloud.api, CACHED).await? else {
        state
            .drift
            .push("the API load balancer is missing".to_owned());
        return Ok(state);
    };
    let cidrs = api.firewall.cidrs();

    if !balancer.is_intact(&api)
        || api.firewall != AccessLists::allowing(&cidrs, &public_addresses(&nodes))
    {
        state
            .drift
            .push("the API load balancer has other settings".to_owned());
    }
    Ok(ClusterState {
        kubernetes_api_allowed_cidrs: cidrs,
        api_load_balancer_id: api.id,
        api_address: api.ip,
        api_target_group_ids: vec![balancer.target_tag()],
        ..state
    })
}
