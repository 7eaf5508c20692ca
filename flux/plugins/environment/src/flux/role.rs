//! The folder `role` of a cluster, which selects all that depends on the role.
//!
//! `init` and `failover` both write it with [`role_files`]. The layers that it selects are
//! generated in advance for both roles, so a failover needs no template of the release.

use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;

use inferadb_terminal::error::Error;
use serde::Serialize;
use serde_json::json;

use crate::cluster_file::ClusterFile;
use crate::deployed::Roles;
use crate::names::ROLE_SETTINGS;

/// What a cluster's database is for. There is no default: a typo must not make a region active.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It accepts writes.
    Active,
    /// It is a locked copy.
    Standby,
}

impl Role {
    /// Returns the role of a region.
    pub fn of(region: &str, active_region: &str) -> Self {
        if region == active_region {
            Self::Active
        } else {
            Self::Standby
        }
    }
}

impl FromStr for Role {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text {
            "active" => Ok(Self::Active),
            "standby" => Ok(Self::Standby),
            _ => Err(Error::new(format!(
                "`DATABASE_ROLE` is `{text}`, not `active` or `standby`"
            ))
            .next("Restore its last valid value in the ConfigMap `cluster-settings`.")),
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Active => "active",
            Self::Standby => "standby",
        })
    }
}

/// Returns the files that follow from the roles, by their paths in the cluster's folder.
/// `active_dns` is the address of the active region's DNS Service.
pub(crate) fn role_files(
    cluster: &ClusterFile,
    roles: &Roles,
    active_dns: Ipv4Addr,
) -> [(&'static str, String); 2] {
    let role = Role::of(&cluster.region, &roles.active_region);
    let layers = if cluster.has_both_roles() {
        format!("resources:\n- {role}\n")
    } else {
        String::new()
    };
    let component = format!(
        "# The role, from environments/{}.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
{layers}patches:
- path: settings.yaml
",
        cluster.environment
    );
    let lines = role_values(cluster, roles, active_dns)
        .map(|(key, value)| format!("  {key}: {}\n", json!(value)));
    let settings = format!(
        "apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
data:
{}",
        lines.concat()
    );
    [
        ("role/kustomization.yaml", component),
        (ROLE_SETTINGS, settings),
    ]
}

/// Returns the keys of the ConfigMap `cluster-settings` that follow from the roles.
pub(crate) fn role_values(
    cluster: &ClusterFile,
    roles: &Roles,
    active_dns: Ipv4Addr,
) -> [(&'static str, String); 3] {
    let role = Role::of(&cluster.region, &roles.active_region);
    // The active region starts the images that it verified as a standby without another check.
    let mut held = cluster.verified_images().to_vec();
    held.retain(|image| role == Role::Standby || roles.held_images.contains(image));
    [
        ("DATABASE_ROLE", role.to_string()),
        ("ACTIVE_REGION_DNS", active_dns.to_string()),
        ("HELD_IMAGES", held.join(",")),
    ]
}
