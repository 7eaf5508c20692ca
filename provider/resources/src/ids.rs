//! IDs of resources. They contain all that is needed to find a resource in its cloud. The plan for
//! a new region already has its ID.
//!
//! | resource | `id` |
//! | --- | --- |
//! | region | `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME` |
//! | cluster, backup store | `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME` |

use std::fmt;
use std::str::FromStr;

use clouds::{CloudRegion, ProviderType, Scope};

use crate::names::check_dns_label;

/// Maximum length of the names of environments and regions. Both are part of the names of cloud
/// resources, whose length is limited.
pub(crate) const MAX_SCOPE_NAME: usize = 24;

/// An invalid ID.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{id}` is not a valid ID. {problem}")]
pub(crate) struct IdError {
    id: String,
    problem: String,
}

/// The ID of a region.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RegionId {
    /// The provider's `environment`.
    pub(crate) environment: String,
    /// The cloud, and the cloud's region.
    pub(crate) cloud_region: CloudRegion,
    /// The region's name.
    pub(crate) name: String,
}

impl RegionId {
    /// Returns the scope that the region's cloud resources are tagged with.
    pub(crate) fn scope(&self) -> Scope {
        Scope {
            environment: self.environment.clone(),
            region: self.name.clone(),
        }
    }
}

impl fmt::Display for RegionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}/{}/{}",
            self.environment, self.cloud_region, self.name
        )
    }
}

impl FromStr for RegionId {
    type Err = IdError;

    fn from_str(id: &str) -> Result<Self, IdError> {
        let [environment, cloud, region, name] = *parts(id).as_slice() else {
            return Err(invalid(
                id,
                "Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as \
                 `production/aws/us-east-1/nyc1`.",
            ));
        };
        region_id(id, environment, cloud, region, name)
    }
}

/// The ID of a cluster or backup store, which are members of a region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberId {
    /// The region.
    pub(crate) region: RegionId,
    /// The name of the cluster or backup store.
    pub(crate) name: String,
}

impl MemberId {
    pub(crate) fn parse(id: &str) -> Result<Self, IdError> {
        let [environment, cloud, provider_region, region, name] = *parts(id).as_slice() else {
            return Err(invalid(
                id,
                "Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as \
                 `production/aws/us-east-1/nyc1/prod-nyc1`. `REGION_NAME` is the `name` of the \
                 `inferadb_region`.",
            ));
        };
        let region = region_id(id, environment, cloud, provider_region, region)?;
        if name.is_empty() {
            return Err(invalid(id, "The name is empty."));
        }
        Ok(Self {
            region,
            name: name.to_owned(),
        })
    }
}

impl fmt::Display for MemberId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.region, self.name)
    }
}

/// Validates the `id` of a cluster or backup store, for attributes.
pub(crate) fn check_member(id: &str) -> Result<(), String> {
    MemberId::parse(id)
        .map(|_| ())
        .map_err(|error| error.to_string())
}

fn parts(id: &str) -> Vec<&str> {
    id.split('/').collect()
}

fn invalid(id: &str, problem: impl Into<String>) -> IdError {
    IdError {
        id: id.to_owned(),
        problem: problem.into(),
    }
}

fn region_id(
    id: &str,
    environment: &str,
    cloud: &str,
    region: &str,
    name: &str,
) -> Result<RegionId, IdError> {
    for part in [environment, name] {
        check_dns_label(part, MAX_SCOPE_NAME).map_err(|problem| invalid(id, problem))?;
    }
    let cloud_region = cloud
        .parse()
        .and_then(|cloud| CloudRegion::named(cloud, region))
        .map_err(|problem| invalid(id, problem))?;
    Ok(RegionId {
        environment: environment.to_owned(),
        cloud_region,
        name: name.to_owned(),
    })
}

/// Parses the attribute `cloud_region`, which places a bucket outside of its region.
pub(crate) fn bucket_location(text: &str) -> Result<CloudRegion, String> {
    let location = cloud_region(text)?;
    serving_cloud(location.provider_type.as_str())?;
    Ok(location)
}

/// Parses `CLOUD/REGION`.
pub(crate) fn cloud_region(text: &str) -> Result<CloudRegion, String> {
    let invalid =
        || format!("`{text}` is not a cloud and its region. Use a value such as `aws/us-east-1`.");
    let (cloud, name) = text.split_once('/').ok_or_else(invalid)?;
    let location = CloudRegion::named(cloud.parse()?, name)?;
    if location.provider_region != name {
        return Err(format!("`{name}` is an alias. Use `{location}`."));
    }
    Ok(location)
}

/// Validates the attribute `cloud_region`.
pub(crate) fn check_bucket_location(text: &str) -> Result<(), String> {
    bucket_location(text).map(drop)
}

/// Parses the name of a cloud in which regions of any cloud can have DNS records and buckets.
pub(crate) fn serving_cloud(name: &str) -> Result<ProviderType, String> {
    let cloud: ProviderType = name.parse()?;
    if cloud.descriptor().serves_other_clouds() {
        return Ok(cloud);
    }
    let others = ProviderType::ALL
        .iter()
        .filter(|cloud| cloud.descriptor().serves_other_clouds());
    let others: Vec<&str> = others.map(|cloud| cloud.as_str()).collect();
    Err(format!(
        "`{cloud}` serves only its own regions. Use `{}`, or remove the attribute.",
        others.join("` or `")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn region_ids_round_trip() {
        let id: RegionId = "production/aws/us-east-1/nyc1".parse().unwrap();
        assert_eq!(id.to_string(), "production/aws/us-east-1/nyc1");
        assert_eq!(id.cloud_region.provider_region, "us-east-1");
        assert_eq!(
            id.scope(),
            Scope {
                environment: "production".into(),
                region: "nyc1".into()
            }
        );
    }

    #[test]
    fn ids_must_name_their_cloud() {
        assert!("production/nyc1".parse::<RegionId>().is_err());
        assert!(MemberId::parse("production/nyc1/blue").is_err());
        let id = "production/digitalocean/nyc1/nyc1/blue";
        assert_eq!(MemberId::parse(id).unwrap().to_string(), id);
    }

    #[test]
    fn a_bucket_location_has_one_spelling() {
        assert_eq!(
            bucket_location("aws/us-west-1").unwrap().to_string(),
            "aws/us-west-1"
        );
        assert_eq!(
            bucket_location("aws/sfo1").unwrap_err(),
            "`sfo1` is an alias. Use `aws/us-west-1`."
        );
        assert!(
            bucket_location("docker/local")
                .unwrap_err()
                .contains("Use `aws`")
        );
        assert!(bucket_location("us-west-1").is_err());
    }

    #[test]
    fn errors_show_the_expected_format() {
        let region = |id: &str| id.parse::<RegionId>().unwrap_err().to_string();
        let member = |id: &str| MemberId::parse(id).unwrap_err().to_string();
        insta::assert_snapshot!(region("production"), @"`production` is not a valid ID. Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as `production/aws/us-east-1/nyc1`.");
        insta::assert_snapshot!(region("production/azure/eastus/blue"), @"`production/azure/eastus/blue` is not a valid ID. `azure` is not a supported cloud. Use one of `aws`, `digitalocean`, `docker`, `gcp`, `metal`.");
        insta::assert_snapshot!(region("Prod/aws/us-east-1/nyc1"), @"`Prod/aws/us-east-1/nyc1` is not a valid ID. `Prod` is not a valid name. Use lower-case letters, digits and hyphens, and a letter or digit at both ends.");
        insta::assert_snapshot!(member("a/b"), @"`a/b` is not a valid ID. Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as `production/aws/us-east-1/nyc1/prod-nyc1`. `REGION_NAME` is the `name` of the `inferadb_region`.");
        insta::assert_snapshot!(member("production/aws/us-east-1/nyc1/"), @"`production/aws/us-east-1/nyc1/` is not a valid ID. The name is empty.");
    }
}
