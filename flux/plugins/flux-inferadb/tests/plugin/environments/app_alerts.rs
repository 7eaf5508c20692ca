//! Prometheus evaluates the rules that two apps get.

use std::process::Command;

use serde_json::{Value, json};

use super::user::User;
use crate::repo::Ran;

const RESPONSES: &str = "envoy_cluster_upstream_rq";

/// `values` is in promtool's notation, with a sample every 30 seconds.
pub(super) fn series(name: &str, labels: &str, values: &str) -> Value {
    json!({ "series": format!("{name}{{{labels}}}"), "values": values })
}

fn responses(app: &str, code: u16, values: &str) -> Value {
    let labels =
        format!(r#"envoy_cluster_name="httproute/{app}/web/rule/0", envoy_response_code="{code}""#);
    series(RESPONSES, &labels, values)
}

fn started(values: &str) -> Value {
    let labels = r#"envoy_cluster_name="httproute/shop/web/rule/0""#;
    series("envoy_cluster_upstream_rq_total", labels, values)
}

fn probe(app: &str, job: &str, values: &str) -> Value {
    series(
        "probe_success",
        &format!(r#"app="{app}", job="{job}""#),
        values,
    )
}

/// Returns a test in which `shop` has these series and `shop-2` works. `alerts` fire in `minute`.
fn case(name: &str, shop: &[Value], minute: u32, alerts: &[&str]) -> Value {
    let other = [
        probe("shop-2", "app-gateway", "1x240"),
        responses("shop-2", 200, "0+300x240"),
    ];
    let firing = alerts.iter().map(
        |alert| json!({ "labels": format!(r#"{{alertname="{alert}", app="shop"}}"#), "value": 1 }),
    );
    json!({
        "name": name,
        "interval": "30s",
        "input_series": ([shop, &other].concat()),
        "promql_expr_test": [{
            "expr": r#"count by (alertname, app) (ALERTS{alertstate="firing"})"#,
            "eval_time": format!("{minute}m"),
            "exp_samples": firing.collect::<Value>(),
        }],
    })
}

/// Each outage starts after an hour.
fn cases() -> Vec<Value> {
    let healthy = || probe("shop", "app-gateway", "1x240");
    let failing = |job| probe("shop", job, "1x120 0x120");
    let [before, during] = [
        responses("shop", 200, "0+300x120 36000x120"),
        responses("shop", 500, "_x120 0+300x120"),
    ];
    let latency = |le: &str, values| {
        let labels = format!(r#"envoy_cluster_name="httproute/shop/web/rule/0", le="{le}""#);
        series("envoy_cluster_upstream_rq_time_bucket", &labels, values)
    };
    let all_symptoms = [
        failing("app-gateway"),
        failing("app-public"),
        before.clone(),
        during.clone(),
    ];
    let usual = || started("0+300x240");
    let hanging = [healthy(), usual(), before.clone()];
    let failing_alone = [healthy(), usual(), before, during];
    let some_errors = [
        healthy(),
        usual(),
        responses("shop", 200, "0+300x120 36200+200x120"),
        responses("shop", 500, "_x120 0+100x120"),
    ];
    let impatient = [healthy(), usual(), responses("shop", 200, "0+240x240")];
    let one_error = [
        healthy(),
        started("_x119 0 1x120"),
        responses("shop", 500, "_x119 0 1x120"),
    ];
    let repaired = [
        healthy(),
        usual(),
        responses("shop", 200, "0+300x120 36000x10 36000+300x110"),
        responses("shop", 500, "_x120 0+300x10 3000x110"),
    ];
    let slow = [
        healthy(),
        latency("+Inf", "0+300x240"),
        latency("1000.0", "0+200x240"),
    ];
    let burning = [
        healthy(),
        usual(),
        responses("shop", 200, "0+288x240"),
        responses("shop", 500, "0+12x240"),
    ];
    let mut forged = all_symptoms.to_vec();
    for series in &mut forged {
        let selector = series["series"].as_str().unwrap();
        series["series"] = json!(selector.replacen('{', r#"{namespace="shop-2", "#, 1));
    }
    forged.push(healthy());
    vec![
        case("no clients", &[healthy()], 100, &[]),
        case(
            "no pods, or hanging ones",
            &[failing("app-gateway")],
            65,
            &["AppDown"],
        ),
        case(
            "a wrong record",
            &[healthy(), failing("app-public")],
            65,
            &["AppDown"],
        ),
        case("500 but healthy", &failing_alone, 65, &["AppDown"]),
        case("hanging but healthy", &hanging, 65, &["AppDown"]),
        case("never an answer", &[healthy(), usual()], 5, &["AppDown"]),
        case("a third fails", &some_errors, 80, &["AppDown"]),
        case("a fifth of the clients leaves", &impatient, 100, &[]),
        case("all symptoms", &all_symptoms, 70, &["AppDown"]),
        case("one stray request", &one_error, 64, &[]),
        case("after the repair", &repaired, 70, &[]),
        case("slow", &slow, 30, &["AppSlow"]),
        case("no probe", &[], 35, &["AppNotProbed"]),
        case("4% fail", &burning, 60, &["AppErrorBudgetBurning"]),
        case("another app forges them", &forged, 70, &[]),
    ]
}

#[test]
#[ignore = "needs kustomize, promtool"]
fn an_outage_fires_one_alert_that_names_its_app() {
    let user = User::new();
    let apps = "--set apps.shop.hosts=[example.com] --set apps.shop-2.hosts=[www.example.org]";
    user.init_for_apps(
        "trial",
        "digitalocean",
        &format!("--components monitoring {apps}"),
    );
    // Nothing else notices a wrong record or certificate. The probe must not ask before the record exists.
    let objects = user.objects("qa-fra1");
    let probe = objects.get("Probe", "app-public-shop-2");
    let target = &probe["spec"]["targets"]["staticConfig"]["static"][0];
    assert_eq!(target, "https://www.example.org/healthz/shop-2");
    let mut layers = objects.of_kind("Kustomization");
    layers.retain(|it| it["spec"]["dependsOn"][1]["readyExpr"].is_string());
    let components = layers[0]["spec"]["components"].to_string();
    assert!(components.contains("first-host"), "{components}");

    let files = ["app-shop", "app-shop-2", "probes-shop", "probes-shop-2"];
    assert_rules(&user, &files, &cases());
}

/// Runs promtool's tests on the PrometheusRules with these names.
pub(super) fn assert_rules(user: &User, files: &[&str], cases: &[Value]) {
    let objects = user.objects("qa-fra1");
    let write = |name: &&str| {
        let file = format!("{name}.json");
        let rules = &objects.get("PrometheusRule", name)["spec"];
        user.repo.write(&file, &rules.to_string());
        file
    };
    let files: Vec<String> = files.iter().map(write).collect();
    let tests = json!({ "rule_files": files, "evaluation_interval": "30s", "tests": cases });
    user.repo.write("tests.json", &tests.to_string());
    let mut promtool = Command::new("promtool");
    promtool
        .args(["test", "rules", "tests.json"])
        .current_dir(user.repo.path());
    let ran = Ran::new(&promtool.output().unwrap());
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
}
