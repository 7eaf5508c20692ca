//! The scripts of `flux/database`. The programs in `fake-database` play FoundationDB, DNS and HTTP servers from files in a
//! directory.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde_json::{Value as Json, json};
use tempfile::TempDir;
use test_support::repository;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::time::timeout;

use crate::tree::files;

const LIMIT: Duration = Duration::from_mins(1);

/// Otherwise, a script would fail with a message that the test hides.
pub(crate) fn require_jq() {
    assert!(Command::new("jq").arg("--version").output().is_ok(), "jq is not installed");
}

/// The directory that the fake programs read. It is also the scripts' working directory.
pub(crate) struct World(TempDir);

impl World {
    pub(crate) fn new() -> Self {
        require_jq();
        let world = Self(TempDir::new().unwrap());
        fs::create_dir(world.path("out")).unwrap();
        world.write("live.cluster", "live:a@host:4500:tls\n");
        world.write("standby.cluster", "standby:b@host:4500:tls\n");
        world
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    fn write(&self, name: &str, content: &str) {
        fs::write(self.path("new"), content).unwrap();
        fs::rename(self.path("new"), self.path(name)).unwrap();
    }

    fn remove(&self, name: &str) {
        fs::remove_file(self.path(name)).unwrap();
    }

    fn script(&self, name: &str, arguments: &[&str]) -> Command {
        let fake = repository().join("acceptance-tests/flux-tree/tests/fake-database");
        let mut bash = Command::new("bash");
        bash.arg(repository().join("flux/database/scripts").join(name))
            .args(arguments)
            .current_dir(self.0.path())
            .env("PATH", format!("{}:{}", fake.display(), std::env::var("PATH").unwrap()))
            .env("WORLD", self.0.path())
            .envs([("FDB_CLUSTER_FILE", "live.cluster"), ("FDB_BACKUP_URL", "blobstore://backup")])
            .envs([("WAIT_SECONDS", "0"), ("CHECK_SECONDS", "0.02")]);
        bash
    }

    fn assert_no_process_is_left(&self) {
        for id in self.read("processes").lines() {
            assert!(!Command::new("kill").args(["-0", id]).output().unwrap().status.success(), "process {id} still runs");
        }
    }
}

fn printed(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Turns `a=1 b=2` into the output of fdbcli's `getrange`.
fn keys(pairs: &str) -> String {
    pairs.split_whitespace().map(|pair| format!("`{}'\n", pair.replace('=', "' is `"))).collect::<Vec<_>>().concat()
}

#[test]
#[ignore = "needs jq"]
fn the_restore_test_compares_unchanged_keys_and_always_cleans_up() {
    for (live, backup, restorable, expected) in [
        ("a=secret b=2 c=3", Some("a=secret b=between c=3"), 500, "All 2 compared keys are equal.\nfdb_restore_test_success 1"),
        ("a=secret b=2 c=3", Some("a=other b=2 c=3"), 500, "1 of 2 keys are missing"),
        ("a=secret b=2 c=3", Some(""), 500, "2 of 2 keys are missing"),
        ("", Some(""), 500, "no unchanged keys"),
        ("a=secret", Some("a=secret"), 499, "Timed out waiting until the backup includes version 500"),
        ("a=secret", None, 500, "backup-500"),
    ] {
        let world = World::new();
        world.write("live.locked", "");
        world.write("live.data", &keys(live));
        world.write("live.next", &keys(&live.replace("b=2", "b=changed")));
        if let Some(backup) = backup {
            world.write("backup-500", &keys(backup));
        }
        let status = json!({"cluster": {"layers": {"backup": {"tags": {"default": {"last_restorable_version": restorable}}}}}});
        world.write("status.json", &format!("{status:#}\n"));
        let output = world.script("restore-test.sh", &["out"]).output().unwrap();
        let (text, passes) = (printed(&output), expected.starts_with("All"));
        assert!(text.contains(expected) && !text.contains("secret"), "{text}");
        assert!(text.contains(&format!("fdb_restore_test_success {}", u8::from(passes))), "{text}");
        assert_eq!(output.status.success(), passes, "{text}");
        assert_eq!(fs::read_dir(world.path("out")).unwrap().count(), 0);
        world.assert_no_process_is_left();
    }
}

#[test]
#[ignore = "needs jq"]
fn replication_is_verified_with_a_new_commit_and_existing_data() {
    for (status, stalled, copy, expected) in [
        ("is a complete copy", false, "a=1 b=2", "All 2 compared keys are equal"),
        ("is a complete copy", false, "a=1", "1 of 2 keys are missing"),
        ("is a complete copy", true, "a=1 b=2", "until the standby has a new commit"),
        ("is NOT a complete copy", false, "a=1 b=2", "until the standby has a complete copy"),
    ] {
        let world = World::new();
        world.write("dr-status", &format!("The DR on tag `default' {status} of the primary database.\n"));
        world.write("live.data", &keys("a=1 b=2"));
        world.write("standby.data", &keys(copy));
        world.write("standby.marker", &keys("inferadb-deploy/dr-verify=earlier"));
        world.write("standby.locked", "");
        if stalled {
            world.write("stalled", "");
        }
        let output = world.script("dr-verify.sh", &["live.cluster", "standby.cluster"]).output().unwrap();
        assert!(printed(&output).contains(expected), "{}", printed(&output));
        assert_eq!(output.status.success(), expected.starts_with("All"));
        assert!(!world.path("live.marker").exists());
    }
}

fn metrics(world: &World, status: Option<&Json>) -> BTreeMap<String, String> {
    match status {
        Some(status) => world.write("status.json", &format!("{status:#}\n")),
        None => world.remove("status.json"),
    }
    let output = world.script("status.sh", &["out"]).output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    let text = world.read("out/metrics");
    let samples = text.lines().filter(|line| !line.starts_with('#')).map(|line| line.split_once(' ').unwrap());
    let pairs: Vec<String> = samples.clone().map(|(name, value)| format!("{name}={value}")).collect();
    assert_eq!(String::from_utf8_lossy(&output.stdout), pairs.join(" ") + "\n", "the line for `flux inferadb status`");
    samples.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

#[test]
#[ignore = "needs jq"]
fn the_status_has_every_metric_of_the_alerts() {
    let world = World::new();
    let process = |role: &str, free: u32| json!({"roles": [{"role": role}], "disk": {"free_bytes": free, "total_bytes": 100}});
    let replication = |lag: u32| json!({"total_workers": 20, "tags": {"default": {"running_backup_is_restorable": true, "seconds_behind": lag}}});
    let mut status = json!({
        "client": {"database_status": {"available": true}},
        "cluster": {
            "data": {"state": {"healthy": true}, "system_kv_size_bytes": 7000},
            "processes": {"a": process("storage", 50), "b": process("log", 25), "c": process("resolver", 1)},
            "layers": {
                "backup": {"total_workers": 20, "tags": {"default": {"running_backup": true, "last_restorable_seconds_behind": 9}}},
                "dr_backup": replication(2),
                "dr_backup_dest": replication(999),
            },
        },
    });
    let values = metrics(&world, Some(&status));
    let names = ["fdb_least_free_disk_ratio", "fdb_backup_lag_seconds", "fdb_dr_lag_seconds", "fdb_dr_complete_copy"];
    assert_eq!(names.map(|name| values[name].as_str()), ["0.25", "9", "2", "1"]);
    assert_eq!(world.read("out/cluster-file"), world.read("live.cluster"));
    for (file, text) in files("flux/database").iter().filter(|(name, _)| name.ends_with("alerts.yaml")) {
        let expressions = text.lines().filter(|line| line.trim_start().starts_with("expr:"));
        for word in expressions.flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && c != '_')) {
            let is_ours = word.starts_with("fdb_") && !word.starts_with("fdb_operator_");
            assert!(!is_ours || values.contains_key(word) || text.contains(&format!("record: {word}\n")), "{file}: {word}");
        }
    }

    // The entries of stopped agents expire. An alert cannot compare a missing metric.
    status["cluster"]["layers"] = json!({"_valid": true});
    let values = metrics(&world, Some(&status));
    assert_eq!(["fdb_backup_workers", "fdb_dr_complete_copy"].map(|name| values[name].as_str()), ["0", "0"]);

    let values = metrics(&world, None);
    assert_eq!(values["fdb_database_available"], "0");
    assert!(!values.contains_key("fdb_backup_workers"), "an outage must not also report the agents as stopped");
}

#[test]
#[ignore = "needs jq"]
fn the_gate_is_closed_while_another_region_serves() {
    let world = World::new();
    let check = || {
        let mut gate = world.script("region-gate.sh", &["out"]);
        gate.envs([("REGION", "nyc1"), ("PUBLIC_URL", "https://api/healthz"), ("FAILURES_TO_OPEN", "2")]);
        let output = gate.env("INTERNET_URLS", "https://down https://internet").output().unwrap();
        assert!(output.status.success(), "{}", printed(&output));
        world.read("out/state").trim().to_owned()
    };
    let answer = |code: u16, region: &str| world.write("api", &format!("HTTP/2 {code} \r\nInferadb-Region: {region}\r\n\r\n"));

    assert_eq!(check(), "", "a gate that starts without the internet cannot know who serves");
    world.write("internet", "HTTP/2 200\r\n\r\n");
    assert_eq!(check(), "open", "nobody serves");
    answer(200, "nyc1");
    assert_eq!(check(), "open");
    answer(500, "sfo1");
    assert_eq!(check(), "open", "a standby does not serve");
    world.remove("api");
    world.remove("internet");
    assert_eq!(check(), "open", "a failed NAT gateway must not stop the region");

    answer(200, "sfo1");
    assert_eq!(check(), "closed", "sfo1 was promoted in the meantime");
    world.remove("api");
    assert_eq!([check(), check()], ["closed", "closed"], "without the internet, nothing changes");
    answer(503, "sfo1");
    assert_eq!([check(), check()], ["closed", "open"], "only a lasting failure opens it");
}

#[test]
#[ignore = "needs jq"]
fn a_client_keeps_the_last_answer_of_the_gate() {
    let world = World::new();
    // One round: `sleep` ends the loop.
    let is_ready = || {
        let script = repository().join("flux/components/foundationdb-storage/follow-gate.sh");
        let template = world.script("", &[]);
        let mut bash = Command::new("bash");
        bash.envs(template.get_envs().map(|(name, value)| (name, value.unwrap())));
        bash.args(["-c", r#"sleep() { exit; }; source "$0" "$@""#]).arg(script).arg("http://gate/state").arg(world.path("ready"));
        assert!(bash.status().unwrap().success());
        world.path("ready").exists()
    };
    assert!(!is_ready());
    world.write("gate", "open\n");
    assert!(is_ready());
    world.remove("gate");
    assert!(is_ready());
    world.write("gate", "closed\n");
    assert!(!is_ready());
}

#[test]
#[ignore = "needs jq"]
fn only_published_files_are_served() {
    let world = World::new();
    world.write("out/state", "open\n");
    world.write("private", "key\n");
    let get = |path: &str| {
        world.write("request", &format!("GET {path} HTTP/1.1\r\nHost: gate\r\n\r\n"));
        let request = fs::File::open(world.path("request")).unwrap();
        printed(&world.script("serve.sh", &["out"]).stdin(request).output().unwrap())
    };
    let answer = get("/state");
    assert!(
        answer.starts_with("HTTP/1.1 200 ") && answer.contains("Length: 5\r\n") && answer.ends_with("\r\n\r\nopen\n"),
        "{answer}"
    );
    for path in ["/metrics", "/../private", "/"] {
        assert!(get(path).starts_with("HTTP/1.1 404 "), "{path}");
    }
}

#[test]
#[ignore = "needs jq"]
fn the_remote_cluster_file_has_the_addresses_of_the_active_region() {
    let world = World::new();
    let service = "fdb-status.inferadb.svc.cluster.local";
    let refresh = |records: &[&str]| {
        world.write("dns", &records.iter().map(|record| format!("@10.210.0.10 {record}\n")).collect::<Vec<_>>().concat());
        let output = world.script("cluster-files.sh", &["out"]).env("ACTIVE_REGION_DNS", "10.210.0.10").output().unwrap();
        (output.status.success(), world.read("out/remote.cluster"))
    };
    world.write(service, "here:x1@a:4500:tls");
    world.write("10.110.0.9", "there:y2@a:4500:tls,b:4500:tls,c:4500:tls");

    assert_eq!(refresh(&[]), (false, String::new()));
    assert_eq!(world.read("out/local.cluster"), "here:x1@a:4500:tls\n", "`fdbdr abort` needs it while the other region is down");
    let (status, file) = (format!("{service} 10.110.0.9"), "there:y2@10.110.0.1:4500:tls,10.110.0.3:4500:tls\n".to_owned());
    assert_eq!(refresh(&[&status, "a 10.110.0.1", "c 10.110.0.3"]), (true, file.clone()));
    assert_eq!(refresh(&[&status, "a 10.110.0.1"]), (false, file.clone()), "no majority");
    world.write("10.110.0.9", "");
    assert_eq!(refresh(&[&status, "a 10.110.0.1", "c 10.110.0.3"]), (false, file));
}

#[tokio::test]
#[ignore = "needs jq"]
async fn the_dr_agent_restarts_with_a_new_cluster_file() {
    let world = World::new();
    let mut script = tokio::process::Command::from(world.script("dr-agent.sh", &["remote.cluster", "standby.cluster"]));
    let mut process = script.stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
    for source in ["live:a@first", "live:b@second"] {
        world.write("remote.cluster", source);
        let expected = format!("dr_agent {source} standby:b@host:4500:tls");
        timeout(LIMIT, async { while lines.next_line().await.unwrap().unwrap() != expected {} }).await.unwrap();
    }
    // The kubelet must see that the agent has failed.
    assert!(Command::new("kill").arg(world.read("processes").lines().last().unwrap()).status().unwrap().success());
    assert!(!timeout(LIMIT, process.wait()).await.unwrap().unwrap().success());
    world.assert_no_process_is_left();
}
