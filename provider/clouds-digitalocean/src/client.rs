//! The client for one region, and where its settings come from.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::digitalocean::{DigitalOceanSettings, StoredKey};
use clouds::{CloudRegion, Error, ProviderType, Result};
use s3_client::{AccessKey, S3Client, Sender};
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::api::Api;
use crate::api::types::Account;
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
    pub(crate) async fn new(region: &str, settings: DigitalOceanSettings) -> Result<Self> {
        let sender = Arc::new(Sender::new(limits::read(&settings, variable)?));
        let deregistration_delay = deregistration_delay(&settings)?;
        let token = settings.token.or_else(|| {
            variable("DIGITALOCEAN_TOKEN")
                .or_else(|| variable("DIGITALOCEAN_ACCESS_TOKEN"))
                .map(Zeroizing::new)
        });
        let url = settings
            .api_endpoint
            .or_else(|| variable("DIGITALOCEAN_API_URL"));
        let url = url.as_deref().unwrap_or("https://api.digitalocean.com");
        let api = token.map(|token| Api::new(Arc::clone(&sender), url, token));
        let api = api.transpose()?;
        let mut id = settings
            .spaces_access_id
            .or_else(|| variable("SPACES_ACCESS_KEY_ID"));
        let mut secret = settings
            .spaces_secret_key
            .or_else(|| variable("SPACES_SECRET_ACCESS_KEY").map(Zeroizing::new));
        let mut is_stored = false;
        if let (Some(api), None, None) = (&api, &id, &secret) {
            is_stored = true;
            (id, secret) = stored_key(api).await?.map(|it| (it.id, it.secret)).unzip();
        }
        let sources = [
            (api.is_none(), "\n- `token` or `DIGITALOCEAN_TOKEN`"),
            (
                id.is_none(),
                "\n- `spaces_access_id` or `SPACES_ACCESS_KEY_ID`",
            ),
            (
                secret.is_none(),
                "\n- `spaces_secret_key` or `SPACES_SECRET_ACCESS_KEY`",
            ),
        ];
        let (Some(api), Some(id), Some(secret)) = (api, id, secret) else {
            let missing: String = sources
                .into_iter()
                .filter_map(|(is_missing, source)| is_missing.then_some(source))
                .collect();
            let message = format!(
                "The provider needs an API token and a Spaces access key. In an environment, \
                 `flux inferadb bootstrap ENV --dry-run` can create that key. The provider found \
                 nothing in:{missing}"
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
            .spaces_endpoint
            .or_else(|| variable("SPACES_ENDPOINT_URL"));
        let url = url
            .as_deref()
            .unwrap_or("https://{{.Region}}.digitaloceanspaces.com");
        let bucket_region = (cloud_region.descriptor().bucket_region)(region);
        let mut spaces = S3Client::new(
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
        if is_stored {
            spaces = spaces.with_remedy(
                "Your key in `~/.config/inferadb/spaces-keys` was revoked. To create another, run \
                 `flux inferadb bootstrap ENV --dry-run` on a terminal.",
            );
        }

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

pub(crate) async fn read_account(api: &Api) -> Result<Account> {
    Ok(api.get("account:read", "/v2/account", "account").await?)
}

/// Returns the UUID of the team, which is the same for all its members.
pub(crate) async fn team(api: &Api) -> Result<String> {
    let account = read_account(api).await?;
    Ok(account.team.map_or(account.uuid, |team| team.uuid))
}

/// Returns the key of the token's team. With that of another team, buckets would be created there.
async fn stored_key(api: &Api) -> Result<Option<StoredKey>> {
    let has_keys = spawn_blocking(|| StoredKey::folder().is_some_and(|it| it.exists()));
    if !has_keys.await.unwrap_or_default() {
        return Ok(None);
    }
    let team = team(api).await?;
    let key = spawn_blocking(move || StoredKey::read(&team));
    key.await.unwrap_or(Ok(None))
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
