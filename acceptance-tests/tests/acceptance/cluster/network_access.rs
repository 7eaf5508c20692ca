//! Firewall rules and load balancer targets of clusters.

use std::collections::BTreeSet;
use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::SandboxConfig;
use sandbox::ledger::{Call, Matcher};
use terraform_driver::Kind;

use crate::harness::world::World;

/// Prints the CIDR blocks that can reach port 6443 of the API load balancer.
const OPEN: &str = r#"
groups = boto3.client("ec2").describe_security_groups(Filters=[{"Name": "group-name", "Values": ["*api*"]}])["SecurityGroups"]
rules = [rule for group in groups for rule in group["IpPermissions"] if rule.get("FromPort") == 6443]
print(",".join(sorted(range["CidrIp"] for rule in rules for range in rule["IpRanges"])))
"#;

/// Prints whether the nodes' security group admits WireGuard's port from its own members.
const WIREGUARD: &str = r#"
[group] = boto3.client("ec2").describe_security_groups(Filters=[{"Name": "group-name", "Values": ["* nodes"]}])["SecurityGroups"]
own = [rule for rule in group["IpPermissions"] if any(pair["GroupId"] == group["GroupId"] for pair in rule["UserIdGroupPairs"])]
print(any(rule["IpProtocol"] == "-1" or (rule["IpProtocol"] == "udp" and rule["FromPort"] <= 51871 <= rule["ToPort"]) for rule in own))
"#;

async fn open(world: &World) -> BTreeSet<String> {
    world
        .run_boto3(OPEN)
        .await
        .split(',')
        .map(str::to_owned)
        .collect()
}

/// Returns the CIDR block and the public addresses of all nodes.
async fn with_nodes(world: &World, range: &str) -> BTreeSet<String> {
    let addresses = r#"
for reservation in boto3.client("ec2").describe_instances()["Reservations"]:
    for instance in reservation["Instances"]:
        if "PublicIpAddress" in instance:
            print(instance["PublicIpAddress"] + "/32")
"#;
    let nodes = world.run_boto3(addresses).await;
    nodes
        .lines()
        .map(str::to_owned)
        .chain([range.to_owned()])
        .collect()
}

#[acceptance(aws)]
async fn nodes_can_always_reach_the_kubernetes_api(kind: Kind) {
    let world = World::start().await;
    let cluster = |workers: u32, ranges: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = workers;
            it.extra = format!("kubernetes_api_allowed_cidrs = [{ranges}]");
        })
    };
    // Terraform connects from this address too.
    let workspace = world.workspace(kind, &cluster(2, "\"127.0.0.1/32\""));
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(open(&world).await.len(), 4);
    assert_eq!(world.run_boto3(WIREGUARD).await, "True");
    assert_eq!(open(&world).await, with_nodes(&world, "127.0.0.1/32").await);
    workspace.plan().await.unwrap().is_empty_plan();

    workspace
        .write("main.tf", &cluster(1, "\"127.0.0.1/32\"").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        open(&world).await.len(),
        3,
        "the rule of the deleted node is removed"
    );
    assert_eq!(open(&world).await, with_nodes(&world, "127.0.0.1/32").await);
    workspace.plan().await.unwrap().is_empty_plan();

    workspace
        .write("main.tf", &cluster(1, "\"0.0.0.0/0\"").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(open(&world).await, BTreeSet::from(["0.0.0.0/0".to_owned()]));
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Instances get their public address last.
#[acceptance(aws, slow)]
async fn a_resumed_creation_allows_instances_that_were_just_created(kind: Kind) {
    let mut config = SandboxConfig::default();
    config.aws.timing.instance_pending = Duration::from_secs(4);
    config.aws.timing.public_address_after = Duration::from_secs(2);
    let world = World::start_with(config).await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = "kubernetes_api_allowed_cidrs = [\"127.0.0.1/32\"]".to_owned();
    });
    let workspace = world.workspace(kind, &configuration);
    world
        .kill_provider_at(&workspace, Matcher::cloud("ec2", "RunInstances").after(1))
        .await;
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.machines().len(), 2);
    assert_eq!(open(&world).await, with_nodes(&world, "127.0.0.1/32").await);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn plans_count_targets_of_the_ingress_load_balancer(kind: Kind) {
    let world = World::start().await;
    let cluster = |workers: u32, ingress: bool| {
        world.cluster().with_cluster(|it| {
            it.workers = workers;
            it.extra = format!("ingress = {ingress}");
        })
    };
    let workspace = world.workspace(kind, &cluster(251, true));
    workspace.plan().await.unwrap().has_changes().warns(&[
        "needs 502 targets",
        "default quota is 500",
        "at most 250 workers",
    ]);
    for enough in [cluster(250, true), cluster(251, false)] {
        workspace.write("main.tf", &enough.hcl()).unwrap();
        let plan = workspace.plan().await.unwrap().has_changes();
        assert!(plan.warnings().is_empty(), "{}", plan.report());
    }
}

#[acceptance(aws)]
async fn plans_count_firewall_rules(kind: Kind) {
    let world = World::start().await;
    let cidrs: Vec<String> = (0..31)
        .map(|number| format!("\"10.0.{number}.0/24\""))
        .collect();
    let configuration = world
        .region()
        .with(|it| it.region_extra = format!("ingress_allowed_cidrs = [{}]", cidrs.join(", ")));
    let workspace = world.workspace(kind, &configuration);
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["needs 62 rules", "account's quota is 60"]);
    world.aws().report_rule_quota(62);
    let plan = workspace.plan().await.unwrap().has_changes();
    assert!(plan.warnings().is_empty(), "{}", plan.report());
    let denial = world.aws().deny("servicequotas", "GetServiceQuota");
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["needs 62 rules", "default quota is 60"]);
    world.ledger().withdraw(denial);

    let restricted = world.cluster().with_cluster(|it| {
        it.workers = 240;
        it.extra = "kubernetes_api_allowed_cidrs = [\"10.0.0.0/8\"]".to_owned();
    });
    workspace.write("main.tf", &restricted.hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "kubernetes_api_allowed_cidrs",
        "243 nodes",
        "at most 240 nodes",
    ]);
}

#[acceptance(aws, slow)]
async fn allows_the_new_address_of_a_restarted_node(kind: Kind) {
    const RESTART: &str = r#"
ec2 = boto3.client("ec2")
node = {"InstanceIds": ["INSTANCE"]}
ec2.stop_instances(**node)
ec2.get_waiter("instance_stopped").wait(**node, WaiterConfig={"Delay": 1})
ec2.start_instances(**node)
while "PublicIpAddress" not in ec2.describe_instances(**node)["Reservations"][0]["Instances"][0]:
    time.sleep(0.1)
"#;
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = "kubernetes_api_allowed_cidrs = [\"127.0.0.1/32\"]".to_owned();
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    world
        .run_boto3(&RESTART.replace("INSTANCE", instance))
        .await;
    assert_ne!(open(&world).await, with_nodes(&world, "127.0.0.1/32").await);

    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(open(&world).await, with_nodes(&world, "127.0.0.1/32").await);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Together, the old and the new rules exceed the quota.
#[acceptance(aws)]
async fn replaces_many_cidr_blocks_at_once(kind: Kind) {
    let world = World::start().await;
    let allowing = |first: u32| {
        let cidrs: Vec<String> = (first..first + 20)
            .map(|number| format!("\"10.0.{number}.0/24\""))
            .collect();
        world
            .region()
            .with(|it| it.region_extra = format!("ingress_allowed_cidrs = [{}]", cidrs.join(", ")))
            .hcl()
    };
    let workspace = world.workspace(kind, &world.region());
    for first in [0, 100] {
        workspace.write("main.tf", &allowing(first)).unwrap();
        workspace.apply().await.unwrap().succeeds();
        workspace.plan().await.unwrap().is_empty_plan();
    }
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn deregisters_a_worker_before_it_terminates_it(kind: Kind) {
    const DRAINING: Duration = Duration::from_secs(4);
    let mut config = SandboxConfig::default();
    config.aws.timing.deregistration = DRAINING;
    let world = World::start_with(config).await;
    let cluster = |workers: u32| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = workers;
            it.extra = "ingress = true".to_owned();
        })
    };
    let workspace = world.workspace(kind, &cluster(2));
    workspace.apply().await.unwrap().succeeds();
    let before = world.ledger().newest();
    workspace.write("main.tf", &cluster(1).hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();

    let calls = world.ledger().calls_after(before);
    let last =
        |action: &str| -> &Call { calls.iter().rfind(|call| call.action == action).unwrap() };
    let deregistered = last("DeregisterTargets");
    let terminated = last("TerminateInstances");
    assert!(
        terminated.at >= deregistered.at + DRAINING,
        "deregistered at {:?}, terminated at {:?}",
        deregistered.at,
        terminated.at
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
