//! Brings a new version of a secret into a cluster. `consumers` finds what reads it, `delivery`
//! waits for external-secrets and cert-manager, and `restart` replaces the pods. `authority` has
//! the versions through which the database's CA goes, and `app_secret` the steps for an app.

pub(crate) mod app_secret;
pub(crate) mod authority;
mod consumers;
mod delivery;
mod restart;

use std::time::Duration;

use futures_util::future::join_all;
use inferadb_terminal::error::{ErrorKind, Result};

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Kubernetes;
use crate::output::duration::before;
pub(crate) use consumers::{Consumers, Inventory};

const READ_TIMEOUT: Duration = Duration::from_secs(45);

/// A cluster that exists, and what reads secrets in it.
pub(crate) struct Site<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) inventory: Inventory,
    pub(crate) api: Kubernetes,
}

impl<'a> Site<'a> {
    /// Reads clusters concurrently. One that does not exist, such as a standby between drills, is
    /// left out.
    pub(crate) async fn read_all(clusters: &[&'a Cluster]) -> Vec<Result<Self>> {
        let read = async |cluster: &&'a Cluster| {
            let site = before(tokio::time::Instant::now() + READ_TIMEOUT, async {
                let api = Kubernetes::connect(cluster).await?;
                Ok(Self {
                    cluster,
                    inventory: Inventory::read(&api).await?,
                    api,
                })
            });
            match site.await {
                Err(error) if error.kind() == ErrorKind::MissingCluster => None,
                site => Some(
                    site.map_err(|error| error.context(format!("cannot read `{}`", cluster.name))),
                ),
            }
        };
        join_all(clusters.iter().map(read))
            .await
            .into_iter()
            .flatten()
            .collect()
    }
}
