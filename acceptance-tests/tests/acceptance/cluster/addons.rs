//! The provider keeps kube-proxy, CoreDNS, Flannel and its own Cilium up to date.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, TALOS};

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Returns a cluster of one node. `patches` is an expression.
fn patched(world: &World, patches: &str) -> Configuration {
    world.two_nodes("").with_cluster(|cluster| {
        cluster.workers = 0;
        cluster.control_plane_extra = format!("config_patches = {patches}");
    })
}

fn path(workload: &str) -> String {
    format!("/apis/apps/v1/namespaces/kube-system/{workload}")
}

async fn container(workspace: &Workspace, workload: &str) -> Json {
    let object = kubernetes::get(workspace, &path(workload)).await;
    object["spec"]["template"]["spec"]["containers"][0].clone()
}

#[acceptance]
async fn those_of_talos_get_their_settings_also_after_a_kill(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &patched(&world, "[]"));
    workspace.apply().await.unwrap().succeeds();
    let write = |patches: &[&str]| {
        let configuration = patched(&world, &format!("{patches:?}"));
        workspace.write("main.tf", &configuration.hcl()).unwrap();
    };

    let image = format!("mirror.example/kube-proxy:v{KUBERNETES}");
    write(&[
        &format!("{{apiVersion: v1alpha1, kind: KubeProxyConfig, image: '{image}'}}"),
        "{apiVersion: v1alpha1, kind: KubeCoreDNSConfig, image: mirror.example/coredns}",
        "{apiVersion: v1alpha1, kind: KubeFlannelCNIConfig, extraArgs: [--iface=eth1]}",
    ]);
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["2. Update and restart kube-proxy, Flannel, CoreDNS"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(
        container(&workspace, "daemonsets/kube-proxy").await["image"],
        image
    );
    assert_eq!(
        container(&workspace, "deployments/coredns").await["image"],
        "mirror.example/coredns"
    );
    assert_eq!(
        container(&workspace, "daemonsets/kube-flannel").await["args"],
        json!(["--iface=eth1"])
    );

    // At the kill, the node has its config, and CoreDNS has not been updated.
    write(&["{apiVersion: v1alpha1, kind: KubeFlannelCNIConfig, $patch: delete}"]);
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Flannel keeps running", "delete daemonset/kube-flannel"]);
    world
        .kill_provider_at(&workspace, Matcher::action("patch daemonsets"))
        .await;
    workspace.apply().await.unwrap().succeeds();
    assert_ne!(
        container(&workspace, "deployments/coredns").await["image"],
        "mirror.example/coredns"
    );
    workspace.plan().await.unwrap().is_empty_plan();
}

#[acceptance]
async fn cilium_follows_the_provider_unless_helm_manages_it(kind: Kind) {
    const AGENTS: &str = "daemonsets/cilium";
    const EARLIER: &str = "quay.io/cilium/cilium:v1.17.4";
    let world = World::start().await;
    let supplied = format!("provider::inferadb::cilium_patches({TALOS:?})");
    let workspace = world.workspace(kind, &patched(&world, &supplied));
    workspace.plan().await.unwrap().has_changes();
    let shown = workspace
        .run(&["show", "-no-color", "plan"])
        .await
        .unwrap()
        .stdout;
    assert!(
        shown.contains("kind: Cilium") && shown.len() < 16_384,
        "{shown}"
    );

    // Earlier releases have returned the whole manifest.
    let file = test_support::repository().join("terraform/talos/patches/common/cilium.yaml");
    let whole = format!("file({:?})", file.to_str().unwrap());
    let write = |first: &str| {
        let configuration = patched(&world, &format!("[{first}, {supplied}[1]]"));
        workspace.write("main.tf", &configuration.hcl()).unwrap();
    };
    write(&format!(
        "replace({whole}, \"/quay.io.cilium.cilium:v[0-9.]+/\", {EARLIER:?})"
    ));
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(container(&workspace, AGENTS).await["image"], EARLIER);

    write(&whole);
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["2. Update and restart Cilium"])
        .warns(&["skips a minor version"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_ne!(container(&workspace, AGENTS).await["image"], EARLIER);
    write(&format!("{supplied}[0]"));
    workspace.plan().await.unwrap().is_empty_plan();

    // Earlier releases have also updated the machine config alone. An apply leaves that to the
    // next plan, if its own plan has not shown it.
    let tagged = patched(&world, &supplied)
        .with_cluster(|cluster| cluster.extra = "tags = { team = \"a\" }".to_owned());
    workspace.write("main.tf", &tagged.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
    let pod = json!({ "spec": { "containers": [{ "name": "cilium-agent", "image": EARLIER }] } });
    kubernetes::patch(
        &workspace,
        &path(AGENTS),
        &json!({ "spec": { "template": pod } }),
    )
    .await;
    workspace.apply_plan().await.unwrap().succeeds();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["1. Update and restart Cilium"]);
    let adopted =
        json!({ "metadata": { "annotations": { "meta.helm.sh/release-name": "cilium" } } });
    kubernetes::patch(&workspace, &path(AGENTS), &adopted).await;
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(container(&workspace, AGENTS).await["image"], EARLIER);
    workspace.plan().await.unwrap().is_empty_plan();

    write(&format!(
        "replace({supplied}[0], \"version: \", \"version: 1\")"
    ));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["has only Cilium"]);
}
