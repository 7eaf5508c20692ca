//! Calls of the machine service: version, services, machine config, reboot. Those for etcd are in
//! `etcd`.

use std::time::Duration;

use proto::talos::machine::{self as wire, apply_configuration_request::Mode};
use zeroize::Zeroizing;

use super::{Client, Error, ErrorKind, node::Retry};

/// Seconds and nanoseconds since 1970.
pub type Timestamp = (i64, i32);

/// A Talos service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    /// The service ID, like `etcd`.
    pub id: String,
    /// The state, like `Running` or `Preparing`.
    pub state: String,
    /// Whether it runs and its last health check was successful.
    pub healthy: bool,
    /// The message of the last event.
    pub message: String,
    /// When the last event happened, by the clock of the node.
    pub changed_at: Option<Timestamp>,
    /// Since when the service runs, by the clock of the node. `None` if it does not run.
    pub running_since: Option<Timestamp>,
    /// When its process has exited since the service was started or last healthy, oldest first.
    /// Talos restarts it forever.
    pub exits: Vec<Timestamp>,
}

/// The IDs of the services that run from an image.
pub(crate) const ETCD: &str = "etcd";
pub(crate) const KUBELET: &str = "kubelet";

/// Talos' name of the volume with the data of etcd.
const ETCD_VOLUME: &str = "ETCD";

/// When a config takes effect. Talos v1.14 removed the mode `reboot`, so use [`ApplyMode::Staged`]
/// and [`Client::reboot`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApplyMode {
    /// For the first config, in maintenance mode. The node installs Talos if it has to.
    First,
    /// Immediately. Before v1.14, Talos refuses some changes in this mode with
    /// [`ErrorKind::InvalidArgument`]. Others take effect only at the next boot: see
    /// [`crate::reboot`].
    NoReboot,
    /// After the next boot.
    Staged,
    /// Immediately, but only for this time. Any other call with a config ends the countdown, even a
    /// dry run. A second call in this mode reverts to the config of the first one.
    Try(Duration),
}

/// How a node reboots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RebootMode {
    /// With kexec where the platform allows it, which skips the firmware and the boot loader.
    Default,
    /// Through the firmware and the boot loader.
    PowerCycle,
}

impl From<wire::ServiceInfo> for Service {
    fn from(service: wire::ServiceInfo) -> Self {
        const RUNNING: &str = "Running";
        let mut events = service.events.unwrap_or_default().events;
        let timestamp =
            |event: &wire::ServiceEvent| event.ts.as_ref().map(|time| (time.seconds, time.nanos));
        // Health checks are events of a running service too.
        let running_since = events
            .iter()
            .rev()
            .take_while(|event| event.state == RUNNING)
            .last()
            .and_then(timestamp);
        let is_healthy = service.state == RUNNING
            && service
                .health
                .is_some_and(|health| health.healthy && !health.unknown);
        let recent = events
            .rsplit(|event| event.state == "Preparing" || event.msg == "Health check successful")
            .next();
        let exits = recent
            .unwrap_or_default()
            .iter()
            .filter(|event| event.msg.contains("going to restart"));
        let exits = exits.filter_map(timestamp).collect();
        let last = events.pop().unwrap_or_default();
        Self {
            id: service.id,
            state: service.state,
            healthy: is_healthy,
            exits,
            changed_at: timestamp(&last),
            running_since,
            message: last.msg,
        }
    }
}

/// What a machine does once it has wiped its volumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterReset {
    /// It boots into maintenance mode, unless its platform gives it a config.
    Reboot,
    /// It switches itself off.
    ShutDown,
}

impl Client {
    /// Returns the Talos version, like `v1.13.9`.
    pub async fn version(&self) -> Result<String, Error> {
        const CALL: &str = "Version";
        let response = self
            .machine(CALL, Retry::Yes, |mut api| async move {
                Ok(api.version(self.request(())).await?.into_inner())
            })
            .await?;
        Ok(self
            .single_message(CALL, response.messages)?
            .version
            .unwrap_or_default()
            .tag)
    }

    /// Returns the services of the node.
    pub async fn service_list(&self) -> Result<Vec<Service>, Error> {
        const CALL: &str = "ServiceList";
        let response = self
            .machine(CALL, Retry::Yes, |mut api| async move {
                Ok(api.service_list(self.request(())).await?.into_inner())
            })
            .await?;
        let services = self.single_message(CALL, response.messages)?.services;
        Ok(services.into_iter().map(Service::from).collect())
    }

    /// Starts a service. Does nothing if it already runs.
    pub async fn start_service(&self, id: &str) -> Result<(), Error> {
        const CALL: &str = "ServiceStart";
        let response = self
            .machine(CALL, Retry::No, |mut api| {
                let request = wire::ServiceStartRequest { id: id.to_owned() };
                async move { Ok(api.service_start(self.request(request)).await?.into_inner()) }
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Stops a service and starts it again.
    pub(crate) async fn restart_service(&self, id: &str) -> Result<(), Error> {
        const CALL: &str = "ServiceRestart";
        let response = self
            .machine(CALL, Retry::No, |mut api| {
                let request = wire::ServiceRestartRequest { id: id.to_owned() };
                async move {
                    Ok(api
                        .service_restart(self.request(request))
                        .await?
                        .into_inner())
                }
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Applies a machine config. Returns Talos' warnings.
    pub async fn apply_configuration(
        &self,
        config: &str,
        mode: ApplyMode,
    ) -> Result<Vec<String>, Error> {
        self.apply(config, mode, false).await
    }

    /// Checks whether the node accepts a machine config, without applying it.
    pub async fn dry_run_configuration(&self, config: &str, mode: ApplyMode) -> Result<(), Error> {
        // Talos returns its warnings only when it applies the config.
        self.apply(config, mode, true).await.map(drop)
    }

    async fn apply(
        &self,
        config: &str,
        mode: ApplyMode,
        dry_run: bool,
    ) -> Result<Vec<String>, Error> {
        const CALL: &str = "ApplyConfiguration";
        let (mode, try_mode_timeout) = match mode {
            ApplyMode::First => (Mode::Auto, None),
            ApplyMode::NoReboot => (Mode::NoReboot, None),
            ApplyMode::Staged => (Mode::Staged, None),
            ApplyMode::Try(timeout) => (Mode::Try, timeout.try_into().ok()),
        };
        let response = self
            .machine(
                CALL,
                if dry_run { Retry::Yes } else { Retry::No },
                |mut api| {
                    let request = wire::ApplyConfigurationRequest {
                        data: config.as_bytes().to_vec(),
                        mode: mode.into(),
                        dry_run,
                        try_mode_timeout,
                    };
                    async move {
                        Ok(api
                            .apply_configuration(self.request(request))
                            .await?
                            .into_inner())
                    }
                },
            )
            .await?;
        // The response of a dry run also contains a diff with private keys: drop it.
        Ok(self.single_message(CALL, response.messages)?.warnings)
    }

    /// Starts a reboot.
    pub async fn reboot(&self, mode: RebootMode) -> Result<(), Error> {
        const CALL: &str = "Reboot";
        let mode = match mode {
            RebootMode::Default => wire::reboot_request::Mode::Default,
            RebootMode::PowerCycle => wire::reboot_request::Mode::Powercycle,
        };
        let response = self
            .machine(CALL, Retry::No, |mut api| async move {
                let request = wire::RebootRequest { mode: mode.into() };
                Ok(api.reboot(self.request(request)).await?.into_inner())
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Deletes the data of etcd, and reboots. The node keeps its machine config. Unless the machine
    /// config puts etcd on a partition of its own, which it can since v1.14, this also deletes the
    /// data of all containers.
    pub async fn delete_etcd_data(&self) -> Result<(), Error> {
        let label = if self.is_partition(ETCD_VOLUME).await? {
            ETCD_VOLUME
        } else {
            "EPHEMERAL"
        };
        self.reset(&[label], AfterReset::Reboot).await
    }

    /// Deletes the machine config and the data of etcd and of all containers, and reboots into
    /// maintenance mode. Talos itself, user volumes and other disks stay.
    pub async fn reset_system_volumes(&self, after: AfterReset) -> Result<(), Error> {
        let mut labels = vec!["STATE", "EPHEMERAL"];
        // Since v1.14, these can have partitions of their own.
        for label in [ETCD_VOLUME, "CRI", "KUBELET", "LOG"] {
            if self.is_partition(label).await? {
                labels.push(label);
            }
        }
        self.reset(&labels, after).await
    }

    /// Wipes partitions. Without a label, Talos would wipe the whole system disk.
    async fn reset(&self, labels: &[&str], after: AfterReset) -> Result<(), Error> {
        const CALL: &str = "Reset";
        let response = self
            .machine(CALL, Retry::No, |mut api| {
                let partitions = labels.iter().map(|label| wire::ResetPartitionSpec {
                    label: (*label).to_owned(),
                    wipe: true,
                });
                let request = wire::ResetRequest {
                    reboot: after == AfterReset::Reboot,
                    system_partitions_to_wipe: partitions.collect(),
                    ..wire::ResetRequest::default()
                };
                async move { Ok(api.reset(self.request(request)).await?.into_inner()) }
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Returns the kernel's boot ID, which changes with every reboot.
    pub async fn boot_id(&self) -> Result<String, Error> {
        let content = self.read("/proc/sys/kernel/random/boot_id").await?;
        String::from_utf8(content.to_vec())
            .map(|id| id.trim().to_owned())
            .ok()
            .filter(|id| !id.is_empty())
            .ok_or_else(|| {
                self.error(
                    "Read",
                    ErrorKind::Malformed("the boot ID is not valid text".to_owned()),
                )
            })
    }

    /// Reads a file of the node.
    pub(super) async fn read(&self, path: &str) -> Result<Zeroizing<Vec<u8>>, Error> {
        const CALL: &str = "Read";
        let chunks = self
            .machine(CALL, Retry::Yes, |mut api| {
                let request = wire::ReadRequest {
                    path: path.to_owned(),
                };
                async move {
                    let mut stream = api.read(self.request(request)).await?.into_inner();
                    let mut chunks = Vec::new();
                    while let Some(chunk) = stream.message().await? {
                        chunks.push(chunk);
                    }
                    Ok(chunks)
                }
            })
            .await?;
        let mut content = Zeroizing::new(Vec::new());
        for chunk in chunks {
            self.check_metadata(CALL, chunk.metadata.as_ref())?;
            content.extend_from_slice(&chunk.bytes);
        }
        Ok(content)
    }
}
