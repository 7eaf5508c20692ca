//! What the cloud account of an environment contains, as the provider's command `account` reports it.

use serde::Deserialize;

use super::Deployment;
use crate::error::{Error, Result};
use crate::fleet::Cluster;
use crate::process::Program;
use crate::provider::Provider;
use crate::terraform::Adoption;

/// An account, seen from one cloud region.
#[derive(Deserialize)]
pub(crate) struct Account {
    pub(crate) id: String,
    /// Whether the state bucket exists.
    pub(crate) has_bucket: bool,
    pub(crate) zone: Option<Zone>,
    pub(crate) quotas: Vec<Quota>,
    /// The environment's regions, clusters and backup stores.
    pub(crate) resources: Vec<Resource>,
}

#[derive(Deserialize)]
pub(crate) struct Zone {
    pub(crate) id: String,
    pub(crate) name_servers: Vec<String>,
}

/// A quota of virtual CPUs.
#[derive(Deserialize)]
pub(crate) struct Quota {
    pub(crate) name: String,
    pub(crate) limit: u32,
    pub(crate) used: u32,
    /// What the nodes of one cluster need.
    pub(crate) needed: u32,
}

#[derive(Deserialize)]
pub(crate) struct Resource {
    pub(crate) kind: String,
    pub(crate) name: String,
    pub(crate) id: String,
}

impl Account {
    /// Returns the ID of the account that the user's credentials belong to.
    pub(crate) async fn id_of_credentials(provider: &Provider, cluster: &Cluster) -> Result<String> {
        Ok(Self::read(command(provider, cluster)).await?.id)
    }

    /// Fails unless the credentials work and belong to the `expected` account. Names of clusters and secrets are the same in all.
    pub(crate) async fn check_credentials(provider: &Provider, cluster: &Cluster, expected: Option<&str>) -> Result<()> {
        let (actual, name) = (Self::id_of_credentials(provider, cluster).await?, &cluster.environment);
        let Some(expected) = expected.filter(|expected| *expected != actual) else { return Ok(()) };
        Err(Error::new(format!("your credentials are for the AWS account {actual}, but {name} is in {expected}"))
            .next(format!("Select other credentials with `AWS_PROFILE`, or correct `account` in `environments/{name}.yaml`.")))
    }

    async fn read(command: Program) -> Result<Self> {
        serde_json::from_str(command.output().await?.expose())
            .map_err(|error| Error::new(format!("the provider printed an invalid description of the account: {error}")))
    }

    pub(crate) fn has_cluster(&self, cluster: &Cluster) -> bool {
        self.resources.iter().any(|resource| resource.kind == "cluster" && resource.name == cluster.name)
    }

    pub(crate) fn adoption(&self) -> Adoption<'_> {
        Adoption { account: &self.id, zone: self.zone.as_ref().map(|zone| zone.id.as_str()) }
    }
}

fn command(provider: &Provider, cluster: &Cluster) -> Program {
    let cloud = if cluster.is_on_docker() { "docker" } else { "aws" };
    provider.command("account").arg(format!("{cloud}/{}", cluster.provider_region))
}

impl Deployment {
    /// Fails unless the credentials work and belong to the environment's account.
    pub(crate) async fn check_credentials(&self, cluster: &Cluster) -> Result<()> {
        Account::check_credentials(&self.provider, cluster, self.values.text("account")).await
    }

    /// Reads the account in the cloud region of a cluster.
    pub(crate) async fn account(&self, cluster: &Cluster) -> Result<Account> {
        let mut command = command(&self.provider, cluster).args(["--environment", self.name()]);
        if let Some(bucket) = self.environment.state_bucket(&self.values) {
            command = command.args(["--bucket", &bucket]);
        }
        if let Some(domain) = self.values.text("domain") {
            command = command.args(["--zone", domain]);
        }
        for pool in self.environment.pools(&self.values) {
            for (option, [count, _]) in [("--nodes", pool.on_demand), ("--spot-nodes", pool.spot)] {
                if count > 0.0 {
                    command = command.args([option, &format!("{}={count}", pool.machine_type)]);
                }
            }
        }
        Account::read(command).await
    }
}
