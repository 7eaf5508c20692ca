//! What all services share: the configuration, moto, and the state that moto does not have.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use sandbox_core::instance_host::InstanceHost;
use sandbox_core::ledger::Ledger;
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::moto::{Caller, Moto};
use crate::state::State;
use crate::state::images::{self, Image};
use crate::wire::request::Request;

/// What requests have access to.
pub(crate) struct Cloud {
    pub(crate) config: Config,
    pub(crate) images: Vec<Image>,
    pub(crate) ledger: Ledger,
    pub(crate) moto: Moto,
    pub(crate) host: Arc<dyn InstanceHost>,
    /// Held by every call that changes something, so that its checks stay valid until the change.
    pub(crate) writing: tokio::sync::Mutex<()>,
    pub(crate) stop: CancellationToken,
    state: Mutex<State>,
}

impl Cloud {
    pub(crate) fn new(
        config: Config,
        ledger: Ledger,
        moto: Moto,
        host: Arc<dyn InstanceHost>,
    ) -> Self {
        Self {
            images: images::all_images(&config.talos_versions, &config.regions),
            ledger,
            moto,
            host,
            writing: tokio::sync::Mutex::new(()),
            stop: CancellationToken::new(),
            state: Mutex::new(State::new(&config)),
            config,
        }
    }

    /// Locks the state that moto does not have. Must not be held across an await.
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a step after a delay, unless the cloud stops before.
    pub(crate) fn later<F>(
        self: &Arc<Self>,
        delay: Duration,
        step: impl FnOnce(Arc<Self>) -> F + Send + 'static,
    ) where
        F: Future<Output = ()> + Send + 'static,
    {
        let cloud = Arc::clone(self);
        tokio::spawn(async move {
            let stopped = cloud.stop.clone();
            let run = async {
                tokio::time::sleep(delay).await;
                step(cloud).await;
            };
            tokio::select! {
                () = stopped.cancelled() => {}
                () = run => {}
            }
        });
    }
}

/// Returns the account and region of a request.
pub(crate) fn caller<'a>(request: &'a Request, account: &'a str) -> Caller<'a> {
    Caller {
        account,
        region: &request.region,
    }
}
