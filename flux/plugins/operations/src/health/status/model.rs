//! What `status` knows about a cluster. It is also the JSON output. `None` means unknown, never
//! that all is well.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::clients::inventory::Role;
use crate::health::standby::Gap;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FleetStatus {
    pub(crate) time: String,
    pub(crate) clusters: Vec<ClusterStatus>,
    pub(crate) recovery_gaps: Vec<RecoveryGap>,
}

/// Something that a failover or a restore would lack today.
#[derive(Serialize)]
pub(crate) struct RecoveryGap {
    pub(crate) environment: String,
    /// A noun phrase, and then the next step.
    pub(crate) lack: String,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterStatus {
    pub(crate) name: String,
    pub(crate) environment: String,
    pub(crate) region: String,
    pub(crate) state: State,
    pub(crate) nodes: Option<Ratio>,
    pub(crate) etcd: Option<Etcd>,
    pub(crate) talos_versions: Vec<String>,
    pub(crate) kubernetes_versions: Vec<String>,
    pub(crate) revision: Option<Revision>,
    pub(crate) database: Option<Database>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) postgres: Vec<Postgres>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) apps: Vec<App>,
    /// The certificate that expires first.
    pub(crate) certificate: Option<Certificate>,
    /// The share that is left, by SLO. It is negative if the objective is missed.
    pub(crate) error_budgets: Option<BTreeMap<String, f64>>,
    /// Causes come before their effects.
    pub(crate) problems: Vec<Problem>,
    /// The permanent clusters of its environment, according to its settings.
    #[serde(skip)]
    pub(crate) fleet: Vec<String>,
    /// The services whose release in Git has not passed its canary here.
    #[serde(skip)]
    pub(crate) untested_releases: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum State {
    Healthy,
    /// It only has warnings.
    Warning,
    Degraded,
    #[default]
    Unreachable,
    /// The account has no such cluster.
    NotFound,
}

#[derive(Clone, Copy, Serialize)]
pub(crate) struct Ratio {
    pub(crate) ready: usize,
    pub(crate) total: usize,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Etcd {
    /// Whether the API server can read from it.
    pub(crate) has_quorum: bool,
    pub(crate) members: Option<Ratio>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Revision {
    /// The commit or digest that Flux has applied. If Kustomizations differ, it is one that is not
    /// the latest.
    pub(crate) applied: String,
    /// The head of the branch in Git, or the digest of the artifact that Flux has fetched.
    pub(crate) latest: Option<String>,
    pub(crate) commits_behind: Option<u64>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Database {
    pub(crate) role: Option<Role>,
    pub(crate) health: DatabaseHealth,
    /// How far the standby is behind. Only the active region knows it.
    pub(crate) replication_lag_seconds: Option<u64>,
    /// The age of the latest point that can be restored.
    pub(crate) backup_age_seconds: Option<u64>,
    /// The start of the data's random identity, which all its copies share.
    pub(crate) identity: Option<String>,
    /// The counter that each promotion and restore raises.
    pub(crate) epoch: Option<u64>,
    /// Whether it knows of newer data, and stays locked.
    pub(crate) fenced: Option<bool>,
    /// How a standby gets most of its data.
    pub(crate) replication_path: Option<ReplicationPath>,
    /// What a standby lacks to serve requests.
    pub(crate) standby_gaps: Option<Vec<Gap>>,
}

/// One of the user's apps.
#[derive(Serialize)]
pub(crate) struct App {
    pub(crate) name: String,
    /// Its Deployments, StatefulSets and CronJobs. There are none until Flux has applied the app.
    pub(crate) workloads: Vec<Workload>,
}

#[derive(Serialize)]
pub(crate) struct Workload {
    pub(crate) name: String,
    /// `None` for a CronJob.
    pub(crate) pods: Option<Ratio>,
    pub(crate) images: Vec<String>,
}

/// A `Cluster` of CloudNativePG.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Postgres {
    /// `NAMESPACE/NAME`.
    pub(crate) name: String,
    pub(crate) instances: Ratio,
    /// The end of the oldest backup. `None` without a backup.
    pub(crate) restorable_from: Option<String>,
    /// When the newest backup or WAL file was stored.
    pub(crate) restorable_until: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReplicationPath {
    Direct,
    /// Through a subnet router of the environment.
    PeerRelay,
    /// Through Tailscale's DERP servers.
    PublicRelay,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DatabaseHealth {
    Healthy,
    Degraded,
    Unavailable,
    /// It is new and available, and has no status yet.
    Starting,
    #[default]
    Unknown,
}

#[derive(Serialize)]
pub(crate) struct Certificate {
    pub(crate) name: String,
    pub(crate) expires: String,
}

#[derive(Clone, Serialize)]
pub(crate) struct Problem {
    pub(crate) severity: Severity,
    /// What has the problem, such as `Kustomization flux-system/apps`.
    pub(crate) subject: String,
    pub(crate) cause: String,
    /// `None` for a warning, which stops nothing.
    #[serde(skip)]
    pub(crate) kind: Option<ProblemKind>,
    /// The things that have the error, by names that no rollout changes. Things without such a name
    /// share one, which is repeated: two failing pods are twice the name of their Deployment.
    #[serde(skip)]
    pub(crate) affected: Vec<String>,
}

/// What is wrong with a thing. It stays the same while the figures in a problem's cause change.
/// The baseline of `apply` stores these names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProblemKind {
    /// It could not be checked.
    Unknown,
    Missing,
    Invalid,
    /// It does not run, or does not answer.
    Down,
    /// It runs, but fails or has lost a part.
    Failing,
    Behind,
    Full,
    Locked,
    Expired,
    /// Kubernetes or a controller reports a condition of this type, or with this reason.
    Condition(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    Error,
    Warning,
}

impl Problem {
    /// Returns an error that affects only its subject.
    pub(crate) fn error(kind: ProblemKind, subject: String, cause: String) -> Self {
        Self {
            severity: Severity::Error,
            affected: vec![subject.clone()],
            subject,
            cause,
            kind: Some(kind),
        }
    }
}

impl ClusterStatus {
    /// Derives the state of a cluster that has answered from its problems.
    pub(super) fn conclude(&mut self) {
        self.problems.sort_by_key(|problem| problem.severity);
        self.state = match self.problems.first().map(|problem| problem.severity) {
            Some(Severity::Error) => State::Degraded,
            Some(Severity::Warning) => State::Warning,
            None => State::Healthy,
        };
    }

    pub(super) fn error(
        &mut self,
        kind: ProblemKind,
        subject: impl Into<String>,
        cause: impl Into<String>,
    ) {
        self.problems
            .push(Problem::error(kind, subject.into(), cause.into()));
    }

    /// Reports an error that lists several things, or whose subject has a name that can change.
    pub(super) fn error_of(
        &mut self,
        kind: ProblemKind,
        affected: impl IntoIterator<Item = impl Into<String>>,
        subject: impl Into<String>,
        cause: impl Into<String>,
    ) {
        self.problems.push(Problem {
            affected: affected.into_iter().map(Into::into).collect(),
            ..Problem::error(kind, subject.into(), cause.into())
        });
    }

    /// Reports where requests fail on their way from a client to a service.
    pub(super) fn broken_hop<'a>(
        &mut self,
        hop: &str,
        affected: impl IntoIterator<Item = &'a str>,
        cause: String,
    ) {
        let affected = affected.into_iter().map(|name| format!("{name} at {hop}"));
        self.error_of(
            ProblemKind::Failing,
            affected,
            format!("Hop `{hop}`"),
            cause,
        );
    }

    pub(super) fn warning(&mut self, subject: impl Into<String>, cause: impl Into<String>) {
        self.problems.push(Problem {
            severity: Severity::Warning,
            subject: subject.into(),
            cause: cause.into(),
            kind: None,
            affected: Vec::new(),
        });
    }
}
