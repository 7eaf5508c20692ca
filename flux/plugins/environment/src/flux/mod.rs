//! The folder of a cluster in `flux/clusters`.
//!
//! `cluster_settings` has the values, `sources` says what Flux reads, and `layers` what it applies.
//! `parts` chooses the optional parts of each layer, and `apps` adds the layers of the user's apps.
//! `kustomization` writes each from a template of the region's release, so the folder always fits
//! that release. `state` has what deploys at the merge: the `role` and the image tags. The root
//! Kustomization substitutes the role into the layers that depend on it.

mod apps;
mod cluster_settings;
mod followers;
mod kustomization;
mod layers;
mod mirrors;
mod parts;
mod patches;
mod public_names;
mod role;
mod secrets;
mod sources;
mod state;

use std::collections::BTreeMap;

use crate::cluster_file::ClusterFile;
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::names::CLUSTER_SETTINGS;
use crate::settings::Region;

use cluster_settings::settings_text;
pub(crate) use followers::promotion_script;
use kustomization::file_list;
use layers::Layers;
use parts::Parts;
pub use role::Role;
use role::RoleText;
pub(crate) use role::role_values;
pub use secrets::SecretFiles;
pub(crate) use secrets::secrets_placeholders;
pub(crate) use state::role_file;

/// Texts by their paths in a folder.
type Files = BTreeMap<String, String>;

/// Returns the texts of a cluster's files by their paths.
pub(crate) fn files(environment: &Environment, region: &Region) -> Result<Files> {
    let release = environment.release(region);
    let tree = environment.release_tree(release)?;
    if !tree.has_file(sources::INSTANCE_TEMPLATE) {
        return Err(EnvironmentError::Usage(format!(
            "the release `{release}` has no GitOps tree. Outside of the product's repository, use a \
             plugin that pins its own release. Install a published one, or run `make install` in a \
             clone that has the remote `origin`."
        )));
    }
    crate::migration::check_release(&tree, environment.name(), &region.name)?;
    let cluster = ClusterFile::new(environment, region);
    let layers = Layers {
        environment,
        region,
        release: &tree,
        parts: Parts::new(environment, region),
    };
    let mut files = without_role(&layers, &cluster)?;
    files.extend(with_role(&layers, RoleText::of(&cluster))?);
    let root = file_list(files.keys());
    files.insert("kustomization.yaml".to_owned(), root);
    files.extend(state::files(environment, &cluster));
    files.insert(ClusterFile::NAME.to_owned(), cluster.text());
    Ok(in_folder(&environment.cluster_folder(region), files))
}

/// Returns the manifests that are the same in both roles.
fn without_role(layers: &Layers<'_>, cluster: &ClusterFile) -> Result<Files> {
    let (environment, region) = (layers.environment, layers.region);
    let settings = settings_text(environment, region);
    let instance = sources::instance(environment, region, layers.release, cluster)?;
    let state = state::layer(layers).text(layers.release)?;
    let mut files = Files::from([
        (CLUSTER_SETTINGS.to_owned(), settings),
        ("flux-system/flux-instance.yaml".to_owned(), instance),
        ("state.yaml".to_owned(), state),
    ]);
    if let Some(release) = environment.release(region).pinned() {
        files.insert("release.yaml".to_owned(), sources::release(release));
    }
    let platform = layers.of_platform();
    let mut names: Vec<&str> = platform.iter().map(|it| it.name.as_str()).collect();
    names.extend(cluster.layers_with_role());
    patches::check_files(environment, &names)?;
    for layer in platform {
        files.insert(format!("{}.yaml", layer.name), layers.text(layer)?);
    }
    if let Some(secrets) = layers.secrets() {
        files.insert("secrets.yaml".to_owned(), secrets.text(layers.release)?);
    }
    let apps = environment.settings().apps_in(region);
    for (name, app) in apps.filter(|(_, app)| !app.database) {
        let text = apps::text(layers, name, app, None)?;
        files.insert(format!("app-{name}.yaml"), text);
    }
    Ok(files)
}

/// Returns the manifests of the database and of its clients.
fn with_role(layers: &Layers<'_>, role: RoleText) -> Result<Files> {
    let mut files = Files::new();
    for mut layer in layers.with_role(role) {
        role.mark(&mut layer);
        files.insert(format!("{}.yaml", layer.name), layers.text(layer)?);
    }
    for (name, app) in layers.environment.settings().database_apps() {
        let text = apps::text(layers, name, app, Some(role))?;
        files.insert(format!("app-{name}.yaml"), text);
    }
    Ok(files)
}

fn in_folder(folder: &str, files: Files) -> Files {
    let moved = |(name, text)| (format!("{folder}/{name}"), text);
    files.into_iter().map(moved).collect()
}
