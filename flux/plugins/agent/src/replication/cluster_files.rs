//! Fetches the cluster files of both regions. A file that cannot be fetched keeps its content.
//!
//! The coordinators' names in the remote file only resolve in the active region, so their
//! addresses go into `/etc/hosts`. The file itself must stay unchanged: a restarted coordinator
//! takes the list of its peers from the first client that asks.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use futures_util::future::join_all;
use reqwest::Client;
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, TYPE};
use tokio::net::UdpSocket;

use super::folder::{Folder, HOSTS, LOCAL, REMOTE};
use crate::context::Context;
use crate::http::{cluster_client, fetch};

/// The headless Service `fdb-status`, which each region has.
const SERVICE: &str = "fdb-status.inferadb.svc.cluster.local";
const DNS_TIMEOUT: Duration = Duration::from_secs(2);
const DNS_ATTEMPTS: usize = 2;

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
        let mut query = Packet::new_query(rand::random());
        query.set_flags(PacketFlag::RECURSION_DESIRED);
        let question = Question::new(Name::new(name)?, TYPE::A.into(), CLASS::IN.into(), false);
        query.questions.push(question);
        let request = query.build_bytes_vec()?;
        let exchange = async || {
            let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).await.ok()?;
            socket.connect(self.dns).await.ok()?;
            socket.send(&request).await.ok()?;
            let mut buffer = vec![0; 4096];
            let length = socket.recv(&mut buffer).await.ok()?;
            let answer = Packet::parse(buffer.get(..length)?).ok()?;
            let addresses = answer.answers.iter().filter_map(|it| match &it.rdata {
                RData::A(record) => Some(Ipv4Addr::from(record.address)),
                _ => None,
            });
            (answer.id() == query.id()).then(|| addresses.collect())
        };
        for _ in 0..DNS_ATTEMPTS {
            if let Ok(Some(addresses)) = tokio::time::timeout(DNS_TIMEOUT, exchange()).await {
                return Ok(addresses);
            }
        }
        Err(anyhow!("the DNS server {} does not answer", self.dns))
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
