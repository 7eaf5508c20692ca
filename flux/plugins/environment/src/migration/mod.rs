//! The formats of a repository's files. No other module knows an earlier one.
//!
//! The environment's file, the deployed values, the roles and `cluster.yaml` have the key `format`.
//! A file without that key has format 1 or 2. Format 2 only lacks the key, so it is read as it is.
//! `format_1` has the sign of that format and its migration, `format_3` has the risks that needed no
//! acceptance until then, `format_4` has the folders that followed the branch, and `steps` has what
//! only the user can migrate. A key that a format has introduced names that format as `x-format` in its schema.
//!
//! `upgrade` writes the environment's file in the current format. A region's deployed values and
//! its cluster's folder keep their format until `apply` moves that region, because the plugin of
//! the region's release reads them in a failover. For the same reason, the roles have the oldest
//! format of all regions.

mod format_1;
mod format_3;
mod format_4;
mod steps;

use std::path::{Path, PathBuf};

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::error::{EnvironmentError, Result};
use crate::generated_file::GeneratedFile;
use crate::names::ROLE_SETTINGS;
use crate::settings::{FORMAT, schema};
use crate::yaml_edit;

pub(crate) use format_1::has_mixed_folders;
use format_4::FIRST_WITH_REVISION;
pub use format_4::ROLE_COMPONENT;
pub(crate) use steps::steps;

const KEY: &str = "format";
/// The first format whose files have the key. The plugins of earlier formats refuse the key.
const FIRST_WITH_KEY: u32 = 3;
const WITHOUT_KEY: u32 = 2;
/// The file in which a release names the format that its plugin writes.
const RELEASE_FILE: &str = "flux/templates/format";

/// What decides the files of a cluster's role, from its `cluster.yaml`.
#[derive(Clone, Copy)]
pub(crate) struct Cluster<'a> {
    pub(crate) environment: &'a str,
    pub(crate) format: Option<u32>,
    pub(crate) has_both_roles: bool,
}

/// Returns the file in a cluster's folder that has the role's values.
pub fn role_settings_file(folder: &Path) -> PathBuf {
    let component = Some(folder.join(ROLE_COMPONENT)).filter(|file| file.exists());
    let earlier = format_1::role_settings_file(folder).or(component);
    earlier.unwrap_or_else(|| folder.join(ROLE_SETTINGS))
}

/// Returns the files that give a cluster another role, if its folder has an earlier format.
pub(crate) fn with_role(
    tree: &Tree,
    folder: &str,
    cluster: Cluster<'_>,
    values: &[(&str, String)],
) -> Option<Vec<GeneratedFile>> {
    let first = format_1::with_role(tree, folder, values).map(|file| vec![file]);
    first.or_else(|| format_4::with_role(tree, folder, cluster, values))
}

/// Returns the format of values that have been through [`identify`].
pub(crate) fn of_values(values: &Json) -> u32 {
    let number = values[KEY].as_u64();
    number.map_or(WITHOUT_KEY, |number| number.try_into().unwrap_or(u32::MAX))
}

/// Returns the format that the plugin of a release writes.
pub(crate) fn of_release(release: &Tree) -> Result<u32> {
    if !release.has_file(RELEASE_FILE) {
        let is_first = format_1::is_release(release);
        return Ok(if is_first { 1 } else { WITHOUT_KEY });
    }
    release.text(RELEASE_FILE)?.trim().parse().map_err(|_| {
        EnvironmentError::Usage(format!(
            "`{RELEASE_FILE}` of the release is not a number. Use another release."
        ))
    })
}

/// Fails if this plugin cannot write a folder for a region's release.
pub(crate) fn check_release(release: &Tree, environment: &str, region: &str) -> Result<()> {
    let format = of_release(release)?;
    if format >= FIRST_WITH_REVISION {
        return Ok(());
    }
    Err(EnvironmentError::Usage(format!(
        "{region} has a release of format {format}, whose files only its own plugin writes. Install \
         that release, or run `flux inferadb upgrade {environment} --to RELEASE` for all regions."
    )))
}

/// Returns the value of the key `format` in a file of that format.
pub(crate) fn key_for(format: u32) -> Option<u32> {
    (format >= FIRST_WITH_KEY).then_some(format)
}

/// Adds the key `format` to values of format 1, which only the clusters' folders reveal. The values
/// are those of a region, or else those of the environment's file.
pub(crate) fn identify(tree: &Tree, environment: &str, region: Option<&str>, values: &mut Json) {
    if let Some(values) = values.as_object_mut()
        && !values.contains_key(KEY)
        && format_1::has_folder(tree, environment, region)
    {
        values.insert(KEY.to_owned(), json!(1));
    }
}

/// Returns values without what [`identify`] has added.
pub(crate) fn as_stored(values: &Json) -> Json {
    let mut stored = values.clone();
    if is_needed(values) {
        yaml_edit::set_in(&mut stored, &[KEY], &Json::Null);
    }
    stored
}

/// Fails for a file of a later release. Its keys can mean something else.
pub(crate) fn refuse_newer(file: &str, values: &Json) -> Result<()> {
    let format = of_values(values);
    if format <= FORMAT {
        return Ok(());
    }
    Err(EnvironmentError::Usage(format!(
        "`{file}` has format {format}, but this plugin only reads formats up to {FORMAT}. Install \
         the release that the environment's file names in `release`, and run the command again."
    )))
}

/// Returns whether values mean something else in the current format.
pub(crate) fn is_needed(values: &Json) -> bool {
    of_values(values) == 1
}

/// Returns whether the store of a region with these deployed values lacks secrets that the current
/// format needs, such as the age keys of the apps.
pub(crate) fn needs_new_secrets(deployed: &Json) -> bool {
    of_values(deployed) == 1
}

/// Changes values so that they mean the same in the current format.
pub(crate) fn migrate(values: &mut Json) {
    for (path, value) in edits(&values.clone()) {
        yaml_edit::set_in(values, &path, &value);
    }
}

/// Like [`migrate`] for the text of an environment's file. The user's comments stay.
pub(crate) fn migrate_text(
    tree: &Tree,
    environment: &str,
    file: &str,
    text: &str,
) -> Result<String> {
    let mut values = crate::read_values(file, text)?;
    identify(tree, environment, None, &mut values);
    refuse_newer(file, &values)?;
    let edit = |text: String, (path, value): (Vec<&str>, Json)| {
        yaml_edit::set(file, &text, &path, &value).map_err(|error| {
            let wanted = yaml_edit::inline(&value);
            EnvironmentError::Usage(format!("{error} Give that key the value `{wanted}`."))
        })
    };
    edits(&values).into_iter().try_fold(text.to_owned(), edit)
}

/// Returns the keys to set, each with its path. Null removes a key.
fn edits(values: &Json) -> Vec<(Vec<&str>, Json)> {
    if !is_needed(values) {
        return Vec::new();
    }
    let mut edits = format_1::edits(values);
    edits.push((vec![KEY], json!(FORMAT)));
    edits
}

/// Returns the path of a key in these values that the plugins of a format refuse.
fn key_after(format: u32, schema: &Json, values: &Json) -> Option<String> {
    values.as_object()?.iter().find_map(|(key, value)| {
        let own = schema["properties"].get(key);
        let own = own.unwrap_or(&schema["additionalProperties"]);
        if own["x-format"].as_u64() > Some(format.into()) {
            return Some(key.clone());
        }
        key_after(format, own, value).map(|inner| format!("{key}.{inner}"))
    })
}

/// Returns the text of an environment's file in the newest format that this plugin and the plugins
/// of all its releases read, and that format.
pub(crate) fn for_releases(
    tree: &Tree,
    environment: &str,
    (file, text): (&str, &str),
    releases: &[u32],
) -> Result<(String, u32)> {
    let mut values = crate::read_values(file, text)?;
    identify(tree, environment, None, &mut values);
    let oldest = releases.iter().copied().fold(FORMAT, u32::min);
    let has_revision = |format: &u32| *format >= FIRST_WITH_REVISION;
    let together = |format: u32| {
        format!(
            "the regions of {environment} can only leave format {format} together. Run `upgrade` \
             without a region. To try the release in one region first, then run `flux inferadb \
             apply {environment} REGION`."
        )
    };
    let no_way_back = |format: u32| {
        format!(
            "that release only reads format {format}, which {environment} has left. If you have \
             applied the upgrade in no region, revert its commit. Otherwise, choose a later release."
        )
    };
    let refusal = match (of_values(&values), oldest) {
        (1, 1) if releases.iter().all(|format| *format == 1) => return Ok((text.to_owned(), 1)),
        (1, 1) => together(1),
        (1, WITHOUT_KEY) => format!(
            "that release cannot upgrade {environment} from format 1. Choose a later release."
        ),
        (_, 1) => no_way_back(1),
        // An earlier plugin would write a folder or a role that such a cluster never reads.
        (current, _) if has_revision(&current) && !has_revision(&oldest) => no_way_back(oldest),
        _ if !has_revision(&oldest) && releases.iter().any(has_revision) => together(oldest),
        (current, _) => {
            let mut text = migrate_text(tree, environment, file, text)?;
            let migrated = yaml_edit::parse(file, &text)?.to_json();
            let mut edits = format_3::edits(&migrated, current, oldest);
            edits.push((KEY, json!(key_for(oldest))));
            for (key, value) in edits {
                text = yaml_edit::set(file, &text, &[key], &value)?;
            }
            let result = yaml_edit::parse(file, &text)?.to_json();
            let Some(key) = key_after(oldest, schema(), &result) else {
                return Ok((text, oldest));
            };
            format!(
                "that release does not know the key `{key}`. Remove the key, so that its default \
                 applies, or choose a later release."
            )
        }
    };
    Err(EnvironmentError::Usage(refusal))
}
