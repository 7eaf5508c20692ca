//! What commands have decided about an environment. It is apart from the user's file, so that no
//! edit or revert of that file changes a database role or a running release.

use std::collections::BTreeMap;

use inferadb_fleet::repository::tree::Tree;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::error::{EnvironmentError, Result};
use crate::generated_file::source_of;
use crate::settings::{Region, Release, Settings};
use crate::yaml_edit;

#[derive(Clone, Debug)]
pub(crate) struct Records {
    pub(crate) roles: Roles,
    /// The release of each permanent region's cluster.
    pub(crate) applied: BTreeMap<String, Release>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Roles {
    pub(crate) active_region: String,
    /// The images that the active region verified while it was a standby.
    #[serde(default)]
    pub(crate) held_images: Vec<String>,
}

impl Roles {
    pub(crate) fn text(&self) -> String {
        let mut text = "# The region whose database accepts writes. Only `flux inferadb failover` changes it.\n".to_owned();
        text += &yaml_edit::entry("active_region", &json!(self.active_region), 0);
        if !self.held_images.is_empty() {
            text +=
                "# It verified these images as a standby, and starts them without the registry.\n";
            text += &yaml_edit::entry("held_images", &json!(self.held_images), 0);
        }
        text
    }
}

impl Records {
    /// Reads both files. In a new environment, the first region is active. A new region starts
    /// with the release that it should run.
    pub(crate) fn read(tree: &Tree, name: &str, settings: &Settings) -> Result<Self> {
        let has_cluster = |region: &Region| {
            let folder = format!("flux/clusters/{}", settings.cluster_name(name, region));
            tree.text(&format!("{folder}/cluster-settings.yaml"))
                .is_ok_and(|text| source_of(&text) == Some(name))
        };
        let is_new = !settings.regions.iter().any(has_cluster);
        let mut names = settings.regions.iter().map(|region| &region.name);
        let roles = read(tree, &roles_file(name), is_new)?.unwrap_or_else(|| Roles {
            active_region: names.clone().next().cloned().unwrap_or_default(),
            held_images: Vec::new(),
        });
        if !names.any(|region| *region == roles.active_region) {
            return Err(EnvironmentError::Usage(format!(
                "`{}` is the active region of {name}, but is not in `regions`. Restore it, and run \
                 `flux inferadb failover` first. If it has no cluster, change `{}`.",
                roles.active_region,
                roles_file(name)
            )));
        }
        let recorded: BTreeMap<String, Release> =
            read(tree, &applied_file(name), is_new)?.unwrap_or_default();
        let mut applied = BTreeMap::new();
        for region in settings.regions.iter().filter(|region| !region.drill) {
            let release = recorded.get(&region.name).or(region.release.as_ref());
            applied.insert(
                region.name.clone(),
                release.unwrap_or(&settings.release).clone(),
            );
        }
        Ok(Self { roles, applied })
    }

    pub(crate) fn applied_text(&self) -> String {
        let mut text =
            "# The release that each cluster follows. Only `flux inferadb apply` changes it.\n"
                .to_owned();
        for (region, release) in &self.applied {
            text += &yaml_edit::entry(region, &json!(release), 0);
        }
        text
    }
}

pub(crate) fn roles_file(environment: &str) -> String {
    format!("environments/{environment}.roles.yaml")
}

pub(crate) fn applied_file(environment: &str) -> String {
    format!("environments/{environment}.applied.yaml")
}

/// Reads a record. Once clusters exist, a missing file is an error, because a default could undo a
/// failover or skip `apply`.
fn read<T: DeserializeOwned>(tree: &Tree, file: &str, may_be_missing: bool) -> Result<Option<T>> {
    let unusable = |why: &str| {
        EnvironmentError::Usage(format!("`{file}` {why}. Restore it from Git's history."))
    };
    match (tree.has_file(file), may_be_missing) {
        (false, true) => Ok(None),
        (false, false) => Err(unusable("does not exist")),
        (true, _) => T::deserialize(yaml_edit::parse(file, &tree.text(file)?)?.to_json())
            .map(Some)
            .map_err(|error| unusable(&format!("is invalid: {error}"))),
    }
}
