//! The scripts of `flux/database` that need no server. `make test-database` runs all of them, and
//! has recorded the statuses.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use tempfile::TempDir;
use test_server::Response;
use test_support::repository;

use crate::tree::files;

/// Otherwise, a script would fail with a message that the test hides.
pub(crate) fn require_jq() {
    assert!(
        Command::new("jq").arg("--version").output().is_ok(),
        "jq is not installed"
    );
}

/// The scripts' working directory, and a server that answers `/NAME` with the response in the file
/// `NAME`.
struct Folder {
    root: TempDir,
    url: String,
}

impl Folder {
    fn new() -> Self {
        let root = TempDir::new().unwrap();
        fs::create_dir(root.path().join("out")).unwrap();
        let served = root.path().to_owned();
        let address = test_server::serve(move |request| {
            let name = request.path.split('/').nth(1).unwrap();
            Response::raw(fs::read(served.join(name)).unwrap_or_default())
        });
        let url = format!("http://{address}");
        Self { root, url }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name))
            .unwrap_or_default()
            .trim()
            .to_owned()
    }

    fn write(&self, name: &str, content: &str) {
        fs::write(self.path(name), content).unwrap();
    }

    fn serve(&self, name: &str, body: &str) {
        self.write(name, &format!("HTTP/1.0 200 OK\r\n\r\n{body}\n"));
    }

    /// Runs shell code, in which `$flux` is the GitOps tree and `$url` the server.
    fn bash(&self, code: &str) -> Output {
        let mut bash = Command::new("bash");
        bash.args(["-c", code])
            .current_dir(&self.root)
            .env("flux", repository().join("flux"))
            .env("url", &self.url);
        bash.env("no_proxy", "*").output().unwrap()
    }

    fn answer_publicly(&self, code: u16, region: &str) {
        self.write(
            "api",
            &format!("HTTP/1.0 {code} \r\nInferadb-Region: {region}\r\n\r\n"),
        );
    }

    /// Runs the gate of nyc1 as if some seconds had passed, and returns its state.
    fn gate_after(&self, seconds: u64) -> String {
        for event in ["out/.online", "out/.other-region", "out/.outage"] {
            if let Ok(time) = self.read(event).parse::<u64>() {
                self.write(event, &(time - seconds * 1000).to_string());
            }
        }
        let variables = r#"REGION=nyc1 PUBLIC_URL=$url/api EPOCH_URL=$url/epoch DATABASE_URL=$url/database INTERNET_URLS="$url/down $url/internet""#;
        let output = self.bash(&format!(
            r#"{variables} bash "$flux/database/scripts/region-gate.sh" out"#
        ));
        assert!(output.status.success(), "{}", printed(&output));
        self.read("out/state")
    }
}

fn printed(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

#[test]
fn a_copy_must_have_the_expected_keys() {
    for (live, copy, expected) in [
        (
            "a=secret c=3",
            "a=secret b=2 c=3",
            "All 2 compared keys are equal",
        ),
        ("a=secret c=3", "a=other b=2 c=3", "1 of 2 keys are missing"),
        ("a=secret c=3", "", "2 of 2 keys are missing"),
        ("", "", "no keys to compare"),
    ] {
        let folder = Folder::new();
        for (name, pairs) in [("live", live), ("copy", copy)] {
            let lines = pairs.split_whitespace().flat_map(|pair| [pair, "\n"]);
            folder.write(name, &lines.collect::<String>());
        }
        let output = folder
            .bash(r#"source "$flux/database/scripts/compare.sh" && compare_samples live copy"#);
        assert!(
            printed(&output).contains(expected) && !printed(&output).contains("secret"),
            "{}",
            printed(&output)
        );
        assert_eq!(output.status.success(), expected.starts_with("All"));
    }
}

#[test]
fn a_sample_reads_the_prefixes_of_keys_as_fdbcli_prints_them() {
    let folder = Folder::new();
    let keys = [r"\x15\x01", r"\x15\x02", r"\\x41", "a", " b", "'", "*"];
    let lines = keys.map(|key| format!("`{key}' is `value'\n"));
    folder.write("keys", &lines.concat());
    let output = folder.bash(r#"source "$flux/database/scripts/compare.sh" && prefixes_of keys"#);
    let mut prefixes: Vec<u8> = printed(&output)
        .lines()
        .map(|it| it.parse().unwrap())
        .collect();
    prefixes.sort_unstable();
    assert_eq!(prefixes, b"\x15 '*\\a");
}

/// Runs a script with an `fdbcli` whose databases have the keys `fixed` and `flag`. Its version
/// rises with each transaction. `flag` is shell code that prints the value of that key, from
/// `$database`, `$version` and `$samples`, the number of times that it was read there. If it fails,
/// so does `fdbcli`.
fn compare_with(script: &str, flag: &str) -> Output {
    Folder::new().bash(&format!(
        r#"fdbcli() {{
             local database=$2 commands command version samples value is_open=
             IFS=';' read -ra commands <<<"${{*: -1}}"
             version=$(cat version)
             for command in "${{commands[@]}}"; do
               [ -n "$is_open" ] || version=$((version + 1))
               case $command in
                 *begin) is_open=1 ;;
                 *getversion) echo "$version" | tee asked ;;
                 *'get inferadb'*) echo "\`inferadb-deploy/heartbeat' is \`9999999999999'" ;;
                 *'getrange \x66'*)
                   echo >>"${{database##*/}}.samples"
                   samples=$(wc -l <"${{database##*/}}.samples")
                   value=$({flag}) || return
                   printf "\`%s' is \`%s'\n" fixed 1 flag "$value" ;;
               esac
             done
             echo "$version" >version
           }}
           fdbbackup() {{ echo '{{"LatestRestorablePoint": {{"Version": 1e9}}, "DestinationURL": "url"}}'; }}
           fdbrestore() {{ echo "$7" >restored; }}
           fdbserver() {{ :; }}
           backup_agent() {{ :; }}
           timeout() {{ "${{@:2}}"; }}
           export -f fdbcli fdbbackup fdbrestore fdbserver backup_agent timeout
           echo 0 | tee version >asked
           FDB_CLUSTER_FILE=original bash "$flux/database/scripts/"{script}"#
    ))
}

#[test]
fn a_value_that_changes_and_returns_does_not_fail_a_standby() {
    for (flag, is_accepted) in [
        // The copy happens to have the other value in its first five samples.
        (
            "[[ $database == copy && $samples -le 5 ]] && echo b || echo a",
            true,
        ),
        // It always has, and only the fourth sample of the original shows the change.
        (
            "[[ $database == copy || $samples -eq 4 ]] && echo b || echo a",
            true,
        ),
        ("[[ $database == copy ]] && echo b || echo a", false),
    ] {
        let output = compare_with("dr-verify.sh original copy", flag);
        assert_eq!(output.status.success(), is_accepted, "{}", printed(&output));
    }
}

#[test]
#[ignore = "needs jq, openssl"]
fn a_restore_is_compared_with_the_version_that_it_has_restored() {
    require_jq();
    // The value differs only in the version that the script has asked for.
    let at_version = "[ $database = original ] || version=$(cat restored); \
                      echo $((version == $(cat asked)))";
    let too_old =
        format!("[[ $database == original && $* == *begin*1000* ]] && exit 1; {at_version}");
    for (flag, expected) in [
        (at_version, "All 2 compared keys are equal"),
        (&too_old, "All 2 compared keys are equal"),
        ("echo $database", "1 of 2 keys are missing"),
    ] {
        let output = compare_with("restore-test.sh .", flag);
        assert!(printed(&output).contains(expected), "{}", printed(&output));
        assert_eq!(output.status.success(), expected.starts_with("All"));
    }
}

/// Returns the exporter's page for a recorded status, with a heartbeat from 90 seconds ago.
fn export(state: &str) -> String {
    require_jq();
    let status =
        format!("$flux/plugins/inferadb/tests/operations/database/recordings/status-{state}.json");
    let output = Folder::new().bash(&format!(
        r#"STAMP=deadbeef00000000.3.nyc1 FENCED=0 CA_EXPIRY=1 HEARTBEAT=$(($(date +%s) - 90))000 jq -rf "$flux/database/scripts/status.jq" "{status}""#
    ));
    assert!(output.status.success(), "{}", printed(&output));
    printed(&output)
}

fn metrics(state: &str) -> BTreeMap<String, f64> {
    let page = export(state);
    let samples = page
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.split_once(' ').unwrap());
    samples
        .map(|(name, value)| (name.to_owned(), value.parse().unwrap()))
        .collect()
}

#[test]
#[ignore = "needs jq"]
fn the_exporter_tells_the_recorded_states_apart() {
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
            "dr_complete_copy=1 backup_running=0 backup_lag_seconds=",
        ),
        ("restored", "database_locked=1 dr_complete_copy=0"),
        (
            "unavailable",
            "database_available=0 coordinators_unreachable=1 read_probe_success=0 backup_workers=",
        ),
        (
            "double-without-a-zone",
            "database_available=1 coordinators_unreachable=1 fault_tolerance_availability_nodes=0",
        ),
        (
            "three_data_hall-without-a-zone",
            "database_available=1 coordinators_unreachable=3 drain_allowed=0",
        ),
    ] {
        let metrics = metrics(state);
        for (name, value) in expected
            .split(' ')
            .map(|pair| pair.split_once('=').unwrap())
        {
            assert_eq!(
                metrics
                    .get(&format!("fdb_{name}"))
                    .map(f64::to_string)
                    .unwrap_or_default(),
                value,
                "{state}: {name}"
            );
        }
    }
    assert!((90.0..150.0).contains(&metrics("standby-without-link")["fdb_heartbeat_age_seconds"]));
}

#[test]
#[ignore = "needs jq"]
fn every_metric_of_an_alert_exists_and_is_missed_if_it_disappears() {
    let alerts = ["flux/database", "flux/optional/foundationdb"]
        .into_iter()
        .flat_map(files)
        .filter(|(name, _)| name.ends_with("alerts.yaml"));
    let groups = alerts.map(|(_, text)| {
        serde_saphyr::from_str::<serde_json::Value>(&text).unwrap()["spec"]["groups"].take()
    });
    let rules = groups
        .flat_map(|groups| groups.as_array().unwrap().clone())
        .flat_map(|it| it["rules"].as_array().unwrap().clone());
    let expressions = rules
        .map(|rule| rule["expr"].as_str().unwrap().to_owned())
        .collect::<Vec<_>>();
    let exported = metrics("active");
    for word in expressions
        .iter()
        .flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_'))
    {
        if word.starts_with("fdb_")
            && !word.starts_with("fdb_operator_")
            && word != "fdb_restore_test_success"
        {
            assert!(exported.contains_key(word), "{word}");
            let requires = |text: &String| {
                text.rsplit_once("unless")
                    .or(text.split_once("absent"))
                    .is_some_and(|it| it.1.contains(word))
            };
            assert!(
                expressions.iter().any(requires),
                "no alert fires without {word}"
            );
        }
    }
}

#[test]
#[ignore = "needs jq"]
fn drains_wait_unless_a_recent_status_allows_them() {
    let folder = Folder::new();
    let allows = |page: &str| {
        folder.serve("metrics", page);
        folder
            .bash(r#"bash "$flux/database/scripts/drain-guard.sh" $url/metrics"#)
            .status
            .success()
    };
    assert!(allows(&export("active")));
    assert!(!allows(
        &export("active").replace("timestamp_seconds 1", "timestamp_seconds ")
    ));
    for state in [
        "unavailable",
        "double-without-a-zone",
        "three_data_hall-without-a-zone",
    ] {
        assert!(!allows(&export(state)), "{state}");
    }
}

#[test]
#[ignore = "needs jq"]
fn the_gate_is_closed_while_another_region_serves() {
    let folder = Folder::new();
    folder.serve("database", "available");
    folder.serve("epoch", "aaaaaaaaaaaaaaaa.1.nyc1.signature unknown");
    assert_eq!(
        folder.gate_after(0),
        "",
        "a gate that starts without the internet cannot know who serves"
    );
    folder.serve("internet", "");
    assert_eq!(folder.gate_after(0), "open", "nobody serves");
    folder.answer_publicly(200, "nyc1");
    assert_eq!(folder.gate_after(0), "open");
    folder.answer_publicly(500, "sfo1");
    assert_eq!(folder.gate_after(0), "open", "a standby does not serve");
    folder.write("api", "");
    folder.write("internet", "");
    assert_eq!(
        folder.gate_after(600),
        "open",
        "a failed NAT gateway must not stop the region"
    );

    folder.answer_publicly(204, "sfo1"); // as an app may
    assert_eq!(
        folder.gate_after(0),
        "closed",
        "sfo1 was promoted in the meantime"
    );
    folder.answer_publicly(503, "sfo1");
    assert_eq!(
        folder.gate_after(0),
        "closed",
        "only a lasting failure opens it"
    );
    folder.write("api", "");
    assert_eq!(
        folder.gate_after(60),
        "closed",
        "without the internet, nothing changes"
    );
    folder.answer_publicly(503, "sfo1");
    assert_eq!(folder.gate_after(0), "open");
}

#[test]
#[ignore = "needs jq"]
fn the_gate_waits_for_the_standby_only_after_an_outage() {
    let folder = Folder::new();
    folder.answer_publicly(503, "nyc1");
    for (database, seconds, expected, reason) in [
        (
            "unconfirmed",
            0,
            "",
            "a new gate neither opens nor stops ready pods",
        ),
        ("available", 0, "open", "the standby has confirmed"),
        (
            "unconfirmed",
            0,
            "open",
            "the active region does not depend on the standby",
        ),
        ("unknown", 0, "open", "nor on the exporter"),
        ("unconfirmed", 60, "closed", "it was cut off"),
        ("available", 0, "open", "the standby has confirmed"),
        ("locked", 0, "closed", "clients would fail"),
        ("unavailable", 0, "closed", "clients would hang"),
    ] {
        folder.serve("database", database);
        assert_eq!(folder.gate_after(seconds), expected, "{reason}");
    }
    folder.serve("database", "unconfirmed");
    let states = [30; 10].map(|seconds| folder.gate_after(seconds));
    assert_eq!(
        [&states[5], &states[9]],
        ["closed", "open"],
        "it waits for five minutes"
    );
}

#[test]
#[ignore = "needs jq"]
fn a_client_keeps_the_last_answer_of_the_gate() {
    let folder = Folder::new();
    // One round: `sleep` ends the loop.
    let is_ready = || {
        let output =
            folder.bash(r#"sleep() { exit; }; source "$flux/components/foundationdb-storage/client/follow-gate.sh" $url/gate ready"#);
        assert!(output.status.success());
        folder.path("ready").exists()
    };
    assert!(!is_ready());
    folder.serve("gate", "open");
    assert!(is_ready());
    folder.write("gate", "");
    assert!(is_ready());
    folder.serve("gate", "closed");
    assert!(!is_ready());
}

#[test]
#[ignore = "needs jq"]
fn only_published_files_are_served() {
    let folder = Folder::new();
    folder.write("out/state", "open\n");
    folder.write("private", "key\n");
    let get = |path: &str| {
        folder.write(
            "request",
            &format!("GET {path} HTTP/1.1\r\nHost: gate\r\n\r\n"),
        );
        printed(&folder.bash(r#"bash "$flux/database/scripts/serve.sh" out <request"#))
    };
    let answer = get("/state");
    assert!(
        answer.starts_with("HTTP/1.1 200 ")
            && answer.contains("Length: 5\r\n")
            && answer.ends_with("\r\n\r\nopen\n"),
        "{answer}"
    );
    for path in ["/metrics", "/../private", "/"] {
        assert!(get(path).starts_with("HTTP/1.1 404 "), "{path}");
    }
}
