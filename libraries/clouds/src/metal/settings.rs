//! Where the inventory is.

/// How to reach the inventory. What is `None` comes from the environment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetalSettings {
    /// The absolute path of a directory, or `s3://BUCKET`.
    pub inventory: Option<String>,
    /// URL of the service that has the buckets.
    pub s3_endpoint: Option<String>,
    /// Region of the buckets.
    pub s3_region: Option<String>,
}
