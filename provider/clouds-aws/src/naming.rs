//! Names and idempotency tokens. They are always the same for an object, so that a repeated call
//! finds or repeats the first one.

pub(crate) use clouds::aws::{cluster_name, region_name};
use clouds::{MachineRole, Scope};
use sha2::{Digest, Sha256};

use super::tags::{self, Tags};

/// Returns hex digits of a hash over the parts. Lengths are hashed too, so `ab, c` and `a, bc`
/// differ.
pub(crate) fn digest(parts: &[&str], digits: usize) -> String {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.len() as u64).to_be_bytes());
        hasher.update(part.as_bytes());
    }
    let mut hex = hex::encode(hasher.finalize());
    hex.truncate(digits);
    hex
}

/// Returns the name of a load balancer or target group. `purpose` distinguishes those of one
/// anchor.
///
/// ELBv2 allows 32 letters, digits and hyphens, unique per account and region, and reserves the
/// prefix `internal-`.
pub(crate) fn load_balancer(readable: &str, purpose: &str, anchor_id: &str) -> String {
    let hash = digest(&[anchor_id, purpose], 10);
    let room = 32 - hash.len() - purpose.len() - 2;
    let name: String = readable
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
        .take(room)
        .collect();
    let name = name.trim_matches('-');
    let is_reserved = name == "internal" || name.starts_with("internal-");
    let name = if name.is_empty() || is_reserved {
        "inferadb"
    } else {
        name
    };
    format!("{name}-{purpose}-{hash}")
}

/// Returns the name of an AMI that is uploaded for a cluster, and the description of its snapshot.
/// The tags say what is in it.
///
/// EC2 allows 128 characters, and keeps names unique in the account and region.
pub(crate) fn disk_image(tags: &Tags) -> String {
    let get = |key: &str| tags.get(key).map_or("", String::as_str);
    let cluster = [tags::ENVIRONMENT, tags::REGION, tags::CLUSTER].map(get);
    let content = [tags::SCHEMATIC, tags::TALOS_VERSION, tags::ARCHITECTURE].map(get);
    format!(
        "inferadb-{}-{}",
        cluster.join("-"),
        digest(&[cluster, content].concat(), 16)
    )
}

/// Returns a domain name in the form that can be compared: lower case, without a trailing dot.
/// Route 53 returns `*` as `\052`.
pub(crate) fn normalize_domain(name: &str) -> String {
    name.trim_end_matches('.')
        .replace("\\052", "*")
        .to_ascii_lowercase()
}

/// Returns the name of the nodes' security group. EC2 keeps it unique in the VPC, which prevents
/// duplicate clusters, and reserves the prefix `sg-`.
pub(crate) fn nodes_security_group(scope: &Scope, cluster: &str) -> String {
    format!(
        "inferadb {}-{}-{cluster} nodes",
        scope.environment, scope.region
    )
}

/// Returns the name of the API load balancer's security group.
pub(crate) fn api_security_group(scope: &Scope, cluster: &str) -> String {
    format!(
        "inferadb {}-{}-{cluster} api",
        scope.environment, scope.region
    )
}

/// Returns the name of a security group that lets nodes reach the API load balancer.
pub(crate) fn nodes_to_api_group(scope: &Scope, cluster: &str, number: usize) -> String {
    format!(
        "inferadb {}-{}-{cluster} api nodes {number}",
        scope.environment, scope.region
    )
}

/// Returns the name of the ingress load balancer's security group.
pub(crate) fn ingress_security_group(scope: &Scope) -> String {
    format!("inferadb {}-{} ingress", scope.environment, scope.region)
}

/// Returns the name of the bucket with the documents of a cluster's token issuer. Buckets have
/// unique names worldwide.
pub(crate) fn token_issuer_bucket(anchor_id: &str) -> String {
    format!("inferadb-oidc-{}", digest(&["token issuer", anchor_id], 24))
}

/// Returns the name of a cluster's instance profile and of its role. Both are unique in the
/// account, and have at most 64 characters.
pub(crate) fn instance_profile(anchor_id: &str, role: MachineRole) -> String {
    format!(
        "inferadb-node-{}-{}",
        digest(&["instance profile", anchor_id], 16),
        role.as_str()
    )
}

/// Returns the client token of `RunInstances` (at most 64 characters). Each machine and each of its
/// replacements has its own. `previous` identifies the instance that is replaced.
pub(crate) fn machine_token(
    anchor_id: &str,
    role: MachineRole,
    pool: &str,
    index: u32,
    previous: &str,
) -> String {
    digest(
        &[
            "machine",
            anchor_id,
            role.as_str(),
            pool,
            &index.to_string(),
            previous,
        ],
        64,
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn machine_tokens_are_unique_and_stable() {
        let token = |pool: &str, index, previous: &str| {
            machine_token("sg-1", MachineRole::Worker, pool, index, previous)
        };
        assert_eq!(token("general", 1, ""), token("general", 1, ""));
        assert_eq!(token("general", 1, "").len(), 64);
        assert_ne!(token("general", 1, ""), token("general", 2, ""));
        assert_ne!(token("general", 1, ""), token("general", 1, "i-1"));
        assert_ne!(
            token("general", 1, ""),
            machine_token("sg-2", MachineRole::Worker, "general", 1, "")
        );
        // `pool1` 1 and `pool` 11 differ.
        assert_ne!(token("pool1", 1, ""), token("pool", 11, ""));
    }

    #[test]
    fn load_balancer_names_never_have_the_reserved_prefix() {
        for readable in ["internal", "internal-tools", "-internal"] {
            let name = load_balancer(readable, "api", "sg-0123456789abcdef0");
            assert!(name.starts_with("inferadb-api-"), "{readable}: {name}");
        }
        assert!(
            load_balancer("internals", "api", "sg-0123456789abcdef0").starts_with("internals-api-")
        );
    }

    proptest! {
        #[test]
        fn load_balancer_names_are_valid(readable in ".{0,60}|-?internal-?", what in "api|ingress|443|30443|50000") {
            let name = load_balancer(&readable, &what, "vpc-0123456789abcdef0");
            prop_assert!(name.len() <= 32, "{name}");
            prop_assert!(name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-'), "{name}");
            prop_assert!(!name.starts_with('-') && !name.ends_with('-') && !name.starts_with("internal-"), "{name}");
        }
    }
}
