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
    /// ID of a Spaces access key with full access. Defaults to `SPACES_ACCESS_KEY_ID`, then to the
    /// key that `flux inferadb bootstrap` has created for the team.
    #[attr(optional)]
    pub(crate) spaces_access_id: Value<String>,
    /// Secret of the Spaces access key. Defaults to `SPACES_SECRET_ACCESS_KEY`.
    #[attr(optional, sensitive)]
    pub(crate) spaces_secret_key: Value<String>,
    /// URL of the API. Defaults to `DIGITALOCEAN_API_URL`, then to `https://api.digitalocean.com`.
    #[attr(optional)]
    pub(crate) api_endpoint: Value<String>,
    /// URL of Spaces. Defaults to `SPACES_ENDPOINT_URL`, then to
    /// `https://{{.Region}}.digitaloceanspaces.com`.
    #[attr(optional)]
    pub(crate) spaces_endpoint: Value<String>,
    /// Maximum number of retries after connection errors and server errors. Defaults to
    /// `DIGITALOCEAN_HTTP_RETRY_MAX`, then to `4`.
    #[attr(optional)]
    pub(crate) http_retry_max: Value<i64>,
    /// Longest pause before a retry, in seconds. Defaults to `DIGITALOCEAN_HTTP_RETRY_WAIT_MAX`,
    /// then to `30`.
    #[attr(optional)]
    pub(crate) http_retry_wait_max: Value<f64>,
    /// Shortest pause before a retry, in seconds. Defaults to `DIGITALOCEAN_HTTP_RETRY_WAIT_MIN`,
    /// then to `1`.
    #[attr(optional)]
    pub(crate) http_retry_wait_min: Value<f64>,
    /// Maximum rate of requests to the API and Spaces, for each region. Defaults to
    /// `DIGITALOCEAN_REQUESTS_PER_SECOND`, then to `0`, which means no limit.
    #[attr(optional)]
    pub(crate) requests_per_second: Value<f64>,
    /// Time between the removal of a node from a load balancer and its reboot or deletion, in
    /// seconds. Set it to the duration of your longest requests. Defaults to
    /// `INFERADB_DIGITALOCEAN_DEREGISTRATION_DELAY`, then to `30`.
    #[attr(optional)]
    pub(crate) deregistration_delay: Value<f64>,
}

/// Converts the block. Returns `None` if a value is unknown.
pub(super) fn settings(block: &Value<DigitalOcean>) -> Option<DigitalOceanSettings> {
    let Some(block) = optional(block)? else {
        return Some(DigitalOceanSettings::default());
    };
    Some(DigitalOceanSettings {
        token: optional(&block.token)?.map(Zeroizing::new),
        spaces_access_id: optional(&block.spaces_access_id)?,
        spaces_secret_key: optional(&block.spaces_secret_key)?.map(Zeroizing::new),
        api_endpoint: optional(&block.api_endpoint)?,
        spaces_endpoint: optional(&block.spaces_endpoint)?,
        http_retry_max: optional(&block.http_retry_max)?,
        http_retry_wait_max: optional(&block.http_retry_wait_max)?,
        http_retry_wait_min: optional(&block.http_retry_wait_min)?,
        requests_per_second: optional(&block.requests_per_second)?,
        deregistration_delay: optional(&block.deregistration_delay)?,
    })
}
