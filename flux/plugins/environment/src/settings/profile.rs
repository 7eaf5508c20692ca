//! The kinds of environments.

use std::fmt;

use clouds::ProviderType;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What an environment is for. It selects the overlays of the GitOps tree.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema, clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Profile {
    /// One cluster on Docker
    Dev,
    /// The fewest nodes in a cloud, without a domain or backups of FoundationDB
    Trial,
    /// Like production with fewer nodes. It follows InferaDB's newest images
    Staging,
    /// Survives the loss of a zone, pages people, and requires signed images
    Production,
}

impl Profile {
    /// Returns the value of the key `profile`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Dev => "dev",
            Self::Trial => "trial",
            Self::Staging => "staging",
            Self::Production => "production",
        }
    }

    /// Returns whether it has a cloud account.
    pub const fn is_on_cloud(self) -> bool {
        !matches!(self, Self::Dev)
    }

    /// Returns whether it has a domain, private networks and buckets, and can have several regions.
    pub const fn is_full(self) -> bool {
        matches!(self, Self::Staging | Self::Production)
    }

    /// Returns how many zones a region has.
    pub(crate) fn zones_on(self, cloud: ProviderType) -> usize {
        let has_zones = cloud.descriptor().capabilities.zones.is_supported();
        if self.is_full() && has_zones { 3 } else { 1 }
    }

    /// Checks that a region can be on a cloud.
    pub(crate) fn check_cloud(self, cloud: ProviderType) -> Result<(), String> {
        let (is_supported, profiles) = match cloud {
            ProviderType::Aws | ProviderType::DigitalOcean | ProviderType::Gcp => {
                (self.is_on_cloud(), "`trial`, `staging` or `production`")
            }
            ProviderType::Docker | ProviderType::Metal => (!self.is_on_cloud(), "`dev`"),
        };
        if is_supported {
            return Ok(());
        }
        Err(format!(
            "the profile `{self}` does not run on `{cloud}`. Use {profiles}."
        ))
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
