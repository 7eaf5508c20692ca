//! Assertions about clusters. They do not use the code of the provider.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_tests::terraform::Workspace;
use sandbox::cli_config;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};

use super::world::{Inventory, World, was_applied};
use test_support::machinery::Machinery;

/// Returns the attributes of the cluster in the state.
pub(crate) async fn cluster(workspace: &Workspace) -> Json {
    workspace.attributes("inferadb_cluster.demo").await.unwrap()
}

/// Asserts that etcd was bootstrapped on exactly one of the existing nodes.
pub(crate) async fn one_etcd_cluster(world: &World) {
    world.assert_valid_nodes();
    let machines = world.node_ids().await;
    if machines.is_empty() {
        return;
    }
    let bootstrapped: BTreeSet<String> = world
        .ledger()
        .calls()
        .into_iter()
        .filter(|call| {
            Matcher::talos("Bootstrap").matches(call)
                && was_applied(call)
                && machines.contains(&call.service)
        })
        .map(|call| call.service)
        .collect();
    assert_eq!(
        bootstrapped.len(),
        1,
        "etcd must be bootstrapped on one node: {bootstrapped:?}"
    );
}

/// Asserts that etcd never lost its quorum. Call it before the cluster is destroyed.
#[track_caller]
pub(crate) fn etcd_kept_its_quorum(world: &World) {
    if let Some(nodes) = world.nodes() {
        assert_eq!(nodes.quorum_losses(), Vec::<String>::new());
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

/// Defines `kubernetes(method, path, patch)` in Python, with the kubeconfig in the variable
/// `CONFIG`.
const KUBERNETES: &str = r#"
import base64, json, os, ssl, tempfile, urllib.request, yaml
config = yaml.safe_load(os.environ["CONFIG"])
cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
with tempfile.NamedTemporaryFile() as pair:
    for part in ("client-certificate-data", "client-key-data"):
        pair.write(base64.b64decode(user[part]))
    pair.flush()
    tls.load_cert_chain(pair.name)
def kubernetes(method, path, patch=None):
    request = urllib.request.Request(cluster["server"] + path, method=method)
    if patch:
        request.data = json.dumps(patch).encode()
        request.add_header("Content-Type", "application/merge-patch+json")
    return json.load(urllib.request.urlopen(request, context=tls))
"#;

/// Returns a short-lived `kubeconfig` or `talosconfig`, which the provider's program issues.
pub(crate) async fn credentials(workspace: &Workspace, command: &str) -> String {
    let cluster = cluster(workspace).await;
    let program = cli_config::provider().unwrap();
    let run = workspace
        .start_program(&program, &[command, cluster["id"].as_str().unwrap()])
        .unwrap();
    run.finish(workspace.limit())
        .await
        .unwrap()
        .succeeds()
        .stdout
}

/// Runs a Python script that calls the Kubernetes API.
async fn kubernetes(workspace: &Workspace, script: &str) -> Vec<u8> {
    kubernetes_with(credentials(workspace, "kubeconfig").await, script).await
}

async fn kubernetes_with(kubeconfig: String, script: &str) -> Vec<u8> {
    python(
        &format!("{KUBERNETES}{script}"),
        vec![("CONFIG".to_owned(), kubeconfig)],
    )
    .await
}

/// Returns the names of the Kubernetes nodes.
pub(crate) async fn node_objects(workspace: &Workspace) -> BTreeSet<String> {
    node_objects_with(&credentials(workspace, "kubeconfig").await).await
}

/// Returns the names of the Kubernetes nodes, which it reads with this kubeconfig.
pub(crate) async fn node_objects_with(kubeconfig: &str) -> BTreeSet<String> {
    let script = r#"print(json.dumps([node["metadata"]["name"] for node in kubernetes("GET", "/api/v1/nodes")["items"]]))"#;
    serde_json::from_slice(&kubernetes_with(kubeconfig.to_owned(), script).await).unwrap()
}

/// Returns the error with which the Kubernetes API refuses a kubeconfig.
pub(crate) async fn kubernetes_refusal(kubeconfig: &str) -> Option<String> {
    let script = r#"
try:
    kubernetes("GET", "/api/v1/nodes")
    print("null")
except OSError as error:
    print(json.dumps(str(error)))
"#;
    serde_json::from_slice(&kubernetes_with(kubeconfig.to_owned(), script).await).unwrap()
}

/// Returns the names of the cordoned Kubernetes nodes.
pub(crate) async fn cordoned_nodes(workspace: &Workspace) -> Vec<String> {
    let script = r#"
nodes = kubernetes("GET", "/api/v1/nodes")["items"]
print(json.dumps([node["metadata"]["name"] for node in nodes if node["spec"].get("unschedulable")]))
"#;
    serde_json::from_slice(&kubernetes(workspace, script).await).unwrap()
}

/// Returns the taints of all Kubernetes nodes as `KEY=VALUE:EFFECT` or `KEY:EFFECT`.
pub(crate) async fn taints(workspace: &Workspace) -> Vec<String> {
    let script = r#"
nodes = kubernetes("GET", "/api/v1/nodes")["items"]
taints = [taint for node in nodes for taint in node["spec"].get("taints") or []]
print(json.dumps([t["key"] + ("=" + t["value"] if t.get("value") else "") + ":" + t["effect"] for t in taints]))
"#;
    serde_json::from_slice(&kubernetes(workspace, script).await).unwrap()
}

/// Makes Kubernetes report that a node has not responded for some minutes.
pub(crate) async fn report_unresponsive(workspace: &Workspace, node: &str, minutes: u32) {
    let script = format!(
        r#"
import datetime
since = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes={minutes})
ready = {{"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown", "lastTransitionTime": since.strftime("%Y-%m-%dT%H:%M:%SZ")}}
kubernetes("PATCH", "/api/v1/nodes/{node}/status", {{"status": {{"conditions": [ready]}}}})
"#
    );
    kubernetes(workspace, &script).await;
}

/// Cordons a Kubernetes node.
pub(crate) async fn cordon(workspace: &Workspace, node: &str) {
    let script = format!(
        r#"kubernetes("PATCH", "/api/v1/nodes/{node}", {{"spec": {{"unschedulable": True}}}})"#
    );
    kubernetes(workspace, &script).await;
}

/// Returns an object or a list from the Kubernetes API.
pub(crate) async fn kubernetes_object(workspace: &Workspace, path: &str) -> Json {
    let script = format!(r#"print(json.dumps(kubernetes("GET", "{path}")))"#);
    serde_json::from_slice(&kubernetes(workspace, &script).await).unwrap()
}

/// Changes an object in the Kubernetes API with a merge patch.
pub(crate) async fn patch_kubernetes_object(workspace: &Workspace, path: &str, patch: &Json) {
    let script = format!(
        r#"kubernetes("PATCH", "{path}", json.loads({:?}))"#,
        patch.to_string()
    );
    kubernetes(workspace, &script).await;
}

/// Deletes an object in the Kubernetes API.
pub(crate) async fn delete_kubernetes_object(workspace: &Workspace, path: &str) {
    kubernetes(workspace, &format!(r#"kubernetes("DELETE", "{path}")"#)).await;
}

/// Runs a Python script with boto3, and returns its output.
pub(crate) async fn python(script: &str, env: Vec<(String, String)>) -> Vec<u8> {
    sandbox::python::run_script(script, &env)
        .await
        .unwrap_or_else(|error| panic!("{error}"))
        .into_bytes()
}

/// Asserts that Talos' own library accepts the configs of all nodes without warnings. Real nodes
/// check that themselves.
pub(crate) fn valid_configs(world: &World) {
    let Some(nodes) = world.nodes() else { return };
    let mut library = Machinery::newest();
    let configs = nodes.configs();
    assert!(!configs.is_empty());
    for (number, config) in configs.iter().enumerate() {
        let answer = library.request(&json!({"op": "load", "config": config}));
        let answer =
            answer.unwrap_or_else(|error| panic!("config {number} of {}: {error}", configs.len()));
        assert!(
            answer["warnings"].as_array().is_none_or(Vec::is_empty),
            "config {number}: {}",
            answer["warnings"]
        );
    }
}

/// Parses a machine config: the main document, with the other documents by kind.
pub(crate) fn parsed_config(config: &str) -> Json {
    let mut documents = config
        .split("\n---\n")
        .map(|text| serde_saphyr::from_str::<Json>(text).unwrap());
    let mut main = documents.next().unwrap();
    for document in documents {
        main[document["kind"].as_str().unwrap()] = document.clone();
    }
    main
}
