//! Limits the changes of a cluster to the appliers of `--only`.

use std::collections::BTreeSet;

use super::changes::ClusterChanges;
use super::images::image_changes;
use super::side::{Key, Side};
use crate::builder::{Applier, title_of};
use crate::commands::only::{Only, is_one_of};

/// Keeps the changes that `--only` selects. Notes and network access always stay, because they
/// describe the whole cluster.
pub(super) fn retain(changes: &mut ClusterChanges, only: Only<'_>, sides: [&Side<'_>; 2]) {
    let clusters = sides.iter().filter_map(|side| side.cluster);
    let ids: BTreeSet<String> = clusters.flat_map(|one| only.appliers(one)).collect();
    let is_shown = |key: &Key| {
        let mut versions = sides.iter().filter_map(|side| side.objects.get(key));
        versions.any(|one| ids.contains(&one.applier.id()) || is_one_of(one.object, &ids))
    };
    changes
        .objects
        .retain(|change| ids.contains(&change.applier) || is_shown(&change.key));
    changes.images = image_changes(sides[0], sides[1], is_shown);
    // If a parent is not compared, neither is what it creates.
    let mut titles: BTreeSet<String> = ids.iter().map(|id| title_of(id)).collect();
    for side in sides {
        let selected = side
            .objects
            .values()
            .filter(|one| is_one_of(one.object, &ids));
        for applied in selected {
            let parents = std::iter::successors(Some(applied.applier), |one| side.parent(one));
            titles.extend(parents.take(side.appliers.len()).map(Applier::title));
        }
    }
    let is_applier = |subject: &str| {
        let mut appliers = sides.iter().flat_map(|side| side.appliers.values());
        subject.starts_with("HelmRelease ") || appliers.any(|one| one.title() == subject)
    };
    changes
        .not_compared
        .retain(|one| titles.contains(&one.subject) || !is_applier(&one.subject));
}
