//! Clusters: their endpoints, and the list of their machines.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::tags::Tags;
use clouds::{
    AnchorResource, AnchorTag, ApplyContext, ClusterApi, ClusterImport, ClusterSpec, ClusterState,
    Endpoints, InventoryApi, OwnershipId, RegionState, ResourceKind, Result, TargetHealth,
    VolumePolicy,
};
use clouds_macros::async_trait;
use ipnet::Ipv4Net;
use serde::{Deserialize, Serialize};

use crate::anchors::{Anchor, cluster_id};
use crate::region::RegionEntry;
use crate::store::Entry;
use crate::{Metal, unsupported};

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ClusterEntry {
    pub(crate) anchor: Anchor,
    api_address: String,
    talos_api_address: Option<String>,
    node_cidr: Option<Ipv4Net>,
    /// The tags of each machine, by its ID.
    pub(crate) machines: BTreeMap<String, Tags>,
    /// The IDs of former machines. An outdated state would otherwise bring their entries back.
    pub(crate) removed: BTreeSet<String>,
}

impl Entry for ClusterEntry {
    const FOLDER: &str = "clusters";
}

impl ClusterEntry {
    fn new(anchor: Anchor) -> Self {
        Self {
            anchor,
            api_address: String::new(),
            talos_api_address: None,
            node_cidr: None,
            machines: BTreeMap::new(),
            removed: BTreeSet::new(),
        }
    }

    fn state(&self) -> ClusterState {
        let anywhere = vec![Ipv4Net::default()];
        ClusterState {
            anchor_id: self.anchor.resource(ResourceKind::Cluster).id,
            api_address: self.api_address.clone(),
            talos_api_address: self.talos_api_address.clone(),
            node_cidr: self.node_cidr,
            kubernetes_api_allowed_cidrs: anywhere.clone(),
            talos_api_allowed_cidrs: anywhere,
            tags: self.anchor.user_tags(),
            ..ClusterState::default()
        }
    }
}

/// The ID of a cluster starts with that of its region.
fn region_of(anchor_id: &str) -> &str {
    anchor_id
        .rsplit_once('/')
        .map_or(anchor_id, |(region, _)| region)
}

#[async_trait]
impl InventoryApi for Metal {
    async fn is_lost(&self, anchor_id: &str, owner: &OwnershipId) -> Result<bool> {
        if self.store.read::<ClusterEntry>(anchor_id).await?.is_some() {
            return Ok(false);
        }
        let region = self.store.read::<RegionEntry>(region_of(anchor_id)).await?;
        Ok(region.is_none_or(|it| it.deleted_clusters.get(anchor_id) != Some(&owner.0)))
    }

    async fn set_endpoints(&self, anchor_id: &str, endpoints: &Endpoints) -> Result<ClusterState> {
        let set = |entry: &mut ClusterEntry| {
            entry.api_address.clone_from(&endpoints.api_address);
            entry.talos_api_address = Some(endpoints.talos_api_address.clone());
            Ok(entry.state())
        };
        self.store.update(anchor_id, set).await
    }

    async fn restore_cluster(&self, anchor: &AnchorResource) -> Result<()> {
        let owner = anchor
            .ownership_id
            .clone()
            .unwrap_or_else(OwnershipId::random);
        let restore = |entry: &mut Option<ClusterEntry>| {
            entry.get_or_insert_with(|| {
                let mut restored = Anchor::new(&anchor.scope, &anchor.name, &owner);
                restored.set(&AnchorTag::Finished);
                restored.tags.extend(anchor.tags.clone());
                ClusterEntry::new(restored)
            });
            Ok(())
        };
        self.store.change(&anchor.id, restore).await
    }
}

/// The provider has neither a load balancer nor a firewall here. So there are no targets to set, and
/// nobody to allow.
#[async_trait]
impl ClusterApi for Metal {
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState> {
        let apply = |entry: &mut Option<ClusterEntry>| {
            let entry = entry.get_or_insert_with(|| {
                ClusterEntry::new(Anchor::new(&spec.scope, &spec.name, cx.ownership_id))
            });
            entry
                .anchor
                .check_owner(ResourceKind::Cluster, cx.ownership_id)?;
            entry.anchor.set_user_tags(&spec.tags);
            entry.node_cidr = spec.region.cidr;
            Ok(entry.state())
        };
        let state = self
            .store
            .change(&cluster_id(&spec.scope, &spec.name), apply)
            .await?;
        cx.observer.observe(&state);
        self.encrypt_secrets(&state.anchor_id).await?;
        Ok(state)
    }

    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>> {
        let entry = self.store.read::<ClusterEntry>(anchor_id).await?;
        Ok(entry.map(|entry| entry.state()))
    }

    async fn cluster_drift(&self, _: &ClusterSpec, state: &ClusterState) -> Result<Vec<String>> {
        let encrypted = self.newly_encrypted(&state.anchor_id).await?;
        let drift = encrypted.map(|_| "the secrets in the inventory are not encrypted".to_owned());
        Ok(Vec::from_iter(drift))
    }

    async fn import_details(&self, _: &ClusterState, _: &RegionState) -> Result<ClusterImport> {
        Err(clouds::Error::Unsupported {
            feature: "importing a cluster on `metal`".to_owned(),
            message: "adopt it instead, as \
                      https://github.com/inferadb/deploy/blob/main/docs/guides/adoption.md describes"
                .to_owned(),
        })
    }

    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        _: VolumePolicy,
    ) -> Result<()> {
        if let Some(entry) = self.store.read::<ClusterEntry>(anchor_id).await? {
            let anchor = entry.anchor;
            anchor.check_owner(ResourceKind::Cluster, ownership_id)?;
            self.keep_secrets(anchor_id, ownership_id).await?;
        }
        let note = |region: &mut Option<RegionEntry>| {
            if let Some(region) = region {
                let owner = ownership_id.0.clone();
                region.deleted_clusters.insert(anchor_id.to_owned(), owner);
            }
            Ok(())
        };
        self.store.change(region_of(anchor_id), note).await?;
        let delete = |entry: &mut Option<ClusterEntry>| match entry.take() {
            Some(entry) => entry
                .anchor
                .check_owner(ResourceKind::Cluster, ownership_id),
            None => Ok(()),
        };
        self.store.change(anchor_id, delete).await
    }

    async fn set_targets(&self, _: &[String], _: &[String]) -> Result<()> {
        Ok(())
    }

    async fn set_own_targets(&self, _: &[String], _: &[String], _: &[String]) -> Result<()> {
        Err(unsupported("an ingress load balancer"))
    }

    async fn targets(&self, _: &[String]) -> Result<BTreeMap<String, TargetHealth>> {
        Ok(BTreeMap::new())
    }

    async fn allow_nodes(&self, _: &ClusterState, _: &[Ipv4Addr]) -> Result<()> {
        Ok(())
    }

    async fn allow_ingress(&self, _: &ClusterState, _: &RegionState, _: bool) -> Result<()> {
        Err(unsupported("an ingress load balancer"))
    }
}
