//! What the entries of regions and clusters have in common.

use clouds::tags::{self, Tags};
use clouds::{AnchorResource, AnchorTag, OwnershipId, ResourceKind, Result, Scope};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Anchor {
    environment: String,
    region: String,
    name: String,
    /// The tags of the provider, and those of the user.
    pub(crate) tags: Tags,
}

pub(crate) fn region_id(scope: &Scope) -> String {
    format!("{}/{}", scope.environment, scope.region)
}

pub(crate) fn cluster_id(scope: &Scope, name: &str) -> String {
    format!("{}/{name}", region_id(scope))
}

impl Anchor {
    pub(crate) fn new(scope: &Scope, name: &str, owner: &OwnershipId) -> Self {
        let mut anchor = Self {
            environment: scope.environment.clone(),
            region: scope.region.clone(),
            name: name.to_owned(),
            tags: Tags::from([
                (tags::COMPLETION.to_owned(), tags::UNFINISHED.to_owned()),
                tags::current_version(),
            ]),
        };
        anchor.set(&AnchorTag::Owner(owner.clone()));
        anchor
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope {
            environment: self.environment.clone(),
            region: self.region.clone(),
        }
    }

    fn is_finished(&self) -> bool {
        self.tags
            .get(tags::COMPLETION)
            .is_some_and(|it| it == tags::FINISHED)
    }

    pub(crate) fn resource(&self, kind: ResourceKind) -> AnchorResource {
        let scope = self.scope();
        AnchorResource {
            kind,
            id: match kind {
                ResourceKind::Region => region_id(&scope),
                ResourceKind::Cluster | ResourceKind::Backup => cluster_id(&scope, &self.name),
            },
            name: self.name.clone(),
            ownership_id: self.tags.get(tags::OWNERSHIP_ID).cloned().map(OwnershipId),
            finished: self.is_finished(),
            network_id: Some(region_id(&scope)),
            cidr: None,
            tags: self.tags.clone(),
            scope,
        }
    }

    pub(crate) fn check_owner(&self, kind: ResourceKind, owner: &OwnershipId) -> Result<()> {
        let anchor = self.resource(kind);
        if anchor.is_owned_by(&owner.0) {
            Ok(())
        } else {
            Err(anchor.ownership_mismatch())
        }
    }

    pub(crate) fn user_tags(&self) -> Tags {
        let mut tags = self.tags.clone();
        tags.retain(|key, _| !key.starts_with(tags::PREFIX));
        tags
    }

    pub(crate) fn set_user_tags(&mut self, user_tags: &Tags) {
        self.tags = tags::of_provider(&self.tags);
        self.tags.extend(user_tags.clone());
    }

    pub(crate) fn set(&mut self, tag: &AnchorTag) {
        let (key, value) = match tag {
            AnchorTag::Owner(owner) => (tags::OWNERSHIP_ID, Some(owner.0.as_str())),
            AnchorTag::Finished => (tags::COMPLETION, Some(tags::FINISHED)),
            AnchorTag::Restoring(_) if self.is_finished() => return,
            AnchorTag::Restoring(true) => (tags::COMPLETION, Some(tags::RESTORING)),
            AnchorTag::Restoring(false) => (tags::COMPLETION, Some(tags::UNFINISHED)),
            AnchorTag::Protected(is_set) => (tags::PROTECTED, is_set.then_some("true")),
            AnchorTag::Note { key, value } => (*key, value.as_deref()),
        };
        match value {
            Some(value) => self.tags.insert(key.to_owned(), value.to_owned()),
            None => self.tags.remove(key),
        };
    }
}
