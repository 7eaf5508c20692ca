//! The connection to a Docker engine that every module works with.

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;

use bollard::errors::Error as Bollard;
use clouds::docker::DockerSettings;
use clouds::{CloudRegion, ProviderType, Result};
use tokio::sync::{Mutex, OnceCell};

use super::REGION;
use super::caches::Caches;
use super::endpoint::Published;
use super::engine::Engine;
use super::failure::Failure;

/// A Docker engine. Clones share everything.
#[derive(Clone)]
pub(crate) struct Docker {
    inner: Arc<Inner>,
}

struct Inner {
    cloud_region: CloudRegion,
    settings: DockerSettings,
    engine: Engine,
    caches: Caches,
    pulls: Mutex<HashMap<String, Arc<OnceCell<()>>>>,
    binding_lock: Mutex<()>,
    /// Allows one container to stop at a time. Docker 20.10 sometimes deadlocks if two containers
    /// of a network stop at once: its libnetwork locks network and controller in either order.
    stop_lock: Mutex<()>,
}

impl Docker {
    pub(crate) async fn connect(settings: DockerSettings) -> Result<Self> {
        let engine = Engine::connect(&settings).await?;
        let cloud_region = CloudRegion {
            provider_type: ProviderType::Docker,
            provider_region: REGION.to_owned(),
        };
        let inner = Inner {
            cloud_region,
            settings,
            engine,
            caches: Caches::default(),
            pulls: Mutex::default(),
            binding_lock: Mutex::default(),
            stop_lock: Mutex::default(),
        };
        Ok(Self {
            inner: Arc::new(inner),
        })
    }

    pub(crate) fn cloud_region(&self) -> &CloudRegion {
        &self.inner.cloud_region
    }

    /// Held while a container stops.
    pub(crate) fn stop_lock(&self) -> &Mutex<()> {
        &self.inner.stop_lock
    }

    pub(crate) fn settings(&self) -> &DockerSettings {
        &self.inner.settings
    }

    pub(crate) fn engine(&self) -> &Engine {
        &self.inner.engine
    }

    pub(crate) fn caches(&self) -> &Caches {
        &self.inner.caches
    }

    /// Held from the choice of addresses and ports until reads show them.
    pub(crate) fn binding_lock(&self) -> &Mutex<()> {
        &self.inner.binding_lock
    }

    /// Returns where ports are published.
    pub(crate) fn published_address(&self) -> Published {
        self.engine().published_address()
    }

    /// Returns the state of the pull that all users of an image share.
    pub(crate) async fn shared_pull(&self, image: &str) -> Arc<OnceCell<()>> {
        Arc::clone(
            self.inner
                .pulls
                .lock()
                .await
                .entry(image.to_owned())
                .or_default(),
        )
    }

    /// Sends a call that changes something, and invalidates cached lists even if it fails.
    pub(crate) async fn write<T, F, Fut>(
        &self,
        operation: &'static str,
        object: &str,
        send: F,
    ) -> std::result::Result<T, Failure>
    where
        F: Fn(bollard::Docker) -> Fut + Send,
        Fut: Future<Output = std::result::Result<T, Bollard>> + Send,
    {
        let result = self.engine().call(operation, object, send).await;
        self.caches().invalidate();
        result
    }
}
