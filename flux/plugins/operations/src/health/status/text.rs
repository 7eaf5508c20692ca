//! The status as one screen.

use std::fmt::Write as _;
use std::time::Duration;

use super::model::{
    ClusterStatus, Database, DatabaseHealth, Etcd, FleetStatus, Ratio, ReplicationPath, Revision,
    Severity, State,
};
use crate::output::duration::{parse_time, short, until};
use crate::output::{Report, Table, one_line};

const HEADINGS: &[&str] = &[
    "CLUSTER",
    "STATE",
    "NODES",
    "ETCD",
    "TALOS",
    "KUBERNETES",
    "REVISION",
    "DATABASE",
    "LAG",
    "BACKUP",
    "CERTS",
];
const COPY_HEADINGS: &[&str] = &["CLUSTER", "IDENTITY", "EPOCH", "PATH", "SERVICES"];
const POSTGRES_HEADINGS: &[&str] = &["CLUSTER", "POSTGRESQL", "READY", "RESTORABLE FROM", "UNTIL"];
const APP_HEADINGS: &[&str] = &["CLUSTER", "APP", "WORKLOAD", "READY", "IMAGES"];
const BUDGET_HEADINGS: &[&str] = &["CLUSTER", "REMAINING ERROR BUDGETS"];
const MAX_PROBLEMS: usize = 8;
pub(super) const MAX_CAUSE: usize = 700;

impl Report for FleetStatus {
    fn text(&self) -> String {
        let mut table = Table::new(HEADINGS);
        for cluster in &self.clusters {
            table.row(&row(cluster));
        }
        let mut text = table.text();
        text += &section(COPY_HEADINGS, self.clusters.iter().filter_map(copy));
        text += &section(APP_HEADINGS, self.clusters.iter().flat_map(apps));
        text += &section(POSTGRES_HEADINGS, self.clusters.iter().flat_map(postgres));
        text += &section(
            BUDGET_HEADINGS,
            self.clusters.iter().filter_map(error_budgets),
        );
        for cluster in self
            .clusters
            .iter()
            .filter(|cluster| !cluster.problems.is_empty())
        {
            let _ = writeln!(text, "\n{}", cluster.name);
            for problem in cluster.problems.iter().take(MAX_PROBLEMS) {
                let mark = if problem.severity == Severity::Error {
                    '✗'
                } else {
                    '!'
                };
                let _ = writeln!(
                    text,
                    "  {mark} {}: {}",
                    problem.subject,
                    one_line(&problem.cause, MAX_CAUSE)
                );
            }
            if let Some(more @ 1..) = cluster.problems.len().checked_sub(MAX_PROBLEMS) {
                let _ = writeln!(text, "  … and {more} more, which `--output json` lists");
            }
        }
        for gaps in (self.recovery_gaps).chunk_by(|a, b| a.environment == b.environment) {
            let name = gaps.first().map_or("", |gap| &gap.environment);
            let _ = writeln!(text, "\nA failover or a restore of {name} would lack:");
            for gap in gaps {
                let _ = writeln!(text, "  - {}", one_line(&gap.lack, MAX_CAUSE));
            }
        }
        text
    }
}

/// Returns a table after an empty line, or nothing if it has no rows.
fn section(headings: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let mut rows = rows.peekable();
    if rows.peek().is_none() {
        return String::new();
    }
    let mut table = Table::new(headings);
    rows.for_each(|cells| table.row(&cells));
    format!("\n{}", table.text())
}

fn copy(cluster: &ClusterStatus) -> Option<Vec<String>> {
    let database = cluster.database.as_ref()?;
    let epoch = database.epoch.map(|epoch| epoch.to_string());
    let path = database.replication_path.map(|path| match path {
        ReplicationPath::Direct => "direct",
        ReplicationPath::PeerRelay => "peer relay",
        ReplicationPath::PublicRelay => "public relay",
    });
    let services = database.standby_gaps.as_ref().map(|gaps| {
        if gaps.is_empty() {
            "prepared"
        } else {
            "not prepared"
        }
    });
    let cells = [
        database.identity.as_deref(),
        epoch.as_deref(),
        path,
        services,
    ];
    cells.iter().any(Option::is_some).then(|| {
        let cells = cells.map(|cell| cell.unwrap_or("-").to_owned());
        std::iter::once(cluster.name.clone()).chain(cells).collect()
    })
}

fn apps(cluster: &ClusterStatus) -> Vec<Vec<String>> {
    let mut rows = Vec::new();
    for app in &cluster.apps {
        let mut row = |cells: [&str; 3]| {
            let all = [cluster.name.as_str(), &app.name].into_iter().chain(cells);
            rows.push(all.map(str::to_owned).collect());
        };
        if app.workloads.is_empty() {
            row(["-"; 3]);
        }
        for workload in &app.workloads {
            let ready = workload.pods.map_or_else(|| "-".to_owned(), ratio);
            row([&workload.name, &ready, &workload.images.join(", ")]);
        }
    }
    rows
}

fn postgres(cluster: &ClusterStatus) -> impl Iterator<Item = Vec<String>> {
    cluster.postgres.iter().map(|it| {
        vec![
            cluster.name.clone(),
            it.name.clone(),
            ratio(it.instances),
            it.restorable_from
                .clone()
                .unwrap_or_else(|| "no backup".to_owned()),
            it.restorable_until
                .clone()
                .unwrap_or_else(|| "-".to_owned()),
        ]
    })
}

fn row(cluster: &ClusterStatus) -> Vec<String> {
    let state = match cluster.state {
        State::Healthy => "healthy",
        State::Warning => "warning",
        State::Degraded => "degraded",
        State::Unreachable => "unreachable",
        State::NotFound => "not found",
    };
    let seconds = |read: fn(&Database) -> Option<u64>| {
        cluster
            .database
            .as_ref()
            .and_then(read)
            .map(Duration::from_secs)
            .map(short)
    };
    let expiry = cluster
        .certificate
        .as_ref()
        .and_then(|certificate| parse_time(&certificate.expires))
        .map(until);
    let cells = [
        Some(cluster.name.clone()),
        Some(state.to_owned()),
        cluster.nodes.map(ratio),
        cluster.etcd.as_ref().map(etcd),
        versions(&cluster.talos_versions),
        versions(&cluster.kubernetes_versions),
        cluster.revision.as_ref().map(revision),
        cluster.database.as_ref().map(database),
        seconds(|database| database.replication_lag_seconds),
        seconds(|database| database.backup_age_seconds),
        expiry.map(|left| {
            if left.is_zero() {
                "expired".to_owned()
            } else {
                short(left)
            }
        }),
    ];
    cells
        .into_iter()
        .map(|cell| cell.unwrap_or_else(|| "-".to_owned()))
        .collect()
}

fn error_budgets(cluster: &ClusterStatus) -> Option<Vec<String>> {
    let budgets: Vec<String> = cluster
        .error_budgets
        .as_ref()?
        .iter()
        .map(|(slo, left)| {
            // A young cluster can be thousands of budgets below zero.
            if *left < 0.0 {
                format!("{slo} used up")
            } else {
                format!("{slo} {:.0}%", left * 100.0)
            }
        })
        .collect();
    (!budgets.is_empty()).then(|| vec![cluster.name.clone(), budgets.join(", ")])
}

fn ratio(Ratio { ready, total }: Ratio) -> String {
    format!("{ready}/{total}")
}

fn etcd(etcd: &Etcd) -> String {
    etcd.members.map_or_else(
        || if etcd.has_quorum { "up" } else { "down" }.to_owned(),
        ratio,
    )
}

fn versions(versions: &[String]) -> Option<String> {
    if versions.len() > 1 {
        Some("mixed".to_owned())
    } else {
        versions.first().cloned()
    }
}

fn revision(revision: &Revision) -> String {
    let comparison = match (revision.commits_behind, &revision.latest) {
        (Some(0), _) => "current".to_owned(),
        (Some(commits), _) => format!("{commits} behind"),
        (None, Some(_)) => "differs".to_owned(),
        (None, None) => "?".to_owned(),
    };
    format!("{:.7} {comparison}", revision.applied)
}

fn database(database: &Database) -> String {
    let health = match database.health {
        _ if database.fenced == Some(true) => "fenced",
        DatabaseHealth::Healthy => "healthy",
        DatabaseHealth::Degraded => "degraded",
        DatabaseHealth::Unavailable => "unavailable",
        DatabaseHealth::Starting => "starting",
        DatabaseHealth::Unknown => "unknown",
    };
    database
        .role
        .as_ref()
        .map_or_else(|| health.to_owned(), |role| format!("{role}, {health}"))
}
