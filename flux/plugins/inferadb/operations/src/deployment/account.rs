//! What the cloud account of an environment contains, as the provider's command `account` reports
//! it.

use clouds::{ProviderType, Quota};
use inferadb_environment::Home;
use inferadb_environment::terraform::{Backend, account_backend, region_backend};
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;

use super::Deployment;
use crate::inventory::Cluster;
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
    /// The quotas that one cluster and its region consume.
    pub(crate) quotas: Vec<Quota>,
    #[serde(default)]
    pub(crate) missing_machine_types: Vec<String>,
    /// Who can see the user data of nodes. Only with `--viewers`.
    viewers: Option<Vec<String>>,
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
    /// The InferaDB region. Several can share a cloud region.
    region: Option<String>,
}

impl Resource {
    pub(crate) fn belongs_to(&self, cluster: &Cluster) -> bool {
        self.region.as_ref() == Some(&cluster.region)
    }
}

impl Account {
    /// Returns the ID of the account that the user's credentials belong to.
    pub(crate) async fn id_in(aws_region: &str) -> Result<String> {
        let command = Provider::locate()?.command("account");
        Ok(Self::read(command.arg(format!("aws/{aws_region}")))
            .await?
            .id)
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

    /// Fails unless the credentials work and belong to the `expected` account. Clusters and secrets
    /// have the same names in every account, so a command would not notice the wrong one.
    pub(crate) async fn check_credentials(
        provider: &Provider,
        cluster: &Cluster,
        expected: Option<&str>,
    ) -> Result<()> {
        let actual = Self::read(at_home(provider, cluster)).await?.id;
        match cluster.home.zip(expected) {
            Some((home, expected)) => check_id(home, &actual, expected, &cluster.environment),
            None => Ok(()),
        }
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

fn check_id(cloud: Home, actual: &str, expected: &str, name: &str) -> Result<()> {
    if actual == expected {
        return Ok(());
    }
    let (subject, selection, key) = match cloud {
        Home::Aws => (
            "credentials are",
            "Select other credentials with `AWS_PROFILE`",
            "account",
        ),
        Home::DigitalOcean => (
            "token is",
            "Set another `DIGITALOCEAN_TOKEN`",
            "digitalocean_team",
        ),
        Home::Gcp => ("credentials are", "Run `flux inferadb init`", "gcp_project"),
    };
    let noun = cloud.account_noun();
    Err(Error::new(format!(
        "your {subject} for the {noun} {actual}, but {name} is in {expected}"
    ))
    .next(format!(
        "{selection}, or correct `{key}` in `environments/{name}.yaml`."
    )))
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
    match cluster.home_location() {
        Some(location) => provider.command_for(cluster, "account").arg(location),
        None => in_cloud(provider, cluster),
    }
}

/// Whether a cluster's nodes are on the cloud of its home, or it has none.
fn is_at_home(cluster: &Cluster) -> bool {
    cluster
        .home
        .is_none_or(|home| home.cloud() == cluster.provider_type)
}

impl Deployment {
    /// Fails unless the credentials work and belong to the accounts of these clusters.
    pub(crate) async fn check_credentials(&self, clusters: &[&Cluster]) -> Result<()> {
        if let Some(cluster) = clusters.first() {
            Account::check_credentials(&self.provider, cluster, self.account_id()).await?;
        }
        // Google Cloud needs no check, because the plugin selects the project itself.
        let on_digitalocean = clusters
            .iter()
            .find(|it| it.provider_type == ProviderType::DigitalOcean && !is_at_home(it));
        let Some((cluster, expected)) =
            on_digitalocean.zip(self.settings().digitalocean_team.as_deref())
        else {
            return Ok(());
        };
        let actual = Account::read(in_cloud(&self.provider, cluster)).await?.id;
        check_id(Home::DigitalOcean, &actual, expected, self.name())
    }

    /// Returns who can see the user data of a cluster's nodes with a role for viewing.
    pub(crate) async fn viewers(&self, cluster: &Cluster) -> Result<Vec<String>> {
        let account = Account::read(in_cloud(&self.provider, cluster).arg("--viewers")).await?;
        Ok(account.viewers.unwrap_or_default())
    }

    /// Describes where clusters are, such as `in the AWS account 123456789012`.
    pub(crate) fn place(&self, clusters: &[&Cluster]) -> String {
        let Some((home, account)) = self.environment.home().zip(self.account_id()) else {
            return "on Docker".to_owned();
        };
        let mut accounts = vec![format!("in the {} {account}", home.account_noun())];
        for (cloud, noun, id) in [
            (
                ProviderType::Gcp,
                "Google Cloud project",
                &self.settings().gcp_project,
            ),
            (
                ProviderType::DigitalOcean,
                "DigitalOcean team",
                &self.settings().digitalocean_team,
            ),
        ] {
            let id = id.as_ref().filter(|_| {
                clusters
                    .iter()
                    .any(|cluster| cluster.provider_type == cloud && !is_at_home(cluster))
            });
            accounts.extend(id.map(|id| format!("the {noun} {id}")));
        }
        accounts.join(" and ")
    }

    /// Returns the options that describe what a cluster and its region consume.
    async fn demand(&self, cluster: &Cluster) -> Result<Vec<String>> {
        let environment = &self.environment;
        let region = self.region(cluster)?;
        let owned = region.clone();
        let volumes = self
            .read(move |environment| environment.volumes(&owned))
            .await?;
        // One Cloud NAT serves all zones.
        let has_cloud_nat = region.cloud == ProviderType::Gcp && environment.profile().is_full();
        let nat_zones = environment.nat_gateways(region) + f64::from(u8::from(has_cloud_nat));
        let is_internal = nat_zones > 0.0 && !self.settings().has_public_endpoint();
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
        for pool in environment.pools(region) {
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

    /// Reads the DNS zone, and whether the bucket of the account's own state exists.
    pub(crate) async fn shared_account(&self) -> Result<Account> {
        let backend = account_backend(&self.environment)
            .ok_or_else(|| Error::new(format!("{} has no account", self.name())))?;
        let zone = self.domain().map(|domain| format!("--zone={domain}"));
        Account::read(self.with_bucket(&backend).args(zone)).await
    }

    /// Returns the environment's DNS zone, if it exists.
    pub(crate) async fn zone(&self) -> Result<Option<Zone>> {
        let Some(domain) = self.domain() else {
            return Ok(None);
        };
        let command = at_home(&self.provider, self.fleet.active(self.name())?);
        Ok(Account::read(command.arg(format!("--zone={domain}")))
            .await?
            .zone)
    }

    /// Whether the bucket for a region's state exists. This calls no other region and no global
    /// service.
    pub(crate) async fn has_backend(&self, cluster: &Cluster) -> Result<bool> {
        match region_backend(&self.environment, self.region(cluster)?) {
            Some(backend) => Ok(Account::read(self.with_bucket(&backend)).await?.has_bucket),
            None => Ok(true),
        }
    }

    fn with_bucket(&self, backend: &Backend) -> Program {
        self.provider.command("account").args([
            &format!("{}/{}", backend.home, backend.region),
            "--bucket",
            &backend.bucket,
        ])
    }

    /// Reads the account in the home of a cluster, with the quotas and the resources of the
    /// cluster's own cloud.
    pub(crate) async fn account(&self, cluster: &Cluster) -> Result<Account> {
        let environment = ["--environment", self.name()];
        let own = in_cloud(&self.provider, cluster)
            .args(environment)
            .args(self.demand(cluster).await?);
        if is_at_home(cluster) {
            return Account::read(own).await;
        }
        let mut account = Account::read(at_home(&self.provider, cluster).args(environment)).await?;
        let own = Account::read(own).await?;
        account.resources.extend(own.resources);
        Ok(Account {
            quotas: own.quotas,
            missing_machine_types: own.missing_machine_types,
            ..account
        })
    }
}
