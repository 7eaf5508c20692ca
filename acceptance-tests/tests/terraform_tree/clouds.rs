//! Follows `docs/deploy/choosing-clouds.md`: production with a region on Google Cloud, and staging
//! on DigitalOcean.

use std::net::TcpListener;

use clouds::ProviderType;
use sandbox::digitalocean::Contract;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use crate::environments::{
    DRILL, NYC1, SFO1, STAGING, assert_failover, delete_etcd_snapshots, enable_etcd_snapshots,
    ingress_address, pool_sizes, start, wait_for_dns,
};
use crate::roles::{
    assert_backup_agents_get_a_session, assert_limited_permissions, assert_reads_the_other_replica,
    of_type,
};
use crate::settings;
use crate::tree::Tree;

async fn choose_cloud(
    tree: &Tree,
    [environment, region]: [&str; 2],
    cloud: ProviderType,
    (key, value): (&str, Json),
) {
    TcpListener::bind("127.255.255.1:443").expect("the sandbox's load balancers need port 443");
    tree.configure(
        environment,
        &json!({ key: value, "deletion_protection": false }),
    );
    tree.move_region(environment, region, cloud);
    tree.adopt(environment).await;
}

/// Asserts that Flux has the settings of a region on another cloud, and that its pods can use AWS.
/// Returns its resources.
async fn assert_uses_aws(tree: &Tree, directory: &str, cluster: &str) -> Vec<Json> {
    let output = &json!(settings::read(&tree.path(), cluster));
    let resources = tree.resources(directory).await;
    settings::assert_describe(&tree.path(), &resources);
    assert_limited_permissions(&resources);
    assert_backup_agents_get_a_session(tree, &resources, output).await;
    let roles = &tree.output(directory, "roles").await;
    for workload in [
        "ebs-csi-driver",
        "cluster-autoscaler",
        "node-termination-handler",
    ] {
        assert!(
            roles[workload].is_null() && roles["external-secrets"].is_string(),
            "{roles}"
        );
    }
    resources
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, gcp, terraform-provider-google, aws-cli, jq, root, machinery"]
async fn production_on_aws_and_google() {
    let mut tree = start(Kind::Terraform, "production").await;
    tree.add_provider("google", Kind::Terraform).await;
    choose_cloud(
        &tree,
        ["production", "sfo1"],
        ProviderType::Gcp,
        ("gcp_project", json!("inferadb-sandbox")),
    )
    .await;
    enable_etcd_snapshots(&tree).await;
    for root in [NYC1, SFO1] {
        tree.apply(root, &[]).await.succeeds();
    }

    let regions = json!({
        "nyc1": tree.output(NYC1, "region").await,
        "sfo1": tree.output(SFO1, "region").await,
    });
    assert_eq!(
        regions["nyc1"]["region_id"],
        "production/aws/us-east-1/nyc1"
    );
    assert_eq!(regions["sfo1"]["region_id"], "production/gcp/us-west1/sfo1");
    assert_eq!(pool_sizes(&regions["sfo1"]), pool_sizes(&regions["nyc1"]));
    let nyc1 = tree.resources(NYC1).await;
    let sfo1 = assert_uses_aws(&tree, SFO1, "prod-sfo1").await;
    assert_reads_the_other_replica(&nyc1, &sfo1);
    assert_reads_the_other_replica(&sfo1, &nyc1);
    let cluster = of_type(&sfo1, "inferadb_cluster").next().unwrap();
    assert!(
        cluster["values"]["nodes"]
            .as_object()
            .unwrap()
            .values()
            .all(|node| node["public_ip"].is_null())
    );
    assert_eq!(of_type(&sfo1, "google_compute_instance").count(), 2);
    assert_eq!(of_type(&sfo1, "google_compute_firewall").count(), 1);
    // Replication sends Tailscale's packets from pods, whose MTU leaves room for VXLAN and
    // WireGuard.
    let networks = tree
        .sandbox
        .gcp()
        .call("GET", "global/networks", &Json::Null)
        .unwrap();
    assert!(
        networks["items"][0]["mtu"].as_u64().unwrap() >= 1340 + 50 + 95,
        "{networks}"
    );
    let router = json!("module.routers.google_compute_instance.this");
    assert!(
        cluster["depends_on"].as_array().unwrap().contains(&router),
        "the cluster does not wait for the routers"
    );
    for root in [NYC1, SFO1] {
        tree.plan(root, &[]).await.is_empty_plan();
    }

    assert_failover(&tree).await;
    for root in [NYC1, SFO1] {
        tree.destroy(root, &[]).await.succeeds();
    }
    delete_etcd_snapshots(&tree).await;
    tree.assert_empty().await;
    assert_eq!(tree.sandbox.gcp().violations(), Vec::<String>::new());
}

/// It runs without `hashicorp/google`.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, aws-cli, jq, root, machinery, schemas"]
async fn staging_on_digitalocean() {
    let mut tree = start(Kind::Terraform, "staging").await;
    let contract = Contract::read(&test_support::schemas()).unwrap();
    let contract = tree.sandbox.digitalocean().check_against(contract);
    tree.set("TF_VAR_digitalocean_controller_token", "dop_v1_controller");
    let team = tree
        .sandbox
        .digitalocean()
        .call("GET", "/v2/account", &Json::Null)
        .unwrap()["account"]["team"]["uuid"]
        .take();
    choose_cloud(
        &tree,
        ["staging", "nyc1"],
        ProviderType::DigitalOcean,
        ("digitalocean_team", team),
    )
    .await;
    let applied = tree.apply(STAGING, &[]).await.succeeds();
    assert!(!applied.stdout.contains("dop_v1_controller"));

    let region = &tree.output(STAGING, "region").await;
    assert_eq!(region["region_id"], "staging/digitalocean/nyc1/nyc1");
    assert_eq!(
        json!(pool_sizes(region)),
        json!({ "control-plane": 3, "database": 3, "general": 2, "stateless": 2 })
    );
    wait_for_dns(&tree, "api.staging.inferadb.com", ingress_address(region)).await;
    assert_uses_aws(&tree, STAGING, "staging-nyc1").await;
    tree.plan(STAGING, &[]).await.is_empty_plan();

    // Whoever replaces the keys can assume every role, so the next plan must restore them, and
    // the policy.
    let bucket = "inferadb-oidc-123456789012-staging-nyc1";
    tree.boto3(&format!(
        "boto3.client('s3').delete_bucket_policy(Bucket='{bucket}')\n\
         boto3.client('s3').put_object(Bucket='{bucket}', Key='openid/v1/jwks', Body=b'x')"
    ))
    .await;
    tree.plan(DRILL, &[]).await.has_changes();
    let plan = tree.plan(STAGING, &[]).await.has_changes();
    let changes: Vec<_> = plan.planned().into_iter().collect();
    assert!(
        changes.len() == 2 && changes.iter().any(|(address, _)| address.contains("jwks")),
        "{changes:?}"
    );

    tree.destroy(STAGING, &[]).await.succeeds();
    // The names of the user's tags remain, because other objects may use them.
    tree.sandbox
        .digitalocean()
        .call("DELETE", "/v2/tags/project:inferadb", &Json::Null)
        .unwrap();
    tree.assert_empty().await;
    assert_eq!(contract.violations(), Vec::<String>::new());
}
