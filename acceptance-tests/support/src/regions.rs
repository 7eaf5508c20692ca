//! Removes all regions but the first two, so that tests do not depend on how many were added.

use std::fs;
use std::path::Path;

const FIRST: [&str; 2] = ["nyc1", "sfo1"];

/// Removes the other regions from a copy of the repository.
pub fn remove_added(root: &Path) {
    let added: Vec<String> = names(&root.join("terraform/regions"));
    for region in added
        .iter()
        .filter(|name| *name != "_template" && !FIRST.contains(&name.as_str()))
    {
        let _ = fs::remove_dir_all(root.join("terraform/regions").join(region));
        for cluster in names(&root.join("flux/clusters")) {
            if cluster.ends_with(&format!("-{region}")) {
                fs::remove_dir_all(root.join("flux/clusters").join(cluster)).unwrap();
            }
        }
        for environment in names(&root.join("terraform/environments")) {
            let folder = root.join("terraform/environments").join(environment);
            let values = fs::read_to_string(folder.join("terraform.tfvars")).unwrap();
            let is_entry = |line: &&str| {
                line.split_whitespace()
                    .take(3)
                    .eq([region.as_str(), "=", "{"])
            };
            let values: String = values
                .split_inclusive('\n')
                .filter(|line| !is_entry(line))
                .collect();
            fs::write(folder.join("terraform.tfvars"), values).unwrap();
            let text = fs::read_to_string(folder.join("regions.tf")).unwrap();
            let module = |cloud| {
                format!(
                    "module \"{region}\" {{\n  source = \"../../regions/{region}/{cloud}\"\n}}\n\n"
                )
            };
            let clouds = names(&root.join("terraform/regions/_template"));
            let text = clouds
                .into_iter()
                .fold(text, |text, cloud| text.replace(&module(cloud), ""));
            let text = text.replace(&format!(", module.{region}.region"), "");
            fs::write(folder.join("regions.tf"), text).unwrap();
        }
    }
}

/// Returns the names in a folder.
fn names(folder: &Path) -> Vec<String> {
    fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect()
}
