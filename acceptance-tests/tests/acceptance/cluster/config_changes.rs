//! Changes to the machine configs of running nodes: changes that break a node, are interrupted, or
//! are made with `talosctl`.

use std::collections::BTreeSet;
use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Fault, Injection, Matcher};
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, next_patch};

use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::{World, was_applied};

/// Returns the configuration with this patch for all nodes.
fn patched(world: &World, patch: &Json) -> Configuration {
    world
        .cluster()
        .with_cluster(|it| it.extra = format!("config_patches = [jsonencode({patch})]"))
}

fn sysctl() -> Json {
    json!({ "machine": { "sysctls": { "vm.max_map_count": "262144" } } })
}

async fn create_cluster(kind: Kind, world: &World) -> Workspace {
    let workspace = world.workspace(kind, &world.cluster());
    workspace.apply().await.unwrap().succeeds();
    workspace
}

/// Returns the instance ID of a node.
fn instance(cluster: &Json, node: &str) -> String {
    cluster["nodes"][node]["instance_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// Returns the nodes that got a config after a request, without dry runs.
fn configured_after(world: &World, number: u64) -> BTreeSet<String> {
    let is_config = |call: &Call| {
        Matcher::talos("ApplyConfiguration").matches(call)
            && was_applied(call)
            && call.detail["dry_run"] != json!(true)
    };
    world
        .ledger()
        .calls_after(number)
        .into_iter()
        .filter(is_config)
        .map(|call| call.service)
        .collect()
}

async fn finish(world: &World, workspace: &Workspace) {
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Applies a patch with which a component of the control plane exits, and then removes it.
async fn stops_at_the_first_node(kind: Kind, patch: &Json, pod: &str, reason: &str) {
    let world = World::start().await;
    let workspace = create_cluster(kind, &world).await;
    let first = instance(&cluster(&workspace).await, "control-plane-0");
    let config = || world.nodes().unwrap().config(&first).unwrap();
    let original = config();

    let broken = world.cluster().with_cluster(|it| {
        it.control_plane_extra = format!("config_patches = [jsonencode({patch})]");
    });
    workspace.write("main.tf", &broken.hcl()).unwrap();
    let before = world.ledger().newest();
    for _ in 0..2 {
        workspace.apply().await.unwrap().fails().says(&[
            "control-plane-0",
            pod,
            reason,
            "apply again",
        ]);
        assert_eq!(
            configured_after(&world, before),
            [first.clone()].into(),
            "only the first node is changed, also by a second apply"
        );
    }
    let nodes = kubernetes::node_names(&workspace).await;
    assert_eq!(nodes.len(), 5, "the Kubernetes API responds");

    workspace.write("main.tf", &world.cluster().hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(config(), original);
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn an_unknown_api_server_flag_breaks_only_the_first_node(kind: Kind) {
    let patch = json!({ "apiVersion": "v1alpha1", "kind": "KubeAPIServerConfig", "extraArgs": { "no-such-flag": "1" } });
    stops_at_the_first_node(
        kind,
        &patch,
        "kube-apiserver",
        "unknown flag: --no-such-flag",
    )
    .await;
}

/// The authorizers are in a file. The resource that describes the pod does not change.
#[acceptance(slow)]
async fn a_missing_file_of_an_authorizer_breaks_only_the_first_node(kind: Kind) {
    let webhook = json!({
        "timeout": "3s", "subjectAccessReviewVersion": "v1", "failurePolicy": "NoOpinion",
        "connectionInfo": { "type": "KubeConfigFile", "kubeConfigFile": "/missing" },
    });
    let patch = json!({ "apiVersion": "v1alpha1", "kind": "KubeAuthorizerConfig", "name": "mine", "type": "Webhook", "webhook": webhook });
    stops_at_the_first_node(kind, &patch, "kube-apiserver", "error loading file").await;
}

#[acceptance(slow)]
async fn an_unknown_feature_gate_of_the_scheduler_breaks_only_the_first_node(kind: Kind) {
    let patch = json!({
        "apiVersion": "v1alpha1", "kind": "KubeSchedulerConfig", "extraArgs": { "feature-gates": "NoSuchGate=true" }
    });
    stops_at_the_first_node(
        kind,
        &patch,
        "kube-scheduler",
        "unrecognized feature gate: NoSuchGate",
    )
    .await;
}

#[acceptance(slow)]
async fn a_missing_kubelet_image_breaks_only_the_first_node(kind: Kind) {
    let patch = json!({ "apiVersion": "v1alpha1", "kind": "KubeletConfig", "image": format!("ghcr.io/siderolabs/missing:v{KUBERNETES}") });
    stops_at_the_first_node(
        kind,
        &patch,
        "kubelet",
        &format!("ghcr.io/siderolabs/missing:v{KUBERNETES}: not found"),
    )
    .await;
}

/// The settings change, but not what Talos makes of them.
#[acceptance(slow)]
async fn an_argument_that_equals_the_default_of_talos_starts_no_new_pod(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let patch = json!({ "apiVersion": "v1alpha1", "kind": "KubeAPIServerConfig", "extraArgs": { "profiling": "false" } });
    let patched = configuration.clone().with_cluster(|it| {
        it.control_plane_extra = format!("config_patches = [jsonencode({patch})]");
    });
    for configuration in [&patched, &configuration] {
        workspace.write("main.tf", &configuration.hcl()).unwrap();
        workspace.plan().await.unwrap().has_changes();
        workspace.apply_plan().await.unwrap().succeeds();
        workspace.plan().await.unwrap().is_empty_plan();
    }
    finish(&world, &workspace).await;
}

/// Without an API server, the controller manager and the scheduler crash too, and wait before they
/// start again.
#[acceptance(slow)]
async fn repairs_a_single_control_plane_node_without_an_api_server(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| it.control_plane = 1);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let nodes = world.nodes().unwrap();
    let id = instance(&cluster(&workspace).await, "control-plane-0");
    let config = nodes.config(&id).unwrap();
    let kind = "\nkind: KubeAPIServerConfig\n";
    let broken = config.replacen(
        kind,
        &format!("{kind}extraArgs:\n    no-such-flag: \"1\"\n"),
        1,
    );
    assert_ne!(broken, config);
    nodes.apply_config(&id, &broken).await.unwrap();
    tokio::time::sleep(Duration::from_secs(5)).await;

    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        kubernetes::node_names(&workspace).await.len(),
        3,
        "the Kubernetes API responds"
    );
    finish(&world, &workspace).await;
}

/// Creates a cluster, kills the provider when the first node has got a patched config, and removes
/// the patch. Returns the instance ID of that node.
async fn interrupt_and_revert(kind: Kind, world: &World, patch: &Json) -> (Workspace, String) {
    let workspace = create_cluster(kind, world).await;
    let first = instance(&cluster(&workspace).await, "control-plane-0");
    workspace
        .write("main.tf", &patched(world, patch).hcl())
        .unwrap();
    // After the dry run and the update of the first node.
    world
        .kill_provider_at(&workspace, Matcher::talos("ApplyConfiguration").after(1))
        .await;
    workspace.write("main.tf", &world.cluster().hcl()).unwrap();
    (workspace, first)
}

#[acceptance(slow)]
async fn reverts_a_config_that_an_interrupted_apply_has_applied(kind: Kind) {
    let world = World::start().await;
    let (workspace, first) = interrupt_and_revert(kind, &world, &sysctl()).await;
    let nodes = world.nodes().unwrap();
    assert!(nodes.config(&first).unwrap().contains("262144"));
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert!(!nodes.config(&first).unwrap().contains("262144"));
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn reverts_a_config_that_an_interrupted_apply_has_staged(kind: Kind) {
    let world = World::start().await;
    let file =
        json!({ "path": "/var/etc/note", "content": "x", "op": "create", "permissions": 420 });
    let (workspace, first) =
        interrupt_and_revert(kind, &world, &json!({ "machine": { "files": [file] } })).await;
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();

    // Without the second apply, the next boot would activate the staged config.
    let nodes = world.nodes().unwrap();
    nodes.power_cycle(&first);
    let config = loop {
        if let Some(config) = nodes.config(&first) {
            break config;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    assert!(!config.contains("/var/etc/note"));
    finish(&world, &workspace).await;
}

/// It needs a config without `nodeIP`, which the provider sets on DigitalOcean.
#[acceptance(gcp, slow)]
async fn keeps_a_kubernetes_version_that_was_upgraded_with_talosctl(kind: Kind) {
    let newer = next_patch(KUBERNETES);
    let world = World::start().await;
    let workspace = create_cluster(kind, &world).await;
    let nodes = world.nodes().unwrap();
    let machines = world.node_ids().await;
    for id in &machines {
        let config = nodes.config(id).unwrap();
        assert!(config.contains(&format!(":v{KUBERNETES}")));
        // `talosctl` also adds empty sections.
        let patched = config.replace(
            "kind: KubeNodeConfig\n",
            "kind: KubeNodeConfig\nnodeIP: {}\n",
        );
        assert_ne!(patched, config);
        nodes
            .apply_config(
                id,
                &patched.replace(&format!(":v{KUBERNETES}"), &format!(":v{newer}")),
            )
            .await
            .unwrap();
    }
    let plan = workspace.plan().await.unwrap().is_empty_plan();
    plan.warns(&[
        &format!("runs Kubernetes {newer}"),
        &format!("Set `kubernetes_version` to `{newer}`"),
    ]);

    // Another change does not downgrade the nodes.
    workspace
        .write("main.tf", &patched(&world, &sysctl()).hcl())
        .unwrap();
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(configured_after(&world, before), machines);
    for id in &machines {
        let config = nodes.config(id).unwrap();
        assert!(
            config.contains("262144")
                && config.contains(&format!(":v{newer}"))
                && !config.contains(&format!(":v{KUBERNETES}"))
        );
    }
    assert_eq!(cluster(&workspace).await["kubernetes_version"], newer);

    // The configured version can follow.
    let followed =
        patched(&world, &sysctl()).with_cluster(|it| newer.clone_into(&mut it.kubernetes_version));
    workspace.write("main.tf", &followed.hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().is_empty_plan();
    assert!(plan.warnings().is_empty(), "{}", plan.report());
    finish(&world, &workspace).await;
}

#[acceptance]
async fn reverts_a_config_that_was_changed_with_talosctl(kind: Kind) {
    let world = World::start().await;
    let workspace = create_cluster(kind, &world).await;
    let nodes = world.nodes().unwrap();
    let worker = instance(&cluster(&workspace).await, "general-1");
    let config = nodes.config(&worker).unwrap();
    let changed = config.replacen(
        "\nmachine:\n",
        "\nmachine:\n    sysctls:\n        vm.max_map_count: \"262144\"\n",
        1,
    );
    assert_ne!(changed, config);
    nodes.apply_config(&worker, &changed).await.unwrap();

    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Update 1 node in place: general-1"]);
    let before = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(configured_after(&world, before), [worker.clone()].into());
    assert!(!nodes.config(&worker).unwrap().contains("262144"));
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn starts_the_kubelet_again_after_talos_has_given_up(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap().clone();
    nodes.set_kubelet_image(false);
    // The image is back after the first attempt.
    world
        .ledger()
        .on_answer(Matcher::talos("ServiceStart"), false, move |_| async move {
            nodes.set_kubelet_image(true);
        });
    let workspace = create_cluster(kind, &world).await;
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn changes_reserved_labels_and_taints_without_a_reboot(kind: Kind) {
    let world = World::start().await;
    let with = |pool: &str, workers| {
        let configuration = world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = workers;
        });
        configuration.hcl().replace(
            "name         = \"general\"",
            &format!("name = \"general\"\n    {pool}"),
        )
    };
    let workspace = world.workspace(kind, &world.region());
    workspace
        .write(
            "main.tf",
            &with("labels = { \"node-role.kubernetes.io/db\" = \"a\" }", 1),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let cluster = cluster(&workspace).await;
    let worker = instance(&cluster, "general-0");
    let name = world
        .nodes()
        .unwrap()
        .with_kubernetes(&worker, |_, name| name.to_owned())
        .unwrap();
    let path = format!("/api/v1/nodes/{name}");
    let labels = async || kubernetes::get(&workspace, &path).await["metadata"]["labels"].clone();
    assert_eq!(labels().await["node-role.kubernetes.io/db"], "a");

    let pool =
        "labels = { \"node-role.kubernetes.io/web\" = \"b\" }\n    taints = [\"web:NoSchedule\"]";
    workspace.write("main.tf", &with(pool, 1)).unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    let labels = labels().await;
    assert_eq!(
        (
            &labels["node-role.kubernetes.io/db"],
            &labels["node-role.kubernetes.io/web"]
        ),
        (&Json::Null, &json!("b"))
    );
    assert!(
        kubernetes::taints(&workspace)
            .await
            .contains(&"web:NoSchedule".to_owned())
    );
    assert_eq!(world.nodes().unwrap().boots(&worker), 1);

    // The next apply sets the labels of a new node if the previous one could not.
    workspace.write("main.tf", &with(pool, 2)).unwrap();
    let fault = Fault::Refuse {
        code: "Forbidden".to_owned(),
        message: "nodes is forbidden".to_owned(),
    };
    let injection = world.ledger().inject(
        Matcher::action("patch nodes"),
        Injection::Fault(fault),
        None,
    );
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["nodes is forbidden"]);
    world.ledger().withdraw(injection);
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    let node = kubernetes::get(
        &workspace,
        "/api/v1/nodes?labelSelector=node-role.kubernetes.io/web",
    )
    .await;
    assert_eq!(node["items"].as_array().unwrap().len(), 2);
    finish(&world, &workspace).await;
}
