//! Plain Terraform repairs a cluster while us-east-1 fails every call, as `terraform/README.md`
//! describes. The module `bootstrap` tests the same through the plugin, with states in S3.

use inferadb_environment::terraform::{CLUSTER_ADDRESS, REPAIR_OVERRIDE};
use serde_json::json;
use terraform_driver::Kind;
use tokio::process::Command;

use crate::environments::{SFO1, start};
use crate::tree::{Tree, read};

const SKIP: &str = "INFERADB_SKIP_GLOBAL_SERVICES";

/// A failover needs this, without any option.
async fn assert_issues_a_kubeconfig(tree: &Tree, cluster_id: &str) {
    let output = Command::new(test_support::built("terraform-provider-inferadb"))
        .args(["kubeconfig", cluster_id])
        .env_clear()
        .envs(tree.sandbox.env())
        .output()
        .await
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn replaces_a_lost_node_without_the_global_services() {
    let mut tree = start(Kind::Terraform, "production").await;
    let small = json!({
        "database.redundancy": "double",
        "regions.sfo1.control_plane.count": 1,
        "regions.sfo1.worker_pools.database.count": 3,
        "regions.sfo1.worker_pools.general.count": 1,
    });
    tree.configure("production", &small);
    let target = format!("-target={CLUSTER_ADDRESS}");
    let page = read("terraform/README.md");
    assert!(page.contains(&target) && page.contains(SKIP) && page.contains(REPAIR_OVERRIDE.0));
    tree.apply(SFO1, &[&target]).await.succeeds();
    let cluster = async |tree: &Tree| {
        let resources = tree.resources(SFO1).await;
        resources
            .iter()
            .find(|it| it["address"] == CLUSTER_ADDRESS)
            .unwrap()["values"]
            .clone()
    };
    let before = cluster(&tree).await;
    let lost = &before["nodes"]["general-0"]["instance_id"];
    tree.boto3(&format!(
        "boto3.client('ec2', 'us-west-2').terminate_instances(InstanceIds=[{lost}])"
    ))
    .await;

    tree.sandbox.take_down_aws_region("us-east-1");
    assert_issues_a_kubeconfig(&tree, before["id"].as_str().unwrap()).await;
    tree.set(SKIP, "true");
    let override_file = format!("terraform/{SFO1}/{}", REPAIR_OVERRIDE.0);
    tree.write(&override_file, REPAIR_OVERRIDE.1);
    tree.apply(SFO1, &[&target])
        .await
        .succeeds()
        .warns(&["Not checked", "IAM roles"]);
    let after = cluster(&tree).await;
    let replacement = &after["nodes"]["general-0"]["instance_id"];
    assert!(replacement.is_string() && replacement != lost, "{after}");

    // The state must not record a change that was skipped.
    for (key, value) in [
        ("dns_record", "other"),
        (
            "permissions_boundary",
            "arn:aws:iam::123456789012:policy/other",
        ),
    ] {
        tree.configure("production", &json!({ key: value }));
        tree.plan(SFO1, &[&target])
            .await
            .fails()
            .says(&["without IAM and Route 53"]);
        tree.configure("production", &json!({ key: null }));
    }
    tree.set("INFERADB_STRICT_REFRESH", "true");
    tree.plan(SFO1, &[&target])
        .await
        .fails()
        .says(&["A strict refresh cannot skip"]);

    tree.sandbox.ledger().clear();
    tree.set(SKIP, "false");
    tree.write(&override_file, "");
    tree.plan(SFO1, &[&target]).await.is_empty_plan();
}
