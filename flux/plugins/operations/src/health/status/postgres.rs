//! The PostgreSQL of each app, and the times to which it can be restored.

use futures_util::future::join_all;
use time::OffsetDateTime;
use tokio::time::Instant;

use super::model::{ClusterStatus, Postgres, ProblemKind, Ratio};
use super::snapshot::Snapshot;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::output::duration::{before, format_time, parse_time};

const HEALTHY: &str = "Cluster in healthy state";
const LAST_ARCHIVED: &str = "cnpg_pg_stat_archiver_last_archived_time ";

pub(super) async fn diagnose(
    api: &Kubernetes,
    snapshot: &Snapshot,
    deadline: Instant,
    status: &mut ClusterStatus,
) {
    let clusters = snapshot.objects(kinds::POSTGRES_CLUSTER);
    let archived = join_all(clusters.iter().map(|it| last_archived(api, it, deadline))).await;
    for (cluster, archived) in clusters.iter().zip(archived) {
        let count = |pointer| {
            cluster
                .number(pointer)
                .and_then(|it| usize::try_from(it).ok())
                .unwrap_or_default()
        };
        let instances = Ratio {
            ready: count("/status/readyInstances"),
            total: count("/spec/instances"),
        };
        report_problems(cluster, instances, status);
        let window = recovery_window(snapshot, cluster);
        status.postgres.push(Postgres {
            name: cluster.qualified_name(),
            instances,
            restorable_from: window.map(|(first, _)| format_time(first)),
            // The WAL only helps on top of a backup.
            restorable_until: window
                .map(|(_, last)| format_time(archived.map_or(last, |it| it.max(last)))),
        });
    }
}

fn report_problems(cluster: &Object, instances: Ratio, status: &mut ClusterStatus) {
    let subject = format!("PostgreSQL {}", cluster.qualified_name());
    let phase = cluster
        .text("/status/phase")
        .unwrap_or("the operator has not seen it");
    let state = match cluster.text("/status/phaseReason") {
        Some(reason) => format!("{phase}: {reason}"),
        None => phase.to_owned(),
    };
    if instances.ready == 0 {
        status.error(
            ProblemKind::Down,
            &subject,
            format!("no instance is ready. {state}"),
        );
    } else if phase != HEALTHY {
        status.warning(&subject, state);
    }
    for (name, problem) in [
        ("ContinuousArchiving", "cannot archive its WAL"),
        ("LastBackupSucceeded", "its last backup has failed"),
    ] {
        let condition = cluster.condition(name);
        if let Some(failure) =
            condition.filter(|it| it.status == Some(false) && it.reason.contains("Fail"))
        {
            let kind = ProblemKind::Condition(name.to_owned());
            status.error(kind, &subject, format!("{problem}: {}", failure.message));
        }
    }
}

/// Returns the times of the oldest and the newest backup.
fn recovery_window(
    snapshot: &Snapshot,
    cluster: &Object,
) -> Option<(OffsetDateTime, OffsetDateTime)> {
    let mut parameters = cluster
        .items("/spec/plugins")
        .iter()
        .map(|it| &it["parameters"]);
    let parameters = parameters.find(|it| it["barmanObjectName"].is_string())?;
    let mut stores = snapshot.objects(kinds::OBJECT_STORE).iter();
    let store = stores.find(|it| {
        it.namespace() == cluster.namespace() && parameters["barmanObjectName"] == it.name()
    })?;
    let server = parameters["serverName"].as_str().unwrap_or(cluster.name());
    let window = &store.0["status"]["serverRecoveryWindow"][server];
    let time = |key: &str| parse_time(window[key].as_str()?);
    time("firstRecoverabilityPoint").zip(time("lastSuccessfulBackupTime"))
}

/// Asks the primary when it has last archived its WAL. No object has that.
async fn last_archived(
    api: &Kubernetes,
    cluster: &Object,
    deadline: Instant,
) -> Option<OffsetDateTime> {
    let primary = cluster.text("/status/currentPrimary")?;
    let path = format!(
        "{}/{primary}:9187/proxy/metrics",
        kinds::POD.path(cluster.namespace())
    );
    let metrics = before(deadline, api.read(&path)).await.ok()??;
    let seconds = metrics
        .lines()
        .find_map(|line| line.strip_prefix(LAST_ARCHIVED))?;
    let since_epoch = std::time::Duration::try_from_secs_f64(seconds.parse().ok()?).ok()?;
    let time = OffsetDateTime::UNIX_EPOCH.checked_add(since_epoch.try_into().ok()?)?;
    Some(time.truncate_to_second())
}
