//! What happens to containers outside Terraform, and what the host must support.

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::Kind;
use test_support::versions::{KUBERNETES, without_patch};

use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

fn small_cluster(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    })
}

#[acceptance(docker)]
async fn a_removed_control_plane_container_is_recreated_on_its_disks(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small_cluster(&world));
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let kubeconfig = assertions::credentials(&workspace, "kubeconfig").await;
    let nodes = kubernetes::node_names_with(&kubeconfig).await;
    world.docker().docker(&[
        "rm",
        "--force",
        cluster["nodes"]["control-plane-0"]["instance_id"]
            .as_str()
            .unwrap(),
    ]);

    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Start 1 node: control-plane-0"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assertions::one_etcd_cluster(&world).await;
    let repaired = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(repaired["endpoint"], cluster["endpoint"]);
    assert_eq!(
        kubernetes::node_names_with(&kubeconfig).await,
        nodes,
        "etcd has its data, and the old kubeconfig works"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(docker, slow)]
async fn a_stopped_container_is_started(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small_cluster(&world));
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let container = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    world.docker().docker(&["stop", "--time", "1", container]);

    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Start 1 node: general-0"]);
    workspace.apply_plan().await.unwrap().succeeds();
    let repaired = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(repaired["nodes"], cluster["nodes"]);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// The new container has the hostname of the lost one, and so its Kubernetes node.
#[acceptance(docker, slow)]
async fn a_recreated_worker_is_not_cordoned(kind: Kind) {
    let (world, older, _) = World::before_a_talos_upgrade_on_docker().await;
    recreates_a_cordoned_worker(
        kind,
        &world,
        &older.with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
        }),
    )
    .await;
}

/// With Talos v1.14.1, the new node has the address of the lost one, but another name.
#[acceptance(docker, slow)]
async fn a_recreated_worker_leaves_no_kubernetes_node_behind(kind: Kind) {
    let world = World::start().await;
    recreates_a_cordoned_worker(kind, &world, &small_cluster(&world)).await;
}

async fn recreates_a_cordoned_worker(kind: Kind, world: &World, configuration: &Configuration) {
    let workspace = world.workspace(kind, configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let nodes = kubernetes::get(&workspace, "/api/v1/nodes").await;
    let is_worker = |node: &&Json| {
        node["metadata"]["labels"]
            .get("node-role.kubernetes.io/control-plane")
            .is_none()
    };
    let worker = nodes["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(is_worker)
        .unwrap()["metadata"]["name"]
        .as_str()
        .unwrap();
    kubernetes::cordon(&workspace, worker).await;
    assert_eq!(kubernetes::cordoned_nodes(&workspace).await, [worker]);
    world.docker().docker(&[
        "rm",
        "--force",
        cluster["nodes"]["general-0"]["instance_id"]
            .as_str()
            .unwrap(),
    ]);

    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        kubernetes::cordoned_nodes(&workspace).await,
        [] as [String; 0]
    );
    assert_eq!(kubernetes::node_names(&workspace).await.len(), 2);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// With `unless-stopped`, a load balancer would stay down, because the SIGHUP that reloads its
/// targets counts as a stop by hand.
#[acceptance(docker)]
async fn load_balancers_restart_with_the_engine(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small_cluster(&world));
    workspace.apply().await.unwrap().succeeds();
    let inventory = world.inventory().await;
    let containers = inventory.of("container");
    assert_eq!(containers.len(), 2);
    for container in containers {
        let policy = world.docker().docker(&[
            "inspect",
            "--format",
            "{{.HostConfig.RestartPolicy.Name}}",
            &container.id,
        ]);
        assert_eq!(policy, "always", "{}", container.name);
    }
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(docker)]
async fn refuses_new_kubernetes_versions_with_cgroup_v1(kind: Kind) {
    let world = World::start().await;
    world.docker().way.report_cgroups(1);
    let workspace = world.workspace(kind, &small_cluster(&world));
    workspace.plan().await.unwrap().fails().says(&[
        &format!("Kubernetes {}", without_patch(KUBERNETES)),
        "cgroup v1",
        "systemd.unified_cgroup_hierarchy=1",
    ]);
    world.assert_empty().await;
}
