//! Lists what a failover or a restore would lack today. Most of it can only be prepared before an
//! outage, and none of it harms a cluster now, so it does not change a cluster's state.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use time::{Duration, OffsetDateTime};

use super::model::{ClusterStatus, RecoveryGap, Severity, State};
use super::snapshot::Snapshot;
use crate::clients::inventory::{Cluster, Fleet, has_spare_access};
use crate::clients::kubernetes::kinds;
use crate::clients::process::blocking;
use crate::health::standby;
use crate::secrets::secret_store::export_marker;

/// How long spare credentials must still work, so that there is time to renew them.
const NOTICE: Duration = Duration::days(7);
/// The subjects of a standby's errors, and what a failover then lacks.
const NEEDS: [(&str, &str); 4] = [
    ("Data", "the current data"),
    ("Database", "a healthy database"),
    ("Replication", "a complete and recent copy"),
    ("Standby", "what its services need to start"),
];

/// Notes what a cluster knows about the others.
pub(super) fn observe(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    status.untested_releases = standby::untested_releases(snapshot.objects(kinds::CANARY), cluster);
    let settings = snapshot.settings.iter().flatten().next();
    let list = settings.and_then(|it| it.text("/data/FLEET_CLUSTERS"));
    let entries: Vec<Json> = list
        .and_then(|list| serde_json::from_str(list).ok())
        .unwrap_or_default();
    let names = entries.iter().filter_map(|it| it["cluster"].as_str());
    status.fleet = names.map(str::to_owned).collect();
}

/// Returns the gaps of each environment that exists.
pub(crate) async fn recovery_gaps(fleet: &Fleet, statuses: &[ClusterStatus]) -> Vec<RecoveryGap> {
    let existing = statuses.iter().filter(|it| it.state != State::NotFound);
    let names: BTreeSet<&String> = existing.map(|it| &it.environment).collect();
    let mut gaps = Vec::new();
    for name in names {
        let members: Vec<(&Cluster, &ClusterStatus)> = (statuses.iter())
            .filter(|status| status.environment == *name)
            .filter_map(|status| Some((fleet.cluster(&status.name).ok()?, status)))
            .filter(|(cluster, _)| cluster.has_database())
            .collect();
        let lacks = of_environment(fleet, &members).await;
        gaps.extend(lacks.into_iter().map(|lack| RecoveryGap {
            environment: name.clone(),
            lack,
        }));
    }
    gaps
}

async fn of_environment(fleet: &Fleet, members: &[(&Cluster, &ClusterStatus)]) -> Vec<String> {
    let Some((first, _)) = members.first() else {
        return Vec::new();
    };
    let statuses = || members.iter().map(|(_, status)| status);
    let known: BTreeSet<&String> = statuses().flat_map(|status| &status.fleet).collect();
    let unknown = known.iter().filter(|name| fleet.cluster(name).is_err());
    let mut lacks: Vec<String> = unknown
        .map(|name| format!("a checkout that has {name}. Run `git pull`"))
        .collect();
    // The region of a drill is no standby for an outage.
    let standbys: Vec<_> = (members.iter())
        .filter(|(cluster, _)| cluster.is_standby() && first.knows(&cluster.name))
        .collect();
    for (cluster, status) in &standbys {
        lacks.extend(of_standby(status));
        lacks.extend(spare_access(cluster).await);
    }
    for status in statuses().filter(|_| !standbys.is_empty()) {
        lacks.extend(status.untested_releases.iter().map(|service| {
            format!(
                "a tested release of {service}. A standby starts the one in Git, which has not \
                 passed its canary in {}",
                status.name
            )
        }));
    }
    let export = export_marker::advice(&fleet.root, first).await;
    lacks.extend(export.map(|advice| format!("an export of the secrets. {advice}")));
    lacks
}

fn of_standby(status: &ClusterStatus) -> Vec<String> {
    let name = &status.name;
    if matches!(status.state, State::NotFound | State::Unreachable) {
        return vec![format!("a connection to {name}")];
    }
    let has_error = |subject: &str| {
        let mut problems = status.problems.iter();
        problems.any(|it| it.severity == Severity::Error && it.subject == subject)
    };
    let lacking = NEEDS.iter().filter(|(subject, _)| has_error(subject));
    lacking
        .map(|(subject, need)| format!("in {name}, {need}. See `{subject}` among its problems"))
        .collect()
}

/// The cloud's login can be down with the region, and only it can issue credentials.
async fn spare_access(cluster: &Cluster) -> Option<String> {
    let (name, given) = (cluster.name.clone(), cluster.kubeconfig.clone());
    let time = OffsetDateTime::now_utc() + NOTICE;
    let has_access = blocking(move || Ok(has_spare_access(&name, given.as_ref(), time))).await;
    (has_access != Ok(true)).then(|| {
        format!(
            "a kubeconfig for {} that works for a week without the cloud's login. Run `flux \
             inferadb kubeconfig {}` with `--oidc`, or with `--static --ttl 720h`",
            cluster.name,
            cluster.arguments()
        )
    })
}
