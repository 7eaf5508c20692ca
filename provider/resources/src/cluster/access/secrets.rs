//! Generates the secrets of a new cluster, or takes those of the user.

use clouds::Machine;
use talos::secrets::{ClusterDetails, SecretsBundle, SecretsError};
use tf_provider::{Diagnostic, Diagnostics, path};

use super::keyring::Keyring;
use super::machines::{CAS_TAG, generation_in};
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::machine_config::has_secrets;

/// Generates new secrets on a blocking thread, because the RSA key takes about a second.
pub(crate) async fn generate() -> Result<SecretsBundle, Diagnostics> {
    match tokio::task::spawn_blocking(SecretsBundle::generate).await {
        Ok(Ok(secrets)) => Ok(secrets),
        Ok(Err(error)) => Err(generation_error(&error.to_string())),
        Err(error) => Err(generation_error(&error.to_string())),
    }
}

/// Returns secrets with which a plan can check configs.
pub(crate) fn placeholder() -> Result<SecretsBundle, Diagnostics> {
    SecretsBundle::placeholder().map_err(|error| generation_error(&error.to_string()))
}

fn generation_error(problem: &str) -> Diagnostics {
    Diagnostic::error("Cannot generate the cluster's secrets")
        .detail(format!("{problem}. No node was created."))
        .into()
}

/// Returns the secrets in `secrets_wo`, or `None` if it is null or unknown.
pub(crate) fn of_user(model: &ClusterModel) -> Result<Option<SecretsBundle>, Diagnostic> {
    Ok(file_of_user(model)?.map(|(secrets, _)| secrets))
}

/// Returns the secrets in `secrets_wo`, if one of these machines was created with them.
pub(crate) fn of_user_for(
    model: &ClusterModel,
    machines: &[Machine],
) -> Result<Option<Keyring>, Diagnostic> {
    let keyring = |secrets: SecretsBundle| {
        let machine = machines
            .iter()
            .find(|it| has_secrets(&it.bundle_fingerprint, &secrets))?;
        Some(Keyring::new(secrets, generation_in(&machine.tags, CAS_TAG)))
    };
    Ok(of_user(model)?.and_then(keyring))
}

fn file_of_user(
    model: &ClusterModel,
) -> Result<Option<(SecretsBundle, ClusterDetails)>, Diagnostic> {
    let Some(file) = model.secrets_wo.as_str() else {
        return Ok(None);
    };
    let content = SecretsBundle::from_file(file.as_bytes()).map_err(|error| {
        // An error of the parser can quote the file.
        let problem = match error {
            SecretsError::UnreadableFile(_) => "it is not valid YAML".to_owned(),
            other => other.to_string(),
        };
        Diagnostic::error("Invalid `secrets_wo`")
            .detail(format!(
                "The file cannot be used: {problem}. Create it with `talosctl gen secrets`."
            ))
            .at(path!("secrets_wo"))
    })?;
    Ok(Some(content))
}

/// Fails if a new cluster would get CAs from `secrets_wo` that a rotation may have revoked. A file
/// that does not name its generation has generation 0. A restore takes its CAs from the snapshot.
pub(crate) fn check_generation_of_user(model: &ClusterModel) -> Result<(), Diagnostic> {
    let (Some((_, details)), Some(&planned)) = (file_of_user(model)?, model.ca_generation.known())
    else {
        return Ok(());
    };
    let generation = details.ca_generation.unwrap_or(0);
    if !model.restore_from.is_null() || i64::from(generation) >= planned {
        return Ok(());
    }
    Err(Diagnostic::error("`secrets_wo` would bring revoked CAs back")
        .detail(format!(
            "The file has the CAs of generation {generation}, but `ca_generation` is {planned}. \
             Credentials from before the rotation would work in the new cluster. Remove \
             `secrets_wo` to get new CAs. To use the file, destroy the cluster if it exists, and \
             create it with `ca_generation = {generation}`."
        ))
        .at(path!("secrets_wo")))
}

/// Fails if `secrets_wo` differs from the secrets of the existing cluster, which cannot change.
pub(crate) fn check_those_of_user(
    model: &ClusterModel,
    actual: &Keyring,
) -> Result<(), Diagnostic> {
    if of_user(model)?.is_none_or(|secrets| are_same(&secrets, actual)) {
        return Ok(());
    }
    Err(Diagnostic::error("`secrets_wo` has the secrets of another cluster")
        .detail(
            "A cluster keeps the secrets that its first node got, or those of its snapshot. Remove \
             `secrets_wo`. To replace the CAs, increase `ca_generation`. To create the cluster \
             again with these secrets, destroy it first.",
        )
        .at(path!("secrets_wo")))
}

/// Returns whether both are the secrets of one cluster. After a rotation, the CAs differ, so only
/// the key of the service accounts is compared.
fn are_same(secrets: &SecretsBundle, actual: &Keyring) -> bool {
    if actual.generation == 0 {
        return secrets.fingerprint() == actual.bundle.fingerprint();
    }
    secrets.service_account_keys().ok() == actual.bundle.service_account_keys().ok()
}
