//! From waiting machines to a cluster, and back.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Plane};
use terraform_driver::{Kind, Outcome};
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use super::lab::{Lab, installed, reset, suggested_adoption, uuid};
use crate::harness::assertions::{cluster, etcd_kept_its_quorum, valid_configs};
use crate::harness::imports::import_finished;
use crate::harness::kubernetes::node_names;
use crate::harness::signals::Signal;
use crate::harness::world::is_change;

const WIPE: &str = "wipe_on_destroy = true";

/// How each apply of the life cycle runs.
#[derive(Clone, Copy, PartialEq)]
enum Course {
    Undisturbed,
    KilledAtEachChange,
}

/// Follows the error about a resource that was finished, and then killed before the state had it.
async fn recover_finished(lab: &mut Lab, refused: Outcome) {
    if !refused.report().contains("Cluster `demo` already exists") {
        return import_finished(&lab.workspace, &refused).await;
    }
    lab.cluster.metal = format!("{WIPE}\n{}", suggested_adoption(&refused));
    lab.configure();
}

/// Kills the provider at each change that it has not been killed at, until the command succeeds.
async fn run_with_kills(lab: &mut Lab, command: &str) {
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let changes_of_nodes = Arc::new(Mutex::new(BTreeSet::new()));
    for kills in 0..300 {
        let (seen, changes_of_nodes) = (Arc::clone(&seen), Arc::clone(&changes_of_nodes));
        let mut writes = 0;
        let is_new = move |call: &Call| {
            if !is_change(call) {
                return false;
            }
            let mut changes_of_nodes = changes_of_nodes.lock().unwrap();
            // All entries have the same key, so a write is known by what has happened before it.
            let name = if call.plane == Plane::Cloud {
                writes += 1;
                format!("write {writes} after {} changes", changes_of_nodes.len())
            } else {
                let name = format!("{} {} {}", call.service, call.action, call.detail["bytes"]);
                changes_of_nodes.insert(name.clone());
                name
            };
            seen.lock().unwrap().insert(name)
        };
        let arguments = [command, "-json", "-auto-approve"];
        let (outcome, sent) = lab
            .world
            .try_signal_at(&lab.workspace, &arguments, Signal::KillProvider, is_new)
            .await;
        if sent.is_none() && outcome.code != Some(0) {
            recover_finished(lab, outcome).await;
        } else if sent.is_none() {
            eprintln!("{command} was killed {kills} times");
            assert!(kills > 0);
            return;
        }
    }
    panic!("{command} does not end");
}

async fn run(lab: &mut Lab, command: &str, course: Course) {
    lab.configure();
    match course {
        Course::KilledAtEachChange => run_with_kills(lab, command).await,
        Course::Undisturbed if command == "apply" => {
            drop(lab.workspace.apply_plan().await.unwrap().succeeds());
        }
        Course::Undisturbed => drop(lab.workspace.destroy().await.unwrap().succeeds()),
    }
}

async fn life_cycle(kind: Kind, course: Course) {
    let mut lab = Lab::start(kind).await;
    if course == Course::KilledAtEachChange {
        lab.use_bucket();
    }
    lab.cluster.talos_version = PREVIOUS_TALOS.to_owned();
    lab.cluster.metal = WIPE.to_owned();
    lab.list(3, 3).await;
    let hostname = "{ apiVersion = \"v1alpha1\", kind = \"HostnameConfig\", auto = \"off\", hostname = \"storage\" }";
    lab.cluster.workers[2].extra = format!("config_patches = [yamlencode({hostname})]");
    lab.plan()
        .await
        .has_changes()
        .warns(&["will be erased", "general-2", "serial SYSTEM6"]);
    run(&mut lab, "apply", course).await;
    assert_eq!(lab.nodes().take_erasures(), installed(&[1, 2, 3, 4, 5, 6]));
    let names = ["m1", "m2", "m3", "m4", "m5", "storage"];
    assert_eq!(
        node_names(&lab.workspace).await,
        names.map(str::to_owned).into()
    );

    lab.cluster.talos_version = TALOS.to_owned();
    lab.plan().await.has_changes();
    run(&mut lab, "apply", course).await;
    for number in 1..=6 {
        assert_eq!(
            lab.nodes().talos_version(&format!("m{number}")).unwrap(),
            TALOS
        );
    }

    lab.cluster.control_plane.remove(0);
    lab.plan()
        .await
        .has_changes()
        .warns(&["control-plane-0", "Reset erases", "SYSTEM1", &uuid(1)]);
    run(&mut lab, "apply", course).await;
    assert_eq!(lab.nodes().take_erasures(), reset(&[1]));
    assert!(!node_names(&lab.workspace).await.contains("m1"));
    lab.nodes().wait_for_maintenance_mode("m1").await;

    lab.boot(7).await;
    lab.cluster.control_plane.push(lab.block(3, 7));
    lab.plan().await.has_changes().warns(&["Install 1 node"]);
    run(&mut lab, "apply", course).await;
    assert_eq!(lab.nodes().take_erasures(), installed(&[7]));
    let state = cluster(&lab.workspace).await;
    assert_eq!(
        state["nodes"]["control-plane-1"]["private_ip"],
        lab.address(2).to_string()
    );
    assert_eq!(state["talos_endpoint"], lab.address(2).to_string());
    let names = ["m2", "m3", "m4", "m5", "m7", "storage"];
    assert_eq!(
        node_names(&lab.workspace).await,
        names.map(str::to_owned).into()
    );
    lab.plan().await.is_empty_plan();
    etcd_kept_its_quorum(&lab.world);
    valid_configs(&lab.world);

    run(&mut lab, "destroy", course).await;
    assert_eq!(lab.nodes().take_erasures(), reset(&[2, 3, 4, 5, 6, 7]));
    lab.world.assert_valid_nodes();
}

#[acceptance]
async fn creates_upgrades_removes_adds_and_destroys(kind: Kind) {
    Box::pin(life_cycle(kind, Course::Undisturbed)).await;
}

#[acceptance(slow, opentofu)]
async fn resumes_after_a_kill_at_each_change(kind: Kind) {
    Box::pin(life_cycle(kind, Course::KilledAtEachChange)).await;
}

#[acceptance(slow, opentofu)]
async fn restores_a_snapshot_on_the_same_machines(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    let bucket = lab.inventory().to_str().unwrap().to_owned();
    lab.cluster.metal = WIPE.to_owned();
    lab.cluster.extra = format!("etcd_snapshots {{\nbucket = \"{bucket}\"\n}}");
    lab.cluster.kubernetes_version = test_support::versions::PREVIOUS_KUBERNETES.to_owned();
    lab.apply().await.succeeds();
    let add_pod = |kubernetes: &sandbox::kube_api::KubeCluster, node: &str| {
        kubernetes.add_pod(
            "default",
            "web",
            node,
            sandbox::kube_api::PodKind::Plain,
            [].into(),
        );
    };
    lab.nodes().with_kubernetes("m2", add_pod).unwrap();
    lab.cluster.kubernetes_version = test_support::versions::KUBERNETES.to_owned();
    lab.apply().await.succeeds();
    let replace = ["plan", "-json", "-replace=inferadb_cluster.demo"];
    lab.workspace
        .run(&replace)
        .await
        .unwrap()
        .fails()
        .says(&["cannot be replaced"]);

    let snapshots = super::inventory::files(&lab.inventory());
    let key = snapshots
        .iter()
        .find(|it| it.contains("test/metal") && !it.ends_with("secrets.yaml"))
        .unwrap();
    lab.workspace.destroy().await.unwrap().succeeds();
    lab.nodes().take_erasures();
    lab.cluster.extra = format!("restore_from {{\nbucket = \"{bucket}\"\nkey = \"{key}\"\n}}");
    lab.apply().await.succeeds();
    assert_eq!(
        lab.nodes().take_erasures(),
        Vec::<String>::new(),
        "Talos was still installed"
    );
    crate::harness::kubernetes::get(&lab.workspace, "/api/v1/namespaces/default/pods/web").await;
    lab.plan().await.is_empty_plan();
    lab.world.assert_valid_nodes();
}

/// Returns the CPU time of this process' children that have ended, in ticks.
fn cpu_time_of_children() -> u64 {
    let status = std::fs::read_to_string("/proc/self/stat").unwrap();
    let fields = status.rsplit_once(')').unwrap().1.split_whitespace();
    fields
        .skip(13)
        .take(2)
        .map(|ticks| ticks.parse::<u64>().unwrap())
        .sum()
}

#[acceptance(slow)]
async fn a_plan_of_ten_times_the_machines_costs_at_most_twelve_times_as_much(kind: Kind) {
    let mut costs = Vec::new();
    for workers in [7, 97] {
        let mut lab = Lab::start(kind).await;
        lab.workspace.allow(std::time::Duration::from_mins(20));
        lab.list(3, workers).await;
        lab.apply().await.succeeds();
        let before = cpu_time_of_children();
        lab.plan().await.is_empty_plan();
        costs.push(cpu_time_of_children() - before);
    }
    eprintln!("CPU ticks of a plan of 10 and of 100 machines: {costs:?}");
    assert!(costs[1] <= 12 * costs[0], "{costs:?}");
}
