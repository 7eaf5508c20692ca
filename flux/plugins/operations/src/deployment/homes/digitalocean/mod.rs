//! The home on DigitalOcean. The plugin creates the buckets for states and telemetry, the Spaces
//! keys and the DNS zone. Their names follow from the environment's file, so they need no state.
//!
//! `desired` lists them, `plan` creates what is missing, and `leftovers` deletes them.

mod desired;
mod keys;
mod leftovers;
mod plan;

use std::collections::BTreeSet;

use inferadb_environment::{Environment, Home};
use inferadb_terminal::error::Result;

use super::remainder::Remainder;
use crate::clients::provider::HomeRegion;
use crate::deployment::Deployment;
pub(super) use desired::{Key, team};
use keys::KeyPlan;
pub(super) use keys::needed_keys;
pub(crate) use leftovers::Leftovers;
pub(crate) use plan::HomePlan;

const HOME: Home = Home::DigitalOcean;

/// Returns all regions of Spaces.
pub(super) fn places() -> BTreeSet<&'static str> {
    let descriptor = HOME.cloud().descriptor();
    let regions = descriptor.regions.iter();
    regions.map(|it| (descriptor.bucket_region)(it)).collect()
}

/// Creates the keys for the regions' backup stores, and the public records.
pub(super) async fn complete_regions(deployment: &Deployment) -> Result<()> {
    let keys = KeyPlan::new(deployment).await?;
    keys.without_revocations().apply(deployment).await?;
    plan::create_records(deployment).await
}

pub(super) async fn remainders(deployment: &Deployment) -> Result<Vec<Remainder>> {
    let prices = deployment.read(Environment::prices).await?;
    // One subscription covers all buckets.
    let mut subscription = prices.of(HOME.cloud()).get("month", "spaces")?;
    let prefix = deployment.environment.state_bucket_prefix();
    let mut remaining = Vec::new();
    for place in places() {
        let cloud = HomeRegion::new(&deployment.provider, HOME, place);
        for name in cloud.buckets().await? {
            if prefix.as_ref().is_some_and(|it| name.starts_with(it)) {
                let cost = std::mem::take(&mut subscription);
                remaining.push(Remainder::new("Spaces bucket", &name, cost));
            }
        }
    }
    if let Some(zone) = deployment.zone().await? {
        remaining.push(Remainder::new("DNS zone", &zone.id, 0.0));
    }
    let folder = deployment.environment.secrets_folder();
    remaining.extend(folder.map(|folder| Remainder::new("SOPS files", &folder, 0.0)));
    Ok(remaining)
}
