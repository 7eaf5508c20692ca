//! Runs programs in pods.

use std::time::Duration;

use error_causes::root_cause;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use kube::api::AttachParams;
use kube::client::Connection;
use tokio::time::timeout;

use super::built_in::Pod;
use super::streams::{self, Finished, Interruption};
use super::{Kubernetes, kinds};
use crate::output::duration::short;
use crate::output::{excerpt, one_line};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);

/// A container in any of the pods with a label.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Container<'a> {
    pub(crate) namespace: &'a str,
    /// The key and the value.
    pub(crate) label: (&'a str, &'a str),
    pub(crate) name: &'a str,
}

impl Container<'_> {
    fn runs_in(&self, pod: &Pod) -> bool {
        let mut statuses = pod.status.container_statuses.iter().flatten();
        let state = statuses
            .find(|status| status.name == self.name)
            .and_then(|status| status.state.as_ref());
        pod.metadata.deletion_timestamp.is_none()
            && state.is_some_and(|state| state.running.is_some())
    }
}

impl Kubernetes {
    /// Returns the pods in which a container runs, the ready ones first.
    pub(crate) async fn pods(&self, container: Container<'_>) -> Result<Vec<Pod>> {
        let mut pods = self
            .pods_with(Some(container.namespace), container.label)
            .await?;
        pods.retain(|pod| container.runs_in(pod));
        pods.sort_by_key(|pod| !pod.is_ready());
        Ok(pods)
    }

    /// Runs a program, and returns its standard output. The pod enforces `limit`, because the
    /// program outlives this process.
    pub(crate) async fn exec(
        &self,
        container: Container<'_>,
        command: &[&str],
        limit: Duration,
    ) -> Result<String> {
        let seconds = limit.as_secs().to_string();
        let limited = [&["timeout", &seconds], command].concat();
        let program = command.first().unwrap_or(&"");
        let mut failure = Error::unreachable(format!("no pod of `{}` runs", container.label.1));
        // Try each pod, because those of a lost node still look as if they were running.
        for pod in self.pods(container).await? {
            let place = format!("{}: {}/{}", self.name, pod.name(), container.name);
            tracing::debug!("{place}: run {}", command.join(" "));
            match Box::pin(self.start(container, pod.name(), &limited)).await {
                Ok(connection) => {
                    return Box::pin(finish(connection, &place, program, limit)).await;
                }
                Err(error) => failure = error,
            }
            tracing::debug!("{place}: {failure}");
        }
        Err(failure)
    }

    async fn start(
        &self,
        container: Container<'_>,
        pod: &str,
        command: &[&str],
    ) -> Result<Connection> {
        let options = AttachParams::default().container(container.name);
        let request = kube::core::Request::new(kinds::POD.path(Some(container.namespace)))
            .exec(pod, command.iter().copied(), &options)
            .map_err(|error| Error::new(format!("invalid request for `{pod}`: {error}")))?;
        let client = self.session.client().await;
        let mut answer = timeout(CONNECT_TIMEOUT, client.connect(request.clone())).await;
        if matches!(&answer, Ok(Err(kube::Error::Api(status))) if status.code == 401) {
            let client = self.session.renew(&client).await?;
            answer = timeout(CONNECT_TIMEOUT, client.connect(request)).await;
        }
        match answer {
            Ok(Ok(connection)) => Ok(connection),
            // This is no outage. As an unreachable error, a failover would mistake it for a lost
            // database.
            Ok(Err(kube::Error::Api(status))) if matches!(status.code, 401 | 403) => {
                Err(Error::new(format!(
                    "cannot run programs in the pod `{pod}`: {}",
                    status.message
                ))
                .with_kind(ErrorKind::Unauthorized)
                .next("Use the credentials of an admin."))
            }
            Ok(Err(error)) => Err(Error::unreachable(format!(
                "cannot reach the pod `{pod}`: {}",
                root_cause(&error)
            ))),
            Err(_) => Err(Error::unreachable(format!(
                "the pod `{pod}` does not answer"
            ))),
        }
    }
}

async fn finish(
    connection: Connection,
    place: &str,
    program: &str,
    limit: Duration,
) -> Result<String> {
    let too_slow = || {
        Error::unreachable(format!(
            "`{program}` did not finish within {}",
            short(limit)
        ))
    };
    let lost = || Error::unreachable(format!("the connection to `{program}` was lost"));
    let finished = match timeout(
        limit + CONNECT_TIMEOUT,
        streams::read(connection.into_stream()),
    )
    .await
    {
        Ok(Ok(finished)) => Ok(finished),
        Ok(Err(Interruption::Lost)) => Err(lost()),
        Ok(Err(Interruption::TooMuchOutput)) => {
            Err(Error::new(format!("`{program}` printed too much")))
        }
        Err(_) => Err(too_slow()),
    };
    let Finished {
        code,
        output,
        messages,
    } = finished.inspect_err(|error| tracing::debug!("{place}: {error}"))?;
    tracing::debug!(
        "{place}: `{program}` ended with {code}\n{}\n{}",
        excerpt(output.trim()),
        excerpt(&messages)
    );
    match code {
        0 => Ok(output),
        124 => Err(too_slow()),
        // The container has ended.
        137 | 143 => Err(lost()),
        _ => {
            let cause = if messages.trim().is_empty() {
                format!("exit code {code}")
            } else {
                one_line(&messages, 400)
            };
            Err(Error::new(format!("`{program}` failed: {cause}"))
                .with_kind(ErrorKind::Exit(code))
                .with_answer(messages))
        }
    }
}
