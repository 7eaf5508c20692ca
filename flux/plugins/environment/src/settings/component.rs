//! The optional parts of a cluster. Each has a folder with its name in `flux/optional`.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::profile::Profile;

/// A part that the clusters only have if the file lists it.
// Each comes after those that it needs, because its patches apply later.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Deserialize,
    Serialize,
    JsonSchema,
    clap::ValueEnum,
)]
#[serde(rename_all = "kebab-case")]
pub enum Component {
    /// Prometheus, with alerts about the cluster and each app
    Monitoring,
    /// Grafana
    Dashboards,
    /// Loki, and a bucket for the logs
    Logs,
    /// Tempo, and a bucket for the traces
    Traces,
    /// A bucket for the metrics that Prometheus no longer has
    LongTermMetrics,
    /// Hubble, which shows the connections that network policies refuse
    NetworkFlows,
    /// The cost of each namespace
    Costs,
    /// Flagger, which rolls back a failing version
    Canaries,
    /// Kyverno, which checks the registries, labels and signatures of pods
    Policies,
    /// Trivy, which scans the running images
    Scans,
    /// The gateway's service for global rate limits
    RateLimits,
    /// Tailscale, which connects the regions, and people to private APIs
    Tailscale,
    /// CloudNativePG, which runs and backs up the PostgreSQL of each app
    Postgres,
    /// FoundationDB, with its nodes, backups and standbys
    #[serde(rename = "foundationdb")]
    #[value(name = "foundationdb")]
    FoundationDb,
    /// InferaDB's services
    #[serde(rename = "inferadb")]
    #[value(name = "inferadb")]
    InferaDb,
}

impl Component {
    /// The components with a bucket. Each has its key in `observability_retention_days`, and the
    /// name of its program, with which that of the bucket ends.
    pub const WITH_BUCKETS: [(Self, &str, &str); 3] = [
        (Self::Logs, "logs", "loki"),
        (Self::Traces, "traces", "tempo"),
        (Self::LongTermMetrics, "metrics", "thanos"),
    ];

    /// Returns all components that it needs.
    pub const fn dependencies(self, profile: Profile) -> &'static [Self] {
        match self {
            Self::Monitoring | Self::Policies | Self::Tailscale | Self::Postgres => &[],
            Self::Logs | Self::Traces | Self::LongTermMetrics => {
                &[Self::Monitoring, Self::Dashboards]
            }
            Self::FoundationDb if profile.is_full() => &[Self::Monitoring, Self::RateLimits],
            Self::Dashboards
            | Self::NetworkFlows
            | Self::Costs
            | Self::Canaries
            | Self::Scans
            | Self::RateLimits
            | Self::FoundationDb => &[Self::Monitoring],
            Self::InferaDb if profile.is_full() => &[
                Self::Monitoring,
                Self::Canaries,
                Self::RateLimits,
                Self::FoundationDb,
            ],
            Self::InferaDb => &[Self::Monitoring, Self::RateLimits, Self::FoundationDb],
        }
    }

    /// Returns whether it needs the buckets, the private networks or the metrics of nodes that
    /// only staging and production have.
    pub const fn needs_full_profile(self) -> bool {
        match self {
            Self::Logs
            | Self::Traces
            | Self::LongTermMetrics
            | Self::NetworkFlows
            | Self::Costs
            | Self::Tailscale => true,
            Self::Monitoring
            | Self::Dashboards
            | Self::Canaries
            | Self::Policies
            | Self::Scans
            | Self::RateLimits
            | Self::Postgres
            | Self::FoundationDb
            | Self::InferaDb => false,
        }
    }

    /// Returns whether the values of a file list it.
    pub(crate) fn is_in(self, file: &Json) -> bool {
        let listed = file["components"].as_array();
        listed.is_some_and(|list| list.contains(&json!(self)))
    }
}

impl fmt::Display for Component {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
