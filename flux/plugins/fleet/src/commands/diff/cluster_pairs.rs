//! Which clusters of the two revisions are compared, and with which.

use std::collections::BTreeSet;

use crate::builder::Cluster;
use crate::clusters::{self, UnbuiltCluster};
use crate::error::{Error, Result};
use crate::repository::tree::Tree;

/// Returns the clusters that the new revision no longer defines, but whose folder exists. Flux
/// keeps applying what is left there.
pub(super) fn still_synced(
    old: &[UnbuiltCluster],
    new: &[UnbuiltCluster],
    tree: &Tree,
) -> Vec<UnbuiltCluster> {
    let is_defined = |old: &UnbuiltCluster| {
        new.iter()
            .any(|new| new.folder == old.folder || new.name == old.name)
    };
    old.iter()
        .filter(|old| !is_defined(old) && old.error().is_none() && tree.has_folder(&old.folder))
        .cloned()
        .collect()
}

/// Whether a tree has no clusters but these.
pub(super) fn has_all(tree: &Tree, selected: &[UnbuiltCluster]) -> bool {
    clusters::find(tree, &[])
        .iter()
        .all(|cluster| selected.iter().any(|one| one.folder == cluster.folder))
}

/// Selects clusters by name or folder. A new cluster can change the names of others, so a folder is
/// selected on both sides.
pub(super) fn select(
    mut old: Vec<UnbuiltCluster>,
    mut new: Vec<UnbuiltCluster>,
    selectors: &[String],
) -> Result<(Vec<UnbuiltCluster>, Vec<UnbuiltCluster>)> {
    if selectors.is_empty() {
        return Ok((old, new));
    }
    let mut folders = BTreeSet::new();
    for selector in selectors {
        let selected = old
            .iter()
            .chain(&new)
            .filter(|cluster| cluster.is_selected_by(selector));
        let selected: Vec<String> = selected.map(|cluster| cluster.folder.clone()).collect();
        if selected.is_empty() {
            let known: BTreeSet<&str> = old
                .iter()
                .chain(&new)
                .map(|cluster| cluster.name.as_str())
                .collect();
            return Err(Error::UnknownCluster {
                name: selector.clone(),
                known: known.into_iter().collect::<Vec<_>>().join(", "),
            });
        }
        folders.extend(selected);
    }
    old.retain(|cluster| folders.contains(&cluster.folder));
    new.retain(|cluster| folders.contains(&cluster.folder));
    Ok((old, new))
}

/// Pairs each cluster with the one in the same folder, or else with the one that has its name.
pub(super) fn pair_clusters<'c>(
    old: &'c [Cluster],
    new: &'c [Cluster],
) -> Vec<(&'c str, Option<&'c Cluster>, Option<&'c Cluster>)> {
    let has_moved = |cluster: &Cluster| !new.iter().any(|new| new.folder == cluster.folder);
    let find_old = |new: &Cluster| {
        let in_folder = old.iter().find(|old| old.folder == new.folder);
        in_folder.or_else(|| {
            old.iter()
                .find(|old| old.name == new.name && has_moved(old))
        })
    };
    let pairs: Vec<(Option<&Cluster>, &Cluster)> =
        new.iter().map(|new| (find_old(new), new)).collect();
    let is_deleted = |old: &&Cluster| {
        !pairs
            .iter()
            .any(|(paired, _)| paired.is_some_and(|paired| paired.folder == old.folder))
    };
    let deleted = old
        .iter()
        .filter(is_deleted)
        .map(|old| (old.name.as_str(), Some(old), None));
    let mut all: Vec<_> = pairs
        .iter()
        .map(|(old, new)| (new.name.as_str(), *old, Some(*new)))
        .chain(deleted)
        .collect();
    all.sort_by_key(|(name, ..)| *name);
    all
}
