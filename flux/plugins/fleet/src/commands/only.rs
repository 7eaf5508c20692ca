//! `--only`: limits the output to some Kustomizations, ResourceSets and Helm releases. Everything is
//! still built, because they depend on each other's variables and definitions.

use std::collections::BTreeSet;

use crate::builder::{Applier, Cluster, applier_id};
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;

/// Each selector is `NAME`, `NAMESPACE/NAME` or `KIND/NAMESPACE/NAME`. None selects everything.
#[derive(Clone, Copy)]
pub(super) struct Only<'a>(&'a [String]);

impl<'a> Only<'a> {
    /// Fails if a selector matches nothing in the clusters.
    pub(super) fn new<'c>(
        selectors: &'a [String],
        clusters: impl IntoIterator<Item = &'c Cluster>,
    ) -> Result<Self> {
        let all = clusters.into_iter().filter(|_| !selectors.is_empty());
        let all: Vec<&Object> = all.flat_map(candidates).map(|(object, _)| object).collect();
        let is_unknown = |selector: &&String| !all.iter().any(|one| matches(selector, one));
        match selectors.iter().find(is_unknown) {
            Some(unknown) => Err(Error::Usage(format!(
                "`--only {unknown}` matches no Kustomization, ResourceSet or HelmRelease that was \
                 built. To list them, run `flux inferadb graph`."
            ))),
            None => Ok(Only(selectors)),
        }
    }

    pub(super) fn is_everything(self) -> bool {
        self.0.is_empty()
    }

    /// Returns the IDs of the selected appliers, and of all that they create.
    pub(super) fn appliers(self, cluster: &Cluster) -> BTreeSet<String> {
        let mut ids = BTreeSet::new();
        loop {
            let before = ids.len();
            for (object, parent) in candidates(cluster) {
                if self.is_everything()
                    || self.0.iter().any(|selector| matches(selector, object))
                    || parent.is_some_and(|parent| ids.contains(&parent))
                {
                    ids.insert(applier_id(object));
                }
            }
            if ids.len() == before {
                return ids;
            }
        }
    }

    /// Removes the appliers that are not selected. The parent of a selected applier keeps only that
    /// applier's object. In a cluster without a match, failed appliers stay, because they might
    /// have created one.
    pub(super) fn retain(self, cluster: &mut Cluster) {
        let ids = self.appliers(cluster);
        cluster.releases.retain(|one| ids.contains(&one.id()));
        cluster.kustomizations.retain_mut(|applier| {
            let is_selected = ids.contains(&applier.id());
            match &mut applier.outcome {
                Ok(built) if !is_selected => {
                    let objects = std::mem::take(&mut built.objects).into_iter();
                    let pairs = objects.zip(std::mem::take(&mut built.decoys));
                    let selected = pairs.filter(|(object, _)| is_one_of(object, &ids));
                    (built.objects, built.decoys) = selected.unzip();
                    !built.objects.is_empty()
                }
                _ => is_selected || ids.is_empty(),
            }
        });
    }
}

/// Whether an object is one of the appliers with these IDs.
pub(super) fn is_one_of(object: &Object, ids: &BTreeSet<String>) -> bool {
    ids.contains(&applier_id(object))
}

/// Returns each applier with the ID of its parent. Includes releases that are not rendered.
fn candidates(cluster: &Cluster) -> impl Iterator<Item = (&Object, Option<String>)> {
    cluster.kustomizations.iter().flat_map(|applier: &Applier| {
        let releases = applier.objects().iter().filter(|one| one.is_helm_release());
        let releases = releases.map(move |release| (release, Some(applier.id())));
        std::iter::once((&applier.object, applier.parent.clone())).chain(releases)
    })
}

fn matches(selector: &str, object: &Object) -> bool {
    let own = [object.name(), object.namespace(), object.kind()];
    let parts: Vec<&str> = selector.rsplit('/').collect();
    let mut pairs = parts.iter().zip(own);
    parts.len() <= own.len() && pairs.all(|(part, own)| part.eq_ignore_ascii_case(own))
}
