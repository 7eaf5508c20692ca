//! The region's Terraform module in `terraform/regions`, which all environments share.

use std::collections::BTreeSet;
use std::path::Path;

use clouds::ProviderType;
use hcl_edit::expr::Expression;
use inferadb_fleet::error::Result;
use inferadb_fleet::repository::tree::Tree;

use super::args::NewRegionArgs;
use super::changes::Changes;
use super::cloud_regions::{check_region, choose_region, choose_zones, default_replica_region};
use super::cluster_settings::ClusterSettings;
use super::error::RegionError;
use super::hcl::{HclFile, replace_ranges};
use crate::cloud_settings::has_zones;

const REGIONS: &str = "terraform/regions";
const TEMPLATE: &str = "terraform/regions/_template";
const MAX_NAME: usize = 24;

pub(super) struct Region {
    pub(super) name: String,
    pub(super) provider: ProviderType,
    /// The cloud provider's name of the region.
    pub(super) provider_region: String,
    pub(super) zones: Vec<String>,
    /// The AWS region with its secrets and buckets.
    pub(super) aws_region: String,
    /// The AWS region for copies of backups.
    pub(super) replica_region: String,
    /// The files to create. Empty if the module exists.
    new_files: Vec<(String, String)>,
}

/// Names of cloud resources, DNS names and Terraform modules contain the name of a region.
pub(super) fn check_name(name: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let is_valid = name.len() <= MAX_NAME
        && name.chars().all(is_allowed)
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && !name.ends_with('-')
        // As the first key of an object, `for` starts a loop in Terraform.
        && name != "for";
    if is_valid {
        Ok(())
    } else {
        Err(RegionError::InvalidName(name.to_owned()).into())
    }
}

impl Region {
    /// Reads the module of the region if it exists, or else creates it from the template.
    pub(super) fn new(
        args: &NewRegionArgs,
        root: &Path,
        tree: &Tree,
        template: &ClusterSettings,
    ) -> Result<Self> {
        let name = args.name.as_str();
        let provider = args.provider;
        if !tree.has_folder(&format!("{TEMPLATE}/{provider}")) {
            return Err(RegionError::NoTemplate {
                provider,
                available: subfolders(tree, TEMPLATE),
            }
            .into());
        }
        for (option, is_unused) in [
            (
                "aws-region",
                args.provider == ProviderType::Aws && args.aws_region.is_some(),
            ),
            ("zones", !has_zones(provider) && !args.zones.is_empty()),
        ] {
            if is_unused {
                return Err(RegionError::UnusedOption { option, provider }.into());
            }
        }
        let folder = format!("{REGIONS}/{name}/{provider}");
        let region = if root.join(&folder).symlink_metadata().is_ok() {
            Self::read(
                args,
                &HclFile::read(root, &format!("{folder}/variables.tf"))?,
            )?
        } else {
            Self::from_template(args, root, tree, &folder)?
        };
        let existing = template.require("AWS_REGION")?.to_owned();
        if partition(&existing) != partition(&region.aws_region) {
            return Err(RegionError::OtherPartition {
                region: region.aws_region,
                existing,
            }
            .into());
        }
        Ok(region)
    }

    /// Reads an existing module. Options must not contradict it.
    fn read(args: &NewRegionArgs, variables: &HclFile) -> Result<Self> {
        let string = |name: &str| {
            let value = variables.default_of(name).and_then(Expression::as_str);
            value
                .map(str::to_owned)
                .ok_or_else(|| variables.missing(format!("string as the default of `{name}`")))
        };
        let zones = variables.default_of("zones").and_then(Expression::as_array);
        let zones: Option<Vec<String>> = zones.and_then(|zones| {
            zones
                .iter()
                .map(|zone| Some(zone.as_str()?.to_owned()))
                .collect()
        });
        let provider_region = string("provider_region")?;
        let replica_region = string("backup_replica_region")?;
        let zones = if has_zones(args.provider) {
            zones
        } else {
            Some(vec![provider_region.clone()])
        };
        let zones = zones.ok_or_else(|| variables.missing("list as the default of `zones`"))?;
        let aws_region = if args.provider == ProviderType::Aws {
            provider_region.clone()
        } else {
            string("aws_region")?
        };
        let zones_option = (!args.zones.is_empty()).then(|| args.zones.join(","));
        for (option, value, existing) in [
            (
                "provider-region",
                args.provider_region.clone(),
                provider_region.clone(),
            ),
            ("aws-region", args.aws_region.clone(), aws_region.clone()),
            (
                "backup-replica-region",
                args.backup_replica_region.clone(),
                replica_region.clone(),
            ),
            ("zones", zones_option, zones.join(",")),
        ] {
            if let Some(value) = value.filter(|value| *value != existing) {
                return Err(RegionError::RegionDiffers {
                    option,
                    value,
                    path: variables.path.clone(),
                    existing,
                }
                .into());
            }
        }
        let name = args.name.clone();
        let provider = args.provider;
        Ok(Region {
            name,
            provider,
            provider_region,
            zones,
            aws_region,
            replica_region,
            new_files: Vec::new(),
        })
    }

    fn from_template(args: &NewRegionArgs, root: &Path, tree: &Tree, folder: &str) -> Result<Self> {
        let name = args.name.as_str();
        let provider = args.provider;
        let provider_region = choose_region(
            name,
            args.provider,
            "provider-region",
            args.provider_region.as_deref(),
        )?;
        let zones = choose_zones(args.provider, &args.zones, &provider_region)?;
        let aws_region = match args.provider {
            ProviderType::Aws => provider_region.clone(),
            ProviderType::DigitalOcean | ProviderType::Docker | ProviderType::Gcp => choose_region(
                name,
                ProviderType::Aws,
                "aws-region",
                args.aws_region.as_deref(),
            )?,
        };
        let replica_region = match &args.backup_replica_region {
            Some(region) => check_region(ProviderType::Aws, "backup-replica-region", region)?,
            None => find_nearby_region(root, tree, &aws_region)?,
        };
        if replica_region == aws_region {
            return Err(RegionError::SameReplicaRegion(replica_region).into());
        }
        let quote = |text: &str| format!("\"{text}\"");
        let mut defaults = vec![
            ("name", quote(name)),
            ("provider_region", quote(&provider_region)),
            ("backup_replica_region", quote(&replica_region)),
        ];
        if has_zones(provider) {
            defaults.push((
                "zones",
                format!(
                    "[{}]",
                    zones
                        .iter()
                        .map(|zone| quote(zone))
                        .collect::<Vec<_>>()
                        .join(", ")
                ),
            ));
        }
        if args.provider != ProviderType::Aws {
            defaults.push(("aws_region", quote(&aws_region)));
        }
        let template = format!("{TEMPLATE}/{provider}");
        let mut new_files = Vec::new();
        for path in tree.files_below(&template) {
            let text = tree.text(path)?;
            let text = if path.ends_with("/variables.tf") {
                set_defaults(&HclFile::parse(path, text)?, &defaults)?
            } else {
                text
            };
            new_files.push((format!("{folder}{}", &path[template.len()..]), text));
        }
        Ok(Region {
            name: name.to_owned(),
            provider,
            provider_region,
            zones,
            aws_region,
            replica_region,
            new_files,
        })
    }

    /// Adds the files of a new module.
    pub(super) fn add_files(&self, changes: &mut Changes<'_>) {
        for (path, text) in &self.new_files {
            changes.add(path.clone(), text.clone().into_bytes());
        }
    }
}

/// Replaces the `null` defaults of variables.
fn set_defaults(variables: &HclFile, defaults: &[(&str, String)]) -> Result<String> {
    let mut edits = Vec::new();
    for (name, value) in defaults {
        let Some(default) = variables
            .default_of(name)
            .filter(|default| default.is_null())
        else {
            return Err(variables.missing(format!("variable `{name}` with the default `null`")));
        };
        edits.push((variables.span_of(default)?, value.clone()));
    }
    let text = replace_ranges(&variables.text, edits);
    HclFile::parse(&variables.path, text.clone())?;
    Ok(text)
}

/// Lists the names of the folders in a folder.
fn subfolders(tree: &Tree, parent: &str) -> String {
    let paths = tree.files_below(parent);
    let names = paths
        .iter()
        .filter_map(|path| path[parent.len()..].trim_start_matches('/').split_once('/'));
    let names: BTreeSet<&str> = names.map(|(name, _)| name).collect();
    names
        .iter()
        .map(|name| format!("`{name}`"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Returns the AWS partition of a region. Each partition needs its own account.
fn partition(region: &str) -> &str {
    ["cn-", "us-gov-", "eusc-"]
        .into_iter()
        .find(|prefix| region.starts_with(prefix))
        .unwrap_or("aws")
}

/// Returns a region for copies of backups: a known one, or one that another module uses in the same
/// area.
fn find_nearby_region(root: &Path, tree: &Tree, region: &str) -> Result<String> {
    if let Some(known) = default_replica_region(region) {
        return Ok(known.to_owned());
    }
    let area = |region: &str| region.split('-').next().unwrap_or_default().to_owned();
    for path in tree.files_below(REGIONS) {
        if path.starts_with(TEMPLATE) || !path.ends_with("/aws/variables.tf") {
            continue;
        }
        let variables = HclFile::read(root, path)?;
        if let Some(other) = variables
            .default_of("provider_region")
            .and_then(Expression::as_str)
            && other != region
            && area(other) == area(region)
            && partition(other) == partition(region)
        {
            return Ok(other.to_owned());
        }
    }
    Err(RegionError::NoReplicaRegion {
        region: region.to_owned(),
    }
    .into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_region_names() {
        for valid in ["lon1", "a", "eu-west-2", &"n".repeat(24)] {
            assert!(check_name(valid).is_ok(), "{valid}");
        }
        for invalid in [
            "",
            "Lon1",
            "lon_1",
            "-lon",
            "lon-",
            "1lon",
            "lön1",
            "a.b",
            "../a",
            "a/b",
            "for",
            &"n".repeat(25),
        ] {
            assert!(check_name(invalid).is_err(), "{invalid}");
        }
    }
}
