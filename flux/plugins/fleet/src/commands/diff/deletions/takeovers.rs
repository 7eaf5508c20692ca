//! A HelmRelease that starts to manage the Helm release of another one. helm-controller upgrades the
//! existing release to its own chart, and Helm deletes what that chart lacks.

use super::pruning::is_protected;
use super::{Deletions, Verdict, Verdicts};
use crate::builder::applier_id;
use crate::commands::diff::changes::ChangeKind;
use crate::commands::diff::side::{Key, Side};
use crate::helm::ReleaseId;
use crate::kubernetes::object::Object;

pub(super) fn add(deletions: &Deletions<'_>, verdicts: &mut Verdicts) {
    let Deletions { before, after, .. } = deletions;
    let manages = |side: &Side<'_>, key: &Key, id: &ReleaseId| {
        side.objects
            .get(key)
            .is_some_and(|one| ReleaseId::of(one.object) == *id)
    };
    for (key, new) in releases(after) {
        let id = ReleaseId::of(new);
        if manages(before, key, &id) || new.0["spec"]["suspend"] == true {
            continue;
        }
        // If the owner is removed or gets another release, Flux uninstalls this one instead.
        let owner = releases(before).find(|(owner, _)| {
            owner.target == key.target && manages(before, owner, &id) && manages(after, owner, &id)
        });
        let Some((owner_key, owner)) = owner else {
            continue;
        };
        let [owner, new] = [owner, new].map(applier_id);
        let cause = format!("{new} upgrades the same Helm release to its own chart");
        let mut add = |key: &Key, kind| {
            let cause = Some(cause.clone());
            verdicts.insert(key.clone(), Verdict { kind, cause });
        };
        add(owner_key, ChangeKind::TakenOver);
        if after
            .appliers
            .get(&new)
            .is_none_or(|release| release.outcome.is_err())
        {
            continue;
        }
        for (key, old) in &before.objects {
            if old.applier.id() == owner
                && !is_protected(*old)
                && after.version_of(key, &new).is_none()
            {
                add(key, deletions.deletion(*old, ChangeKind::Deleted));
            }
        }
    }
}

fn releases<'s>(side: &'s Side<'_>) -> impl Iterator<Item = (&'s Key, &'s Object)> {
    let objects = side
        .objects
        .iter()
        .map(|(key, applied)| (key, applied.object));
    objects.filter(|(_, object)| object.is_helm_release())
}
