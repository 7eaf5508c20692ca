//! The client for one region, and where its settings come from.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::digitalocean::DigitalOceanSettings;
use clouds::{CloudRegion, Error, ProviderType, Result};
use s3_client::{AccessKey, S3Client, Sender};
use tokio::sync::Mutex;
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::api::Api;
use crate::limits;
use crate::private_buckets::PrivateBuckets;

/// The region in signatures. The endpoint selects the real one, and `digitalocean/digitalocean`
/// also signs for this one everywhere.
const SIGNING_REGION: &str = "us-east-1";

pub(crate) struct DigitalOcean {
    pub(crate) cloud_region: CloudRegion,
    pub(crate) api: Api,
    pub(crate) spaces: S3Client,
    pub(crate) private_buckets: PrivateBuckets,
    /// The Droplets that this process has added to a load balancer, and when they count as healthy.
    pub(crate) new_targets: Mutex<BTreeMap<u64, Instant>>,
    pub(crate) connected_at: Instant,
    pub(crate) deregistration_delay: Duration,
    /// Held while the import of an image starts, so that the pools of a cluster share one.
    pub(crate) importing: Mutex<()>,
}

/// Returns how long connections get to end. The default is the same as on other clouds.
fn deregistration_delay(settings: &DigitalOceanSettings) -> Result<Duration> {
    let seconds = match (
        settings.deregistration_delay,
        variable("INFERADB_DIGITALOCEAN_DEREGISTRATION_DELAY"),
    ) {
        (Some(seconds), _) => Some(seconds),
        (None, Some(text)) => text.parse().ok(),
        (None, None) => Some(30.0),
    };
    let valid = seconds.filter(|seconds| (0.0..=3600.0).contains(seconds));
    valid
        .map(Duration::from_secs_f64)
        .ok_or_else(|| Error::Settings {
            setting: "deregistration_delay",
            message: "Use a number of seconds from 0 to 3600.".to_owned(),
        })
}

impl DigitalOcean {
    pub(crate) fn new(region: &str, settings: DigitalOceanSettings) -> Result<Self> {
        let sender = Arc::new(Sender::new(limits::read(&settings, variable)?));
        let deregistration_delay = deregistration_delay(&settings)?;
        let token = settings.token.or_else(|| {
            variable("DIGITALOCEAN_TOKEN")
                .or_else(|| variable("DIGITALOCEAN_ACCESS_TOKEN"))
                .map(Zeroizing::new)
        });
        let id = settings
            .spaces_access_id
            .or_else(|| variable("SPACES_ACCESS_KEY_ID"));
        let secret = settings
            .spaces_secret_key
            .or_else(|| variable("SPACES_SECRET_ACCESS_KEY").map(Zeroizing::new));
        let sources = [
            (token.is_none(), "\n- `token` or `DIGITALOCEAN_TOKEN`"),
            (
                id.is_none(),
                "\n- `spaces_access_id` or `SPACES_ACCESS_KEY_ID`",
            ),
            (
                secret.is_none(),
                "\n- `spaces_secret_key` or `SPACES_SECRET_ACCESS_KEY`",
            ),
        ];
        let (Some(token), Some(id), Some(secret)) = (token, id, secret) else {
            let missing: String = sources
                .into_iter()
                .filter_map(|(is_missing, source)| is_missing.then_some(source))
                .collect();
            let message = format!(
                "The provider needs an API token and a Spaces access key. It found nothing \
                 in:{missing}"
            );
            return Err(Error::MissingCredentials {
                cloud: "DigitalOcean",
                message,
            });
        };
        let cloud_region = CloudRegion {
            provider_type: ProviderType::DigitalOcean,
            provider_region: region.to_owned(),
        };

        let url = settings
            .api_endpoint
            .or_else(|| variable("DIGITALOCEAN_API_URL"));
        let api = Api::new(
            Arc::clone(&sender),
            url.as_deref().unwrap_or("https://api.digitalocean.com"),
            token,
        )?;

        let url = settings
            .spaces_endpoint
            .or_else(|| variable("SPACES_ENDPOINT_URL"));
        let url = url
            .as_deref()
            .unwrap_or("https://{{.Region}}.digitaloceanspaces.com");
        let bucket_region = (cloud_region.descriptor().bucket_region)(region);
        let spaces = S3Client::new(
            sender,
            ("spaces_endpoint", url),
            bucket_region,
            Arc::new(AccessKey {
                id,
                secret,
                token: None,
                region: SIGNING_REGION.to_owned(),
            }),
        )?;

        let private_buckets = PrivateBuckets::new(spaces.clone());
        Ok(Self {
            cloud_region,
            api,
            spaces,
            private_buckets,
            new_targets: Mutex::default(),
            connected_at: Instant::now(),
            deregistration_delay,
            importing: Mutex::default(),
        })
    }

    pub(crate) fn region(&self) -> &str {
        &self.cloud_region.provider_region
    }
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
