//! The stage of a node and the health of its services, as Talos reports them.

use std::time::SystemTime;

/// Stage of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Booting,
    Installing,
    Maintenance,
    Running,
    Rebooting,
    ShuttingDown,
    Resetting,
    Upgrading,
}

impl Stage {
    /// Name in COSI resources.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Booting => "booting",
            Self::Installing => "installing",
            Self::Maintenance => "maintenance",
            Self::Running => "running",
            Self::Rebooting => "rebooting",
            Self::ShuttingDown => "shutting down",
            Self::Resetting => "resetting",
            Self::Upgrading => "upgrading",
        }
    }

    /// Number in `MachineStatusEvent.MachineStage`.
    pub(crate) fn number(self) -> i32 {
        match self {
            Self::Booting => 1,
            Self::Installing => 2,
            Self::Maintenance => 3,
            Self::Running => 4,
            Self::Rebooting => 5,
            Self::ShuttingDown => 6,
            Self::Resetting => 7,
            Self::Upgrading => 8,
        }
    }
}

/// Health of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    /// Not checked yet.
    Unknown,
    Healthy,
    /// With the last message.
    Unhealthy(String),
}

/// A service of Talos.
#[derive(Clone, Debug)]
pub(crate) struct Service {
    pub(crate) id: &'static str,
    pub(crate) state: &'static str,
    pub(crate) health: Health,
    pub(crate) health_since: SystemTime,
    /// State, message and time.
    pub(crate) events: Vec<(&'static str, String, SystemTime)>,
    /// What the process has logged before its last exit.
    pub(crate) log: String,
}

impl Service {
    /// `MaxEventsToKeep` of Talos.
    pub(crate) const MAX_EVENTS: usize = 64;

    /// Whether the service runs and is healthy.
    pub(crate) fn is_up(&self) -> bool {
        self.state == "Running" && self.health == Health::Healthy
    }
}
