//! Clouds and their regions.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Descriptor;

/// A supported cloud. Each has a module in this crate, and a crate that implements it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ProviderType {
    /// Amazon Web Services.
    Aws,
    /// DigitalOcean.
    DigitalOcean,
    /// A Docker engine.
    Docker,
    /// Google Cloud.
    Gcp,
    /// Machines that already exist, wherever they are.
    Metal,
}

impl ProviderType {
    /// All clouds, in the order in which messages list them.
    pub const ALL: &[Self] = &[
        Self::Aws,
        Self::DigitalOcean,
        Self::Docker,
        Self::Gcp,
        Self::Metal,
    ];

    /// Returns the value of the attribute `provider_type`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Aws => "aws",
            Self::DigitalOcean => "digitalocean",
            Self::Docker => "docker",
            Self::Gcp => "gcp",
            Self::Metal => "metal",
        }
    }

    /// Returns what is known about the cloud without connecting to it.
    pub const fn descriptor(self) -> &'static Descriptor {
        match self {
            Self::Aws => &crate::aws::DESCRIPTOR,
            Self::DigitalOcean => &crate::digitalocean::DESCRIPTOR,
            Self::Docker => &crate::docker::DESCRIPTOR,
            Self::Gcp => &crate::gcp::DESCRIPTOR,
            Self::Metal => &crate::metal::DESCRIPTOR,
        }
    }
}

impl fmt::Display for ProviderType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for ProviderType {
    type Err = String;

    fn from_str(name: &str) -> std::result::Result<Self, Self::Err> {
        Self::ALL
            .iter()
            .copied()
            .find(|kind| kind.as_str() == name)
            .ok_or_else(|| {
                let known: Vec<String> = Self::ALL.iter().map(|kind| format!("`{kind}`")).collect();
                format!(
                    "`{name}` is not a supported cloud. Use one of {}.",
                    known.join(", ")
                )
            })
    }
}

/// A region of a cloud. A [`crate::Cloud`] client is bound to one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub struct CloudRegion {
    /// The cloud.
    pub provider_type: ProviderType,
    /// The cloud's name of the region, for example `us-east-1`.
    pub provider_region: String,
}

impl CloudRegion {
    /// Returns the region with this name or alias.
    ///
    /// # Errors
    ///
    /// If the cloud has no such region. The sentence lists valid names.
    pub fn named(provider_type: ProviderType, name: &str) -> std::result::Result<Self, String> {
        Ok(Self {
            provider_type,
            provider_region: provider_type.descriptor().region(name)?.to_owned(),
        })
    }

    /// Returns what is known about the cloud without connecting to it.
    pub const fn descriptor(&self) -> &'static Descriptor {
        self.provider_type.descriptor()
    }
}

impl fmt::Display for CloudRegion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.provider_type, self.provider_region)
    }
}
