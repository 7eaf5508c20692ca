//! IDs of resources. They contain all that is needed to find a resource in its cloud. The plan for a new region already has its
//! ID.
//!
//! | resource | `id` | `terraform import` also accepts |
//! | --- | --- | --- |
//! | region | `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME` | `ENVIRONMENT/NAME`, if the name stands for a cloud region |
//! | cluster, backup store | `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME` | `ENVIRONMENT/REGION_NAME/NAME`, if the region's name stands for a cloud region |

use std::fmt;
use std::str::FromStr;

use clouds::{CloudRegion, ProviderType, Scope};

use crate::names::check_dns_label;

/// Maximum length of the names of environments and regions. Both are part of the names of cloud resources, whose length is
/// limited.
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
        Scope { environment: self.environment.clone(), region: self.name.clone() }
    }

    /// Parses an import ID. In the short form, the region is on the first cloud that has a region of that name.
    pub(crate) fn from_import(id: &str) -> Result<Self, IdError> {
        match *parts(id).as_slice() {
            [environment, name] => region_id_from_name(id, environment, name),
            [_, _, _, _] => id.parse(),
            _ => Err(invalid(
                id,
                "Use `ENVIRONMENT/NAME`, such as `production/nyc1`, or `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as \
                 `production/aws/us-east-1/nyc1`.",
            )),
        }
    }
}

impl fmt::Display for RegionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.environment, self.cloud_region, self.name)
    }
}

impl FromStr for RegionId {
    type Err = IdError;

    fn from_str(id: &str) -> Result<Self, IdError> {
        let [environment, cloud, region, name] = *parts(id).as_slice() else {
            return Err(invalid(
                id,
                "Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as `production/aws/us-east-1/nyc1`.",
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
    /// Parses an import ID, in the short or the long form.
    pub(crate) fn from_import(id: &str) -> Result<Self, IdError> {
        let (region, name) = match *parts(id).as_slice() {
            [environment, region, name] => (region_id_from_name(id, environment, region)?, name),
            [environment, cloud, provider_region, region, name] => {
                (region_id(id, environment, cloud, provider_region, region)?, name)
            }
            _ => {
                return Err(invalid(
                    id,
                    "Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as \
                     `production/aws/us-east-1/nyc1/prod-nyc1`. `REGION_NAME` is the `name` of the `inferadb_region`.",
                ));
            }
        };
        if name.is_empty() {
            return Err(invalid(id, "The name is empty."));
        }
        Ok(Self { region, name: name.to_owned() })
    }
}

impl fmt::Display for MemberId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.region, self.name)
    }
}

/// Validates the `id` of a cluster or backup store, for attributes.
pub(crate) fn check_member(id: &str) -> Result<(), String> {
    MemberId::from_import(id).map(|_| ()).map_err(|error| error.to_string())
}

fn parts(id: &str) -> Vec<&str> {
    id.split('/').collect()
}

fn invalid(id: &str, problem: impl Into<String>) -> IdError {
    IdError { id: id.to_owned(), problem: problem.into() }
}

fn region_id(id: &str, environment: &str, cloud: &str, region: &str, name: &str) -> Result<RegionId, IdError> {
    for part in [environment, name] {
        check_dns_label(part, MAX_SCOPE_NAME).map_err(|problem| invalid(id, problem))?;
    }
    let provider_type: ProviderType = cloud.parse().map_err(|problem: String| invalid(id, problem))?;
    let provider_region = provider_type.descriptor().region(region).map_err(|problem| invalid(id, problem))?.to_owned();
    Ok(RegionId {
        environment: environment.to_owned(),
        cloud_region: CloudRegion { provider_type, provider_region },
        name: name.to_owned(),
    })
}

/// Returns the ID of a region whose name stands for a cloud region, on the first cloud that has this cloud region.
fn region_id_from_name(id: &str, environment: &str, name: &str) -> Result<RegionId, IdError> {
    let cloud = ProviderType::ALL.iter().find(|cloud| cloud.descriptor().region(name).is_ok()).ok_or_else(|| {
        let rest = id.split_once('/').map_or_else(String::new, |(_, rest)| format!("/{rest}"));
        let problem = format!(
            "`{name}` is not an alias of a cloud region. Use the long form, such as `{environment}/aws/us-east-1{rest}`."
        );
        invalid(id, problem)
    })?;
    region_id(id, environment, cloud.as_str(), name, name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn region_ids_round_trip() {
        let id: RegionId = "production/aws/us-east-1/nyc1".parse().unwrap();
        assert_eq!(id.to_string(), "production/aws/us-east-1/nyc1");
        assert_eq!(id.cloud_region.provider_region, "us-east-1");
        assert_eq!(id.scope(), Scope { environment: "production".into(), region: "nyc1".into() });
    }

    #[test]
    fn imports_regions_by_short_id() {
        let short = RegionId::from_import("production/nyc1").unwrap();
        assert_eq!(short.to_string(), "production/aws/us-east-1/nyc1");
        assert_eq!(RegionId::from_import(&short.to_string()).unwrap(), short);
    }

    #[test]
    fn member_ids_have_a_short_and_a_long_form() {
        let short = MemberId::from_import("production/nyc1/prod-nyc1").unwrap();
        let long = MemberId::from_import("production/aws/us-east-1/nyc1/prod-nyc1").unwrap();
        assert_eq!(short, long);
        assert_eq!(short.to_string(), "production/aws/us-east-1/nyc1/prod-nyc1");
    }

    #[test]
    fn short_ids_accept_the_clouds_own_region() {
        let id = MemberId::from_import("staging/eu-west-3/blue").unwrap();
        assert_eq!(id.region.to_string(), "staging/aws/eu-west-3/eu-west-3");
    }

    #[test]
    fn errors_show_the_expected_format() {
        let region = |id: &str| RegionId::from_import(id).unwrap_err().to_string();
        let member = |id: &str| MemberId::from_import(id).unwrap_err().to_string();
        insta::assert_snapshot!(region("production"), @"`production` is not a valid ID. Use `ENVIRONMENT/NAME`, such as `production/nyc1`, or `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as `production/aws/us-east-1/nyc1`.");
        insta::assert_snapshot!(region("production/blue"), @"`production/blue` is not a valid ID. `blue` is not an alias of a cloud region. Use the long form, such as `production/aws/us-east-1/blue`.");
        insta::assert_snapshot!(region("production/azure/eastus/blue"), @"`production/azure/eastus/blue` is not a valid ID. `azure` is not a supported cloud. Use one of `aws`, `digitalocean`, `docker`.");
        insta::assert_snapshot!(region("Prod/aws/us-east-1/nyc1"), @"`Prod/aws/us-east-1/nyc1` is not a valid ID. `Prod` is not a valid name. Use lower-case letters, digits and hyphens, and a letter or digit at both ends.");
        insta::assert_snapshot!(member("a/b"), @"`a/b` is not a valid ID. Use `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as `production/aws/us-east-1/nyc1/prod-nyc1`. `REGION_NAME` is the `name` of the `inferadb_region`.");
        insta::assert_snapshot!(member("production/nyc1/"), @"`production/nyc1/` is not a valid ID. The name is empty.");
    }
}
