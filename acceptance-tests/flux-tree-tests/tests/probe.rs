//! The scripts of the probe, against the stand-in for the gateway and the services.

use std::fs;
use std::process::Command;

use stand_in::{Fault, Services};
use tempfile::TempDir;
use test_support::repository;

const NAME: &str = "api.example.com";

struct Probe {
    services: Services,
    directory: TempDir,
}

impl Probe {
    fn start(certified_name: &str) -> Self {
        Self {
            services: Services::start(certified_name, "nyc1"),
            directory: TempDir::new().unwrap(),
        }
    }

    fn run(&self, script: &str) -> String {
        let output = Command::new("bash")
            .args(["-c", script])
            .current_dir(&self.directory)
            .env("SCRIPTS", repository().join("flux/common/probe"))
            .env("PUBLIC_NAME", NAME)
            .env("GATEWAY", format!("127.0.0.1:{}", self.services.port()))
            .output()
            .unwrap();
        assert!(
            output.status.success() && output.stderr.is_empty(),
            "{output:?}"
        );
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(
            !self.services.secrets().iter().any(|it| text.contains(it)),
            "{text}"
        );
        text
    }

    /// Returns the hops at which control and the engine fail.
    fn check(&self) -> Vec<String> {
        self.run(r#"bash "$SCRIPTS/check.sh""#);
        let metrics = fs::read_to_string(self.directory.path().join("metrics")).unwrap();
        let hops: Vec<String> = metrics
            .lines()
            .filter_map(|line| Some(line.split_once("hop=\"")?.1.split_once('"')?.0.to_owned()))
            .collect();
        assert_eq!(metrics.matches("} 0\n").count(), hops.len(), "{metrics}");
        hops
    }

    /// Returns the answer to Flagger's webhook.
    fn webhook(&self, service: &str) -> String {
        let body = format!(r#"{{"name":"inferadb-{service}"}}"#);
        let request = format!(
            "POST /canary HTTP/1.1\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        self.run(&format!(
            r#"printf %s '{request}' | bash "$SCRIPTS/serve.sh""#
        ))
    }
}

#[test]
#[ignore = "needs jq, openssl"]
fn names_the_hop_and_recovers_with_the_same_user() {
    let probe = Probe::start(NAME);
    assert_eq!(probe.check(), [] as [String; 0]);
    assert_eq!(probe.services.allowed_checks(), 1);
    let records = probe.services.records();
    for (fault, hops) in [
        (Fault::ForbiddenAddress, ["allow list"; 2].as_slice()),
        (Fault::GatewayAnswers(500, ""), &["route or policy"; 2]),
        (Fault::GatewayAnswers(404, ""), &["route"; 2]),
        (Fault::GatewayAnswers(429, ""), &["rate limit service"; 2]),
        (Fault::EngineDown, &["engine"]),
        (Fault::RefusesTokens, &["engine"]),
        (Fault::EchoesCredentials, &["engine"]),
        (Fault::ControlDown, &["control"]),
        (Fault::WrongAudience, &["control"]),
    ] {
        probe.services.inject(fault);
        assert_eq!(probe.check(), hops, "{fault:?}");
    }
    probe.services.inject(None);
    probe.services.expire_sessions();
    assert_eq!(probe.check(), [] as [String; 0]);
    assert_eq!(probe.services.records(), records);

    probe.services.lose_data();
    assert_eq!(probe.check(), ["control"]);
    assert_eq!(probe.check(), [] as [String; 0]);
    probe.run(r#"source "$SCRIPTS/client.sh"; delete_account"#);
    assert_eq!(probe.services.records(), 0);

    assert_eq!(Probe::start("other.example.com").check(), ["certificate"]);
}

#[test]
#[ignore = "needs jq, openssl"]
fn only_a_canary_that_serves_passes() {
    let probe = Probe::start(NAME);
    for service in ["engine", "control"] {
        let answer = probe.webhook(service);
        assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    }
    assert!(probe.services.allowed_checks() > 50);
    assert_eq!(probe.services.records(), 0);

    probe.check();
    for (service, fault, reason) in [
        ("engine", Some(Fault::RefusesTokens), "answered 401"),
        (
            "engine",
            Some(Fault::SlowEngine),
            "6 of 6 requests took more than 200 ms",
        ),
        ("control", Some(Fault::ControlDown), "answered 503"),
        ("dashboard", None, "request 1 to /login answered 404"),
        ("unknown", None, "no check"),
    ] {
        probe.services.inject(fault);
        let answer = probe.webhook(service);
        assert!(
            answer.starts_with("HTTP/1.1 412") && answer.contains(reason),
            "{answer}"
        );
    }
}

#[test]
#[ignore = "needs jq, openssl"]
fn recovers_from_every_lost_answer() {
    for part in ["session", "vault", "client", "certificate", "token"] {
        let probe = Probe::start(NAME);
        probe.check();
        fs::remove_file(probe.directory.path().join(part)).unwrap();
        assert!((0..2).any(|_| probe.check().is_empty()), "{part}");
    }
}

#[test]
#[ignore = "needs jq, openssl"]
fn does_not_register_at_each_check() {
    let probe = Probe::start(NAME);
    probe.check();
    for registers in [true, false] {
        probe.services.lose_data();
        probe.check();
        assert_eq!(probe.check().is_empty(), registers);
    }
    probe.run("touch -t 202001010000 started-over");
    assert!((0..2).any(|_| probe.check().is_empty()));
}
