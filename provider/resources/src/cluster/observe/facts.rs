//! What the cloud, Talos, etcd and Kubernetes say about a cluster, whatever its configuration.

use std::collections::{BTreeMap, BTreeSet};

use planner::listed::{Answer, InventoryEntry};
use planner::{Addons, Component, ConfigChange, Etcd, Holds, NodeName, PoolName};
use serde::{Deserialize, Serialize};
use talos::config::MachineConfig;
use talos::kubernetes::InstalledCilium;
use talos::version::TalosVersion;
use zeroize::Zeroizing;

use super::workloads::WorkloadFacts;
use crate::cluster::access::listed::entry_in;

/// The facts of a cluster. The type has no `Debug`, because machine configs contain secrets.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Facts {
    pub(crate) machines: Vec<MachineFacts>,
    pub(crate) groups: Vec<GroupFacts>,
    /// The pools with machines that leave or have left their group.
    pub(crate) detached: BTreeSet<String>,
    /// The zones of nodes by name, also of those whose machines no longer exist.
    pub(crate) zones: BTreeMap<String, String>,
    /// The etcd members without a machine. `None` if no healthy member lists the members.
    pub(crate) lost_members: Option<Vec<LostMember>>,
    pub(crate) api_responds: bool,
    pub(crate) is_etcd_full: bool,
    /// `None` if the Kubernetes API does not return them.
    pub(crate) workloads: Option<WorkloadFacts>,
    /// `None` if the Kubernetes API does not return them.
    #[serde(default)]
    pub(crate) holds: Option<Holds>,
    #[serde(default)]
    pub(crate) addons: AddonFacts,
    pub(crate) has_ready_nodes: bool,
    /// Whether Kubernetes has nodes of machines that no longer exist.
    pub(crate) has_lost_nodes: bool,
    /// The settings that failed applies were adding. A plan that cannot ask the nodes lets its apply
    /// remove them, because they are not in the state.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) attempted_paths: BTreeSet<String>,
}

/// What Kubernetes says about the add-ons.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct AddonFacts {
    /// The add-ons that an apply has marked as outdated, and not updated yet.
    pub(crate) marked: Addons,
    pub(super) cilium: Option<InstalledCilium>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct LostMember {
    pub(crate) id: u64,
    pub(crate) votes: bool,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct MachineFacts {
    pub(crate) id: String,
    /// `None` in the control plane.
    pub(crate) pool: Option<String>,
    pub(crate) index: u32,
    pub(crate) zone: String,
    pub(crate) machine_type: String,
    /// Only the tags that record changes to the machine, or identify a listed one.
    pub(crate) tags: BTreeMap<String, String>,
    /// Whether it runs and has its addresses.
    pub(crate) is_started: bool,
    pub(crate) is_unhealthy: bool,
    pub(crate) is_target: bool,
    /// Who has responded at the address of a listed machine.
    #[serde(default)]
    pub(crate) answer: Option<Answer>,
    /// `None` if it does not respond.
    pub(crate) talos: Option<TalosFacts>,
    /// `None` if it is not registered, or the API does not respond.
    pub(crate) kubernetes: Option<KubernetesFacts>,
    pub(crate) etcd: Option<Etcd>,
    /// ID of its etcd member.
    pub(crate) member: Option<u64>,
    /// What a failed apply has left, for plans that cannot ask the machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) unfinished: Option<UnfinishedChange>,
}

/// How a machine can differ from the state after a failed apply. It has nothing secret.
///
/// The state keeps its attributes until an apply succeeds, so they no longer say what a machine
/// runs. For example, a patch has broken general-0, and the user reverts it. A plan that assumed the
/// state's config would show no reboot, and each apply would stop before the reboot that repairs
/// the node.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct UnfinishedChange {
    /// The most that the failed applies had to do for its config.
    pub(super) config: ConfigChange,
    pub(super) restarts_api_server: bool,
    pub(super) components: BTreeMap<Component, String>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct TalosFacts {
    /// Where to read the config.
    pub(crate) address: String,
    pub(crate) version: TalosVersion,
    pub(crate) schematic: Option<String>,
    /// The machine config. The private state leaves it out if it follows from the attributes, or is
    /// withheld.
    pub(crate) config: Option<Zeroizing<String>>,
    /// What the private state has in place of a config that it must not store.
    pub(crate) withheld: Option<WithheldConfig>,
    /// Whether another config is staged for the next boot.
    pub(crate) has_staged_config: bool,
    /// The ID of the current boot. It is read only if a tag refers to a boot.
    pub(crate) boot_id: Option<String>,
}

/// What a state has in place of a machine config with secrets that it must not have.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct WithheldConfig {
    /// `None` if the provider cannot parse the config.
    pub(crate) fingerprint: Option<String>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct KubernetesFacts {
    pub(crate) name: String,
    pub(crate) is_down: bool,
    pub(crate) is_drained: bool,
    /// Whether someone else has cordoned it.
    pub(crate) is_cordoned: bool,
    pub(crate) repels_pods: bool,
    /// Whether it has no provider ID, and does not wait for the cloud controller manager either.
    pub(crate) lacks_provider_id: bool,
    /// Only the labels that a kubelet cannot set.
    pub(crate) labels: BTreeMap<String, String>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct GroupFacts {
    pub(crate) pool: String,
    pub(crate) zone: String,
    pub(crate) pool_zones: Vec<String>,
    pub(crate) size: u32,
    pub(crate) max: u32,
    pub(crate) revision: String,
    /// The revision and the type of each machine.
    pub(crate) machines: Vec<(String, String)>,
}

impl Facts {
    /// Returns whether etcd or the Kubernetes API has stopped responding.
    pub(crate) fn sees_less_than(&self, previous: &Self) -> bool {
        (previous.api_responds && !self.api_responds)
            || (previous.lost_members.is_some() && self.lost_members.is_none())
    }

    /// Names the objects that the Kubernetes API has not returned.
    pub(crate) fn unread_objects(&self) -> &'static str {
        match self.workloads {
            None => "volumes and disruption budgets",
            Some(_) => "holds",
        }
    }

    pub(crate) fn machine(&self, id: &str) -> Option<&MachineFacts> {
        self.machines.iter().find(|machine| machine.id == id)
    }
}

impl MachineFacts {
    /// Empty in the control plane.
    pub(crate) fn pool_name(&self) -> &str {
        self.pool.as_deref().unwrap_or("")
    }

    pub(crate) fn node(&self) -> NodeName {
        NodeName {
            pool: self
                .pool
                .clone()
                .map_or(PoolName::ControlPlane, PoolName::Workers),
            index: self.index,
        }
    }

    /// Returns `None` for a machine that a cloud has created.
    pub(crate) fn entry_and_answer(&self) -> Option<(InventoryEntry, &Answer)> {
        let entry = entry_in(&self.id, self.node().to_string(), &self.tags)?;
        Some((entry, self.answer.as_ref().unwrap_or(&Answer::Silence)))
    }

    /// Returns the machine config that it has reported, if the provider can parse it.
    pub(crate) fn config(&self) -> Option<MachineConfig> {
        let talos = self.talos.as_ref()?;
        MachineConfig::parse(talos.config.as_ref()?, &talos.version).ok()
    }

    /// Returns whether a tag ends with the ID of the current boot.
    pub(crate) fn was_tagged_in_this_boot(&self, key: &str) -> bool {
        let boot_id = self
            .talos
            .as_ref()
            .and_then(|talos| talos.boot_id.as_deref());
        self.tags
            .get(key)
            .zip(boot_id)
            .is_some_and(|(value, boot_id)| value.ends_with(boot_id))
    }
}
