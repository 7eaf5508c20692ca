//! Names clusters after their folders.

use std::collections::BTreeSet;

use super::UnbuiltCluster;

/// Names of folders that say nothing about which cluster they are for.
const GENERIC: [&str; 6] = ["base", "cluster", "config", "flux", "flux-system", "gotk"];

/// Gives each cluster the shortest name that is unique: the end of its folder, without generic
/// names that all folders end with.
pub(super) fn assign(clusters: &mut [UnbuiltCluster]) {
    let folders: Vec<String> = clusters
        .iter()
        .map(|cluster| cluster.folder.clone())
        .collect();
    for (cluster, name) in clusters.iter_mut().zip(names(&folders)) {
        cluster.name = name;
    }
}

fn names(folders: &[String]) -> Vec<String> {
    let mut parts: Vec<Vec<&str>> = folders
        .iter()
        .map(|folder| folder.split('/').collect())
        .collect();
    // A folder such as `clusters/NAME/flux`.
    let is_below_name = |one: &Vec<&str>| one.iter().rev().skip(2).any(|part| *part == "clusters");
    let has_generic_end = |parts: &[Vec<&str>]| {
        let last = parts
            .first()
            .and_then(|first| first.last())
            .filter(|last| GENERIC.contains(*last));
        let is_common =
            last.is_some() && parts.iter().all(|one| one.len() > 1 && one.last() == last);
        is_common && (parts.len() > 1 || parts.iter().all(is_below_name))
    };
    while has_generic_end(&parts) {
        for one in &mut parts {
            one.pop();
        }
    }
    // Also remove a generic last folder that only some of the `clusters/NAME` have.
    for one in &mut parts {
        if matches!(one.as_slice(), [.., "clusters", _, last] if GENERIC.contains(last)) {
            one.pop();
        }
    }
    let longest = parts.iter().map(Vec::len).max().unwrap_or_default();
    let with_length = |length: usize| -> Vec<String> {
        parts
            .iter()
            .map(|one| one[one.len().saturating_sub(length)..].join("/"))
            .collect()
    };
    let is_unique =
        |names: &Vec<String>| names.iter().collect::<BTreeSet<_>>().len() == names.len();
    let mut names = (1..=longest)
        .map(with_length)
        .find(is_unique)
        .unwrap_or_else(|| folders.to_vec());
    // The whole repository is one cluster.
    names
        .iter_mut()
        .filter(|name| name.is_empty())
        .for_each(|name| "cluster".clone_into(name));
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_short_and_unique() {
        for (folders, expected) in [
            (
                &["clusters/dev", "clusters/prod"] as &[&str],
                &["dev", "prod"] as &[&str],
            ),
            (
                &["clusters/dev/00", "clusters/dev/01", "clusters/prod/00"],
                &["dev/00", "dev/01", "prod/00"],
            ),
            (
                &["kubernetes/main/flux", "kubernetes/test/flux"],
                &["main", "test"],
            ),
            (
                &["clusters/dev/flux", "clusters/prod", "clusters/test/flux"],
                &["dev", "prod", "test"],
            ),
            (
                &["clusters/dev", "fleet/dev"],
                &["clusters/dev", "fleet/dev"],
            ),
            (&["kubernetes/flux/cluster"], &["cluster"]),
            (&["kubernetes/clusters/main/flux"], &["main"]),
            (&[""], &["cluster"]),
            (&["hub", "clusters/hub"], &["hub", "clusters/hub"]),
        ] {
            let folders: Vec<String> = folders.iter().map(|folder| (*folder).to_owned()).collect();
            assert_eq!(names(&folders), expected);
        }
    }
}
