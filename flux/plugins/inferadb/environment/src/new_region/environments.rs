//! The environments in `terraform/environments`.

use std::path::Path;

use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::path_on_disk;

use super::hcl::{HclFile, entries, string_entry};

/// The folder with the Terraform configuration of each environment.
pub const ENVIRONMENTS: &str = "terraform/environments";

/// Returns the names of all environments.
pub fn environment_names(root: &Path) -> Vec<String> {
    let folders = std::fs::read_dir(root.join(ENVIRONMENTS))
        .into_iter()
        .flatten()
        .flatten();
    let mut names: Vec<String> = folders
        .filter(|entry| entry.path().join("regions.tf").is_file())
        .filter_map(|entry| entry.file_name().into_string().ok())
        .collect();
    names.sort();
    names
}

/// Returns the names of the files in a folder that have an extension.
pub(super) fn files_with_extension(
    root: &Path,
    folder: &str,
    extension: &str,
) -> Result<Vec<String>> {
    let path = path_on_disk(root, folder)?;
    let entries = std::fs::read_dir(&path).map_err(|source| Error::Read {
        path: path.clone(),
        source,
    })?;
    let mut files: Vec<String> = entries
        .flatten()
        .filter(|entry| {
            entry
                .path()
                .extension()
                .is_some_and(|actual| actual == extension)
                && entry.path().is_file()
        })
        .filter_map(|entry| entry.file_name().into_string().ok())
        .collect();
    files.sort();
    Ok(files)
}

/// Returns the CIDR blocks in an environment's `.tfvars` files, with a description of the region
/// that uses each.
pub(super) fn used_cidr_blocks(root: &Path, environment: &str) -> Result<Vec<(String, String)>> {
    let folder = format!("{ENVIRONMENTS}/{environment}");
    let mut used = Vec::new();
    for file in files_with_extension(root, &folder, "tfvars")? {
        let hcl = HclFile::read(root, &format!("{folder}/{file}"))?;
        for (region, value) in ["regions", "drill_regions"]
            .into_iter()
            .filter_map(|name| hcl.object(name))
            .flat_map(entries)
        {
            let Some(region_values) = value.as_object() else {
                continue;
            };
            let blocks = ["cidr_block", "pod_cidr", "service_cidr"].into_iter();
            let blocks = blocks.filter_map(|attribute| string_entry(region_values, attribute));
            used.extend(blocks.map(|block| {
                (
                    block.to_owned(),
                    format!("used by region `{region}` in `{}`", hcl.path),
                )
            }));
        }
    }
    Ok(used)
}
