//! Anchor resources: the first cloud object of each resource. Their tags record which Terraform
//! state owns the resource.

use std::collections::BTreeMap;
use std::fmt;

use clouds_macros::async_trait;

use crate::error::list;
use crate::{Error, ResourceKind, Result, tags};

/// The environment and InferaDB region that a resource belongs to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Scope {
    /// The provider's `environment`.
    pub environment: String,
    /// Name of the InferaDB region, for example `nyc1`.
    pub region: String,
}

/// Random token that ties an anchor resource to the one Terraform state that may change or delete
/// it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OwnershipId(pub String);

impl OwnershipId {
    /// Returns a new ID: 128 random bits in hex.
    pub fn random() -> Self {
        Self(format!("{:032x}", rand::random::<u128>()))
    }
}

impl fmt::Display for OwnershipId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The first cloud object of a resource, as the cloud reports it now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnchorResource {
    /// Kind of the resource.
    pub kind: ResourceKind,
    /// The cloud's ID of the object, for example `vpc-…`.
    pub id: String,
    /// Environment and region.
    pub scope: Scope,
    /// Name of the resource. A region has the name of its scope.
    pub name: String,
    /// Owner of the resource. `None` only if somebody removed the tag.
    pub ownership_id: Option<OwnershipId>,
    /// Whether the resource was created completely.
    pub finished: bool,
    /// The network that the anchor is, or is in. The cloud reports it, so no tag can change it.
    /// `None` for objects outside of networks, such as buckets.
    pub network_id: Option<String>,
    /// CIDR block, if the anchor is a network.
    pub cidr: Option<ipnet::Ipv4Net>,
    /// All tags of the object.
    pub tags: BTreeMap<String, String>,
}

impl AnchorResource {
    /// Returns whether [`AnchorTag::Protected`] is set.
    pub fn is_protected(&self) -> bool {
        self.tags.get(tags::PROTECTED).map(String::as_str) == Some("true")
    }

    /// Returns whether [`tags::KEPT`] is set.
    pub fn is_kept(&self) -> bool {
        self.kind == ResourceKind::Backup && self.tags.contains_key(tags::KEPT)
    }

    /// Returns whether [`AnchorTag::Restoring`] is set.
    pub fn is_restoring(&self) -> bool {
        self.tags.get(tags::COMPLETION).map(String::as_str) == Some(tags::RESTORING)
    }

    /// Returns whether the anchor has this ownership ID.
    pub fn is_owned_by(&self, ownership_id: &str) -> bool {
        self.ownership_id
            .as_ref()
            .is_some_and(|id| id.0 == ownership_id)
    }

    /// Fails if this release must leave the resource alone.
    ///
    /// # Errors
    ///
    /// [`Error::NewerVersion`] if it does not know the anchor's [`tags::VERSION`].
    pub fn check_version(&self) -> Result<()> {
        let is_known = |version: &str| {
            let number = version.parse::<u32>();
            number.is_ok_and(|number| number <= tags::CURRENT_VERSION)
        };
        match self.tags.get(tags::VERSION) {
            Some(version) if !is_known(version) => Err(Error::NewerVersion {
                object: self.description(),
                version: version.clone(),
            }),
            _ => Ok(()),
        }
    }

    /// Describes the resource for messages.
    pub fn description(&self) -> String {
        format!(
            "{} `{}` (`{}`)",
            tags::kind_name(self.kind),
            self.name,
            self.id
        )
    }

    /// Returns the error for a resource that another state owns.
    pub fn ownership_mismatch(&self) -> Error {
        Error::OwnershipMismatch {
            object: self.description(),
            owner: self
                .ownership_id
                .as_ref()
                .map(|ownership_id| ownership_id.0.clone()),
        }
    }
}

/// A tag to set on an anchor resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AnchorTag {
    /// Transfers the resource to a new owner. What was finished once stays finished.
    Owner(OwnershipId),
    /// Records that the resource was created completely.
    Finished,
    /// Records whether an unfinished cluster has the secrets of a snapshot. [`AnchorTag::Finished`]
    /// ends that.
    Restoring(bool),
    /// Sets or removes the deletion protection.
    Protected(bool),
    /// Sets or removes an entry of [`AnchorResource::tags`], such as one that refers to objects on
    /// another cloud.
    Note {
        /// Starts with [`tags::PREFIX`].
        key: &'static str,
        /// Has no spaces. `None` removes the entry.
        value: Option<String>,
    },
}

/// Finds and tags anchor resources.
#[async_trait]
pub trait AnchorApi: Send + Sync {
    /// Lists the anchor resources of a kind in this cloud region.
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>>;

    /// Returns the anchor resource with this ID, or `None`.
    ///
    /// The anchor ID of a backup store is its bucket name. Looking it up costs one call; listing
    /// costs a call per bucket.
    async fn anchor(&self, kind: ResourceKind, id: &str) -> Result<Option<AnchorResource>> {
        Ok(self
            .anchors(kind)
            .await?
            .into_iter()
            .find(|anchor| anchor.id == id))
    }

    /// Sets a tag of an anchor resource. Returns once reads show it.
    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()>;
}

/// Fails if there are clusters or backup stores in a region that is to be deleted.
pub fn check_no_members(region: &str, members: &[AnchorResource]) -> Result<()> {
    let names: Vec<String> = members
        .iter()
        .map(|member| format!("{} `{}`", tags::kind_name(member.kind), member.name))
        .collect();
    if names.is_empty() {
        return Ok(());
    }
    Err(Error::NotEmpty {
        object: format!("region `{region}`"),
        message: format!("it contains {}, which must be deleted first", list(&names)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_what_is_in_a_region() {
        let member = |kind, name: &str| AnchorResource {
            kind,
            id: name.to_owned(),
            scope: Scope {
                environment: "dev".to_owned(),
                region: "nyc1".to_owned(),
            },
            name: name.to_owned(),
            ownership_id: None,
            finished: true,
            network_id: None,
            cidr: None,
            tags: BTreeMap::new(),
        };
        let members = [
            member(ResourceKind::Cluster, "a"),
            member(ResourceKind::Cluster, "b"),
            member(ResourceKind::Backup, "c"),
        ];
        let message =
            |members: &[AnchorResource]| check_no_members("nyc1", members).unwrap_err().to_string();
        assert!(check_no_members("nyc1", &[]).is_ok());
        insta::assert_snapshot!(message(&members[..1]), @"region `nyc1` is not empty: it contains cluster `a`, which must be deleted first");
        insta::assert_snapshot!(message(&members), @"region `nyc1` is not empty: it contains cluster `a`, cluster `b` and backup `c`, which must be deleted first");
    }
}
