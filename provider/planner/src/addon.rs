//! The programs in Kubernetes that come with a cluster.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

/// A program whose objects Talos creates from the machine config, and never updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Addon {
    /// kube-proxy.
    KubeProxy,
    /// Talos' network plugin.
    Flannel,
    /// The network plugin that the provider supplies.
    Cilium,
    /// CoreDNS.
    CoreDns,
}

/// Add-ons, in the order of their update.
pub type Addons = BTreeSet<Addon>;

impl Addon {
    /// All add-ons.
    pub const ALL: [Self; 4] = [Self::KubeProxy, Self::Flannel, Self::Cilium, Self::CoreDns];
}

impl fmt::Display for Addon {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::KubeProxy => "kube-proxy",
            Self::Flannel => "Flannel",
            Self::Cilium => "Cilium",
            Self::CoreDns => "CoreDNS",
        })
    }
}
