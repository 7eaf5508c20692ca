//! Machines, their types and their images.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::SystemTime;

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::tags::Tags;
use crate::{Result, Scope};

/// Manages the machines of clusters.
#[async_trait]
pub trait MachineApi: Send + Sync {
    /// Returns the machine type with this name, or `None`.
    async fn machine_type(&self, name: &str) -> Result<Option<MachineType>>;

    /// Returns the official Talos image for a version (`v1.13.9`) and architecture (`amd64`), or
    /// the image with the given ID.
    async fn image(
        &self,
        talos_version: &str,
        architecture: &str,
        image_id: Option<&str>,
    ) -> Result<Image>;

    /// Lists the machines of a cluster except [`MachineStatus::Terminated`] ones, sorted by role,
    /// pool and index.
    ///
    /// Leaves out copies, which [`crate::ClusterState::copies`] lists.
    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>>;

    /// Looks up a machine by its ID alone, and describes it as if it also had these tags. `None` if
    /// it is terminated.
    async fn find_machine(
        &self,
        cluster_anchor_id: &str,
        machine_id: &str,
        tags: &Tags,
    ) -> Result<Option<Machine>>;

    /// Makes the provider's tags of a machine equal those of `machine`, so that
    /// [`MachineApi::machines`] lists it again.
    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()>;

    /// Creates a machine and waits until it runs. If a machine other than `spec.replaces` already
    /// has this role, pool and index, returns that machine instead.
    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine>;

    /// Sets a tag on a machine. Returns once reads show it.
    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()>;

    /// Terminates machines and waits until they are gone.
    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()>;
}

/// Changes the root disks of machines.
#[async_trait]
pub trait RootDiskApi: Send + Sync {
    /// Grows the root disk of a machine to the given size, if it is smaller, and changes its type.
    /// Returns whether it has grown: the machine uses the new size after a reboot.
    async fn change_disk(&self, machine_id: &str, disk: &RootDisk) -> Result<bool>;
}

/// Reads the cloud's own checks of machines.
#[async_trait]
pub trait StatusCheckApi: Send + Sync {
    /// Returns the IDs of running machines that the cloud reports as unhealthy, and since when.
    async fn impaired_machines(&self) -> Result<BTreeMap<String, SystemTime>>;
}

/// The cluster that a machine belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterRef {
    /// Environment and region.
    pub scope: Scope,
    /// Name of the cluster.
    pub name: String,
    /// ID of the cluster's anchor: [`crate::ClusterState::anchor_id`].
    pub anchor_id: String,
}

/// Role of a machine in its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MachineRole {
    /// Runs etcd and the Kubernetes API.
    ControlPlane,
    /// Runs workloads.
    Worker,
}

impl MachineRole {
    /// Returns `control-plane` or `worker`, as in tags and in the Terraform state.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ControlPlane => "control-plane",
            Self::Worker => "worker",
        }
    }

    /// Returns the role with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::ControlPlane, Self::Worker]
            .into_iter()
            .find(|role| role.as_str() == name)
    }
}

/// Returns the name of a machine in its cluster, such as `control-plane-0` or `general-2`.
pub fn machine_name(role: MachineRole, pool: &str, index: u32) -> String {
    match role {
        MachineRole::ControlPlane => format!("{}-{index}", role.as_str()),
        MachineRole::Worker => format!("{pool}-{index}"),
    }
}

/// Desired state of a machine. A cluster has one machine per `role`, `pool`, `index` and
/// `replaces`.
#[derive(Clone)]
pub struct MachineSpec {
    /// Role in the cluster.
    pub role: MachineRole,
    /// Name of the worker pool. Empty for the control plane.
    pub pool: String,
    /// Index in the control plane or the pool, from 0.
    pub index: u32,
    /// ID of the machine that this one replaces. The caller terminates that one.
    pub replaces: Option<String>,
    /// The cloud's name of the machine type.
    pub machine_type: String,
    /// Zone.
    pub zone: String,
    /// Subnet in this zone.
    pub subnet_id: String,
    /// Whether the machine gets a public address, on clouds where machines can have one.
    pub public_address: bool,
    /// ID of the image.
    pub image_id: String,
    /// Root disk.
    pub root_disk: RootDisk,
    /// User data in plain bytes. The cloud's encoding is applied when the machine is created.
    pub user_data: Zeroizing<Vec<u8>>,
    /// What the machine boots with instead of `user_data`, which the cloud then only keeps in its
    /// secret store. It starts with [`crate::TEMPORARY_CONFIG`].
    pub temporary_config: Option<String>,
    /// Fingerprint of the secrets and other values that cannot change after the machine has booted,
    /// stored as a tag.
    pub bundle_fingerprint: String,
    /// Name of the [`crate::NodeIdentity`], in clusters with an integration. Such a machine also
    /// gets the tag and the hostname by which the cloud controller manager finds it.
    pub identity: Option<String>,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

impl MachineSpec {
    /// Returns the name of the machine in its cluster, such as `general-2`.
    pub fn name(&self) -> String {
        machine_name(self.role, &self.pool, self.index)
    }

    /// Returns what the cloud's metadata service gives to the machine.
    pub fn boot_data(&self) -> &[u8] {
        let temporary = self.temporary_config.as_deref();
        temporary.map_or(&self.user_data, str::as_bytes)
    }
}

/// Root disk of a machine. It is always encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RootDisk {
    /// Size in GiB.
    pub size_gib: u32,
    /// The cloud's name of the volume type.
    pub volume_type: String,
    /// The user's key that encrypts it. `None` for the default key of the account. Cannot change.
    pub encryption_key: Option<String>,
}

/// Lifecycle status of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineStatus {
    /// Being created.
    Pending,
    /// Running.
    Running,
    /// Stopping or stopped.
    Stopped,
    /// Shutting down or gone. Its name can be used again.
    Terminated,
}

/// Actual state of a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The cloud's ID.
    pub id: String,
    /// Role in the cluster.
    pub role: MachineRole,
    /// Name of the worker pool. Empty for the control plane.
    pub pool: String,
    /// Index in the control plane or the pool.
    pub index: u32,
    /// The cloud's name of the machine type.
    pub machine_type: String,
    /// Zone.
    pub zone: String,
    /// Lifecycle status.
    pub status: MachineStatus,
    /// Private IP address.
    pub private_ip: Option<Ipv4Addr>,
    /// Public IP address.
    pub public_ip: Option<Ipv4Addr>,
    /// Address of the Talos API, unless it is port 50000 of the public or private address:
    /// `HOST:PORT`, or `HOST/NODE` if the node at `HOST` forwards calls to the address `NODE`.
    pub talos_address: Option<String>,
    /// Image that the machine was created from.
    pub image_id: String,
    /// Fingerprint of the secrets and other values that cannot change after the machine has booted.
    pub bundle_fingerprint: String,
    /// All tags, including those set with [`MachineApi::tag_machine`].
    pub tags: BTreeMap<String, String>,
}

impl Machine {
    /// Returns the name of the machine in its cluster, such as `general-2`.
    pub fn name(&self) -> String {
        machine_name(self.role, &self.pool, self.index)
    }

    /// Describes a machine that is a copy of the one that its tags name.
    pub fn as_copy(&self) -> MachineCopy {
        MachineCopy {
            id: self.id.clone(),
            node: self.name(),
        }
    }
}

/// A machine type of the cloud.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineType {
    /// The cloud's name.
    pub name: String,
    /// `amd64` or `arm64`, as in Talos.
    pub architecture: String,
    /// Number of virtual CPUs.
    pub vcpus: u32,
    /// Memory in MiB.
    pub memory_mib: u64,
    /// Zones of the cloud region that offer it, sorted.
    pub zones: Vec<String>,
    /// Whether it supports UEFI boot.
    pub boots_uefi: bool,
}

/// How a machine is paid for. Each kind has its own quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pricing {
    /// At the list price.
    OnDemand,
    /// At a lower price, but the cloud can interrupt it.
    Spot,
}

/// A machine that has the tags of a cluster's node, because somebody copied that node.
///
/// It is not part of the cluster: [`MachineApi::machines`] leaves it out, and nothing
/// deletes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineCopy {
    /// The cloud's ID of the copy.
    pub id: String,
    /// Name of the node in its tags.
    pub node: String,
}

/// A bootable image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// The cloud's ID.
    pub id: String,
    /// Name.
    pub name: String,
    /// `amd64` or `arm64`.
    pub architecture: String,
    /// Whether it requires UEFI boot.
    pub needs_uefi: bool,
}
