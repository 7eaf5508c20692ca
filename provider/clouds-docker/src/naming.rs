//! Names of Docker objects. Names of containers and volumes are unique, which prevents duplicates.
//!
//! Environments, regions, clusters and pools are DNS labels without dots and underscores. Dots
//! separate them and an underscore starts a suffix, so no two objects get the same name.

use clouds::Scope;
use sha2::{Digest, Sha256};

/// Maximum length of a DNS label.
const MAX_HOST_NAME: usize = 63;

/// Suffix of the name of a container that is being replaced.
const REPLACED_SUFFIX: &str = "_aside";

/// Returns the name of a region's network.
pub(crate) fn region(scope: &Scope) -> String {
    format!("inferadb.{}.{}", scope.environment, scope.region)
}

/// Returns the name of a region's ingress load balancer and of its volume.
pub(crate) fn ingress(scope: &Scope) -> String {
    format!("{}_ingress", region(scope))
}

/// Returns the name of the volume that exists while somebody changes the targets of a load
/// balancer.
pub(crate) fn lock(load_balancer: &str) -> String {
    format!("{load_balancer}_lock")
}

/// Returns the name of a cluster's anchor: the volume with the configuration of the API load
/// balancer.
pub(crate) fn cluster(scope: &Scope, cluster: &str) -> String {
    format!("{}.{cluster}", region(scope))
}

/// Returns the name of a cluster's API load balancer.
pub(crate) fn api(anchor: &str) -> String {
    format!("{anchor}_api")
}

/// Returns the name of a machine's container.
pub(crate) fn machine(scope: &Scope, cluster: &str, machine: &str) -> String {
    format!("{}.{machine}", self::cluster(scope, cluster))
}

/// Returns the name of a machine's previous container while it is being replaced.
pub(crate) fn replaced(container: &str) -> String {
    format!("{container}{REPLACED_SUFFIX}")
}

/// Returns the name of a machine's current container, given that of the current or previous one.
pub(crate) fn without_replaced_suffix(container: &str) -> &str {
    container.trim_suffix(REPLACED_SUFFIX)
}

/// Returns the name of the volume for a path in a machine's container.
pub(crate) fn volume(container: &str, path: &str) -> String {
    format!("{container}_{}", path.trim_matches('/').replace('/', "-"))
}

/// Returns the name of a backup store's container and volume, which is the anchor. Bucket names
/// have dots but no underscores.
pub(crate) fn backup(bucket: &str) -> String {
    format!("inferadb_backup.{bucket}")
}

/// Returns the name of a tag volume.
pub(crate) fn tag_volume(object: &str, tag_type: &str, id: &str) -> String {
    format!("{object}_{tag_type}_{id}")
}

/// Returns the host name of a machine, which is also its name in Kubernetes.
pub(crate) fn host(cluster: &str, machine: &str) -> String {
    let name = format!("{cluster}-{machine}");
    if name.len() <= MAX_HOST_NAME {
        return name;
    }
    let hash = digest(&name, 8);
    format!(
        "{}-{hash}",
        name[..MAX_HOST_NAME - 1 - hash.len()].trim_end_matches('-')
    )
}

/// Returns hex digits of a hash.
pub(crate) fn digest(text: &str, digits: usize) -> String {
    let halves = Sha256::digest(text.as_bytes())
        .into_iter()
        .flat_map(|byte| [byte >> 4, byte & 15]);
    halves
        .filter_map(|half| char::from_digit(half.into(), 16))
        .take(digits)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn scope(environment: &str, region: &str) -> Scope {
        Scope {
            environment: environment.to_owned(),
            region: region.to_owned(),
        }
    }

    #[test]
    fn names_are_unique() {
        let scopes = [scope("a-b", "c"), scope("a", "b-c")];
        let mut names = BTreeSet::new();
        let mut count = 0;
        for scope in &scopes {
            for name in [
                region(scope),
                ingress(scope),
                cluster(scope, "ingress"),
                api(&cluster(scope, "ingress")),
            ] {
                count += 1;
                names.insert(name);
            }
        }
        names.insert(machine(&scopes[0], "ingress", "api-0"));
        assert_eq!(names.len(), count + 1, "{names:?}");
    }

    #[test]
    fn names_are_valid() {
        let machine = machine(&scope("dev", "local"), "prod", "control-plane-0");
        assert_eq!(machine, "inferadb.dev.local.prod.control-plane-0");
        assert_eq!(
            volume(&machine, "/usr/libexec/kubernetes"),
            "inferadb.dev.local.prod.control-plane-0_usr-libexec-kubernetes"
        );
    }

    #[test]
    fn host_names_are_dns_labels() {
        assert_eq!(host("prod", "general-0"), "prod-general-0");
        let long = host(&"c".repeat(32), &format!("{}-12", "p".repeat(32)));
        assert_eq!(long.len(), 63);
        assert_ne!(
            long,
            host(&"c".repeat(32), &format!("{}-13", "p".repeat(32)))
        );
    }
}
