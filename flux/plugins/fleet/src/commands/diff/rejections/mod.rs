//! Predicts which updates the API server rejects: those of immutable fields in Kubernetes' own
//! kinds (`built_in`), those that contradict what only the live object has (`live_state`), those that
//! break a transition rule of a CustomResourceDefinition, such as `self == oldSelf`, and those to an
//! invalid object.

mod built_in;
mod live_state;
mod normalization;
mod postgres;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::crd;
use inferadb_go_compat::field_path::format_path;

use super::side::{AppliedObject, Side};
use super::updates::is_updated;
use crate::kubernetes::object::Object;
use crate::repository::tree::Tree;
use crate::schemas::{Definition, Definitions, Locations, SchemaFolder, Settings, pins_of};

pub(super) struct Rejection {
    /// Contains no values, which may be secret.
    pub(super) reason: String,
    pub(super) refusal: Refusal,
}

/// What the API server answers. With `force`, Flux deletes the object after `Invalid`.
pub(super) enum Refusal {
    /// `Invalid`, also for a creation.
    InvalidObject,
    /// `Invalid`, but only for an update.
    InvalidUpdate,
    Forbidden,
}

pub(super) struct Rejections {
    /// Invalid settings and schemas are for `validate` to report.
    settings: Settings,
    folder: Option<SchemaFolder>,
    /// Read when the first custom resource changes.
    definitions: RefCell<BTreeMap<Locations, Option<Definitions>>>,
}

impl Rejections {
    pub(super) fn new(
        tree: &Tree,
        folder: Option<SchemaFolder>,
        kube_version: Option<&str>,
    ) -> Self {
        let settings = Settings::read(tree, kube_version).unwrap_or_default();
        Rejections {
            settings,
            folder,
            definitions: RefCell::default(),
        }
    }

    /// Says why an update is rejected. `invalid` are the objects that `validate` reports as such.
    pub(super) fn find(
        &self,
        after: &Side<'_>,
        old: AppliedObject<'_>,
        new: AppliedObject<'_>,
        invalid: &BTreeSet<&str>,
    ) -> Option<Rejection> {
        if old.object == new.object || !is_updated(old, new) {
            return None;
        }
        let rejection = |reason: &str, refusal| Rejection {
            reason: reason.to_owned(),
            refusal,
        };
        if invalid.contains(new.object.id().to_string().as_str()) {
            return Some(rejection(
                "the new version is invalid",
                Refusal::InvalidObject,
            ));
        }
        let mut reasons = built_in::find(old.object, new.object);
        reasons.extend(live_state::find_contradiction(old.object, new).map(str::to_owned));
        reasons.extend(
            self.broken_rules(after, old.object, new.object)
                .unwrap_or_default(),
        );
        if !reasons.is_empty() {
            return Some(rejection(&reasons.join(" and "), Refusal::InvalidUpdate));
        }
        // Admission comes after validation.
        live_state::find_forbidden_growth(after, old.object, new.object)
            .or_else(|| postgres::find_reused_archive(after, old.object, new.object))
            .map(|reason| rejection(reason, Refusal::Forbidden))
    }

    fn broken_rules(&self, after: &Side<'_>, old: &Object, new: &Object) -> Option<Vec<String>> {
        // The groups of custom resources contain a dot. Between versions, a webhook may convert the
        // object.
        let cluster = after
            .cluster
            .filter(|_| new.group().contains('.') && old.api_version() == new.api_version())?;
        let locations = self
            .folder
            .as_ref()
            .map(|folder| folder.locations(Some(cluster), &pins_of(cluster, &self.settings)));
        let mut all = self.definitions.borrow_mut();
        let read = |locations: &Locations| {
            Definitions::read(&locations.crds)
                .or_else(|_| Definitions::read(&[]))
                .ok()
        };
        let definitions = all
            .entry(locations.unwrap_or_default())
            .or_insert_with_key(read)
            .as_ref()?;
        let objects = after.objects.values().map(|applied| applied.object);
        let in_cluster: Vec<&Object> = objects
            .filter(|object| object.kind() == "CustomResourceDefinition")
            .collect();
        let Definition::Version(version) = definitions.find(&in_cluster, new).ok()?? else {
            return None;
        };
        let evaluation = crd::evaluate_update(
            &version.schema,
            &version.with_defaults(&old.0),
            &version.with_defaults(&new.0),
        );
        let describe = |(path, message): &(Vec<_>, String)| match format_path(path).as_str() {
            "" => format!("the update breaks the rule \"{message}\""),
            path => format!("{path} breaks the rule \"{message}\""),
        };
        Some(evaluation.violations.iter().map(describe).collect())
    }
}
