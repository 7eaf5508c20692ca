//! The folder of a cluster in `flux/clusters`.
//!
//! `cluster_settings` has the values, `sources` says what Flux reads, and `layers` what it applies.
//! `parts` chooses the optional parts of each layer, and `apps` adds the layers of the user's apps.
//! The templates come from the region's release, so the folder always fits that release.

mod apps;
mod cluster_settings;
mod layers;
mod mirrors;
mod parts;
mod public_names;
mod secrets;
mod sources;

use std::collections::BTreeMap;

use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::settings::Region;

use cluster_settings::settings_text;
pub use cluster_settings::{
    APP_HOSTS, DATABASE_APPS, DNS_ADDRESS, GCP_PROJECT, HAS_ROUTERS, PAGES_NOBODY, SECRETS_REGION,
};
pub(crate) use cluster_settings::{existing_settings, replace_settings};
pub(crate) use secrets::secrets_placeholder;

/// Returns the texts of a cluster's files by their paths.
pub(crate) fn files(
    environment: &Environment,
    region: &Region,
) -> Result<BTreeMap<String, String>> {
    let release = environment.release(region);
    let tree = environment.release_tree(release)?;
    if !tree.has_file(sources::INSTANCE_TEMPLATE) {
        return Err(EnvironmentError::Usage(format!(
            "the release `{release}` has no GitOps tree. Outside of the product's repository, use a \
             plugin that pins its own release. Install a published one, or run `make install` in a \
             clone that has the remote `origin`."
        )));
    }
    let mut files = vec![
        (cluster_settings::FILE, settings_text(environment, region)),
        (
            "flux-system/flux-instance.yaml",
            sources::instance(environment, region, &tree)?,
        ),
    ];
    if let Some(release) = release.pinned() {
        files.push(("release.yaml", sources::release(release)));
    }
    let resources: Vec<&str> = files.iter().map(|(name, _)| *name).collect();
    let layers = layers::files(environment, region, &tree, &resources)?;
    let files = files
        .into_iter()
        .map(|(name, text)| (name.to_owned(), text));
    let folder = environment.cluster_folder(region);
    Ok(files
        .chain(layers)
        .map(|(name, text)| (format!("{folder}/{name}"), text))
        .collect())
}
