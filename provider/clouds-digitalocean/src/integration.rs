//! `cloud_integration`. DigitalOcean has no roles, so a cluster only records its issuers, and finds
//! its volumes by their tag.

use clouds::ResourceKind::Cluster;
use clouds::digitalocean::cluster_id;
use clouds::{
    AnchorResource, ClusterRef, Error, IntegrationApi, IntegrationState, LateIntegrationApi,
    Machine, NodeIdentity, Result, Scope, TokenIssuer, TokenIssuerApi, TokenIssuerSpec,
};
use clouds_macros::async_trait;

use crate::anchors::{self, Anchor};
use crate::api::types::{Droplet, Volume};
use crate::api::{CACHED, FRESH};
use crate::client::DigitalOcean;
use crate::private_buckets::Integration;

/// The issuer of service-account tokens, which is kubeadm's default. Nothing outside of the cluster
/// verifies its tokens.
const PRIVATE_ISSUER: &str = "https://kubernetes.default.svc.cluster.local";

#[async_trait]
impl IntegrationApi for DigitalOcean {
    fn provider_id(&self, machine: &Machine) -> String {
        format!("digitalocean://{}", machine.id)
    }

    async fn check_cluster_id(&self, scope: &Scope, name: &str) -> Result<()> {
        let id = cluster_id(scope, name);
        let clusters = anchors::list(self, Cluster, CACHED).await?;
        let other = clusters.iter().find(|other| {
            other.scope != *scope && state(other).is_some_and(|state| state.cluster_id == id)
        });
        other.map_or(Ok(()), |other| {
            let message = format!(
                "the volumes of {} have this tag: choose another `name`",
                other.resource().description()
            );
            Err(Error::Conflict {
                object: format!("cluster ID `{id}`"),
                message,
            })
        })
    }

    async fn delete_volumes(&self, cluster_id: &str, ids: &[String]) -> Result<()> {
        let is_selected =
            |volume: &Volume| belongs(self, volume, cluster_id) && ids.contains(&volume.id);
        delete_unused(self, is_selected).await
    }

    async fn volumes(&self, cluster_id: &str) -> Result<Vec<clouds::Volume>> {
        let volumes = self
            .api
            .filter(FRESH, |volume| belongs(self, volume, cluster_id))
            .await?;
        Ok(volumes
            .into_iter()
            .map(|volume| clouds::Volume {
                claim: None,
                id: volume.id,
                size_gib: volume.size_gigabytes,
            })
            .collect())
    }
}

#[async_trait]
impl LateIntegrationApi for DigitalOcean {
    async fn record_previous_issuer(&self, cluster: &ClusterRef, url: &str) -> Result<()> {
        record(self, cluster, |integration| {
            integration.previous_issuer = Some(url.to_owned());
        })
        .await
    }
}

#[async_trait]
impl TokenIssuerApi for DigitalOcean {
    async fn apply_token_issuer(
        &self,
        cluster: &ClusterRef,
        spec: &TokenIssuerSpec,
    ) -> Result<TokenIssuer> {
        let url = spec.url.as_deref().unwrap_or(PRIVATE_ISSUER).to_owned();
        record(self, cluster, |integration| {
            integration.issuer = Some(url.clone());
        })
        .await?;
        Ok(TokenIssuer {
            url,
            provider_id: None,
        })
    }

    /// The issuer needs no bucket.
    async fn allows_public_buckets(&self) -> Result<bool> {
        Ok(true)
    }

    /// Nothing is published, and DigitalOcean trusts no issuer.
    async fn token_issuer_drift(&self, _: &AnchorResource, _: Option<&str>) -> Result<Vec<String>> {
        Ok(Vec::new())
    }
}

async fn record(
    cloud: &DigitalOcean,
    cluster: &ClusterRef,
    change: impl FnOnce(&mut Integration),
) -> Result<()> {
    let anchor = anchors::find(cloud, Cluster, &cluster.anchor_id, FRESH).await?;
    let anchor = anchor.ok_or_else(|| anchors::deleted("cluster", &cluster.anchor_id))?;
    anchors::update(cloud, anchor, |data| {
        change(data.integration.get_or_insert_default());
    })
    .await
    .map(drop)
}

pub(crate) fn state(cluster: &Anchor) -> Option<IntegrationState> {
    let none = NodeIdentity {
        name: String::new(),
        is_managed: true,
    };
    Some(IntegrationState {
        previous_issuer: cluster.data.integration.as_ref()?.previous_issuer.clone(),
        cluster_id: cluster_id(&cluster.scope, &cluster.data.name),
        cluster_tag: String::new(),
        control_plane_identity: none.clone(),
        worker_identity: none,
    })
}

pub(crate) fn token_issuer(cluster: &Anchor) -> Option<TokenIssuer> {
    Some(TokenIssuer {
        url: cluster.data.integration.as_ref()?.issuer.clone()?,
        provider_id: None,
    })
}

fn belongs(cloud: &DigitalOcean, volume: &Volume, cluster_id: &str) -> bool {
    volume.region.slug == cloud.region()
        && volume
            .tags
            .iter()
            .any(|tag| tag.eq_ignore_ascii_case(cluster_id))
}

/// Deletes the volumes of a cluster whose Droplets are gone. A volume keeps its tag if it moves to
/// another cluster, so those that a Droplet uses stay.
pub(crate) async fn delete_volumes(cloud: &DigitalOcean, cluster: &Anchor) -> Result<()> {
    let Some(IntegrationState { cluster_id, .. }) = state(cluster) else {
        return Ok(());
    };
    delete_unused(cloud, |volume| belongs(cloud, volume, &cluster_id)).await
}

async fn delete_unused(
    cloud: &DigitalOcean,
    is_selected: impl Fn(&Volume) -> bool + Sync,
) -> Result<()> {
    let droplets = cloud.api.list::<Droplet>(FRESH).await?;
    let is_unused = |volume: &Volume| {
        is_selected(volume)
            && droplets
                .iter()
                .all(|droplet| !volume.droplet_ids.contains(&droplet.id))
    };
    for volume in cloud.api.filter(FRESH, is_unused).await? {
        cloud
            .api
            .wait(&volume, "detached", |volume| volume.droplet_ids.is_empty())
            .await?;
    }
    cloud.api.delete_all(is_unused).await
}
