//! Finds and tags the anchors in the entries of regions and clusters.

use clouds::{AnchorApi, AnchorResource, AnchorTag, ResourceKind, Result};
use clouds_macros::async_trait;

use crate::anchors::Anchor;
use crate::cluster::ClusterEntry;
use crate::region::RegionEntry;
use crate::{Metal, unsupported};

#[async_trait]
impl AnchorApi for Metal {
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>> {
        Ok(match kind {
            // Without their CIDR blocks, which may overlap: the regions are not connected.
            ResourceKind::Region => {
                let regions = self.store.all::<RegionEntry>().await?;
                regions.iter().map(|it| it.anchor.resource(kind)).collect()
            }
            ResourceKind::Cluster => {
                let clusters = self.store.all::<ClusterEntry>().await?;
                clusters.iter().map(|it| it.anchor.resource(kind)).collect()
            }
            ResourceKind::Backup => Vec::new(),
        })
    }

    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
        let set = |anchor: &mut Anchor| {
            anchor.set(tag);
            Ok(())
        };
        match anchor.kind {
            ResourceKind::Region => {
                self.store
                    .update(&anchor.id, |it: &mut RegionEntry| set(&mut it.anchor))
                    .await
            }
            ResourceKind::Cluster => {
                self.store
                    .update(&anchor.id, |it: &mut ClusterEntry| set(&mut it.anchor))
                    .await
            }
            ResourceKind::Backup => Err(unsupported("a backup store")),
        }
    }
}
