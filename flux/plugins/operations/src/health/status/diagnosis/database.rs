//! FoundationDB, its backup and its replication. The limits are those of the alerts in
//! `flux/database`.

use std::time::Duration;

use inferadb_agent_protocol::Withheld;

use crate::clients::inventory::{Cluster, Role};
use crate::clients::kubernetes::kinds;
use crate::database::{HealthReport, MAX_BACKUP_LAG, withheld_advice};
use crate::health::standby::{self, Gap, GapState, Need};
use crate::health::status::model::ProblemKind::{
    Behind, Down, Failing, Full, Invalid, Locked, Missing, Unknown,
};
use crate::health::status::model::{ClusterStatus, Database, DatabaseHealth};
use crate::health::status::snapshot::{Snapshot, role};
use crate::output::duration::{short, since};
use crate::procedures::is_pinned;

const MAX_SAMPLE_AGE: Duration = Duration::from_mins(3);
const MAX_REPLICATION_LAG: Duration = Duration::from_mins(1);
const MIN_FREE_DISK: f64 = 0.2;
/// A new database needs its volumes and images, and then the kubelet delivers the cluster file.
const MAX_START: Duration = Duration::from_mins(15);

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let role = snapshot
        .role_settings
        .iter()
        .flatten()
        .find_map(|settings| {
            role(settings)
                .inspect_err(|error| status.error(Invalid, "Database", error.to_string()))
                .ok()
        });
    let wanted = cluster.role;
    if let Some(role) = role.filter(|role| *role != wanted) {
        let place = if cluster.is_in_git() {
            "in this checkout"
        } else {
            "after the latest failover"
        };
        status.warning(
            "Database",
            format!("its role is {role}, but {wanted} {place}"),
        );
    }
    if snapshot.role_settings.iter().flatten().any(is_pinned) {
        status.warning(
            "Database",
            "its settings ignore Git until a failover or a drill is finished",
        );
    }
    let mut database = Database {
        role,
        ..Database::default()
    };
    match &snapshot.database {
        Ok(sample) if since(sample.time.into()) <= MAX_SAMPLE_AGE => {
            read(cluster, sample, &mut database, status);
        }
        Ok(sample) => {
            status.error(
                Unknown,
                "Database",
                format!(
                    "its state is unknown: the last status is {} old",
                    short(since(sample.time.into()))
                ),
            );
        }
        Err(_)
            if snapshot
                .list(kinds::FOUNDATIONDB_CLUSTER)
                .is_some_and(<[_]>::is_empty) =>
        {
            return status.error(Missing, "Database", "Flux has not created it yet");
        }
        Err(_) if is_starting(snapshot) => {
            database.health = DatabaseHealth::Starting;
            status.warning(
                "Database",
                "starting: it is available, and has no status yet",
            );
        }
        Err(error) => status.error(
            Unknown,
            "Database",
            format!("its state is unknown: {}", error.problem()),
        ),
    }
    match &snapshot.standby {
        Some(Ok(readiness)) => {
            for gap in &readiness.gaps {
                report_gap(gap, status);
            }
            database.standby_gaps = Some(readiness.gaps.clone());
        }
        Some(Err(error)) => status.error(
            Unknown,
            "Standby",
            format!("not checked: {}", error.problem()),
        ),
        None => {}
    }
    status.database = Some(database);
}

/// Whether the database is new, and its operator has reached it.
fn is_starting(snapshot: &Snapshot) -> bool {
    let mut databases = snapshot.objects(kinds::FOUNDATIONDB_CLUSTER).iter();
    databases.any(|database| {
        let created = database.time("/metadata/creationTimestamp");
        database.is("/status/health/available")
            && created.is_some_and(|time| since(time) < MAX_START)
    })
}

fn report_gap(gap: &Gap, status: &mut ClusterStatus) {
    let (kind, name) = match (gap.state, gap.need) {
        (GapState::Unknown, need) => (Unknown, format!("{need:?} of the standby")),
        // Only this cause has figures. Each other one is a fixed sentence that names an object.
        (GapState::Missing, Need::Images) => (Missing, "Images of the standby".to_owned()),
        (GapState::Missing, _) => (Missing, gap.cause.clone()),
    };
    let cause = format!("{gap}. {}", standby::advice());
    status.error_of(kind, [name], "Standby", cause);
}

fn read(
    cluster: &Cluster,
    sample: &HealthReport,
    database: &mut Database,
    status: &mut ClusterStatus,
) {
    if !sample.is_available {
        database.health = DatabaseHealth::Unavailable;
        return status.error(Down, "Database", "unavailable: it does not answer `fdbcli`");
    }
    database.health = if sample.is_healthy {
        DatabaseHealth::Healthy
    } else {
        DatabaseHealth::Degraded
    };
    if !sample.is_healthy {
        status.error(
            Failing,
            "Database",
            "some data has fewer replicas than configured",
        );
    }
    if let Some(free) = sample.free_disk.filter(|free| *free < MIN_FREE_DISK) {
        status.error(
            Full,
            "Database",
            format!(
                "a volume is {:.0}% full. Raise database.volume_size",
                (1.0 - free) * 100.0
            ),
        );
    }

    database.identity = sample.identity.map(|identity| format!("{identity:08x}"));
    database.epoch = sample.epoch;
    database.fenced = sample.is_fenced;
    if database.fenced == Some(true) {
        // `copies` reports a fenced database. Its lock and its stopped backup and replication are
        // intended, and no further problems.
        return;
    }

    let is_standby = database.role == Some(Role::Standby);
    if !is_standby && sample.is_locked {
        status.error(
            Locked,
            "Database",
            "locked: a failover or a restore is not finished",
        );
    }

    if let Some(withheld) = sample.withheld.filter(|_| !is_standby) {
        let cause = match withheld {
            Withheld::ForCheck => "new, and closed until its bucket has been read. If that takes \
                                   minutes, read the log of the Deployment fdb-backup-agent"
                .to_owned(),
            Withheld::ForBackup => format!(
                "new, and closed because its bucket has a backup. {}",
                withheld_advice(cluster)
            ),
        };
        // It starts no backup meanwhile.
        return status.error(Locked, "Database", cause);
    }

    let age = sample
        .backup_lag
        .map(|lag| lag.saturating_add(since(sample.time.into())));
    database.backup_age_seconds = age.map(|age| age.as_secs());
    match age {
        _ if cluster.backup_bucket().is_none() => {}
        _ if !sample.has_backup_agent => status.error(Missing, "Backup", "no agent runs"),
        _ if is_standby => {}
        _ if !sample.is_backup_running => status.error(Down, "Backup", "stopped"),
        Some(age) if age > MAX_BACKUP_LAG => status.error(
            Behind,
            "Backup",
            format!("the latest restorable point is {} old", short(age)),
        ),
        Some(_) => {}
        None => status.warning(
            "Backup",
            "its first snapshot is not complete, so nothing can be restored",
        ),
    }

    let has_copy = sample.has_complete_copy;
    let lag = if is_standby && has_copy {
        sample.heartbeat_age
    } else {
        sample.replication_lag
    };
    database.replication_lag_seconds = lag.map(|lag| lag.as_secs());
    if let Some(lag) = lag.filter(|lag| *lag > MAX_REPLICATION_LAG) {
        status.error(
            Behind,
            "Replication",
            format!("the standby is {} behind", short(lag)),
        );
    }
    if is_standby && !has_copy {
        status.error(
            Missing,
            "Replication",
            "this standby has no complete copy, or its agents have stopped, as they do without the \
             active region. `flux inferadb failover` with `--dry-run` shows whether it can take over",
        );
    } else if is_standby && lag.is_none() {
        status.error(
            Unknown,
            "Replication",
            "the copy has no heartbeat, so its age is unknown",
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_the_limits_of_the_alerts() {
        let above = |metric: &str, limit: Duration| format!("({metric}) > {} ", limit.as_secs());
        let disk = format!("(fdb_least_free_disk_ratio) < {MIN_FREE_DISK} ");
        let sample = above("fdb_status_timestamp_seconds", MAX_SAMPLE_AGE);
        let backup = above("fdb_backup_lag_seconds", MAX_BACKUP_LAG);
        let replication = above("fdb_dr_lag_seconds", MAX_REPLICATION_LAG);
        let heartbeat = above("fdb_heartbeat_age_seconds", MAX_REPLICATION_LAG);
        for (file, comparison) in [
            ("base/alerts", disk),
            ("base/alerts", sample),
            ("shared/backup-alerts", backup),
            ("shared/alerts", replication),
            ("roles/standby/alerts", heartbeat),
        ] {
            let path = test_support::repository().join(format!("flux/database/{file}.yaml"));
            let alerts = std::fs::read_to_string(path).unwrap().replace('\n', " ");
            // Each selector leaves out the series of apps.
            let alerts = alerts.replace(r#"{namespace!~"${APP_NAMES}"}"#, "");
            assert!(alerts.contains(&comparison), "{file} lacks {comparison}");
        }
    }
}
