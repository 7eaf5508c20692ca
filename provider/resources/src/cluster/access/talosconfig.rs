//! Reads the secrets through the Talos API with the credentials in `TALOSCONFIG`, if the cloud does
//! not return user data.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::{Machine, MachineRole};
use talos::client::{Clients, Identity};
use talos::secrets::SecretsBundle;
use talos::yaml::{self, Node};
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use super::machines::talos_addresses;

const VARIABLE: &str = "TALOSCONFIG";

/// Timeout for requests to nodes.
const NODE_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the secrets of the first control-plane node that responds, or `None` if `TALOSCONFIG` is
/// not set.
pub(crate) async fn read_secrets(
    machines: &[Machine],
) -> Result<Option<SecretsBundle>, Diagnostics> {
    let Some(path) = std::env::var_os(VARIABLE).filter(|path| !path.is_empty()) else {
        return Ok(None);
    };
    let invalid = |problem: &str| {
        Diagnostics::from(
            Diagnostic::error(format!("Cannot use the talosconfig `{}`", path.display())).detail(
                format!(
                    "{}. Correct the environment variable `{VARIABLE}` or the file.",
                    problem.trim_end_matches('.')
                ),
            ),
        )
    };
    let text = tokio::fs::read(&path)
        .await
        .and_then(|bytes| Ok(user_files::decode(&Zeroizing::new(bytes))?))
        .map(Zeroizing::new)
        .map_err(|error| invalid(&error.to_string()))?;
    let identity = identity(&text)
        .ok_or_else(|| invalid("Its current context has no `ca`, `crt` and `key` in base64"))?;
    let clients = Clients::new(&identity).map_err(|error| invalid(&error.to_string()))?;
    let nodes = talos_addresses(machines, MachineRole::ControlPlane);
    let responses = clients
        .each(nodes, NODE_TIMEOUT, |client| async move {
            client.machine_config().await
        })
        .await;
    let mut errors = Vec::new();
    for (node, response) in responses {
        match response.map(|config| SecretsBundle::from_machine_config(config.as_bytes())) {
            Ok(Ok(bundle)) => return Ok(Some(bundle)),
            Ok(Err(error)) => errors.push(format!("{node}: {error}")),
            Err(error) => errors.push(format!("{node}: {error}")),
        }
    }
    if errors.is_empty() {
        errors.push("they are stopped, or have no IP address".to_owned());
    }
    Err(
        Diagnostic::error("Cannot read the cluster's secrets from its nodes")
            .detail(format!(
                "No control-plane node returns its machine config: {}\n\nMake sure that \
                 Terraform can reach port 50000 of the nodes, and that the talosconfig `{}` is \
                 for this cluster and has the role `os:admin`.",
                errors.join("; "),
                path.display()
            ))
            .into(),
    )
}

/// Returns the credentials of the current context.
fn identity(text: &str) -> Option<Identity> {
    let documents = yaml::parse(text).ok()?;
    let document = documents.first()?;
    let name = document.get("context").and_then(Node::scalar)?;
    let context = document.get("contexts")?.get(name)?;
    let pem = |key: &str| {
        let bytes = STANDARD
            .decode(context.get(key)?.scalar()?)
            .ok()
            .map(Zeroizing::new)?;
        std::str::from_utf8(&bytes)
            .ok()
            .map(|text| Zeroizing::new(text.to_owned()))
    };
    Some(Identity::new(
        pem("ca")?.to_string(),
        pem("crt")?.to_string(),
        pem("key")?,
    ))
}
