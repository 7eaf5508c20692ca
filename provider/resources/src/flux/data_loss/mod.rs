//! Which volume claims Flux would delete for a revision.
//!
//! Flux prunes each object that leaves the folder. A pruned Kustomization or HelmRelease takes all
//! that it has applied along, a namespace its claims, and an operator's database the claims that
//! it owns. So deleting the ten lines of an app's Kustomization deletes the app's database. An
//! apply refuses that, unless `accept_data_loss` names each claim.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;
use talos::kubernetes::Kind;
use tf_provider::{Diagnostic, path};

use super::defined::{self, Defined};
use super::model::Revision;
use super::object::{
    CLAIM, GIT_SOURCE, HELM_RELEASE, Id, KUSTOMIZATION, NAMESPACE, Object, Objects, ROOT,
};
use super::sync::{Target, live_commit, root_id};

/// The kinds that [`Change::check`] needs, from all namespaces.
pub(super) const KINDS: [Kind<'_>; 5] = [GIT_SOURCE, KUSTOMIZATION, HELM_RELEASE, NAMESPACE, CLAIM];

/// A move from one revision to another.
pub(super) struct Change<'a> {
    pub(super) sync: &'a Target<'a>,
    /// What the last successful apply has deployed.
    pub(super) before: Option<&'a Revision>,
    /// `None` follows a branch.
    pub(super) after: Option<&'a Revision>,
    /// The entries of `accept_data_loss`, and those that it had before.
    pub(super) accepted: BTreeSet<String>,
    pub(super) accepted_before: BTreeSet<String>,
}

impl Change<'_> {
    /// Refuses the change if it deletes a claim that this apply does not accept. Otherwise, returns
    /// the claims that it deletes.
    pub(super) fn check(&self, live: &Objects) -> Result<Vec<String>, Diagnostic> {
        let losses = self.losses(live);
        // An entry that stays in the configuration must not approve the loss of a later claim.
        let is_accepted =
            |claim: &String| self.accepted.contains(claim) && !self.accepted_before.contains(claim);
        if losses.keys().all(is_accepted) {
            return Ok(losses.into_keys().collect());
        }
        let line = |(claim, cause): (&String, &Id)| format!("- `{claim}`, with the {cause}\n");
        let lines: String = losses.iter().map(line).collect();
        let claims: Vec<&String> = losses.keys().collect();
        let is_left_over = (claims.iter()).any(|claim| self.accepted_before.contains(*claim));
        let first = if is_left_over {
            "apply once without the entries of `accept_data_loss` that an earlier apply had, and \
             without this revision. Then "
        } else {
            ""
        };
        let error = Diagnostic::error("The revision deletes data").at(path!("accept_data_loss"));
        Err(error.detail(format!(
            "Flux would delete these volume claims, because the folder no longer has the object \
             that they belong to, or that object loses a component, or gets another name, source, \
             branch or path:\n\n{lines}\nNothing \
             was changed. To keep the data, revert that change. To delete it, {first}add this \
             line:\n\n  accept_data_loss = {claims:?}"
        )))
    }

    /// Returns each lost claim, with the object whose removal causes the loss.
    fn losses(&self, live: &Objects) -> BTreeMap<String, Id> {
        let Some(root) = live.get(&root_id()) else {
            return BTreeMap::new();
        };
        let mut losses = BTreeMap::new();
        let mut causes = self.removed(live, root);
        // What another repository or branch has is unknown, so each reader may lose its objects.
        let branch = Id::of_flux(GIT_SOURCE, ROOT);
        if (live.get(&branch)).is_some_and(|source| self.sync.moves(source)) {
            let readers = live.iter().filter(|(id, object)| {
                id.kind == KUSTOMIZATION.name && object.source().as_ref() == Some(&branch)
            });
            causes.extend(readers.map(|(id, _)| id.clone()));
        }
        for removed in causes {
            let deleted = deleted_with(live, &removed);
            let lost = lost_claims(live, &deleted);
            losses.extend(lost.map(|id| (id.key(), removed.clone())));
        }
        losses
    }

    /// Returns the objects of the root Kustomization that the change may take away.
    fn removed(&self, live: &Objects, root: &Object) -> Vec<Id> {
        let applied: Vec<Id> = root.inventory().collect();
        let path = root.spec["path"].as_str().map(defined::normal);
        let has_same_path = path.as_ref() == Some(&self.sync.path);
        let after = match self.after {
            Some(after) if !has_same_path || live_commit(live) != Some(&*after.commit) => after,
            // The content of a branch is unknown, so only the same folder is known to be harmless.
            None if !has_same_path => return applied,
            _ => return Vec::new(),
        };
        // After a failed apply, the cluster is at neither revision.
        let before = (self.before).filter(|before| live_commit(live) == Some(&*before.commit));
        let Some(before) = before else {
            let folder = Index::of(&after.objects);
            let is_removed = |id: &Id| !stays(id, live.get(id), &folder);
            return applied.into_iter().filter(is_removed).collect();
        };
        // Comparing two readings of the folder cancels out what they both miss, such as the objects
        // of a remote base. An object whose live name is unknown can be any that nothing explains.
        let (known, gone) = (
            Index::of(&before.objects),
            before.objects.difference(&after.objects),
        );
        let gone: Vec<&Defined> = gone.collect();
        let index = Index::of(gone.iter().copied());
        let named: BTreeSet<&Defined> = applied.iter().flat_map(|id| index.entries(id)).collect();
        let unnamed = gone.iter().filter(|object| !named.contains(*object));
        let unnamed_kinds: BTreeSet<&str> = unnamed.map(|object| object.kind.as_str()).collect();
        let is_removed = |id: &Id| {
            let may_be_unnamed = unnamed_kinds.contains("") || unnamed_kinds.contains(&*id.kind);
            index.entries(id).next().is_some()
                || may_be_unnamed && known.entries(id).next().is_none()
        };
        applied.into_iter().filter(is_removed).collect()
    }
}

/// The objects of a folder, by their names and namespaces.
struct Index<'a>(BTreeMap<String, Vec<&'a Defined>>);

impl<'a> Index<'a> {
    fn of(objects: impl IntoIterator<Item = &'a Defined>) -> Self {
        let mut index = BTreeMap::<String, Vec<&Defined>>::new();
        for object in objects {
            // A kind without namespaces ignores the one in its manifest.
            let namespaces = BTreeSet::from(["", object.namespace.as_deref().unwrap_or_default()]);
            for namespace in namespaces {
                let key = format!("{}/{namespace}/{}", object.kind, object.name);
                index.entry(key).or_default().push(object);
            }
        }
        Self(index)
    }

    /// Returns the entries that are known to be a live object.
    fn entries(&self, id: &Id) -> impl Iterator<Item = &'a Defined> + use<'a, '_> {
        let key = format!("{}/{}", id.kind, id.key());
        self.0.get(&key).into_iter().flatten().copied()
    }
}

/// Returns whether a folder is known to have a live object as it is.
fn stays(id: &Id, object: Option<&Object>, folder: &Index<'_>) -> bool {
    let entries = folder.entries(id).filter(|entry| entry.patches.is_none());
    let entries: Vec<_> = entries.map(|entry| entry.spec.clone()).collect();
    let Some(Object { spec, .. }) = object else {
        return !entries.is_empty();
    };
    let identity = defined::identity(|key| spec.pointer(&format!("/{key}"))?.as_str());
    let components = spec["components"].as_array().into_iter().flatten();
    let specs = defined::with_components(identity, components.filter_map(Json::as_str));
    let has = |live: &BTreeMap<String, String>, entry: &BTreeMap<String, String>| {
        // Flux has substituted the variables of the live object, such as the role in a component.
        let is_same = |((key, live), (other, text)): ((&String, &String), (&String, &String))| {
            let start = text.split_once("${").map(|(start, _)| start);
            key == other && (live == text || start.is_some_and(|start| live.starts_with(start)))
        };
        live.len() == entry.len() && live.iter().zip(entry).all(is_same)
    };
    (specs.iter()).all(|spec| entries.iter().any(|entry| has(spec, entry)))
}

/// Returns an object and all that Flux deletes with it.
fn deleted_with(live: &Objects, first: &Id) -> BTreeSet<Id> {
    let mut deleted = BTreeSet::new();
    // Each object is paired with the kind that has applied it, because each has its own exemption.
    let mut open = vec![(first.clone(), KUSTOMIZATION.name)];
    while let Some((id, applier)) = open.pop() {
        let object = live.get(&id);
        let (annotation, exemption) = match applier {
            "HelmRelease" => ("helm.sh/resource-policy", "keep"),
            _ => ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
        };
        let is_exempt = object.and_then(|object| object.annotation(annotation)) == Some(exemption);
        // An exemption keeps a Kustomization itself, but not what it stops applying with a new path.
        let is_kept = is_exempt && !(id == *first && id.kind == KUSTOMIZATION.name);
        if is_kept || !deleted.insert(id.clone()) {
            continue;
        }
        let Some(object) = object else { continue };
        let deletes = matches!(
            object.spec["deletionPolicy"].as_str(),
            Some("Delete" | "WaitForTermination")
        );
        if id.kind == HELM_RELEASE.name {
            open.extend(object.inventory().map(|child| (child, HELM_RELEASE.name)));
        } else if deletes || object.spec["prune"] == true {
            open.extend(object.inventory().map(|child| (child, KUSTOMIZATION.name)));
        }
    }
    deleted
}

/// Returns the claims that Kubernetes deletes when these objects are deleted.
fn lost_claims<'a>(live: &'a Objects, deleted: &'a BTreeSet<Id>) -> impl Iterator<Item = &'a Id> {
    let definitions = (deleted.iter()).filter(|id| id.kind == "CustomResourceDefinition");
    let groups = definitions.filter_map(|id| Some(id.name.split_once('.')?.1));
    let groups: BTreeSet<&str> = groups.collect();
    let claims = live.iter().filter(|(id, _)| id.kind == CLAIM.name);
    let lost = claims.filter(move |(id, claim)| {
        let loses_owner = claim.metadata.owner_references.iter().any(|owner| {
            deleted.contains(&Id::new(&owner.kind, &id.namespace, &owner.name))
                || groups.contains(owner.api_version.split('/').next().unwrap_or_default())
        });
        loses_owner
            || deleted.contains(id)
            || deleted.contains(&Id::new(NAMESPACE.name, "", &id.namespace))
    });
    lost.map(|(id, _)| id)
}

#[cfg(test)]
mod revision_tests;

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns whether the claim `shop/data` goes with the Kustomization `app`.
    fn is_lost(app: &[&str], others: &[(&str, &str, &str, Json)], claim: &Json) -> bool {
        let applier = |ids: &[&str]| {
            let entries: Vec<Json> = ids.iter().map(|id| json!({"id": id})).collect();
            json!({"spec": {"prune": true}, "status": {"inventory": {"entries": entries}}})
        };
        let all = [
            ("Kustomization", "flux-system", "app", applier(app)),
            ("PersistentVolumeClaim", "shop", "data", claim.clone()),
            ("HelmRelease", "shop", "chart", applier(&[CLAIM_ID])),
        ];
        let live: Objects = (all.iter().chain(others))
            .map(|(kind, namespace, name, object)| {
                let object = serde_json::from_value(object.clone()).unwrap();
                (Id::new(kind, namespace, name), object)
            })
            .collect();
        let deleted = deleted_with(&live, &Id::of_flux(KUSTOMIZATION, "app"));
        lost_claims(&live, &deleted).count() == 1
    }

    const CLAIM_ID: &str = "shop_data__PersistentVolumeClaim";
    const RELEASE_ID: &str = "shop_chart_helm.toolkit.fluxcd.io_HelmRelease";

    fn annotated(name: &str, value: &str) -> Json {
        json!({"metadata": {"annotations": {name: value}}})
    }

    #[test]
    fn a_claim_goes_with_its_namespace_its_release_and_its_owner() {
        let owner = json!({"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "db"});
        let owned = json!({"metadata": {"ownerReferences": [owner]}});
        for id in [
            CLAIM_ID,
            RELEASE_ID,
            "_shop__Namespace",
            "shop_db_postgresql.cnpg.io_Cluster",
            "_clusters.postgresql.cnpg.io_apiextensions.k8s.io_CustomResourceDefinition",
        ] {
            assert!(is_lost(&[id], &[], &owned), "{id}");
        }
        assert!(!is_lost(
            &["shop_web_apps_Deployment", "_wiki__Namespace"],
            &[],
            &owned
        ));
    }

    #[test]
    fn an_exemption_only_holds_against_the_tool_that_reads_it() {
        let from_flux = annotated("kustomize.toolkit.fluxcd.io/prune", "disabled");
        let from_helm = annotated("helm.sh/resource-policy", "keep");
        assert!(!is_lost(&[CLAIM_ID], &[], &from_flux));
        assert!(is_lost(&[CLAIM_ID], &[], &from_helm));
        assert!(!is_lost(&[RELEASE_ID], &[], &from_helm));
        assert!(is_lost(&[RELEASE_ID], &[], &from_flux));
        assert!(is_lost(&["_shop__Namespace"], &[], &from_flux));
        let namespace = [("Namespace", "", "shop", from_flux)];
        assert!(!is_lost(&["_shop__Namespace"], &namespace, &json!({})));
    }
}
