//! What a failover changes in Git. It reads only the clusters' settings, so that neither an outage
//! nor a typo can block it, and it deploys nothing that awaits `apply`.

use std::path::Path;

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::deployed::{Roles, roles_file};
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::flux::{self, DNS_ADDRESS};
use crate::generated_file::GeneratedFile;

impl Environment {
    /// Returns the files that make a region the active one, and all others standbys.
    pub fn with_active_region(root: &Path, name: &str, region: &str) -> Result<Vec<GeneratedFile>> {
        let tree = Tree::from_folder(root)?;
        let clusters = flux::existing_settings(&tree, name)?;
        let active = clusters.iter().find_map(|(_, object)| {
            let dns = object["metadata"]["annotations"][DNS_ADDRESS].as_str()?;
            (object["data"]["REGION"] == region).then_some((&object["data"], dns))
        });
        let Some((active, dns)) = active else {
            return Err(EnvironmentError::Usage(format!(
                "`{region}` has no complete settings in `flux/clusters`. Restore its folder."
            )));
        };
        // The images come from the cluster's settings. The user's file can have newer tags, which
        // no standby has verified yet.
        let held = active["HELD_IMAGES"].as_str().unwrap_or_default();
        let mut files = Vec::new();
        for (path, object) in &clusters {
            let settings = &object["data"];
            let (role, held) = if settings["REGION"] == region {
                ("active", held.to_owned())
            } else {
                ("standby", images_to_hold(settings))
            };
            let values = [
                ("DATABASE_ROLE", json!(role)),
                ("ACTIVE_REGION_DNS", json!(dns)),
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
