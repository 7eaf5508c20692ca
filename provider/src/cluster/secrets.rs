//! The cluster's secrets: generates them, or reads them back from the user data of a control-plane node.

use clouds::{Cloud, Machine, MachineRole};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics};

use super::machines::BOOTSTRAP_TAG;
use crate::diagnostics;

/// Generates new secrets on a blocking thread, because the RSA key takes about a second.
pub(super) async fn generate() -> Result<SecretsBundle, Diagnostics> {
    match tokio::task::spawn_blocking(SecretsBundle::generate).await {
        Ok(Ok(secrets)) => Ok(secrets),
        Ok(Err(error)) => Err(generation_error(&error.to_string())),
        Err(error) => Err(generation_error(&error.to_string())),
    }
}

/// Returns secrets with which a plan can check configs.
pub(super) fn placeholder() -> Result<SecretsBundle, Diagnostics> {
    SecretsBundle::placeholder().map_err(|error| generation_error(&error.to_string()))
}

fn generation_error(problem: &str) -> Diagnostics {
    Diagnostic::error("Cannot generate the cluster's secrets").detail(format!("{problem}. No node was created.")).into()
}

/// Reads the secrets from the user data of a control-plane node. Prefers the node that bootstraps etcd.
pub(super) async fn read_back(cloud: &dyn Cloud, machines: &[Machine]) -> Result<Option<SecretsBundle>, Diagnostics> {
    let mut control_plane: Vec<&Machine> = machines.iter().filter(|machine| machine.role == MachineRole::ControlPlane).collect();
    control_plane.sort_by_key(|machine| (!machine.tags.contains_key(BOOTSTRAP_TAG), machine.index));
    for machine in control_plane {
        let summary = format!("Cannot read the user data of instance `{}`", machine.id);
        let user_data = cloud.user_data(&machine.id).await.map_err(|error| diagnostics::read_error(&summary, &error))?;
        let Some(user_data) = user_data else { continue };
        match SecretsBundle::from_machine_config(&user_data) {
            Ok(secrets) => return Ok(Some(secrets)),
            Err(error) => tracing::warn!(instance = machine.id, %error, "the user data has no secrets"),
        }
    }
    Ok(None)
}
