//! Names the pods that fail while a command waits for Flux. Flux only reports them after the
//! timeout of its health checks, and a Deployment stays available while its old pods serve.

use std::collections::BTreeSet;
use std::time::Duration;

use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_warning;
use tokio::time::Instant;

use super::diagnosis::{Failure, PodProblem, pod_problems};
use super::text::MAX_CAUSE;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::Pod;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::output::one_line;
use crate::output::progress::{Poll, Step, wait_until};
use crate::secrets::redaction::{Redactor, read_secrets};

/// How long a wait lasts before it looks at pods, and between two looks. Flux needs some seconds to
/// replace the pods of a revision that the user has just corrected.
const INTERVAL: Duration = Duration::from_secs(10);

/// One cause, such as a registry that is down, can stop all pods.
const MAX_WARNINGS: usize = 3;

/// Warns once about each failure of pods in a cluster.
pub(crate) struct PodWatch<'a> {
    cluster: &'a Cluster,
    api: &'a Kubernetes,
    /// The Kustomizations whose Deployments are known to fail.
    excused: Vec<&'a str>,
    reported: BTreeSet<(String, Failure, Option<String>)>,
}

impl<'a> PodWatch<'a> {
    pub(crate) fn new(cluster: &'a Cluster, api: &'a Kubernetes) -> Self {
        Self {
            cluster,
            api,
            excused: Vec::new(),
            reported: BTreeSet::new(),
        }
    }

    /// Ignores the pods of the Deployments of these Kustomizations.
    pub(crate) fn except(self, excused: Vec<&'a str>) -> Self {
        Self { excused, ..self }
    }

    /// Like [`wait_until`], but the progress and a timeout start with the first pod that fails.
    pub(crate) async fn wait_until<T>(
        &mut self,
        step: &Step,
        timeout: Duration,
        mut check: impl AsyncFnMut() -> Result<Poll<T>>,
    ) -> Result<T> {
        let mut looked_at = Instant::now();
        let mut summary = None;
        let explained = async || {
            let reason = match check().await? {
                Poll::Pending(reason) => reason,
                done @ Poll::Done(_) => return Ok(done),
            };
            if looked_at.elapsed() >= INTERVAL {
                summary = Box::pin(self.look()).await.unwrap_or_else(|error| {
                    Some(format!("cannot check the pods: {}", error.problem()))
                });
                looked_at = Instant::now();
            }
            Ok(Poll::Pending(match &summary {
                Some(summary) => format!("{summary}; {reason}"),
                None => reason,
            }))
        };
        Box::pin(wait_until(step, timeout, explained)).await
    }

    /// Prints new failures, and returns a few words about the first failure.
    async fn look(&mut self) -> Result<Option<String>> {
        let pods = self.pods().await?;
        let problems = pod_problems(self.cluster, &pods);
        let failing: Vec<(&PodProblem, Failure)> = problems
            .iter()
            .filter_map(|problem| Some((problem, problem.lasting_failure()?)))
            .take(MAX_WARNINGS)
            .collect();
        for (problem, failure) in &failing {
            let pod = problem.pod;
            let group = format!("{}/{}", pod.namespace().unwrap_or_default(), pod.owner().1);
            // The advice for a pull changes with its cause. Other advice names a pod.
            let advice = (problem.cause.advice.clone()).filter(|_| *failure == Failure::Pull);
            if self.reported.insert((group, *failure, advice)) {
                // Programs quote what they could not use, such as a URL with a password.
                let secrets = read_secrets(self.api).await.unwrap_or_default();
                let text = Redactor::new(&secrets)?.text(&problem.text());
                let text = one_line(&text, MAX_CAUSE);
                print_warning(&format!("{}: {text}", problem.subject()));
            }
        }
        Ok(failing.first().map(|(problem, failure)| {
            format!("{} pod {}", failure.summary(), problem.pod.qualified_name())
        }))
    }

    async fn pods(&self) -> Result<Vec<Pod>> {
        let mut pods = self.api.list_as(kinds::POD, None, Pod::read).await?;
        if !self.excused.is_empty() {
            for deployment in self.api.list(kinds::DEPLOYMENT, None).await? {
                let layer = deployment.label("kustomize.toolkit.fluxcd.io/name");
                if layer.is_some_and(|layer| self.excused.contains(&layer)) {
                    pods.retain(|pod| !deployment.selects(pod));
                }
            }
        }
        Ok(pods)
    }
}
