//! Secret Manager. Its secrets have unique names, annotations and etags, so they also serve as
//! records.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::shared_read::SharedRead;
use clouds::tags::Tags;
use clouds::{Error, Result};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::failure::{EXISTS, if_exists, poll, unless};
use crate::rest::{Request, Rest, text};

/// Code of the response for a version that is disabled or destroyed.
const NOT_ENABLED: &str = "FAILED_PRECONDITION";

#[derive(Clone, Default, Deserialize, PartialEq)]
#[serde(default)]
pub(crate) struct Secret {
    name: String,
    etag: String,
    pub(crate) labels: Tags,
    pub(crate) annotations: Tags,
}

impl Secret {
    fn parse(json: Value) -> Result<Self> {
        serde_json::from_value(json).map_err(|error| unreadable("a secret", &error))
    }

    pub(crate) fn id(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn annotation(&self, key: &str) -> &str {
        self.annotations.get(key).map_or("", String::as_str)
    }
}

pub(crate) fn unreadable(object: &str, error: &dyn std::error::Error) -> Error {
    let message = format!("{error}. If somebody has edited the secret, revert that");
    Error::Failed {
        operation: "secretmanager.secrets.get",
        object: object.to_owned(),
        message,
    }
}

pub(crate) struct Secrets {
    pub(crate) rest: Rest,
    path: String,
    region: String,
    list: SharedRead<Vec<Secret>>,
}

impl Secrets {
    pub(crate) fn new(rest: Rest, project: &str, region: &str) -> Self {
        Self {
            rest,
            path: format!("projects/{project}/secrets"),
            region: region.to_owned(),
            list: SharedRead::default(),
        }
    }

    pub(crate) fn request(&self, operation: &'static str, method: Method, id: &str) -> Request<'_> {
        self.rest
            .request(operation, method, &format!("{}/{id}", self.path))
    }

    /// Lists the provider's secrets in all regions.
    pub(crate) async fn list(&self, max_age: Duration) -> Result<Arc<Vec<Secret>>> {
        let rest = self.rest.clone();
        let path = self.path.clone();
        let read = || async move {
            let request = rest
                .request("secretmanager.secrets.list", Method::GET, &path)
                .query("filter", "name:inferadb-");
            request
                .query("pageSize", "1000")
                .pages("secrets")
                .await?
                .into_iter()
                .map(Secret::parse)
                .collect()
        };
        self.list.get(max_age, read).await
    }

    pub(crate) async fn get(&self, id: &str) -> Result<Option<Secret>> {
        if_exists(
            self.request("secretmanager.secrets.get", Method::GET, id)
                .send()
                .await,
        )?
        .map(Secret::parse)
        .transpose()
    }

    /// Waits until the list, which is eventually consistent, no longer has this version of a
    /// secret.
    async fn wait_for_change(&self, id: &str, before: Option<&Secret>) -> Result<()> {
        let mut poll = poll();
        self.list.invalidate();
        while self
            .list(Duration::ZERO)
            .await?
            .iter()
            .find(|secret| secret.id() == id)
            == before
        {
            poll.pause_or_timeout(&format!("the change of secret `{id}`"), "listed")
                .await?;
        }
        Ok(())
    }

    /// Creates a secret without a value, unless it exists.
    pub(crate) async fn create(&self, id: &str, labels: &Tags, annotations: &Tags) -> Result<()> {
        let replication = json!({ "userManaged": { "replicas": [{ "location": self.region }] } });
        let body =
            json!({ "replication": replication, "labels": labels, "annotations": annotations });
        let request = self
            .rest
            .request("secretmanager.secrets.create", Method::POST, &self.path);
        unless(
            EXISTS,
            request.query("secretId", id).json(&body).send().await,
        )?;
        self.wait_for_change(id, None).await
    }

    /// Fails if the secret has changed since it was read.
    pub(crate) async fn update(
        &self,
        secret: &Secret,
        labels: &Tags,
        annotations: &Tags,
    ) -> Result<()> {
        if (&secret.labels, &secret.annotations) == (labels, annotations) {
            return Ok(());
        }
        let body = json!({ "etag": secret.etag, "labels": labels, "annotations": annotations });
        let request = self.request("secretmanager.secrets.update", Method::PATCH, secret.id());
        let updated = request
            .query("updateMask", "labels,annotations")
            .json(&body)
            .send()
            .await;
        self.list.invalidate();
        updated?;
        self.wait_for_change(secret.id(), Some(secret)).await
    }

    pub(crate) async fn delete(&self, id: &str) -> Result<()> {
        let Some(secret) = self.get(id).await? else {
            return Ok(());
        };
        if_exists(
            self.request("secretmanager.secrets.delete", Method::DELETE, id)
                .send()
                .await,
        )?;
        self.wait_for_change(id, Some(&secret)).await
    }

    /// Returns `None` also if the newest version is disabled or destroyed.
    pub(crate) async fn value(&self, id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let request = self.request(
            "secretmanager.versions.access",
            Method::GET,
            &format!("{id}/versions/latest:access"),
        );
        let version = unless(NOT_ENABLED, if_exists(request.send().await))?;
        let Some(version) = version.flatten() else {
            return Ok(None);
        };
        let value = STANDARD.decode(Zeroizing::new(text(&version["payload"]["data"])));
        Ok(Some(Zeroizing::new(
            value.map_err(|error| unreadable(id, &error))?,
        )))
    }

    /// Returns once the value can be read back.
    pub(crate) async fn set_value(&self, id: &str, value: &[u8]) -> Result<()> {
        let is_stored = || async {
            self.value(id)
                .await
                .map(|stored| stored.is_some_and(|stored| *stored == value))
        };
        if is_stored().await? {
            return Ok(());
        }
        let request = self.request(
            "secretmanager.versions.add",
            Method::POST,
            &format!("{id}:addVersion"),
        );
        request
            .json(&json!({ "payload": { "data": STANDARD.encode(value) } }))
            .send()
            .await?;
        let mut poll = poll();
        while !is_stored().await? {
            poll.pause_or_timeout(&format!("secret `{id}`"), "readable")
                .await?;
        }
        Ok(())
    }
}
