//! Simulated nodes answer like real nodes of each recorded version.
//! Only Talos v1.8.0 and v1.14.1 are recorded, so this test says nothing about the versions between.
//!
//! The test replays every scenario in `recordings` and compares the codes and messages of all
//! calls, and the content of the most important answers. [`differences`] lists the exceptions.

mod compare;
mod content;
mod differences;
mod disks;
mod nodes;
mod recording;
mod replay;
mod request;

use nodes::Nodes;
use recording::Recordings;
use replay::Replay;

use crate::talos_client::Credentials;

#[test]
#[ignore = "needs machinery"]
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
    let mut replay = Replay::new(recordings);
    maintenance(&mut replay).await;
    one_member(&mut replay).await;
    three_members(&mut replay).await;
    loss_and_recovery(&mut replay).await;
    if replay.recordings.has("virtual-machine") {
        virtual_machine(&mut replay).await;
    }
    if replay.recordings.has("metal") {
        disks::compare(&replay.recordings).await;
    }
    if replay.recordings.has("userdata") {
        userdata(&mut replay).await;
    }

    let scenarios = replay.scenarios.len();
    println!("compared {scenarios} scenarios, {} calls", replay.calls);
    assert!(
        replay.differences.is_empty(),
        "{} answers differ:\n{}",
        replay.differences.len(),
        replay.differences.join("\n")
    );
    assert_eq!(replay.forgotten(), Vec::<String>::new(), "not replayed");
    let (min_scenarios, min_calls) = match replay.recordings.version.as_str() {
        "v1.8.0" => (100, 500),
        _ => (80, 250),
    };
    assert!(
        scenarios > min_scenarios && replay.calls > min_calls,
        "far fewer than are recorded were compared"
    );
}

async fn maintenance(replay: &mut Replay) {
    let empty = Nodes::start(180, &replay.recordings, &[("g1", 21, "")]).await;
    empty.wait_until_reachable("g1").await;
    replay
        .topic(&empty, "maintenance", |name| name != "apply-good")
        .await;
    replay
        .topic(&empty, "maintenance", |name| name == "apply-good")
        .await;
}

async fn one_member(replay: &mut Replay) {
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
}

async fn three_members(replay: &mut Replay) {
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
            !["leave-of-a-member", "no-quorum", "one-of-three-crashes"].contains(&name)
        })
        .await;
    three.power_off("g3");
    replay
        .topic(&three, "etcd", |name| name == "one-of-three-crashes")
        .await;
    assert_eq!(three.violations(), Vec::<String>::new());
}

/// One member leaves, the others lose their quorum, and new nodes restore a snapshot.
async fn loss_and_recovery(replay: &mut Replay) {
    let mut nodes = three(183, &replay.recordings).await;
    nodes.take_snapshot("g1").await;
    replay
        .topic(&nodes, "etcd", |name| name == "leave-of-a-member")
        .await;
    // The recorded scenario ends with a bootstrap of the node that left.
    nodes.wait_for_violation().await;

    nodes.power_off("g2");
    nodes.power_off("g3");
    replay
        .topic(&nodes, "etcd", |name| name == "no-quorum")
        .await;

    if !replay.recordings.has("recovery") {
        return;
    }
    for name in ["g1", "g2", "g3"] {
        nodes.remove(name).await;
    }
    let config = replay.recordings.base_config("controlplane");
    nodes.add("g1", 21, &config);
    nodes.wait_for_status("g1", "stage: running").await;
    replay
        .topic(&nodes, "recovery", |name| name == "from-a-snapshot")
        .await;
    for (name, number) in [("g2", 22), ("g3", 23)] {
        nodes.add(name, number, &config);
        nodes.wait_for_status(name, "ready: true").await;
    }
    replay
        .topic(&nodes, "recovery", |name| name == "the-others-join")
        .await;
}

/// What needs a disk or a kernel of its own.
async fn virtual_machine(replay: &mut Replay) {
    let both = [("g1", 21, "controlplane"), ("gw1", 31, "worker")];
    let nodes = Nodes::start(185, &replay.recordings, &both).await;
    nodes.wait_until_reachable("g1").await;
    nodes.bootstrap("g1").await;
    nodes.wait_for_status("gw1", "ready: true").await;
    let mut scenario = async |wanted: &str| {
        let is_wanted = |name: &str| name == wanted;
        replay.topic(&nodes, "virtual-machine", is_wanted).await;
    };
    scenario("volumes").await;
    scenario("installer").await;
    scenario("firewall-tried").await;
    nodes.wait_until_silent("gw1").await;
    scenario("firewall-in-effect").await;
    nodes.wait_for_status("gw1", "ready: true").await;
    scenario("firewall-reverted").await;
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
                    nodes::TIMEOUT,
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
        replay.scenarios.insert(scenario.path());
        nodes.terminate().await;
    }
}
