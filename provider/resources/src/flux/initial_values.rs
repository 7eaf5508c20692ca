//! The ConfigMap of `initial_values`, whose keys belong to others once they exist.
//!
//! A failover changes which region is active. If an apply set that value again, or restored it
//! after a deletion, two regions could accept writes.

use std::collections::BTreeMap;

use serde_json::json;
use tf_provider::{Diagnostic, path};

use super::cluster::Cluster;
use super::model::FluxModel;
use super::object::{CONFIG_MAP, FLUX_NAMESPACE, Id};
use super::sync::{self, STATE};
use crate::values::{string_map, unknown_at_apply};

/// Flux' annotation for an object that it must leave alone.
const RECONCILE: &str = "kustomize.toolkit.fluxcd.io/reconcile";

/// The initial values that the cluster lacks.
pub(super) struct Missing {
    values: BTreeMap<String, String>,
    /// Whether the owner of the values is changing them, and the objects that follow from them.
    is_changing: bool,
}

impl Missing {
    pub(super) async fn observe(cluster: &Cluster, model: &FluxModel) -> Result<Self, Diagnostic> {
        let values = string_map(&model.initial_values);
        let mut values = values.ok_or_else(|| unknown_at_apply("initial_values"))?;
        let mut is_changing = false;
        if !values.is_empty() {
            let live = cluster.config_map(STATE).await?.unwrap_or_default();
            values.retain(|key, _| !live.data.contains_key(key));
            is_changing =
                (live.metadata.annotations.get(RECONCILE)).is_some_and(|it| it == "disabled");
        }
        Ok(Self {
            values,
            is_changing,
        })
    }

    pub(super) fn drift(&self) -> impl Iterator<Item = String> {
        (self.values.keys())
            .map(|key| format!("The key `{key}` of the ConfigMap `{STATE}` was deleted."))
    }

    /// Refuses to set a value for the second time. It also refuses while Flux ignores a part of the
    /// folder, because the apply would end before that part has the new revision.
    pub(super) fn check(&self, cluster: &str, prior: Option<&FluxModel>) -> Result<(), Diagnostic> {
        if self.is_changing {
            let summary = format!("Another command is changing cluster `{cluster}`");
            return Err(Diagnostic::error(summary).detail(format!(
                "The ConfigMap `{STATE}` has the annotation `{RECONCILE}: disabled`. Nothing was \
                 changed. Wait until `flux inferadb failover` or `replicate` has ended, or run it \
                 again if it was interrupted. Then apply again."
            )));
        }
        let earlier = prior.and_then(|prior| prior.initial_values.known());
        let earlier = earlier.into_iter().flat_map(BTreeMap::keys);
        let lost: Vec<&str> = (earlier.filter(|key| self.values.contains_key(*key)))
            .map(String::as_str)
            .collect();
        if lost.is_empty() {
            return Ok(());
        }
        let summary = format!("Cluster `{cluster}` has lost `{}`", lost.join("`, `"));
        let error = Diagnostic::error(summary).at(path!("initial_values"));
        Err(error.detail(format!(
            "The initial value may be outdated, for example after a failover. Nothing was changed. \
             Put the right value into the ConfigMap `{STATE}` in `{FLUX_NAMESPACE}`, and apply again."
        )))
    }

    /// A merge patch leaves the other keys alone, which applying them would not.
    pub(super) async fn write(&self, cluster: &Cluster) -> Result<(), Diagnostic> {
        if self.values.is_empty() {
            return Ok(());
        }
        cluster.apply(&sync::watched(STATE, &json!({}))).await?;
        let id = Id::of_flux(CONFIG_MAP, STATE);
        cluster
            .patch(CONFIG_MAP, &id, &json!({ "data": self.values }))
            .await
    }
}
