//! Sends requests to Compute Engine, and waits for their operations.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::poll::Poll;
use clouds::shared_read::SharedRead;
use clouds::{Error, Result};
use futures_util::future::BoxFuture;
use google_cloud_auth::credentials::Credentials;
use google_cloud_compute_v1::client;
use google_cloud_compute_v1::model::{Operation, operation};
use google_cloud_gax::client_builder;
use google_cloud_gax::retry_policy::NeverRetry;
use tokio::sync::{Mutex, OnceCell, Semaphore};

use crate::failure::{Failure, causes, retry};

const MAX_CONCURRENT_REQUESTS: usize = 16;

/// Where an object is. The region is that of the client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Location {
    Global,
    Region,
    Zone(String),
}

type Attempt<T> = BoxFuture<'static, google_cloud_gax::Result<T>>;
type Cache<K, V> = Arc<Mutex<HashMap<K, V>>>;

/// A value of the type that its key in a cache names.
pub(super) struct Untyped(pub(super) Box<dyn Any + Send + Sync>);

#[derive(Clone)]
pub(crate) struct Compute {
    pub(crate) project: String,
    pub(crate) region: String,
    endpoint: String,
    credentials: Credentials,
    requests: Arc<Semaphore>,
    /// The clients. Each reads the system's certificates, so it is built when it is first used.
    services: Cache<TypeId, Untyped>,
    /// The cached lists. Every change clears them.
    pub(super) lists: Cache<(TypeId, Location), Arc<SharedRead<Untyped>>>,
    pub(super) zones: Arc<OnceCell<Vec<String>>>,
}

/// A client of Google's crate, which has one for each kind of object.
pub(crate) trait Service: Clone + Send + Sync + 'static {
    fn build(compute: &Compute) -> BoxFuture<'static, client_builder::Result<Self>>;
}

macro_rules! services {
    ($($service:ident)*) => {$(
        impl Service for client::$service {
            fn build(compute: &Compute) -> BoxFuture<'static, client_builder::Result<Self>> {
                let builder = Self::builder().with_endpoint(&compute.endpoint).with_credentials(compute.credentials.clone());
                Box::pin(builder.with_retry_policy(NeverRetry).with_attempt_timeout(Duration::from_mins(1)).build())
            }
        }
    )*};
}

services! {
    Addresses BackendServices Disks Firewalls ForwardingRules GlobalAddresses GlobalForwardingRules HealthChecks Images
    InstanceGroupManagers InstanceGroups InstanceTemplates Instances MachineTypes Networks RegionBackendServices
    RegionDisks RegionHealthChecks RegionTargetTcpProxies Regions Routers SecurityPolicies Subnetworks TargetTcpProxies
}

/// Sends a request and returns the response:
/// `read!(compute, PERMISSION, name, Regions.get().set_region(name))`.
macro_rules! read {
    ($compute:expr, $operation:expr, $name:expr, $service:ident.$method:ident() $($setters:tt)*) => {{
        let service: google_cloud_compute_v1::client::$service = $compute.service().await?;
        let request = Box::new(service.$method().set_project(&$compute.project) $($setters)*);
        $compute.send($operation, $name, &|| Box::pin(request.clone().send())).await
    }};
}

/// Like [`read`], but returns the lists in a field of all pages.
macro_rules! pages {
    ($compute:expr, $operation:expr, $name:expr, $field:ident of $($request:tt)*) => {{
        let mut all = Vec::new();
        let mut token = None::<String>;
        let mut pages = 0..$crate::failure::MAX_PAGES;
        loop {
            if pages.next().is_none() {
                break Err($crate::failure::endless_list($operation, $name));
            }
            match $crate::compute::read!($compute, $operation, $name, $($request)*.set_or_clear_page_token(token)) {
                Ok(page) => {
                    all.extend(page.$field);
                    token = page.next_page_token.filter(|token| !token.is_empty());
                }
                Err(error) => break Err(error),
            }
            if token.is_none() {
                break Ok(all);
            }
        }
    }};
}

/// Like [`read`], but waits for the operation. A request ID makes the request safe to repeat. Use
/// `without_id` for the few methods that take none.
macro_rules! change {
    ($compute:expr, $operation:expr, $name:expr, without_id $service:ident $($request:tt)*) => {{
        let service: google_cloud_compute_v1::client::$service = $compute.service().await?;
        let request = Box::new(service $($request)*.set_project(&$compute.project));
        $compute.change($operation, $name, &|_| Box::pin(request.clone().send())).await
    }};
    ($compute:expr, $operation:expr, $name:expr, $service:ident $($request:tt)*) => {{
        let service: google_cloud_compute_v1::client::$service = $compute.service().await?;
        let request = Box::new(service $($request)*.set_project(&$compute.project));
        $compute.change($operation, $name, &|id| Box::pin(request.clone().set_request_id(id).send())).await
    }};
}

pub(crate) use {change, pages, read};

impl Compute {
    pub(crate) fn new(
        project: &str,
        region: &str,
        endpoint: String,
        credentials: Credentials,
    ) -> Self {
        Self {
            project: project.to_owned(),
            region: region.to_owned(),
            endpoint,
            credentials,
            requests: Arc::new(Semaphore::new(MAX_CONCURRENT_REQUESTS)),
            services: Arc::default(),
            lists: Arc::default(),
            zones: Arc::default(),
        }
    }

    pub(crate) async fn service<S: Service>(&self) -> Result<S> {
        let mut services = self.services.lock().await;
        if let Some(service) = services
            .get(&TypeId::of::<S>())
            .and_then(|service| service.0.downcast_ref::<S>())
        {
            return Ok(service.clone());
        }
        let unreachable = |error| Error::Unreachable {
            endpoint: self.endpoint.clone(),
            message: causes(&error),
        };
        let service = S::build(self).await.map_err(unreachable)?;
        services.insert(TypeId::of::<S>(), Untyped(Box::new(service.clone())));
        Ok(service)
    }

    pub(crate) async fn send<T>(
        &self,
        call: &'static str,
        name: &str,
        attempt: &(dyn Fn() -> Attempt<T> + Sync),
    ) -> Result<T> {
        retry(call, name, || async {
            let _permit = self.requests.acquire().await;
            Ok(attempt().await?)
        })
        .await
    }

    pub(crate) fn change<'a>(
        &'a self,
        call: &'static str,
        name: &'a str,
        attempt: &'a (dyn Fn(&str) -> Attempt<Operation> + Sync),
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            let operation = || async {
                // With the same ID, Google would return the failed operation again.
                let id = uuid::Builder::from_random_bytes(rand::random())
                    .into_uuid()
                    .to_string();
                let ended = async {
                    self.wait(self.send(call, name, &|| attempt(&id)).await?, name)
                        .await
                }
                .await;
                self.lists.lock().await.clear();
                match ended {
                    Ok(Some(failure)) => Err(failure),
                    // Return a failed request inside `Ok`, so that it is not retried here: `send`
                    // has already retried it.
                    ended => Ok(ended.map(drop)),
                }
            };
            retry(call, name, operation).await?
        })
    }

    /// Waits for an operation, and returns why it has failed. The status `DONE` does not mean
    /// success.
    async fn wait(&self, mut operation: Operation, name: &str) -> Result<Option<Failure>> {
        let id = &operation.name.clone().unwrap_or_default();
        // `hashicorp/google` waits this long for a security policy.
        let mut poll = Poll::new(Duration::from_hours(1), Duration::from_secs(5));
        while operation.status != Some(operation::Status::Done) {
            poll.pause_or_timeout(&format!("operation `{id}` on `{name}`"), "done")
                .await?;
            operation = if let Some(zone) = operation
                .zone
                .as_ref()
                .and_then(|url| url.rsplit('/').next())
            {
                read!(
                    self,
                    "compute.zoneOperations.get",
                    id,
                    Instances.get_operation().set_zone(zone).set_operation(id)
                )
            } else if operation.region.is_some() {
                let call = "compute.regionOperations.get";
                read!(
                    self,
                    call,
                    id,
                    Subnetworks
                        .get_operation()
                        .set_region(&self.region)
                        .set_operation(id)
                )
            } else {
                read!(
                    self,
                    "compute.globalOperations.get",
                    id,
                    Networks.get_operation().set_operation(id)
                )
            }?;
        }
        Ok(operation.error.map(|error| Failure::Refused {
            status: operation
                .http_error_status_code
                .and_then(|status| status.try_into().ok())
                .unwrap_or(400),
            reasons: error
                .errors
                .iter()
                .filter_map(|error| error.code.clone())
                .collect(),
            message: error
                .errors
                .into_iter()
                .filter_map(|error| error.message)
                .collect::<Vec<_>>()
                .join(" "),
        }))
    }
}
