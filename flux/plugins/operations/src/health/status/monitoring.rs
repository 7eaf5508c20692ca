//! Alerts, the probe's failures, error budgets and the replication's path, from Prometheus through
//! the API server's proxy.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_terminal::error::{Error, Result};
use serde_json::Value;

use super::model::{ClusterStatus, ProblemKind, ReplicationPath};
use crate::clients::kubernetes::Kubernetes;

const API: &str = "/api/v1/namespaces/monitoring/services/prometheus-operated:9090/proxy/api/v1";
/// `topk(1, sum(rate(tailscaled_inbound_bytes_total[5m])) by (path) > 0)`
const BUSIEST_PATH: &str =
    "query?query=topk(1,sum(rate(tailscaled_inbound_bytes_total%5B5m%5D))by(path)%3E0)";

/// The labels that say what an alert is about, and that no rollout changes. Alerts that only differ
/// in others, such as `pod` or `instance`, are counted.
const STABLE_LABELS: [&str; 6] = [
    "alertname",
    "namespace",
    "service",
    "name",
    "persistentvolumeclaim",
    "zone",
];

/// The answers of Prometheus' API.
pub(super) struct Monitoring {
    alerts: Value,
    budgets: Value,
    path: Value,
    probe_failures: Value,
}

impl Monitoring {
    /// Returns `None` if Flux has not installed Prometheus.
    pub(super) async fn read(api: &Kubernetes) -> Result<Option<Self>> {
        let read = async |path: &str| -> Result<Option<Value>> {
            let body = api.read(&format!("{API}/{path}")).await?;
            body.map(|body| {
                serde_json::from_str(&body).map_err(|_| Error::new("its answer is not JSON"))
            })
            .transpose()
        };
        let (alerts, budgets, path, probe_failures) = tokio::try_join!(
            read("alerts"),
            read("query?query=slo:period_error_budget_remaining:ratio"),
            read(BUSIEST_PATH),
            read("query?query=inferadb_probe_failure")
        )?;
        let (Some(alerts), Some(budgets), Some(path), Some(probe_failures)) =
            (alerts, budgets, path, probe_failures)
        else {
            return Ok(None);
        };
        Ok(Some(Self {
            alerts,
            budgets,
            path,
            probe_failures,
        }))
    }

    fn report_probe(&self, status: &mut ClusterStatus) {
        let mut services_by_hop: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for sample in items(&self.probe_failures["data"]["result"]) {
            let label = |name: &str| sample["metric"][name].as_str().unwrap_or("unknown");
            services_by_hop
                .entry(label("hop"))
                .or_default()
                .insert(label("service"));
        }
        for (hop, services) in services_by_hop {
            let names = Vec::from_iter(services.clone()).join(" and ");
            status.broken_hop(
                hop,
                services,
                format!(
                    "the probe's requests to {names} fail here. Run `kubectl -n inferadb logs \
                     deployment/probe`"
                ),
            );
        }
    }

    pub(super) fn report(&self, status: &mut ClusterStatus) {
        self.report_probe(status);
        let mut firing: BTreeMap<[&str; 4], Vec<String>> = BTreeMap::new();
        for alert in
            items(&self.alerts["data"]["alerts"]).filter(|alert| alert["state"] == "firing")
        {
            let fields = [
                &alert["labels"]["alertname"],
                &alert["labels"]["severity"],
                &alert["annotations"]["summary"],
                &alert["labels"]["hop"],
            ];
            let fields = fields.map(|field| field.as_str().unwrap_or_default());
            let labels = STABLE_LABELS.map(|key| alert["labels"][key].as_str().unwrap_or_default());
            firing.entry(fields).or_default().push(labels.join("/"));
        }
        if !firing.keys().any(|[name, ..]| *name == "Watchdog") {
            status.warning(
                "Alerts",
                "unknown: `Watchdog` does not fire, so Prometheus lacks its rules or its targets",
            );
        }
        for ([name, severity, summary, hop], affected) in firing {
            match severity {
                "none" | "info" => {}
                "critical" if !hop.is_empty() => {
                    let affected = affected.iter().map(String::as_str);
                    status.broken_hop(hop, affected, format!("{name}: {summary}"));
                }
                "critical" => {
                    status.error_of(
                        ProblemKind::Failing,
                        affected,
                        format!("Alert {name}"),
                        summary,
                    );
                }
                _ => status.warning(format!("Alert {name}"), summary),
            }
        }
        if let Some(database) = &mut status.database {
            database.replication_path = replication_path(&self.path);
        }
        status.error_budgets = Some(
            items(&self.budgets["data"]["result"])
                .filter_map(budget)
                .collect::<BTreeMap<_, _>>(),
        );
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The names are those of `Path` in tailscale/tailscale, wgengine/magicsock/magicsock.go.
fn replication_path(answer: &Value) -> Option<ReplicationPath> {
    match answer["data"]["result"][0]["metric"]["path"].as_str()? {
        "direct_ipv4" | "direct_ipv6" => Some(ReplicationPath::Direct),
        "peer_relay_ipv4" | "peer_relay_ipv6" => Some(ReplicationPath::PeerRelay),
        "derp" => Some(ReplicationPath::PublicRelay),
        _ => None,
    }
}

fn budget(sample: &Value) -> Option<(String, f64)> {
    let remaining = sample["value"][1]
        .as_str()?
        .parse::<f64>()
        .ok()
        .filter(|ratio| ratio.is_finite())?;
    Some((sample["metric"]["sloth_id"].as_str()?.to_owned(), remaining))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::health::status::FleetStatus;
    use crate::output::Report as _;

    /// Returns what follows the table of clusters.
    fn text(alerts: &[[&str; 3]], budgets: &[[&str; 2]]) -> String {
        let alert = |[name, severity, state]: &[&str; 3]| {
            let labels = json!({ "alertname": name, "severity": severity });
            json!({ "labels": labels, "annotations": { "summary": "Why." }, "state": state })
        };
        let sample = |[id, value]: &[&str; 2]| json!({ "metric": { "sloth_id": id }, "value": [1.5, value] });
        let monitoring = Monitoring {
            path: Value::Null,
            probe_failures: Value::Null,
            alerts: json!({ "data": { "alerts": alerts.iter().map(alert).collect::<Value>() } }),
            budgets: json!({ "data": { "result": budgets.iter().map(sample).collect::<Value>() } }),
        };
        let mut status = ClusterStatus {
            name: "prod-nyc1".to_owned(),
            ..Default::default()
        };
        monitoring.report(&mut status);
        FleetStatus {
            time: String::new(),
            clusters: vec![status],
            recovery_gaps: Vec::new(),
        }
        .text()
        .split_once("\n\n")
        .unwrap()
        .1
        .to_owned()
    }

    #[test]
    fn shows_firing_alerts_and_known_budgets() {
        let alerts = [
            ["Watchdog", "none", "firing"],
            ["TargetDown", "warning", "firing"],
            ["ServiceDown", "critical", "firing"],
            ["SpotNodeInterrupted", "info", "firing"],
            ["ZoneDown", "critical", "pending"],
        ];
        let budgets = [
            ["engine-latency", "0.874"],
            ["engine-availability", "-0.5"],
            ["control-availability", "NaN"],
        ];
        let expected = "\
CLUSTER    REMAINING ERROR BUDGETS
prod-nyc1  engine-availability used up, engine-latency 87%

prod-nyc1
  ✗ Alert ServiceDown: Why.
  ! Alert TargetDown: Why.
";
        assert_eq!(text(&alerts, &budgets), expected);
    }

    #[test]
    fn names_the_hops_of_the_probe_and_of_alerts() {
        let failure = |service| json!({ "metric": { "service": service, "hop": "certificate" } });
        let labels =
            json!({ "alertname": "RequestsRefused", "severity": "critical", "hop": "allow list" });
        let monitoring = Monitoring {
            alerts: json!({ "data": { "alerts": [{ "labels": labels, "state": "firing" }] } }),
            budgets: Value::Null,
            path: Value::Null,
            probe_failures: json!({ "data": { "result": [failure("engine"), failure("control")] } }),
        };
        let mut status = ClusterStatus::default();
        monitoring.report(&mut status);
        let subjects: Vec<_> = status.problems.iter().map(|it| &it.subject).collect();
        assert_eq!(
            subjects,
            ["Hop `certificate`", "Alerts", "Hop `allow list`"]
        );
        assert!(status.problems[0].cause.contains("control and engine"));
        assert_eq!(
            status.problems[0].affected,
            ["control at certificate", "engine at certificate"]
        );
    }

    #[test]
    fn an_unknown_path_is_not_direct() {
        let path = |name: &str| {
            replication_path(&json!({ "data": { "result": [{ "metric": { "path": name } }] } }))
        };
        assert_eq!(path("derp"), Some(ReplicationPath::PublicRelay));
        assert_eq!(path("peer_relay_ipv4"), Some(ReplicationPath::PeerRelay));
        assert_eq!(path("new"), None);
    }

    #[test]
    fn no_alert_at_all_is_a_problem() {
        assert!(text(&[], &[]).starts_with("prod-nyc1\n  ! Alerts: unknown"));
    }
}
