//! The volumes of a region's claims. Those of apps are newer than their backups, so they outlive
//! the region.

use std::time::Duration;

use inferadb_environment::Environment;
use inferadb_environment::settings::PLATFORM_NAMESPACES;
use inferadb_terminal::error::Result;
use provider_requests::account::{ClusterName, DeleteVolumes, ListVolumes, Volume};
use tokio::time::Instant;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, built_in, kinds};
use crate::clients::provider::location;
use crate::deployment::{Deployment, Remainder};
use crate::output::duration::before;

const CLUSTER_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct Volumes<'a> {
    cluster: &'a Cluster,
    of_platform: Vec<Volume>,
    /// Also those whose claim is not known.
    of_apps: Vec<Volume>,
    keeps_those_of_apps: bool,
}

impl<'a> Volumes<'a> {
    /// Without apps, Terraform deletes all volumes with the cluster, and none are listed.
    pub(super) async fn find(
        deployment: &Deployment,
        cluster: &'a Cluster,
        deletes_all: bool,
    ) -> Result<Self> {
        let mut volumes = Vec::new();
        if !deployment.is_on_docker() && !deployment.settings().apps.is_empty() {
            let request = ListVolumes {
                cluster: name_of(cluster),
            };
            let place = location(cluster.provider_type, &cluster.provider_region);
            volumes = deployment
                .provider
                .for_cluster(cluster)
                .ask(place, request)
                .await?;
        }
        if volumes.iter().any(|it| it.claim.is_none()) {
            add_claims(cluster, &mut volumes).await;
        }
        let is_of_platform = |volume: &Volume| {
            let namespace = volume.claim.as_deref().and_then(|it| it.split('/').next());
            namespace.is_some_and(|it| PLATFORM_NAMESPACES.contains(&it))
        };
        let (of_platform, of_apps) = volumes.into_iter().partition(is_of_platform);
        let region = deployment.region(cluster)?;
        Ok(Self {
            cluster,
            of_platform,
            of_apps,
            keeps_those_of_apps: !deletes_all && deployment.environment.keeps_app_volumes(region),
        })
    }

    fn deleted(&self) -> impl Iterator<Item = &Volume> {
        let of_apps = self.of_apps.iter().filter(|_| !self.keeps_those_of_apps);
        self.of_platform.iter().chain(of_apps)
    }

    pub(super) fn has_deletions(&self) -> bool {
        self.deleted().next().is_some()
    }

    /// Returns a line for each volume of an app, which says what happens to it.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        let verb = if self.keeps_those_of_apps {
            "keep"
        } else {
            "delete"
        };
        self.of_apps
            .iter()
            .map(move |it| format!("  {verb} the volume {}", describe(it)))
    }

    /// Call it once the cluster's nodes are gone.
    pub(super) async fn delete(&self, deployment: &Deployment) -> Result<()> {
        let cluster = self.cluster;
        if !self.has_deletions() {
            return Ok(());
        }
        let request = DeleteVolumes {
            cluster: name_of(cluster),
            ids: self.deleted().map(|it| it.id.clone()).collect(),
        };
        let place = location(cluster.provider_type, &cluster.provider_region);
        deployment
            .provider
            .for_cluster(cluster)
            .ask(place, request)
            .await
    }

    pub(super) async fn remainders(&self, deployment: &Deployment) -> Result<Vec<Remainder>> {
        if !self.keeps_those_of_apps || self.of_apps.is_empty() {
            return Ok(Vec::new());
        }
        let prices = deployment.read(Environment::prices).await?;
        let price = prices
            .of(self.cluster.provider_type)
            .get("month", "disk_gib")?;
        let remainder = |volume: &Volume| Remainder {
            kind: "volume".to_owned(),
            name: describe(volume),
            monthly_cost: Some(price * f64::from(volume.size_gib)),
        };
        Ok(self.of_apps.iter().map(remainder).collect())
    }
}

fn name_of(cluster: &Cluster) -> ClusterName {
    ClusterName {
        environment: cluster.environment.clone(),
        region: cluster.region.clone(),
        name: cluster.name.clone(),
    }
}

/// DigitalOcean does not know the claims. If the cluster does not answer, they stay unknown.
async fn add_claims(cluster: &Cluster, volumes: &mut [Volume]) {
    let list = async {
        let api = Kubernetes::connect(cluster).await?;
        (api.list_as(kinds::VOLUME, None, built_in::Volume::read)).await
    };
    let objects = before(Instant::now() + CLUSTER_TIMEOUT, list)
        .await
        .unwrap_or_default();
    for volume in volumes.iter_mut().filter(|it| it.claim.is_none()) {
        volume.claim = objects.iter().find_map(|object| {
            let claim = object.spec.claim_ref.as_ref()?;
            let (namespace, name) = (claim.namespace.as_ref()?, claim.name.as_ref()?);
            let is_same = object.spec.csi.as_ref()?.volume_handle == volume.id;
            is_same.then(|| format!("{namespace}/{name}"))
        });
    }
}

fn describe(
    Volume {
        id,
        claim,
        size_gib,
    }: &Volume,
) -> String {
    let claim = claim.as_deref().unwrap_or("an unknown claim");
    format!("{id} of {claim}, {size_gib} GiB")
}
