//! Nodes that the cloud reports as unhealthy.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};
use test_support::versions::{PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use crate::harness::assertions;
use crate::harness::aws;
use crate::harness::cloud::Cloud;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Makes nodes hang for this long. On AWS, their status checks fail. The other clouds have none, so
/// Kubernetes reports them. Returns their instance IDs.
pub(super) async fn hang(
    world: &World,
    workspace: &Workspace,
    names: &[&str],
    minutes: u64,
) -> BTreeSet<String> {
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let id = |name: &&str| {
        cluster["nodes"][name]["instance_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let ids: BTreeSet<String> = names.iter().map(id).collect();
    let nodes = world.nodes().unwrap();
    for id in &ids {
        let name = nodes.with_kubernetes(id, |_, name| name.to_owned());
        nodes.power_off(id);
        if world.cloud() == Cloud::Aws {
            let since = SystemTime::now() - Duration::from_mins(minutes);
            world.aws().set_impaired(id, Some(since));
        } else {
            kubernetes::report_unresponsive(workspace, &name.unwrap(), minutes).await;
        }
    }
    ids
}

async fn replaces_an_unhealthy_node(kind: Kind, name: &str) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();

    let hung = hang(&world, &workspace, &[name], 9).await;
    workspace
        .plan()
        .await
        .unwrap()
        .is_empty_plan()
        .warns(&["1 of 5 nodes of cluster `demo` do not respond"]);
    hang(&world, &workspace, &[name], 11).await;
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Replace 1 node (unhealthy", name]);
    workspace.apply_plan().await.unwrap().succeeds();

    let repaired = world.inventory().await.machines();
    assert_eq!(
        machines
            .difference(&repaired)
            .cloned()
            .collect::<BTreeSet<_>>(),
        hung,
        "the other nodes stay the same"
    );
    assert_eq!(repaired.len(), 5);
    assertions::etcd_kept_its_quorum(&world);
    assert_eq!(kubernetes::node_names(&workspace).await.len(), 5);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn replaces_an_unhealthy_worker(kind: Kind) {
    replaces_an_unhealthy_node(kind, "general-0").await;
}

#[acceptance(aws, slow)]
async fn replaces_an_unhealthy_control_plane_node(kind: Kind) {
    replaces_an_unhealthy_node(kind, "control-plane-1").await;
}

#[acceptance(aws)]
async fn replaces_nothing_if_several_nodes_are_unhealthy(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    workspace.apply().await.unwrap().succeeds();
    hang(
        &world,
        &workspace,
        &[
            "control-plane-0",
            "control-plane-2",
            "general-0",
            "general-1",
        ],
        30,
    )
    .await;
    let plan = workspace.plan().await.unwrap().is_empty_plan();
    plan.clone().warns(&[
        "Unhealthy nodes of cluster `demo` are not replaced",
        "control-plane-0, control-plane-2: several control-plane nodes",
    ]);
    plan.warns(&["general-0, general-1: more nodes of the pool are unhealthy"]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn a_node_that_rebooted_as_a_learner_joins_etcd_again(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    workspace.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    world
        .nodes()
        .unwrap()
        .strand_learner(
            cluster["nodes"]["control-plane-1"]["instance_id"]
                .as_str()
                .unwrap(),
        )
        .await;

    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Reboot 1 node to join etcd again: control-plane-1"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.machines(), machines);
    assert_eq!(
        kubernetes::cordoned_nodes(&workspace).await,
        [] as [String; 0]
    );
    assertions::etcd_kept_its_quorum(&world);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Talos cannot delete the etcd data of a container.
#[acceptance(docker, slow)]
async fn replaces_a_container_that_can_never_vote_in_etcd(kind: Kind) {
    let world = World::start().await;
    let nodes = world
        .nodes()
        .expect("only simulated nodes can strand a learner");
    let workspace = world.workspace(kind, &world.cluster().with_cluster(|it| it.workers = 0));
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let address = cluster["nodes"]["control-plane-1"]["private_ip"]
        .as_str()
        .unwrap();
    nodes
        .strand_learner(&world.docker().node_at(address).unwrap())
        .await;

    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Replace 1 node (unhealthy", "control-plane-1"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assertions::etcd_kept_its_quorum(&world);
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Terraform plans again during the apply, and the second plan must be the same.
#[acceptance(aws, slow)]
async fn nodes_that_fail_after_the_plan_are_in_the_next_one(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| it.control_plane = 1);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let id = |name: &str| cluster["nodes"][name]["instance_id"].as_str().unwrap();
    let changed =
        configuration.with_cluster(|it| it.extra = "tags = { team = \"data\" }".to_owned());
    workspace.write("main.tf", &changed.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();

    world.aws().set_impaired(
        id("general-0"),
        Some(SystemTime::now() - Duration::from_mins(11)),
    );
    aws::ec2(
        &world,
        &format!("terminate_instances(InstanceIds=['{}'])", id("general-1")),
    )
    .await;
    workspace.apply_plan().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();
    assert!(
        machines.contains(id("general-0")) && machines.len() == 3,
        "{machines:?}"
    );
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Replace 1 node (unhealthy", "general-0"]);
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn a_repair_during_an_upgrade_leaves_a_worker_available(kind: Kind) {
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let with = |talos: &str| {
        world.cluster().with_cluster(|it| {
            it.talos_version = talos.into();
            it.kubernetes_version = PREVIOUS_KUBERNETES.into();
            it.control_plane = 1;
        })
    };
    let workspace = world.workspace(kind, &with(PREVIOUS_TALOS));
    workspace.apply().await.unwrap().succeeds();
    hang(&world, &workspace, &["general-0"], 11).await;
    workspace.write("main.tf", &with(TALOS).hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes().warns(&[
        &format!("Upgrade 2 nodes to Talos {TALOS}"),
        "Replace 1 node (unhealthy",
    ]);
    nodes.take_availability();
    workspace.apply_plan().await.unwrap().succeeds();
    let history = nodes.take_availability();
    assert!(
        history
            .iter()
            .all(|moment| moment.available.contains_key("general")),
        "{history:#?}"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn replaces_a_node_that_kubernetes_reports_as_unresponsive(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(
        kind,
        &world.cluster().with_cluster(|it| it.control_plane = 1),
    );
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let nodes = world.nodes().unwrap();
    let id = cluster["nodes"]["general-1"]["instance_id"]
        .as_str()
        .unwrap();
    let name = nodes
        .with_kubernetes(id, |_, name| name.to_owned())
        .unwrap();
    nodes.power_off(id);

    kubernetes::report_unresponsive(&workspace, &name, 9).await;
    workspace
        .plan()
        .await
        .unwrap()
        .is_empty_plan()
        .warns(&["1 of 3 nodes of cluster `demo` do not respond"]);
    kubernetes::report_unresponsive(&workspace, &name, 11).await;
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Replace 1 node (unhealthy", "general-1"]);
    workspace.apply_plan().await.unwrap().succeeds();
    let repaired = world.inventory().await.machines();
    assert!(
        !repaired.contains(id) && repaired.len() == 3,
        "{repaired:?}"
    );
    assert_eq!(kubernetes::node_names(&workspace).await.len(), 3);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
