//! Requests without a target.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::request::requests;

requests! {
    Message::General((), GeneralRequest);

    /// Does nothing. Like every request, it fails if the provider has another version.
    CheckVersion {} -> ();
    /// Returns the errors that a plan of new resources finds without a cloud.
    CheckConfigs { environment: String, resources: Vec<ResourceConfig> } -> Vec<Refusal>;
    /// Returns the ID to import, if a create would fail because a finished resource has its name.
    /// The provider adopts an unfinished or kept resource by itself.
    FindImportId { resource: PlannedResource } -> Option<String>;
    /// Removes the contexts that `MergeKubeconfig` has added for a cluster, and returns their names.
    RemoveContexts { file: PathBuf, cluster: String } -> Vec<String>;
}

/// The configuration of a resource.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceConfig {
    /// The type without the provider's prefix, such as `cluster`.
    pub kind: String,
    /// The attributes and blocks.
    pub values: serde_json::Value,
    /// JSON pointers to the values that are only known after an apply.
    pub unknown: Vec<String>,
}

/// An error in a [`ResourceConfig`].
#[derive(Debug, Deserialize, Serialize)]
pub struct Refusal {
    /// The position of the resource in the request.
    pub resource: usize,
    /// The path of the attribute, such as `worker_pool[0].count`.
    pub attribute: String,
    /// What is wrong.
    pub summary: String,
    /// The cause and the next step.
    pub detail: String,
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
