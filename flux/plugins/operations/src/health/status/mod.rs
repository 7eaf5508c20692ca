//! Finds out how a cluster is doing: `snapshot` reads it, `diagnosis`, `revision` and `pending`
//! judge it, and `text` shows the result. `pod_watch` shows failing pods during a wait.
//!
//! Nothing here fails or outlasts its timeout. What cannot be found out is a problem of its own.

mod copies;
mod credentials;
mod diagnosis;
mod model;
mod monitoring;
mod pending;
mod pod_watch;
mod postgres;
mod recovery;
mod revision;
mod snapshot;
mod text;

use std::path::Path;
use std::time::Duration;

use inferadb_terminal::error::{Error, ErrorKind};
use tokio::time::Instant;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, unreachable_advice};
use crate::clients::provider::Provider;
use crate::output::duration::before;
use crate::secrets::redaction::{Redactor, read_secrets};
pub(crate) use copies::compare_copies;
pub(crate) use credentials::EXPIRES;
pub(crate) use model::{ClusterStatus, DatabaseHealth, FleetStatus, Problem, ProblemKind, State};
pub(crate) use pod_watch::PodWatch;
pub(crate) use recovery::recovery_gaps;
use snapshot::Snapshot;

/// Checks one cluster, as often as needed. It keeps its credentials between checks.
pub(crate) struct Monitor<'a> {
    root: &'a Path,
    provider: &'a Provider,
    cluster: &'a Cluster,
    connection: Option<Kubernetes>,
}

impl<'a> Monitor<'a> {
    pub(crate) fn new(root: &'a Path, provider: &'a Provider, cluster: &'a Cluster) -> Self {
        Self {
            root,
            provider,
            cluster,
            connection: None,
        }
    }

    pub(crate) async fn check(&mut self, timeout: Duration) -> ClusterStatus {
        let Self {
            root,
            provider,
            cluster,
            ..
        } = *self;
        // The last fifth of the time is reserved for the checks that follow the snapshot.
        let deadline = Instant::now() + timeout * 4 / 5;
        let end = Instant::now() + timeout;
        let mut status = ClusterStatus {
            name: cluster.name.clone(),
            environment: cluster.environment.clone(),
            region: cluster.region.clone(),
            ..Default::default()
        };
        let mut secrets = Vec::new();
        let health = async {
            match cluster.kubeconfig {
                Some(_) => Err(Error::new("`--kubeconfig` gives no access to Talos")),
                None => before(deadline, provider.health(cluster)).await,
            }
        };
        let (health, observed) = tokio::join!(health, Box::pin(self.observe(deadline)));
        match observed {
            Ok((api, snapshot)) => {
                diagnosis::diagnose(cluster, &snapshot, &health, &mut status);
                postgres::diagnose(&api, &snapshot, end, &mut status).await;
                credentials::diagnose_git(cluster, &snapshot, &mut status);
                recovery::observe(self.cluster, &snapshot, &mut status);
                let has_messages = !status.problems.is_empty();
                let read = async {
                    if has_messages {
                        before(end, read_secrets(&api)).await.ok()
                    } else {
                        None
                    }
                };
                let checkout = cluster.is_in_git().then_some(root);
                let compare = revision::diagnose(checkout, &snapshot, end, &mut status);
                secrets = tokio::join!(read, compare).0.unwrap_or_default();
                pending::diagnose(root, (cluster, &snapshot), end, &mut status).await;
                status.conclude();
            }
            Err(Unobserved::Credentials(error)) if error.kind() == ErrorKind::MissingCluster => {
                status.state = State::NotFound;
            }
            Err(Unobserved::Credentials(error)) => {
                status.error(ProblemKind::Unknown, "Credentials", error.to_string());
            }
            Err(Unobserved::Api(error)) => {
                let advice =
                    unreachable_advice(cluster.docker_network().as_deref(), error.problem());
                status.error(
                    ProblemKind::Down,
                    "Kubernetes API",
                    error.next(advice).to_string(),
                );
                if let Ok(health) = &health {
                    diagnosis::report_machines(health, &mut status);
                }
            }
        }
        redact(&mut status, &secrets);
        status
    }

    async fn observe(&mut self, deadline: Instant) -> Result<(Kubernetes, Snapshot), Unobserved> {
        let api = match self.connection.take() {
            Some(api) => api,
            None => before(deadline, Kubernetes::connect(self.cluster))
                .await
                .map_err(Unobserved::Credentials)?,
        };
        let snapshot = Snapshot::read(&api, self.cluster, deadline)
            .await
            .map_err(Unobserved::Api)?;
        self.connection = Some(api.clone());
        Ok((api, snapshot))
    }
}

/// The step at which a cluster could not be read.
enum Unobserved {
    Credentials(Error),
    Api(Error),
}

/// Removes secrets from the problems. Controllers quote what they could not use, such as a URL with
/// a token.
fn redact(status: &mut ClusterStatus, secrets: &[Object]) {
    if status.problems.is_empty() {
        return;
    }
    let redactor = Redactor::new(secrets);
    for problem in &mut status.problems {
        problem.cause = redactor
            .as_ref()
            .map_or_else(ToString::to_string, |redactor| {
                redactor.text(&problem.cause)
            });
    }
}
