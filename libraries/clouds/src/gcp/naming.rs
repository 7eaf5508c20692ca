//! Names that the plan already knows.

use sha2::{Digest, Sha256};

use crate::anchor::Scope;

/// Label with the ID of the cluster on the disks of its volumes.
pub const CLUSTER_LABEL: &str = "kubernetes-cluster";

/// Returns the first eight hex digits of the SHA-256.
pub fn hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..4])
}

/// Returns the name if it has at most `max` characters. Otherwise, its end is replaced with its
/// [`hash`].
pub fn shorten(name: &str, max: usize) -> String {
    if name.len() <= max {
        name.to_owned()
    } else {
        format!("{name:.*}-{}", max.saturating_sub(9), hash(name))
    }
}

/// Names must start with a letter, and those of workload identity pools not with `gcp-`.
fn prefix(scope: &Scope) -> String {
    let name = format!("{}-{}", scope.environment, scope.region);
    if name.starts_with(char::is_numeric) || name.starts_with("gcp-") {
        format!("i-{name}")
    } else {
        name
    }
}

/// Returns the name of a region's network, which is unique in the project.
pub fn region_id(scope: &Scope, provider_region: &str) -> String {
    shorten(&format!("{}-{provider_region}", prefix(scope)), 48)
}

/// Returns the ID of a cluster, which is unique in the project. It is also that of its workload
/// identity pool.
pub fn cluster_id(scope: &Scope, name: &str) -> String {
    shorten(&format!("{}-{name}", prefix(scope)), 32)
}

/// Returns the name of a pool's managed instance group in a zone. The cluster autoscaler finds the
/// groups of a pool by the part before the zone. Google appends five characters for instances.
pub fn group(cluster_id: &str, pool: &str, zone: &str) -> String {
    let letter = zone.rsplit_once('-').map_or(zone, |(_, letter)| letter);
    format!("{}--{letter}", shorten(&format!("{cluster_id}-{pool}"), 55))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_environment_gives_a_valid_name() {
        let id = |environment: &str| {
            cluster_id(
                &Scope {
                    environment: environment.to_owned(),
                    region: "a".to_owned(),
                },
                "b",
            )
        };
        assert_eq!(
            ["1", "gcp", "gcp1"].map(id),
            ["i-1-a-b", "i-gcp-a-b", "gcp1-a-b"]
        );
    }

    #[test]
    fn long_names_stay_different() {
        let id = |name| {
            cluster_id(
                &Scope {
                    environment: "production".to_owned(),
                    region: "sfo1".to_owned(),
                },
                name,
            )
        };
        assert_eq!(id("sixteen-letters1"), "production-sfo1-sixteen-letters1");
        assert_eq!(id("sixteen-letters12").len(), 32);
        assert_ne!(id("sixteen-letters12"), id("sixteen-letters13"));
    }
}
