//! Talos upgrades on instances, where nodes install the new version themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::kube_api::PodKind;
use sandbox::ledger::{Call, Fault, Injection, Matcher, Outcome};
use sandbox::nodes::{Availability, NodeHost};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use crate::harness::assertions::{self, cluster};
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

const CONTROL_PLANE: &str = "control-plane";

pub(crate) fn configuration(world: &World, talos_version: &str, workers: u32) -> Configuration {
    world.cluster().with_cluster(|it| {
        talos_version.clone_into(&mut it.talos_version);
        // Talos v1.12 to v1.14 support this version.
        "1.35.4".clone_into(&mut it.kubernetes_version);
        it.workers = workers;
    })
}

fn with_max_unavailable(configuration: &Configuration, count: u32) -> String {
    configuration.hcl().replace(
        "name         = \"general\"",
        &format!("name = \"general\"\n    max_unavailable = {count}"),
    )
}

pub(crate) async fn create(world: &World, kind: Kind, configuration: &Configuration) -> Workspace {
    let workspace = world.workspace(kind, configuration);
    workspace.apply().await.unwrap().succeeds();
    workspace
}

/// Returns the instance IDs by node name.
pub(crate) async fn instances(workspace: &Workspace) -> BTreeMap<String, String> {
    let cluster = cluster(workspace).await;
    let nodes = cluster["nodes"].as_object().unwrap();
    nodes
        .iter()
        .map(|(name, node)| {
            (
                name.clone(),
                node["instance_id"].as_str().unwrap().to_owned(),
            )
        })
        .collect()
}

/// Returns the versions that the nodes run, by node name.
pub(crate) async fn versions(world: &World, workspace: &Workspace) -> BTreeMap<String, String> {
    let nodes = world.nodes().unwrap();
    let version = |(name, id): (String, String)| (name, nodes.talos_version(&id).unwrap());
    instances(workspace)
        .await
        .into_iter()
        .map(version)
        .collect()
}

pub(crate) fn all(workspace_versions: &BTreeMap<String, String>) -> BTreeSet<&str> {
    workspace_versions.values().map(String::as_str).collect()
}

/// Starts a pod on each node. A disruption budget allows some evictions.
fn add_pods(nodes: &NodeHost, instances: &BTreeMap<String, String>, allowed: u32) {
    let labels: BTreeMap<String, String> = [("app".to_owned(), "web".to_owned())].into();
    for (name, id) in instances {
        nodes.with_kubernetes(id, |kubernetes, node| {
            kubernetes.add_pod(
                "default",
                &format!("web-{name}"),
                node,
                PodKind::Plain,
                labels.clone(),
            );
            kubernetes.add_disruption_budget("default", labels.clone(), allowed);
        });
    }
}

/// Asserts that etcd always had a quorum and that at most this many workers were unavailable.
/// Returns how many were.
#[track_caller]
pub(crate) fn assert_available(history: &[Availability], max_unavailable: usize) -> usize {
    let most = |pool: &str| {
        history
            .iter()
            .map(|moment| moment.unavailable.get(pool).map_or(0, BTreeSet::len))
            .max()
            .unwrap_or(0)
    };
    assert!(
        history.iter().all(|moment| moment.quorum),
        "etcd has lost its quorum: {history:#?}"
    );
    assert_eq!(most(CONTROL_PLANE), 1, "{history:#?}");
    assert!(most("general") <= max_unavailable, "{history:#?}");
    most("general")
}

/// Returns the instances whose installer has succeeded after a request.
pub(crate) fn installed_after(world: &World, number: u64) -> Vec<String> {
    let is_install = |call: &Call| {
        Matcher::node("install").matches(call) && call.outcome != Outcome::Failed("1".to_owned())
    };
    world
        .ledger()
        .calls_after(number)
        .into_iter()
        .filter(is_install)
        .map(|call| call.service)
        .collect()
}

pub(crate) async fn finish(world: &World, workspace: &Workspace) {
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        kubernetes::cordoned_nodes(workspace).await,
        [] as [String; 0]
    );
    assertions::one_etcd_cluster(world).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

pub(crate) async fn wait_until_ready(nodes: &NodeHost, instances: &[String]) {
    let ready = async {
        while !instances.iter().all(|id| nodes.is_ready(id)) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), ready)
        .await
        .unwrap();
}

#[acceptance(every_cloud)]
async fn upgrades_one_minor_version_after_the_other(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = create(&world, kind, &configuration(&world, "v1.12.0", 4)).await;
    lists_the_steps_of_an_upgrade_that_skips_a_version(&world, &workspace).await;
    let instances_before = instances(&workspace).await;
    for (version, max_unavailable) in [("v1.13.9", 1), ("v1.14.1", 2)] {
        add_pods(nodes, &instances_before, 100);
        workspace
            .write(
                "main.tf",
                &with_max_unavailable(&configuration(&world, version, 4), max_unavailable),
            )
            .unwrap();
        let plan = workspace.plan().await.unwrap().has_changes();
        plan.warns(&[&format!("Upgrade 7 nodes to Talos {version} with a reboot")]);
        let before = world.ledger().newest();
        nodes.take_availability();
        workspace.apply_plan().await.unwrap().succeeds();

        let unavailable = assert_available(&nodes.take_availability(), max_unavailable as usize);
        assert_eq!(unavailable, max_unavailable as usize);
        assert_eq!(
            nodes.interrupted_pods(),
            Vec::<String>::new(),
            "all pods were evicted"
        );
        assert_eq!(all(&versions(&world, &workspace).await), [version].into());
        let order = installed_after(&world, before);
        let name_of = |id: &String| {
            instances_before
                .iter()
                .find(|(_, other)| *other == id)
                .unwrap()
                .0
                .clone()
        };
        let order: Vec<String> = order.iter().map(name_of).collect();
        assert_eq!(
            order[..3],
            ["control-plane-0", "control-plane-1", "control-plane-2"]
        );
        assert_eq!(order.len(), 7, "{order:?}");
        let with_kexec = Matcher::node("boot").with("kexec", "true");
        assert_eq!(world.ledger().count(&with_kexec), 0);
        let state = cluster(&workspace).await;
        assert_eq!(state["nodes"]["general-3"]["talos_version"], version);
        assert_eq!(
            state["config_contract"], "v1.12.0",
            "the config contract never changes"
        );
        workspace.plan().await.unwrap().is_empty_plan();
    }
    assert_eq!(
        instances(&workspace).await,
        instances_before,
        "no instance was replaced"
    );
    finish(&world, &workspace).await;
}

/// The installer of the second control-plane node fails.
async fn stops_if_an_installer_refuses(kind: Kind, from: &str, to: &str, reason: &[&str]) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = create(&world, kind, &configuration(&world, from, 2)).await;
    let second = instances(&workspace).await["control-plane-1"].clone();
    let fault = Fault::Refuse {
        code: "1".to_owned(),
        message: "no GPT partition table".to_owned(),
    };
    let injection = world.ledger().inject(
        Matcher::node("install").on(&second),
        Injection::Fault(fault),
        None,
    );
    workspace
        .write("main.tf", &configuration(&world, to, 2).hcl())
        .unwrap();
    nodes.take_availability();
    let failed = workspace.apply().await.unwrap().fails();
    failed.says(reason).says(&[
        "Cannot upgrade node `control-plane-1`",
        "The remaining nodes were not changed",
    ]);
    assert_available(&nodes.take_availability(), 0);
    let running = versions(&world, &workspace).await;
    assert_eq!(
        (
            running["control-plane-0"].as_str(),
            running["control-plane-1"].as_str()
        ),
        (to, from)
    );
    assert_eq!(running["control-plane-2"], from);
    assert!(
        kubernetes::cordoned_nodes(&workspace).await.is_empty(),
        "the node is available again"
    );

    world.ledger().withdraw(injection);
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    let installed = BTreeSet::from_iter(installed_after(&world, before));
    assert_eq!(installed.len(), 4, "the first node is not upgraded again");
    assert_eq!(all(&versions(&world, &workspace).await), [to].into());
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn stops_if_an_installer_refuses_after_the_request(kind: Kind) {
    stops_if_an_installer_refuses(
        kind,
        "v1.12.0",
        "v1.13.9",
        &["runs Talos v1.12.0", "instead of v1.13.9", "system log"],
    )
    .await;
}

#[acceptance(slow)]
async fn stops_if_an_installer_refuses_before_the_drain(kind: Kind) {
    stops_if_an_installer_refuses(
        kind,
        PREVIOUS_TALOS,
        TALOS,
        &[
            "no GPT partition table",
            &format!("still runs {PREVIOUS_TALOS}"),
        ],
    )
    .await;
}

#[acceptance(slow)]
async fn names_the_disruption_budget_that_blocks_a_drain(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let configuration = configuration(&world, PREVIOUS_TALOS, 2).with_cluster(|it| {
        it.extra =
            "drain_timeout = \"2s\"\nunchecked_disruption_budgets = [\"default/*\"]".to_owned();
    });
    let workspace = create(&world, kind, &configuration).await;
    let instances = instances(&workspace).await;
    let workers = instances
        .clone()
        .into_iter()
        .filter(|(name, _)| name.starts_with("general"))
        .collect();
    add_pods(nodes, &workers, 0);
    let upgraded = configuration.with_cluster(|it| TALOS.clone_into(&mut it.talos_version));
    workspace.write("main.tf", &upgraded.hcl()).unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        "default/web-general-0",
        "The disruption budget app-web",
        "`drain_timeout`",
    ]);
    let running = versions(&world, &workspace).await;
    assert_eq!(
        (
            running["control-plane-2"].as_str(),
            running["general-0"].as_str()
        ),
        (TALOS, PREVIOUS_TALOS)
    );
    assert!(
        kubernetes::cordoned_nodes(&workspace).await.is_empty(),
        "the node accepts pods again"
    );

    let worker = &instances["general-0"];
    assert_eq!(nodes.images_in_memory(worker), BTreeSet::new());

    nodes.with_kubernetes(worker, |kubernetes, _| {
        kubernetes.remove_disruption_budgets("default");
    });
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        world.ledger().count(&Matcher::node("install").on(worker)),
        1
    );
    assert_eq!(
        nodes.fallback_version(worker).as_deref(),
        Some(PREVIOUS_TALOS)
    );
    let with_kexec = Matcher::node("boot").with("kexec", "true");
    assert_eq!(world.ledger().count(&with_kexec), 0);
    assert_eq!(nodes.interrupted_pods(), Vec::<String>::new());
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn stops_if_a_node_does_not_come_back(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let configuration = configuration(&world, TALOS, 2).with_cluster(|it| it.control_plane = 1);
    let workspace = create(&world, kind, &configuration).await;
    let instances = instances(&workspace).await;
    let workers = [
        instances["general-0"].clone(),
        instances["general-1"].clone(),
    ];
    // Only the workers need the upgrade, so that little precedes the wait.
    for id in &workers {
        nodes.reinstall(id, PREVIOUS_TALOS);
    }
    wait_until_ready(nodes, &workers).await;
    let lost = workers[0].as_str();
    let boot = Matcher::node("boot").on(lost);
    let boots = world.ledger().count(&boot);
    world
        .ledger()
        .inject(boot.clone(), Injection::Fault(Fault::ServerError), Some(1));

    // Only the timeout of the whole apply ends the wait. If it ends before the reboot, the next
    // apply resumes with more time.
    let mut seconds = 8;
    let outcome = loop {
        let limited = configuration
            .clone()
            .with_cluster(|it| it.extra = format!("timeouts {{\nupdate = \"{seconds}s\"\n}}"));
        workspace.write("main.tf", &limited.hcl()).unwrap();
        let outcome = workspace.apply().await.unwrap().fails();
        let has_waited =
            world.ledger().count(&boot) > boots && outcome.report().contains("Cannot upgrade node");
        if has_waited || seconds >= 64 {
            break outcome;
        }
        seconds *= 2;
    };
    outcome.says(&["Cannot upgrade node `general-0`", lost, "system log"]);
    assert_eq!(world.ledger().count(&boot), boots + 1);
    assert_eq!(
        nodes.talos_version(&workers[1]).as_deref(),
        Some(PREVIOUS_TALOS),
        "the next node was not changed"
    );

    nodes.power_cycle(lost);
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(all(&versions(&world, &workspace).await), [TALOS].into());
    finish(&world, &workspace).await;
}

async fn lists_the_steps_of_an_upgrade_that_skips_a_version(world: &World, workspace: &Workspace) {
    let at = |version: &str| configuration(world, version, 4);
    let before = world.ledger().newest();
    workspace.write("main.tf", &at("v1.14.1").hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "Talos cannot be upgraded from v1.12.0 to v1.14.1 in one step",
        "1. `talos_version`: the newest release of v1.13",
        "2. `talos_version = \"v1.14.1\"`",
    ]);
    let unsupported =
        at("v1.13.9").with_cluster(|it| "1.30.2".clone_into(&mut it.kubernetes_version));
    workspace.write("main.tf", &unsupported.hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "supports 1.31 to 1.36",
        "first upgrade `kubernetes_version` to 1.31",
    ]);
    world.assert_unchanged_since(before);
}

#[acceptance(slow)]
async fn nodes_that_are_down_count_as_unavailable(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let workspace = create(
        &world,
        kind,
        &configuration(&world, PREVIOUS_TALOS, 4).with_cluster(|it| it.control_plane = 1),
    )
    .await;
    let down = instances(&workspace).await["general-3"].clone();
    nodes.with_kubernetes(&down, |kubernetes, node| {
        kubernetes.set_ready(node, false, "KubeletNotReady", "PLEG is not healthy");
    });
    let upgraded = configuration(&world, TALOS, 4).with_cluster(|it| it.control_plane = 1);
    workspace
        .write("main.tf", &with_max_unavailable(&upgraded, 2))
        .unwrap();
    nodes.take_availability();
    workspace.apply().await.unwrap().succeeds();
    let unavailable = nodes
        .take_availability()
        .iter()
        .map(|moment| moment.unavailable.get("general").map_or(0, BTreeSet::len))
        .max();
    assert_eq!(unavailable, Some(2));
    assert_eq!(all(&versions(&world, &workspace).await), [TALOS].into());
    finish(&world, &workspace).await;
}

/// Talos v1.14 reserves an argument that earlier versions accept. With it, an upgraded node would
/// have no API server.
#[acceptance(slow)]
async fn refuses_to_upgrade_nodes_with_an_argument_that_the_new_version_reserves(kind: Kind) {
    let world = World::start().await;
    let at =
        |version: &str| configuration(&world, version, 1).with_cluster(|it| it.control_plane = 1);
    let patch = r#"yamlencode({ cluster = { apiServer = { extraArgs = { tls-min-version = "VersionTLS12" } } } })"#;
    let with_argument = |version: &str| {
        at(version)
            .with_cluster(|it| it.control_plane_extra = format!("config_patches = [{patch}]"))
    };
    let workspace = create(&world, kind, &with_argument("v1.13.9")).await;

    workspace
        .write("main.tf", &with_argument("v1.14.1").hcl())
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["tls-min-version", "only Talos can set this argument"]);

    let before = world.ledger().newest();
    workspace.write("main.tf", &at("v1.14.1").hcl()).unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        "control-plane-0",
        "tls-min-version",
        "No node was upgraded",
    ]);
    assert_eq!(installed_after(&world, before), [] as [String; 0]);

    for version in ["v1.13.9", "v1.14.1"] {
        workspace.write("main.tf", &at(version).hcl()).unwrap();
        workspace.apply().await.unwrap().succeeds();
    }
    assert_eq!(all(&versions(&world, &workspace).await), ["v1.14.1"].into());
    finish(&world, &workspace).await;
}
