//! `status`, for clusters that do not answer. `live` has those that do.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::Stdio;

use provider_requests::{Problem, ProblemKind};
use serde_json::{Value, json};
use stand_in::Services;

use crate::workspace::Workspace;

#[test]
fn a_cluster_that_does_not_answer_is_a_row() {
    let workspace = Workspace::new();
    for name in [
        "prod-frozen",
        "prod-stopped",
        "prod-slowcloud",
        "prod-loggedout",
        "staging-absent",
    ] {
        workspace.add_cluster(name, &[]);
    }
    // The kernel accepts connections that nobody reads.
    let frozen = TcpListener::bind("127.0.0.1:0").unwrap();
    let ca = Services::start("a", "a").ca_certificate().to_owned();
    workspace.add_credentials(
        "prod-frozen",
        &format!("https://{}", frozen.local_addr().unwrap()),
        &ca,
    );
    workspace.add_credentials("prod-stopped", "https://127.0.0.1:1", &ca);
    workspace.set_healthy_members("prod-stopped", 1);
    workspace.write("provider/prod-slowcloud.hangs", "");
    workspace.write(
        "provider/prod-loggedout.error",
        "error: No credentials\n\nLog in.\x1b[2J",
    );

    let run = workspace
        .run("status --timeout 15s")
        .exits(3)
        .hides(&["\x1b"])
        .says("prod-frozen     unreachable  -      -")
        .says("staging-absent  not found    -      -")
        .says(
            "prod-frozen\n  ✗ Kubernetes API: no answer before the timeout. Check that this machine is in the cluster's tailnet",
        )
        .says("prod-slowcloud\n  ✗ Credentials: no answer before the timeout")
        .says("✗ Credentials: `run plugin-request` failed: No credentials Log in.")
        .says("cannot reach https://127.0.0.1:1: Connection refused")
        .says("✗ etcd: 1 of 3 members are healthy.");
    assert_eq!(run.stderr, "► Checking 5 clusters\n");

    let json = workspace
        .run("status staging --exit-code --output json")
        .exits(1)
        .json();
    let [cluster] = json["clusters"].as_array().unwrap().as_slice() else {
        panic!("{json}")
    };
    assert!(
        cluster["state"] == "not-found" && cluster["nodes"].is_null(),
        "{json}"
    );
    workspace
        .run("status stage")
        .exits(2)
        .says("unknown environment `stage`. Available: prod, staging.");
}

#[test]
fn a_stopped_cluster_on_docker_has_no_tailnet() {
    let workspace = Workspace::new();
    workspace.add_docker_cluster();
    workspace.add_credentials("dev-local", "http://127.0.0.1:1", "");
    workspace
        .run("status dev")
        .says(
            "The cluster's containers are stopped. Start them with `docker start $(docker ps \
             --quiet --all --filter network=inferadb.dev.local)`.",
        )
        .hides(&["tailnet", "address"]);
}

#[test]
fn a_watch_follows_changes_until_nobody_reads_it() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    let mut watch = workspace
        .command("status --watch --interval 100ms -o json")
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(watch.stdout.take().unwrap())
        .lines()
        .take(300);
    let mut states = lines.map(|line| {
        serde_json::from_str::<Value>(&line.unwrap()).unwrap()["clusters"][0]["state"].clone()
    });
    assert_eq!(states.next().unwrap(), "not-found");
    workspace.write("provider/prod-nyc1.error", "error: No credentials");
    assert!(states.any(|state| state == "unreachable"));
    drop(states);
    assert!(watch.wait().unwrap().success());
}

#[test]
fn only_the_kind_of_an_error_says_that_a_cluster_is_missing() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    let problem = |kind, summary: &str| Problem {
        kind,
        summary: summary.to_owned(),
        detail: String::new(),
    };
    let missing = problem(ProblemKind::MissingCluster, "Other words");
    let other = problem(ProblemKind::Other, "Cluster `a` does not exist");
    for (file, messages, state) in [
        ("problems", json!([missing]).to_string(), "not-found"),
        ("problems", json!([other]).to_string(), "unreachable"),
        (
            "problems",
            json!([missing, other]).to_string(),
            "unreachable",
        ),
        ("error", format!("error: {}", other.summary), "unreachable"),
    ] {
        workspace.write(&format!("provider/prod-nyc1.{file}"), &messages);
        let json = workspace.run("status -o json").json();
        assert_eq!(json["clusters"][0]["state"], state, "{messages}");
    }
}

#[test]
fn an_unknown_role_is_not_active() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    for roles in ["", "active: nyc1", "active_region: [nyc1]", "<<<<<<< HEAD"] {
        workspace.write("environments/prod.roles.yaml", roles);
        workspace
            .run("status")
            .exits(2)
            .says("`environments/prod.roles.yaml` is invalid");
    }
}
