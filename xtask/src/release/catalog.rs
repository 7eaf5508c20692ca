//! The plugin's entry in a catalog, which `flux plugin install` reads.

use std::cmp::Reverse;

use anyhow::{Context as _, Result, ensure};
use semver::Version;
use serde::{Deserialize, Serialize};

use super::names::{PLUGIN, VERSION};

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Manifest {
    api_version: String,
    kind: String,
    name: String,
    description: String,
    homepage: String,
    source: String,
    bin: String,
    versions: Vec<Release>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Release {
    version: String,
    platforms: Vec<Download>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Download {
    pub(super) os: String,
    pub(super) arch: String,
    pub(super) url: String,
    pub(super) checksum: String,
}

/// Returns the releases in the manifest of an earlier release.
pub(super) fn earlier_releases(manifest: &[u8]) -> Result<Vec<Release>> {
    let manifest: Manifest =
        serde_saphyr::from_slice(manifest).context("It is not a manifest of the plugin.")?;
    ensure!(
        manifest
            .versions
            .iter()
            .all(|release| release.version != VERSION),
        "It already has the version {VERSION}."
    );
    Ok(manifest.versions)
}

/// Returns the manifest of this release and the earlier ones.
pub(super) fn manifest(
    repository: &str,
    downloads: Vec<Download>,
    earlier: Vec<Release>,
) -> Result<String> {
    let mut releases = Vec::new();
    for release in earlier.into_iter().chain([Release {
        version: VERSION.to_owned(),
        platforms: downloads,
    }]) {
        let version = Version::parse(&release.version).with_context(|| {
            format!(
                "`{}` is not a version. Correct the previous manifest.",
                release.version
            )
        })?;
        releases.push((version, release));
    }
    // Flux installs the first version by default, so the newest release comes first and
    // pre-releases come last.
    releases.sort_by_key(|(version, _)| Reverse((version.pre.is_empty(), version.clone())));
    Ok(serde_saphyr::to_string(&Manifest {
        api_version: "cli.fluxcd.io/v1beta1".to_owned(),
        kind: "Plugin".to_owned(),
        name: "inferadb".to_owned(),
        description:
            "Builds, validates and compares a whole Flux fleet offline, and adds regions to it"
                .to_owned(),
        homepage: repository.to_owned(),
        source: repository.to_owned(),
        bin: PLUGIN.to_owned(),
        versions: releases.into_iter().map(|(_, release)| release).collect(),
    })?)
}
