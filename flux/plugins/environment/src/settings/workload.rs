//! What runs in the clusters: InferaDB and its database.

use std::fmt;

use inferadb_environment_macros::keys;
use inferadb_recovery::Redundancy;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::{Change, Way};
use super::formats;

/// A bug of InferaDB's images that `smoke --known-bugs` can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KnownBug {
    /// The engine denies some of the viewers of a document that has many
    DeniesGrantedAccess,
    /// The engine still allows a deleted relationship that was written often
    AllowsRevokedAccess,
}

impl KnownBug {
    /// All of them.
    pub const ALL: [Self; 2] = [Self::DeniesGrantedAccess, Self::AllowsRevokedAccess];
}

impl fmt::Display for KnownBug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// The tag of each service.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ImageTags {
    /// Tag of the image `engine`.
    #[schemars(pattern(formats::IMAGE_TAG), example = &"v2.0.0")]
    #[change(AtMerge)]
    pub engine: String,
    /// Tag of the image `control`.
    #[schemars(pattern(formats::IMAGE_TAG), example = &"v2.0.0")]
    #[change(AtMerge)]
    pub control: String,
    /// Tag of the image `dashboard`.
    #[schemars(pattern(formats::IMAGE_TAG), example = &"v2.0.0")]
    #[change(AtMerge)]
    pub dashboard: String,
}

/// The pods of each service.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Replicas {
    /// Pods of the engine.
    #[change(Free)]
    pub engine: ReplicaRange,
    /// Pods of control.
    #[change(Free)]
    pub control: ReplicaRange,
    /// Pods of the dashboard.
    #[schemars(range(min = 1))]
    #[change(Free)]
    pub dashboard: u32,
}

/// The limits of a HorizontalPodAutoscaler.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ReplicaRange {
    /// Minimum number of pods.
    #[schemars(range(min = 1))]
    #[change(Free)]
    pub min: u32,
    /// Maximum number of pods.
    #[schemars(range(min = 1))]
    #[change(Free)]
    pub max: u32,
}

/// The FoundationDB cluster of each region.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Database {
    /// Redundancy mode. In a region without zones, `three_data_hall` means `triple`. Choose it
    /// before `bootstrap`.
    #[change(Never(Way::NewEnvironment))]
    pub redundancy: Redundancy,
    /// Size of the volume of each process.
    #[schemars(pattern("^[1-9][0-9]{0,4}Gi$"), example = &"128Gi")]
    #[change(Upwards(Way::NewEnvironment))]
    pub volume_size: String,
}
