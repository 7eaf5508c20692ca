//! Finds releases and their files.

use std::io::ErrorKind;
use std::path::Path;

use inferadb_fleet::release::{ReleaseSource, built_from, description_file};
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::PAGES;
use semver::Version;
use serde::Deserialize as _;
use serde_json::{Map, Value as Json};

use crate::changes::DeployedValues;
use crate::deployed::read_applied;
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::generated_file::source_of;
use crate::migration;
use crate::settings::{PinnedRelease, Release};
use crate::validation::check_value;

/// The folders that say which release an environment has. Each command reads them before it starts.
const FOLDERS: [&str; 2] = ["environments", "flux/clusters"];

/// Only the product's own repository has these files.
const PRODUCT_FILES: [&str; 2] = ["flux/templates/format", "terraform/prices.yaml"];

impl Release {
    /// Returns the release of the running plugin, which the installer writes beside it. A plugin
    /// that was only built has none.
    pub fn own() -> Result<Option<Self>> {
        let unusable = |why: &dyn std::fmt::Display| {
            EnvironmentError::Usage(format!(
                "cannot read the plugin's `release.json`: {why}. Install the plugin again."
            ))
        };
        match description_file().and_then(std::fs::read) {
            Ok(content) => serde_json::from_slice(&content).map_err(|error| unusable(&error)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(unusable(&error)),
        }
    }

    /// Returns the commit that the running plugin was built from, if others can read it.
    pub fn built_from() -> Option<Self> {
        let (git, commit) = built_from()?;
        Some(Self::Pinned(PinnedRelease {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            git: git.to_owned(),
            commit: commit.to_owned(),
            oci: None,
            digest: None,
            signer: None,
            downloads: None,
            installer_sha256: None,
        }))
    }

    /// Returns the release for a new environment. Without the installer, that is `local` in the
    /// product's repository, and elsewhere the commit that the plugin was built from.
    pub fn for_new_environment(root: &Path) -> Result<Self> {
        let is_product = PRODUCT_FILES.iter().any(|file| root.join(file).exists());
        let built = || Self::built_from().filter(|_| !is_product);
        Ok(Self::own()?.or_else(built).unwrap_or(Self::Local))
    }

    /// Returns the release whose plugin generates an environment: the newest in its file, or a
    /// region's if versions are equal. Other keys are not read, since this plugin may not know them.
    pub fn of_environment(root: &Path, name: &str) -> Result<Option<Self>> {
        Self::in_tree(&Tree::from_parts_of_folder(root, &FOLDERS)?, name)
    }

    /// Returns the newest release that a region of an environment runs, whatever its file says. Only
    /// a release whose plugin reads the files of all regions counts.
    pub fn deployed_in(root: &Path, name: &str) -> Result<Option<Self>> {
        let tree = Tree::from_parts_of_folder(root, &FOLDERS)?;
        let mut regions = read_applied(&tree, name, &Json::Null)?;
        let format_of = |region: &DeployedValues| migration::of_values(&region.values);
        let newest = regions.values().map(format_of).max();
        regions.retain(|_, region| Some(format_of(region)) == newest);
        if migration::has_mixed_folders(&tree, name) {
            regions.retain(|_, region| !migration::is_needed(&region.values));
        }
        let releases: Vec<Json> = (regions.iter())
            .map(|(region, current)| serde_json::json!(current.release(region)))
            .collect();
        Ok(Self::newest(releases.iter()))
    }

    pub(crate) fn in_tree(tree: &Tree, name: &str) -> Result<Option<Self>> {
        let file = file_of(name);
        if !tree.has_file(&file) {
            return Ok(None);
        }
        let values = crate::read_values(&file, &tree.text(&file)?)?;
        let regions = values["regions"]
            .as_object()
            .into_iter()
            .flat_map(Map::values);
        let owners = std::iter::once(&values).chain(regions);
        Ok(Self::newest(owners.filter_map(|it| it.get("release"))))
    }

    fn newest<'a>(values: impl Iterator<Item = &'a Json>) -> Option<Self> {
        values
            // The name of a release becomes part of a program's path.
            .filter(|value| check_value(&["release"], value).is_ok())
            .filter_map(|value| Self::deserialize(value).ok())
            .max_by_key(|release| Version::parse(&release.pinned()?.version).ok())
    }
}

impl Environment {
    /// Returns the environment that has generated a cluster's folder, in any release.
    pub fn of_cluster(root: &Path, cluster: &str) -> Option<String> {
        let file = format!("flux/clusters/{cluster}/cluster-settings.yaml");
        let text = Tree::from_parts_of_folder(root, &FOLDERS)
            .ok()?
            .text(&file)
            .ok()?;
        source_of(&text).map(str::to_owned)
    }

    /// Returns the folders `flux` and `terraform` of a release. It is downloaded once.
    pub fn release_tree(&self, release: &Release) -> Result<Tree> {
        let Some(release) = release.pinned() else {
            if PRODUCT_FILES.iter().any(|file| self.tree.has_file(file)) {
                return Ok(self.tree.clone());
            }
            let cause = match Release::own()?.or_else(Release::built_from) {
                Some(_) => "Pin a release with the key `release`",
                None => {
                    "This plugin knows no release. Install a published one, or build it from a \
                     clone whose remote `origin` has an HTTPS or SSH URL"
                }
            };
            return Err(EnvironmentError::Usage(format!(
                "the release `local` only works in the product's own repository. {cause}: \
                 {PAGES}/docs/deploy/install.md"
            )));
        };
        let source = match release.artifact() {
            Some((url, digest)) => ReleaseSource::oci(url, digest),
            None => ReleaseSource::git(&release.git, &release.commit),
        };
        Ok(source?.files()?)
    }
}
