//! Droplets as targets of load balancers. A target group is a tag.

use std::collections::BTreeMap;

use clouds::{Result, TargetHealth};
use tokio::time::{Instant, sleep, sleep_until};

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
    let mut has_removed = false;
    // Held throughout, so that two nodes that leave do not count on each other.
    let mut healthy_at = cloud.new_targets.lock().await;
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
        tags::add(&cloud.api, tag, &staying).await?;
        let added = staying.iter().filter(|droplet| !droplet.has_tag(tag));
        healthy_at.extend(added.map(|droplet| (droplet.id, Instant::now() + TIME_TO_HEALTHY)));
        // Otherwise, the load balancer could be without a healthy target.
        let running = staying.iter().filter(|droplet| droplet.status == "active");
        let first_healthy = running
            .map(|droplet| healthy_at.get(&droplet.id).copied())
            // The previous apply can have added a target just before it ended or was killed, so
            // older targets count from the start of this process.
            .map(|time| time.unwrap_or(cloud.connected_at + TIME_TO_HEALTHY))
            .min();
        let removes_running = leaving.iter().any(|droplet| droplet.status == "active");
        if let Some(time) = first_healthy.filter(|_| removes_running) {
            sleep_until(time).await;
        }
        tags::remove(&cloud.api, tag, &leaving).await?;
        has_removed |= removes_running;
    }
    drop(healthy_at);
    // The API does not say when the connections of a former target have ended.
    if has_removed {
        sleep(cloud.deregistration_delay).await;
    }
    Ok(())
}
