//! Prometheus evaluates the rules for the volumes, Jobs and databases of apps.

use serde_json::{Value, json};

use super::shop;
use crate::environments::app_alerts::{assert_rules, series};
use crate::environments::user::User;

const LAST_BACKUP: &str = "barman_cloud_cloudnative_pg_io_last_available_backup_timestamp";
const LAST_FAILURE: &str = "barman_cloud_cloudnative_pg_io_last_failed_backup_timestamp";
const STUCK: &str = "PostgresStandbyStuck";

/// Each series has a name, further labels and values. `alert` is the only one that fires in `minute`.
fn case(name: &str, inputs: &[(&str, &str, &str)], minute: u32, alert: Option<&str>) -> Value {
    let inputs = inputs.iter().map(|(name, labels, values)| {
        series(name, &format!(r#"namespace="shop", {labels}"#), values)
    });
    let firing = alert.iter().map(|alert| {
        let severity = if *alert == STUCK {
            "warning"
        } else {
            "critical"
        };
        let labels = format!(r#"{{alertname="{alert}", namespace="shop", severity="{severity}"}}"#);
        json!({ "labels": labels, "value": 1 })
    });
    json!({
        "name": name,
        "interval": "1m",
        "input_series": inputs.collect::<Value>(),
        "promql_expr_test": [{
            "expr": r#"count by (alertname, namespace, severity) (ALERTS{alertstate="firing"})"#,
            "eval_time": format!("{minute}m"),
            "exp_samples": firing.collect::<Value>(),
        }],
    })
}

fn volumes_and_jobs() -> Vec<Value> {
    let claim = r#"persistentvolumeclaim="data""#;
    let volume = |free| {
        [
            ("kubelet_volume_stats_capacity_bytes", claim, "100x60"),
            ("kubelet_volume_stats_available_bytes", claim, free),
        ]
    };
    let failed = (
        "kube_job_failed",
        r#"job_name="a", condition="true""#,
        "1x60",
    );
    let owner = r#"job_name="a", owner_kind="CronJob", owner_name="report""#;
    let of_cron_job = |last_success| {
        let time = "kube_cronjob_status_last_successful_time";
        [
            failed,
            ("kube_job_owner", owner, "1x60"),
            ("kube_job_created", r#"job_name="a""#, "100x60"),
            (time, r#"cronjob="report""#, last_success),
        ]
    };
    // The same series but for one label, as an app can export it.
    let double = format!(r#"{owner}, cronjob="forged""#);
    let with_double = [
        &of_cron_job("50x60")[..],
        &[("kube_job_owner", &double, "1x60")],
    ]
    .concat();
    vec![
        case("enough space", &volume("11x60"), 30, None),
        case("filling", &volume("9x60"), 30, Some("AppVolumeFilling")),
        case("a migration", &[failed], 30, Some("AppJobFailed")),
        case("last run", &of_cron_job("50x60"), 30, Some("AppJobFailed")),
        case("a double", &with_double, 30, Some("AppJobFailed")),
        case("an earlier run", &of_cron_job("200x60"), 30, None),
    ]
}

fn volume_backups() -> Vec<Value> {
    let claim = r#"persistentvolumeclaim="data""#;
    let of_claim = |name, label: &str| {
        series(
            name,
            &format!(r#"namespace="shop", {claim}, {label}"#),
            "1x2000",
        )
    };
    let bound = |name, other: Option<Value>, alert| {
        let mut case = case(name, &[], 32 * 60, alert);
        let phase = of_claim(
            "kube_persistentvolumeclaim_status_phase",
            r#"phase="Bound""#,
        );
        case["input_series"] = [phase].into_iter().chain(other).collect();
        case
    };
    let backup = |path: &str, times| {
        let labels = format!(r#"namespace="shop", path="/data/{path}""#);
        Some(series("kube_volume_backup_time", &labels, times))
    };
    let job = r#"job_name="backup-volumes-backup-x2x4z-0""#;
    let failed = format!(r#"{job}, condition="true""#);
    let failure = [
        ("kube_job_failed", failed.as_str(), "1x2000"),
        ("kube_job_created", job, "0x2000"),
    ];
    let of_postgres = of_claim(
        "kube_persistentvolumeclaim_labels",
        r#"label_cnpg_io_cluster="postgres""#,
    );
    let left_out = of_claim(
        "kube_persistentvolumeclaim_annotations",
        r#"annotation_k8up_io_backup="false""#,
    );
    let (old, daily) = (Some("VolumeBackupOld"), "0x1440 86400x560");
    vec![
        bound("daily backups", backup("data", daily), None),
        bound("the backups have ended", backup("data", "0x2000"), old),
        bound("only another claim has any", backup("other", daily), old),
        bound("a claim of PostgreSQL", Some(of_postgres), None),
        bound("a claim that needs none", Some(left_out), None),
        case("a failed backup", &failure, 30, Some("VolumeBackupFailed")),
        case("an earlier failed backup", &failure, 32 * 60, None),
    ]
}

fn databases() -> Vec<Value> {
    let pod = r#"pod="postgres-1""#;
    let up = ("cnpg_collector_up", pod, "1x1700");
    let backups = |failure| {
        [
            up,
            (LAST_BACKUP, pod, "60x1700"),
            (LAST_FAILURE, pod, failure),
        ]
    };
    let archive = |count| {
        let waiting = r#"pod="postgres-1", value="ready""#;
        [
            ("cnpg_collector_pg_wal_archive_status", waiting, "3x60"),
            ("cnpg_pg_stat_archiver_archived_count", pod, count),
        ]
    };
    let (old, stalled) = (Some("PostgresBackupOld"), Some("PostgresArchivingStalled"));
    vec![
        case("an earlier failure", &backups("30x1700"), 26 * 60, None),
        case(
            "failed",
            &backups("90x60"),
            30,
            Some("PostgresBackupFailed"),
        ),
        case("no schedule", &backups("0x1700"), 28 * 60, old),
        case("no plugin", &[up], 70, old),
        case("a busy archiver", &archive("0+1x60"), 30, None),
        case("a stuck archiver", &archive("7x60"), 30, stalled),
    ]
}

fn standbys() -> Vec<Value> {
    let pod = r#"pod="postgres-1""#;
    let slot = |in_recovery, active, bytes| {
        let slot = r#"pod="postgres-1", slot_name="_cnpg_postgres_2""#;
        [
            ("cnpg_pg_replication_in_recovery", pod, in_recovery),
            ("cnpg_pg_replication_slots_active", slot, active),
            ("cnpg_pg_replication_slots_pg_wal_lsn_diff", slot, bytes),
        ]
    };
    let lag = [("cnpg_pg_replication_lag", pod, "0+60x60")];
    vec![
        case("streaming", &slot("0x60", "1x60", "1000x60"), 30, None),
        case("a drain", &slot("0x60", "1x20 0x40", "0x60"), 30, None),
        case("a standby's copy", &slot("1x60", "0x60", "0x60"), 30, None),
        case("gone", &slot("0x60", "0x60", "0x60"), 30, Some(STUCK)),
        case("slow", &slot("0x60", "1x60", "2e9x60"), 30, Some(STUCK)),
        case("no replay", &lag, 30, Some(STUCK)),
    ]
}

#[test]
#[ignore = "exhaustive, needs kustomize, promtool"]
fn a_risk_to_the_data_of_an_app_pages() {
    let cases = [volumes_and_jobs(), databases(), standbys()].concat();
    let files = ["apps", "postgres", "postgres-standbys"];
    let user = shop("--postgres");
    assert_rules(&user, &files, &cases);
    // These cases last more than a day, which would take long with all rules.
    assert_rules(&user, &["volume-backups"], &volume_backups());
}

/// An app can export a series with any name, and with any label but `namespace`.
#[test]
#[ignore = "needs kustomize, promtool"]
fn an_app_cannot_hide_an_outage_of_the_platform() {
    let outage = [
        ("etcd_server_has_leader", "", "0x60"),
        ("etcd_mvcc_db_total_size_in_bytes", "", "100x60"),
        ("etcd_server_quota_backend_bytes", "", "100x60"),
        (
            "kube_node_labels",
            r#"node="a", label_topology_kubernetes_io_zone="a""#,
            "1x60",
        ),
        (
            "kube_node_labels",
            r#"node="b", label_topology_kubernetes_io_zone="b""#,
            "1x60",
        ),
        (
            "kube_node_status_condition",
            r#"node="a", condition="Ready", status="true""#,
            "1x60",
        ),
        (
            "kube_node_status_condition",
            r#"node="b", condition="Ready", status="true""#,
            "1x60",
        ),
        ("zone:ready_nodes:sum", r#"zone="c""#, "2x5"),
    ];
    let forged = [
        ("etcd_server_has_leader", ""),
        ("up", r#"job="apiserver""#),
        ("up", r#"job="envoy-gateway-system/envoy-public""#),
        (
            "kube_node_labels",
            r#"node="c", label_topology_kubernetes_io_zone="c""#,
        ),
        (
            "kube_node_status_condition",
            r#"node="c", condition="Ready", status="true""#,
        ),
    ];
    let outage = outage.map(|(name, labels, values)| series(name, labels, values));
    let forged = forged
        .map(|(name, labels)| series(name, &format!(r#"namespace="shop", {labels}"#), "1x60"));
    let alerts = [
        "EtcdNoQuorum",
        "EtcdRefusesWrites",
        "GatewayDown",
        "KubernetesAPIDown",
        "ZoneDown",
    ];
    let firing =
        alerts.map(|name| json!({ "labels": format!(r#"{{alertname="{name}"}}"#), "value": 1 }));
    let case = json!({
        "interval": "1m",
        "input_series": outage.iter().chain(&forged).collect::<Vec<_>>(),
        "promql_expr_test": [{
            "expr": r#"count by (alertname) (ALERTS{alertstate="firing", severity="critical"})"#,
            "eval_time": "30m",
            "exp_samples": firing,
        }],
    });
    let user = User::new();
    let options = "--components monitoring --set apps.shop.hosts=[example.com]";
    user.init_for_apps("production", "digitalocean", options);
    assert_rules(&user, &["gateway", "machines", "nodes"], &[case]);
}

/// Otherwise, Prometheus would give all its series the namespace of the object.
#[test]
#[ignore = "exhaustive, needs kustomize"]
fn only_the_monitors_of_apps_are_confined_to_their_namespace() {
    for home in ["aws", "digitalocean", "gcp"] {
        let user = User::new();
        let options = "--image-repository ghcr.io/acme --image-signer https://github.com/acme/sign \
                       --with tailscale,postgres --set apps.shop.hosts=[example.com]";
        user.init_for_apps("production", home, options);
        let objects = user.objects("qa-fra1");
        let values = &objects.get("HelmRelease", "kube-prometheus-stack")["spec"]["values"];
        let spec = &values["prometheus"]["prometheusSpec"];
        assert_eq!(spec["enforcedNamespaceLabel"], "namespace");
        assert!(spec["enforcedSampleLimit"].as_u64() > Some(0), "{home}");
        let excluded = spec["excludedFromEnforcement"].as_array().unwrap();
        for kind in ["PodMonitor", "Probe", "PrometheusRule", "ServiceMonitor"] {
            for object in objects.of_kind(kind) {
                let entry = json!({
                    "group": "monitoring.coreos.com",
                    "resource": format!("{}s", kind.to_lowercase()),
                    "namespace": object["metadata"]["namespace"],
                });
                assert!(excluded.contains(&entry), "{home}: {entry}");
            }
        }
    }
}

/// Alertmanager gives an alert to the receiver of its route, or else to that of the root.
#[test]
#[ignore = "needs kustomize"]
fn every_alert_has_a_recipient_with_each_kind_of_receiver() {
    let email = r#"{"to":"a@example.com","from":"b@example.com","smtp_host":"smtp.example.com","smtp_port":2587,"smtp_username":"b"}"#;
    for (kind, value) in [
        ("webhook", "true"),
        ("slack", "true"),
        ("pagerduty", "true"),
        ("email", email),
    ] {
        let user = User::new();
        let options = format!("--components monitoring --set alerts.{kind}={value}");
        user.init_for_apps("production", "digitalocean", &options);
        let objects = user.objects("qa-fra1");
        let values = &objects.get("HelmRelease", "kube-prometheus-stack")["spec"]["values"];
        let config = &values["alertmanager"]["config"];
        let root = &config["route"];
        for route in root["routes"].as_array().unwrap().iter().chain([root]) {
            let name = route.get("receiver").unwrap_or(&root["receiver"]);
            let mut receivers = config["receivers"].as_array().unwrap().iter();
            let receiver = receivers.find(|it| it["name"] == *name).unwrap();
            assert!(
                receiver[format!("{kind}_configs")][0].is_object()
                    || route["matchers"] == json!([r#"alertname = "Watchdog""#]),
                "{kind}: {route}"
            );
        }
    }
}
