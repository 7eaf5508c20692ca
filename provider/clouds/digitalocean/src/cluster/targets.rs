//! Droplets as targets of load balancers. A target group is a tag.

use std::collections::BTreeMap;

use clouds::{Result, TargetHealth};

use crate::api::FRESH;
use crate::api::types::Droplet;
use crate::client::DigitalOcean;
use crate::load_balancer::TIME_TO_HEALTHY;
use crate::tags;

/// A load balancer does not report the health of its targets, so those that run count as healthy.
pub(super) async fn registered(
    cloud: &DigitalOcean,
    groups: &[String],
) -> Result<BTreeMap<String, TargetHealth>> {
    let is_target =
        |droplet: &Droplet| !groups.is_empty() && groups.iter().all(|tag| droplet.has_tag(tag));
    let health = |droplet: &Droplet| {
        if droplet.status == "active" {
            TargetHealth::Healthy
        } else {
            TargetHealth::Unhealthy
        }
    };
    Ok(cloud
        .api
        .filter(FRESH, is_target)
        .await?
        .iter()
        .map(|droplet| (droplet.id.to_string(), health(droplet)))
        .collect())
}

/// Registers `targets`, and deregisters the others of `own`. Without `own`, it deregisters all
/// others.
pub(super) async fn set(
    cloud: &DigitalOcean,
    groups: &[String],
    own: Option<&[String]>,
    targets: &[String],
) -> Result<()> {
    let is_in = |ids: &[String], droplet: &Droplet| ids.contains(&droplet.id.to_string());
    for tag in groups {
        let droplets = cloud
            .api
            .filter(FRESH, |droplet: &Droplet| {
                droplet.has_tag(tag) || is_in(targets, droplet)
            })
            .await?;
        let (staying, leaving): (Vec<_>, Vec<_>) = droplets.into_iter().partition(|droplet| {
            is_in(targets, droplet) || own.is_some_and(|own| !is_in(own, droplet))
        });
        let are_all_new = {
            let mut new = cloud.new_targets.lock().await;
            new.extend(
                staying
                    .iter()
                    .filter(|droplet| !droplet.has_tag(tag))
                    .map(|droplet| droplet.id),
            );
            !staying.is_empty() && staying.iter().all(|droplet| new.contains(&droplet.id))
        };
        tags::add(&cloud.api, tag, &staying).await?;
        // Otherwise, the load balancer could be without a healthy target.
        if are_all_new && !leaving.is_empty() {
            tokio::time::sleep(TIME_TO_HEALTHY).await;
        }
        tags::remove(&cloud.api, tag, &leaving).await?;
    }
    Ok(())
}
