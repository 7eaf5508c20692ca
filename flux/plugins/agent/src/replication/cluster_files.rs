//! Fetches the cluster files of both regions. A file that cannot be fetched keeps its content.
//!
//! The coordinators' names in the remote file only resolve in the active region, so their
//! addresses go into `/etc/hosts`. The file itself must stay unchanged: a restarted coordinator
//! takes the list of its peers from the first client that asks.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result, anyhow, ensure};
use dns_query::{Role, ask, normalize};
use futures_util::future::join_all;
use reqwest::Client;
use simple_dns::TYPE;

use super::folder::{Folder, HOSTS, LOCAL, REMOTE};
use crate::context::Context;
use crate::http::{cluster_client, fetch};

/// The headless Service `fdb-status`, which each region has.
const SERVICE: &str = "fdb-status.inferadb.svc.cluster.local";

pub(crate) struct Discovery {
    pub(crate) http: Client,
    /// The name and the port of the Service.
    pub(crate) service: (&'static str, u16),
    /// The DNS server of the active region.
    pub(crate) dns: SocketAddr,
}

impl Discovery {
    pub(crate) fn new(context: &Context) -> Result<Self> {
        let dns: IpAddr = context
            .require("ACTIVE_REGION_DNS")?
            .parse()
            .context("ACTIVE_REGION_DNS is no IP address")?;
        Ok(Self {
            http: cluster_client()?,
            service: (SERVICE, 8080),
            dns: (dns, 53).into(),
        })
    }

    pub(crate) async fn refresh(&self, folder: &Folder) -> Result<()> {
        let local = async {
            folder
                .publish(LOCAL, &self.fetch(self.service.0).await?)
                .await
        };
        let local = local.await.context("cannot fetch the own cluster file");
        let remote = self.refresh_remote(folder).await;
        remote.context("cannot find the active region's database")?;
        local
    }

    async fn refresh_remote(&self, folder: &Folder) -> Result<()> {
        let mut content = Err(anyhow!("{} has no address", self.service.0));
        for address in self.resolve(self.service.0).await? {
            if content.is_err() {
                content = self.fetch(&address.to_string()).await;
            }
        }
        let content = content?;
        let local = folder.read(LOCAL).await?.unwrap_or_default();
        let local = coordinators(&local).unwrap_or_default();
        let all = coordinators(&content).unwrap_or_default();
        // Both operators number their pods at random. A name that both have keeps its local address.
        let names = all.iter().filter(|name| !local.contains(name));
        let lines = join_all(names.map(async |name| {
            let address = *self.resolve(name).await.ok()?.first()?;
            Some(format!("{address} {name}\n"))
        }));
        let lines: Vec<String> = lines.await.into_iter().flatten().collect();
        // A coordinator without a pod has no address.
        ensure!(
            lines.len() * 2 > all.len(),
            "only {} of its {} coordinators have an address",
            lines.len(),
            all.len()
        );
        let hosts = format!("127.0.0.1 localhost\n{}", lines.concat());
        if folder.read(HOSTS).await?.as_deref() != Some(hosts.trim()) {
            // In place, because the containers mount this file.
            tokio::fs::write(folder.path(HOSTS), hosts).await?;
        }
        folder.publish(REMOTE, &content).await
    }

    async fn fetch(&self, host: &str) -> Result<String> {
        let url = format!("http://{host}:{}/cluster-file", self.service.1);
        let text = fetch(self.http.get(&url)).await?;
        let line = text.lines().find(|line| coordinators(line).is_some());
        let line = line.with_context(|| format!("{url} has no connection string"))?;
        Ok(line.to_owned())
    }

    /// Returns the addresses of a name in the active region.
    async fn resolve(&self, name: &str) -> Result<Vec<Ipv4Addr>> {
        let answer = ask(self.dns, Role::Resolver, name, TYPE::A).await;
        let answer = answer.map_err(|problem| anyhow!("the DNS server {problem}"))?;
        let name = normalize(name);
        let addresses = answer.values(&name, TYPE::A).map(str::parse);
        Ok(addresses.collect::<Result<_, _>>()?)
    }
}

/// Returns the hosts in `DESCRIPTION:ID@HOST:PORT,…`, or `None` if that is not its form.
fn coordinators(connection: &str) -> Option<Vec<&str>> {
    let consists_of = |text: &str, others: &str| {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || others.contains(it);
        !text.is_empty() && text.chars().all(is_allowed)
    };
    let (cluster, addresses) = connection.split_once('@')?;
    (consists_of(cluster, "_:") && consists_of(addresses, "-.:,")).then_some(())?;
    let hosts = addresses.split(',').map(|it| Some(it.split_once(':')?.0));
    hosts.collect()
}
