//! Admin credentials for the Talos and Kubernetes APIs, signed with the cluster's own certificate
//! authorities.

use clouds::MachineRole;
use talos::client::Identity;
use talos::credentials;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::model::ClusterModel;
use crate::cluster::spec::admins::ADMIN_GROUP;
use crate::cluster::spec::endpoints::host;

/// Lifetime of the certificates that the provider uses itself. It is longer than any operation.
pub(crate) const RUN_LIFETIME: time::Duration = time::Duration::hours(24);

/// Lifetime of the certificates in the state. Talos uses the same.
const STATE_LIFETIME: time::Duration = time::Duration::days(365);

/// The Kubernetes user of the kubeconfig in the state, which every reader of the state shares.
const STATE_USER: &str = "terraform-state";

/// Returns credentials for the Talos API with the role `os:admin`.
pub(crate) fn talos_identity(secrets: &SecretsBundle) -> Result<Identity, Diagnostics> {
    Identity::talos_admin(secrets, RUN_LIFETIME).map_err(|error| invalid(&error.to_string()))
}

/// Returns the `kubeconfig` and `talosconfig` attributes.
pub(crate) fn for_state(
    model: &ClusterModel,
    secrets: &SecretsBundle,
) -> Result<(String, String), Diagnostics> {
    let name = model.name.require("name")?;
    let endpoint = model.endpoint.require("endpoint")?;
    let talos_endpoint = model
        .talos_endpoint
        .as_str()
        .unwrap_or(host(endpoint))
        .to_owned();
    let nodes: Vec<String> = model
        .nodes
        .known()
        .into_iter()
        .flatten()
        .filter_map(|(_, node)| node.known())
        .filter(|node| node.role.as_str() == Some(MachineRole::ControlPlane.as_str()))
        .filter_map(|node| node.private_ip.as_str().map(str::to_owned))
        .collect();
    let groups = [ADMIN_GROUP.to_owned()];
    let client = credentials::kubernetes_certificate(secrets, STATE_USER, &groups, STATE_LIFETIME)
        .map_err(|error| invalid(&error.to_string()))?;
    let kubeconfig = credentials::kubeconfig(secrets, name, endpoint, &client);
    let talosconfig =
        credentials::admin_talosconfig(secrets, name, &[talos_endpoint], &nodes, STATE_LIFETIME)
            .map_err(|error| invalid(&error.to_string()))?;
    Ok((kubeconfig.to_string(), talosconfig.to_string()))
}

pub(crate) fn invalid(problem: &str) -> Diagnostics {
    Diagnostic::error("Cannot use the cluster's admin credentials")
        .detail(problem.to_owned())
        .into()
}
