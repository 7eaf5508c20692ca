//! Clusters: firewall rules, an API load balancer, and the service account of the control plane.

mod firewall;
mod foreign_rules;
mod secrets;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::ResourceKind::{Cluster, Region};
use clouds::gcp::naming;
use clouds::{
    AnchorResource, ApplyContext, ClusterApi, ClusterImport, ClusterSpec, ClusterState,
    OwnershipId, RegionState, Result, TargetHealth, VolumePolicy,
};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;

use self::firewall::Rules;
use crate::anchors::{self, Anchor, AnchorData};
use crate::balancer::{API_PORTS, Balancer, BalancerSpec, check_cidrs, targets};
use crate::client::Gcp;
use crate::compute::{CACHED, FRESH};
use crate::failure::deleted;
use crate::identity::{account, federation};
use crate::labels::LabelChange;
use crate::machines::node::{self, Node};
use crate::region::network;
use crate::{groups, images, machines};

#[async_trait]
impl ClusterApi for Gcp {
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState> {
        let allowed_cidrs = [
            &spec.kubernetes_api_allowed_cidrs[..],
            &spec.talos_api_allowed_cidrs[..],
        ];
        for (attribute, cidrs) in ["kubernetes_api_allowed_cidrs", "talos_api_allowed_cidrs"]
            .into_iter()
            .zip(allowed_cidrs)
        {
            check_cidrs(
                spec.public_api,
                spec.region.cidr.unwrap_or_default(),
                attribute,
                cidrs,
            )?;
        }
        let id = &naming::cluster_id(&spec.scope, &spec.name);
        let configure = |data: &mut AnchorData| {
            data.set_access(
                spec.public_api,
                API_PORTS.map(|port| port.listener),
                allowed_cidrs,
            );
        };
        if cx.anchor.is_none() {
            let mut data = AnchorData::new(self, id, &spec.scope, &spec.name, cx.ownership_id);
            data.network = anchors::require(self, Region, &spec.region.anchor_id)
                .await?
                .data
                .network;
            configure(&mut data);
            anchors::create(self, Cluster, &data, &spec.tags).await?;
        }
        let anchor = anchors::require(self, Cluster, id)
            .await?
            .owned_by(self, cx.ownership_id)?;
        let anchor = &anchor
            .update(self, &|anchor| configure(&mut anchor.data))
            .await?;
        cx.observer.observe(&ClusterState {
            anchor_id: id.clone(),
            tags: anchor.labels.clone(),
            ..ClusterState::default()
        });
        let nodes = &node::of_cluster(self, id, FRESH).await?;
        // First, because IAM takes minutes to show its changes everywhere.
        Box::pin(account::apply(
            self,
            anchor,
            spec.integration.as_ref(),
            !nodes.is_empty(),
        ))
        .await?;
        let labels = LabelChange {
            previous: &anchor.labels,
            desired: &spec.tags,
        };
        let addresses = public_addresses(self, anchor, nodes).await?;
        let api = BalancerSpec {
            allowed_cidrs,
            nodes: &addresses,
            proxy_protocol: false,
            labels,
        };
        let balancer = Balancer::api(self, anchor);
        let rules = Rules {
            cloud: self,
            cluster: anchor,
        };
        tokio::try_join!(
            Box::pin(balancer.apply(&api)),
            Box::pin(rules.apply(&spec.talos_api_allowed_cidrs)),
            Box::pin(rules.set_extras(&spec.firewall_rules)),
            Box::pin(groups::policies::restore(self, anchor)),
            try_join_all(nodes.iter().map(|node| node.retag(self, labels)))
        )?;
        Box::pin(foreign_rules::disable(self, anchor)).await?;
        balancer.delete_counterpart().await?;
        // Another apply may have adopted the cluster in the meantime.
        let anchor = anchor
            .update(self, &|anchor| anchor.labels.clone_from(&spec.tags))
            .await?
            .owned_by(self, cx.ownership_id)?;
        let state = describe(self, &anchor).await?;
        cx.observer.observe(&state);
        Ok(state)
    }

    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>> {
        let Some(anchor) = anchors::cached(self, Cluster, anchor_id).await? else {
            return Ok(None);
        };
        describe(self, &anchor).await.map(Some)
    }

    async fn api_address(&self, anchor: &AnchorResource) -> Result<Option<String>> {
        let Some(anchor) = anchors::cached(self, Cluster, &anchor.id).await? else {
            return Ok(None);
        };
        Balancer::api(self, &anchor).read_address().await
    }

    async fn cluster_drift(
        &self,
        spec: &ClusterSpec,
        cluster: &ClusterState,
    ) -> Result<Vec<String>> {
        let id = &cluster.anchor_id;
        let anchor = &anchors::cached(self, Cluster, id)
            .await?
            .ok_or_else(|| deleted(id))?;
        let nodes = node::of_cluster(self, id, CACHED).await?;
        let machines: Vec<_> = nodes.iter().filter_map(Node::machine).collect();
        let balancer = Balancer::api(self, anchor);
        let mut drift = account::drift(self, anchor).await?;
        drift.extend(foreign_rules::drift(self, anchor).await?);
        drift.extend(groups::policies::drift(self, anchor).await?);
        drift.extend(balancer.target_drift(&machines).await?);
        if balancer.common_labels(spec.tags.clone()).await? != spec.tags {
            drift.push("the API load balancer has other labels".to_owned());
        }
        let labels = LabelChange {
            previous: &spec.tags,
            desired: &spec.tags,
        };
        let relabeled = nodes
            .iter()
            .filter(|node| labels.of(&node.instance.labels).is_some());
        drift.extend(relabeled.map(|node| format!("instance `{}` has other labels", node.id())));
        Ok(drift)
    }

    async fn import_details(
        &self,
        cluster: &ClusterState,
        _: &RegionState,
    ) -> Result<ClusterImport> {
        let root_disks = machines::root_disks(self, &cluster.anchor_id).await?;
        Ok(ClusterImport {
            root_disks,
            serves_ingress: cluster.allows_ingress,
            ..ClusterImport::default()
        })
    }

    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        policy: VolumePolicy,
    ) -> Result<()> {
        let Some(anchor) = &anchors::owned(self, Cluster, anchor_id, ownership_id).await? else {
            return Ok(());
        };
        groups::delete_except(self, anchor, &BTreeSet::new()).await?;
        machines::delete_all(self, anchor_id).await?;
        self.secrets.delete(&secrets::secret_id(anchor_id)).await?;
        if policy == VolumePolicy::Delete {
            volumes::delete(self, anchor_id).await?;
        }
        let balancer = Balancer::api(self, anchor);
        let rules = Rules {
            cloud: self,
            cluster: anchor,
        };
        tokio::try_join!(
            Box::pin(balancer.delete()),
            Box::pin(rules.delete()),
            Box::pin(images::delete_unused(self, anchor)),
            Box::pin(federation::delete(self, anchor)),
            Box::pin(account::delete(self, anchor))
        )?;
        anchor.delete(self).await
    }

    async fn set_targets(&self, target_group_ids: &[String], machine_ids: &[String]) -> Result<()> {
        targets::set(&self.compute, target_group_ids, None, machine_ids).await
    }

    async fn set_own_targets(
        &self,
        target_group_ids: &[String],
        own: &[String],
        targets: &[String],
    ) -> Result<()> {
        targets::set(&self.compute, target_group_ids, Some(own), targets).await
    }

    async fn targets(&self, target_group_ids: &[String]) -> Result<BTreeMap<String, TargetHealth>> {
        targets::registered(&self.compute, target_group_ids).await
    }

    async fn allow_nodes(&self, cluster: &ClusterState, addresses: &[Ipv4Addr]) -> Result<()> {
        Balancer::api(
            self,
            &anchors::require(self, Cluster, &cluster.anchor_id).await?,
        )
        .set_nodes(API_PORTS[0], addresses)
        .await
    }

    async fn allow_ingress(
        &self,
        cluster: &ClusterState,
        _: &RegionState,
        allow: bool,
    ) -> Result<()> {
        Rules {
            cloud: self,
            cluster: &anchors::require(self, Cluster, &cluster.anchor_id).await?,
        }
        .allow_ingress(allow)
        .await
    }
}

/// Returns the addresses from which the nodes reach a public load balancer.
async fn public_addresses(cloud: &Gcp, cluster: &Anchor, nodes: &[Node]) -> Result<Vec<Ipv4Addr>> {
    let nat = network::nat_address(cloud, &cluster.data.network).await?;
    Ok(nodes
        .iter()
        .filter_map(|node| node.machine()?.public_ip)
        .chain(nat)
        .collect())
}

async fn describe(cloud: &Gcp, cluster: &Anchor) -> Result<ClusterState> {
    let id = &cluster.data.id;
    let balancer = Balancer::api(cloud, cluster);
    let rules = Rules { cloud, cluster };
    let all = node::all(cloud, CACHED)
        .await?
        .into_iter()
        .filter(|node| node.cluster_id() == id);
    let (copies, nodes): (Vec<Node>, Vec<Node>) = all.partition(Node::is_copy);
    let mut state = ClusterState {
        anchor_id: id.clone(),
        talos_api_allowed_cidrs: rules.talos_api_cidrs().await?,
        firewall_rules: rules.extras().await?,
        allows_ingress: rules.allows_ingress().await?,
        token_issuer: federation::recorded(cloud, cluster).await?,
        integration: account::recorded(cloud, cluster),
        tags: cluster.labels.clone(),
        drift: rules.drift().await?,
        shared_rules: foreign_rules::shared(cloud, cluster).await?,
        copies: copies
            .iter()
            .filter_map(|copy| Some(copy.machine()?.as_copy()))
            .collect(),
        ..ClusterState::default()
    };
    let cut_off = nodes
        .iter()
        .filter(|node| node.corrected_network_tags().is_some());
    state
        .drift
        .extend(cut_off.map(|node| format!("instance `{}` has other network tags", node.id())));
    let Some(api) =
        Box::pin(balancer.read(&public_addresses(cloud, cluster, &nodes).await?)).await?
    else {
        state
            .drift
            .push("the API load balancer is missing".to_owned());
        return Ok(state);
    };
    let [kubernetes_api_allowed_cidrs, talos_api_cidrs] = api.allowed_cidrs;
    state.drift.extend(api.drift);
    state.drift.extend(
        api.proxy_protocol
            .then(|| "the API load balancer sends the PROXY protocol".to_owned()),
    );
    if talos_api_cidrs != state.talos_api_allowed_cidrs {
        state.drift.push(
            "the nodes and the API load balancer allow different CIDR blocks to reach the Talos \
             API"
            .to_owned(),
        );
    }
    Ok(ClusterState {
        api_load_balancer_id: api.id,
        public_api: Some(cluster.data.public),
        api_address: api.address,
        api_target_group_ids: balancer.target_group_ids(),
        kubernetes_api_allowed_cidrs,
        ..state
    })
}
