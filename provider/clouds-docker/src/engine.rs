//! Calls to the API of a Docker engine, and facts about it.

use std::future::Future;
use std::time::Duration;

use backon::Retryable;
use bollard::errors::Error as Bollard;
use bollard::models::SystemInfoCgroupVersionEnum;
use clouds::backoff::backoff;
use clouds::docker::DockerSettings;
use clouds::{Error, Result};
use tokio::sync::{OnceCell, Semaphore};

use super::endpoint::{Endpoint, Environment, Published};
use super::failure::{Class, Failure};

/// Timeout for a response, as in Docker's own client.
const RESPONSE_SECONDS: u64 = 120;
/// Maximum number of concurrent calls.
const MAX_CONCURRENT: usize = 8;
/// Maximum number of attempts if the connection breaks, for example because the engine restarts.
const MAX_ATTEMPTS: usize = 6;
/// Pause before the first retry.
const FIRST_PAUSE: Duration = Duration::from_millis(400);

/// A connection to an engine.
pub(crate) struct Engine {
    endpoint: Endpoint,
    client: OnceCell<bollard::Docker>,
    facts: OnceCell<Facts>,
    permits: Semaphore,
}

/// Facts about the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Facts {
    /// ID of the engine, which it stores in its data folder.
    pub(crate) id: String,
    /// `amd64` or `arm64`.
    pub(crate) architecture: String,
    pub(crate) cpus: u32,
    pub(crate) memory_mib: u64,
    /// Version of control groups: 1 or 2. 0 if unknown.
    pub(crate) cgroups: u8,
}

/// First minor version of Kubernetes (1.35) whose kubelet does not start with cgroup v1: its
/// setting `failCgroupV1` defaults to true.
const FIRST_WITHOUT_CGROUP_V1: u16 = 35;

impl Facts {
    /// Checks that a kubelet of this minor version starts on the engine's host.
    pub(crate) fn check_kubernetes(&self, minor: u16) -> Result<()> {
        if self.cgroups != 1 || minor < FIRST_WITHOUT_CGROUP_V1 {
            return Ok(());
        }
        Err(Error::Unsupported {
            feature: format!("Kubernetes 1.{minor}"),
            message:
                "the Docker host uses cgroup v1, with which the kubelet no longer starts. Boot \
                 the host with the kernel argument `systemd.unified_cgroup_hierarchy=1`, or \
                 set `kubernetes_version` to a release of 1.34"
                    .to_owned(),
        })
    }
}

impl Engine {
    pub(crate) async fn connect(settings: &DockerSettings) -> Result<Self> {
        let settings = settings.clone();
        let search =
            tokio::task::spawn_blocking(move || Endpoint::find(&settings, &Environment::read()))
                .await;
        let endpoint = search.map_err(|error| Error::Settings {
            setting: "host",
            message: error.to_string(),
        })??;
        Ok(Self {
            endpoint,
            client: OnceCell::new(),
            facts: OnceCell::new(),
            permits: Semaphore::new(MAX_CONCURRENT),
        })
    }

    pub(crate) fn published_address(&self) -> Published {
        self.endpoint.published_address()
    }

    /// Returns a client with the newest API version that both sides support.
    async fn client(&self) -> std::result::Result<&bollard::Docker, Failure> {
        self.client
            .get_or_try_init(|| async {
                let failed = |error: &Bollard| {
                    Failure::new(
                        "docker:SystemVersion",
                        "the engine",
                        &self.endpoint.host,
                        error,
                    )
                };
                let client = self.open().map_err(|error| failed(&error))?;
                retry_interrupted(|| async {
                    client
                        .clone()
                        .negotiate_version()
                        .await
                        .map_err(|error| failed(&error))
                })
                .await
            })
            .await
    }

    fn open(&self) -> std::result::Result<bollard::Docker, Bollard> {
        let Endpoint { host, certificates } = &self.endpoint;
        let version = bollard::API_DEFAULT_VERSION;
        match certificates {
            _ if host.starts_with("unix://") => {
                bollard::Docker::connect_with_unix(host, RESPONSE_SECONDS, version)
            }
            Some(folder) => {
                let file = |name: &str| folder.join(name);
                let key = file("key.pem");
                let certificate = file("cert.pem");
                let ca = file("ca.pem");
                bollard::Docker::connect_with_ssl(
                    host,
                    &key,
                    &certificate,
                    &ca,
                    RESPONSE_SECONDS,
                    version,
                )
            }
            None => bollard::Docker::connect_with_http(host, RESPONSE_SECONDS, version),
        }
    }

    /// Sends a call and retries it if the connection breaks.
    ///
    /// An attempt whose response was lost may have succeeded. Callers expect what the engine then
    /// returns, such as "already in use".
    pub(crate) async fn call<T, F, Fut>(
        &self,
        operation: &'static str,
        object: &str,
        send: F,
    ) -> std::result::Result<T, Failure>
    where
        F: Fn(bollard::Docker) -> Fut + Send,
        Fut: Future<Output = std::result::Result<T, Bollard>> + Send,
    {
        let client = self.client().await?;
        retry_interrupted(move || {
            let request = Box::pin(send(client.clone()));
            async move {
                let _permit = self.permits.acquire().await;
                request
                    .await
                    .map_err(|error| Failure::new(operation, object, &self.endpoint.host, &error))
            }
        })
        .await
    }

    /// Returns facts about the engine. Asks once.
    pub(crate) async fn facts(&self) -> Result<&Facts> {
        self.facts
            .get_or_try_init(|| async {
                let info = self
                    .call("docker:SystemInfo", "the engine", |client| async move {
                        client.info().await
                    })
                    .await?;
                if let Some(system) = info.os_type.as_deref().filter(|system| *system != "linux") {
                    return Err(Error::Settings {
                        setting: "host",
                        message: format!(
                            "the engine runs `{system}` containers, but Talos needs Linux: \
                             switch it to Linux containers"
                        ),
                    });
                }
                Ok(Facts {
                    id: info.id.unwrap_or_default(),
                    architecture: architecture(&info.architecture.unwrap_or_default()),
                    cpus: info
                        .ncpu
                        .and_then(|count| u32::try_from(count).ok())
                        .unwrap_or(1),
                    memory_mib: info
                        .mem_total
                        .and_then(|bytes| u64::try_from(bytes).ok())
                        .unwrap_or_default()
                        >> 20,
                    cgroups: match info.cgroup_version {
                        Some(SystemInfoCgroupVersionEnum::_1) => 1,
                        Some(SystemInfoCgroupVersionEnum::_2) => 2,
                        _ => 0,
                    },
                })
            })
            .await
    }
}

/// Returns Talos' name of the architecture.
fn architecture(machine: &str) -> String {
    match machine {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
    .to_owned()
}

async fn retry_interrupted<T, Fut>(attempt: impl FnMut() -> Fut) -> std::result::Result<T, Failure>
where
    Fut: Future<Output = std::result::Result<T, Failure>>,
{
    attempt
        .retry(backoff(FIRST_PAUSE).with_max_times(MAX_ATTEMPTS - 1))
        .when(|failure| failure.class == Class::Interrupted)
        .notify(|failure, pause| tracing::debug!(?failure, ?pause, "retrying a Docker call"))
        .await
}
