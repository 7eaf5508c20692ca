//! The `metal` block of the provider configuration.

use clouds::metal::MetalSettings;
use tf_provider::{Model, Value};

use super::optional;

/// Settings for machines that already exist.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Metal {
    /// Where the provider keeps its inventory of machines and the secrets of clusters: the absolute
    /// path of an existing directory, or `s3://BUCKET`. A bucket needs the environment variables
    /// `INFERADB_S3_ACCESS_KEY_ID`, `INFERADB_S3_SECRET_ACCESS_KEY` and `INFERADB_ENCRYPTION_KEY`.
    /// Defaults to `INFERADB_METAL_INVENTORY`.
    #[attr(optional)]
    pub(crate) inventory: Value<String>,
    /// URL of the service that has the buckets. Defaults to `INFERADB_S3_ENDPOINT`, then to Amazon
    /// S3.
    #[attr(optional)]
    pub(crate) s3_endpoint: Value<String>,
    /// Region of the buckets. Defaults to `INFERADB_S3_REGION`, then to `us-east-1`.
    #[attr(optional)]
    pub(crate) s3_region: Value<String>,
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<Metal>) -> Option<MetalSettings> {
    let Some(block) = optional(block)? else {
        return Some(MetalSettings::default());
    };
    Some(MetalSettings {
        inventory: optional(&block.inventory)?,
        s3_endpoint: optional(&block.s3_endpoint)?,
        s3_region: optional(&block.s3_region)?,
    })
}
