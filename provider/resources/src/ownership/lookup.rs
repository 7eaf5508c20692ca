//! Finds the anchor of a resource.
//!
//! Whoever can list objects can read their tags, including the ownership ID, and put them on
//! another object. So tags only select candidates. What the cloud itself reports decides between
//! them: the ID that the state has recorded, and the network. If two candidates remain, the lookup
//! fails. It also fails if a newer release has raised the version of the anchor that it finds.

use clouds::{AnchorResource, Cloud, Error, ResourceKind, Result, Scope};

use crate::names::resource_type;

/// Finds the cluster of a state. `anchor_id` is `None` if the creation failed before the state had
/// it.
pub(crate) async fn owned_cluster(
    cloud: &dyn Cloud,
    ownership_id: &str,
    anchor_id: Option<&str>,
) -> Result<Option<AnchorResource>> {
    let mut anchors = cloud.anchors(ResourceKind::Cluster).await?;
    anchors.retain(|anchor| {
        anchor.is_owned_by(ownership_id) && anchor_id.is_none_or(|id| anchor.id == id)
    });
    only(anchors)
}

/// Finds the region of a state. `network_id` is `None` if the creation failed before the state had
/// it.
pub(crate) async fn owned_region(
    cloud: &dyn Cloud,
    scope: &Scope,
    ownership_id: &str,
    network_id: Option<&str>,
) -> Result<Option<AnchorResource>> {
    let mut anchors = regions(cloud, scope).await?;
    anchors.retain(|anchor| {
        anchor.is_owned_by(ownership_id)
            && network_id.is_none_or(|id| anchor.network_id.as_deref() == Some(id))
    });
    only(anchors)
}

/// Finds the backup store with this bucket, whoever owns it.
pub(crate) async fn backup(cloud: &dyn Cloud, bucket: &str) -> Result<Option<AnchorResource>> {
    let anchor = cloud.anchor(ResourceKind::Backup, bucket).await?;
    only(anchor.into_iter().collect())
}

/// Finds the anchor of an existing resource without a state.
pub(crate) async fn find(
    cloud: &dyn Cloud,
    kind: ResourceKind,
    scope: &Scope,
    name: &str,
) -> Result<Option<AnchorResource>> {
    let mut anchors = match kind {
        ResourceKind::Region => regions(cloud, scope).await?,
        ResourceKind::Cluster => match region(cloud, scope).await? {
            Some(region) => clusters(cloud, &region).await?,
            None => Vec::new(),
        },
        ResourceKind::Backup => cloud.anchors(kind).await?,
    };
    anchors.retain(|anchor| anchor.scope == *scope && anchor.name == name);
    only(anchors)
}

/// Finds the region of a cluster.
pub(crate) async fn region(cloud: &dyn Cloud, scope: &Scope) -> Result<Option<AnchorResource>> {
    let mut anchors = regions(cloud, scope).await?;
    // Interrupted creations can leave several unfinished regions, of which the next apply keeps
    // one. None of them has a cluster yet, so any will do.
    if anchors.iter().all(|anchor| !anchor.finished) {
        anchors.truncate(1);
    }
    only(anchors)
}

/// Lists the clusters of a region: those with its tags in its network.
pub(crate) async fn clusters(
    cloud: &dyn Cloud,
    region: &AnchorResource,
) -> Result<Vec<AnchorResource>> {
    let mut anchors = cloud.anchors(ResourceKind::Cluster).await?;
    // On some clouds, the anchors of clusters are in no network.
    anchors.retain(|anchor| {
        anchor.scope == region.scope
            && (anchor.network_id.is_none() || anchor.network_id == region.network_id)
    });
    Ok(anchors)
}

async fn regions(cloud: &dyn Cloud, scope: &Scope) -> Result<Vec<AnchorResource>> {
    let mut anchors = cloud.anchors(ResourceKind::Region).await?;
    anchors.retain(|anchor| anchor.scope == *scope);
    Ok(anchors)
}

fn only(mut candidates: Vec<AnchorResource>) -> Result<Option<AnchorResource>> {
    let [first, _, ..] = candidates.as_slice() else {
        candidates
            .iter()
            .try_for_each(AnchorResource::check_version)?;
        return Ok(candidates.pop());
    };
    let describe = |anchor: &AnchorResource| match &anchor.network_id {
        Some(network) if *network != anchor.id => format!("`{}` in network `{network}`", anchor.id),
        _ => format!("`{}`", anchor.id),
    };
    let all: Vec<String> = candidates.iter().map(describe).collect();
    Err(Error::Conflict {
        object: format!("`{}` `{}`", resource_type(first.kind), first.name),
        message: format!(
            "{} have its tags, so the provider uses none of them. The state that manages the \
             resource shows the right network. Find out who created the other objects. Then \
             delete them, or remove their tags that start with `{}`",
            all.join(" and "),
            clouds::TAG_PREFIX
        ),
    })
}
