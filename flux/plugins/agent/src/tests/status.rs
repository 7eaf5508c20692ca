//! The metrics, the server and the drain guard.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use serde_json::Value;
use tempfile::NamedTempFile;
use test_support::folders::files_below;
use test_support::repository;

use super::played::Pod;
use crate::context::host::Host as _;
use crate::http::{Server, serve};
use crate::status::Pages;

/// Serves a recorded status, with a heartbeat from 90 seconds ago.
async fn export(state: &str) -> (Pod, Pages, Server) {
    let recordings =
        repository().join("flux/plugins/flux-inferadb/tests/operations/database/recordings");
    let pod = Pod::new("stamp=deadbeef00000000.3.nyc1", "");
    let heartbeat = pod.machine.now().as_millis() - 90_000;
    pod.store("nyc1").add(&format!("heartbeat={heartbeat}"));
    let status = fs::read_to_string(recordings.join(format!("status-{state}.json")));
    pod.store("nyc1").set("status", &status.unwrap_or_default());
    let ca = NamedTempFile::new().unwrap();
    fs::write(
        &ca,
        rcgen::generate_simple_self_signed([]).unwrap().cert.pem(),
    )
    .unwrap();
    pod.machine
        .set("FDB_TLS_CA_FILE", ca.path().to_str().unwrap());

    let pages = Pages::new(pod.database("nyc1"));
    assert_eq!(pages.page("/metrics"), None);
    list_processes(&pod, &pages).await;
    let result = pages.sample(pod.database("nyc1")).await;
    assert_eq!(result.is_ok(), state != "missing");
    let served = pages.clone();
    let server = serve(([127, 0, 0, 1], 0).into(), move |path, _| served.page(path));
    (pod, pages, server.unwrap())
}

async fn list_processes(pod: &Pod, pages: &Pages) {
    let listed = pages.drain_guard.list_processes(pod.database("nyc1"));
    listed.await.unwrap();
}

fn guard(server: &Server) -> String {
    format!("drain-guard http://{}/drain", server.address)
}

/// Returns the line in the log.
async fn metrics(state: &str) -> BTreeMap<String, String> {
    let line = export(state).await.0.machine.take_log();
    let pairs = line.split(' ').map(|pair| pair.split_once('=').unwrap());
    pairs
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}

#[tokio::test]
async fn the_exporter_tells_the_recorded_states_apart() {
    for (state, expected) in [
        (
            "active",
            "database_locked=0 backup_running=1 backup_restorable=1 dr_complete_copy=0 \
             commit_probe_success=1 identity=3735928559 epoch=3 fenced=0",
        ),
        (
            "standby",
            "database_locked=1 dr_complete_copy=1 dr_lag_seconds= commit_probe_success=1",
        ),
        (
            "standby-without-link",
            "dr_complete_copy=1 backup_running=0 backup_lag_seconds= heartbeat_age_seconds=90",
        ),
        ("restored", "database_locked=1 dr_complete_copy=0"),
        (
            "unavailable",
            "database_available=0 coordinators_unreachable=1 read_probe_success=0 backup_workers=",
        ),
        ("missing", "database_available=0 coordinators=0"),
        (
            "double-without-a-zone",
            "database_available=1 coordinators_unreachable=1 fault_tolerance_availability_nodes=0",
        ),
        (
            "three_data_hall-without-a-zone",
            "database_available=1 coordinators_unreachable=3 drain_allowed=0",
        ),
    ] {
        let metrics = metrics(state).await;
        for (name, value) in expected.split(' ').map(|it| it.split_once('=').unwrap()) {
            let actual = metrics
                .get(&format!("fdb_{name}"))
                .map_or("", String::as_str);
            assert_eq!(actual, value, "{state}: {name}");
        }
    }
    // The tests of the alerts and dashboards read this snapshot.
    insta::assert_snapshot!(
        "fdb-status",
        export("active").await.1.page("/metrics").unwrap()
    );
}

#[tokio::test]
async fn each_field_of_the_health_has_a_value_in_some_state() {
    let mut reports = Vec::new();
    for state in ["active", "standby"] {
        let (pod, _, server) = export(state).await;
        pod.machine.take_log();
        let request = format!("health http://{}/health", server.address);
        reports.push(serde_json::from_str::<Value>(&pod.succeeds(&request).await).unwrap());
    }
    for field in reports[0].as_object().unwrap().keys() {
        let is_set = |report: &Value| !report[field].is_null() && report[field] != false;
        assert!(reports.iter().any(is_set) || field == "isFenced", "{field}");
    }
    assert_eq!(reports[0]["isFenced"], false);
}

#[tokio::test]
async fn a_database_that_does_not_exist_yet_spends_no_error_budget() {
    let pod = Pod::new("", "");
    let empty = NamedTempFile::new().unwrap();
    let status = r#"{"cluster": {"recovery_state": {"name": "configuration_never_created"}}}"#;
    pod.store("nyc1").set("status", status);
    for file in ["nyc1", empty.path().to_str().unwrap()] {
        let pages = Pages::new(pod.database(file));
        let _ = pages.sample(pod.database(file)).await;
        let page = pages.page("/metrics").unwrap();
        assert!(page.contains("fdb_status_timestamp_seconds"), "{page}");
        assert!(
            !page.contains("probe") && !page.contains("available"),
            "{page}"
        );
    }
}

#[tokio::test]
async fn every_metric_of_an_alert_exists_and_is_missed_if_it_disappears() {
    let folders = ["flux/database", "flux/optional/foundationdb"];
    let files = folders
        .into_iter()
        .flat_map(|it| files_below(&repository().join(it)));
    let mut expressions = Vec::new();
    for file in files.filter(|it| it.to_string_lossy().ends_with("alerts.yaml")) {
        let rule: Value = serde_saphyr::from_str(&fs::read_to_string(file).unwrap()).unwrap();
        let groups = rule["spec"]["groups"].as_array().unwrap().iter();
        let rules = groups.flat_map(|group| group["rules"].as_array().unwrap());
        expressions.extend(rules.map(|rule| rule["expr"].as_str().unwrap().to_owned()));
    }
    let exported = metrics("active").await;
    let words = expressions
        .iter()
        .flat_map(|it| it.split(|c: char| !c.is_alphanumeric() && c != '_'));
    let is_ours = |word: &&str| {
        word.starts_with("fdb_")
            && !word.starts_with("fdb_operator_")
            && *word != "fdb_restore_test_success"
    };
    let used: Vec<&str> = words.filter(is_ours).collect();
    assert!(used.len() > 20);
    for word in used {
        assert!(exported.contains_key(word), "{word}");
        let requires = |text: &String| {
            let parts = text.rsplit_once("unless").or(text.split_once("absent"));
            parts.is_some_and(|it| it.1.contains(word))
        };
        assert!(
            expressions.iter().any(requires),
            "no alert fires without {word}"
        );
    }
}

#[tokio::test]
async fn drains_wait_unless_a_recent_status_allows_them() {
    let (pod, pages, server) = export("active").await;
    pod.machine.pass(90);
    pod.fails(&guard(&server), "out of date").await;
    list_processes(&pod, &pages).await;
    pod.succeeds(&guard(&server)).await;
    pod.machine.pass(1);
    pod.fails(&guard(&server), "out of date").await;
    for state in [
        "unavailable",
        "double-without-a-zone",
        "three_data_hall-without-a-zone",
    ] {
        let (pod, _, server) = export(state).await;
        pod.fails(&guard(&server), "drains wait").await;
        pod.fails(&(guard(&server) + "/log"), "drains wait").await;
    }
}

#[tokio::test]
async fn a_status_from_before_a_restart_allows_no_drain() {
    let (pod, pages, server) = export("active").await;
    for interface in ["first", "second", ""] {
        pod.succeeds(&guard(&server)).await;
        pod.store("nyc1").set("process", interface);
        list_processes(&pod, &pages).await;
        pod.fails(&guard(&server), "stopped or started").await;
        pages.sample(pod.database("nyc1")).await.unwrap();
    }
}

#[tokio::test]
async fn drains_wait_for_a_storage_server_whose_absence_the_data_does_not_show_yet() {
    let (pod, pages, server) = export("active").await;
    for index in 0..10 {
        pod.store("nyc1").add(&format!("serverList/{index}=1"));
    }
    pages.sample(pod.database("nyc1")).await.unwrap();
    pod.fails(&guard(&server), "not fully replicated").await;
    // That server's node may be the one that is drained.
    pod.succeeds(&(guard(&server) + "/log")).await;
}

/// The test's thread blocks, as it would in a call of the client library.
#[tokio::test]
async fn the_server_answers_beside_silent_clients_and_only_with_its_pages() {
    let (_pod, _, server) = export("active").await;
    let _silent = [(); 32].map(|()| TcpStream::connect(server.address).unwrap());
    for (request, status) in [
        ("GET /metrics", "200"),
        ("GET /live", "200"),
        ("GET /database", "404"),
        ("GET /../etc/passwd", "404"),
        ("POST /metrics", "404"),
    ] {
        let mut stream = TcpStream::connect(server.address).unwrap();
        write!(stream, "{request} HTTP/1.1\r\nHost: a\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        assert!(
            answer.starts_with(&format!("HTTP/1.1 {status} ")),
            "{request}: {answer}"
        );
    }
}
