//! Resizing the control plane of a running cluster.

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Matcher, Plane};
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions::{self, cluster};
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::signals::Signal;
use crate::harness::world::{World, was_applied};

fn with_control_plane(world: &World, count: u32) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = count;
        it.workers = 1;
    })
}

/// Asserts that the cluster has this many control-plane nodes, is healthy, and was so all the time.
async fn has_control_plane(world: &World, workspace: &Workspace, count: usize) {
    let cluster = cluster(workspace).await;
    let nodes = cluster["nodes"].as_object().unwrap();
    let expected: Vec<String> = (0..count)
        .map(|index| format!("control-plane-{index}"))
        .collect();
    assert_eq!(
        nodes
            .keys()
            .filter(|name| name.starts_with("control-plane-"))
            .collect::<Vec<_>>(),
        expected.iter().collect::<Vec<_>>()
    );
    assert_eq!(world.inventory().await.machines().len(), count + 1);
    assert_eq!(
        kubernetes::node_names(workspace).await.len(),
        count + 1,
        "the deleted nodes are gone from Kubernetes"
    );
    assert_eq!(
        kubernetes::cordoned_nodes(workspace).await,
        Vec::<String>::new()
    );
    assertions::one_etcd_cluster(world).await;
    assertions::etcd_kept_its_quorum(world);
    workspace.plan().await.unwrap().is_empty_plan();
}

async fn resizes_the_control_plane(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_control_plane(&world, 1));
    workspace.apply().await.unwrap().succeeds();
    let first = world.inventory().await.machines();
    for count in [3, 5, 3, 1] {
        workspace
            .write("main.tf", &with_control_plane(&world, count).hcl())
            .unwrap();
        workspace.plan().await.unwrap().has_changes();
        workspace.apply_plan().await.unwrap().succeeds();
        has_control_plane(&world, &workspace, count as usize).await;
    }
    assert_eq!(
        world.inventory().await.machines(),
        first,
        "the first nodes stay the same"
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud, slow)]
async fn resizes_the_control_plane_in_the_sandbox(kind: Kind) {
    resizes_the_control_plane(kind).await;
}

#[acceptance(docker, slow)]
async fn resizes_the_control_plane_on_docker(kind: Kind) {
    resizes_the_control_plane(kind).await;
}

#[acceptance(slow)]
async fn new_control_plane_nodes_join_after_an_outage_of_the_registries(kind: Kind) {
    const API_SERVER: &str = "registry.k8s.io/kube-apiserver";
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &with_control_plane(&world, 1));
    workspace.set("TF_LOG_PROVIDER", "INFO");
    let created = workspace.apply().await.unwrap().succeeds();
    let has_logged_errors = created
        .stderr
        .contains("[ERROR] provider.terraform-provider-inferadb");
    assert!(
        !has_logged_errors,
        "an API that is still starting is no error: {}",
        created.stderr
    );

    let nodes = world.nodes().unwrap().clone();
    nodes.set_kubelet_image(false);
    nodes.set_images(API_SERVER, false);
    let registry = nodes.clone();
    world
        .ledger()
        .on_answer(Matcher::talos("ServiceStart"), false, move |_| async move {
            registry.set_kubelet_image(true);
        });
    workspace
        .write("main.tf", &with_control_plane(&world, 3).hcl())
        .unwrap();
    let mut run = workspace
        .start(&["apply", "-json", "-auto-approve"])
        .unwrap();
    let mut log = run.log().unwrap();
    // The image is back once the provider has said what is missing.
    tokio::spawn(async move {
        while let Some(line) = log.recv().await {
            if line.contains("ImagePullBackOff") && line.contains(API_SERVER) {
                nodes.set_images(API_SERVER, true);
            }
        }
    });
    run.finish(workspace.limit()).await.unwrap().succeeds();
    has_control_plane(&world, &workspace, 3).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// The steps that take a node out of service, as the ledger names them.
fn removal_step(call: &Call) -> Option<&'static str> {
    // A load balancer of DigitalOcean selects its targets by a tag.
    let is_api_tag = call.detail["ResourceId"]
        .as_str()
        .is_some_and(|it| it.ends_with(":api"));
    Some(match (call.plane, call.action.as_str()) {
        (Plane::Kubernetes, "patch nodes") => "cordon",
        (Plane::Talos, "EtcdForfeitLeadership") => "move leadership",
        (Plane::Talos, "EtcdLeaveCluster") => "leave etcd",
        (Plane::Cloud, "DELETE /v2/tags/{tag_id}/resources") if is_api_tag => {
            "leave the load balancer"
        }
        (Plane::Cloud, "DELETE /v2/droplets/{droplet_id}") => "terminate",
        (Plane::Kubernetes, "delete nodes") => "delete the Node object",
        _ => return None,
    })
}

#[acceptance]
async fn control_plane_nodes_leave_one_at_a_time_and_in_order(kind: Kind) {
    let world = World::start().await;
    // A cloud controller could delete the Node object before the provider does.
    let with = |count| {
        with_control_plane(&world, count).with_cluster(|it| it.extra += "cloud_integration = false")
    };
    let workspace = world.workspace(kind, &with(3));
    workspace.apply().await.unwrap().succeeds();
    workspace.write("main.tf", &with(1).hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[
        "Drain and delete 2 nodes",
        "control-plane-1, control-plane-2",
    ]);
    let before = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let calls = world.ledger().calls_after(before);
    let mut steps: Vec<&str> = calls
        .iter()
        .filter(|call| was_applied(call))
        .filter_map(removal_step)
        .collect();
    // A step can take several requests.
    steps.dedup();
    let of_a_node = [
        "cordon",
        "leave the load balancer",
        "move leadership",
        "leave etcd",
        "terminate",
        "delete the Node object",
    ];
    assert_eq!(steps, of_a_node.repeat(2));
    has_control_plane(&world, &workspace, 1).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Returns a matcher for each different request. The new nodes of each round have other names.
fn different_requests(calls: &[Call]) -> Vec<Matcher> {
    let mut matchers = Vec::new();
    for call in calls {
        let matcher = Matcher {
            plane: Some(call.plane),
            action: Some(call.action.clone()),
            ..Matcher::default()
        };
        let matcher = match call.detail["resource"].as_str() {
            Some(resource) => matcher.with("resource", resource),
            None => matcher,
        };
        if !matchers.contains(&matcher) {
            matchers.push(matcher);
        }
    }
    matchers
}

#[acceptance(slow)]
async fn resumes_after_kills_while_control_plane_nodes_leave(kind: Kind) {
    kill_while_shrinking(kind, Vec::new(), 3).await;
}

#[acceptance(slow)]
async fn resumes_after_a_kill_at_any_request_while_control_plane_nodes_leave(kind: Kind) {
    // The provider refuses to create the same node more than 20 times a day.
    const KILLS_PER_CLUSTER: usize = 14;
    let requests = different_requests(&kill_while_shrinking(kind, Vec::new(), 0).await);
    eprintln!("{} different requests", requests.len());
    for part in requests.chunks(KILLS_PER_CLUSTER) {
        kill_while_shrinking(kind, part.to_vec(), part.len()).await;
    }
}

/// Shrinks the control plane of a new cluster, and returns the calls of that apply. Then repeats it
/// with this many kills: at `requests`, or at even distances if there are none.
async fn kill_while_shrinking(kind: Kind, requests: Vec<Matcher>, points: usize) -> Vec<Call> {
    let world = World::start().await;
    let three = with_control_plane(&world, 3);
    let one = with_control_plane(&world, 1);
    let workspace = world.workspace(kind, &three);
    workspace.apply().await.unwrap().succeeds();

    // The first apply is not killed. It shows how many requests there are.
    workspace.write("main.tf", &one.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
    let before = world.ledger().newest();
    workspace.apply_plan().await.unwrap().succeeds();
    let calls = world.ledger().calls_after(before);
    let remaining = world.inventory().await.machines();

    let mut kills = 0;
    for point in 0..points {
        workspace.write("main.tf", &three.hcl()).unwrap();
        workspace.apply().await.unwrap().succeeds();
        has_control_plane(&world, &workspace, 3).await;
        workspace.write("main.tf", &one.hcl()).unwrap();
        workspace.plan().await.unwrap().has_changes();
        let signal = if point % 2 == 0 {
            Signal::KillProvider
        } else {
            Signal::KillTerraform
        };
        let killed = match requests.get(point) {
            Some(request) => {
                eprintln!("{signal:?} at {request:?}");
                world
                    .try_kill_planned_apply_at(&workspace, signal, request.clone())
                    .await
                    .is_some()
            }
            None => {
                world
                    .try_kill_planned_apply_in_part(
                        &workspace,
                        signal,
                        (point, points),
                        calls.len(),
                    )
                    .await
            }
        };
        kills += usize::from(killed);
        workspace.apply().await.unwrap().succeeds();
        has_control_plane(&world, &workspace, 1).await;
        let nodes = world.nodes().unwrap();
        assert!(
            remaining.iter().all(|id| nodes.boots(id) == 1),
            "a node that stays was rebooted"
        );
    }
    assert!(
        points == 0 || kills > points / 2,
        "only {kills} of {points} applies were killed"
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
    calls
}
