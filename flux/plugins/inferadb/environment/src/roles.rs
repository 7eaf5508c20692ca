//! What a failover changes in Git. It needs no release, and only one key of the user's file, so
//! that neither an outage nor a typo can block it.

use std::path::Path;

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::generated_file::GeneratedFile;
use crate::records::{Roles, roles_file};
use crate::settings::dns_address;
use crate::{flux, yaml_edit};

impl Environment {
    /// Returns the files that make a region the active one, and all others standbys.
    pub fn with_active_region(root: &Path, name: &str, region: &str) -> Result<Vec<GeneratedFile>> {
        let tree = Tree::from_folder(root)?;
        let file = file_of(name);
        let values = yaml_edit::parse(&file, &tree.text(&file)?)?.to_json();
        let services = values["regions"][region]["service_cidr"]
            .as_str()
            .and_then(|block| block.parse().ok());
        let clusters = flux::existing_settings(&tree, name)?;
        let active = clusters
            .iter()
            .find(|(_, settings)| settings["REGION"] == region);
        let (Some(services), Some((_, active))) = (services, active) else {
            return Err(EnvironmentError::Usage(format!(
                "`{region}` needs a `service_cidr` in `{file}`, and a folder in `flux/clusters`. \
                 Restore them."
            )));
        };
        // The images come from the cluster's settings. The user's file can have newer tags, which
        // no standby has verified yet.
        let held = active["HELD_IMAGES"].as_str().unwrap_or_default();
        let mut files = Vec::new();
        for (path, settings) in &clusters {
            let (role, held) = if settings["REGION"] == region {
                ("active", held.to_owned())
            } else {
                ("standby", images_to_hold(settings))
            };
            let values = [
                ("DATABASE_ROLE", json!(role)),
                ("ACTIVE_REGION_DNS", json!(dns_address(services))),
                ("HELD_IMAGES", json!(held)),
            ];
            let text = flux::replace_settings(path, &tree.text(path)?, &values)?;
            files.push(GeneratedFile::new(&tree, path.clone(), text));
        }
        let roles = Roles {
            active_region: region.to_owned(),
            held_images: held.split_terminator(',').map(str::to_owned).collect(),
        };
        files.push(GeneratedFile::new(&tree, roles_file(name), roles.text()));
        Ok(files)
    }
}

/// Returns `HELD_IMAGES` for a cluster that becomes a standby.
fn images_to_hold(settings: &Json) -> String {
    let image = |(service, key): (&str, &str)| {
        let repository = settings["IMAGE_REPOSITORY"].as_str()?;
        let tag = settings[key].as_str()?;
        (settings["SIGNATURE_ACTION"] == "Deny").then(|| format!("{repository}/{service}:{tag}"))
    };
    let services = [("engine", "ENGINE_TAG"), ("control", "CONTROL_TAG")];
    services
        .into_iter()
        .filter_map(image)
        .collect::<Vec<_>>()
        .join(",")
}
