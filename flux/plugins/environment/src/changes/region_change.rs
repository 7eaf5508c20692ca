//! What the way to the file means for each region. `steps` only sees this summary, and no values.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::deployed_values::DeployedValues;
use super::keys::KeyChange;
use crate::homes::SecretCopies;
use crate::migration;
use crate::settings::{Change, Home, Order};

pub(crate) struct RegionChange {
    pub(super) name: String,
    pub(super) presence: Presence,
    /// The orders that its changed keys declare.
    pub(super) orders: Vec<Order>,
    /// Whether `lost_regions` changes.
    pub(super) loses_home_region: bool,
    /// Whether Flux must change something before Terraform runs.
    pub(super) needs_preparation: bool,
    /// Whether replaced values stay in use after Terraform.
    pub(super) leaves_overlap: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Presence {
    /// The active region does not know it yet.
    Added,
    Running,
    /// It has left the file.
    Removed,
}

/// Compares the deployed values of each region with the file. The active region comes last, so it
/// learns of a new region when that region is complete.
pub(crate) fn summarize(
    deployed: &BTreeMap<String, DeployedValues>,
    desired: &Json,
    active: &str,
) -> Vec<RegionChange> {
    let summarize = |(name, current): (&String, &DeployedValues)| {
        let known = deployed.get(active).map(|it| &it.values["regions"][name]);
        let presence = if !desired["regions"][name].is_object() {
            Presence::Removed
        } else if known.is_none_or(|entry| entry.is_object() && entry["drill"] != true) {
            Presence::Running
        } else {
            Presence::Added
        };
        let changes = current.changes(desired, name);
        let order = |change: &KeyChange| match change.declaration()? {
            Change::Ordered(order) => Some(order),
            _ => adds_app_with_secrets(change, desired).then_some(Order::Secrets),
        };
        let prepared = match presence {
            Presence::Running => current.prepared(desired, name),
            Presence::Added | Presence::Removed => current.clone(),
        };
        let mut orders: Vec<Order> = changes.iter().filter_map(order).collect();
        orders.extend(migration::needs_new_secrets(&current.values).then_some(Order::Secrets));
        RegionChange {
            name: name.clone(),
            presence,
            orders,
            loses_home_region: changes.iter().any(|it| it.key() == "lost_regions"),
            needs_preparation: prepared != *current,
            leaves_overlap: !prepared.applied(desired, name).overlap.is_empty(),
        }
    };
    let mut regions: Vec<RegionChange> = deployed.iter().map(summarize).collect();
    regions.sort_by_key(|region| region.name == active);
    regions
}

/// With secrets in Git, each app needs its own key.
fn adds_app_with_secrets(change: &KeyChange, desired: &Json) -> bool {
    let is_in_git = Home::of_file(desired).facts().secret_copies == SecretCopies::Git;
    let needs_store = |app: &Json| app.is_object() && (is_in_git || app["secrets"][0].is_string());
    match &change.path[..] {
        [key] if key == "apps" => change
            .after
            .as_object()
            .is_some_and(|it| it.values().any(needs_store)),
        [key, _] if key == "apps" => needs_store(&change.after),
        _ => false,
    }
}
