//! The `digitalocean` block of the provider configuration.

use clouds::digitalocean::DigitalOceanSettings;
use tf_provider::{Model, Value};
use zeroize::Zeroizing;

use super::optional;

/// Settings for DigitalOcean.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct DigitalOcean {
    /// API token. Defaults to `DIGITALOCEAN_TOKEN`, then to `DIGITALOCEAN_ACCESS_TOKEN`.
    #[attr(optional, sensitive)]
    pub(crate) token: Value<String>,
    /// ID of a Spaces access key with full access. Defaults to `SPACES_ACCESS_KEY_ID`.
    #[attr(optional)]
    pub(crate) spaces_access_id: Value<String>,
    /// Secret of the Spaces access key. Defaults to `SPACES_SECRET_ACCESS_KEY`.
    #[attr(optional, sensitive)]
    pub(crate) spaces_secret_key: Value<String>,
    /// URL of the API. Defaults to `DIGITALOCEAN_API_URL`, then to `https://api.digitalocean.com`.
    #[attr(optional)]
    pub(crate) api_endpoint: Value<String>,
    /// URL of Spaces. Defaults to `SPACES_ENDPOINT_URL`, then to `https://{{.Region}}.digitaloceanspaces.com`.
    #[attr(optional)]
    pub(crate) spaces_endpoint: Value<String>,
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<DigitalOcean>) -> Option<DigitalOceanSettings> {
    let Some(block) = optional(block)? else { return Some(DigitalOceanSettings::default()) };
    Some(DigitalOceanSettings {
        token: optional(&block.token)?.map(Zeroizing::new),
        spaces_access_id: optional(&block.spaces_access_id)?,
        spaces_secret_key: optional(&block.spaces_secret_key)?.map(Zeroizing::new),
        api_endpoint: optional(&block.api_endpoint)?,
        spaces_endpoint: optional(&block.spaces_endpoint)?,
    })
}
