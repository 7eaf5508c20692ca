//! Calls to DigitalOcean's API.
//!
//! A token has 250 calls a minute and 5,000 an hour. So most reads and waits share one list of each
//! kind of object.

mod settings;
pub(crate) mod types;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clouds::poll::Poll;
use clouds::shared_read::SharedRead;
use clouds::{Error, Result, with_request_id};
use http::{Method, Request, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use s3_client::{Failure, FailureKind, Repeat, Sender, if_exists};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use tokio::sync::Mutex;
use tokio::time::Instant;
use zeroize::Zeroizing;

pub(crate) use self::settings::Difference;
use self::types::{Caches, Droplet, Resource, Size};

/// Maximum age for reads that may use the cache. Enough for one refresh of a large state.
pub(crate) const CACHED: Duration = Duration::from_secs(5);
/// Maximum age for reads before a change.
pub(crate) const FRESH: Duration = Duration::ZERO;
/// How long lists may leave out an object whose creation got no response.
pub(crate) const LISTING_DELAY: Duration = Duration::from_secs(10);
/// Timeout for a change to complete.
pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_mins(15);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);
const PAGE_SIZE: usize = 200;
const CREATE_ATTEMPTS: u32 = 3;
/// Part of the message with which a load balancer refuses a change (403) while it is still applying
/// another one (digitalocean/openapi#1173).
const BUSY: &str = "processes previous actions";

type Called<T> = std::result::Result<T, Failure>;

#[derive(Clone)]
pub(crate) struct Api(Arc<Shared>);

struct Shared {
    sender: Arc<Sender>,
    url: String,
    token: Zeroizing<String>,
    caches: Caches,
    sizes: SharedRead<Vec<Size>>,
    vpc_creation: Mutex<()>,
}

impl Api {
    pub(crate) fn new(sender: Arc<Sender>, url: &str, token: Zeroizing<String>) -> Result<Self> {
        s3_client::endpoint("api_endpoint", url)?;
        let url = url.trim_end_matches('/').to_owned();
        Ok(Self(Arc::new(Shared {
            sender,
            url,
            token,
            caches: Caches::default(),
            sizes: SharedRead::default(),
            vpc_creation: Mutex::default(),
        })))
    }

    async fn send(
        &self,
        operation: &'static str,
        method: Method,
        path: &str,
        body: Bytes,
        repeat: Repeat,
    ) -> Called<Json> {
        let object = format!("`{}`", path.split('?').next().unwrap_or(path));
        let authorization = Zeroizing::new(format!("Bearer {}", self.0.token.trim()));
        let request = || {
            Request::builder()
                .method(&method)
                .uri(format!("{}{path}", self.0.url))
                .header(header::AUTHORIZATION, authorization.as_str())
                .header(header::CONTENT_TYPE, "application/json")
                .body(body.clone())
                .map_err(Into::into)
        };
        let response = self.0.sender.send(repeat, &request).await;
        let response =
            response.map_err(|message| Failure::without_response(operation, &object, message))?;
        // A body that is not JSON becomes null. Callers that need one then report it as missing.
        let mut json: Json = serde_json::from_slice(response.body()).unwrap_or_default();
        if response.status().is_success() {
            remove_nulls(&mut json);
            return Ok(json);
        }
        let text = |key: &str| {
            json[key]
                .as_str()
                .map_or_else(|| response.status().to_string(), str::to_owned)
        };
        let (status, message) = (response.status().as_u16(), text("message"));
        let in_header = response.headers().get("x-request-id");
        let in_header = in_header.and_then(|id| id.to_str().ok());
        Err(Failure {
            operation,
            object,
            status: Some(status),
            code: text("id"),
            kind: kind_of(status, &message),
            message: with_request_id(message, json["request_id"].as_str().or(in_header)),
        })
    }

    /// Makes a change that can be repeated. Retries while a load balancer is busy.
    pub(crate) async fn change(
        &self,
        operation: &'static str,
        method: Method,
        path: &str,
        body: Option<&Json>,
    ) -> Called<Json> {
        let body = Bytes::from(body.map_or_default(Json::to_string));
        let mut poll = Poll::new(CHANGE_TIMEOUT, LONGEST_PAUSE);
        loop {
            match self
                .send(operation, method.clone(), path, body.clone(), Repeat::Safe)
                .await
            {
                Err(failure) if failure.message.contains(BUSY) && poll.pause().await => {}
                result => return result,
            }
        }
    }

    /// Returns the object under a key of the response.
    pub(crate) async fn get<T: DeserializeOwned>(
        &self,
        operation: &'static str,
        path: &str,
        key: &str,
    ) -> Called<T> {
        parse(
            operation,
            &self
                .send(operation, Method::GET, path, Bytes::new(), Repeat::Safe)
                .await?,
            key,
        )
    }

    /// Reads all pages of a list.
    pub(crate) async fn pages<T: DeserializeOwned>(
        &self,
        operation: &'static str,
        path: &str,
        query: &str,
        key: &str,
    ) -> Called<Vec<T>> {
        let mut poll = Poll::new(Duration::from_mins(2), LONGEST_PAUSE);
        let mut items = Vec::new();
        let mut page = 1;
        let mut first_total = None;
        loop {
            let url = format!("{path}?per_page={PAGE_SIZE}&page={page}{query}");
            let response = self
                .send(operation, Method::GET, &url, Bytes::new(), Repeat::Safe)
                .await?;
            let total = response["meta"]["total"].as_u64();
            // Pages are offsets. After a deletion, the next one would skip an object, which would
            // then look lost.
            if *first_total.get_or_insert(total) != total {
                if !poll.pause().await {
                    return Err(Failure::without_response(
                        operation,
                        &format!("`{path}`"),
                        "the list keeps changing".to_owned(),
                    ));
                }
                items = Vec::new();
                page = 1;
                first_total = None;
                continue;
            }
            if total != Some(0) {
                items.extend(parse::<Vec<T>>(operation, &response, key)?);
            }
            if !response["links"]["pages"]["next"].is_string() {
                return Ok(items);
            }
            page += 1;
        }
    }

    /// Returns the lock under which the VPCs of this region are created.
    pub(crate) fn vpc_creation(&self) -> &Mutex<()> {
        &self.0.vpc_creation
    }

    pub(crate) async fn sizes(&self) -> Result<Arc<Vec<Size>>> {
        let api = self.clone();
        self.0
            .sizes
            .get(Duration::MAX, || async move {
                Ok(api.pages("sizes:read", "/v2/sizes", "", "sizes").await?)
            })
            .await
    }

    /// Lists all objects of a kind, in all regions.
    pub(crate) async fn list<T: Resource>(&self, max_age: Duration) -> Result<Arc<Vec<T>>> {
        let api = self.clone();
        let read = || async move {
            Ok(api
                .pages(T::READ, T::PATH, T::QUERY, &format!("{}s", T::KEY))
                .await?)
        };
        T::cache(&self.0.caches).get(max_age, read).await
    }

    pub(crate) async fn filter<T: Resource>(
        &self,
        max_age: Duration,
        is_wanted: impl Fn(&T) -> bool,
    ) -> Result<Vec<T>> {
        Ok(self
            .list::<T>(max_age)
            .await?
            .iter()
            .filter(|object| is_wanted(object))
            .cloned()
            .collect())
    }

    pub(crate) async fn find<T: Resource>(
        &self,
        max_age: Duration,
        is_wanted: impl Fn(&T) -> bool,
    ) -> Result<Option<T>> {
        Ok(self.filter(max_age, is_wanted).await?.into_iter().next())
    }

    /// Lists objects until `check` returns a value. Returns `None` after the timeout.
    pub(crate) async fn watch<T: Resource, R>(
        &self,
        timeout: Duration,
        check: impl Fn(&[T]) -> Option<R>,
    ) -> Result<Option<R>> {
        let started = Instant::now();
        let mut poll = Poll::new(timeout, LONGEST_PAUSE);
        T::cache(&self.0.caches).invalidate();
        loop {
            let result = check(
                &self
                    .list::<T>((started.elapsed() / 4).min(LONGEST_PAUSE))
                    .await?,
            );
            if result.is_some() || !poll.pause().await {
                return Ok(result);
            }
        }
    }

    /// Waits until the list has this object in a state.
    pub(crate) async fn wait<T: Resource>(
        &self,
        object: &T,
        awaited: &'static str,
        is_done: impl Fn(&T) -> bool,
    ) -> Result<T> {
        let path = object.path();
        let done = self.watch(CHANGE_TIMEOUT, |all: &[T]| {
            all.iter()
                .find(|one| one.path() == path && is_done(one))
                .cloned()
        });
        done.await?.ok_or_else(|| timeout(object, awaited))
    }

    /// Like [`Api::wait`], but lists only the Droplets with one name. An upgrade waits for every
    /// node, so reading all pages each time would use up the rate limit of a large cluster.
    pub(crate) async fn wait_for_droplet(
        &self,
        droplet: &Droplet,
        awaited: &'static str,
        is_done: impl Fn(&Droplet) -> bool,
    ) -> Result<()> {
        let query = format!(
            "&name={}",
            utf8_percent_encode(&droplet.name, NON_ALPHANUMERIC)
        );
        let mut poll = Poll::new(CHANGE_TIMEOUT, LONGEST_PAUSE);
        loop {
            let listed: Vec<Droplet> = self
                .pages(Droplet::READ, Droplet::PATH, &query, "droplets")
                .await?;
            Droplet::cache(&self.0.caches).invalidate();
            if listed
                .iter()
                .any(|one| one.id == droplet.id && is_done(one))
            {
                return Ok(());
            }
            if !poll.pause().await {
                return Err(timeout(droplet, awaited));
            }
        }
    }

    /// Starts to create an object. `is_same` recognizes it.
    ///
    /// The API has no idempotency tokens, and most names can repeat. So a request without a
    /// response is repeated only if no such object appears, and one that appears even later is
    /// deleted.
    pub(crate) async fn create<T: Resource>(
        &self,
        name: &str,
        body: &impl Serialize,
        is_same: impl Fn(&T) -> bool,
    ) -> Result<T> {
        let object = describe::<T>(name);
        let body = serde_json::to_vec(body)
            .map_err(|error| Failure::without_response(T::CREATE, &object, error.to_string()))?;
        let body = Bytes::from_owner(Zeroizing::new(body));
        let mut attempts = 1;
        let created: T = loop {
            let response = self
                .send(
                    T::CREATE,
                    Method::POST,
                    T::PATH,
                    body.clone(),
                    Repeat::Unsafe,
                )
                .await;
            let failure = match response.and_then(|response| parse(T::CREATE, &response, T::KEY)) {
                Ok(created) => break created,
                Err(failure) => failure,
            };
            if failure.is_ambiguous()
                && let Some(created) = self
                    .watch(LISTING_DELAY, |all: &[T]| {
                        all.iter().find(|one| is_same(one)).cloned()
                    })
                    .await?
            {
                break created;
            }
            if !failure.is_ambiguous() || attempts == CREATE_ATTEMPTS {
                return Err(Failure { object, ..failure }.into());
            }
            attempts += 1;
        };
        T::cache(&self.0.caches).invalidate();
        if attempts > 1 {
            self.delete_all(|other: &T| is_same(other) && other.path() != created.path())
                .await?;
        }
        Ok(created)
    }

    /// Changes an object. The caller waits until the list shows the change.
    pub(crate) async fn update<T: Resource>(
        &self,
        method: Method,
        object: &T,
        body: &Json,
    ) -> Result<()> {
        let changed = self
            .change(T::UPDATE, method, &object.path(), Some(body))
            .await;
        changed.map(drop).map_err(|failure| {
            Failure {
                object: describe::<T>(object.name()),
                ..failure
            }
            .into()
        })
    }

    /// Deletes the objects that meet a condition, and waits until they are no longer listed.
    pub(crate) async fn delete_all<T: Resource>(
        &self,
        is_wanted: impl Fn(&T) -> bool,
    ) -> Result<()> {
        let objects = self.filter(FRESH, is_wanted).await?;
        let Some(first) = objects.first() else {
            return Ok(());
        };
        for object in &objects {
            self.delete(object).await?;
        }
        let paths: Vec<String> = objects.iter().map(Resource::path).collect();
        let gone = self.watch(CHANGE_TIMEOUT, |all: &[T]| {
            all.iter()
                .all(|one| !paths.contains(&one.path()))
                .then_some(())
        });
        gone.await?.ok_or_else(|| timeout(first, "deleted"))
    }

    /// Starts to delete an object. Retries while it is busy, like a Droplet that is being created.
    pub(crate) async fn delete<T: Resource>(&self, object: &T) -> Called<()> {
        let mut poll = Poll::new(Duration::from_mins(5), LONGEST_PAUSE);
        loop {
            let failure = if_exists(
                self.change(T::DELETE, Method::DELETE, &object.path(), None)
                    .await,
            )
            .err();
            // A deleted image is not a 404 (`resource_custom_image.go` in
            // digitalocean/terraform-provider-digitalocean).
            let Some(failure) =
                failure.filter(|failure| !failure.message.contains("already deleted"))
            else {
                T::cache(&self.0.caches).invalidate();
                return Ok(());
            };
            if failure.status != Some(422) || !poll.pause().await {
                return Err(Failure {
                    object: describe::<T>(object.name()),
                    ..failure
                });
            }
        }
    }
}

fn kind_of(status: u16, message: &str) -> FailureKind {
    match status {
        401 => FailureKind::Credentials("Check that the API token is correct and has not expired."),
        403 if !message.contains(BUSY) => FailureKind::Denied,
        // The API has one code for all requests that it cannot process.
        422 if message.contains(" limit") => FailureKind::Quota,
        422 if message.contains("Size is not available") => FailureKind::Capacity,
        _ => FailureKind::Other,
    }
}

fn describe<T: Resource>(name: &str) -> String {
    format!("{} `{name}`", T::KEY.replace('_', " "))
}

fn timeout<T: Resource>(object: &T, awaited: &'static str) -> Error {
    Error::Timeout {
        object: describe::<T>(object.name()),
        awaited,
        seconds: CHANGE_TIMEOUT.as_secs(),
    }
}

/// Returns the value under a key of a response.
pub(crate) fn parse<T: DeserializeOwned>(
    operation: &'static str,
    response: &Json,
    key: &str,
) -> Called<T> {
    T::deserialize(&response[key]).map_err(|error| {
        Failure::without_response(operation, &format!("`{key}`"), error.to_string())
    })
}

/// The API sends null for some empty lists and strings.
fn remove_nulls(json: &mut Json) {
    match json {
        Json::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        Json::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}
