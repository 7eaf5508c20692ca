//! What is deleted together with an object: everything in a Namespace, all objects of a
//! CustomResourceDefinition, and what a Kustomization, ResourceSet or Helm release has applied.
//! Such objects go even if the change does not touch them.

use std::collections::{BTreeMap, BTreeSet};

use super::data::DataLoss;
use super::pruning::goes_with_applier;
use super::reinstalls::is_replaced_hook;
use super::{Deletions, Verdict, Verdicts};
use crate::commands::diff::changes::ChangeKind;
use crate::commands::diff::side::{AppliedObject, Key};
use crate::kubernetes::object::Object;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Certainty {
    /// The deletion depends on which controller acts first.
    Possible,
    Certain,
}

pub(super) fn add(deletions: &Deletions<'_>, verdicts: &mut Verdicts) {
    let Deletions { before, after, .. } = deletions;
    let certainty = |kind: &ChangeKind| match kind {
        ChangeKind::MovedAtRisk(_) => Some(Certainty::Possible),
        ChangeKind::ScaledDownWithDataLoss | ChangeKind::TakenOver => None,
        kind => kind.deletes().then_some(Certainty::Certain),
    };
    let mut deleted: BTreeMap<Key, Certainty> = verdicts
        .iter()
        .filter_map(|(key, verdict)| Some((key.clone(), certainty(&verdict.kind)?)))
        .collect();
    // `pruning` has judged the objects of an applier that is removed from the repository.
    let is_judged = |key: &Key| {
        is_applier(&key.id.kind)
            && !after.objects.contains_key(key)
            && !after
                .appliers
                .values()
                .any(|applier| applier.parent.is_none() && after.key_of(applier) == *key)
    };
    // What is still in the repository, but is not applied again.
    let mut gone = BTreeSet::new();
    let mut pending: Vec<(Key, Certainty)> = deleted
        .iter()
        .filter(|(key, _)| !is_judged(key))
        .map(|(key, certainty)| (key.clone(), *certainty))
        .collect();
    while let Some((key, certainty)) = pending.pop() {
        let Some(container) = before
            .objects
            .get(&key)
            .filter(|_| has_contents(&key.id.kind))
        else {
            continue;
        };
        let is_reinstalled = verdicts
            .get(&key)
            .is_some_and(|verdict| verdict.kind == ChangeKind::Reinstalled);
        let returns = after.objects.contains_key(&key) && !gone.contains(&key);
        for (inner_key, inner) in &before.objects {
            let is_applied =
                || inner.applier.object.id() == key.id && before.key_of(inner.applier) == key;
            let goes = if is_applier(&key.id.kind) {
                is_applied()
                    && (goes_with_applier(*inner)
                        || (is_reinstalled && is_replaced_hook(inner.object, "install")))
            } else {
                inner_key.target == key.target && contains(container.object, *inner)
            };
            if !goes
                || deleted
                    .get(inner_key)
                    .is_some_and(|known| *known >= certainty)
            {
                continue;
            }
            let kind = match certainty {
                Certainty::Possible if deletions.loss(*inner) == DataLoss::None => continue,
                Certainty::Possible => ChangeKind::DeletedAtRisk,
                // Without its Namespace or its definition, it cannot be created again.
                Certainty::Certain if returns && after.objects.contains_key(inner_key) => {
                    deletions.deletion(*inner, ChangeKind::Recreated)
                }
                Certainty::Certain => deletions.deletion(*inner, ChangeKind::Deleted),
            };
            let cause = match certainty {
                _ if is_reinstalled => "the release is uninstalled and installed again".to_owned(),
                Certainty::Possible => format!("it goes if {} is deleted first", key.id),
                Certainty::Certain => format!("it goes with {}", key.id),
            };
            verdicts.insert(
                inner_key.clone(),
                Verdict {
                    kind,
                    cause: Some(cause),
                },
            );
            deleted.insert(inner_key.clone(), certainty);
            gone.extend((!returns).then(|| inner_key.clone()));
            pending.push((inner_key.clone(), certainty));
        }
    }
}

fn is_applier(kind: &str) -> bool {
    matches!(kind, "Kustomization" | "ResourceSet" | "HelmRelease")
}

fn has_contents(kind: &str) -> bool {
    is_applier(kind) || matches!(kind, "Namespace" | "CustomResourceDefinition")
}

/// Whether an object is in a Namespace, or of the kind of a CustomResourceDefinition.
fn contains(container: &Object, AppliedObject { object, .. }: AppliedObject<'_>) -> bool {
    let spec = &container.0["spec"];
    if container.is("", "Namespace") {
        object.namespace() == container.name()
    } else {
        spec["group"] == object.group() && spec["names"]["kind"] == object.kind()
    }
}
