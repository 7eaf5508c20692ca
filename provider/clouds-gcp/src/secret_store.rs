//! The secrets of an environment in Secret Manager.
//!
//! Google replicates them to several regions. A version is added unconditionally, so a writer first
//! claims the next version number in an annotation, which an etag protects
//! (docs/architecture-decisions/environments.md).

use std::time::{Duration, SystemTime};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::{Error, Result, SecretApi, StoredSecret};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;
use http::Method;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::time::{Instant, timeout};
use zeroize::Zeroizing;

use crate::client::Gcp;
use crate::failure::{EXISTS, STALE, if_exists, poll, unless};
use crate::rest::{Request, text};
use crate::secrets::unreadable;

/// The annotation with which a writer claims the next version number. Its value is
/// `VERSION:RANDOM`.
const CLAIM: &str = "inferadb-next-version";
/// How long a writer may take after its claim.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, the writer of an unchanged claim has given up or was killed.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(20);
/// The organization policy that can forbid automatic replication.
const LOCATION_POLICY: &str = "constraints/gcp.resourceLocations";
/// What replaces a slash in a name, because IDs cannot have slashes.
const SEPARATOR: &str = "--";

/// A secret by its name in the store.
struct Entry<'a> {
    cloud: &'a Gcp,
    id: String,
}

struct Version {
    number: u64,
    value: Zeroizing<String>,
}

fn collection<'a>(cloud: &'a Gcp, operation: &'static str, method: Method) -> Request<'a> {
    let path = format!("projects/{}/secrets", cloud.project());
    cloud.secrets.rest.request(operation, method, &path)
}

impl<'a> Entry<'a> {
    fn new(cloud: &'a Gcp, name: &str) -> Self {
        Self {
            cloud,
            id: name.replace('/', SEPARATOR),
        }
    }

    fn request(&self, operation: &'static str, method: Method, rest: &str) -> Request<'a> {
        let path = format!("{}{rest}", self.id);
        self.cloud.secrets.request(operation, method, &path)
    }

    fn number(&self, version: &Value) -> Result<u64> {
        let name = text(&version["name"]);
        let number = name.rsplit('/').next().unwrap_or_default().parse::<u64>();
        number.map_err(|error| unreadable(&self.id, &error))
    }

    async fn access(&self, version: &str) -> Result<Option<Version>> {
        let path = format!("/versions/{version}:access");
        let request = self.request("secretmanager.versions.access", Method::GET, &path);
        let Some(version) = if_exists(request.send().await)? else {
            return Ok(None);
        };
        let bytes = STANDARD
            .decode(Zeroizing::new(text(&version["payload"]["data"])))
            .map(Zeroizing::new)
            .map_err(|error| unreadable(&self.id, &error))?;
        let value = str::from_utf8(&bytes).map_err(|error| unreadable(&self.id, &error))?;
        Ok(Some(Version {
            number: self.number(&version)?,
            value: Zeroizing::new(value.to_owned()),
        }))
    }

    async fn describe(&self, version: &str) -> Result<Option<Value>> {
        let path = format!("/versions/{version}");
        let request = self.request("secretmanager.versions.get", Method::GET, &path);
        if_exists(request.send().await)
    }

    async fn has_version(&self, number: u64) -> Result<bool> {
        Ok(self.describe(&number.to_string()).await?.is_some())
    }

    /// Returns the current version. The alias `latest` can lag, but a version that is asked for by
    /// its number cannot (Secret Manager docs, "Resource consistency").
    async fn current(&self) -> Result<Option<Version>> {
        let mut current = self.access("latest").await?;
        loop {
            let next = current.as_ref().map_or(0, |version| version.number) + 1;
            match self.access(&next.to_string()).await? {
                Some(newer) => current = Some(newer),
                None => return Ok(current),
            }
        }
    }

    /// Returns `false` if a version with this number exists, or the secret does not.
    async fn claim(&self, number: u64) -> Result<bool> {
        let own = format!("{number}:{:016x}", rand::random::<u64>());
        let mut poll = poll();
        let mut foreign: Option<(String, Instant)> = None;
        loop {
            let request = self.request("secretmanager.secrets.get", Method::GET, "");
            let Some(mut secret) = if_exists(request.send().await)? else {
                return Ok(false);
            };
            if self.has_version(number).await? {
                return Ok(false);
            }
            let claim = text(&secret["annotations"][CLAIM]);
            if claim == own {
                return Ok(true);
            }
            let is_free = !claim.starts_with(&format!("{number}:"));
            foreign.take_if(|(earlier, _)| *earlier != claim);
            let (_, since) = foreign.get_or_insert_with(|| (claim, Instant::now()));
            if is_free || since.elapsed() > CLAIM_TIMEOUT {
                secret["annotations"][CLAIM] = own.as_str().into();
                let body = json!({ "etag": secret["etag"], "annotations": secret["annotations"] });
                let request = self
                    .request("secretmanager.secrets.update", Method::PATCH, "")
                    .query("updateMask", "annotations");
                if unless(STALE, request.json(&body).send().await)?.is_some() {
                    return Ok(true);
                }
            }
            poll.pause_or_timeout(&format!("secret `{}`", self.id), "free to change")
                .await?;
        }
    }

    /// Adds a version unless another has taken its number, and returns the new current one.
    async fn add(&self, number: u64, value: &str) -> Result<Option<u64>> {
        let operation = "secretmanager.versions.add";
        if !self.claim(number).await? {
            return Ok(None);
        }
        let body = json!({ "payload": { "data": STANDARD.encode(value) } });
        let request = self.request(operation, Method::POST, ":addVersion");
        let added = timeout(WRITE_TIMEOUT, request.json(&body).send()).await;
        let added = added.map_err(|_| Error::Failed {
            operation,
            object: format!("secret `{}`", self.id),
            message: "Google has not confirmed the new version. Run the command again".to_owned(),
        })?;
        self.number(&added?).map(Some)
    }
}

fn created(version: &Value) -> Option<SystemTime> {
    let time = OffsetDateTime::parse(version["createTime"].as_str()?, &Rfc3339);
    time.ok().map(SystemTime::from)
}

#[async_trait]
impl SecretApi for Gcp {
    /// Leaves out secrets without a value, and those of regions, clusters and nodes.
    async fn list_secrets(&self, prefix: &str) -> Result<Vec<StoredSecret>> {
        let request = collection(self, "secretmanager.secrets.list", Method::GET);
        let all = request.query("pageSize", "1000").pages("secrets").await?;
        let names: Vec<String> = all
            .iter()
            .filter_map(|secret| secret["name"].as_str()?.rsplit('/').next())
            .map(|id| id.replace(SEPARATOR, "/"))
            .filter(|name| name.starts_with(prefix) && !name.starts_with("inferadb-"))
            .collect();
        let read = |name: String| async move {
            let version = Entry::new(self, &name).describe("latest").await?;
            Ok::<_, Error>(version.map(|version| StoredSecret {
                name,
                changed: created(&version),
            }))
        };
        let secrets = try_join_all(names.into_iter().map(read)).await?;
        let mut secrets: Vec<StoredSecret> = secrets.into_iter().flatten().collect();
        secrets.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(secrets)
    }

    async fn read_secret(&self, name: &str) -> Result<Option<Zeroizing<String>>> {
        let current = Entry::new(self, name).current().await?;
        Ok(current.map(|version| version.value))
    }

    /// A secret without a version, which a killed command can leave, counts as missing.
    async fn create_secret(&self, name: &str, value: &str, regions: &[String]) -> Result<bool> {
        let entry = Entry::new(self, name);
        let create = |replication: Value| {
            let request = collection(self, "secretmanager.secrets.create", Method::POST)
                .query("secretId", &entry.id)
                .json(&json!({ "replication": replication }));
            async move { unless(EXISTS, request.send().await) }
        };
        // Automatic replication also covers the regions that an environment adds later.
        match create(json!({ "automatic": {} })).await {
            Err(error) if error.to_string().contains(LOCATION_POLICY) && !regions.is_empty() => {
                let replicas: Value = regions.iter().map(|it| json!({ "location": it })).collect();
                create(json!({ "userManaged": { "replicas": replicas } })).await?
            }
            result => result?,
        };
        Ok(entry.add(1, value).await?.is_some())
    }

    async fn secret_version(&self, name: &str) -> Result<Option<String>> {
        let current = Entry::new(self, name).current().await?;
        Ok(current.map(|version| version.number.to_string()))
    }

    async fn update_secret(
        &self,
        name: &str,
        value: &str,
        replaces: &str,
    ) -> Result<Option<String>> {
        let entry = Entry::new(self, name);
        let Ok(replaces) = replaces.parse::<u32>().map(u64::from) else {
            return Ok(None);
        };
        if !entry.has_version(replaces).await? {
            return Ok(None);
        }
        let added = entry.add(replaces + 1, value).await?;
        Ok(added.map(|number| number.to_string()))
    }

    /// Every region can already read every secret.
    async fn replicate_secret(&self, _: &str, _: &[String], _: bool) -> Result<()> {
        Ok(())
    }

    /// No region has the original.
    async fn promote_secret(&self, _: &str, _: &[String]) -> Result<()> {
        Ok(())
    }
}
