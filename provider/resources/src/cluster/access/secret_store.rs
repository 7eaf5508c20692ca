//! The copy of a cluster's secrets in the cloud's secret store, which takes the place of the one in
//! the private state (docs/architecture-decisions/clusters.md).
//!
//! It changes only when a rotation is complete. Until then, [`super::secret_sources`] finds the new
//! CAs in the user data, as it does after a kill.

use clouds::tags::SECRET_STORE as TAG;
use clouds::{AnchorResource, AnchorTag, Cloud};
use talos::secrets::{SecretsBundle, SecretsError};
use tf_provider::Diagnostics;

use super::keyring::Keyring;
use crate::capabilities::require;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::cluster::Spec;
use crate::diagnostics;

pub(crate) fn is_used(anchor: &AnchorResource) -> bool {
    anchor.tags.contains_key(TAG)
}

/// The result of reading the copy.
pub(super) enum Stored {
    Keyring(Box<Keyring>),
    /// The copy does not exist, or is not a file of secrets.
    Missing,
    Denied(clouds::Error),
}

pub(super) fn unreadable(anchor: &AnchorResource, error: &clouds::Error) -> Diagnostics {
    let summary = format!("Cannot read the secrets of cluster `{}`", anchor.name);
    diagnostics::read_error(&summary, error).into()
}

/// Reads the copy, which may be that of another cluster.
pub(super) async fn read(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
) -> Result<Stored, Diagnostics> {
    let store = require(cloud.cluster_secrets(), "secret stores")?;
    let file = match store.read_cluster_secrets(anchor).await {
        Err(error @ clouds::Error::Denied { .. }) => return Ok(Stored::Denied(error)),
        other => other.map_err(|error| unreadable(anchor, &error))?,
    };
    let keyring = match file.map(|file| SecretsBundle::from_file(&file)) {
        Some(Ok((bundle, details))) => details
            .ca_generation
            .map(|generation| Keyring::new(bundle, generation)),
        // It must not count as missing, because the apply would then overwrite it.
        Some(Err(SecretsError::NewerVersion(version))) => {
            let object = "the copy in the secret store".to_owned();
            let error = clouds::Error::NewerVersion { object, version };
            return Err(unreadable(anchor, &error));
        }
        Some(Err(_)) | None => None,
    };
    Ok(keyring.map_or(Stored::Missing, |it| Stored::Keyring(Box::new(it))))
}

/// Writes or deletes the copy, as the plan says. During a rotation, it stays as it is.
pub(crate) async fn apply(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    plan: &ClusterModel,
    keyring: &Keyring,
) -> Result<(), Diagnostics> {
    let failed = |error| unwritable(anchor, plan, &error);
    if !plan.fills_secret_store() {
        return delete(cloud, anchor).await.map_err(failed);
    }
    if !is_used(anchor) {
        set_tag(cloud, anchor, true).await.map_err(failed)?;
    }
    let is_current = match read(cloud, anchor).await? {
        Stored::Keyring(it) => it.bundle == keyring.bundle && it.generation == keyring.generation,
        Stored::Missing => false,
        Stored::Denied(error) => return Err(unwritable(anchor, plan, &error)),
    };
    if is_current || keyring.is_rotating() {
        return Ok(());
    }
    write(cloud, anchor, plan, keyring).await
}

/// Writes the copy if it does not exist.
pub(crate) async fn write_if_missing(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    state: &ClusterModel,
    keyring: &Keyring,
) -> Result<(), Diagnostics> {
    match read(cloud, anchor).await? {
        Stored::Missing => write(cloud, anchor, state, keyring).await,
        Stored::Keyring(_) | Stored::Denied(_) => Ok(()),
    }
}

async fn write(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    model: &ClusterModel,
    keyring: &Keyring,
) -> Result<(), Diagnostics> {
    require(cloud.cluster_secrets(), "secret stores")?
        .write_cluster_secrets(anchor, &keyring.to_file(&Spec::require(model)?))
        .await
        .map_err(|error| unwritable(anchor, model, &error))
}

fn unwritable(anchor: &AnchorResource, model: &ClusterModel, error: &clouds::Error) -> Diagnostics {
    let summary = format!("Cannot store the secrets of cluster `{}`", anchor.name);
    let diagnostic = diagnostics::apply_error(&summary, error);
    let has_other_place = model.uses_secret_store() && !model.lists_machines();
    if !has_other_place || !matches!(error, clouds::Error::Denied { .. }) {
        return diagnostic.into();
    }
    let detail = format!(
        "{}\n\nTo store the secrets in the state instead, set `secrets_in_state = true`.",
        diagnostic.detail_text()
    );
    diagnostic.detail(detail).into()
}

/// Deletes the copy, if the cluster has one.
pub(crate) async fn delete(cloud: &dyn Cloud, anchor: &AnchorResource) -> clouds::Result<()> {
    let Some(store) = cloud.cluster_secrets().filter(|_| is_used(anchor)) else {
        return Ok(());
    };
    store.delete_cluster_secrets(anchor).await?;
    set_tag(cloud, anchor, false).await
}

async fn set_tag(cloud: &dyn Cloud, anchor: &AnchorResource, is_set: bool) -> clouds::Result<()> {
    let value = is_set.then(|| "true".to_owned());
    cloud
        .tag_anchor(anchor, &AnchorTag::Note { key: TAG, value })
        .await
}

pub(crate) fn drift_of_tag(anchor: &AnchorResource, state: &ClusterModel) -> Option<String> {
    (is_used(anchor) != state.fills_secret_store())
        .then(|| format!("the tag `{TAG}` does not match `secrets_in_state`"))
}
