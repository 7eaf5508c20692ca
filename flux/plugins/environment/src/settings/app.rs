//! The user's own apps.

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::{Change, Order};
use super::formats;
use super::region::Region;

/// The namespaces of the GitOps tree, besides those that start with `kube-`.
pub const PLATFORM_NAMESPACES: &[&str] = &[
    "alloy",
    "backup-copies",
    "cert-manager",
    "cilium-secrets",
    "cluster-autoscaler",
    "cnpg-system",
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
    "volume-backups",
];

/// The value of `health` for an app without an HTTP health check.
pub(crate) const NO_HEALTH_CHECK: &str = "none";

/// An app. Its namespace has its name, and Flux applies its manifests from `apps/ENVIRONMENT/NAME`.
#[keys]
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are the keys of the file"
)]
pub struct App {
    /// Its host names, which are below `localhost` on Docker. Each gets a listener and a certificate,
    /// and within `domain` also a DNS record. Defaults to none.
    #[serde(default)]
    #[schemars(inner(pattern(formats::HOST), length(max = 253)))]
    #[schemars(example = ["example.com", "*.example.com"])]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Ordered(Order::Hosts))]
    pub hosts: Vec<String>,
    /// Regions that run it. Each has its own volumes and runs its own Jobs, so list several only for
    /// an app without state. Removing a region deletes the app's data there. Required with several
    /// regions, except with `database`.
    #[schemars(inner(pattern(formats::NAME)), length(min = 1), example = ["nyc1"])]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Free)]
    pub regions: Option<Vec<String>>,
    /// Path that answers with 2xx within two seconds while the app works, also through the app's own
    /// route. `none` turns the health check off. Defaults to `/`.
    #[serde(default = "default_health")]
    #[schemars(pattern(formats::HEALTH), example = &"/ready")]
    #[change(Free)]
    health: String,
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
    /// read and change the keys of all other clients. In a cloud, a second client therefore needs
    /// `accepted_risks`. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub database: bool,
    /// Whether it uses the component `postgres`. It gets network policies for its `Cluster`, and in a
    /// cloud a bucket for the backups. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub postgres: bool,
    /// Days to which its volumes and its PostgreSQL can be restored. Defaults to 14.
    #[serde(default = "default_number::<14>")]
    #[schemars(range(min = 1, max = 3650), example = 30)]
    #[change(Free)]
    pub backup_days: u32,
    /// Variables that its Secret `env` must have. `bootstrap` and `apply` ask for the missing ones.
    /// Defaults to none.
    #[serde(default)]
    #[schemars(inner(pattern(formats::VARIABLE)), example = ["SECRET_KEY"])]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Ordered(Order::Secrets))]
    pub secrets: Vec<String>,
    /// The only hosts outside of the cluster that it may reach, each with a port that defaults to 443.
    /// `*` stands for one label. By default, the app's own NetworkPolicies decide.
    #[schemars(inner(pattern(formats::EGRESS), length(max = 253)), length(max = 100))]
    #[schemars(example = ["api.stripe.com", "*.example.com:587"])]
    #[schemars(extend("uniqueItems" = true, "x-format" = 4))]
    #[change(Free)]
    pub egress: Option<Vec<String>>,
    /// Whether its Secret `env` comes from `vault` instead of the home's store. Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-format" = 4))]
    #[change(Free)]
    pub vault: bool,
    /// Image whose newest tag it runs, without a commit. Not for the profile `production`. Defaults
    /// to none.
    #[schemars(extend("x-format" = 4))]
    #[change(Free)]
    pub follows: Option<Follows>,
    /// Pod Security Standard of its namespace. `baseline` admits images that start as root. Defaults
    /// to `restricted`.
    #[serde(default)]
    #[change(Free)]
    pub pod_security: PodSecurity,
    /// What all its pods and claims together may request in a region.
    #[serde(default)]
    #[change(Free)]
    pub quota: Quota,
    /// Whether Flux replaces each `${VARIABLE}` in its manifests with the cluster's setting, also in
    /// scripts. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub substitute: bool,
    /// Whether Flux applies its manifests as a cluster administrator, as operators need. The app can
    /// then change all others. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub cluster_admin: bool,
}

/// The tags of an image that an app follows.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Follows {
    /// Name of the image in the app's manifests, without a tag and with its registry, such as
    /// `docker.io/library/nginx`.
    #[schemars(pattern(formats::IMAGE_REPOSITORY), example = &"ghcr.io/example/shop")]
    #[change(Free)]
    pub image: String,
    /// Range of semantic versions, of which the highest runs. Set it or `tags`.
    #[schemars(length(min = 1), example = &">=1.0.0")]
    #[change(Free)]
    pub semver: Option<String>,
    /// Regular expression for the tags. Without `semver`, the last in alphabetical order runs.
    #[schemars(length(min = 1), example = &"^main-[0-9]{10}-")]
    #[change(Free)]
    pub tags: Option<String>,
}

/// A level of Kubernetes' Pod Security Standards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PodSecurity {
    /// No root and no capabilities
    #[default]
    Restricted,
    /// Root in the container, but no access to the node
    Baseline,
}

/// The ResourceQuota and the LimitRange of an app's namespace.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[serde(default)]
pub struct Quota {
    /// CPU cores. Defaults to 4.
    #[schemars(range(min = 1), example = 8)]
    #[change(Free)]
    pub cpu: u32,
    /// Memory in GiB. Defaults to 8.
    #[schemars(range(min = 1), example = 16)]
    #[change(Free)]
    pub memory_gib: u32,
    /// Volumes in GiB. With 0, the app gets no bucket for their backups. Defaults to 100.
    #[schemars(example = 500)]
    #[change(Free)]
    pub storage_gib: u32,
    /// Pods that have not ended. Defaults to 40.
    #[schemars(range(min = 1), example = 100)]
    #[change(Free)]
    pub pods: u32,
    /// Memory limit in GiB of each container that sets none. Defaults to 2.
    #[schemars(range(min = 1), example = 4)]
    #[schemars(extend("x-format" = 3))]
    #[change(Free)]
    pub container_memory_gib: u32,
}

impl Default for Quota {
    fn default() -> Self {
        Self {
            cpu: 4,
            memory_gib: 8,
            storage_gib: 100,
            pods: 40,
            container_memory_gib: 2,
        }
    }
}

impl App {
    /// Returns the path of its health check, if it has one.
    pub fn health(&self) -> Option<&str> {
        (self.health != NO_HEALTH_CHECK && !self.hosts.is_empty()).then_some(&self.health)
    }

    /// Returns each host of `egress` with its port.
    pub(crate) fn egress_hosts(&self) -> impl Iterator<Item = (&str, &str)> {
        let entries = self.egress.iter().flatten();
        entries.map(|entry| entry.split_once(':').unwrap_or((entry, "443")))
    }

    /// No manifest says for sure whether an app has claims, so only its quota rules them out.
    pub(crate) const fn may_have_volumes(&self) -> bool {
        self.quota.storage_gib > 0
    }

    /// Returns whether a region has it. The role of a region decides about an app with `database`.
    pub fn runs_in(&self, region: &Region) -> bool {
        match &self.regions {
            Some(names) => names.contains(&region.name),
            None => self.database || !region.drill,
        }
    }
}

const fn default_number<const N: u32>() -> u32 {
    N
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
