//! Settings of the connection to DigitalOcean. They have the names of the
//! `digitalocean/digitalocean` provider.

use zeroize::Zeroizing;

/// How to connect to DigitalOcean. The default uses the environment.
#[derive(Clone, Default)]
pub struct DigitalOceanSettings {
    /// API token.
    pub token: Option<Zeroizing<String>>,
    /// ID of the Spaces access key.
    pub spaces_access_id: Option<String>,
    /// Secret of the Spaces access key.
    pub spaces_secret_key: Option<Zeroizing<String>>,
    /// URL of the API.
    pub api_endpoint: Option<String>,
    /// URL of Spaces, in which `{{.Region}}` stands for the region.
    pub spaces_endpoint: Option<String>,
    /// Maximum number of retries after connection errors and server errors.
    pub http_retry_max: Option<i64>,
    /// Longest pause before a retry, in seconds.
    pub http_retry_wait_max: Option<f64>,
    /// Shortest pause before a retry, in seconds.
    pub http_retry_wait_min: Option<f64>,
    /// Maximum rate of requests to the API and Spaces, for each region.
    pub requests_per_second: Option<f64>,
    /// How long connections to a Droplet get to end after it has left a load balancer, in seconds.
    pub deregistration_delay: Option<f64>,
}
