//! Plans refuse networks in which pods or the API server cannot run.

use acceptance_macros::acceptance;
use terraform_driver::Kind;
use test_support::repository;

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Returns a cluster with blocks for four nodes, and one control-plane node.
fn cluster(world: &World, workers: u32, extra: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = workers;
        it.talos_version = "v1.13.9".to_owned();
        it.extra = format!("pod_cidr = \"10.244.0.0/22\"\n{extra}");
    })
}

fn patch(cluster: &str) -> String {
    format!("config_patches = [yamlencode({{ cluster = {{ {cluster} }} }})]")
}

fn pool(settings: &str) -> String {
    format!("worker_pool {{\nname = \"other\"\nmachine_type = \"large\"\n{settings}\n}}")
}

#[acceptance(groups)]
async fn refuses_more_nodes_than_blocks(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    let plan = async |configuration: Configuration| {
        workspace.write("main.tf", &configuration.hcl()).unwrap();
        workspace.plan().await.unwrap()
    };
    let mask = patch("controllerManager = { extraArgs = { node-cidr-mask-size = \"25\" } }");
    let no_cni = cluster(&world, 9, &patch("network = { cni = { name = \"none\" } }"));
    let cilium = format!(
        "config_patches = [file(\"{}\")]",
        repository()
            .join("terraform/talos/patches/common/cilium.yaml")
            .display()
    );
    let document = "config_patches = [yamlencode({ apiVersion = \"v1alpha1\", kind = \
                    \"KubeNetworkConfig\", nodeCIDRMaskSizeIPv4 = 23 })]";
    for (configuration, blocks, needed) in [
        (cluster(&world, 3, ""), 4, 5),
        (cluster(&world, 0, &pool("count = 2\nmax_surge = 2")), 4, 5),
        (
            cluster(&world, 0, &pool("autoscaling {\nmin = 0\nmax = 6\n}")),
            4,
            8,
        ),
        (cluster(&world, 7, &mask), 8, 9),
        (
            cluster(&world, 1, document).with_cluster(|it| it.talos_version = "v1.14.1".to_owned()),
            2,
            3,
        ),
        (
            no_cni
                .clone()
                .with_cluster(|it| it.control_plane_extra = cilium),
            4,
            11,
        ),
    ] {
        let error =
            format!("`pod_cidr` has room for {blocks} nodes, but the cluster needs {needed}");
        plan(configuration).await.fails().says(&[&error]);
    }
    for configuration in [cluster(&world, 6, &mask), no_cni, cluster(&world, 2, "")] {
        plan(configuration).await.has_changes();
    }

    workspace.apply_plan().await.unwrap().succeeds();
    let nodes = kubernetes::get(&workspace, "/api/v1/nodes").await;
    let mut blocks: Vec<_> = nodes["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|node| node["spec"]["podCIDR"].as_str())
        .collect();
    blocks.sort_unstable();
    assert_eq!(
        blocks,
        ["10.244.0.0/24", "10.244.1.0/24", "10.244.2.0/24"].map(Some)
    );
    plan(cluster(&world, 3, ""))
        .await
        .fails()
        .says(&["needs 5", "would replace the cluster"]);
    plan(cluster(&world, 0, &pool("count = 2")))
        .await
        .fails()
        .says(&["needs 5", "Move fewer nodes"]);
    plan(cluster(&world, 1, &pool("count = 1")))
        .await
        .has_changes();
}

#[acceptance]
async fn refuses_ipv6_in_first_place(kind: Kind) {
    let world = World::start().await;
    let dual_stack = |services: &str| {
        let pods = r#"podSubnets = ["10.244.0.0/22", "fd00:10::/56"]"#;
        cluster(
            &world,
            0,
            &patch(&format!(
                "network = {{ {pods}, serviceSubnets = {services} }}"
            )),
        )
    };
    let workspace = world.workspace(kind, &dual_stack(r#"["fd00:20::/112", "10.96.0.0/12"]"#));
    workspace.plan().await.unwrap().fails().says(&[
        "`cluster.network.serviceSubnets`",
        "to the start of the list",
    ]);
    workspace
        .write(
            "main.tf",
            &dual_stack(r#"["10.96.0.0/12", "fd00:20::/112"]"#).hcl(),
        )
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
}
