//! A cluster before or after the change.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::fleet::{Applier, Cluster};
use crate::object::{Object, ObjectId};

pub(super) struct Side<'c> {
    pub(super) objects: BTreeMap<ObjectId, AppliedObject<'c>>,
    /// By ID.
    pub(super) appliers: BTreeMap<String, &'c Applier>,
    /// Objects that more than one Kustomization applies.
    pub(super) conflicts: BTreeMap<ObjectId, Vec<&'c Applier>>,
}

#[derive(Clone, Copy)]
pub(super) struct AppliedObject<'c> {
    pub(super) object: &'c Object,
    /// The object with other values for secrets.
    pub(super) decoy: Option<&'c Value>,
    pub(super) applier: &'c Applier,
}

impl<'c> Side<'c> {
    pub(super) fn new(cluster: Option<&'c Cluster>) -> Self {
        let appliers: Vec<&Applier> = cluster.into_iter().flat_map(Cluster::appliers).collect();
        let mut objects = BTreeMap::new();
        for applier in &appliers {
            if applier.parent.is_none() {
                objects.insert(applier.object.id(), AppliedObject { object: &applier.object, decoy: None, applier });
            }
            if let Ok(built) = &applier.outcome {
                for (object, decoy) in built.objects.iter().zip(&built.decoys) {
                    objects.insert(object.id(), AppliedObject { object, decoy: decoy.as_ref(), applier });
                }
            }
        }
        let conflicts = cluster.map(Cluster::conflicting_objects).unwrap_or_default();
        Side { objects, conflicts, appliers: appliers.into_iter().map(|applier| (applier.id(), applier)).collect() }
    }

    /// Returns the IDs of all whose objects are not known: they failed, were skipped, or lack remote files that the other side
    /// does not.
    pub(super) fn failed_appliers(&self, other: &Side<'_>) -> BTreeSet<&str> {
        let lacks_more = |id: &str, applier: &Applier| {
            let lacks_too = other.appliers.get(id).map(|other| other.remote_files()).unwrap_or_default();
            !applier.remote_files().is_subset(&lacks_too)
        };
        let failed = self.appliers.iter().filter(|(id, applier)| applier.outcome.is_err() || lacks_more(id, applier));
        failed.map(|(id, _)| id.as_str()).collect()
    }

    /// Whether Flux applies nothing, as the applier or the Kustomization of a release is suspended.
    pub(super) fn is_suspended(&self, applier: &Applier) -> bool {
        let parent = applier.parent.as_ref().filter(|_| applier.is_release()).and_then(|parent| self.appliers.get(parent));
        applier.is_suspended() || parent.is_some_and(|parent| parent.is_suspended())
    }

    /// Returns the first of `ids` among an applier and its ancestors.
    pub(super) fn find_in_ancestors<'i>(&self, applier: &Applier, ids: &BTreeSet<&'i str>) -> Option<&'i str> {
        let mut id = applier.id();
        // Ends even if Kustomizations create each other.
        for _ in 0..=self.appliers.len() + 1 {
            if let Some(ancestor) = ids.get(id.as_str()) {
                return Some(ancestor);
            }
            id = self.appliers.get(&id)?.parent.clone()?;
        }
        None
    }
}
