//! Predicts what Flux does with objects that a Kustomization, ResourceSet or Helm release no longer contains.

use std::collections::BTreeSet;

use serde_json::Value;

use super::side::{AppliedObject, Side};
use crate::fleet::Applier;
use crate::object::{FLUX_KUSTOMIZE_GROUP, FLUX_OPERATOR_GROUP, Object, ObjectId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Deleted,
    Orphaned,
    /// The Kustomization was removed from the repository, but nothing deletes it in the cluster, so it still applies the object.
    OrphanedWithApplier,
}

/// Predicts the fate of an object. The new version of its applier decides whether to prune.
pub(super) fn fate(id: &ObjectId, old: AppliedObject<'_>, before: &Side<'_>, after: &Side<'_>) -> Fate {
    let new_applier = after.appliers.get(&old.applier.id());
    let fate_of_applier = || match before.objects.get(&old.applier.object.id()) {
        Some(applier) if applier.applier.id() != old.applier.id() => fate(&old.applier.object.id(), *applier, before, after),
        // The root Kustomization may contain itself.
        _ => Fate::Deleted,
    };
    let deleted_if = |is_deleted: bool| if is_deleted { Fate::Deleted } else { Fate::Orphaned };
    if old.applier.is_release() || old.applier.is_resource_set() {
        let is_kept = if old.applier.is_release() {
            old.applier.outcome.as_ref().is_ok_and(|built| built.kept.contains(id))
                || old.object.annotation("helm.sh/resource-policy") == Some("keep")
                || old.object.annotation("helm.sh/hook").is_some()
        } else {
            old.object.annotation("fluxcd.controlplane.io/prune") == Some("disabled")
        };
        // When a release or ResourceSet is deleted, its objects are deleted too.
        let is_pruned = || match new_applier {
            Some(applier) => !after.is_suspended(applier),
            None => fate_of_applier() == Fate::Deleted,
        };
        return deleted_if(!is_kept && is_pruned());
    }
    let Some(kustomization) = new_applier else {
        return match fate_of_applier() {
            Fate::Deleted => deleted_if(prunes_when_deleted(old.applier.spec()) && !is_protected(old.object)),
            _ if old.applier.is_suspended() => Fate::Orphaned,
            _ => Fate::OrphanedWithApplier,
        };
    };
    deleted_if(kustomization.spec()["prune"] == true && !kustomization.is_suspended() && !is_protected(old.object))
}

/// Whether Flux deletes the objects of a Kustomization together with the Kustomization.
fn prunes_when_deleted(spec: &Value) -> bool {
    let prunes = match spec["deletionPolicy"].as_str().unwrap_or("MirrorPrune") {
        "Delete" | "WaitForTermination" => true,
        "MirrorPrune" => spec["prune"] == true,
        _ => false,
    };
    prunes && spec["suspend"] != true
}

/// Whether a label or annotation excludes an object from pruning.
fn is_protected(object: &Object) -> bool {
    let settings = [("prune", "disabled"), ("reconcile", "disabled"), ("ssa", "ignore")];
    settings.into_iter().any(|(key, value)| object.has_flux_setting(key, value))
}

/// Whether data is lost if an object is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DataLoss {
    None,
    /// Depends on other objects: Kubernetes keeps the claims of a StatefulSet by default, and a Helm release can contain
    /// anything.
    Possible,
    Certain,
}

pub(super) fn data_loss(id: &ObjectId, object: &Object) -> DataLoss {
    match (id.group.as_str(), id.kind.as_str()) {
        ("", "PersistentVolumeClaim" | "PersistentVolume" | "Namespace")
        | ("apiextensions.k8s.io", "CustomResourceDefinition")
        | ("apps.foundationdb.org", "FoundationDBCluster") => DataLoss::Certain,
        (FLUX_KUSTOMIZE_GROUP, "Kustomization") if !prunes_when_deleted(&object.0["spec"]) => DataLoss::None,
        (FLUX_KUSTOMIZE_GROUP, "Kustomization")
        | ("apps", "StatefulSet")
        | ("apps.foundationdb.org", _)
        | ("helm.toolkit.fluxcd.io", "HelmRelease")
        | (FLUX_OPERATOR_GROUP, "ResourceSet") => DataLoss::Possible,
        _ => DataLoss::None,
    }
}

/// Returns the ID of the Kustomization that Flux reconciles first, if one depends on the other.
pub(super) fn reconciled_first(old: &Applier, new: &Applier, after: &Side<'_>) -> Option<String> {
    // A Kustomization that is removed has no order.
    let is_kustomization = |applier: &Applier| applier.object.is_flux_kustomization();
    if !is_kustomization(old) || !is_kustomization(new) || !after.appliers.contains_key(&old.id()) {
        return None;
    }
    match (depends_on(&new.id(), &old.id(), after), depends_on(&old.id(), &new.id(), after)) {
        (true, false) => Some(old.id()),
        (false, true) => Some(new.id()),
        _ => None,
    }
}

/// Follows `dependsOn` over any number of Kustomizations.
fn depends_on(id: &str, dependency: &str, side: &Side<'_>) -> bool {
    let (mut seen, mut pending) = (BTreeSet::new(), vec![id.to_owned()]);
    while let Some(id) = pending.pop() {
        let direct = side.appliers.get(&id).map(|applier| applier.depends_on()).unwrap_or_default();
        if direct.iter().any(|id| id == dependency) {
            return true;
        }
        pending.extend(direct.into_iter().filter(|id| seen.insert(id.clone())));
    }
    false
}
