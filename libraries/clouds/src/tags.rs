//! Tags by which objects are found again, the same on every cloud.

use std::collections::BTreeMap;

use crate::ResourceKind;

/// Tags by key.
pub type Tags = BTreeMap<String, String>;

/// Prefix of every tag key that the provider sets.
pub const PREFIX: &str = "inferadb.com/";
/// The provider's `environment`.
pub const ENVIRONMENT: &str = "inferadb.com/environment";
/// Name of the InferaDB region.
pub const REGION: &str = "inferadb.com/region";
/// Kind of the resource. On anchors.
pub const KIND: &str = "inferadb.com/kind";
/// Name of the resource. On anchors.
pub const NAME: &str = "inferadb.com/name";
/// Ownership ID. On anchors.
pub const OWNERSHIP_ID: &str = "inferadb.com/claim";
/// Whether the resource was created completely: [`FINISHED`], [`UNFINISHED`] or [`RESTORING`]. On
/// anchors.
pub const COMPLETION: &str = "inferadb.com/state";
/// Whether the resource must not be deleted. On anchors.
pub const PROTECTED: &str = "inferadb.com/deletion-protection";
/// Marks a backup store that a destroy has kept, and that no state manages. On anchors.
pub const KEPT: &str = "inferadb.com/kept";
/// Marks a cluster whose secrets are in the cloud's secret store. Whenever they are, the tag exists.
/// On anchors.
pub const SECRET_STORE: &str = "inferadb.com/secret-store";
/// Creation time in milliseconds since 1970, to prefer the older of two. On anchors.
pub const CREATED: &str = "inferadb.com/created";
/// Version of all that the provider stores for a resource: its anchor, its files, and the tags of its
/// objects. On anchors. An anchor without the tag has version 1.
///
/// A release that changes what any of these mean raises [`CURRENT_VERSION`], and tags the anchor
/// before it writes the new form. Older releases then leave the resource alone. While the version is
/// 1, anchors with little room go without the tag: those on AWS, and the VPCs on DigitalOcean.
pub const VERSION: &str = "inferadb.com/version";
/// Value of [`VERSION`] that this release writes.
pub const CURRENT_VERSION: u32 = 1;
/// Name of the cluster. On all of its objects.
pub const CLUSTER: &str = "inferadb.com/cluster";
/// Role in the cluster. On machines.
pub const ROLE: &str = "inferadb.com/role";
/// Name of the worker pool. On machines.
pub const POOL: &str = "inferadb.com/pool";
/// Index in the control plane or the pool. On machines.
pub const INDEX: &str = "inferadb.com/index";
/// Fingerprint of the secrets and other values that cannot change after the machine has booted. On
/// machines.
pub const BUNDLE: &str = "inferadb.com/bundle";
/// ID of the machine that this one replaces, or on AWS its client token if EC2 no longer returns
/// the ID. On machines.
pub const REPLACES: &str = "inferadb.com/replaces";
/// Address of a machine that the user lists. On machines.
pub const ADDRESS: &str = "inferadb.com/address";
/// Name of the group that has launched a machine.
pub const GROUP: &str = "inferadb.com/group";
/// Revision of a group's machine. On a group or its template, the revision of new machines.
pub const REVISION: &str = "inferadb.com/revision";
/// Marks a machine that the provider has taken out of its group, or is about to. The value is
/// the machine's own ID, because a copy of the machine has the same tags.
pub const DETACHED: &str = "inferadb.com/detached";
/// All zones of a group's pool, separated by spaces.
pub const POOL_ZONES: &str = "inferadb.com/zones";
/// The image of machines, where the cloud does not report it.
pub const IMAGE: &str = "inferadb.com/image";
/// Value of [`COMPLETION`] once the resource was created completely.
pub const FINISHED: &str = "finished";
/// Value of [`COMPLETION`] until then.
pub const UNFINISHED: &str = "unfinished";
/// Value of [`COMPLETION`] for an unfinished cluster that has the secrets of a snapshot.
pub const RESTORING: &str = "restoring";

/// Returns the value of [`KIND`].
pub const fn kind_name(kind: ResourceKind) -> &'static str {
    match kind {
        ResourceKind::Region => "region",
        ResourceKind::Cluster => "cluster",
        ResourceKind::Backup => "backup",
    }
}

/// Returns the tag [`VERSION`] of a new anchor.
pub fn current_version() -> (String, String) {
    (VERSION.to_owned(), CURRENT_VERSION.to_string())
}

/// Returns the tags that start with [`PREFIX`].
pub fn of_provider(tags: &Tags) -> Tags {
    let mut own = tags.clone();
    own.retain(|key, _| key.starts_with(PREFIX));
    own
}
