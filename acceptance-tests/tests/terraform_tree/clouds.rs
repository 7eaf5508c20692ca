//! Follows `docs/choosing-clouds.md`: production with a region on Google Cloud, and staging on
//! DigitalOcean.

use std::fs;
use std::net::TcpListener;

use acceptance_tests::terraform::Kind;
use inferadb_environment::{Environment, Values};
use sandbox::digitalocean::Contract;
use serde_json::{Value as Json, json};
use test_support::repository;

use crate::environments::{
    PRODUCTION, STAGING, assert_failover, delete_etcd_snapshots, enable_etcd_snapshots,
    ingress_address, pool_sizes, start, wait_for_dns,
};
use crate::roles::{
    assert_backup_agents_get_a_session, assert_limited_permissions, assert_reads_the_other_replica,
    of_type,
};
use crate::tree::{Tree, copy, read};
use crate::{fixtures, settings};

/// Changes the source of a region's module, and writes what `flux inferadb init` generates, apart
/// from the backend.
async fn choose_cloud(
    tree: &Tree,
    directory: &str,
    [region, cloud]: [&str; 2],
    option: (&str, Json),
) {
    TcpListener::bind("127.255.255.1:443").expect("the sandbox's load balancers need port 443");
    let source = |cloud: &str| format!("source = \"../../regions/{region}/{cloud}\"");
    let page = read("docs/choosing-clouds.md");
    assert!(
        page.contains(&source(cloud))
            && page.contains(&format!("--{} ", option.0.replace('_', "-")))
    );
    tree.replace(
        &format!("terraform/{directory}/regions.tf"),
        &[(&source("aws"), &source(cloud))],
    );

    copy(
        &repository().join("flux/clusters"),
        &tree.path().join("flux/clusters"),
    );
    let (name, zone) = fixtures::ZONES
        .into_iter()
        .find(|(name, _)| directory.ends_with(name))
        .unwrap();
    let environment = Environment::open(&tree.path(), name).unwrap();
    let mut values = Values::default();
    for (key, value) in [
        ("account", json!("123456789012")),
        ("email", json!("team@example.com")),
        option,
    ] {
        values.set(&environment, key, value).unwrap();
    }
    for file in environment
        .generated_files(&values)
        .unwrap()
        .iter()
        .filter(|file| !file.path.ends_with("/backend.tf"))
    {
        file.write(&tree.path()).unwrap();
    }
    let formatted = tree.run(directory, &["fmt", "-check", "-no-color"]).await;
    assert_eq!(formatted.code, Some(0), "{}", formatted.stdout);
    let own = fixtures::values(zone) + "deletion_protection = false\n";
    fs::write(
        tree.path()
            .join("terraform")
            .join(directory)
            .join("sandbox.auto.tfvars"),
        own,
    )
    .unwrap();
    tree.get(directory).await;
}

/// Asserts that Flux has the settings of a region on another cloud, and that its pods can use AWS.
/// Returns its resources.
async fn assert_uses_aws(tree: &Tree, directory: &str, region: &str) -> Vec<Json> {
    let output = &tree.output(directory, "cluster_settings").await[region];
    let resources = tree.resources(directory, region).await;
    settings::assert_same(
        output,
        settings::read(&tree.path(), output["CLUSTER_NAME"].as_str().unwrap()),
    );
    assert_limited_permissions(&resources);
    assert_backup_agents_get_a_session(tree, &resources, output).await;
    let roles = &tree.output(directory, "roles").await[region];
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
    let mut tree = start(Kind::Terraform).await;
    tree.add_provider("google", Kind::Terraform).await;
    choose_cloud(
        &tree,
        PRODUCTION,
        ["sfo1", "gcp"],
        ("gcp_project", json!("inferadb-sandbox")),
    )
    .await;
    enable_etcd_snapshots(&tree).await;
    tree.apply(PRODUCTION, &[]).await.succeeds();

    let regions = tree.output(PRODUCTION, "regions").await;
    assert_eq!(
        regions["nyc1"]["region_id"],
        "production/aws/us-east-1/nyc1"
    );
    assert_eq!(regions["sfo1"]["region_id"], "production/gcp/us-west1/sfo1");
    assert_eq!(pool_sizes(&regions["sfo1"]), pool_sizes(&regions["nyc1"]));
    let nyc1 = tree.resources(PRODUCTION, "nyc1").await;
    let sfo1 = assert_uses_aws(&tree, PRODUCTION, "sfo1").await;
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
    let router = json!("module.gcp_tailscale.google_compute_instance.this");
    assert!(
        cluster["depends_on"].as_array().unwrap().contains(&router),
        "the cluster does not wait for the routers"
    );
    tree.plan(PRODUCTION, &[]).await.is_empty_plan();

    assert_failover(&tree, &regions).await;
    tree.destroy(PRODUCTION, &[]).await.succeeds();
    delete_etcd_snapshots(&tree).await;
    tree.assert_empty().await;
    assert_eq!(tree.sandbox.gcp().violations(), Vec::<String>::new());
}

/// It runs without `hashicorp/google`.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, aws-cli, jq, root, machinery, schemas"]
async fn staging_on_digitalocean() {
    let mut tree = start(Kind::Terraform).await;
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
        STAGING,
        ["nyc1", "digitalocean"],
        ("digitalocean_team", team),
    )
    .await;
    let applied = tree.apply(STAGING, &[]).await.succeeds();
    assert!(!applied.stdout.contains("dop_v1_controller"));

    let region = &tree.output(STAGING, "regions").await["nyc1"];
    assert_eq!(region["region_id"], "staging/digitalocean/nyc1/nyc1");
    assert_eq!(
        json!(pool_sizes(region)),
        json!({ "control-plane": 3, "database": 3, "general": 2, "stateless": 2 })
    );
    wait_for_dns(&tree, "api.staging.inferadb.com", ingress_address(region)).await;
    assert_uses_aws(&tree, STAGING, "nyc1").await;
    tree.plan(STAGING, &[]).await.is_empty_plan();

    // Whoever replaces the keys can assume every role, so the next plan must restore them.
    let bucket = "inferadb-oidc-123456789012-staging-nyc1";
    tree.boto3(&format!(
        "boto3.client('s3').put_object(Bucket='{bucket}', Key='openid/v1/jwks', Body=b'x')"
    ))
    .await;
    let drill = tree
        .plan(STAGING, &["-var-file=drill.tfvars"])
        .await
        .has_changes();
    let others: Vec<_> = drill
        .planned()
        .into_iter()
        .filter(|(address, _)| !address.contains("sfo1"))
        .collect();
    assert!(
        matches!(others.as_slice(), [(address, _)] if address.contains("jwks")),
        "{others:?}"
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
