//! The cloud that has an environment's states, secrets, DNS zone and buckets
//! (docs/architecture-decisions/environments.md).

use std::fmt;

use clouds::ProviderType;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

// It has no `PartialEq`, so that a new home cannot silently take the other branch of a comparison.
/// The cloud with the states, secrets, DNS zone and buckets.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, JsonSchema, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
#[value(rename_all = "lower")]
pub enum Home {
    /// For regions on any cloud
    Aws,
    /// For regions on DigitalOcean
    DigitalOcean,
    /// For regions on Google Cloud
    Gcp,
}

impl Home {
    /// Returns the home on a cloud, if it can be one.
    pub const fn on(cloud: ProviderType) -> Option<Self> {
        match cloud {
            ProviderType::Aws => Some(Self::Aws),
            ProviderType::DigitalOcean => Some(Self::DigitalOcean),
            ProviderType::Gcp => Some(Self::Gcp),
            ProviderType::Docker | ProviderType::Metal => None,
        }
    }

    /// Returns the cloud that all regions share, or else AWS.
    pub(crate) fn default_for(mut clouds: impl Iterator<Item = ProviderType>) -> Self {
        let first = clouds.next();
        first
            .filter(|first| clouds.all(|cloud| cloud == *first))
            .and_then(Self::on)
            .unwrap_or(Self::Aws)
    }

    /// Returns the home of a file that may still be incomplete.
    pub(crate) fn of_file(file: &Json) -> Self {
        Self::deserialize(&file["home"]).unwrap_or_else(|_| {
            let regions = file["regions"].as_object().into_iter().flatten();
            Self::default_for(regions.filter_map(|(_, it)| it["cloud"].as_str()?.parse().ok()))
        })
    }

    /// Returns its cloud.
    pub const fn cloud(self) -> ProviderType {
        match self {
            Self::Aws => ProviderType::Aws,
            Self::DigitalOcean => ProviderType::DigitalOcean,
            Self::Gcp => ProviderType::Gcp,
        }
    }
}

impl fmt::Display for Home {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.cloud().as_str())
    }
}
