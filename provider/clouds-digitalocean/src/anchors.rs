//! Anchor resources: the VPC of a region, whose description has its owner, and the JSON file of a
//! cluster. Those of backup stores are in `backup_anchors`.

use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{
    AnchorApi, AnchorResource, AnchorTag, Bytes, Error, OwnershipId, ResourceKind, Result, Scope,
};
use clouds_macros::async_trait;
use http::Method;
use serde_json::json;

use crate::api::types::Vpc;
use crate::api::{CACHED, FRESH};
use crate::backup_anchors::BackupAnchor;
use crate::client::DigitalOcean;
use crate::naming;
use crate::private_buckets::AnchorData;

const MAX_DESCRIPTION: usize = 255;

#[derive(Clone)]
pub(crate) struct Anchor {
    kind: ResourceKind,
    pub(crate) scope: Scope,
    /// The VPC of the region.
    pub(crate) vpc: Vpc,
    pub(crate) data: AnchorData,
}

impl Anchor {
    fn of_region(vpc: &Vpc) -> Option<Self> {
        let scope = naming::scope_of(&vpc.name, &vpc.region)?;
        let fields = vpc
            .description
            .split(' ')
            .filter(|word| word.starts_with(tags::PREFIX))
            .filter_map(|word| word.split_once('='));
        let mut fields: Tags = fields
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect();
        let data = AnchorData {
            id: vpc.id.clone(),
            name: scope.region.clone(),
            ownership_id: fields.remove(tags::OWNERSHIP_ID),
            // A VPC whose description somebody has replaced can be imported, but is never adopted.
            completion: fields
                .remove(tags::COMPLETION)
                .unwrap_or_else(|| tags::FINISHED.to_owned()),
            protected: false,
            tags: Tags::new(),
            notes: fields,
            integration: None,
            place: None,
            original: Bytes::new(),
        };
        Some(Self {
            kind: ResourceKind::Region,
            scope,
            vpc: vpc.clone(),
            data,
        })
    }

    pub(crate) fn resource(&self) -> AnchorResource {
        AnchorResource {
            network_id: Some(self.vpc.id.clone()),
            cidr: (self.kind == ResourceKind::Region).then_some(self.vpc.ip_range),
            ..self.data.resource(self.kind, &self.scope)
        }
    }

    pub(crate) fn owned_by(self, owner: &OwnershipId) -> Result<Self> {
        if self.data.ownership_id.as_ref() == Some(&owner.0) {
            Ok(self)
        } else {
            Err(self.resource().ownership_mismatch())
        }
    }
}

/// Returns the description of a region's VPC.
pub(crate) fn description(ownership_id: &str, completion: &str) -> String {
    format!(
        "Managed by Terraform. Do not edit: {}={ownership_id} {}={completion}",
        tags::OWNERSHIP_ID,
        tags::COMPLETION
    )
}

pub(crate) async fn list(
    cloud: &DigitalOcean,
    kind: ResourceKind,
    max_age: Duration,
) -> Result<Vec<Anchor>> {
    // Clusters need only the ID of their VPC. That never changes, so a cached
    // list is enough.
    let age = if kind == ResourceKind::Region {
        max_age
    } else {
        CACHED.max(max_age)
    };
    let vpcs = cloud
        .api
        .filter(age, |vpc: &Vpc| vpc.region == cloud.region())
        .await?;
    let regions: Vec<Anchor> = vpcs.iter().filter_map(Anchor::of_region).collect();
    if kind == ResourceKind::Region {
        return Ok(regions);
    }
    let mut anchors = Vec::new();
    for region in regions {
        let found = cloud
            .private_buckets
            .list(&region.vpc.id, kind, max_age)
            .await?;
        anchors.extend(found.iter().map(|data| Anchor {
            kind,
            data: data.clone(),
            ..region.clone()
        }));
    }
    Ok(anchors)
}

pub(crate) async fn find(
    cloud: &DigitalOcean,
    kind: ResourceKind,
    id: &str,
    max_age: Duration,
) -> Result<Option<Anchor>> {
    Ok(list(cloud, kind, max_age)
        .await?
        .into_iter()
        .find(|anchor| anchor.data.id == id))
}

pub(crate) async fn named(
    cloud: &DigitalOcean,
    kind: ResourceKind,
    scope: &Scope,
    name: &str,
) -> Result<Option<Anchor>> {
    Ok(list(cloud, kind, FRESH)
        .await?
        .into_iter()
        .find(|anchor| anchor.scope == *scope && anchor.data.name == name))
}

/// Returns the current anchor. Fails if it has another owner.
pub(crate) async fn owned(
    cloud: &DigitalOcean,
    kind: ResourceKind,
    id: &str,
    owner: &OwnershipId,
) -> Result<Option<Anchor>> {
    find(cloud, kind, id, FRESH)
        .await?
        .map(|anchor| anchor.owned_by(owner))
        .transpose()
}

/// Like [`owned`], but also fails if the anchor is missing.
pub(crate) async fn require(
    cloud: &DigitalOcean,
    kind: ResourceKind,
    id: &str,
    owner: &OwnershipId,
) -> Result<Anchor> {
    owned(cloud, kind, id, owner)
        .await?
        .ok_or_else(|| deleted(tags::kind_name(kind), id))
}

/// Returns the error for an object that existed earlier in this run.
pub(crate) fn deleted(kind: &str, id: &str) -> Error {
    Error::NotFound {
        object: format!("{kind} `{id}`"),
        message: "it was deleted during this run. Plan again".to_owned(),
    }
}

/// Changes an anchor that was just read.
pub(crate) async fn update(
    cloud: &DigitalOcean,
    mut anchor: Anchor,
    change: impl FnOnce(&mut AnchorData),
) -> Result<Anchor> {
    let before = anchor.data.clone();
    change(&mut anchor.data);
    if anchor.data == before {
        return Ok(anchor);
    }
    if anchor.kind == ResourceKind::Region {
        let description = description(
            anchor.data.ownership_id.as_deref().unwrap_or_default(),
            &anchor.data.completion,
        );
        let description = anchor
            .data
            .notes
            .iter()
            .fold(description, |text, (key, value)| {
                format!("{text} {key}={value}")
            });
        if description.len() > MAX_DESCRIPTION {
            let message =
                format!("it has room for {MAX_DESCRIPTION} characters. Use fewer DNS zones");
            return Err(Error::Unsupported {
                feature: format!("`{description}` as the description of a VPC"),
                message,
            });
        }
        cloud
            .api
            .update(
                Method::PATCH,
                &anchor.vpc,
                &json!({ "description": description }),
            )
            .await?;
        cloud
            .api
            .wait(&anchor.vpc, "updated", |vpc| {
                vpc.description != anchor.vpc.description
            })
            .await?;
    } else {
        cloud
            .private_buckets
            .write(&anchor.vpc.id, anchor.kind, &anchor.data)
            .await?;
    }
    Ok(anchor)
}

#[async_trait]
impl AnchorApi for DigitalOcean {
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>> {
        if kind == ResourceKind::Backup {
            let anchors = BackupAnchor::list(self, CACHED).await?;
            return Ok(anchors.iter().map(BackupAnchor::resource).collect());
        }
        Ok(list(self, kind, CACHED)
            .await?
            .iter()
            .map(Anchor::resource)
            .collect())
    }

    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
        let is_gone = || deleted(tags::kind_name(anchor.kind), &anchor.id);
        let change = |data: &mut AnchorData| data.set(tag);
        if anchor.kind == ResourceKind::Backup {
            let current = BackupAnchor::find(self, &anchor.id, FRESH).await?;
            let current = current.ok_or_else(is_gone)?;
            return current.update(self, change).await.map(drop);
        }
        let current = find(self, anchor.kind, &anchor.id, FRESH).await?;
        update(self, current.ok_or_else(is_gone)?, change)
            .await
            .map(drop)
    }
}
