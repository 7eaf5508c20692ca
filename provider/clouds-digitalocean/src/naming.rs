//! Names of objects. Most kinds have no tags, so their names contain the ID of the anchor that they
//! belong to.

use clouds::Scope;

/// Returns the name of a region's VPC, which is unique in the team. The parts have no dots.
pub(crate) fn vpc(scope: &Scope, provider_region: &str) -> String {
    format!(
        "inferadb.{}.{}.{provider_region}",
        scope.environment, scope.region
    )
}

/// The inverse of [`vpc`].
pub(crate) fn scope_of(vpc: &str, provider_region: &str) -> Option<Scope> {
    match vpc.split('.').collect::<Vec<_>>()[..] {
        ["inferadb", environment, region, location] if location == provider_region => Some(Scope {
            environment: environment.to_owned(),
            region: region.to_owned(),
        }),
        _ => None,
    }
}

/// Returns a new ID for a cluster. Because it is random, no cluster adopts the Droplets of an
/// earlier one with its name.
pub(crate) fn new_cluster_id(name: &str) -> String {
    format!("{name}-{:012x}", rand::random::<u64>() >> 16)
}

/// Returns the name of the bucket of a region, or of the firewall and the SSH key of a cluster.
pub(crate) fn object(anchor_id: &str) -> String {
    format!("inferadb-{anchor_id}")
}

/// Returns the tag of a cluster's Droplets. All other tags of the anchor start with it.
pub(crate) fn tag(anchor_id: &str) -> String {
    format!("inferadb:{anchor_id}")
}

/// Returns a new name for a Droplet, which is also its name in Kubernetes: a DNS label that differs
/// from that of a replacement.
pub(crate) fn new_droplet(cluster: &str, machine: &str) -> String {
    let name: String = format!("{cluster}-{machine}").chars().take(54).collect();
    format!("{name}-{:08x}", rand::random::<u32>())
}
