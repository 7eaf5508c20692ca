//! Generates the secrets of a new cluster.

use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics};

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
