//! The API token of the cloud controller manager, on clouds whose machines have no identity.
//!
//! The token is not in the inline manifest, because everyone with the Talos role `os:reader` could
//! read it there.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::TokenSecret;
use talos::lifecycle::Operation;
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use super::errors::short_wait_error;
use super::run::Run;

/// Creates or updates the Secret, if the cluster has a token. The controller's pods wait for it.
pub(crate) async fn apply_token(
    run: &Run<'_>,
    operation: &Operation<'_>,
) -> Result<(), Diagnostics> {
    let secret = run
        .spec
        .cloud()
        .descriptor()
        .cloud_controller
        .as_ref()
        .and_then(|controller| controller.token_secret.as_ref());
    let Some((TokenSecret { name, key }, token)) = secret.zip(run.spec.controller_token.as_ref())
    else {
        return Ok(());
    };
    let encoded = Zeroizing::new(STANDARD.encode(token.as_bytes()));
    let manifest = Zeroizing::new(format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{ name: {name}, namespace: kube-system }}\n\
         data: {{ {key}: '{}' }}\n",
        *encoded
    ));
    let applied = operation.apply_inline_manifest(&manifest, false).await;
    applied.map_err(|error| short_wait_error(error, "Check that the Kubernetes API responds."))
}

/// Updates the Secret of a running controller.
pub(crate) async fn replace_token(
    run: &Run<'_>,
    operation: &Operation<'_>,
) -> Result<(), Diagnostics> {
    let Some(controller) = &run.spec.cloud().descriptor().cloud_controller else {
        return Ok(());
    };
    apply_token(run, operation).await?;
    run.recorder.warn(
        Diagnostic::warning("Running pods keep the previous controller token").detail(format!(
            "Before you revoke it, run `kubectl -n kube-system rollout restart daemonset/{}`, and \
             restart the CSI controller.",
            controller.name
        )),
    );
    Ok(())
}
