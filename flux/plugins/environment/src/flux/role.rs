//! The role of a cluster's database, and how the manifests name it.

use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;

use inferadb_terminal::error::Error;
use serde::Serialize;

use super::kustomization::{Kustomization, Variables};
use crate::cluster_file::ClusterFile;
use crate::deployed::Roles;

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
            .next("Restore its last valid value in the ConfigMap `cluster-state`.")),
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

/// How the role is written in a cluster's Kustomizations.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RoleText {
    /// The cluster never becomes a standby.
    Active,
    /// The root Kustomization substitutes the role.
    Variable,
}

impl RoleText {
    pub(super) const fn of(cluster: &ClusterFile) -> Self {
        if cluster.has_both_roles() {
            Self::Variable
        } else {
            Self::Active
        }
    }

    /// Lets the root substitute in a Kustomization that has this text.
    pub(super) const fn mark(self, kustomization: &mut Kustomization) {
        if matches!(self, Self::Variable) {
            kustomization.variables = Some(Variables::Role);
        }
    }
}

impl fmt::Display for RoleText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Active => Role::Active.fmt(f),
            Self::Variable => f.write_str("${DATABASE_ROLE}"),
        }
    }
}

/// Returns the keys of the ConfigMap `cluster-state` that follow from the roles. `active_dns` is the
/// address of the active region's DNS Service.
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
