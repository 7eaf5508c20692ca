//! The scripts in `acceptance-tests/tests/load/k6`, under Node.js against the stand-in for the services.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use serde_json::{Value as Json, json};
use stand_in::{Fault, Services};
use test_support::repository;

fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir(repository().join("acceptance-tests/tests/load"));
    command
}

/// Runs a test with a fault that starts after its setup, and returns its summary.
fn run(test: &str, fault: Option<Fault>) -> (Json, Services) {
    let services = Services::start("127.0.0.1", "nyc1");
    let ca = tempfile::NamedTempFile::new().unwrap();
    fs::write(&ca, services.ca_certificate()).unwrap();
    let mut node = command("node");
    node.args(["node/run.js", &format!("k6/{test}.js")])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    node.env("BASE_URL", format!("https://127.0.0.1:{}", services.port()))
        .env("NODE_EXTRA_CA_CERTS", ca.path());
    let mut node = node.spawn().expect("install Node.js 26 or later");
    let mut lines = BufReader::new(node.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap);
    assert_eq!(lines.next().as_deref(), Some("ready"));
    services.inject(fault);
    assert!(node.wait().unwrap().success());
    (
        serde_json::from_str(&lines.next().unwrap()).unwrap(),
        services,
    )
}

fn is_crossed(summary: &Json, metric: &str) -> bool {
    summary["metrics"][metric]["thresholds"]
        .as_object()
        .is_some_and(|all| all.values().any(|crossed| crossed == true))
}

#[test]
#[ignore = "slow, needs node"]
fn scripts_have_the_types_of_k6() {
    for arguments in [["ci", "--no-audit"], ["run", "check"]] {
        assert!(
            command("npm")
                .args(arguments)
                .status()
                .expect("install Node.js 26 or later")
                .success()
        );
    }
}

#[test]
#[ignore = "slow, needs node"]
fn requests_pass_and_leave_nothing() {
    for (test, checks) in [("engine-check", 5), ("control-api", 0), ("full-flow", 5)] {
        let (summary, services) = run(test, None);
        assert!(
            !["checks", "engine_errors", "control_errors"]
                .iter()
                .any(|metric| is_crossed(&summary, metric)),
            "{summary}"
        );
        // A busy machine can make the stand-in slow.
        let is_slow = summary["metrics"]["engine_duration"]["p(99)"].as_f64() > Some(200.0);
        assert_eq!(
            is_crossed(&summary, "engine_duration"),
            is_slow,
            "{summary}"
        );
        assert_eq!(
            (services.allowed_checks(), services.records()),
            (checks, 0),
            "{test}"
        );
    }
}

#[test]
#[ignore = "slow, needs node"]
fn thresholds_fail_for_slow_or_failing_services() {
    for (test, fault, metric) in [
        ("engine-check", Fault::SlowEngine, "engine_duration"),
        ("engine-check", Fault::WrongAudience, "engine_errors"),
        ("engine-check", Fault::ForbiddenAddress, "checks"),
        ("control-api", Fault::ControlDown, "control_errors"),
        ("full-flow", Fault::SlowEngine, "engine_duration"),
        ("full-flow", Fault::LostWrites, "engine_errors"),
        ("full-flow", Fault::ControlDown, "control_errors"),
    ] {
        assert!(
            is_crossed(&run(test, Some(fault)).0, metric),
            "{test} with {fault:?}"
        );
    }
}

#[test]
#[ignore = "slow, needs node"]
fn the_comparison_fails_for_a_slower_run_and_without_a_baseline() {
    let folder = tempfile::tempdir().unwrap();
    let (mut summary, _) = run("control-api", None);
    for milliseconds in [100, 120, 130] {
        summary["metrics"]["control_duration"]["p(99)"] = json!(milliseconds);
        fs::write(
            folder.path().join(milliseconds.to_string()),
            summary.to_string(),
        )
        .unwrap();
    }
    for (files, code) in [
        (["100", "120"], 0),
        (["100", "130"], 1),
        (["missing", "100"], 2),
    ] {
        let status = command("node")
            .arg("compare.js")
            .args(files.map(|file| folder.path().join(file)))
            .status();
        assert_eq!(status.unwrap().code(), Some(code), "{files:?}");
    }
}
