//! Copies of user data in the bucket of the region, because the API never returns it.

use async_trait::async_trait;
use clouds::ResourceKind::Cluster;
use clouds::{Result, UserDataApi, UserDataTooLarge};
use zeroize::Zeroizing;

use super::droplets::{self, CREATED_AS};
use crate::anchors;
use crate::api::CACHED;
use crate::api::types::Droplet;
use crate::client::DigitalOcean;
use crate::spaces::Space;

const LIMIT: usize = 64 << 10;

/// Returns the folder with the copies of a cluster. Below it, keys have the form `NODE/DROPLET`.
pub(super) fn folder(cluster_id: &str) -> String {
    format!("user-data/{cluster_id}/")
}

/// Returns the name of the Droplet that a copy is for.
pub(super) fn droplet_name(key: &str) -> &str {
    key.rsplit('/').next().unwrap_or(key)
}

pub(super) fn key(droplet: &Droplet) -> Option<String> {
    let machine = droplets::machine(droplet, "")?;
    Some(format!(
        "{}{}/{}",
        folder(&droplets::cluster_id(droplet)?),
        machine.name(),
        machine.tags.get(CREATED_AS)?
    ))
}

/// Returns the bucket and the key of a Droplet's copy.
pub(super) async fn location(
    cloud: &DigitalOcean,
    droplet: &Droplet,
) -> Result<Option<(Space, String)>> {
    let Some(cluster_id) = droplets::cluster_id(droplet) else {
        return Ok(None);
    };
    let anchor = anchors::find(cloud, Cluster, &cluster_id, CACHED).await?;
    Ok(anchor
        .map(|anchor| cloud.records.bucket(&anchor.vpc.id))
        .zip(key(droplet)))
}

#[async_trait]
impl UserDataApi for DigitalOcean {
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        if user_data.len() <= LIMIT {
            Ok(())
        } else {
            Err(UserDataTooLarge {
                size: user_data.len(),
                limit: LIMIT,
            })
        }
    }

    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let Some(droplet) = self
            .api
            .find(CACHED, |droplet: &Droplet| {
                droplet.id.to_string() == machine_id
            })
            .await?
        else {
            return Ok(None);
        };
        let Some((bucket, key)) = location(self, &droplet).await? else {
            return Ok(None);
        };
        Ok(bucket
            .get(&key)
            .await?
            .map(|content| Zeroizing::new(content.into())))
    }

    /// The API never returns user data.
    async fn hide_user_data(&self, _: &str) -> Result<()> {
        Ok(())
    }
}
