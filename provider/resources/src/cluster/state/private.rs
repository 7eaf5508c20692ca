//! What Terraform stores in states and plans but does not show.
//!
//! The caches in the private state can change their form freely: one that cannot be read is
//! observed again. Every other field that cannot be read is an error, because the next write would
//! lose it. So a new field needs a default, and any other change needs a higher `PRIVATE_VERSION`
//! and a migration in `upgrade_private` of the resource.

use std::collections::{BTreeMap, BTreeSet};

use planner::Approval;
use planner::listed::Erasures;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value as Json;
use talos::lifecycle::Baseline;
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
    #[serde(flatten, deserialize_with = "keyring")]
    pub(crate) keyring: Option<Keyring>,
    /// For the next plan: what the last refresh or apply has observed.
    #[serde(default, deserialize_with = "cache")]
    pub(crate) facts: Option<Facts>,
    /// Whether the facts are only assumed: the last refresh could not read the secrets, or they are
    /// those of a failed apply.
    #[serde(default)]
    pub(crate) is_assumed: bool,
    /// Whether no apply has taken the nodes to the configuration since the cluster was imported.
    #[serde(default)]
    pub(crate) is_imported: bool,
    /// Whether the cluster had a hold when its holds were last read, or is meant to get one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) may_be_held: bool,
    #[serde(default)]
    pub(crate) machines: KnownMachines,
    /// The serial number that the inventory of listed machines had when it was last seen.
    #[serde(default)]
    pub(crate) inventory_serial: u64,
    /// The attributes with credentials that expire soon.
    #[serde(default, deserialize_with = "cache")]
    pub(crate) expiring: BTreeSet<String>,
    /// What was healthy before a disruptive update, until that update has succeeded.
    #[serde(
        default,
        deserialize_with = "cache",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) baseline: Option<Baseline>,
}

/// Reads a value that each refresh observes again. It is empty if it cannot be read.
fn cache<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(&Json::deserialize(deserializer)?).unwrap_or_default())
}

/// Reads the keyring from all remaining fields. Serde itself would take a damaged keyring for none,
/// and drop unknown fields.
fn keyring<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Keyring>, D::Error> {
    let fields = serde_json::Map::deserialize(deserializer)?;
    if fields.is_empty() {
        return Ok(None);
    }
    // Serde's own message can quote a secret.
    let names: Vec<String> = fields.keys().map(|name| format!("`{name}`")).collect();
    Keyring::deserialize(&Json::Object(fields))
        .map(Some)
        .map_err(|_| {
            let names = clouds::list(&names);
            D::Error::custom(format!(
                "something in {names} is unknown, missing or damaged"
            ))
        })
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
        let observed = self.facts.as_ref().filter(|_| !self.is_assumed);
        if let Some(holds) = observed.and_then(|facts| facts.holds.as_ref()) {
            self.may_be_held = !holds.holders.is_empty();
        }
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns a private state with secrets and facts, after a change of its JSON.
    fn read(change: impl FnOnce(&mut Json)) -> serde_json::Result<ClusterPrivate> {
        let keyring = Keyring::new(SecretsBundle::generate().unwrap(), 0);
        let mut stored = json!(ClusterPrivate::new(keyring));
        stored["inventory_serial"] = json!(7);
        stored["facts"] = json!({
            "machines": [], "groups": [], "detached": [], "zones": {}, "api_responds": true,
            "is_etcd_full": false, "has_ready_nodes": true, "has_lost_nodes": false,
        });
        change(&mut stored);
        ClusterPrivate::deserialize(&stored)
    }

    fn remove(object: &mut Json, name: &str) {
        object.as_object_mut().unwrap().remove(name).unwrap();
    }

    #[test]
    fn a_cache_that_cannot_be_read_counts_as_none() {
        assert!(read(|_| {}).unwrap().facts.is_some());
        let private = read(|stored| {
            remove(&mut stored["facts"], "has_lost_nodes");
            stored["expiring"] = json!(1);
        })
        .unwrap();
        assert!(private.facts.is_none() && private.keyring.is_some());
        assert_eq!(private.inventory_serial, 7);
    }

    #[test]
    fn nothing_else_is_dropped() {
        let changes: [fn(&mut Json); 5] = [
            |stored| stored["added"] = json!(true),
            |stored| stored["bundle"]["added"] = json!(true),
            |stored| stored["generation"] = json!("a private key"),
            |stored| remove(&mut stored["bundle"], "etcd"),
            |stored| stored["machines"] = json!([]),
        ];
        for change in changes {
            let error = read(change).err().unwrap().to_string();
            assert!(!error.contains("a private key"), "{error}");
        }
        let mut without_secrets = json!(ClusterPrivate::default());
        assert!(ClusterPrivate::deserialize(&without_secrets).is_ok());
        without_secrets["added"] = json!(true);
        assert!(ClusterPrivate::deserialize(&without_secrets).is_err());
    }
}
