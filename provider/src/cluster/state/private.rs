//! What Terraform stores in states and plans but does not show.

use std::collections::{BTreeMap, BTreeSet};

use planner::Approval;
use planner::listed::Erasures;
use serde::{Deserialize, Serialize};
use talos::secrets::SecretsBundle;

use super::known_machines::KnownMachines;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::facts::{Facts, TalosFacts};
use crate::ownership::ReplacementKey;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct ClusterPrivate {
    /// `None` until the secrets are generated, and in the state of a cluster that uses the secret
    /// store.
    #[serde(flatten)]
    pub(crate) keyring: Option<Keyring>,
    /// For the next plan: what the last refresh or complete apply has observed.
    pub(crate) facts: Option<Facts>,
    /// Whether the last refresh could not read the secrets, and has only assumed the facts.
    #[serde(default)]
    pub(crate) is_assumed: bool,
    /// Whether no apply has taken the nodes to the configuration since the cluster was imported.
    #[serde(default)]
    pub(crate) is_imported: bool,
    #[serde(default)]
    pub(crate) machines: KnownMachines,
    /// The serial number that the inventory of listed machines had when it was last seen.
    #[serde(default)]
    pub(crate) inventory_serial: u64,
    /// The attributes with credentials that expire soon.
    #[serde(default)]
    pub(crate) expiring: BTreeSet<String>,
}

impl ClusterPrivate {
    pub(crate) fn new(keyring: Keyring) -> Self {
        Self {
            keyring: Some(keyring),
            ..Self::default()
        }
    }

    /// Returns what Terraform may store next to this state. Everything that leaves the provider
    /// passes through here.
    pub(crate) fn for_state(mut self, state: &ClusterModel) -> Self {
        if state.uses_secret_store() {
            self.keyring = None;
            let machines = self.facts.iter_mut().flat_map(|facts| &mut facts.machines);
            machines
                .filter_map(|machine| machine.talos.as_mut())
                .for_each(TalosFacts::withhold_config);
        }
        self
    }

    pub(crate) fn bundle(&self) -> Option<&SecretsBundle> {
        self.keyring.as_ref().map(|keyring| &keyring.bundle)
    }
}

/// What a plan tells its apply.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct PlannedPrivate {
    pub(crate) replacement: ReplacementKey,
    /// `None` if the plan has shown no steps.
    pub(crate) approval: Option<Approval>,
    /// What the plan has named of the disks of listed machines.
    #[serde(default)]
    pub(crate) erasures: Erasures,
    /// The value of `erased_disks`, if the plan had to leave it unknown.
    #[serde(default)]
    pub(crate) erased_disks: BTreeMap<String, String>,
}
