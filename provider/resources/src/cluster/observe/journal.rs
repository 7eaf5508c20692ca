//! What applies have done, as far as no API shows it. If this is lost, steps are only repeated.

use std::collections::{BTreeMap, BTreeSet};

use clouds::Machine;
use planner::{Addons, Task};
use talos::config::MachineConfig;
use talos::version::TalosVersion;
use tokio::time::Instant;

/// What the state says about the machine of a node.
pub(crate) struct SavedNode {
    pub(crate) talos_version: Option<TalosVersion>,
    pub(crate) schematic: Option<String>,
    /// Fingerprint of the machine config with which it was healthy.
    pub(crate) config: Option<String>,
}

/// The saved nodes by machine ID.
pub(crate) type SavedNodes = BTreeMap<String, SavedNode>;

/// What the running apply has done. Keys are machine IDs.
#[derive(Default)]
pub(crate) struct Journal {
    pub(crate) completed: BTreeSet<Task>,
    /// The new machines, with the time of their creation.
    pub(crate) created: BTreeMap<String, (Machine, Instant)>,
    /// Created or started, and not verified yet.
    pub(crate) unverified: BTreeSet<String>,
    /// Machines that are still booting. A request to them would only time out.
    pub(crate) booting: BTreeSet<String>,
    pub(crate) deleted: BTreeSet<String>,
    /// The IDs that rebuilt machines have now.
    pub(crate) rebuilt: BTreeMap<String, String>,
    /// The pools with a ready node that has not become a healthy target in time.
    pub(crate) pools_with_idle_targets: BTreeSet<String>,
    /// The last machine config that each machine has received.
    pub(crate) configs: BTreeMap<String, MachineConfig>,
    /// Talos' warnings about machine configs that the user has got.
    pub(crate) warnings: BTreeSet<String>,
    /// Learners that were not promoted while the apply waited.
    pub(crate) stranded: BTreeSet<String>,
    /// Machines of an interrupted creation that have other secrets or another image.
    pub(crate) unusable: BTreeSet<String>,
    /// The add-ons that were outdated in any observation.
    pub(crate) outdated_addons: Addons,
    /// The pools whose groups have got their settings.
    pub(crate) applied_pools: BTreeSet<String>,
}

impl Journal {
    pub(crate) fn set_booting(&mut self, machine: &Machine) {
        self.booting.insert(machine.id.clone());
        self.unverified.insert(machine.id.clone());
    }
}
