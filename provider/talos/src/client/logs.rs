//! Why a service or container has exited, according to its log.

use container_errors::exit_reason;
use proto::talos::common::{ContainerDriver, Data};
use proto::talos::machine as wire;

use super::{Client, Error, node::Retry};

/// The containerd namespace of pods.
pub(super) const POD_NAMESPACE: &str = "k8s.io";

/// More than the usage text of any component.
pub(super) const LINES: i32 = 500;

/// Longer reasons are cut. etcd appends a stack trace to the line.
const MAX_REASON_CHARS: usize = 600;

impl Client {
    /// Returns why a container of a pod has exited, or `None` if its log is empty.
    pub(crate) async fn container_exit_reason(&self, id: &str) -> Result<Option<String>, Error> {
        self.log(POD_NAMESPACE, ContainerDriver::Cri, id, LINES)
            .await
            .map(|log| reason(&log))
    }

    /// Returns why a service has exited, or `None` if its log is empty.
    pub(crate) async fn service_exit_reason(&self, id: &str) -> Result<Option<String>, Error> {
        self.service_log(id, LINES).await.map(|log| reason(&log))
    }

    /// Returns the last lines of a service's log.
    pub(super) async fn service_log(&self, id: &str, lines: i32) -> Result<String, Error> {
        self.log("system", ContainerDriver::Containerd, id, lines)
            .await
    }

    pub(super) async fn log(
        &self,
        namespace: &str,
        driver: ContainerDriver,
        id: &str,
        lines: i32,
    ) -> Result<String, Error> {
        const CALL: &str = "Logs";
        let chunks = self
            .machine(CALL, Retry::Yes, |mut api| {
                let request = wire::LogsRequest {
                    namespace: namespace.to_owned(),
                    id: id.to_owned(),
                    driver: driver.into(),
                    follow: false,
                    tail_lines: lines,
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
        self.join(CALL, chunks)
    }

    /// Returns the kernel's log, which includes that of Talos' controllers.
    pub(super) async fn kernel_log(&self) -> Result<String, Error> {
        const CALL: &str = "Dmesg";
        let chunks = self
            .machine(CALL, Retry::Yes, |mut api| async move {
                let request = self.request(wire::DmesgRequest::default());
                let mut stream = api.dmesg(request).await?.into_inner();
                let mut chunks = Vec::new();
                while let Some(chunk) = stream.message().await? {
                    chunks.push(chunk);
                }
                Ok(chunks)
            })
            .await?;
        self.join(CALL, chunks)
    }

    fn join(&self, call: &'static str, chunks: Vec<Data>) -> Result<String, Error> {
        let mut log = Vec::new();
        for chunk in chunks {
            self.check_metadata(call, chunk.metadata.as_ref())?;
            log.extend_from_slice(&chunk.bytes);
        }
        Ok(String::from_utf8_lossy(&log).into_owned())
    }
}

fn reason(log: &str) -> Option<String> {
    Some(exit_reason(log)?.chars().take(MAX_REASON_CHARS).collect())
}
