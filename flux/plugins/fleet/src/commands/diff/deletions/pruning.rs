//! Predicts what Flux does with objects that a Kustomization, ResourceSet or Helm release no longer
//! contains.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::builder::Applier;
use crate::commands::diff::side::{AppliedObject, Side};
use crate::commands::diff::updates::hook_events;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Deleted,
    Orphaned,
    /// The Kustomization was removed from the repository, but nothing deletes it in the cluster, so
    /// it still applies the object.
    OrphanedWithApplier,
}

/// Predicts the fate of an object. The new version of its applier decides whether to prune.
pub(super) fn fate(old: AppliedObject<'_>, before: &Side<'_>, after: &Side<'_>) -> Fate {
    let deleted_if = |is_deleted: bool| {
        if is_deleted {
            Fate::Deleted
        } else {
            Fate::Orphaned
        }
    };
    let is_kustomization = old.applier.object.is_flux_kustomization();
    if let Some(new) = after.appliers.get(&old.applier.id()) {
        let prunes = (!is_kustomization || new.spec()["prune"] == true) && !after.is_suspended(new);
        // With another `kubeConfig`, the controller no longer reaches the object.
        return deleted_if(
            prunes && !is_protected(old) && before.target(old.applier) == after.target(new),
        );
    }
    let definition = before.parent(old.applier).map(|applier| AppliedObject {
        object: &old.applier.object,
        decoy: None,
        applier,
    });
    match definition.map_or(Fate::Deleted, |definition| fate(definition, before, after)) {
        Fate::Deleted => deleted_if(goes_with_applier(old)),
        _ if !is_kustomization || old.applier.is_suspended() => Fate::Orphaned,
        _ => Fate::OrphanedWithApplier,
    }
}

/// Whether an object is deleted when its Kustomization, ResourceSet or Helm release is.
pub(super) fn goes_with_applier(applied: AppliedObject<'_>) -> bool {
    let applier = applied.applier;
    let prunes = if applier.object.is_flux_kustomization() {
        prunes_when_deleted(applier.spec())
    } else {
        !applier.is_suspended()
    };
    prunes && !is_protected(applied)
}

/// Whether Flux deletes the objects of a Kustomization together with the Kustomization.
pub(super) fn prunes_when_deleted(spec: &Value) -> bool {
    let prunes = match spec["deletionPolicy"].as_str().unwrap_or("MirrorPrune") {
        "Delete" | "WaitForTermination" => true,
        "MirrorPrune" => spec["prune"] == true,
        _ => false,
    };
    prunes && spec["suspend"] != true
}

/// Whether an object is excluded from pruning.
pub(super) fn is_protected(
    AppliedObject {
        object, applier, ..
    }: AppliedObject<'_>,
) -> bool {
    if applier.is_release() {
        applier
            .outcome
            .as_ref()
            .is_ok_and(|built| built.kept.contains(&object.id()))
            || object
                .annotation("helm.sh/resource-policy")
                .is_some_and(|policy| policy.trim().eq_ignore_ascii_case("keep"))
            || hook_events(object).is_some()
    } else if applier.is_resource_set() {
        object.annotation("fluxcd.controlplane.io/prune") == Some("disabled")
    } else {
        let settings = [
            ("prune", "disabled"),
            ("reconcile", "disabled"),
            ("ssa", "ignore"),
        ];
        settings
            .into_iter()
            .any(|(key, value)| object.has_flux_setting(key, value))
    }
}

/// Returns the ID of the Kustomization that Flux reconciles first, if one depends on the other.
pub(super) fn reconciled_first(old: &Applier, new: &Applier, after: &Side<'_>) -> Option<String> {
    // A Kustomization that is removed has no order.
    let is_kustomization = |applier: &Applier| applier.object.is_flux_kustomization();
    if !is_kustomization(old) || !is_kustomization(new) || !after.appliers.contains_key(&old.id()) {
        return None;
    }
    match (
        depends_on(&new.id(), &old.id(), after),
        depends_on(&old.id(), &new.id(), after),
    ) {
        (true, false) => Some(old.id()),
        (false, true) => Some(new.id()),
        _ => None,
    }
}

/// Follows `dependsOn` over any number of Kustomizations.
fn depends_on(id: &str, dependency: &str, side: &Side<'_>) -> bool {
    let mut seen = BTreeSet::new();
    let mut pending = vec![id.to_owned()];
    while let Some(id) = pending.pop() {
        let direct = side
            .appliers
            .get(&id)
            .map_or_default(|applier| applier.depends_on());
        if direct.iter().any(|id| id == dependency) {
            return true;
        }
        pending.extend(direct.into_iter().filter(|id| seen.insert(id.clone())));
    }
    false
}
