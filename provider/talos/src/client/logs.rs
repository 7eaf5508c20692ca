//! Why a service or container has exited, according to its log.

use proto::talos::{common::ContainerDriver, machine as wire};

use super::{Client, Error, node::Retry};

/// The containerd namespace of pods.
pub(super) const POD_NAMESPACE: &str = "k8s.io";

/// More than the usage text of any component.
const LINES: i32 = 500;

/// Longer reasons are cut. etcd appends a stack trace to the line.
const MAX_REASON_CHARS: usize = 600;

/// How the lines start with which Go programs give up.
const FATAL_PREFIXES: [&str; 5] = [
    "Error: ",
    "panic: ",
    "flag provided but not defined",
    "invalid value ",
    "invalid boolean ",
];

/// Parts of the structured lines with which etcd and the components of Kubernetes give up.
const FATAL_PARTS: [&str; 4] = [
    "\"command failed\"",
    "\"level\":\"fatal\"",
    "\"level\":\"panic\"",
    "failed to verify flags",
];

impl Client {
    /// Returns why a container of a pod has exited, or `None` if its log is empty.
    pub(crate) async fn container_exit_reason(&self, id: &str) -> Result<Option<String>, Error> {
        self.log(POD_NAMESPACE, ContainerDriver::Cri, id)
            .await
            .map(|log| exit_reason(&log))
    }

    /// Returns why a service has exited, or `None` if its log is empty.
    pub(crate) async fn service_exit_reason(&self, id: &str) -> Result<Option<String>, Error> {
        self.log("system", ContainerDriver::Containerd, id)
            .await
            .map(|log| exit_reason(&log))
    }

    async fn log(
        &self,
        namespace: &str,
        driver: ContainerDriver,
        id: &str,
    ) -> Result<String, Error> {
        const CALL: &str = "Logs";
        let chunks = self
            .machine(CALL, Retry::Yes, |mut api| {
                let request = wire::LogsRequest {
                    namespace: namespace.to_owned(),
                    id: id.to_owned(),
                    driver: driver.into(),
                    follow: false,
                    tail_lines: LINES,
                };
                async move {
                    let mut stream = api.logs(self.request(request)).await?.into_inner();
                    let mut chunks = Vec::new();
                    while let Some(chunk) = stream.message().await? {
                        chunks.push(chunk);
                    }
                    Ok(chunks)
                }
            })
            .await?;
        let mut log = Vec::new();
        for chunk in chunks {
            self.check_metadata(CALL, chunk.metadata.as_ref())?;
            log.extend_from_slice(&chunk.bytes);
        }
        Ok(String::from_utf8_lossy(&log).into_owned())
    }
}

/// Returns the last fatal line, because a usage text or a stack trace can follow it. Defaults to
/// the last line.
fn exit_reason(log: &str) -> Option<String> {
    let lines = || log.lines().map(message).filter(|line| !line.is_empty());
    let is_fatal = |line: &&str| {
        FATAL_PREFIXES.iter().any(|prefix| line.starts_with(prefix))
            || FATAL_PARTS.iter().any(|part| line.contains(part))
    };
    let line = lines().rfind(is_fatal).or_else(|| lines().next_back())?;
    Some(line.chars().take(MAX_REASON_CHARS).collect())
}

/// Returns the message of a line in a container's log, such as
/// `2026-01-02T03:04:05Z stderr F Error: unknown flag`.
fn message(line: &str) -> &str {
    let mut fields = line.splitn(4, ' ');
    match (fields.next(), fields.next(), fields.next(), fields.next()) {
        (Some(_), Some("stdout" | "stderr"), Some(_), Some(message)) => message.trim(),
        _ => line.trim(),
    }
}

#[cfg(test)]
mod tests {
    use super::exit_reason;

    #[test]
    fn finds_the_reason_of_the_last_exit() {
        for (log, reason) in [
            (
                "2026-12-24T03:02:03.452191792Z stderr F Error: unknown flag: --x\n",
                "Error: unknown flag: --x",
            ),
            (
                "flag provided but not defined: -x\nUsage:\n\n  etcd [flags]\n",
                "flag provided but not defined: -x",
            ),
            (
                "Error: earlier\npanic: later\n\ngoroutine 1 [running]:\n",
                "panic: later",
            ),
            ("starting\nout of memory\n\n", "out of memory"),
        ] {
            assert_eq!(exit_reason(log).as_deref(), Some(reason));
        }
        assert_eq!(exit_reason("\n"), None);
    }
}
