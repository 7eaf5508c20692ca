//! Clients of all nodes of a cluster.

use std::{
    collections::BTreeMap,
    future::Future,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use futures_util::{StreamExt, stream};
use rustls::ClientConfig;

use super::{Client, Error, Identity, IdentityError};

const PARALLEL_CALLS: usize = 64;

/// The Talos API of a cluster's nodes. Keeps one client and one connection for each node. Clones
/// share them.
#[derive(Clone)]
pub struct Clients {
    tls: Arc<ClientConfig>,
    nodes: Arc<Mutex<BTreeMap<String, Client>>>,
}

impl Clients {
    /// Creates clients that authenticate with `identity`: an `os:admin` certificate of the cluster.
    pub fn new(identity: &Identity) -> Result<Self, IdentityError> {
        Ok(Self {
            tls: identity.tls()?,
            nodes: Arc::default(),
        })
    }

    /// Returns the client of one node. [`Client::new`] describes the address.
    pub fn node(&self, address: &str) -> Client {
        let mut nodes = self.nodes.lock().unwrap_or_else(PoisonError::into_inner);
        nodes
            .entry(address.to_owned())
            .or_insert_with(|| Client::with_tls(address, Arc::clone(&self.tls)))
            .clone()
    }

    /// Runs `call` for each node in parallel, with a timeout for each request. Returns the results
    /// by address.
    pub async fn each<T, F>(
        &self,
        addresses: impl IntoIterator<Item = impl AsRef<str>>,
        timeout: Duration,
        call: impl Fn(Client) -> F,
    ) -> BTreeMap<String, Result<T, Error>>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let calls: Vec<_> = addresses
            .into_iter()
            .map(|address| {
                let client = self.node(address.as_ref()).with_timeout(timeout);
                let result = call(client.clone());
                async move { (client.address().to_owned(), result.await) }
            })
            .collect();
        stream::iter(calls)
            .buffer_unordered(PARALLEL_CALLS)
            .collect()
            .await
    }
}
