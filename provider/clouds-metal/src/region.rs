//! Regions: a name, and the CIDR block of the machines.

use std::collections::BTreeMap;

use clouds::metal::REGION;
use clouds::{
    AnchorApi, ApplyContext, NetworkSpec, OwnershipId, RegionApi, RegionSpec, RegionState,
    ResourceKind, Result, Subnet, check_no_members, existing_network_unsupported,
};
use clouds_macros::async_trait;
use ipnet::Ipv4Net;
use serde::{Deserialize, Serialize};

use crate::Metal;
use crate::anchors::{Anchor, region_id};
use crate::store::Entry;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct RegionEntry {
    pub(crate) anchor: Anchor,
    cidr: Ipv4Net,
    /// The last owner of each deleted cluster. After a killed destroy, its state would otherwise
    /// take the entry for lost, and bring it back.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) deleted_clusters: BTreeMap<String, String>,
}

impl Entry for RegionEntry {
    const FOLDER: &str = "regions";
}

impl RegionEntry {
    fn state(&self) -> RegionState {
        let id = region_id(&self.anchor.scope());
        RegionState {
            anchor_id: id.clone(),
            network_id: id.clone(),
            cidr: Some(self.cidr),
            subnets: vec![Subnet {
                id,
                zone: REGION.to_owned(),
                cidr: self.cidr,
            }],
            tags: self.anchor.user_tags(),
            ..RegionState::default()
        }
    }
}

#[async_trait]
impl RegionApi for Metal {
    async fn zones(&self) -> Result<Vec<String>> {
        Ok(vec![REGION.to_owned()])
    }

    /// The networks are the user's, and the provider cannot list them.
    async fn networks(&self) -> Result<Vec<(String, Ipv4Net)>> {
        Ok(Vec::new())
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
        let apply = |entry: &mut Option<RegionEntry>| {
            let entry = entry.get_or_insert_with(|| RegionEntry {
                anchor: Anchor::new(&spec.scope, &spec.scope.region, cx.ownership_id),
                cidr,
                deleted_clusters: BTreeMap::new(),
            });
            entry
                .anchor
                .check_owner(ResourceKind::Region, cx.ownership_id)?;
            entry.anchor.set_user_tags(&spec.tags);
            Ok(entry.state())
        };
        let state = self.store.change(&region_id(&spec.scope), apply).await?;
        cx.observer.observe(&state);
        Ok(state)
    }

    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>> {
        let entry = self.store.read::<RegionEntry>(anchor_id).await?;
        Ok(entry.map(|entry| entry.state()))
    }

    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()> {
        let mut clusters = self.anchors(ResourceKind::Cluster).await?;
        clusters.retain(|cluster| region_id(&cluster.scope) == anchor_id);
        check_no_members(anchor_id, &clusters)?;
        let delete = |entry: &mut Option<RegionEntry>| match entry.take() {
            Some(entry) => entry.anchor.check_owner(ResourceKind::Region, ownership_id),
            None => Ok(()),
        };
        self.store.change(anchor_id, delete).await
    }
}
