//! Runs programs in pods.

use std::time::Duration;

use error_causes::root_cause;
use inferadb_terminal::error::{Error, Result};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, AttachParams, AttachedProcess};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::time::timeout;

use super::{Kubernetes, Object, kinds};
use crate::duration::short;
use crate::output::one_line;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
const MAX_OUTPUT_BYTES: u64 = 64 << 20;

/// A container in any of the pods with a label.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Container<'a> {
    pub(crate) namespace: &'a str,
    /// The key and the value.
    pub(crate) label: (&'a str, &'a str),
    pub(crate) name: &'a str,
}

impl Container<'_> {
    fn runs_in(&self, pod: &Object) -> bool {
        let statuses = pod.items("/status/containerStatuses");
        pod.text("/metadata/deletionTimestamp").is_none()
            && statuses
                .iter()
                .any(|status| status["name"] == self.name && status["state"]["running"].is_object())
    }
}

impl Kubernetes {
    /// Returns the pods in which a container runs, the ready ones first.
    pub(crate) async fn pods(&self, container: Container<'_>) -> Result<Vec<Object>> {
        let (key, value) = container.label;
        let mut pods = self
            .list_where(
                kinds::POD,
                Some(container.namespace),
                &format!("labelSelector={key}%3D{value}"),
            )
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
        let api: Api<Pod> = Api::namespaced(self.client.clone(), container.namespace);
        let seconds = limit.as_secs().to_string();
        let limited = [&["timeout", &seconds], command].concat();
        let options = AttachParams::default().container(container.name);
        let mut problem = format!("no pod of `{}` runs", container.label.1);
        // The pods of a lost node still look as if they ran.
        for pod in self.pods(container).await? {
            problem = match timeout(
                CONNECT_TIMEOUT,
                Box::pin(api.exec(pod.name(), limited.clone(), &options)),
            )
            .await
            {
                Ok(Ok(process)) => {
                    return finish(process, command.first().unwrap_or(&""), limit).await;
                }
                Ok(Err(error)) => format!(
                    "cannot reach the pod `{}`: {}",
                    pod.name(),
                    root_cause(&error)
                ),
                Err(_) => format!("the pod `{}` does not answer", pod.name()),
            };
        }
        Err(Error::unreachable(problem))
    }
}

async fn finish(mut process: AttachedProcess, program: &str, limit: Duration) -> Result<String> {
    let too_slow = || {
        Error::unreachable(format!(
            "`{program}` did not finish within {}",
            short(limit)
        ))
    };
    let lost = || Error::unreachable(format!("the connection to `{program}` was lost"));
    let output = read(process.stdout());
    let messages = read(process.stderr());
    let status = process.take_status();
    let all = async {
        tokio::try_join!(output, messages, async {
            status.ok_or(())?.await.ok_or(())
        })
    };
    let (output, messages, status) = timeout(limit + CONNECT_TIMEOUT, all)
        .await
        .map_err(|_| too_slow())?
        .map_err(|()| lost())?;
    let status = serde_json::to_value(status).unwrap_or_default();
    match status["details"]["causes"][0]["message"].as_str() {
        _ if status["status"] == "Success" => Ok(output),
        Some("124") => Err(too_slow()),
        // The container has ended.
        None | Some("137" | "143") => Err(lost()),
        Some(code) => {
            let cause = if messages.trim().is_empty() {
                format!("exit code {code}")
            } else {
                one_line(&messages, 400)
            };
            Err(Error::new(format!("`{program}` failed: {cause}")))
        }
    }
}

async fn read(stream: Option<impl AsyncRead + Unpin>) -> std::result::Result<String, ()> {
    let mut bytes = Vec::new();
    stream
        .ok_or(())?
        .take(MAX_OUTPUT_BYTES)
        .read_to_end(&mut bytes)
        .await
        .map_err(drop)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
