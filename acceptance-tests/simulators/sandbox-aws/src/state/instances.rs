//! Instances and their instance profiles.

use std::net::Ipv4Addr;
use std::time::Instant;

use sandbox_core::xml::Element;

/// State of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Pending,
    Running,
    Stopping,
    Stopped,
    ShuttingDown,
    Terminated,
}

impl Phase {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Running => "running",
            Self::Stopping => "stopping",
            Self::Stopped => "stopped",
            Self::ShuttingDown => "shutting-down",
            Self::Terminated => "terminated",
        }
    }

    pub(crate) fn code(self) -> &'static str {
        match self {
            Self::Pending => "0",
            Self::Running => "16",
            Self::Stopping => "64",
            Self::Stopped => "80",
            Self::ShuttingDown => "32",
            Self::Terminated => "48",
        }
    }

    /// Whether the instance still has its network interfaces.
    pub(crate) fn has_network(self) -> bool {
        self < Self::Terminated
    }

    pub(crate) fn state(self, name: &str) -> Element {
        Element::new(name)
            .leaf("code", self.code())
            .leaf("name", self.name())
    }
}

/// What moto does not know about an instance. In moto, instances run until they are terminated.
#[derive(Clone, Debug)]
pub(crate) struct Instance {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) vpc: String,
    pub(crate) subnet: String,
    pub(crate) zone: String,
    /// `x86_64` or `arm64`.
    pub(crate) architecture: &'static str,
    pub(crate) private_ip: Ipv4Addr,
    pub(crate) public_ip: Option<Ipv4Addr>,
    pub(crate) groups: Vec<String>,
    /// When the public address appears, which is after the state `running`.
    pub(crate) public_from: Option<Instant>,
    pub(crate) phase: Phase,
    /// Interfaces that are deleted with the instance.
    pub(crate) interfaces: Vec<String>,
    /// Whether termination protection is enabled.
    pub(crate) protected: bool,
    /// Client token of the request that created it. AWS' SDKs send a random one if the caller sends
    /// none.
    pub(crate) client_token: String,
    pub(crate) profile: Option<Association>,
    /// Whether its hostname is its ID, instead of being derived from its address.
    pub(crate) has_resource_name: bool,
    /// Whether the instance host runs it.
    pub(crate) on_host: bool,
}

impl Instance {
    /// Whether the instance is neither terminated nor shutting down.
    pub(crate) fn is_active(&self) -> bool {
        self.phase < Phase::ShuttingDown
    }
}

/// The profile of an instance.
#[derive(Clone, Debug)]
pub(crate) struct Association {
    pub(crate) id: String,
    pub(crate) profile: String,
    /// When `DescribeInstances` shows it.
    pub(crate) visible_from: Instant,
}

impl Association {
    pub(crate) fn new(profile: &str, visible_from: Instant) -> Self {
        Self {
            id: format!("iip-assoc-{:017x}", rand::random::<u64>()),
            profile: profile.to_owned(),
            visible_from,
        }
    }

    pub(crate) fn is_visible(&self) -> bool {
        self.visible_from <= Instant::now()
    }

    pub(crate) fn element(&self, account: &str) -> Element {
        Element::new("iamInstanceProfile").leaf(
            "arn",
            &format!("arn:aws:iam::{account}:instance-profile/{}", self.profile),
        )
    }
}
