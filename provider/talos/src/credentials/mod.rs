//! Client credentials: certificates, `talosconfig` and `kubeconfig`, signed with the cluster's CAs.

mod contents;

pub use contents::{expiry, talosconfig_nodes};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

use crate::pki::{self, CLOCK_SKEW, CertificateAndKey, ClientCertificate, PkiError};
use crate::secrets::SecretsBundle;
use crate::value::{ConfigValue, Map, value};
use crate::yaml;

/// The role with access to the whole Talos API.
pub const ADMIN_ROLE: &str = "os:admin";

/// The Kubernetes group that bypasses RBAC, so that nothing can withdraw its access.
pub const MASTERS_GROUP: &str = "system:masters";

/// The provider's own name in Kubernetes' audit log. Anybody else in [`MASTERS_GROUP`] raises an
/// alert in the GitOps tree.
pub const PROVIDER_USER: &str = "terraform-provider-inferadb";

/// Creates an administrator certificate for the Talos API that is valid for `lifetime`.
pub(crate) fn talos_admin_certificate(
    bundle: &SecretsBundle,
    lifetime: Duration,
) -> Result<CertificateAndKey, PkiError> {
    talos_certificate(bundle, &[ADMIN_ROLE.to_owned()], lifetime)
}

/// Creates a client certificate for the Talos API with these roles, valid for `lifetime`.
pub fn talos_certificate(
    bundle: &SecretsBundle,
    roles: &[String],
    lifetime: Duration,
) -> Result<CertificateAndKey, PkiError> {
    let now = OffsetDateTime::now_utc();
    pki::sign_client_certificate(
        &bundle.os,
        &ClientCertificate {
            common_name: None,
            organizations: roles,
            not_before: now - CLOCK_SKEW,
            not_after: now + lifetime,
            key_encipherment: false,
        },
        "client certificate for the Talos API",
    )
}

/// Creates a `talosconfig` with one context, named after the cluster, and a new administrator
/// certificate.
///
/// `talosctl` connects to `endpoints`, and sends commands to `nodes` by default.
pub fn admin_talosconfig(
    bundle: &SecretsBundle,
    cluster_name: &str,
    endpoints: &[String],
    nodes: &[String],
    lifetime: Duration,
) -> Result<Zeroizing<String>, PkiError> {
    Ok(talosconfig(
        bundle,
        cluster_name,
        endpoints,
        nodes,
        &talos_admin_certificate(bundle, lifetime)?,
    ))
}

/// Returns a `talosconfig` with this client certificate.
pub fn talosconfig(
    bundle: &SecretsBundle,
    cluster_name: &str,
    endpoints: &[String],
    nodes: &[String],
    client: &CertificateAndKey,
) -> Zeroizing<String> {
    let context = value!({
        "endpoints": endpoints,
        "nodes"?: (!nodes.is_empty()).then_some(nodes),
        "ca": STANDARD.encode(&bundle.os.crt),
        "crt": STANDARD.encode(&client.crt),
        "key": STANDARD.encode(client.key.as_bytes()),
    });
    let contexts = Map::from_iter([(cluster_name.to_owned(), context)]);
    yaml::emit([&value!({ "context": cluster_name, "contexts": contexts })])
}

/// Creates the provider's own certificate for Kubernetes, valid for `lifetime`. It must work before
/// any role binding exists.
pub(crate) fn provider_certificate(
    bundle: &SecretsBundle,
    lifetime: Duration,
) -> Result<CertificateAndKey, PkiError> {
    kubernetes_certificate(bundle, PROVIDER_USER, &[MASTERS_GROUP.to_owned()], lifetime)
}

/// Creates a client certificate for a Kubernetes user in these groups, valid for `lifetime`.
pub fn kubernetes_certificate(
    bundle: &SecretsBundle,
    user: &str,
    groups: &[String],
    lifetime: Duration,
) -> Result<CertificateAndKey, PkiError> {
    let now = OffsetDateTime::now_utc();
    pki::sign_client_certificate(
        &bundle.kubernetes,
        &ClientCertificate {
            common_name: Some(user),
            organizations: groups,
            not_before: now - CLOCK_SKEW,
            not_after: now + lifetime,
            key_encipherment: true,
        },
        "client certificate for Kubernetes",
    )
}

/// Returns a `kubeconfig` with this client certificate. As with `talosctl kubeconfig`, its user and
/// context are named `admin@CLUSTER`. `server` is the URL of the Kubernetes API.
pub fn kubeconfig(
    bundle: &SecretsBundle,
    cluster_name: &str,
    server: &str,
    client: &CertificateAndKey,
) -> Zeroizing<String> {
    let credentials = value!({
        "client-certificate-data": STANDARD.encode(&client.crt),
        "client-key-data": STANDARD.encode(client.key.as_bytes()),
    });
    kubeconfig_with(bundle, cluster_name, server, credentials)
}

/// Like [`kubeconfig`], for a user who logs in without a certificate. The caller adds how.
pub fn kubeconfig_without_credentials(
    bundle: &SecretsBundle,
    cluster_name: &str,
    server: &str,
) -> Zeroizing<String> {
    kubeconfig_with(bundle, cluster_name, server, value!({}))
}

fn kubeconfig_with(
    bundle: &SecretsBundle,
    cluster_name: &str,
    server: &str,
    credentials: ConfigValue,
) -> Zeroizing<String> {
    let user = format!("admin@{cluster_name}");
    let config: ConfigValue = value!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [value!({
            "name": cluster_name,
            "cluster": {
                "server": server,
                "certificate-authority-data": STANDARD.encode(&bundle.kubernetes.crt),
            },
        })],
        "users": [value!({
            "name": user.as_str(),
            "user": credentials,
        })],
        "contexts": [value!({
            "name": user.as_str(),
            "context": { "cluster": cluster_name, "namespace": "default", "user": user.as_str() },
        })],
        "current-context": user.as_str(),
    });
    yaml::emit([&config])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_whose_clock_is_minutes_behind_accepts_new_certificates() {
        let bundle = SecretsBundle::placeholder().unwrap();
        let talos = talos_admin_certificate(&bundle, Duration::HOUR).unwrap();
        let kubernetes = provider_certificate(&bundle, Duration::HOUR).unwrap();
        let on_node = OffsetDateTime::now_utc() - Duration::minutes(4);
        for pair in [&talos, &kubernetes, &bundle.os, &bundle.kubernetes] {
            let (_, pem) = x509_parser::pem::parse_x509_pem(pair.crt.as_bytes()).unwrap();
            assert!(
                pem.parse_x509()
                    .unwrap()
                    .validity()
                    .is_valid_at(on_node.into())
            );
        }
    }
}
