//! The names that each cloud gives its regions and zones.

use std::collections::BTreeSet;

use inferadb_fleet::error::Result;

use super::args::Provider;
use super::error::RegionError;

/// A name with default cloud regions, as in the Terraform provider, and a nearby AWS region for
/// copies of backups.
pub(super) struct KnownRegion {
    name: &'static str,
    pub(super) aws: &'static str,
    gcp: &'static str,
    digitalocean: &'static str,
    pub(super) replica_region: &'static str,
}

pub(super) const KNOWN_REGIONS: [KnownRegion; 3] = [
    KnownRegion {
        name: "nyc1",
        aws: "us-east-1",
        gcp: "us-east4",
        digitalocean: "nyc1",
        replica_region: "us-west-2",
    },
    KnownRegion {
        name: "sfo1",
        aws: "us-west-1",
        gcp: "us-west1",
        digitalocean: "sfo3",
        replica_region: "us-east-1",
    },
    KnownRegion {
        name: "lon1",
        aws: "eu-west-2",
        gcp: "europe-west2",
        digitalocean: "lon1",
        replica_region: "eu-west-1",
    },
];

impl KnownRegion {
    fn on(&self, provider: Provider) -> &'static str {
        match provider {
            Provider::Aws => self.aws,
            Provider::Gcp => self.gcp,
            Provider::DigitalOcean => self.digitalocean,
            Provider::Docker => "local",
        }
    }
}

/// Returns the value of an option, or else the default cloud region of a name.
pub(super) fn choose_region(
    name: &str,
    provider: Provider,
    option: &'static str,
    value: Option<&str>,
) -> Result<String> {
    match (value, KNOWN_REGIONS.iter().find(|known| known.name == name)) {
        (Some(region), _) => check_region(provider, option, region),
        (None, Some(known)) => Ok(known.on(provider).to_owned()),
        (None, None) => {
            let known = KNOWN_REGIONS
                .map(|known| format!("`{}` ({})", known.name, known.on(provider)))
                .join(", ");
            Err(RegionError::UnknownProviderRegion {
                name: name.to_owned(),
                provider: provider.as_str(),
                known,
                option,
            }
            .into())
        }
    }
}

/// Checks the format of a cloud region's name.
pub(super) fn check_region(
    provider: Provider,
    option: &'static str,
    value: &str,
) -> Result<String> {
    let letters = value.trim_end_matches(|c: char| c.is_ascii_digit());
    let parts: Vec<&str> = letters.split('-').collect();
    let digits = value.len() - letters.len();
    let is_word = |part: &&str| !part.is_empty() && part.chars().all(|c| c.is_ascii_lowercase());
    let is_valid = match (provider, parts.as_slice(), digits) {
        (Provider::Aws, [area, middle @ .., ""], 1) => {
            (2..=4).contains(&area.len())
                && is_word(area)
                && !middle.is_empty()
                && middle.iter().all(is_word)
        }
        (Provider::Gcp, [area, direction], 1..) => is_word(area) && is_word(direction),
        (Provider::DigitalOcean, [city], 1) => city.len() == 3 && is_word(city),
        _ => false,
    };
    if is_valid {
        return Ok(value.to_owned());
    }
    let (cloud, example) = match provider {
        Provider::Aws => ("AWS", "eu-west-2"),
        Provider::Gcp => ("Google Cloud", "europe-west2"),
        Provider::DigitalOcean => ("DigitalOcean", "lon1"),
        Provider::Docker => ("Docker", "local"),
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
    provider: Provider,
    requested: &[String],
    region: &str,
) -> Result<Vec<String>> {
    let (prefix, command) = match provider {
        Provider::Aws => (
            region.to_owned(),
            format!("aws ec2 describe-availability-zones --region {region}"),
        ),
        Provider::Gcp => (format!("{region}-"), "gcloud compute zones list".to_owned()),
        Provider::DigitalOcean | Provider::Docker => return Ok(vec![region.to_owned()]),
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
        for KnownRegion { name, aws, .. } in KNOWN_REGIONS {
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
                check_region(Provider::Aws, "provider-region", valid).is_ok(),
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
                check_region(Provider::Aws, "provider-region", invalid).is_err(),
                "{invalid}"
            );
        }
    }

    #[test]
    fn no_cloud_accepts_the_regions_of_another() {
        let clouds = [Provider::Aws, Provider::Gcp, Provider::DigitalOcean];
        for (known, cloud) in KNOWN_REGIONS
            .iter()
            .flat_map(|known| clouds.map(|cloud| (known, cloud)))
        {
            for other in clouds {
                assert_eq!(
                    check_region(other, "provider-region", known.on(cloud)).is_ok(),
                    other == cloud,
                    "{}",
                    known.on(cloud)
                );
            }
        }
    }
}
