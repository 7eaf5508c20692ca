//! Staging and production, applied from their own files. Only the CIDR blocks of networks change,
//! so that this machine answers them.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, TcpListener};
use std::time::Duration;

use sandbox::Object;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::roles::{
    assert_backup_agents_get_a_session, assert_documented_roles, assert_limited_permissions,
    assert_reads_the_other_replica, assert_tags_allow, of_type,
};
use crate::settings;
use crate::tree::{Tree, read};

pub(crate) const NYC1: &str = "environments/production/nyc1";
pub(crate) const SFO1: &str = "environments/production/sfo1";
pub(crate) const STAGING: &str = "environments/staging/nyc1";
pub(crate) const DRILL: &str = "environments/staging/sfo1";
const SNAPSHOTS: &str = "inferadb-production-etcd-snapshots";

/// Counts the nodes of a region by pool.
pub(crate) fn pool_sizes(region: &Json) -> BTreeMap<String, usize> {
    let mut sizes = BTreeMap::new();
    for node in region["nodes"].as_object().unwrap().values() {
        *sizes
            .entry(node["pool"].as_str().unwrap_or("control-plane").to_owned())
            .or_default() += 1;
    }
    sizes
}

fn sizes(control_plane: usize, general: usize, database: usize) -> BTreeMap<String, usize> {
    [
        ("control-plane", control_plane),
        ("general", general),
        ("database", database),
    ]
    .map(|(pool, nodes)| (pool.to_owned(), nodes))
    .into()
}

/// Copies the tree, with networks of an environment that this machine answers.
pub(crate) async fn start(kind: Kind, environment: &str) -> Tree {
    let tree = Tree::with_aws(kind, Install::Override).await;
    tree.adopt(environment).await;
    tree
}

pub(crate) fn ingress_address(region: &Json) -> Ipv4Addr {
    region["ingress_address"].as_str().unwrap().parse().unwrap()
}

/// Returns the instances of a cluster's workers, also those of Auto Scaling groups.
async fn workers(tree: &Tree, cluster: &str) -> Vec<Object> {
    let mut objects = tree.cluster_objects(cluster, "instance").await;
    objects.retain(|instance| instance.tags["inferadb.com/role"] == "worker");
    objects
}

/// Waits until a DNS name resolves to an address.
pub(crate) async fn wait_for_dns(tree: &Tree, name: &str, address: Ipv4Addr) {
    let mut resolved = Vec::new();
    let wait = tokio::time::timeout(Duration::from_mins(1), async {
        while resolved != [address] {
            resolved = tree.sandbox.aws().resolve(name).await.unwrap();
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    let result = wait.await;
    assert!(
        result.is_ok(),
        "`{name}` resolves to {resolved:?} instead of {address}"
    );
}

/// Stops the primary's workers and starts them again. DNS must switch to the secondary and back.
pub(crate) async fn assert_failover(tree: &Tree) {
    let name = "api.inferadb.com";
    let primary = &tree.output(NYC1, "region").await;
    let secondary = &tree.output(SFO1, "region").await;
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
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, machinery"]
async fn create_and_destroy_production() {
    let tree = start(Kind::Terraform, "production").await;
    enable_etcd_snapshots(&tree).await;
    for root in [NYC1, SFO1] {
        tree.apply(root, &[]).await.succeeds();
    }

    for (name, provider_region, root, other) in [
        ("nyc1", "us-east-1", NYC1, SFO1),
        ("sfo1", "us-west-2", SFO1, NYC1),
    ] {
        let region = &tree.output(root, "region").await;
        assert_eq!(
            region["region_id"],
            json!(format!("production/aws/{provider_region}/{name}"))
        );
        assert_eq!(
            region["cluster_id"],
            json!(format!(
                "production/aws/{provider_region}/{name}/prod-{name}"
            ))
        );
        assert_eq!(region["fqdn"], "api.inferadb.com");
        assert_eq!(pool_sizes(region), sizes(3, 3, 9));
        // FoundationDB's three data halls.
        for zone in ["a", "b", "c"] {
            let zone = format!("{provider_region}{zone}");
            let nodes = region["nodes"].as_object().unwrap().values();
            assert_eq!(
                nodes
                    .filter(|node| node["pool"] == "database" && node["zone"] == json!(zone))
                    .count(),
                3,
                "{zone}"
            );
        }
        let resources = tree.resources(root).await;
        settings::assert_describe(&tree.path(), &resources);
        assert_private(&resources);
        assert_documented_roles(&resources, &format!("production-{name}"));
        assert_limited_permissions(&resources);
        assert_reads_the_other_replica(&resources, &tree.resources(other).await);
        assert_controllers_find_the_spot_pool(&tree, &resources, &format!("prod-{name}")).await;
    }
    let arn = tree.output(SFO1, "oidc_provider_arn").await;
    let url = tree.output(SFO1, "oidc_issuer_url").await;
    let (_, issuer) = arn.as_str().unwrap().split_once(":oidc-provider/").unwrap();
    assert_eq!(url, format!("https://{issuer}"));
    assert_eq!(
        tree.output(SFO1, "observability_buckets").await["loki"],
        "inferadb-production-sfo1-loki"
    );
    assert_eq!(
        tree.count("record").await,
        2,
        "a primary and a secondary record"
    );
    let buckets = "backups, their replica, OIDC documents, logs, traces and metrics for each \
                   region, and etcd snapshots";
    assert_eq!(tree.count("bucket").await, 13, "{buckets}");
    assert_eq!(tree.count("nat-gateway").await, 6, "one in each zone");
    for root in [NYC1, SFO1] {
        tree.plan(root, &[]).await.is_empty_plan();
        tree.destroy(root, &[])
            .await
            .fails()
            .says(&["deletion_protection"]);
    }
    assert_eq!(
        tree.count("instance").await,
        40,
        "protected nodes, and their subnet routers"
    );
    tree.configure("production", &json!({ "deletion_protection": false }));
    for root in [SFO1, NYC1] {
        tree.apply(root, &[]).await.succeeds();
        tree.destroy(root, &[]).await.succeeds();
    }
    delete_etcd_snapshots(&tree).await;
    tree.assert_empty().await;
}

pub(crate) async fn delete_etcd_snapshots(tree: &Tree) {
    tree.boto3(&format!(
        "bucket = boto3.resource('s3').Bucket('{SNAPSHOTS}')\nbucket.objects.delete()\n\
         bucket.delete()"
    ))
    .await;
}

/// Creates a bucket for production's snapshots of etcd, as its user does.
pub(crate) async fn enable_etcd_snapshots(tree: &Tree) {
    tree.boto3(&format!(
        "boto3.client('s3').create_bucket(Bucket='{SNAPSHOTS}')"
    ))
    .await;
    let key = "arn:aws:kms:us-east-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab";
    let snapshots = json!({ "bucket": SNAPSHOTS, "region": "us-east-1", "kms_key_arn": key });
    tree.configure("production", &json!({ "etcd_snapshots": snapshots }));
}

/// Returns the Helm values of a controller in the GitOps tree, with the settings of a cluster.
fn chart_values(file: &str, cluster: &str) -> Json {
    let mut release = read(&format!("flux/clouds/aws/controllers/{file}"));
    for (name, value) in settings::read(test_support::repository(), cluster) {
        release = release.replace(&format!("${{{name}}}"), &value);
    }
    serde_saphyr::from_str::<Json>(&release).unwrap()["spec"]["values"].take()
}

/// Asserts that the groups and instances have the tags that the GitOps tree and the conditions of
/// the roles name.
async fn assert_controllers_find_the_spot_pool(tree: &Tree, resources: &[Json], cluster: &str) {
    let cluster_id =
        of_type(resources, "inferadb_cluster").next().unwrap()["values"]["cloud_cluster_id"]
            .as_str()
            .unwrap();
    let driver = chart_values("ebs-csi-driver/helmrelease.yaml", cluster);
    assert_eq!(driver["controller"]["k8sTagClusterId"], cluster_id);
    let volume = BTreeMap::from([(
        format!("kubernetes.io/cluster/{cluster_id}"),
        "owned".to_owned(),
    )]);
    assert_tags_allow(resources, "ec2:AttachVolume", ":volume/*", &volume);
    let groups = tree.cluster_objects(cluster, "auto-scaling-group").await;
    assert_eq!(groups.len(), 3, "one in each zone");
    let autoscaler = chart_values("cluster-autoscaler/values.yaml", cluster);
    let handler = chart_values("node-termination-handler/helmrelease.yaml", cluster);
    for group in &groups {
        for tag in autoscaler["autoDiscovery"]["tags"].as_array().unwrap() {
            assert!(
                group
                    .tags
                    .iter()
                    .any(|(key, value)| tag == key || *tag == format!("{key}={value}")),
                "{tag}: {group:?}"
            );
        }
        for action in [
            "autoscaling:SetDesiredCapacity",
            "autoscaling:CompleteLifecycleAction",
        ] {
            assert_tags_allow(resources, action, ":autoScalingGroup:*", &group.tags);
        }
    }
    let workers = workers(tree, cluster).await;
    assert_eq!(
        workers
            .iter()
            .filter(|worker| worker.tags["inferadb.com/pool"] == "stateless")
            .count(),
        3
    );
    for worker in &workers {
        assert!(
            worker
                .tags
                .contains_key(handler["managedTag"].as_str().unwrap()),
            "{worker:?}"
        );
        assert_tags_allow(resources, "ec2:AttachVolume", ":instance/*", &worker.tags);
    }
}

/// Asserts that only the ingress and the subnet routers of a region are public, and that the
/// routers can reach the APIs.
fn assert_private(resources: &[Json]) {
    let [region, cluster] = ["inferadb_region", "inferadb_cluster"]
        .map(|kind| of_type(resources, kind).next().unwrap());
    assert_eq!(
        (
            &region["values"]["public_ingress"],
            &cluster["values"]["public_endpoint"]
        ),
        (&json!(true), &json!(false))
    );
    assert_eq!(region["values"]["ingress_proxy_protocol"], true);
    assert!(
        cluster["values"]["nodes"]
            .as_object()
            .unwrap()
            .values()
            .all(|node| node["public_ip"].is_null()),
        "{cluster:#}"
    );
    for list in ["kubernetes_api_allowed_cidrs", "talos_api_allowed_cidrs"] {
        assert_eq!(
            cluster["values"][list],
            json!(["127.0.0.0/8", region["values"]["cidr_block"]]),
            "{list}"
        );
    }
    let public_subnets = region["values"]["public_subnet_ids"].as_object().unwrap();
    let relays = of_type(resources, "aws_instance").filter(|router| {
        router["values"]["associate_public_ip_address"] == true
            && public_subnets
                .values()
                .any(|id| *id == router["values"]["subnet_id"])
    });
    assert_eq!(relays.count(), 2, "other regions cannot reach the relays");
    let is_router = json!("module.routers.aws_instance.this");
    assert!(
        cluster["depends_on"]
            .as_array()
            .unwrap()
            .contains(&is_router),
        "the cluster does not wait for the routers"
    );
}

/// Adds staging's second region and removes it again. The first region must not change.
async fn drill_in_staging(kind: Kind) {
    let tree = start(kind, "staging").await;
    tree.apply(STAGING, &[]).await.succeeds();
    assert_eq!(
        pool_sizes(&tree.output(STAGING, "region").await),
        sizes(3, 2, 3)
    );
    assert_eq!(tree.count("nat-gateway").await, 1);
    let resources = tree.resources(STAGING).await;
    assert_private(&resources);
    settings::assert_describe(&tree.path(), &resources);
    let of_cluster = json!(settings::read(&tree.path(), "staging-nyc1"));
    assert_backup_agents_get_a_session(&tree, &resources, &of_cluster).await;

    tree.apply(DRILL, &[]).await.succeeds();
    tree.plan(STAGING, &[]).await.is_empty_plan();
    assert_eq!(
        pool_sizes(&tree.output(DRILL, "region").await),
        sizes(3, 2, 3)
    );
    assert_eq!(
        workers(&tree, "staging-sfo1").await.len(),
        7,
        "including two Spot Instances"
    );
    settings::assert_describe(&tree.path(), &tree.resources(DRILL).await);
    assert_eq!(
        tree.count("record").await,
        2,
        "a primary and a secondary record"
    );
    tree.boto3(
        "boto3.client('s3').put_object(Bucket='inferadb-staging-sfo1-fdb-backup', Key='backup', \
         Body=b'x')",
    )
    .await;

    tree.destroy(DRILL, &[]).await.succeeds();
    tree.plan(STAGING, &[]).await.is_empty_plan();
    tree.destroy(STAGING, &[]).await.succeeds();
    tree.assert_empty().await;
}

/// The documented policies refuse to create a role without it.
fn assert_roles_have_the_boundary(resources: &[Json], environment: &str) {
    let expected = format!("arn:aws:iam::123456789012:policy/inferadb-{environment}-boundary");
    for (kind, pointer) in [
        ("aws_iam_role", "/permissions_boundary"),
        ("inferadb_cluster", "/aws/permissions_boundary"),
        ("inferadb_fdb_backup", "/replica/aws/permissions_boundary"),
    ] {
        assert!(of_type(resources, kind).next().is_some(), "{kind}");
        // The store for the snapshots of etcd has no replica, and so no role.
        let has_role =
            |resource: &&Json| !resource["address"].to_string().contains("etcd_snapshots");
        for resource in of_type(resources, kind).filter(has_role) {
            let after = &resource["values"];
            assert_eq!(
                after.pointer(pointer).and_then(Json::as_str),
                Some(expected.as_str()),
                "{}: {after}",
                resource["address"]
            );
        }
    }
}

/// Asserts that an environment has a plan, and that its settings are those of its clusters.
async fn assert_planned_settings(environment: &str) {
    let tree = start(Kind::Terraform, environment).await;
    for region in ["nyc1", "sfo1"] {
        let resources = tree
            .planned_resources(&format!("environments/{environment}/{region}"))
            .await;
        assert_roles_have_the_boundary(&resources, environment);
        settings::assert_describe(&tree.path(), &resources);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn production_plans_the_committed_settings() {
    assert_planned_settings("production").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn staging_plans_the_committed_settings() {
    assert_planned_settings("staging").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, aws-cli, jq, machinery"]
async fn staging() {
    drill_in_staging(Kind::Terraform).await;
}

/// Staging uses the modules of production too.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, terraform-provider-aws, aws-cli, jq, machinery"]
async fn staging_with_opentofu() {
    drill_in_staging(Kind::OpenTofu).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, root, machinery"]
async fn production_fails_over() {
    TcpListener::bind("127.255.255.1:443").expect("the sandbox's load balancers need port 443");
    let tree = start(Kind::Terraform, "production").await;
    // The other modules would only add minutes of waiting.
    let clusters = ["-target=module.cluster", "-target=module.backup"];
    for root in [NYC1, SFO1] {
        tree.apply(root, &clusters).await.succeeds();
    }
    assert_failover(&tree).await;
    for root in [NYC1, SFO1] {
        tree.plan(root, &clusters).await.is_empty_plan();
    }
}
