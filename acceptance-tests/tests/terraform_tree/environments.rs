//! Staging and production, applied from their own files. Only the CIDR blocks of networks change, so that this machine answers them.

use std::collections::BTreeMap;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::time::Duration;

use acceptance_tests::terraform::Kind;
use acceptance_tests::terraform::workspace::Install;
use sandbox::aws::Object;
use serde_json::{Value as Json, json};

use crate::account::{FILE, tree_in_account};
use crate::page::settings;
use crate::roles::{
    assert_backup_agents_get_a_session, assert_documented_roles, assert_limited_permissions, assert_tags_allow, of_type,
};
use crate::tree::{Tree, read};

const PRODUCTION: &str = "environments/production";
const STAGING: &str = "environments/staging";
const SNAPSHOTS: &str = "example-etcd-snapshots";

/// Counts the nodes of a region by pool.
fn pool_sizes(region: &Json) -> BTreeMap<String, usize> {
    let mut sizes = BTreeMap::new();
    for node in region["nodes"].as_object().unwrap().values() {
        *sizes.entry(node["pool"].as_str().unwrap_or("control-plane").to_owned()).or_default() += 1;
    }
    sizes
}

fn sizes(control_plane: usize, general: usize, database: usize) -> BTreeMap<String, usize> {
    [("control-plane", control_plane), ("general", general), ("database", database)]
        .map(|(pool, nodes)| (pool.to_owned(), nodes))
        .into()
}

/// Converts cluster settings from the sandbox to those on AWS: the sandbox's S3 has another host and no TLS.
pub(crate) fn settings_on_aws(settings: &Json) -> BTreeMap<String, String> {
    let mut settings: BTreeMap<String, String> = serde_json::from_value(settings.clone()).unwrap();
    let url = settings["FDB_BACKUP_URL"].strip_prefix("blobstore://@").unwrap();
    let path = url.split_once('/').unwrap().1.replace("secure_connection=0", "secure_connection=1");
    let url = format!("blobstore://@s3.{}.amazonaws.com/{path}", settings["PROVIDER_REGION"]);
    settings.insert("FDB_BACKUP_URL".to_owned(), url);
    settings
}

async fn assert_documented_settings(tree: &Tree, environment: &str, region: &str, cluster: &str) {
    let actual = settings_on_aws(&tree.output(environment, "cluster_settings").await[region]);
    let documented = settings(&read("docs/environment-parity.md"), cluster);
    assert_eq!(actual, documented, "{cluster}");
}

fn ingress_address(region: &Json) -> Ipv4Addr {
    region["ingress_address"].as_str().unwrap().parse().unwrap()
}

/// Returns the instances of a cluster's workers, also those of Auto Scaling groups.
async fn workers(tree: &Tree, cluster: &str) -> Vec<Object> {
    let mut objects = tree.cluster_objects(cluster, "instance").await;
    objects.retain(|instance| instance.tags["inferadb.com/role"] == "worker");
    objects
}

/// Waits until a DNS name resolves to an address.
async fn wait_for_dns(tree: &Tree, name: &str, address: Ipv4Addr) {
    let mut resolved = Vec::new();
    let wait = tokio::time::timeout(Duration::from_mins(1), async {
        while resolved != [address] {
            resolved = tree.sandbox.aws().resolve(name).await.unwrap();
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    let result = wait.await;
    assert!(result.is_ok(), "`{name}` resolves to {resolved:?} instead of {address}");
}

/// Stops the primary's workers and starts them again. DNS must switch to the secondary and back.
async fn assert_failover(tree: &Tree, regions: &Json) {
    // The sandbox's load balancers listen on port 443, which may need privileges.
    if TcpListener::bind((Ipv4Addr::new(127, 255, 255, 1), 443)).is_err() {
        println!("skipped: failover between production's regions: port 443 is not available");
        return;
    }
    let name = "api.inferadb.com";
    let (primary, secondary) = (&regions["nyc1"], &regions["sfo1"]);
    let nodes = tree.sandbox.nodes().unwrap();
    wait_for_dns(tree, name, ingress_address(primary)).await;
    let workers = workers(tree, "prod-nyc1").await;
    for worker in &workers {
        nodes.power_off(&worker.id);
    }
    wait_for_dns(tree, name, ingress_address(secondary)).await;
    for worker in &workers {
        nodes.power_on(&worker.id);
    }
    wait_for_dns(tree, name, ingress_address(primary)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn creates_and_destroys_production() {
    let (tree, _aws) = tree_in_account(Kind::Terraform, Install::Override).await;
    let [first, second] = tree.cidr_blocks();
    tree.replace(&format!("terraform/{PRODUCTION}/terraform.tfvars"), &[("10.10.0.0/16", &first), ("10.20.0.0/16", &second)]);
    tree.get(PRODUCTION).await;
    enable_etcd_snapshots(&tree).await;
    tree.apply(PRODUCTION, &[]).await.succeeds();

    let regions = tree.output(PRODUCTION, "regions").await;
    for (name, provider_region) in [("nyc1", "us-east-1"), ("sfo1", "us-west-2")] {
        let region = &regions[name];
        assert_eq!(region["region_id"], json!(format!("production/aws/{provider_region}/{name}")));
        assert_eq!(region["cluster_id"], json!(format!("production/aws/{provider_region}/{name}/prod-{name}")));
        assert_eq!(region["fqdn"], "api.inferadb.com");
        assert_eq!(pool_sizes(region), sizes(3, 3, 9));
        // FoundationDB's three data halls.
        for zone in ["a", "b", "c"] {
            let zone = format!("{provider_region}{zone}");
            let nodes = region["nodes"].as_object().unwrap().values();
            assert_eq!(nodes.filter(|node| node["pool"] == "database" && node["zone"] == json!(zone)).count(), 3, "{zone}");
        }
        let resources = tree.resources(PRODUCTION, name).await;
        assert_private(&resources);
        assert_documented_roles(&resources, &format!("production-{name}"));
        assert_limited_permissions(&resources);
        assert_controllers_find_the_spot_pool(&tree, &resources, &format!("prod-{name}")).await;
    }
    assert_documented_settings(&tree, PRODUCTION, "nyc1", "prod-nyc1").await;
    assert_documented_settings(&tree, PRODUCTION, "sfo1", "prod-sfo1").await;
    let (arns, urls) = (tree.output(PRODUCTION, "oidc_provider_arn").await, tree.output(PRODUCTION, "oidc_issuer_url").await);
    let (_, issuer) = arns["sfo1"].as_str().unwrap().split_once(":oidc-provider/").unwrap();
    assert_eq!(urls["sfo1"], format!("https://{issuer}"));
    assert_eq!(tree.output(PRODUCTION, "observability_buckets").await["sfo1"]["loki"], "inferadb-production-sfo1-loki");
    assert_eq!(tree.count("record").await, 2, "a primary and a secondary record");
    assert_eq!(
        tree.count("bucket").await,
        7,
        "backups, their replica and the OIDC documents for each region, and etcd snapshots"
    );
    assert_eq!(tree.count("nat-gateway").await, 6, "one in each zone");
    tree.plan(PRODUCTION, &[]).await.is_empty_plan();

    assert_failover(&tree, &regions).await;
    tree.plan(PRODUCTION, &[]).await.is_empty_plan();

    tree.destroy(PRODUCTION, &[]).await.fails().says(&["deletion_protection"]);
    assert_eq!(tree.count("instance").await, 36, "protected instances");
    let unprotect = ["-var=deletion_protection=false"];
    tree.apply(PRODUCTION, &unprotect).await.succeeds();
    tree.destroy(PRODUCTION, &unprotect).await.succeeds();
    run_boto3(&tree, &format!("bucket = boto3.resource('s3').Bucket('{SNAPSHOTS}')\nbucket.objects.delete()\nbucket.delete()"))
        .await;
    tree.assert_empty().await;
}

async fn run_boto3(tree: &Tree, script: &str) {
    let mut python = tokio::process::Command::new(sandbox::python::interpreter().await.unwrap());
    let output = python.args(["-c", &format!("import boto3\n{script}")]).envs(tree.sandbox.env()).output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Creates a bucket for production's snapshots of etcd, as its user does.
async fn enable_etcd_snapshots(tree: &Tree) {
    run_boto3(tree, &format!("boto3.client('s3').create_bucket(Bucket='{SNAPSHOTS}')")).await;
    let key = "arn:aws:kms:us-east-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab";
    let values = format!("etcd_snapshots = {{ bucket = \"{SNAPSHOTS}\", kms_key_arn = \"{key}\" }}\n");
    fs::write(tree.path().join("terraform").join(PRODUCTION).join("snapshots.auto.tfvars"), values).unwrap();
}

/// Returns the Helm values of a controller in the GitOps tree, with the settings of a cluster.
fn chart_values(controller: &str, cluster: &str) -> Json {
    let mut release = read(&format!("flux/infrastructure/aws/controllers/{controller}/helmrelease.yaml"));
    for (name, value) in settings(&read("docs/environment-parity.md"), cluster) {
        release = release.replace(&format!("${{{name}}}"), &value);
    }
    serde_saphyr::from_str::<Json>(&release).unwrap()["spec"]["values"].take()
}

/// Asserts that the groups and instances have the tags that the GitOps tree and the conditions of the roles name.
async fn assert_controllers_find_the_spot_pool(tree: &Tree, resources: &[Json], cluster: &str) {
    let cluster_id = of_type(resources, "inferadb_cluster").next().unwrap()["values"]["cloud_cluster_id"].as_str().unwrap();
    let driver = chart_values("ebs-csi-driver", cluster);
    assert_eq!(driver["controller"]["k8sTagClusterId"], cluster_id);
    let volume = BTreeMap::from([(format!("kubernetes.io/cluster/{cluster_id}"), "owned".to_owned())]);
    assert_tags_allow(resources, "ec2:AttachVolume", ":volume/*", &volume);
    let groups = tree.cluster_objects(cluster, "auto-scaling-group").await;
    assert_eq!(groups.len(), 3, "one in each zone");
    let (autoscaler, handler) = (chart_values("cluster-autoscaler", cluster), chart_values("node-termination-handler", cluster));
    for group in &groups {
        for tag in autoscaler["autoDiscovery"]["tags"].as_array().unwrap() {
            assert!(group.tags.iter().any(|(key, value)| tag == key || *tag == format!("{key}={value}")), "{tag}: {group:?}");
        }
        for action in ["autoscaling:SetDesiredCapacity", "autoscaling:CompleteLifecycleAction"] {
            assert_tags_allow(resources, action, ":autoScalingGroup:*", &group.tags);
        }
    }
    let workers = workers(tree, cluster).await;
    assert_eq!(workers.iter().filter(|worker| worker.tags["inferadb.com/pool"] == "stateless").count(), 3);
    for worker in &workers {
        assert!(worker.tags.contains_key(handler["managedTag"].as_str().unwrap()), "{worker:?}");
        assert_tags_allow(resources, "ec2:AttachVolume", ":instance/*", &worker.tags);
    }
}

/// Asserts that only the ingress of a region is public, and that its subnet routers can reach the APIs.
fn assert_private(resources: &[Json]) {
    let [region, cluster] = ["inferadb_region", "inferadb_cluster"].map(|kind| of_type(resources, kind).next().unwrap());
    assert_eq!((&region["values"]["public_ingress"], &cluster["values"]["public_endpoint"]), (&json!(true), &json!(false)));
    assert_eq!(region["values"]["ingress_proxy_protocol"], true);
    assert!(cluster["values"]["nodes"].as_object().unwrap().values().all(|node| node["public_ip"].is_null()), "{cluster:#}");
    for list in ["kubernetes_api_allowed_cidrs", "talos_api_allowed_cidrs"] {
        assert_eq!(cluster["values"][list], json!(["127.0.0.0/8", region["values"]["cidr_block"]]), "{list}");
    }
    let is_router = json!("module.tailscale.aws_instance.this");
    assert!(cluster["depends_on"].as_array().unwrap().contains(&is_router), "the cluster does not wait for the routers");
}

/// Adds staging's second region and removes it again. The first region must not change.
#[tokio::test(flavor = "multi_thread")]
async fn staging_drill() {
    let (tree, _aws) = tree_in_account(Kind::OpenTofu, Install::Override).await;
    let [first, second] = tree.cidr_blocks();
    tree.replace(&format!("terraform/{STAGING}/terraform.tfvars"), &[("10.30.0.0/16", &first)]);
    tree.replace(&format!("terraform/{STAGING}/drill.tfvars"), &[("10.30.0.0/16", &first), ("10.40.0.0/16", &second)]);
    tree.get(STAGING).await;
    tree.apply(STAGING, &[]).await.succeeds();
    let before = tree.output(STAGING, "regions").await;
    assert_eq!(pool_sizes(&before["nyc1"]), sizes(3, 2, 3));
    assert_eq!(tree.count("nat-gateway").await, 1);
    let resources = tree.resources(STAGING, "nyc1").await;
    assert_private(&resources);
    assert_backup_agents_get_a_session(&tree, &resources, &tree.output(STAGING, "cluster_settings").await["nyc1"]).await;
    assert_documented_settings(&tree, STAGING, "nyc1", "staging-nyc1").await;
    tree.plan(STAGING, &[]).await.is_empty_plan();

    let started = tree.apply(STAGING, &["-var-file=drill.tfvars"]).await.succeeds();
    let only_creates = started.planned().iter().all(|(address, action)| address.contains("sfo1") && action == "create");
    assert!(only_creates, "{}", started.report());
    let during = tree.output(STAGING, "regions").await;
    assert_eq!(during["nyc1"], before["nyc1"]);
    assert_eq!(pool_sizes(&during["sfo1"]), sizes(3, 2, 3));
    assert_eq!(workers(&tree, "staging-sfo1").await.len(), 7, "including two Spot Instances");
    assert_documented_settings(&tree, STAGING, "nyc1", "staging-nyc1").await;
    assert_documented_settings(&tree, STAGING, "sfo1", "staging-sfo1").await;
    assert_eq!(tree.count("record").await, 2, "a primary and a secondary record");
    let promoted = tree.apply(STAGING, &["-var-file=drill.tfvars", "-var=active_region=sfo1"]).await.succeeds();
    assert!(promoted.planned().is_empty(), "a promotion must change no resource: {}", promoted.report());
    let settings = tree.output(STAGING, "cluster_settings").await;
    assert_eq!([&settings["nyc1"]["DATABASE_ROLE"], &settings["sfo1"]["DATABASE_ROLE"]], ["standby", "active"]);
    assert_eq!(settings["nyc1"]["ACTIVE_REGION_DNS"], "10.240.0.10");
    run_boto3(&tree, "boto3.client('s3').put_object(Bucket='inferadb-staging-sfo1-fdb-backup', Key='backup', Body=b'x')").await;

    let ended = tree.apply(STAGING, &[]).await.succeeds();
    let only_deletes = ended.planned().iter().all(|(address, action)| address.contains("sfo1") && action == "delete");
    assert!(only_deletes, "{}", ended.report());
    assert_eq!(tree.output(STAGING, "regions").await, before);
    tree.plan(STAGING, &[]).await.is_empty_plan();
    tree.destroy(STAGING, &[]).await.succeeds();
    tree.assert_empty().await;
}

async fn assert_invalid_regions_are_refused(tree: &Tree) {
    let plan = async |regions: &str| tree.plan(PRODUCTION, &[&format!("-var=regions={regions}")]).await.fails();
    let region = |number: u8, failover: &str| {
        let services = 200 + number;
        format!(
            r#"{{cidr_block="10.{number}.0.0/16",pod_cidr="10.1{number}.0.0/16",service_cidr="10.{services}.0.0/16",failover="{failover}"}}"#
        )
    };
    let (nyc1, sfo1) = (region(10, "PRIMARY"), region(20, "SECONDARY"));
    let overlap = ["`regions` overlap", "adding-regions"];
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(10, "SECONDARY"))).await.says(&overlap);
    // Pods of one region inside the other's network, and services inside a larger block for pods.
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", sfo1.replace("10.120.0.0/16", "10.10.128.0/20"))).await.says(&overlap);
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", sfo1.replace("10.120.0.0/16", "10.208.0.0/13"))).await.says(&overlap);
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(20, "PRIMARY"))).await.says(&["one `PRIMARY`"]);
    plan(&format!("{{nyc1={}}}", region(10, "SECONDARY"))).await.says(&["one `PRIMARY`"]);
    plan(&format!("{{fra1={nyc1}}}")).await.says(&["Use nyc1, sfo1", "adding-regions"]);
}

async fn assert_api_access_is_required(tree: &Tree) {
    fs::remove_file(tree.path().join("terraform").join(PRODUCTION).join(FILE)).unwrap();
    let no_routers = tree.plan(PRODUCTION, &["-var=tailscale=null"]).await.fails();
    no_routers.says(&["without `tailscale`, `kubernetes_api_allowed_cidrs` must contain"]);
    let public = tree.plan(PRODUCTION, &["-var=public_endpoint=true"]).await.fails();
    public.says(&["`talos_api_allowed_cidrs` must contain the CIDR block that Terraform connects from"]);
    // The subnet routers are enough.
    tree.plan(PRODUCTION, &[]).await.has_changes();
}

#[tokio::test(flavor = "multi_thread")]
async fn refuses_invalid_values_during_plan() {
    let (tree, _aws) = tree_in_account(Kind::Terraform, Install::Override).await;
    tree.get(PRODUCTION).await;
    assert_invalid_regions_are_refused(&tree).await;
    assert_api_access_is_required(&tree).await;
}
