//! Simulated nodes answer like real nodes of each recorded version. Only Talos v1.8.0 is recorded,
//! so this test says nothing about newer versions.
//!
//! The test replays every scenario in `recordings` and compares the codes and messages of all
//! calls, and the content of the most important answers. [`differences`] lists the exceptions.

mod compare;
mod differences;
mod documentation;
mod nodes;
mod recording;
mod request;

use std::time::Duration;

use nodes::Nodes;
use recording::Recordings;

use crate::talos_client::Credentials;

/// Replays scenarios and counts the compared calls.
struct Replay {
    recordings: Recordings,
    scenarios: usize,
    calls: usize,
    differences: Vec<String>,
}

impl Replay {
    async fn topic(&mut self, nodes: &Nodes, topic: &str, only: impl Fn(&str) -> bool) {
        for scenario in self.recordings.topic(topic) {
            if !only(&scenario.name) {
                continue;
            }
            self.scenario(nodes, &scenario).await;
        }
    }

    async fn scenario(&mut self, nodes: &Nodes, scenario: &recording::Scenario) {
        if let Some(why) = differences::not_replayed(&scenario.path()) {
            println!("not replayed: {}: {why}", scenario.path());
            return;
        }
        if scenario.topic == "config-apply" {
            // The others were recorded after this call.
            let first = self
                .recordings
                .topic("config-apply")
                .into_iter()
                .find(|other| other.name == "nothing-no-reboot");
            let step = first.and_then(|scenario| {
                scenario
                    .calls
                    .into_iter()
                    .find(|step| step.method == "ApplyConfiguration")
            });
            let difference = compare::step(nodes, scenario, &step.expect("the scenario")).await;
            assert_eq!(
                difference,
                None,
                "the config was not restored before {}",
                scenario.path()
            );
        }
        let mut compared = 0;
        for (index, step) in scenario.calls.iter().enumerate() {
            if differences::is_container_only(&scenario.path(), step) {
                continue;
            }
            let difference = compare::step(nodes, scenario, step).await;
            compared += 1;
            if let Some(difference) = difference {
                self.differences.push(format!(
                    "{} [{index}] {}.{}: {difference}",
                    scenario.path(),
                    step.service,
                    step.method
                ));
            }
        }
        if compared > 0 {
            self.scenarios += 1;
            self.calls += compared;
        }
    }
}

#[test]
fn simulated_nodes_answer_like_real_ones_of_each_recorded_version() {
    for recordings in Recordings::all() {
        println!("Talos {}", recordings.version);
        // The end of a runtime frees the addresses for the next version.
        tokio::runtime::Runtime::new()
            .unwrap()
            .block_on(Box::pin(replay_version(recordings)));
    }
}

async fn replay_version(recordings: Recordings) {
    let mut replay = Replay {
        recordings,
        scenarios: 0,
        calls: 0,
        differences: Vec::new(),
    };

    let empty = Nodes::start(180, &replay.recordings, &[("g1", 21, "")]).await;
    empty.wait_until_reachable("g1").await;
    replay
        .topic(&empty, "maintenance", |name| name != "apply-good")
        .await;
    replay
        .topic(&empty, "maintenance", |name| name == "apply-good")
        .await;

    let waiting = Nodes::start_slowly(
        181,
        &replay.recordings,
        &[("g1", 21, "controlplane"), ("gw1", 31, "worker")],
    )
    .await;
    waiting.wait_until_reachable("gw1").await;
    waiting.wait_for_status("g1", "stage: running").await;
    replay.topic(&waiting, "before-bootstrap", |_| true).await;
    replay.topic(&waiting, "tls", |_| true).await;

    replay
        .topic(&waiting, "bootstrap", |name| name == "answers")
        .await;
    waiting.wait_for_status("g1", "ready: true").await;
    waiting.wait_for_status("gw1", "ready: true").await;
    for topic in ["cosi", "roles"] {
        replay.topic(&waiting, topic, |_| true).await;
    }
    replay
        .topic(&waiting, "bootstrap", |name| {
            name == "etcd-calls-with-one-member"
        })
        .await;

    let three = three(182, &replay.recordings).await;
    replay.topic(&three, "join", |_| true).await;
    for topic in [
        "routing",
        "services",
        "machine",
        "storage",
        "health",
        "events",
        "lifecycle",
        "config-dry-run",
        "config-apply",
    ] {
        replay.topic(&three, topic, |_| true).await;
    }
    replay
        .topic(&three, "etcd", |name| {
            !["leave-of-a-member", "one-of-three-crashes"].contains(&name)
        })
        .await;
    three.power_off("g3");
    replay
        .topic(&three, "etcd", |name| name == "one-of-three-crashes")
        .await;
    assert_eq!(three.violations(), Vec::<String>::new());

    let leaving = nodes_for_leave(&replay.recordings).await;
    replay
        .topic(&leaving, "etcd", |name| name == "leave-of-a-member")
        .await;
    // The recorded scenario ends with a bootstrap of the node that left.
    leaving.wait_for_violation().await;

    userdata(&mut replay).await;

    println!(
        "compared {} scenarios, {} calls",
        replay.scenarios, replay.calls
    );
    assert!(
        replay.differences.is_empty(),
        "{} answers differ:\n{}",
        replay.differences.len(),
        replay.differences.join("\n")
    );
    assert!(
        replay.scenarios > 100 && replay.calls > 500,
        "far fewer than are recorded were compared"
    );
}

async fn three(octet: u8, recordings: &Recordings) -> Nodes {
    let all = [
        ("g1", 21, "controlplane"),
        ("g2", 22, "controlplane"),
        ("g3", 23, "controlplane"),
        ("gw1", 31, "worker"),
    ];
    let nodes = Nodes::start(octet, recordings, &all).await;
    nodes.wait_until_reachable("g1").await;
    nodes.bootstrap("g1").await;
    for (name, _, _) in all {
        nodes.wait_for_status(name, "ready: true").await;
    }
    nodes
}

async fn nodes_for_leave(recordings: &Recordings) -> Nodes {
    three(183, recordings).await
}

/// Checks whether nodes with valid and invalid user data start their API.
async fn userdata(replay: &mut Replay) {
    let good = replay.recordings.base_config("controlplane");
    let cases: &[(&str, Option<String>, bool)] = &[
        ("good", Some(good.clone()), true),
        ("empty-string", Some(String::new()), true),
        (
            "base64-of-nothing-but-a-newline",
            Some("\n".to_owned()),
            false,
        ),
        ("plain-text", Some("hello".to_owned()), false),
        ("yaml-garbage", Some("{{{ not: [".to_owned()), false),
        (
            "unknown-field",
            Some(good.replacen("    token:", "    nonsense: true\n    token:", 1)),
            false,
        ),
        (
            "unknown-document-kind",
            Some(format!(
                "{good}\n---\napiVersion: v1alpha1\nkind: NonsenseConfig\n"
            )),
            false,
        ),
        (
            "invalid-machine-type",
            Some(good.replace("type: controlplane", "type: banana")),
            false,
        ),
        (
            "missing-cluster-secret",
            Some(good.replace("    secret:", "    # secret:")),
            true,
        ),
    ];
    for (name, text, opens) in cases {
        let scenario = replay
            .recordings
            .topic("userdata")
            .into_iter()
            .find(|scenario| scenario.name == *name)
            .expect("the scenario");
        assert_eq!(
            scenario.ends_reachable(),
            *opens,
            "the recording of `{name}` says otherwise"
        );
        let nodes = Nodes::start_with(
            184,
            &replay.recordings,
            "g1",
            32,
            text.clone().unwrap_or_default(),
        )
        .await;
        if *opens {
            nodes.wait_until_reachable("g1").await;
            let maintenance = text.as_ref().is_some_and(String::is_empty);
            let credentials = if maintenance {
                Credentials::insecure()
            } else {
                Credentials::admin()
            };
            let answer = nodes
                .call(
                    "g1",
                    &credentials,
                    "cosi.resource.State",
                    "Get",
                    &[],
                    nodes::machine_status(),
                    Duration::from_secs(5),
                )
                .await;
            if answer.code != "OK" {
                replay.differences.push(format!(
                    "userdata/{name}: {} {}",
                    answer.code, answer.message
                ));
            }
        } else {
            let failure = nodes.boot_failure("g1").await;
            let logged = scenario.logged_error();
            if !compare::is_equivalent(&logged, &failure) {
                replay.differences.push(format!(
                    "userdata/{name}: `{failure}` instead of `{logged}`"
                ));
            }
            assert!(!nodes.is_open("g1").await, "`{name}` has an API");
        }
        replay.scenarios += 1;
        nodes.terminate().await;
    }
}
