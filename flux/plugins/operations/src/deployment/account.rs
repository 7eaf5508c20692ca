//! What the cloud account of an environment contains, as the provider reports it.

use clouds::{CloudRegion, ProviderType};
use inferadb_environment::terraform::{account_backend, region_backend};
use inferadb_environment::{Backend, Home, HomeFacts};
use inferadb_terminal::error::{Error, Result};
use provider_requests::account::{Account, DescribeAccount, Footprint, Nodes, Resource, Zone};

use super::Deployment;
use crate::clients::inventory::Cluster;
use crate::clients::provider::{Provider, location};

/// Returns the ID of the account that the user's credentials belong to.
pub(crate) async fn id_in(aws_region: &str) -> Result<String> {
    let target = location(ProviderType::Aws, aws_region);
    id(&Provider::locate()?, target).await
}

/// Returns the DigitalOcean team that the user's token belongs to. It is the same in all regions.
pub(crate) async fn team_of_token() -> Result<String> {
    let target = location(ProviderType::DigitalOcean, "nyc1");
    id(&Provider::locate()?.without_spaces(), target).await
}

async fn id(provider: &Provider, target: CloudRegion) -> Result<String> {
    Ok(provider.ask(target, DescribeAccount::default()).await?.id)
}

/// Fails unless the credentials work and belong to the `expected` account. Clusters and secrets
/// have the same names in every account, so a command would not notice the wrong one.
async fn check_credentials(
    provider: &Provider,
    cluster: &Cluster,
    expected: Option<&str>,
) -> Result<()> {
    let actual = id(&provider.for_cluster(cluster), at_home(cluster)).await?;
    match cluster.home.zip(expected) {
        Some((home, expected)) => check_id(home, &actual, expected, &cluster.environment),
        None => Ok(()),
    }
}

/// Fails unless the credentials belong to the account in the settings of these clusters.
pub(crate) async fn check_environment(provider: &Provider, clusters: &[&Cluster]) -> Result<()> {
    for cluster in clusters {
        if let Some(account) = cluster.account.as_deref() {
            return check_credentials(provider, cluster, Some(account)).await;
        }
    }
    Ok(())
}

pub(crate) fn check_id(cloud: Home, actual: &str, expected: &str, name: &str) -> Result<()> {
    if actual == expected {
        return Ok(());
    }
    let HomeFacts {
        account_noun: noun,
        account_key: key,
        account_selection: selection,
        ..
    } = cloud.facts();
    Err(Error::new(format!(
        "your credentials are for the {noun} {actual}, but {name} is in {expected}"
    ))
    .next(format!(
        "{selection}, or correct `{key}` in `environments/{name}.yaml`."
    )))
}

/// Returns where the environment's state, DNS zone and buckets are.
fn at_home(cluster: &Cluster) -> CloudRegion {
    cluster
        .home_location()
        .unwrap_or_else(|| cluster.location())
}

/// The estimate of costs counts in floats.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "counts and sizes are small and not negative"
)]
fn round_up(amount: f64) -> u32 {
    amount.ceil() as u32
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
            check_credentials(&self.provider, cluster, self.account_id()).await?;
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
        let actual = id(&self.provider, cluster.location()).await?;
        check_id(Home::DigitalOcean, &actual, expected, self.name())
    }

    /// Returns who can see the user data of a cluster's nodes with a role for viewing.
    pub(crate) async fn viewers(&self, cluster: &Cluster) -> Result<Vec<String>> {
        let request = DescribeAccount {
            viewers: true,
            ..DescribeAccount::default()
        };
        let provider = self.provider.for_cluster(cluster);
        let account = provider.ask(cluster.location(), request).await?;
        Ok(account.viewers.unwrap_or_default())
    }

    /// Describes where clusters are, such as `in the AWS account 123456789012`.
    pub(crate) fn place(&self, clusters: &[&Cluster]) -> String {
        let Some((home, account)) = self.environment.home().zip(self.account_id()) else {
            return "on Docker".to_owned();
        };
        let mut accounts = vec![format!("in the {} {account}", home.facts().account_noun)];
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

    /// Returns what a cluster and its region consume.
    async fn footprint(&self, cluster: &Cluster) -> Result<Footprint> {
        let environment = &self.environment;
        let region = self.region(cluster)?;
        let owned = region.clone();
        let volumes = self
            .read(move |environment| environment.volumes(&owned))
            .await?;
        let nat_zones = environment.nat_gateways(region);
        let mut footprint = Footprint {
            region: Some(cluster.region.clone()),
            nodes: Vec::new(),
            spot_nodes: Vec::new(),
            nat_zones: round_up(nat_zones),
            has_internal_api: nat_zones > 0.0 && !self.settings().has_public_endpoint(),
            volumes: round_up(volumes.count),
            volume_gib: round_up(volumes.gib),
        };
        for pool in environment.pools(region) {
            let nodes = |[count, _]: [f64; 2]| {
                (count > 0.0).then(|| Nodes {
                    machine_type: pool.machine_type.clone(),
                    count: round_up(count),
                    disk_gib: round_up(pool.disk_size),
                })
            };
            footprint.nodes.extend(nodes(pool.on_demand));
            footprint.spot_nodes.extend(nodes(pool.spot));
        }
        Ok(footprint)
    }

    /// Reads the DNS zone, and whether the bucket of the account's own state exists.
    pub(crate) async fn shared_account(&self) -> Result<Account> {
        let backend = account_backend(&self.environment)
            .ok_or_else(|| Error::new(format!("{} has no account", self.name())))?;
        self.with_bucket(backend, self.domain().map(str::to_owned))
            .await
    }

    /// Returns the environment's DNS zone, if it exists.
    pub(crate) async fn zone(&self) -> Result<Option<Zone>> {
        let Some(domain) = self.domain() else {
            return Ok(None);
        };
        let cluster = self.fleet.active(self.name())?;
        let request = DescribeAccount {
            zone: Some(domain.to_owned()),
            ..DescribeAccount::default()
        };
        let provider = self.provider.for_cluster(cluster);
        Ok(provider.ask(at_home(cluster), request).await?.zone)
    }

    /// Whether the bucket for a region's state exists. This calls no other region and no global
    /// service.
    pub(crate) async fn has_backend(&self, cluster: &Cluster) -> Result<bool> {
        match region_backend(&self.environment, self.region(cluster)?) {
            Some(backend) => Ok(self.with_bucket(backend, None).await?.has_bucket),
            None => Ok(true),
        }
    }

    async fn with_bucket(&self, backend: Backend, zone: Option<String>) -> Result<Account> {
        let target = location(backend.home.cloud(), &backend.region);
        let request = DescribeAccount {
            bucket: Some(backend.bucket),
            zone,
            ..DescribeAccount::default()
        };
        self.provider.ask(target, request).await
    }

    /// Returns what exists of a cluster's region on its own cloud, if that is not the home's.
    pub(crate) async fn resources_away_from_home(
        &self,
        cluster: &Cluster,
    ) -> Result<Vec<Resource>> {
        if is_at_home(cluster) {
            return Ok(Vec::new());
        }
        let request = DescribeAccount {
            environment: Some(self.name().to_owned()),
            ..DescribeAccount::default()
        };
        let provider = self.provider.for_cluster(cluster);
        let mut resources = provider.ask(cluster.location(), request).await?.resources;
        resources.retain(|it| it.region == cluster.region && !it.is_kept);
        Ok(resources)
    }

    /// Reads the account in the home of a cluster, with the quotas and the resources of the
    /// cluster's own cloud.
    pub(crate) async fn account(&self, cluster: &Cluster) -> Result<Account> {
        let provider = self.provider.for_cluster(cluster);
        let request = |footprint| DescribeAccount {
            environment: Some(self.name().to_owned()),
            footprint,
            ..DescribeAccount::default()
        };
        let own = request(self.footprint(cluster).await?);
        if is_at_home(cluster) {
            return provider.ask(cluster.location(), own).await;
        }
        let mut account = provider
            .ask(at_home(cluster), request(Footprint::default()))
            .await?;
        let own = provider.ask(cluster.location(), own).await?;
        account.resources.extend(own.resources);
        Ok(Account {
            quotas: own.quotas,
            unchecked_quotas: own.unchecked_quotas,
            missing_machine_types: own.missing_machine_types,
            ..account
        })
    }
}
