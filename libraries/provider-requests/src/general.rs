//! Requests without a target.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::request::requests;

requests! {
    Message::General((), GeneralRequest);

    /// Does nothing. Like every request, it fails if the provider has another version.
    CheckVersion {} -> ();
    /// Returns the ID to import, if a create would fail because a finished resource has its name.
    /// The provider adopts an unfinished or kept resource by itself.
    FindImportId { resource: PlannedResource } -> Option<String>;
    /// Removes the contexts that `MergeKubeconfig` has added for a cluster, and returns their names.
    RemoveContexts { file: PathBuf, cluster: String } -> Vec<String>;
}

/// The attributes that identify a new resource in a plan.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs, reason = "the fields are the resources' attributes")]
pub enum PlannedResource {
    /// An `inferadb_region`.
    Region { id: String },
    /// An `inferadb_cluster`.
    Cluster { region_id: String, name: String },
    /// An `inferadb_fdb_backup`.
    Backup { id: String },
}
