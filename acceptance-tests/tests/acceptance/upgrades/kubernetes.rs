//! Kubernetes upgrades in place: one minor version at a time, one node at a time, without reboots.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher};
use serde_json::json;
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, without_patch};

use crate::harness::assertions::{self, cluster};
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::{World, was_applied};

/// An object that another tool manages after the bootstrap.
const INLINE_OBJECT: &str = "/api/v1/namespaces/kube-system/configmaps/cilium-config";

const CLOUD_CONTROLLER: &str = "cloud-controller-manager";
const KUBE_PROXY: &str = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy";

fn at(configuration: &Configuration, version: &str) -> Configuration {
    configuration
        .clone()
        .with_cluster(|it| version.clone_into(&mut it.kubernetes_version))
}

/// Writes the configuration with this version, and applies it.
async fn upgrade(workspace: &Workspace, configuration: &Configuration, version: &str) {
    workspace
        .write("main.tf", &at(configuration, version).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
}

/// Asserts that all nodes run this version, and that it is in the state.
async fn runs(world: &World, workspace: &Workspace, version: &str) {
    let cluster = cluster(workspace).await;
    assert_eq!(cluster["kubernetes_version"], version);
    let nodes = kubernetes::get(workspace, "/api/v1/nodes").await;
    let kubelets: BTreeSet<&str> = nodes["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|node| {
            node["status"]["nodeInfo"]["kubeletVersion"]
                .as_str()
                .unwrap()
        })
        .collect();
    assert_eq!(kubelets, [format!("v{version}").as_str()].into());
    if let Some(simulated) = world.nodes() {
        for id in world.node_ids().await {
            let config = simulated.config(&id).unwrap();
            let images: Vec<&str> = config
                .lines()
                .filter(|line| line.contains("image: ") && line.contains(":v1."))
                .collect();
            // The cloud controller has its own patch releases.
            let (minor, _) = version.rsplit_once('.').unwrap();
            let fits = |line: &&str| {
                line.contains(&format!(":v{version}"))
                    || line.contains(&format!("{CLOUD_CONTROLLER}:v{minor}."))
            };
            assert!(!images.is_empty() && images.iter().all(fits), "{images:?}");
        }
    }
    let proxy = kubernetes::get(workspace, KUBE_PROXY).await;
    let image = &proxy["spec"]["template"]["spec"]["containers"][0]["image"];
    assert_eq!(
        image,
        &json!(format!("registry.k8s.io/kube-proxy:v{version}"))
    );
}

async fn finish(world: &World, workspace: &Workspace) {
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Returns the requests that gave a node another config.
fn config_changes(calls: &[Call]) -> Vec<&Call> {
    let is_change = |call: &&Call| {
        Matcher::talos("ApplyConfiguration").matches(call)
            && was_applied(call)
            && call.detail["dry_run"] != json!(true)
    };
    calls.iter().filter(is_change).collect()
}

/// Upgrades a cluster by two minor versions, one after the other.
async fn upgrades_two_minor_versions(kind: Kind) {
    let world = World::start().await;
    let inline = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": { "name": "cilium-config", "namespace": "kube-system" },
        "data": { "version": "bootstrap" },
    });
    let patch = json!({ "cluster": { "inlineManifests": [{ "name": "cilium", "contents": inline.to_string() }] } });
    let configuration = world.cluster().with_cluster(|it| {
        it.extra = format!("config_patches = [jsonencode({patch})]");
    });
    let workspace = world.workspace(kind, &at(&configuration, "1.34.2"));
    workspace.apply().await.unwrap().succeeds();
    kubernetes::patch(
        &workspace,
        INLINE_OBJECT,
        &json!({ "data": { "version": "managed by Flux" } }),
    )
    .await;

    workspace
        .write("main.tf", &at(&configuration, "1.36.1").hcl())
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "Kubernetes cannot be upgraded from 1.34.2 to 1.36.1 in one step",
        "1. a release of 1.35",
        "2. 1.36.1",
    ]);
    for version in ["1.35.4", "1.36.1"] {
        workspace
            .write("main.tf", &at(&configuration, version).hcl())
            .unwrap();
        let plan = workspace.plan().await.unwrap().has_changes();
        plan.warns(&[&format!(
            "Upgrade 5 nodes to Kubernetes {version}, one at a time, without a reboot"
        )]);
        let before = world.ledger().newest();
        workspace.apply_plan().await.unwrap().succeeds();
        runs(&world, &workspace, version).await;
        let calls = world.ledger().calls_after(before);
        assert!(!calls.iter().any(|call| call.action == "Reboot"));
        if world.nodes().is_some() {
            let changes = config_changes(&calls);
            let last_pull = calls
                .iter()
                .rfind(|call| call.action == "ImagePull")
                .unwrap();
            assert!(
                last_pull.number < changes[0].number,
                "all images are pulled before the first change"
            );
        }
        workspace.plan().await.unwrap().is_empty_plan();
    }
    let kept = kubernetes::get(&workspace, INLINE_OBJECT).await;
    assert_eq!(
        kept["data"]["version"], "managed by Flux",
        "inline manifests are not applied again"
    );
    assertions::one_etcd_cluster(&world).await;
    finish(&world, &workspace).await;
}

#[acceptance]
async fn upgrades_two_minor_versions_in_the_sandbox(kind: Kind) {
    upgrades_two_minor_versions(kind).await;
}

#[acceptance(docker, slow)]
async fn upgrades_two_minor_versions_on_docker(kind: Kind) {
    upgrades_two_minor_versions(kind).await;
}

/// Applies the configuration, and kills the provider when it has sent this many configs. Each one
/// is sent twice: first as a dry run.
async fn kill_after(world: &World, workspace: &Workspace, configs: u32) {
    let at = Matcher::talos("ApplyConfiguration").after(2 * configs - 1);
    world.kill_provider_at(workspace, at).await;
}

#[acceptance(slow)]
async fn resumes_an_upgrade_after_the_provider_was_killed(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .cluster()
        .with_cluster(|it| it.extra = world.cloud().integration().to_owned());
    let workspace = world.workspace(kind, &at(&configuration, "1.32.9"));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &at(&configuration, "1.33.5").hcl())
        .unwrap();

    // One of three API servers is new: the cluster is still at the old version.
    kill_after(&world, &workspace, 1).await;
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Upgrade 5 nodes to Kubernetes 1.33.5"])
        .warns(&["Flux may not work with Kubernetes 1.33.5"]);
    // All API servers, and one controller manager.
    kill_after(&world, &workspace, 3).await;
    workspace.plan().await.unwrap().has_changes();
    // The rest of the control plane, and the first kubelets.
    kill_after(&world, &workspace, 10).await;
    let before = world.ledger().newest();
    workspace.apply().await.unwrap().succeeds();
    let calls = world.ledger().calls_after(before);
    // The control-plane nodes also get the manifest of the new cloud controller.
    assert!(
        config_changes(&calls).len() < 5 + 3,
        "finished nodes are not changed again"
    );
    runs(&world, &workspace, "1.33.5").await;
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn a_missing_image_stops_the_upgrade_before_it_changes_a_node(kind: Kind) {
    let missing = format!("{}.99", without_patch(KUBERNETES));
    let world = World::start().await;
    let configuration = world.cluster();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let before = world.ledger().newest();
    workspace
        .write("main.tf", &at(&configuration, &missing).hcl())
        .unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        &format!("Cannot pull the images of Kubernetes {missing}"),
        // The nodes pull at the same time, so any of the images can be the first to fail.
        &format!(":v{missing}: not found"),
        "This apply did not upgrade Kubernetes on any node",
    ]);
    assert!(config_changes(&world.ledger().calls_after(before)).is_empty());
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    runs(&world, &workspace, KUBERNETES).await;
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn refuses_feature_gates_that_the_new_version_has_removed(kind: Kind) {
    let world = World::start().await;
    let configuration = at(&world.cluster(), "1.35.4").with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    });
    let patch = json!({
        "apiVersion": "v1alpha1", "kind": "KubeAPIServerConfig", "extraArgs": { "feature-gates": "HonorPVReclaimPolicy=true" }
    });
    let gated = configuration.clone().with_cluster(|it| {
        it.control_plane_extra = format!("config_patches = [jsonencode({patch})]");
    });
    let workspace = world.workspace(kind, &gated);
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &at(&gated, "1.36.1").hcl())
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "Kubernetes does not accept the machine config of the control plane",
        "Kubernetes 1.36 has removed the feature gate `HonorPVReclaimPolicy`",
    ]);
    // The gate is removed together with the upgrade, not before or after it.
    upgrade(&workspace, &configuration, "1.36.1").await;
    runs(&world, &workspace, "1.36.1").await;
    finish(&world, &workspace).await;
}

#[acceptance(slow)]
async fn stops_at_the_first_api_server_that_does_not_start(kind: Kind) {
    let world = World::start().await;
    let configuration = at(&world.cluster(), PREVIOUS_KUBERNETES);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let first = cluster(&workspace).await["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let patch = json!({ "apiVersion": "v1alpha1", "kind": "KubeAPIServerConfig", "extraArgs": { "no-such-flag": "1" } });
    let broken = configuration.clone().with_cluster(|it| {
        it.control_plane_extra = format!("config_patches = [jsonencode({patch})]");
    });
    let before = world.ledger().newest();
    workspace
        .write("main.tf", &at(&broken, KUBERNETES).hcl())
        .unwrap();
    workspace.apply().await.unwrap().fails().says(&[
        &format!("Node `control-plane-0` is not healthy with kube-apiserver {KUBERNETES}"),
        "unknown flag: --no-such-flag",
    ]);
    let calls = world.ledger().calls_after(before);
    assert!(
        config_changes(&calls)
            .iter()
            .all(|call| call.service == first),
        "the other nodes are untouched"
    );
    assert_eq!(
        cluster(&workspace).await["kubernetes_version"],
        PREVIOUS_KUBERNETES
    );
    assert_eq!(
        kubernetes::node_names(&workspace).await.len(),
        5,
        "the cluster still serves"
    );

    // The first node can return to the previous version, because no other node has left it.
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    runs(&world, &workspace, PREVIOUS_KUBERNETES).await;
    upgrade(&workspace, &configuration, KUBERNETES).await;
    runs(&world, &workspace, KUBERNETES).await;
    finish(&world, &workspace).await;
}
