//! The names and folders that the steps of a release share.

use anyhow::{Result, ensure};

/// All crates have the version of the workspace.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");
pub(super) const TAG: &str = concat!("v", env!("CARGO_PKG_VERSION"));

pub(super) const PROVIDER: &str = "terraform-provider-inferadb";
pub(super) const PLUGIN: &str = "flux-inferadb";

pub(super) const REPOSITORY: &str = "inferadb/deploy";

/// The public key of all releases.
pub(super) const SIGNING_KEY: &str = "provider/package/signing-key.asc";

pub(super) const PROGRAMS_FOLDER: &str = ".build/programs";
pub(super) const RELEASE_FOLDER: &str = ".build/release";

/// The checksums of the provider. Their signature has the same name with `.sig`.
pub(super) fn provider_checksums() -> String {
    format!("{PROVIDER}_{VERSION}_SHA256SUMS")
}

/// The checksums of the plugin and the installer, which are signed in the same way.
pub(super) fn plugin_checksums() -> String {
    format!("{PLUGIN}_{VERSION}_checksums.txt")
}

/// The programs report the version in `Cargo.toml`, so a release cannot have another one.
pub(super) fn check_tag(tag: &str) -> Result<()> {
    ensure!(
        tag == TAG,
        "The tag is `{tag}`, but Cargo.toml has the version {VERSION}. Use the tag `{TAG}`, or \
         change Cargo.toml."
    );
    Ok(())
}
