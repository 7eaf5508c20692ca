//! Announces the credentials that expire, where their date can be known.

use std::collections::BTreeSet;

use inferadb_terminal::error::Result;
use time::{Duration, OffsetDateTime};
use tokio::time::Instant;

use super::model::{ClusterStatus, State};
use super::snapshot::Snapshot;
use crate::duration::{before, parse_time, short, since, until};
use crate::inventory::{Cluster, Fleet};
use crate::provider::Provider;
use crate::secret_store::SecretStore;

/// The annotation of Flux' Secret for Git with the time at which its token expires.
pub(crate) const EXPIRES: &str = "inferadb.com/expires";
const NOTICE: Duration = Duration::days(14);
const ROUTER_KEY: &str = "tailscale-router";
/// Tailscale creates no auth key that lasts longer.
const ROUTER_KEY_LIFETIME: Duration = Duration::days(90);

/// Returns what to say of an expiry, once it is near.
fn announcement(time: OffsetDateTime) -> Option<String> {
    let now = OffsetDateTime::now_utc();
    if time <= now {
        return Some(format!("expired {} ago", short(since(time))));
    }
    (time - NOTICE <= now).then(|| format!("expires in {}", short(until(time))))
}

pub(super) fn diagnose_git(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let secret = snapshot.git_secret.iter().flatten().next();
    let time = secret.and_then(|it| it.0["metadata"]["annotations"][EXPIRES].as_str());
    if let Some(expiry) = time.and_then(parse_time).and_then(announcement) {
        let (environment, region) = (&cluster.environment, &cluster.region);
        let cause = format!(
            "{expiry}. Set `GIT_PASSWORD` to a new one, and run `flux inferadb bootstrap \
             {environment} {region} --only flux`"
        );
        status.warning("Git token", cause);
    }
}

/// Adds a warning to the first cluster that answers in each environment. Only new routers need the
/// key, so nothing else notices its expiry before a drill or a replacement fails.
pub(crate) async fn diagnose_router_keys(
    provider: &Provider,
    fleet: &Fleet,
    deadline: Instant,
    clusters: &mut [ClusterStatus],
) {
    let mut checked = BTreeSet::new();
    for status in clusters {
        let answers = !matches!(status.state, State::NotFound | State::Unreachable);
        let name = status.environment.clone();
        if !answers || !checked.insert(name.clone()) {
            continue;
        }
        let cause = match before(deadline, router_key_change(provider, fleet, &name)).await {
            Ok(changed) => changed
                .and_then(|changed| announcement(changed + ROUTER_KEY_LIFETIME))
                .map(|expiry| {
                    format!(
                        "{expiry}, or earlier. Run `flux inferadb secrets rotate {name} \
                         {ROUTER_KEY}`"
                    )
                }),
            Err(error) => Some(format!("expiry not checked: {}", error.problem())),
        };
        if let Some(cause) = cause {
            status.warning("Auth key of the subnet routers", cause);
            status.conclude();
        }
    }
}

async fn router_key_change(
    provider: &Provider,
    fleet: &Fleet,
    environment: &str,
) -> Result<Option<OffsetDateTime>> {
    // With `--kubeconfig`, the user may have no credentials for the cloud.
    let can_have_routers =
        |cluster: &&Cluster| cluster.kubeconfig.is_none() && cluster.has_subnet_routers;
    if !fleet.environment(environment)?.iter().any(can_have_routers) {
        return Ok(None);
    }
    let (keys, _) = SecretStore::new(provider, fleet, environment)?
        .list_any()
        .await?;
    let key = keys.into_iter().find(|it| it.key == ROUTER_KEY);
    Ok(key.and_then(|it| it.changed))
}
