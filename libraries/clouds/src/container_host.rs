//! Clouds whose machines are containers on one host.

use clouds_macros::async_trait;

use crate::{ClusterRef, Error, Machine, MachineSpec, Result};

/// Reports the limits of the host, and does what Talos cannot do in a container: reboots and
/// upgrades.
#[async_trait]
pub trait ContainerHostApi: Send + Sync {
    /// Returns the memory in MiB that all machines share.
    async fn shared_memory_mib(&self) -> Result<u64>;

    /// Checks that machines can run this minor version of Kubernetes, for example 35 for 1.35.
    async fn check_kubernetes(&self, minor: u16) -> Result<()>;

    /// Downloads an image in advance.
    async fn fetch_image(&self, image_id: &str) -> Result<()>;

    /// Recreates a machine with another image or user data. It keeps its disks and addresses, but
    /// may get a new ID.
    async fn rebuild_machine(
        &self,
        cluster: &ClusterRef,
        machine_id: &str,
        spec: &MachineSpec,
    ) -> Result<Machine>;

    /// Restarts a machine.
    async fn restart_machine(&self, machine_id: &str) -> Result<()>;

    /// Returns an error once one of the machines has crashed.
    async fn watch_machines(&self, machine_ids: &[String]) -> Error;
}
