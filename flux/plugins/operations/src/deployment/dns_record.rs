//! The public records of an environment whose home has no health checks. They point to the ingress
//! of the active region, and only `failover` moves them
//! (docs/architecture-decisions/environments.md). The records of an app that the active region
//! lacks point to the app's own region.

use std::net::Ipv4Addr;
use std::time::Duration;

use inferadb_environment::Home;
use inferadb_environment::cluster_file::ClusterFile;
use inferadb_environment::settings::record_name;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;
use tokio::time::Instant;

use crate::clients::inventory::Cluster;
use crate::clients::provider::{HomeRegion, Provider};
use crate::output::duration::before;
use crate::output::progress::Step;

/// During an outage, a person is faster than the provider's retries.
const REWRITE_TIMEOUT: Duration = Duration::from_secs(45);

/// A record, and a cluster to which it can point.
#[derive(Clone)]
pub(crate) struct DnsRecord<'a> {
    pub(crate) cluster: &'a Cluster,
    home: Home,
    zone: &'a str,
    name: String,
}

/// Where the record points.
#[derive(PartialEq, Eq)]
pub(crate) enum Target {
    Missing,
    Cluster,
    Other(String),
}

/// The result of a rewrite.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Rewrite {
    name: String,
    /// `None` if the cloud has not told it.
    address: Option<Ipv4Addr>,
    /// Why the record is as it was.
    error: Option<String>,
    #[serde(skip)]
    cluster: String,
}

impl<'a> DnsRecord<'a> {
    /// Returns the record with a name in the zone, or `None` if health checks move the records, or
    /// if there is no domain.
    pub(crate) fn named(cluster: &'a Cluster, name: &str) -> Option<Self> {
        Self::in_zone(cluster, cluster.domain.as_deref()?, name)
    }

    /// The same, for a zone that the cluster need not have deployed yet.
    pub(crate) fn in_zone(cluster: &'a Cluster, zone: &'a str, name: &str) -> Option<Self> {
        Some(Self {
            cluster,
            home: cluster.home.filter(|home| home.rewrites_dns())?,
            zone,
            name: name.to_owned(),
        })
    }

    /// Returns the record of InferaDB's name as the cluster has deployed it.
    pub(crate) fn of_inferadb(cluster: &'a Cluster) -> Option<Self> {
        Self::named(cluster, &cluster.inferadb.as_ref()?.dns_record)
    }

    /// Returns the records of the apps that the cluster has deployed.
    pub(crate) fn of_apps(cluster: &'a Cluster) -> Vec<Self> {
        let hosts = cluster.apps.values().flat_map(|app| &app.hosts);
        let names = hosts.filter_map(|host| record_name(host, cluster.domain.as_deref()?));
        names.filter_map(|it| Self::named(cluster, it)).collect()
    }

    /// Returns the records of all names that the cluster has deployed.
    pub(crate) fn all(cluster: &'a Cluster) -> Vec<Self> {
        let apps = Self::of_apps(cluster);
        Self::of_inferadb(cluster).into_iter().chain(apps).collect()
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(crate) fn fqdn(&self) -> String {
        match self.name.as_str() {
            "@" => self.zone.to_owned(),
            name => format!("{name}.{}", self.zone),
        }
    }

    /// Returns the address of the cluster's ingress, if its region exists.
    pub(crate) async fn address(&self, provider: &Provider) -> Result<Option<Ipv4Addr>> {
        let ClusterFile {
            environment,
            region,
            ..
        } = &self.cluster.file;
        self.cloud(provider).ingress(environment, region).await
    }

    pub(crate) async fn target(&self, provider: &Provider) -> Result<Target> {
        let values = self.cloud(provider).record(self.zone, &self.name).await?;
        let address = self.address(provider).await?;
        Ok(match values.as_slice() {
            [] => Target::Missing,
            [value] if address.is_some_and(|it| it.to_string() == *value) => Target::Cluster,
            _ => Target::Other(values.join(" and ")),
        })
    }

    /// Creates the record if it is missing. An existing one stays, because this checkout can be
    /// older than a failover.
    pub(crate) async fn create(&self, provider: &Provider) -> Result<()> {
        let values = self.cloud(provider).record(self.zone, &self.name).await?;
        if values.is_empty()
            && let Some(address) = self.address(provider).await?
        {
            self.set(provider, Some(address)).await?;
            Step::done(&format!("{} points to {address}", self.fqdn()));
        }
        Ok(())
    }

    pub(crate) async fn delete(&self, provider: &Provider) -> Result<()> {
        self.set(provider, None).await
    }

    /// Points the record to the cluster. It never fails, because the failover must continue.
    pub(crate) async fn rewrite(&self) -> Rewrite {
        let step = Step::start(format!("Pointing {} to {}", self.fqdn(), self.cluster.name));
        let mut address = None;
        let rewrite = async {
            let provider = Provider::locate()?;
            address = self.address(&provider).await?;
            let address =
                address.ok_or_else(|| Error::new("the region has no ingress load balancer"))?;
            self.set(&provider, Some(address)).await.map(|()| address)
        };
        let result = before(Instant::now() + REWRITE_TIMEOUT, rewrite).await;
        if let Ok(address) = result {
            step.finish(format!("{} points to {address}", self.fqdn()));
        }
        Rewrite {
            name: self.fqdn(),
            address,
            error: result.err().map(|error| error.problem().to_owned()),
            cluster: self.cluster.name.clone(),
        }
    }

    async fn set(&self, provider: &Provider, address: Option<Ipv4Addr>) -> Result<()> {
        self.cloud(provider)
            .set_record(self.zone, &self.name, address)
            .await
    }

    fn cloud<'p>(&self, provider: &'p Provider) -> HomeRegion<'p> {
        HomeRegion::new(provider, self.home, &self.cluster.provider_region)
    }
}

impl Rewrite {
    /// Returns what a person must do, if the record has not changed.
    pub(crate) fn instruction(&self) -> Option<String> {
        let error = self.error.as_ref()?;
        let address = self.address.map_or_else(
            || {
                format!(
                    "the address of the ingress load balancer of {}",
                    self.cluster
                )
            },
            |address| address.to_string(),
        );
        Some(format!(
            "cannot change the DNS record: {error}\nSet the A record {} to {address} yourself. \
             Until then, clients do not reach {}.",
            self.name, self.cluster
        ))
    }
}
