//! The names that each cloud gives its regions and zones.

use std::collections::BTreeSet;

use clouds::ProviderType;
use inferadb_fleet::error::Result;

use super::error::RegionError;

/// Returns the names that stand for a region on every cloud, with their regions on this one.
fn known_regions(provider: ProviderType) -> impl Iterator<Item = (&'static str, &'static str)> {
    // Every region has its secrets and buckets on AWS, so these names are the aliases there.
    let aliases = ProviderType::Aws.descriptor().region_aliases.iter();
    aliases.filter_map(move |(name, _)| Some((*name, provider.descriptor().region(name).ok()?)))
}

/// Returns the default AWS region for copies of the backups in another.
pub(super) fn default_replica_region(aws_region: &str) -> Option<&'static str> {
    match aws_region {
        "us-east-1" => Some("us-west-2"),
        "us-west-1" => Some("us-east-1"),
        "eu-west-2" => Some("eu-west-1"),
        _ => None,
    }
}

/// Returns the value of an option, or else the default cloud region of a name.
pub(super) fn choose_region(
    name: &str,
    provider: ProviderType,
    option: &'static str,
    value: Option<&str>,
) -> Result<String> {
    match (
        value,
        known_regions(provider).find(|(known, _)| *known == name),
    ) {
        (Some(region), _) => check_region(provider, option, region),
        (None, Some((_, region))) => Ok(region.to_owned()),
        (None, None) => {
            let known = known_regions(provider)
                .map(|(name, region)| format!("`{name}` ({region})"))
                .collect::<Vec<_>>()
                .join(", ");
            Err(RegionError::UnknownProviderRegion {
                name: name.to_owned(),
                provider,
                known,
                option,
            }
            .into())
        }
    }
}

/// Checks the format of a cloud region's name.
pub(super) fn check_region(
    provider: ProviderType,
    option: &'static str,
    value: &str,
) -> Result<String> {
    let letters = value.trim_end_matches(|c: char| c.is_ascii_digit());
    let parts: Vec<&str> = letters.split('-').collect();
    let digits = value.len() - letters.len();
    let is_word = |part: &&str| !part.is_empty() && part.chars().all(|c| c.is_ascii_lowercase());
    let is_valid = match (provider, parts.as_slice(), digits) {
        (ProviderType::Aws, [area, middle @ .., ""], 1) => {
            (2..=4).contains(&area.len())
                && is_word(area)
                && !middle.is_empty()
                && middle.iter().all(is_word)
        }
        (ProviderType::Gcp, [area, direction], 1..) => is_word(area) && is_word(direction),
        (ProviderType::DigitalOcean, [city], 1) => city.len() == 3 && is_word(city),
        (
            ProviderType::Aws
            | ProviderType::DigitalOcean
            | ProviderType::Docker
            | ProviderType::Gcp,
            ..,
        ) => false,
    };
    if is_valid {
        return Ok(value.to_owned());
    }
    let (cloud, example) = match provider {
        ProviderType::Aws => ("AWS", "eu-west-2"),
        ProviderType::Gcp => ("Google Cloud", "europe-west2"),
        ProviderType::DigitalOcean => ("DigitalOcean", "lon1"),
        ProviderType::Docker => ("Docker", "local"),
    };
    Err(RegionError::InvalidProviderRegion {
        option,
        value: value.to_owned(),
        cloud,
        example,
    }
    .into())
}

pub(super) fn choose_zones(
    provider: ProviderType,
    requested: &[String],
    region: &str,
) -> Result<Vec<String>> {
    let (prefix, command) = match provider {
        ProviderType::Aws => (
            region.to_owned(),
            format!("aws ec2 describe-availability-zones --region {region}"),
        ),
        ProviderType::Gcp => (format!("{region}-"), "gcloud compute zones list".to_owned()),
        ProviderType::DigitalOcean | ProviderType::Docker => return Ok(vec![region.to_owned()]),
    };
    if requested.is_empty() {
        let letters = match region {
            "us-west-1" => return Err(RegionError::TwoZones.into()),
            "europe-west1" | "us-east1" => ["b", "c", "d"],
            _ => ["a", "b", "c"],
        };
        return Ok(letters.map(|zone| format!("{prefix}{zone}")).into());
    }
    let is_in_region = |zone: &String| {
        zone.strip_prefix(&prefix).is_some_and(|suffix| {
            !suffix.is_empty()
                && suffix
                    .chars()
                    .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
        })
    };
    let distinct: BTreeSet<&String> = requested.iter().collect();
    if requested.len() == 3 && distinct.len() == 3 && requested.iter().all(is_in_region) {
        return Ok(requested.to_vec());
    }
    Err(RegionError::InvalidZones {
        zones: requested.join(","),
        region: region.to_owned(),
        command,
    }
    .into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_regions_match_the_documentation_of_the_provider() {
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../../docs/index.md"
        ))
        .unwrap();
        for (name, aws) in known_regions(ProviderType::Aws) {
            assert!(default_replica_region(aws).is_some(), "{name}");
            assert!(page.contains(&format!("| `{name}` | `{aws}` |")), "{name}");
        }
    }

    #[test]
    fn checks_aws_region_names() {
        for valid in [
            "us-east-1",
            "eusc-de-east-1",
            "us-gov-west-1",
            "ap-southeast-7",
        ] {
            assert!(
                check_region(ProviderType::Aws, "provider-region", valid).is_ok(),
                "{valid}"
            );
        }
        for invalid in [
            "",
            "us",
            "us-east",
            "us-east-12",
            "us-1",
            "US-east-1",
            "us--1",
            "europe-west1",
            "us-east-1a",
        ] {
            assert!(
                check_region(ProviderType::Aws, "provider-region", invalid).is_err(),
                "{invalid}"
            );
        }
    }

    #[test]
    fn no_cloud_accepts_the_regions_of_another() {
        let clouds = [
            ProviderType::Aws,
            ProviderType::Gcp,
            ProviderType::DigitalOcean,
        ];
        for cloud in clouds {
            assert_eq!(
                known_regions(cloud).count(),
                known_regions(ProviderType::Aws).count()
            );
            for (_, region) in known_regions(cloud) {
                for other in clouds {
                    assert_eq!(
                        check_region(other, "provider-region", region).is_ok(),
                        other == cloud,
                        "{region}"
                    );
                }
            }
        }
    }
}
