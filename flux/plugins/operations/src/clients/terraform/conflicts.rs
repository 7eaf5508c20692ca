//! Finds the resources of our provider that a plan creates, although they exist and are finished.

use std::collections::BTreeMap;

use inferadb_terminal::error::Result;
use provider_requests::general::{FindImportId, PlannedResource};

use super::{Change, Plan, Terraform};
use crate::clients::provider::Provider;

impl Terraform {
    /// Returns their import IDs by address.
    pub(super) async fn conflicts(
        &self,
        plan: &Plan,
        provider: &Provider,
    ) -> Result<BTreeMap<String, String>> {
        let mut conflicts = BTreeMap::new();
        for change in &plan.changes {
            // The plan has already looked, and warns about each conflict.
            if change.action() != "create" || plan.warnings_about(&change.address).is_empty() {
                continue;
            }
            let Some(resource) = identify(change) else {
                continue;
            };
            let Some(id) = provider.ask((), FindImportId { resource }).await? else {
                continue;
            };
            // An import must not give a resource of this state a second address.
            let state = self.state().await?;
            if !state.values(&change.kind, "id").contains(&id.as_str()) {
                conflicts.insert(change.address.clone(), id);
            }
        }
        Ok(conflicts)
    }
}

/// Returns `None` for the resources of other providers, and while a value is unknown.
fn identify(change: &Change) -> Option<PlannedResource> {
    let planned = |attribute| change.planned(attribute).map(str::to_owned);
    Some(match change.kind.as_str() {
        "inferadb_region" => PlannedResource::Region { id: planned("id")? },
        "inferadb_cluster" => PlannedResource::Cluster {
            region_id: planned("region_id")?,
            name: planned("name")?,
        },
        "inferadb_fdb_backup" => PlannedResource::Backup { id: planned("id")? },
        _ => return None,
    })
}
