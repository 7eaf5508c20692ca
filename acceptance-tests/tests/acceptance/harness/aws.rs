//! Reads and changes the simulated AWS with boto3. No other part of the harness starts Python.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{Inventory, World};

impl World {
    /// Runs a Python script with boto3, for out-of-band changes. Returns its output.
    pub(crate) async fn run_boto3(&self, script: &str) -> String {
        self.run_boto3_in(0, script).await
    }

    /// Runs such a script in another account: 1 is that of a stranger.
    pub(crate) async fn run_boto3_in(&self, account: usize, script: &str) -> String {
        let output = python(
            &format!("import json, time\nimport boto3\n{script}"),
            self.aws().env_of(account),
        )
        .await;
        String::from_utf8_lossy(&output).trim().to_owned()
    }
}

/// Asserts that each instance has exactly one security group with a cluster's tag. With more, the
/// cloud controller manager cannot choose the one for the rules of load balancers
/// (`findSecurityGroupForInstance` in kubernetes/cloud-provider-aws).
pub(crate) async fn one_tagged_security_group_per_node(world: &World) {
    const SCRIPT: &str = r#"
ec2 = boto3.client("ec2")
is_tagged = lambda group: any(tag["Key"].startswith("kubernetes.io/cluster/") for tag in group.get("Tags", []))
tagged = {group["GroupId"] for group in ec2.describe_security_groups()["SecurityGroups"] if is_tagged(group)}
groups = lambda instance: {group["GroupId"] for interface in instance["NetworkInterfaces"] for group in interface["Groups"]}
instances = [instance for reservation in ec2.describe_instances()["Reservations"] for instance in reservation["Instances"]]
print({len(groups(instance) & tagged) for instance in instances if instance["State"]["Name"] == "running"})
"#;
    assert_eq!(world.run_boto3(SCRIPT).await, "{1}");
}

/// Returns the IDs of the subnets that controllers use for load balancers with this role: `elb` or
/// `internal-elb`.
pub(crate) fn subnets_with_role(inventory: &Inventory, role: &str) -> BTreeSet<String> {
    let key = format!("kubernetes.io/role/{role}");
    let subnets = inventory
        .of("subnet")
        .into_iter()
        .filter(|subnet| subnet.tags.get(&key).is_some_and(|value| value == "1"));
    subnets.map(|subnet| subnet.id.clone()).collect()
}

/// Returns the machine configs in the user data of all instances, by instance ID.
pub(crate) async fn machine_configs(world: &World) -> BTreeMap<String, String> {
    const SCRIPT: &str = r#"
import base64, boto3, gzip, json
ec2 = boto3.client("ec2")
configs = {}
for page in ec2.get_paginator("describe_instances").paginate():
    for reservation in page["Reservations"]:
        for instance in reservation["Instances"]:
            if instance["State"]["Name"] in ("pending", "running"):
                answer = ec2.describe_instance_attribute(InstanceId=instance["InstanceId"], Attribute="userData")
                data = base64.b64decode(answer["UserData"]["Value"])
                configs[instance["InstanceId"]] = (gzip.decompress(data) if data[:2] == b"\x1f\x8b" else data).decode()
print(json.dumps(configs))
"#;
    serde_json::from_slice(&python(SCRIPT, world.aws().env()).await).unwrap()
}

/// Calls a method of boto3's EC2 client, for out-of-band changes.
pub(crate) async fn ec2(world: &World, call: &str) {
    python(
        &format!("import boto3\nboto3.client('ec2').{call}"),
        world.aws().env(),
    )
    .await;
}

/// Runs a Python expression with boto3's load balancer client `elb`, for out-of-band changes.
pub(crate) async fn balancers(world: &World, what: &str) {
    python(
        &format!("import boto3\nelb = boto3.client('elbv2')\n{what}"),
        world.aws().env(),
    )
    .await;
}

/// Runs a Python script with boto3, and returns its output.
pub(crate) async fn python(script: &str, env: Vec<(String, String)>) -> Vec<u8> {
    sandbox::python::run_script(script, &env)
        .await
        .unwrap_or_else(|error| panic!("{error}"))
        .into_bytes()
}
