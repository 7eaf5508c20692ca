//! What follows from a cloud's name of a region: a short name, its zones, and nearby AWS regions.

use clouds::ProviderType;

/// Regions of several clouds that are close to each other.
pub(crate) struct Location {
    /// The default name of a region there.
    pub(crate) name: &'static str,
    pub(crate) aws_region: &'static str,
    /// The AWS region for copies of the backups. Data of the European Union stays in it.
    pub(crate) replica_region: &'static str,
    /// The regions of Google Cloud and DigitalOcean.
    others: &'static [&'static str],
}

const fn at(
    name: &'static str,
    aws_region: &'static str,
    replica_region: &'static str,
    others: &'static [&'static str],
) -> Location {
    Location {
        name,
        aws_region,
        replica_region,
        others,
    }
}

static LOCATIONS: &[Location] = &[
    at(
        "nyc1",
        "us-east-1",
        "us-west-2",
        &["us-east4", "nyc1", "nyc2", "nyc3"],
    ),
    at("cmh1", "us-east-2", "us-west-2", &["us-east5"]),
    at(
        "sfo1",
        "us-west-2",
        "us-east-1",
        &["us-west1", "sfo2", "sfo3"],
    ),
    at(
        "fra1",
        "eu-central-1",
        "eu-west-1",
        &["europe-west3", "fra1"],
    ),
    at(
        "ams1",
        "eu-central-1",
        "eu-west-1",
        &["europe-west4", "ams3"],
    ),
    at("bru1", "eu-central-1", "eu-west-1", &["europe-west1"]),
    at("dub1", "eu-west-1", "eu-central-1", &[]),
    at("lon1", "eu-west-2", "eu-west-1", &["europe-west2", "lon1"]),
    at("par1", "eu-west-3", "eu-central-1", &["europe-west9"]),
    at("sto1", "eu-north-1", "eu-central-1", &["europe-north2"]),
    at(
        "tyo1",
        "ap-northeast-1",
        "ap-northeast-3",
        &["asia-northeast1"],
    ),
];

pub(crate) fn find(region: &str) -> Option<&'static Location> {
    LOCATIONS
        .iter()
        .find(|it| it.aws_region == region || it.others.contains(&region))
}

/// Returns the default name of a region.
pub(crate) fn name_of(region: &str) -> String {
    find(region).map_or_else(|| abbreviation(region), |location| location.name.to_owned())
}

/// Turns `ap-south-1` into `aps1`, since names in the cloud have limits. Buckets have it in their
/// names, so no release may change it.
pub(crate) fn abbreviation(region: &str) -> String {
    let Some((area, rest)) = region.split_once('-') else {
        return region.to_owned();
    };
    let words = ["north", "south", "east", "west", "central", "gov"];
    let rest = words.iter().fold(rest.replace('-', ""), |rest, word| {
        rest.replace(word, &word[..1])
    });
    format!("{area:.2}{rest}")
}

/// Returns the zones that most accounts have.
pub(crate) fn zones_of(cloud: ProviderType, region: &str) -> Vec<String> {
    let separator = match cloud {
        ProviderType::Aws => "",
        ProviderType::Gcp => "-",
        ProviderType::DigitalOcean | ProviderType::Docker | ProviderType::Metal => {
            return vec![region.to_owned()];
        }
    };
    let letters = match region {
        "us-west-1" => "ac",
        "ap-northeast-1" => "acd",
        "ca-central-1" | "cn-north-1" => "abd",
        "europe-west1" | "us-east1" => "bcd",
        _ => "abc",
    };
    letters
        .chars()
        .map(|letter| format!("{region}{separator}{letter}"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locations_only_name_regions_that_exist() {
        let has = |cloud: ProviderType, region| cloud.descriptor().regions.contains(&region);
        for location in LOCATIONS {
            assert!(has(ProviderType::Aws, location.aws_region));
            assert!(has(ProviderType::Aws, location.replica_region));
            assert_ne!(location.aws_region, location.replica_region);
            for region in location.others {
                assert!(
                    has(ProviderType::Gcp, region) || has(ProviderType::DigitalOcean, region),
                    "{region}"
                );
            }
        }
    }

    #[test]
    fn every_region_has_a_short_name() {
        assert_eq!(name_of("ap-southeast-2"), "apse2");
        for region in ProviderType::ALL
            .iter()
            .flat_map(|cloud| cloud.descriptor().regions)
        {
            assert!(name_of(region).len() <= 6, "{region}");
        }
    }
}
