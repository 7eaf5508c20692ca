//! The user's own apps.

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::Deserialize;

use super::change::Change;
use super::formats;

/// The namespaces of the GitOps tree, besides those that start with `kube-`.
pub(crate) const PLATFORM_NAMESPACES: &[&str] = &[
    "alloy",
    "cert-manager",
    "cilium-secrets",
    "cluster-autoscaler",
    "default",
    "ebs-csi-driver",
    "envoy-gateway-system",
    "etcd-snapshots",
    "external-secrets",
    "fdb-dr",
    "flagger-system",
    "flux-system",
    "inferadb",
    "kubelet-serving-cert-approver",
    "kyverno",
    "local-path-provisioner",
    "metrics-server",
    "monitoring",
    "node-exporter",
    "node-termination-handler",
    "pod-identity-webhook",
    "secret-store",
    "tailscale",
    "trivy-system",
];

/// An app. Its namespace has its name, and Flux applies its manifests from `apps/ENVIRONMENT/NAME`.
#[keys]
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct App {
    /// Its host names, which are below `localhost` on Docker. Each gets a listener and a certificate,
    /// and within `domain` also a DNS record. Defaults to none.
    #[serde(default)]
    #[schemars(inner(pattern(formats::HOST), length(max = 253)))]
    #[schemars(example = ["example.com", "*.example.com"])]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Free)]
    pub hosts: Vec<String>,
    /// Path that answers with 2xx within two seconds while the app works. Defaults to `/`.
    #[serde(default = "default_health")]
    #[schemars(pattern(formats::PATH), example = &"/ready")]
    #[change(Free)]
    pub health: String,
    /// Name of the Service that has this path. Defaults to the name of the app.
    #[schemars(pattern(formats::NAME), example = &"web")]
    #[change(Free)]
    pub service: Option<String>,
    /// Port of that Service. Defaults to 80.
    #[serde(default = "default_port")]
    #[schemars(range(min = 1), example = 8080)]
    #[change(Free)]
    pub port: u16,
    /// Percentage of its requests that must not get 5xx. Defaults to 99.5.
    #[serde(default = "default_availability")]
    #[schemars(extend("enum" = [99, 99.5, 99.9, 99.95, 99.99]))]
    #[change(Free)]
    pub availability: f64,
    /// Milliseconds within which it must answer 95% of its requests. Defaults to 1000.
    #[serde(default = "default_latency")]
    // The buckets of the gateway's histogram.
    #[schemars(extend("enum" = [25, 50, 100, 200, 500, 1000, 2500, 10000, 60000]))]
    #[change(Free)]
    pub latency_ms: u32,
    /// Registries with a path whose images the component `policies` admits, besides
    /// `image_repository`.
    #[serde(default)]
    #[schemars(inner(pattern(formats::IMAGE_REPOSITORY)))]
    #[schemars(example = ["ghcr.io/stefanprodan"])]
    #[change(Free)]
    pub registries: Vec<String>,
    /// Whether it uses the component `foundationdb`. It then runs only in the active region, and can
    /// read and change the keys of all other apps. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub database: bool,
    /// Whether Flux applies its manifests as a cluster administrator, as operators and Helm
    /// releases need. The app can then change all others. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub cluster_admin: bool,
}

fn default_health() -> String {
    "/".to_owned()
}

const fn default_port() -> u16 {
    80
}

const fn default_availability() -> f64 {
    99.5
}

const fn default_latency() -> u32 {
    1000
}

/// Returns the path on which the gateway answers with the status of an app's `health`.
pub fn health_path(app: &str) -> String {
    format!("/healthz/{app}")
}

/// Returns a name that a request to a host can have. A wildcard is none.
pub fn name_for(host: &str) -> String {
    host.replace('*', "healthz")
}

/// Returns the name of a host's listener and Certificate. A host has a dot, and the names of the
/// platform's listeners have none.
pub fn listener_of(host: &str) -> String {
    host.replace('*', "any--name")
}

/// Returns the name of the Secret with a host's certificate.
pub fn secret_of(host: &str) -> String {
    format!("{}-tls", listener_of(host))
}

/// Returns the name of a host's record in a zone: `@` for the zone's own.
pub fn record_name<'a>(host: &'a str, zone: &str) -> Option<&'a str> {
    match host.strip_suffix(zone)? {
        "" => Some("@"),
        start => start.strip_suffix('.'),
    }
}

/// Returns whether two hosts have a name in common. In the Gateway API, a wildcard also matches
/// several labels.
pub(crate) fn hosts_overlap(one: &str, other: &str) -> bool {
    let covers = |wildcard: &str, host: &str| {
        let suffix = wildcard.strip_prefix('*');
        suffix.is_some_and(|suffix| host.ends_with(suffix))
    };
    one == other || covers(one, other) || covers(other, one)
}
