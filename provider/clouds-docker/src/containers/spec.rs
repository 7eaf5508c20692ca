//! The desired state of a container.

use bollard::models::{ContainerCreateBody, HostConfig, RestartPolicyNameEnum};
use clouds::Scope;
use clouds::tags::Tags;

use crate::inventory::Network;
use crate::network_bindings::{NetworkBinding, Port};

/// Desired state of a container. Address and host ports are chosen when it is created.
pub(crate) struct ContainerSpec {
    /// Description for messages.
    pub(crate) object: String,
    pub(crate) name: String,
    pub(crate) scope: Scope,
    pub(crate) network: Network,
    pub(crate) ports: Vec<Port>,
    /// Address and ports of the stopped container that this one replaces. `None` chooses new ones.
    pub(crate) binding: Option<NetworkBinding>,
    pub(crate) labels: Tags,
    /// Image, command, environment, host name.
    pub(crate) body: ContainerCreateBody,
    /// Mounts, limits, privileges.
    pub(crate) host: HostConfig,
    /// When Docker restarts the container.
    pub(crate) restart: RestartPolicyNameEnum,
    /// Files that it needs on its first start.
    pub(crate) files: Option<Files>,
}

/// Files that a container needs on its first start.
pub(crate) struct Files {
    /// Path that exists once the files are there.
    pub(crate) marker: String,
    /// Folder to unpack the archive in.
    pub(crate) folder: String,
    pub(crate) archive: Vec<u8>,
}
