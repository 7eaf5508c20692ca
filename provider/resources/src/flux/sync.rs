//! The objects that tell Flux what to sync.
//!
//! The source `flux-system` follows the branch, as after `flux bootstrap`, so the Kustomizations in
//! the folder need no change. Only the root Kustomization reads the source `revision-COMMIT`, which
//! stays at its commit. That is how the folder reaches a cluster with its apply, and apps at the
//! merge.
//!
//! Each commit gets a source of its own, so that one write changes the root's commit and its path.
//! Otherwise, Flux could apply the old path of the new commit, which nobody has checked.
//!
//! With `source_name`, another tool owns the installation, the branch's source and the root. The
//! resource then only has the one source that this root reads.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use talos::kubernetes::Kind;
use tf_provider::{Diagnostic, path};

use super::defined::normal;
use super::folder;
use super::model::FluxModel;
use super::object::{
    CONFIG_MAP, FLUX_NAMESPACE, GIT_SOURCE, Id, KUSTOMIZATION, Object, Objects, ROOT,
};
use crate::values::{string_map, unknown_at_apply};

const PINNED_PREFIX: &str = "revision-";
pub(super) const DECRYPTION_KEY: &str = "sops-age";
/// The ConfigMap that exists from the first change of an apply until its revision is ready.
pub(super) const ROLLOUT: &str = "terraform-rollout";

/// The ConfigMap of `initial_values`.
pub(super) const STATE: &str = "cluster-state";

/// What the configuration asks Flux to sync.
pub(super) struct Target<'a> {
    url: &'a str,
    branch: &'a str,
    pub(super) path: String,
    /// `None` follows the branch.
    pub(super) commit: Option<&'a str>,
    /// The source that another tool's root Kustomization reads.
    pub(super) given_source: Option<&'a str>,
    pub(super) values: BTreeMap<String, String>,
    substitutes: bool,
    has_state: bool,
}

pub(super) fn root_id() -> Id {
    Id::of_flux(KUSTOMIZATION, ROOT)
}

/// Returns an object in Flux' namespace with one field besides its metadata.
pub(super) fn manifest(kind: Kind<'_>, name: &str, field: &str, content: &Json) -> Json {
    json!({
        "apiVersion": kind.api_version,
        "kind": kind.name,
        "metadata": {"name": name, "namespace": FLUX_NAMESPACE},
        field: content,
    })
}

/// Returns a ConfigMap whose changes make Flux substitute again.
pub(super) fn watched(name: &str, data: &Json) -> Json {
    let mut config_map = manifest(CONFIG_MAP, name, "data", data);
    // The folder can share this ConfigMap. Flux must not delete it when the folder stops to.
    config_map["metadata"]["annotations"] =
        json!({"kustomize.toolkit.fluxcd.io/prune": "disabled"});
    config_map["metadata"]["labels"] = json!({"reconcile.fluxcd.io/watch": "Enabled"});
    config_map
}

/// Returns the commit from which the live root Kustomization syncs, unless it follows a branch.
pub(super) fn live_commit(live: &Objects) -> Option<&str> {
    let source = live.get(&live.get(&root_id())?.source()?)?;
    source.spec["ref"]["commit"].as_str()
}

impl<'a> Target<'a> {
    pub(super) fn of(model: &'a FluxModel) -> Result<Self, Diagnostic> {
        Ok(Self {
            url: model.url.require("url")?,
            branch: model.branch.require("branch")?,
            path: normal(model.path.require("path")?),
            commit: model.revision.as_str(),
            given_source: model.source_name.as_str(),
            values: string_map(&model.values).ok_or_else(|| unknown_at_apply("values"))?,
            substitutes: model.substitute.known() == Some(&true),
            has_state: (model.initial_values.known()).is_some_and(|values| !values.is_empty()),
        })
    }

    pub(super) fn settings(&self) -> Json {
        watched(folder::SETTINGS, &json!(self.values))
    }

    /// Returns the name of the source that the root Kustomization reads.
    fn source_name(&self) -> String {
        let pinned = |commit| format!("{PINNED_PREFIX}{commit:.12}");
        let own = || self.commit.map_or_else(|| ROOT.to_owned(), pinned);
        self.given_source.map_or_else(own, str::to_owned)
    }

    /// Returns whether the root Kustomization reads the revision.
    pub(super) fn is_read(&self, live: &Objects) -> bool {
        let source = live.get(&root_id()).and_then(Object::source);
        source == Some(Id::of_flux(GIT_SOURCE, &self.source_name()))
    }

    /// Returns whether an apply points this live source to another repository or branch.
    pub(super) fn moves(&self, source: &Object) -> bool {
        // HTTPS and SSH reach the same repository.
        let repository = |url: &str| {
            let place = url.split_once("://").map_or(url, |(_, place)| place);
            let place = place.split_once('@').map_or(place, |(_, place)| place);
            place
                .trim_end_matches('/')
                .trim_end_matches(".git")
                .to_owned()
        };
        let is_same = source.spec["url"].as_str().map(repository) == Some(repository(self.url))
            && source.spec["ref"]["branch"] == self.branch;
        source.is_ours() && !is_same
    }

    /// Returns the sources of other revisions.
    pub(super) fn obsolete_sources<'l>(&self, live: &'l Objects) -> Vec<&'l Id> {
        let is_obsolete = |id: &Id| {
            id.kind == GIT_SOURCE.name
                && id.name.starts_with(PINNED_PREFIX)
                && id.name != self.source_name()
        };
        let ours = live.iter().filter(|(_, object)| object.is_ours());
        ours.map(|(id, _)| id)
            .filter(|id| is_obsolete(id))
            .collect()
    }

    /// Returns the sources and the root Kustomization, in the order in which they are applied.
    /// Leaves out those that the repository or another tool manages.
    pub(super) fn objects(&self, live: &Objects, has_credentials: bool) -> Vec<(Id, Json)> {
        let source = |name: &str, commit: Option<&str>| {
            let mut spec =
                json!({"url": self.url, "ref": {"branch": self.branch}, "interval": "1m0s"});
            // With both, Flux only accepts a commit of that branch, so a review cannot be skipped.
            if let Some(commit) = commit {
                spec["ref"]["commit"] = json!(commit);
                spec["interval"] = json!("1h0m0s");
            }
            if has_credentials {
                spec["secretRef"] = json!({"name": ROOT});
            }
            let object = manifest(GIT_SOURCE, name, "spec", &spec);
            (Id::of_flux(GIT_SOURCE, name), object)
        };
        let name = self.source_name();
        if self.given_source.is_some() {
            return vec![source(&name, self.commit)];
        }
        let mut objects = vec![source(ROOT, None)];
        objects.extend(self.commit.map(|commit| source(&name, Some(commit))));
        let mut root = json!({
            "path": format!("./{}", self.path),
            "sourceRef": {"kind": GIT_SOURCE.name, "name": name},
            "prune": true,
            "interval": "10m0s",
            "retryInterval": "30s",
            "decryption": {"provider": "sops", "secretRef": {"name": DECRYPTION_KEY}},
        });
        if self.substitutes {
            // Without its state, a cluster keeps what it has, and substitutes no empty role.
            let sources = [(folder::SETTINGS, false), (STATE, !self.has_state)].map(
                |(name, optional)| json!({"kind": CONFIG_MAP.name, "name": name, "optional": optional}),
            );
            root["postBuild"] = json!({"substituteFrom": sources});
        }
        objects.push((root_id(), manifest(KUSTOMIZATION, ROOT, "spec", &root)));
        objects.retain(|(id, _)| live.get(id).is_none_or(Object::is_ours));
        objects
    }

    /// Refuses an apply that would fight with another manager, or wait for ever.
    pub(super) fn check_live(&self, cluster: &str, live: &Objects) -> Result<(), Diagnostic> {
        let pinned = self.source_name();
        let sources = [ROOT, &pinned].map(|name| Id::of_flux(GIT_SOURCE, name));
        let mut ids = sources.into_iter().chain([root_id()]);
        if let Some(id) = ids.find(|id| live.get(id).is_some_and(Object::is_suspended)) {
            let summary = format!("Flux is suspended in cluster `{cluster}`");
            return Err(Diagnostic::error(summary).detail(format!(
                "Somebody has suspended the {id}. Nothing was changed. Ask why, resume it with \
                 `flux resume`, and apply again."
            )));
        }
        let Some(root) = live.get(&root_id()).filter(|root| !root.is_ours()) else {
            return Ok(());
        };
        let synced = (root.spec["path"].as_str()).map_or_default(normal);
        let (attribute, advice) = if synced != self.path {
            ("path", format!("Set `path = \"{synced}\"`."))
        } else if self.commit.is_some() && self.given_source.is_none() {
            let advice = "Set `follow_branch = true`, or let it read the source of `source_name`.";
            ("follow_branch", advice.to_owned())
        } else {
            return Ok(());
        };
        let summary = format!("Another tool manages what cluster `{cluster}` syncs");
        Err(Diagnostic::error(summary)
            .at(path!(attribute))
            .detail(format!(
                "The {} belongs to your repository, to `flux bootstrap` or to flux-operator, and \
             syncs `{synced}` from a branch. Nothing was changed. {advice}",
                root_id()
            )))
    }
}
