//! kubectl's credential plugin (`exec`). It keeps each certificate in a private cache, so that
//! kubectl only waits for the cloud when one expires.

use std::path::PathBuf;

use clap::Args;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};
use talos::credentials::expiry;
use tf_provider::{Diagnostic, Diagnostics};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

use super::{cluster_id, config_file, off_runtime};
use crate::cluster::{ADMIN_GROUP, Api};
use crate::credentials::{Issuer, KubernetesCredentials, parse_ttl};
use crate::provider_data::ProviderData;

pub(super) const API_VERSION: &str = "client.authentication.k8s.io/v1";

/// Variables that select an account or an engine. They are no secrets, so the kubeconfig can keep
/// them.
const SELECTORS: &[&str] = &[
    "AWS_PROFILE",
    "CLOUDSDK_CORE_PROJECT",
    "DOCKER_CONTEXT",
    "DOCKER_HOST",
    "GCLOUD_PROJECT",
    "GOOGLE_BILLING_PROJECT",
    "GOOGLE_CLOUD_PROJECT",
    "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
    "GOOGLE_PROJECT",
    "USER_PROJECT_OVERRIDE",
];

/// Print an admin's certificate for kubectl. The entries of `kubeconfig --renew` run this command.
#[derive(Args, Debug)]
pub(in crate::cli) struct CredentialArgs {
    /// `id` of the `inferadb_cluster`
    #[arg(value_name = "CLUSTER_ID", value_parser = cluster_id)]
    cluster_id: String,
    /// Fingerprint of the cluster's CA
    #[arg(long, value_name = "SHA256")]
    ca: String,
    /// How long each certificate is valid
    #[arg(long, value_name = "DURATION", value_parser = parse_ttl)]
    ttl: Duration,
}

/// Caches the first certificate, and returns the user of a kubeconfig that renews it.
pub(super) async fn start(
    cluster_id: &str,
    ttl: Duration,
    credentials: &KubernetesCredentials,
) -> Result<Json, Diagnostic> {
    let program = std::env::current_exe().map_err(|error| {
        Diagnostic::error("Cannot find this program")
            .detail(format!("{error}. Leave out `--renew`."))
    })?;
    let args = CredentialArgs {
        cluster_id: cluster_id.to_owned(),
        ca: fingerprint(&credentials.ca_certificate),
        ttl,
    };
    args.store(credentials).await;
    let env: Vec<Json> = SELECTORS
        .iter()
        .filter_map(|name| Some(json!({ "name": name, "value": std::env::var(name).ok()? })))
        .collect();
    Ok(json!({ "exec": {
        "apiVersion": API_VERSION,
        "command": program.to_string_lossy(),
        "args": ["credential", cluster_id, format!("--ca={}", args.ca), format!("--ttl={}s", ttl.whole_seconds())],
        "env": env,
        "interactiveMode": "Never",
        "installHint": "The provider's binary has moved. Get a new kubeconfig.",
    } }))
}

/// Returns an `ExecCredential`.
pub(in crate::cli) async fn credential(
    provider: &ProviderData,
    args: &CredentialArgs,
) -> Result<Zeroizing<String>, Diagnostics> {
    if let Some(cached) = args.load().await {
        return Ok(cached);
    }
    let issuer = Issuer::open(provider, &args.cluster_id, "`CLUSTER_ID`", Api::Kubernetes).await?;
    let credentials = issuer
        .kubernetes(None, &[ADMIN_GROUP.to_owned()], args.ttl)
        .await?;
    if fingerprint(&credentials.ca_certificate) != args.ca {
        return Err(Diagnostic::error(format!(
            "The kubeconfig is for another cluster `{}`",
            args.cluster_id
        ))
        .detail(
            "The cluster was recreated, or your credentials are for another account. Get a \
             new kubeconfig.",
        )
        .into());
    }
    Ok(args.store(&credentials).await)
}

impl CredentialArgs {
    /// Returns the path of the cached certificate. It is not in `~/.cache`, which CI systems
    /// upload.
    fn cache(&self) -> Option<PathBuf> {
        let name = fingerprint(&format!("{} {} {}", self.cluster_id, self.ca, self.ttl));
        Some(
            std::env::home_dir()?
                .join(".kube/cache/inferadb")
                .join(name),
        )
    }

    async fn load(&self) -> Option<Zeroizing<String>> {
        let text = Zeroizing::new(tokio::fs::read_to_string(self.cache()?).await.ok()?);
        let credential: Json = serde_json::from_str(&text).ok()?;
        let renewal = OffsetDateTime::parse(
            credential["status"]["expirationTimestamp"].as_str()?,
            &Rfc3339,
        )
        .ok()?;
        (OffsetDateTime::now_utc() < renewal).then_some(text)
    }

    /// Returns the `ExecCredential`. If the cache cannot be written, kubectl is only slower.
    async fn store(&self, credentials: &KubernetesCredentials) -> Zeroizing<String> {
        // Renew before the certificate expires, because the cluster's clock can be ahead.
        let renewal = expiry(&credentials.kubeconfig)
            .map(|expiry| expiry - (self.ttl / 4_i32).min(Duration::minutes(5)));
        let status = json!({
            "expirationTimestamp": renewal.and_then(|time| time.format(&Rfc3339).ok()),
            "clientCertificateData": credentials.client_certificate,
            "clientKeyData": credentials.client_key.as_str(),
        });
        let text = Zeroizing::new(
            json!({ "apiVersion": API_VERSION, "kind": "ExecCredential", "status": status })
                .to_string(),
        );
        if let Some(path) = self.cache() {
            let text = text.clone();
            let _ = off_runtime(move || Ok(config_file::write_private(&path, &text))).await;
        }
        text
    }
}

fn fingerprint(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}
