//! Configurations with spot and autoscaling pools, and assertions about them.

use std::collections::BTreeSet;

use sandbox::kube_api::PodKind;
use sandbox::ledger::{Call, Matcher};
use serde_json::{Value as Json, json};
use terraform_driver::Workspace;

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::policies::{INTEGRATION, NETWORKS, POOLS, policy_for};
use crate::harness::world::{World, was_applied};

pub(super) const ONE_ZONE: &str = "zones = [\"us-east-1a\"]";
pub(super) const TWO_ZONES: &str = "zones = [\"us-east-1a\", \"us-east-1b\"]";
pub(super) const PATCH: &str = "config_patches = [yamlencode({ machine = { sysctls = { \
                                \"vm.max_map_count\" = \"262144\" } } })]";

/// Returns a `worker_pool` block with these lines.
pub(super) fn pool(name: &str, lines: &[&str]) -> String {
    format!(
        "worker_pool {{\nname = \"{name}\"\nmachine_type = \"large\"\n{}\n}}\n",
        lines.join("\n")
    )
}

pub(super) fn autoscaling(min: u32, max: u32) -> String {
    format!("autoscaling {{\nmin = {min}\nmax = {max}\n}}")
}

/// Returns a cluster with one control-plane node, one worker in `general`, and these lines.
pub(super) fn cluster(world: &World, lines: &[&str]) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = format!("cloud_integration = true\n{}", lines.join("\n"));
    })
}

pub(super) async fn apply(workspace: &Workspace, configuration: &Configuration) {
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
}

/// Waits until the sandbox has answered this many more calls of an action.
pub(super) async fn wait_for_more_calls(
    world: &World,
    workspace: &Workspace,
    action: &str,
    count: usize,
) {
    let matcher = Matcher::action(action);
    let total = world.ledger().count(&matcher) + count;
    let calls = world
        .ledger()
        .wait_answered(&matcher, total, workspace.limit())
        .await;
    assert!(calls.is_some(), "fewer than {count} more calls of {action}");
}

/// Runs Python with the client `scaling`, and `groups(pool)`, which returns the groups of a pool by
/// zone.
pub(super) async fn scaling(world: &World, script: &str) -> String {
    let start = "scaling = boto3.client('autoscaling')\ndef groups(pool):\n    all = scaling.describe_auto_scaling_groups()['AutoScalingGroups']\n    \
                 return [group for group in all if f'-{pool}-us-' in group['AutoScalingGroupName']]";
    world.run_boto3(&format!("{start}\n{script}")).await
}

pub(super) async fn groups(world: &World, pool: &str) -> Vec<Json> {
    serde_json::from_str(&scaling(world, &format!("print(json.dumps(groups('{pool}')))")).await)
        .unwrap()
}

/// Returns the minimum, desired and maximum size of each group of a pool.
pub(super) async fn sizes(world: &World, pool: &str) -> Vec<[u64; 3]> {
    let size = |group: &Json| {
        ["MinSize", "DesiredCapacity", "MaxSize"].map(|key| group[key].as_u64().unwrap())
    };
    groups(world, pool).await.iter().map(size).collect()
}

/// Returns the IDs of the instances of a pool.
pub(super) async fn instances(world: &World, pool: &str) -> BTreeSet<String> {
    let inventory = world.inventory().await;
    let all = inventory.of("instance").into_iter();
    all.filter(|it| {
        it.tags
            .get("inferadb.com/pool")
            .is_some_and(|name| name == pool)
    })
    .map(|it| it.id.clone())
    .collect()
}

pub(super) async fn nodes(workspace: &Workspace) -> Vec<Json> {
    kubernetes::get(workspace, "/api/v1/nodes").await["items"]
        .as_array()
        .unwrap()
        .clone()
}

/// Asserts that Kubernetes has exactly this many nodes, one for each instance, and that they are
/// ready for pods.
pub(super) async fn assert_healthy(world: &World, workspace: &Workspace, count: usize) {
    let nodes = nodes(workspace).await;
    let machines = world.inventory().await.machines();
    assert_eq!((nodes.len(), machines.len()), (count, count));
    assert!(
        machines
            .iter()
            .all(|id| world.nodes().unwrap().is_ready(id))
    );
    assert!(
        nodes
            .iter()
            .all(|node| node["spec"]["unschedulable"] != true)
    );
    world.assert_valid_nodes();
}

/// Asserts that all instances and launch templates require IMDSv2, with a hop limit that keeps pods
/// out.
#[track_caller]
pub(super) fn assert_metadata_is_for_the_host_network(world: &World) {
    let calls = world.ledger().calls();
    for (action, options) in [
        ("RunInstances", "MetadataOptions"),
        ("CreateLaunchTemplate", "LaunchTemplateData.MetadataOptions"),
        (
            "CreateLaunchTemplateVersion",
            "LaunchTemplateData.MetadataOptions",
        ),
    ] {
        let keys =
            ["HttpTokens", "HttpPutResponseHopLimit"].map(|name| format!("{options}.{name}"));
        let requests = calls.iter().filter(|call| call.action == action);
        let values: BTreeSet<_> = requests
            .map(|call| keys.each_ref().map(|key| call.detail[key].as_str()))
            .collect();
        assert_eq!(
            values,
            BTreeSet::from([[Some("required"), Some("1")]]),
            "{action}"
        );
    }
}

/// Runs a pod on each instance, which only a drain may stop.
pub(super) fn add_pods(world: &World, instances: &BTreeSet<String>) {
    for id in instances {
        let add = |kubernetes: &sandbox::kube_api::KubeCluster, node: &str| {
            kubernetes.add_pod(
                "default",
                id,
                node,
                PodKind::Plain,
                [("app".to_owned(), "web".to_owned())].into(),
            );
        };
        world.nodes().unwrap().with_kubernetes(id, add).unwrap();
    }
}

/// Returns the numbers of the evictions of pods, and of the terminations of instances, by instance
/// ID.
fn evictions_and_terminations(calls: &[Call], id: &str) -> (Option<u64>, Option<u64>) {
    let mentions =
        |call: &&Call| was_applied(call) && format!("{} {}", call.action, call.detail).contains(id);
    let evicted = calls
        .iter()
        .filter(mentions)
        .find(|call| format!("{} {}", call.action, call.detail).contains("eviction"));
    let terminated = calls
        .iter()
        .filter(mentions)
        .find(|call| call.action == "TerminateInstances");
    (
        evicted.map(|call| call.number),
        terminated.map(|call| call.number),
    )
}

#[track_caller]
pub(super) fn assert_drained_first(world: &World, instances: &BTreeSet<String>) {
    let calls = world.ledger().calls();
    for id in instances {
        let (evicted, terminated) = evictions_and_terminations(&calls, id);
        assert!(
            evicted.is_some() && evicted < terminated,
            "{id}: evicted by {evicted:?}, terminated by {terminated:?}"
        );
    }
}

/// Returns the IDs of the targets of the ingress load balancer's HTTPS port.
pub(crate) async fn ingress_targets(world: &World) -> BTreeSet<String> {
    let script = "elb = boto3.client('elbv2')\n\
                  arn = [g['TargetGroupArn'] for g in elb.describe_target_groups()['TargetGroups'] if g['Port'] == 30443][0]\n\
                  all = elb.describe_target_health(TargetGroupArn=arn)['TargetHealthDescriptions']\n\
                  print(json.dumps([t['Target']['Id'] for t in all if t['TargetHealth']['State'] != 'draining']))";
    serde_json::from_str(&world.run_boto3(script).await).unwrap()
}

/// Waits until all targets of the ingress load balancer are healthy.
pub(crate) async fn wait_for_healthy_ingress(world: &World) {
    let script = r"elb = boto3.client('elbv2')
for group in elb.describe_target_groups()['TargetGroups']:
    if group['Port'] in (30080, 30443):
        elb.get_waiter('target_in_service').wait(TargetGroupArn=group['TargetGroupArn'], WaiterConfig={'Delay': 1})";
    world.run_boto3(script).await;
}

pub(super) fn policy_with_groups() -> Json {
    policy_for(&[NETWORKS, INTEGRATION, POOLS])
}

/// Asserts that a pool with one zone and one machine type has each of its settings exactly once.
/// Its only policy is the mixed instances policy, which must name the only launch template. The
/// role of its nodes has one policy, too.
pub(super) async fn assert_configured_once(world: &World, pool: &str, place: &str) {
    let script = format!(
        r"[group] = groups('{pool}')
policy = group['MixedInstancesPolicy']['LaunchTemplate']
iam = boto3.client('iam')
print(json.dumps(dict(
    policy_template=policy['LaunchTemplateSpecification']['LaunchTemplateId'],
    overrides=len(policy['Overrides']),
    suspended=len(group['SuspendedProcesses']),
    hooks=len(scaling.describe_lifecycle_hooks(AutoScalingGroupName=group['AutoScalingGroupName'])['LifecycleHooks']),
    role_policies=[len(iam.list_role_policies(RoleName=role['RoleName'])['PolicyNames']) for role in iam.list_roles()['Roles']],
)))"
    );
    let actual: Json = serde_json::from_str(&scaling(world, &script).await).unwrap();
    let template = world.inventory().await.of("launch-template")[0].id.clone();
    let expected = json!({"policy_template": template, "overrides": 1, "suspended": 1, "hooks": 1, "role_policies": [1, 1]});
    assert_eq!(actual, expected, "{place}");
}
