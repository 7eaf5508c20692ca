//! The cloud that has an environment's states, secrets, DNS zone and buckets (ADR 0020).

use std::fmt;

use clouds::ProviderType;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// The cloud with the states, secrets, DNS zone and buckets.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema, clap::ValueEnum,
)]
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
            ProviderType::Docker => None,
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

    /// Returns what the cloud calls an account.
    pub const fn account_noun(self) -> &'static str {
        match self {
            Self::Aws => "AWS account",
            Self::DigitalOcean => "DigitalOcean team",
            Self::Gcp => "Google Cloud project",
        }
    }

    /// Returns whether its DNS has no health checks, so that `failover` rewrites the record.
    pub const fn rewrites_dns(self) -> bool {
        match self {
            Self::Aws | Self::Gcp => false,
            Self::DigitalOcean => true,
        }
    }

    /// Returns whether it has no secret store, so that the secrets are SOPS files.
    pub const fn has_secrets_in_git(self) -> bool {
        match self {
            Self::Aws | Self::Gcp => false,
            Self::DigitalOcean => true,
        }
    }

    /// Returns whether Terraform manages its buckets and its zone.
    pub(crate) const fn has_account_root(self) -> bool {
        match self {
            Self::Aws | Self::Gcp => true,
            Self::DigitalOcean => false,
        }
    }

    /// Returns whether it can copy backups to a second bucket.
    pub const fn has_replicas(self) -> bool {
        match self {
            Self::Aws => true,
            Self::DigitalOcean | Self::Gcp => false,
        }
    }

    /// Returns the prefix of the names in the cloud's secret store. Google Cloud has none, because
    /// external-secrets cannot add a prefix there.
    pub fn secret_prefix(self, environment: &str) -> String {
        match self {
            Self::Aws => format!("inferadb/{environment}/"),
            Self::DigitalOcean | Self::Gcp => String::new(),
        }
    }

    /// Returns the domain of the certificates of its object storage.
    pub(crate) const fn bucket_domain(self) -> &'static str {
        match self {
            Self::Aws => "amazonaws.com",
            Self::DigitalOcean => "digitaloceanspaces.com",
            Self::Gcp => "googleapis.com",
        }
    }

    /// Returns the host that serves the S3 API in one of its regions.
    pub fn bucket_host(self, region: &str) -> String {
        let domain = self.bucket_domain();
        match self {
            Self::Aws => format!("s3.{region}.{domain}"),
            Self::DigitalOcean => format!("{region}.{domain}"),
            Self::Gcp => format!("storage.{domain}"),
        }
    }

    /// Checks that a region can be on a cloud.
    pub(crate) fn check_cloud(self, cloud: ProviderType) -> Result<(), String> {
        if self == Self::Aws || self.cloud() == cloud {
            return Ok(());
        }
        Err(format!(
            "with the home `{self}`, no region can be on `{cloud}`. To span clouds, create an \
             environment with `--home aws`."
        ))
    }
}

impl fmt::Display for Home {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.cloud().as_str())
    }
}
