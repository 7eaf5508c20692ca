//! What the cloud account of an environment contains, as the provider's command `account` reports
//! it.

use clouds::{ProviderType, Quota};
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;

use super::Deployment;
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
    /// Those that one cluster and its region consume.
    pub(crate) quotas: Vec<Quota>,
    #[serde(default)]
    pub(crate) missing_machine_types: Vec<String>,
    /// The environment's regions, clusters and backup stores.
    pub(crate) resources: Vec<Resource>,
}

#[derive(Deserialize)]
pub(crate) struct Zone {
    pub(crate) id: String,
    pub(crate) name_servers: Vec<String>,
}

#[derive(Deserialize)]
pub(crate) struct Resource {
    pub(crate) kind: String,
    pub(crate) name: String,
    pub(crate) id: String,
    /// Whether it is a backup store that `destroy` has kept.
    #[serde(default)]
    pub(crate) is_kept: bool,
}

impl Account {
    /// Returns the ID of the account that the user's credentials belong to.
    pub(crate) async fn id_of_credentials(
        provider: &Provider,
        cluster: &Cluster,
    ) -> Result<String> {
        Ok(Self::read(at_home(provider, cluster)).await?.id)
    }

    /// Returns the DigitalOcean team that the user's token belongs to. It is the same in all
    /// regions.
    pub(crate) async fn team_of_token() -> Result<String> {
        Ok(Self::read(
            Provider::locate()?
                .command("account")
                .arg("digitalocean/nyc1"),
        )
        .await?
        .id)
    }

    /// Fails unless the credentials work and belong to the `expected` account. Names of clusters
    /// and secrets are the same in all.
    pub(crate) async fn check_credentials(
        provider: &Provider,
        cluster: &Cluster,
        expected: Option<&str>,
    ) -> Result<()> {
        let actual = Self::id_of_credentials(provider, cluster).await?;
        let name = &cluster.environment;
        let Some(expected) = expected.filter(|expected| *expected != actual) else {
            return Ok(());
        };
        Err(Error::new(format!(
            "your credentials are for the AWS account {actual}, but {name} is in {expected}"
        ))
        .next(format!(
            "Select other credentials with `AWS_PROFILE`, or correct `account` in \
             `environments/{name}.yaml`."
        )))
    }

    /// Fails unless the credentials belong to the account in the settings of these clusters.
    pub(crate) async fn check_environment(
        provider: &Provider,
        clusters: &[&Cluster],
    ) -> Result<()> {
        for cluster in clusters {
            if let Some(account) = cluster.setting("ACCOUNT_ID") {
                return Self::check_credentials(provider, cluster, Some(account)).await;
            }
        }
        Ok(())
    }

    async fn read(command: Program) -> Result<Self> {
        serde_json::from_str(command.output().await?.expose()).map_err(|error| {
            Error::new(format!(
                "the provider printed an invalid description of the account: {error}"
            ))
        })
    }

    pub(crate) fn has_cluster(&self, cluster: &Cluster) -> bool {
        self.resources
            .iter()
            .any(|resource| resource.kind == "cluster" && resource.name == cluster.name)
    }

    pub(crate) fn adoption(&self) -> Adoption<'_> {
        Adoption {
            account: &self.id,
            zone: self.zone.as_ref().map(|zone| zone.id.as_str()),
        }
    }
}

/// Asks the cloud of a cluster's nodes.
fn in_cloud(provider: &Provider, cluster: &Cluster) -> Program {
    provider.command_for(cluster, "account").arg(format!(
        "{}/{}",
        cluster.provider_type, cluster.provider_region
    ))
}

/// Asks the account with the environment's state, DNS zone and buckets.
fn at_home(provider: &Provider, cluster: &Cluster) -> Program {
    match &cluster.aws_region {
        Some(region) => provider.command("account").arg(format!("aws/{region}")),
        None => in_cloud(provider, cluster),
    }
}

impl Deployment {
    /// Fails unless the credentials work and belong to the environment's accounts. Terraform needs
    /// those of all its regions.
    pub(crate) async fn check_credentials(&self, cluster: &Cluster) -> Result<()> {
        Account::check_credentials(&self.provider, cluster, self.values.text("account")).await?;
        // Google's project is the one that we select.
        let on_digitalocean = self
            .clusters()?
            .into_iter()
            .chain([cluster])
            .find(|it| it.provider_type == ProviderType::DigitalOcean);
        let Some((cluster, expected)) = on_digitalocean.zip(self.values.text("digitalocean_team"))
        else {
            return Ok(());
        };
        let actual = Account::read(in_cloud(&self.provider, cluster)).await?.id;
        if actual == expected {
            return Ok(());
        }
        Err(Error::new(format!(
            "your token is for the DigitalOcean team {actual}, but {} is in {expected}",
            self.name()
        ))
        .next(format!(
            "Set another `DIGITALOCEAN_TOKEN`, or correct `digitalocean_team` in `{}`.",
            self.environment.file()
        )))
    }

    /// Describes where clusters are, such as `in the AWS account 123456789012`.
    pub(crate) fn place(&self, clusters: &[&Cluster]) -> String {
        let Some(account) = self.values.text("account") else {
            return "on Docker".to_owned();
        };
        let mut accounts = vec![format!("in the AWS account {account}")];
        for (cloud, noun, key) in [
            (ProviderType::Gcp, "Google Cloud project", "gcp_project"),
            (
                ProviderType::DigitalOcean,
                "DigitalOcean team",
                "digitalocean_team",
            ),
        ] {
            let id = self.values.text(key).filter(|_| {
                clusters
                    .iter()
                    .any(|cluster| cluster.provider_type == cloud)
            });
            accounts.extend(id.map(|id| format!("the {noun} {id}")));
        }
        accounts.join(" and ")
    }

    /// Returns the options that describe what a cluster and its region consume.
    fn demand(&self, cluster: &Cluster) -> Result<Vec<String>> {
        let environment = &self.environment;
        let volumes = environment.volumes(&self.values)?;
        let nat_zones = environment.nat_gateways();
        let is_internal = nat_zones > 0.0 && !environment.has_public_endpoint(&self.values);
        let mut options = vec![
            format!("--region={}", cluster.region),
            format!("--nat-zones={nat_zones}"),
            format!(
                "--api={}",
                if is_internal {
                    "internal"
                } else {
                    "restricted"
                }
            ),
            format!("--volumes={}", volumes.count),
            format!("--volume-gib={}", volumes.gib.ceil()),
        ];
        for pool in environment.pools(&self.values, cluster.provider_type) {
            for (option, [count, _]) in [("--nodes", pool.on_demand), ("--spot-nodes", pool.spot)] {
                if count > 0.0 {
                    options.push(format!(
                        "{option}={}={count}:{}",
                        pool.machine_type, pool.disk_size
                    ));
                }
            }
        }
        Ok(options)
    }

    /// Reads the account in the AWS region of a cluster, with the quotas and the resources of the
    /// cluster's own cloud.
    pub(crate) async fn account(&self, cluster: &Cluster) -> Result<Account> {
        let environment = ["--environment", self.name()];
        let mut home = at_home(&self.provider, cluster).args(environment);
        if let Some(bucket) = self.environment.state_bucket(&self.values) {
            home = home.args(["--bucket", &bucket]);
        }
        if let Some(domain) = self.values.text("domain") {
            home = home.args(["--zone", domain]);
        }
        let nodes = self.demand(cluster)?;
        if cluster.provider_type == ProviderType::Aws || cluster.is_on_docker() {
            return Account::read(home.args(nodes)).await;
        }
        let mut account = Account::read(home).await?;
        let own = Account::read(
            in_cloud(&self.provider, cluster)
                .args(environment)
                .args(nodes),
        )
        .await?;
        account.resources.extend(own.resources);
        Ok(Account {
            quotas: own.quotas,
            missing_machine_types: own.missing_machine_types,
            ..account
        })
    }
}
