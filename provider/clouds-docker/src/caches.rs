//! What a client remembers between calls: the engine's containers, volumes and networks.

use std::net::Ipv4Addr;

use clouds::shared_read::SharedRead;
use clouds::tags::Tags;
use ipnet::Ipv4Net;

/// A container, managed or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Container {
    pub(crate) id: String,
    pub(crate) name: String,
    /// Image as it was requested, or its ID if the name now belongs to another image.
    pub(crate) image: String,
    pub(crate) labels: Tags,
    pub(crate) state: State,
    /// Names of its networks, and its address in each.
    pub(crate) networks: Vec<(String, Option<Ipv4Addr>)>,
    /// Host ports that it currently publishes.
    pub(crate) ports: Vec<u16>,
}

/// State of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Created,
    Running,
    Paused,
    Restarting,
    Stopped,
    Removing,
    /// Docker failed to remove it.
    Dead,
}

/// A managed volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Volume {
    pub(crate) name: String,
    pub(crate) labels: Tags,
}

/// A network, managed or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Network {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) labels: Tags,
    pub(crate) cidrs: Vec<Ipv4Net>,
}

/// Lists that callers share.
#[derive(Default)]
pub(crate) struct Caches {
    pub(crate) containers: SharedRead<Vec<Container>>,
    pub(crate) volumes: SharedRead<Vec<Volume>>,
    pub(crate) networks: SharedRead<Vec<Network>>,
}

impl Caches {
    /// Invalidates the lists after a write.
    pub(crate) fn invalidate(&self) {
        self.containers.invalidate();
        self.volumes.invalidate();
        self.networks.invalidate();
    }
}
