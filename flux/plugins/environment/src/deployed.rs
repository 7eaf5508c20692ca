//! What commands have decided about an environment. It is apart from the user's file, so that no
//! edit or revert of that file changes a database role or a running cluster.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::changes::DeployedValues;
use crate::error::{EnvironmentError, Result};
use crate::generated_file::source_of;
use crate::names::CLUSTER_SETTINGS;
use crate::settings::{Region, Settings};
use crate::{migration, user_patches, yaml_edit};

#[derive(Clone, Debug)]
pub(crate) struct Deployed {
    pub(crate) roles: Roles,
    /// The address of the active region's DNS Service. Older deployed values may lack that region.
    pub(crate) active_dns: Ipv4Addr,
    /// What each permanent region on a cloud has deployed, including those that left the file.
    pub(crate) applied: BTreeMap<String, DeployedValues>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Roles {
    pub(crate) format: Option<u32>,
    pub(crate) active_region: String,
    /// The images that the active region verified while it was a standby.
    #[serde(default)]
    pub(crate) held_images: Vec<String>,
}

impl Roles {
    pub(crate) fn text(&self) -> String {
        let format = self.format.map(|format| format!("format: {format}\n"));
        let mut text = format.unwrap_or_default();
        text += "# The region whose database accepts writes. Only `flux inferadb failover` changes it.\n";
        text += &yaml_edit::entry("active_region", &json!(self.active_region), 0);
        if !self.held_images.is_empty() {
            text +=
                "# It verified these images as a standby, and starts them without the registry.\n";
            text += &yaml_edit::entry("held_images", &json!(self.held_images), 0);
        }
        text
    }
}

impl Deployed {
    /// Reads the files. In a new environment, the first permanent region is active. A new region
    /// starts with the values of the file.
    pub(crate) fn read(
        tree: &Tree,
        name: &str,
        settings: &Settings,
        values: &Json,
    ) -> Result<Self> {
        let has_cluster = |region: &Region| {
            let folder = format!("flux/clusters/{}", settings.cluster_name(name, region));
            tree.text(&format!("{folder}/{CLUSTER_SETTINGS}"))
                .is_ok_and(|text| source_of(&text) == Some(name))
        };
        let permanent = || settings.regions.iter().filter(|region| !region.drill);
        let mut applied = read_applied(tree, name, values)?;
        for (region, current) in &mut applied {
            migration::refuse_newer(&applied_file(name, region), &current.values)?;
            // This plugin generates the region's folder, which then no longer reveals the format.
            if current.has_release_of(values, region) {
                migration::migrate(&mut current.values);
            }
        }
        let is_new = applied.is_empty() && !settings.regions.iter().any(has_cluster);
        let roles = read(tree, &roles_file(name), is_new)?.unwrap_or_else(|| Roles {
            format: settings.format.and_then(migration::key_for),
            active_region: permanent().next().map_or_default(|it| it.name.clone()),
            held_images: Vec::new(),
        });
        let Some(active) = permanent().find(|region| region.name == roles.active_region) else {
            return Err(EnvironmentError::Usage(format!(
                "`{}` is the active region of {name}, but is not a permanent one in `regions`. \
                 Restore it, and run `flux inferadb failover` first. If it has no cluster, change \
                 `{}`.",
                roles.active_region,
                roles_file(name)
            )));
        };
        // Dev runs the working tree, and a drill starts with the file as it is then.
        for region in permanent().filter(|_| settings.profile.is_on_cloud()) {
            if has_cluster(region) && !applied.contains_key(&region.name) {
                return Err(EnvironmentError::Usage(format!(
                    "`{}` does not exist. Restore it from Git's history. If the region was that of \
                     a drill, set `drill` again: it cannot change.",
                    applied_file(name, &region.name)
                )));
            }
            let current = applied.entry(region.name.clone());
            current.or_insert_with(|| DeployedValues::new(values));
        }
        Ok(Self {
            active_dns: active.dns_address(),
            roles,
            applied,
        })
    }

    /// Returns the decisions of a new environment with only one region, and without `apply`.
    pub(crate) fn alone(region: &Region) -> Self {
        Self {
            roles: Roles {
                format: None,
                active_region: region.name.clone(),
                held_images: Vec::new(),
            },
            active_dns: region.dns_address(),
            applied: BTreeMap::new(),
        }
    }
}

/// Returns the environment's file as the active region runs it.
pub(crate) fn deployed_text(tree: &Tree, name: &str) -> Result<String> {
    let roles: Option<Roles> = read(tree, &roles_file(name), false)?;
    let mut regions = read_applied(tree, name, &Json::Null)?;
    let current = roles.and_then(|roles| regions.remove(&roles.active_region));
    let undeployed =
        || EnvironmentError::Usage(format!("no region of {name} has stored its values"));
    Ok(DeployedValues::new(&user_patches::without(
        &current.ok_or_else(undeployed)?.values,
    ))
    .text())
}

/// Reads the deployed values of all regions in their own formats, with the image tags of the file's
/// `values`.
pub(crate) fn read_applied(
    tree: &Tree,
    name: &str,
    values: &Json,
) -> Result<BTreeMap<String, DeployedValues>> {
    let folder = applied_folder(name);
    let mut regions = BTreeMap::new();
    for file in tree.files_below(&folder) {
        let Some(region) = file[folder.len() + 1..].strip_suffix(".yaml") else {
            continue;
        };
        let content = parse_any_format(file, &tree.text(file)?)?;
        let mut current = DeployedValues::from_file(content).map_err(|why| invalid(file, &why))?;
        migration::identify(tree, name, Some(region), &mut current.values);
        if !current.values["regions"][region].is_object() || current.release(region).is_none() {
            return Err(invalid(
                file,
                &format!("it lacks `{region}` or its release"),
            ));
        }
        current.follow_tags(values, region);
        regions.insert(region.to_owned(), current);
    }
    Ok(regions)
}

pub(crate) fn roles_file(environment: &str) -> String {
    format!("environments/{environment}.roles.yaml")
}

pub(crate) fn applied_folder(environment: &str) -> String {
    format!("environments/{environment}.applied")
}

pub(crate) fn applied_file(environment: &str, region: &str) -> String {
    format!("{}/{region}.yaml", applied_folder(environment))
}

/// Reads a file. Once clusters exist, a missing file is an error, because a default could undo a
/// failover or skip `apply`.
pub(crate) fn read<T: DeserializeOwned>(
    tree: &Tree,
    file: &str,
    may_be_missing: bool,
) -> Result<Option<T>> {
    match (tree.has_file(file), may_be_missing) {
        (false, true) => Ok(None),
        (false, false) => Err(missing(file)),
        (true, _) => parse(file, &tree.text(file)?).map(Some),
    }
}

/// Reads the text of a file that only commands write. Fails for the format of a later release.
pub(crate) fn parse<T: DeserializeOwned>(file: &str, text: &str) -> Result<T> {
    let values: Json = parse_any_format(file, text)?;
    migration::refuse_newer(file, &values)?;
    T::deserialize(values).map_err(|error| invalid(file, &error.to_string()))
}

pub(crate) fn parse_any_format<T: DeserializeOwned>(file: &str, text: &str) -> Result<T> {
    let values = yaml::parse_strict(text).map_err(|error| invalid(file, &error.to_string()))?;
    T::deserialize(values.to_json()).map_err(|error| invalid(file, &error.to_string()))
}

pub(crate) fn missing(file: &str) -> EnvironmentError {
    EnvironmentError::Usage(format!(
        "`{file}` does not exist. Restore it from Git's history."
    ))
}

pub(crate) fn invalid(file: &str, why: &str) -> EnvironmentError {
    EnvironmentError::Usage(format!(
        "`{file}` is invalid: {}. Restore it from Git's history.",
        why.trim_end_matches('.')
    ))
}
