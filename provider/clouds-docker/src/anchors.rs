//! Anchor resources on Docker: the network of a region, a volume for a cluster or a backup store.

use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{AnchorResource, AnchorTag, OwnershipId, ResourceKind, Result, Scope};

use super::client::Docker;
use super::inventory::{FRESH, Network, Volume};
use super::labels;
use super::tag_volumes::{self, TaggedObject};

/// Returns the object with these labels as an anchor, or `None` if it is not one.
fn from_labels(
    kind: ResourceKind,
    id: &str,
    name: &str,
    labels: &Tags,
) -> Option<(AnchorResource, TaggedObject)> {
    if labels.get(tags::KIND).map(String::as_str) != Some(tags::kind_name(kind)) {
        return None;
    }
    let scope = Scope {
        environment: labels.get(tags::ENVIRONMENT)?.clone(),
        region: labels.get(tags::REGION)?.clone(),
    };
    let incarnation = labels.get(tags::OWNERSHIP_ID)?.clone();
    let anchor = AnchorResource {
        kind,
        id: id.to_owned(),
        scope: scope.clone(),
        name: labels.get(tags::NAME)?.clone(),
        ownership_id: Some(OwnershipId(incarnation.clone())),
        finished: false,
        network_id: None,
        cidr: None,
        tags: labels.clone(),
    };
    Some((
        anchor,
        TaggedObject {
            id: id.to_owned(),
            name: name.to_owned(),
            incarnation,
            scope,
        },
    ))
}

/// Applies the tag volumes to an anchor.
fn with_current_tags(
    (mut anchor, object): (AnchorResource, TaggedObject),
    volumes: &[Volume],
) -> (AnchorResource, TaggedObject) {
    let current = object.current_tags(volumes);
    if let Some(ownership_id) = current.ownership_id {
        anchor.ownership_id = Some(OwnershipId(ownership_id));
    }
    anchor.tags.extend(current.overrides);
    anchor.finished = current.finished;
    if current.restoring && !current.finished {
        anchor
            .tags
            .insert(tags::COMPLETION.to_owned(), tags::RESTORING.to_owned());
    }
    if current.protected {
        anchor
            .tags
            .insert(tags::PROTECTED.to_owned(), "true".to_owned());
    }
    if let Some(user_tags) = current.tags {
        let previous: Vec<String> = labels::user_tags(&anchor.tags).into_keys().collect();
        anchor.tags.retain(|key, _| !previous.contains(key));
        anchor.tags.extend(user_tags);
    }
    if let Some(ownership_id) = &anchor.ownership_id {
        anchor
            .tags
            .insert(tags::OWNERSHIP_ID.to_owned(), ownership_id.0.clone());
    }
    (anchor, object)
}

fn from_network(network: &Network) -> Option<(AnchorResource, TaggedObject)> {
    let (mut anchor, object) = from_labels(
        ResourceKind::Region,
        &network.id,
        &network.name,
        &network.labels,
    )?;
    anchor.network_id = Some(network.id.clone());
    anchor.cidr = network.cidrs.first().copied();
    Some((anchor, object))
}

/// The ID of a cluster's anchor is the name of the volume, that of a backup store is the name of
/// the bucket.
fn from_volume(kind: ResourceKind, volume: &Volume) -> Option<(AnchorResource, TaggedObject)> {
    let id = match kind {
        ResourceKind::Backup => volume.labels.get(labels::BUCKET)?,
        _ => &volume.name,
    };
    from_labels(kind, id, &volume.name, &volume.labels)
}

async fn all(
    docker: &Docker,
    kind: ResourceKind,
    max_age: Duration,
) -> Result<Vec<(AnchorResource, TaggedObject)>> {
    let volumes = docker.volumes(max_age).await?;
    let objects: Vec<(AnchorResource, TaggedObject)> = match kind {
        ResourceKind::Region => docker
            .networks(max_age)
            .await?
            .iter()
            .filter_map(from_network)
            .collect(),
        ResourceKind::Cluster | ResourceKind::Backup => volumes
            .iter()
            .filter_map(|volume| from_volume(kind, volume))
            .collect(),
    };
    let mut anchors: Vec<(AnchorResource, TaggedObject)> = objects
        .into_iter()
        .map(|anchor| with_current_tags(anchor, &volumes))
        .collect();
    // Finished anchors come first, then the oldest.
    let created = |anchor: &AnchorResource| {
        (
            anchor.tags.get(tags::CREATED).cloned().unwrap_or_default(),
            anchor.id.clone(),
        )
    };
    anchors.sort_by(|(a, _), (b, _)| {
        b.finished
            .cmp(&a.finished)
            .then_with(|| created(a).cmp(&created(b)))
    });
    Ok(anchors)
}

/// Lists the anchors of a kind.
pub(crate) async fn list(
    docker: &Docker,
    kind: ResourceKind,
    max_age: Duration,
) -> Result<Vec<AnchorResource>> {
    Ok(all(docker, kind, max_age)
        .await?
        .into_iter()
        .map(|(anchor, _)| anchor)
        .collect())
}

/// Returns the anchor with this ID.
pub(crate) async fn find(
    docker: &Docker,
    kind: ResourceKind,
    id: &str,
    max_age: Duration,
) -> Result<Option<(AnchorResource, TaggedObject)>> {
    Ok(all(docker, kind, max_age)
        .await?
        .into_iter()
        .find(|(anchor, _)| anchor.id == id))
}

/// Returns the current anchor if this ownership ID owns it.
pub(crate) async fn owned(
    docker: &Docker,
    kind: ResourceKind,
    id: &str,
    ownership_id: &OwnershipId,
) -> Result<Option<(AnchorResource, TaggedObject)>> {
    match find(docker, kind, id, FRESH).await? {
        Some(anchor) if anchor.0.ownership_id.as_ref() == Some(ownership_id) => Ok(Some(anchor)),
        Some((anchor, _)) => Err(anchor.ownership_mismatch()),
        None => Ok(None),
    }
}

/// Makes this ownership ID the owner of an unfinished resource.
pub(crate) async fn adopt(
    docker: &Docker,
    kind: ResourceKind,
    id: &str,
    ownership_id: &OwnershipId,
) -> Result<Option<(AnchorResource, TaggedObject)>> {
    let Some((anchor, object)) = find(docker, kind, id, FRESH).await? else {
        return Ok(None);
    };
    if anchor.ownership_id.as_ref() == Some(ownership_id) {
        return Ok(Some((anchor, object)));
    }
    if anchor.finished {
        return Err(anchor.ownership_mismatch());
    }
    tag_volumes::set_tag(
        docker,
        &anchor,
        &object,
        &AnchorTag::Owner(ownership_id.clone()),
    )
    .await?;
    owned(docker, kind, id, ownership_id).await
}

/// Sets a tag of an anchor.
pub(crate) async fn set_tag(
    docker: &Docker,
    anchor: &AnchorResource,
    tag: &AnchorTag,
) -> Result<()> {
    match find(docker, anchor.kind, &anchor.id, FRESH).await? {
        Some((current, object)) => tag_volumes::set_tag(docker, &current, &object, tag).await,
        None => Err(clouds::Error::NotFound {
            object: format!("{} `{}`", tags::kind_name(anchor.kind), anchor.name),
            message: format!("`{}` was deleted", anchor.id),
        }),
    }
}

/// Deletes the tag volumes of deleted objects.
pub(crate) async fn delete_orphans(docker: &Docker, scope: &Scope) -> Result<()> {
    let volumes = docker.volumes(FRESH).await?;
    let networks = docker.networks(FRESH).await?;
    let containers = docker.containers(FRESH).await?;
    let mut existing_ids: Vec<String> = networks.iter().map(|network| network.id.clone()).collect();
    existing_ids.extend(containers.iter().map(|container| container.id.clone()));
    let anchors = volumes
        .iter()
        .filter(|volume| volume.labels.contains_key(tags::KIND));
    for volume in anchors {
        existing_ids.push(volume.name.clone());
        existing_ids.extend(volume.labels.get(labels::BUCKET).cloned());
    }
    tag_volumes::delete_orphans(docker, &volumes, scope, &existing_ids).await
}

/// Updates the user's tags of an anchor.
pub(crate) async fn update_tags(
    docker: &Docker,
    anchor: &AnchorResource,
    object: &TaggedObject,
    user: &Tags,
) -> Result<()> {
    if labels::user_tags(&anchor.tags) == *user {
        Ok(())
    } else {
        tag_volumes::set_user_tags(docker, object, user).await
    }
}
