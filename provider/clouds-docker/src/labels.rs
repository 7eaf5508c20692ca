//! Labels of containers, volumes and networks. Docker cannot change them later; tags that change
//! are in [`super::tag_volumes`].

use clouds::docker::TOOL_PREFIXES;
use clouds::tags::{self, Tags};
use clouds::{OwnershipId, ResourceKind, Scope};

/// Type of a tag volume: `claim`, `finished`, `restoring`, `protected`, `tags` or `tag`.
pub(crate) const TAG_TYPE: &str = "inferadb.com/mark";
/// ID of the tagged object. On tag volumes.
pub(crate) const OBJECT: &str = "inferadb.com/marked";
/// [`TaggedObject::incarnation`](super::tag_volumes::TaggedObject::incarnation) of the tagged
/// object. On tag volumes.
pub(crate) const INCARNATION: &str = "inferadb.com/incarnation";
/// Version of a tag. The highest one applies. On tag volumes.
pub(crate) const VERSION: &str = "inferadb.com/number";
/// Key of a tag. On tag volumes.
pub(crate) const KEY: &str = "inferadb.com/key";
/// Value of a tag. On tag volumes.
pub(crate) const VALUE: &str = "inferadb.com/value";
/// IP address in the region's network. On containers.
pub(crate) const ADDRESS: &str = "inferadb.com/address";
/// Published ports as comma-separated `PORT=HOST_PORT`. On containers.
pub(crate) const PUBLISHED: &str = "inferadb.com/published";
/// Purpose of a load balancer: `api` or `ingress`.
pub(crate) const LOAD_BALANCER: &str = "inferadb.com/load-balancer";
/// Digest of the settings that an image cache was created with. On image caches.
pub(crate) const IMAGE_CACHE: &str = "inferadb.com/image-cache";
/// Name of the container of the machine that a volume belongs to.
pub(crate) const MACHINE: &str = "inferadb.com/machine";
/// Random ID of the call that holds a lock. On the volume of the lock.
pub(crate) const HOLDER: &str = "inferadb.com/holder";
/// Machine type. On machines.
pub(crate) const MACHINE_TYPE: &str = "inferadb.com/machine-type";
/// Name of the bucket. On backup stores.
pub(crate) const BUCKET: &str = "inferadb.com/bucket";

/// Returns the labels of every object in a region. The provider's labels override the user's.
pub(crate) fn common(scope: &Scope, user: &Tags) -> Tags {
    let mut labels = user.clone();
    labels.insert(tags::ENVIRONMENT.to_owned(), scope.environment.clone());
    labels.insert(tags::REGION.to_owned(), scope.region.clone());
    labels
}

/// Returns the labels of every object in a cluster.
pub(crate) fn of_cluster(scope: &Scope, cluster: &str, user: &Tags) -> Tags {
    let mut labels = common(scope, user);
    labels.insert(tags::CLUSTER.to_owned(), cluster.to_owned());
    labels
}

/// Adds the labels of an anchor.
pub(crate) fn of_anchor(
    mut labels: Tags,
    kind: ResourceKind,
    name: &str,
    ownership_id: &OwnershipId,
) -> Tags {
    let now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap_or_default();
    labels.insert(tags::KIND.to_owned(), tags::kind_name(kind).to_owned());
    labels.insert(tags::NAME.to_owned(), name.to_owned());
    labels.insert(tags::OWNERSHIP_ID.to_owned(), ownership_id.0.clone());
    labels.insert(tags::CREATED.to_owned(), format!("{:013}", now.as_millis()));
    labels.extend([tags::current_version()]);
    labels
}

/// Returns the user's tags: all labels except those of the provider and of Docker's tools.
pub(crate) fn user_tags(labels: &Tags) -> Tags {
    let is_user_tag = |key: &str| {
        !key.starts_with(tags::PREFIX)
            && !TOOL_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
    };
    labels
        .iter()
        .filter(|(key, _)| is_user_tag(key))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// Returns whether the labels name this region.
pub(crate) fn belongs(labels: &Tags, scope: &Scope) -> bool {
    let is = |key: &str, value: &str| labels.get(key).map(String::as_str) == Some(value);
    is(tags::ENVIRONMENT, &scope.environment) && is(tags::REGION, &scope.region)
}

/// Returns whether the labels name this cluster.
pub(crate) fn belongs_to_cluster(labels: &Tags, scope: &Scope, cluster: &str) -> bool {
    belongs(labels, scope) && labels.get(tags::CLUSTER).map(String::as_str) == Some(cluster)
}
