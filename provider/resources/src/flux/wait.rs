//! Waits until Flux has deployed a revision, and says what it waits for.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use tf_provider::Diagnostic;
use time::OffsetDateTime;

use super::cluster::Cluster;
use super::object::{GIT_SOURCE, Id, KUSTOMIZATION};
use super::readiness::{self, Problem, ProblemKind, WAIT};

/// Small revisions take a second or two, and large ones need not be looked at that often.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(3);
/// The time before the operation's timeout in which the error is put together.
const RESERVE: Duration = Duration::from_secs(10);
/// The most objects, and the most pods, that an error lists.
const MAX_LINES: usize = 8;

/// Waits for all Kustomizations and HelmReleases below the root, except for the `ignored` ones.
pub(super) async fn until_ready(
    cluster: &Cluster,
    ignored: &BTreeSet<Id>,
    deadline: Instant,
) -> Result<(), Diagnostic> {
    let token = OffsetDateTime::now_utc().unix_timestamp_nanos().to_string();
    let mut pause = FIRST_PAUSE;
    let mut reported = String::new();
    loop {
        let live = cluster.list(&readiness::KINDS, None).await?;
        let assessment = readiness::assess(&live, &token, ignored);
        let Some(first) = assessment.problems.first() else {
            return Ok(());
        };
        if first.kind == ProblemKind::Final {
            let summary = format!("Flux cannot deploy the revision in `{}`", cluster.name);
            return Err(failure(summary, &assessment.problems, &[], ""));
        }
        if Instant::now() + RESERVE >= deadline {
            let summary = format!("The revision is not ready in `{}`", cluster.name);
            let advice = format!(
                " For more time, raise `timeouts`. An apply does not wait for an object with the \
                 annotation `{WAIT}: disabled`."
            );
            let pods = cluster.stuck_pods().await;
            return Err(failure(summary, &assessment.problems, &pods, &advice));
        }
        for id in &assessment.requests {
            let is_source = id.kind == GIT_SOURCE.name;
            let kind = if is_source { GIT_SOURCE } else { KUSTOMIZATION };
            cluster.request_reconciliation(kind, id, &token).await?;
        }
        let status = describe(first);
        if status == reported {
            pause = LONGEST_PAUSE.min(2 * pause);
        } else {
            tracing::info!("{}: waiting for the {status}", cluster.name);
            (reported, pause) = (status, FIRST_PAUSE);
        }
        tokio::time::sleep(pause).await;
    }
}

fn describe(problem: &Problem) -> String {
    format!("{}: {}", problem.id, problem.message.trim())
}

fn failure(summary: String, problems: &[Problem], pods: &[String], advice: &str) -> Diagnostic {
    let objects = problems.iter().take(MAX_LINES).map(describe);
    let lines = objects.chain(pods.iter().take(MAX_LINES).cloned());
    let lines: String = lines.map(|line| format!("- {line}\n")).collect();
    Diagnostic::error(summary).detail(format!(
        "{lines}\nThe cluster keeps the new revision and values, and Flux keeps trying. Push a fix \
         or a revert, or correct the configuration, and apply again.{advice}"
    ))
}
