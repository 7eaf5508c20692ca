//! Where the records are.

/// How to reach the records. What is `None` comes from the environment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetalSettings {
    /// The absolute path of a directory, or `s3://BUCKET`.
    pub records: Option<String>,
    /// URL of the service that has the buckets.
    pub s3_endpoint: Option<String>,
    /// Region of the buckets.
    pub s3_region: Option<String>,
}
