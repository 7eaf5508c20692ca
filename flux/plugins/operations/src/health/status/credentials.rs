//! Announces the expiry of Flux' Git token, if its date is known.

use time::{Duration, OffsetDateTime};

use super::model::ClusterStatus;
use super::snapshot::Snapshot;
use crate::clients::inventory::Cluster;
use crate::output::duration::{parse_time, short, since, until};

/// The annotation of Flux' Secret for Git with the time at which its token expires.
pub(crate) const EXPIRES: &str = "inferadb.com/expires";
const NOTICE: Duration = Duration::days(14);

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
             {environment} {region} --only flux`. A deploy key does not expire"
        );
        status.warning("Git token", cause);
    }
}
