//! Staging and production, applied from their own files. Only the CIDR blocks of networks change,
//! so that this machine answers them.

use std::collections::BTreeMap;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::time::Duration;

use acceptance_tests::terraform::Kind;
use acceptance_tests::terraform::workspace::Install;
use sandbox::aws::Object;
use serde_json::{Value as Json, json};

use crate::roles::{
    assert_backup_agents_get_a_session, assert_documented_roles, assert_limited_permissions,
    assert_reads_the_other_replica, assert_tags_allow, of_type,
};
use crate::settings;
use crate::tree::{Tree, read};

pub(crate) const PRODUCTION: &str = "environments/production";
pub(crate) const STAGING: &str = "environments/staging";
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

async fn assert_committed_settings(tree: &Tree, environment: &str, region: &str, cluster: &str) {
    settings::assert_same(
        &tree.output(environment, "cluster_settings").await[region],
        settings::committed(cluster),
    );
}

/// Copies the tree, with networks of production and staging that this machine answers.
pub(crate) async fn start(kind: Kind) -> Tree {
    let tree = Tree::with_aws(kind, Install::Override).await;
    let [first, second] = tree.cidr_blocks();
    tree.replace(
        &format!("terraform/{PRODUCTION}/terraform.tfvars"),
        &[("10.10.0.0/16", &first), ("10.20.0.0/16", &second)],
    );
    tree.replace(
        &format!("terraform/{STAGING}/terraform.tfvars"),
        &[("10.30.0.0/16", &first)],
    );
    tree.replace(
        &format!("terraform/{STAGING}/drill.tfvars"),
        &[("10.40.0.0/16", &second)],
    );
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
pub(crate) async fn assert_failover(tree: &Tree, regions: &Json) {
    let name = "api.inferadb.com";
    let primary = &regions["nyc1"];
    let secondary = &regions["sfo1"];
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
    let tree = start(Kind::Terraform).await;
    tree.get(PRODUCTION).await;
    enable_etcd_snapshots(&tree).await;
    tree.apply(PRODUCTION, &[]).await.succeeds();

    let regions = tree.output(PRODUCTION, "regions").await;
    for (name, provider_region) in [("nyc1", "us-east-1"), ("sfo1", "us-west-2")] {
        let region = &regions[name];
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
        let resources = tree.resources(PRODUCTION, name).await;
        assert_private(&resources);
        assert_documented_roles(&resources, &format!("production-{name}"));
        assert_limited_permissions(&resources);
        assert_reads_the_other_replica(
            &resources,
            &tree
                .resources(PRODUCTION, if name == "nyc1" { "sfo1" } else { "nyc1" })
                .await,
        );
        assert_controllers_find_the_spot_pool(&tree, &resources, &format!("prod-{name}")).await;
    }
    assert_committed_settings(&tree, PRODUCTION, "nyc1", "prod-nyc1").await;
    assert_committed_settings(&tree, PRODUCTION, "sfo1", "prod-sfo1").await;
    let arns = tree.output(PRODUCTION, "oidc_provider_arn").await;
    let urls = tree.output(PRODUCTION, "oidc_issuer_url").await;
    let (_, issuer) = arns["sfo1"]
        .as_str()
        .unwrap()
        .split_once(":oidc-provider/")
        .unwrap();
    assert_eq!(urls["sfo1"], format!("https://{issuer}"));
    assert_eq!(
        tree.output(PRODUCTION, "observability_buckets").await["sfo1"]["loki"],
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
    assert_eq!(tree.count("budget").await, 1);
    assert_eq!(tree.count("nat-gateway").await, 6, "one in each zone");
    tree.plan(PRODUCTION, &[]).await.is_empty_plan();

    tree.destroy(PRODUCTION, &[])
        .await
        .fails()
        .says(&["deletion_protection"]);
    assert_eq!(
        tree.count("instance").await,
        40,
        "protected nodes, and their subnet routers"
    );
    let unprotect = ["-var=deletion_protection=false"];
    tree.apply(PRODUCTION, &unprotect).await.succeeds();
    tree.destroy(PRODUCTION, &unprotect).await.succeeds();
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
    let values =
        format!("etcd_snapshots = {{ bucket = \"{SNAPSHOTS}\", kms_key_arn = \"{key}\" }}\n");
    fs::write(
        tree.path()
            .join("terraform")
            .join(PRODUCTION)
            .join("snapshots.auto.tfvars"),
        values,
    )
    .unwrap();
}

/// Returns the Helm values of a controller in the GitOps tree, with the settings of a cluster.
fn chart_values(controller: &str, cluster: &str) -> Json {
    let mut release = read(&format!(
        "flux/clouds/aws/controllers/{controller}/helmrelease.yaml"
    ));
    for (name, value) in settings::committed(cluster) {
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
    let driver = chart_values("ebs-csi-driver", cluster);
    assert_eq!(driver["controller"]["k8sTagClusterId"], cluster_id);
    let volume = BTreeMap::from([(
        format!("kubernetes.io/cluster/{cluster_id}"),
        "owned".to_owned(),
    )]);
    assert_tags_allow(resources, "ec2:AttachVolume", ":volume/*", &volume);
    let groups = tree.cluster_objects(cluster, "auto-scaling-group").await;
    assert_eq!(groups.len(), 3, "one in each zone");
    let autoscaler = chart_values("cluster-autoscaler", cluster);
    let handler = chart_values("node-termination-handler", cluster);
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
    let is_router = json!("module.tailscale.aws_instance.this");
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
    let tree = start(kind).await;
    tree.get(STAGING).await;
    tree.apply(STAGING, &[]).await.succeeds();
    let before = tree.output(STAGING, "regions").await;
    assert_eq!(pool_sizes(&before["nyc1"]), sizes(3, 2, 3));
    assert_eq!(tree.count("nat-gateway").await, 1);
    let resources = tree.resources(STAGING, "nyc1").await;
    assert_private(&resources);
    assert_backup_agents_get_a_session(
        &tree,
        &resources,
        &tree.output(STAGING, "cluster_settings").await["nyc1"],
    )
    .await;
    assert_committed_settings(&tree, STAGING, "nyc1", "staging-nyc1").await;
    tree.plan(STAGING, &[]).await.is_empty_plan();

    let started = tree
        .apply(STAGING, &["-var-file=drill.tfvars"])
        .await
        .succeeds();
    let only_creates = started
        .planned()
        .iter()
        .all(|(address, action)| address.contains("sfo1") && action == "create");
    assert!(only_creates, "{}", started.report());
    let during = tree.output(STAGING, "regions").await;
    assert_eq!(during["nyc1"], before["nyc1"]);
    assert_eq!(pool_sizes(&during["sfo1"]), sizes(3, 2, 3));
    assert_eq!(
        workers(&tree, "staging-sfo1").await.len(),
        7,
        "including two Spot Instances"
    );
    assert_committed_settings(&tree, STAGING, "nyc1", "staging-nyc1").await;
    assert_committed_settings(&tree, STAGING, "sfo1", "staging-sfo1").await;
    assert_eq!(
        tree.count("record").await,
        2,
        "a primary and a secondary record"
    );
    let promoted = tree
        .apply(
            STAGING,
            &["-var-file=drill.tfvars", "-var=active_region=sfo1"],
        )
        .await
        .succeeds();
    assert!(
        promoted.planned().is_empty(),
        "a promotion must change no resource: {}",
        promoted.report()
    );
    let settings = tree.output(STAGING, "cluster_settings").await;
    assert_eq!(
        [
            &settings["nyc1"]["DATABASE_ROLE"],
            &settings["sfo1"]["DATABASE_ROLE"]
        ],
        ["standby", "active"]
    );
    assert_eq!(settings["nyc1"]["ACTIVE_REGION_DNS"], "10.240.0.10");
    tree.boto3(
        "boto3.client('s3').put_object(Bucket='inferadb-staging-sfo1-fdb-backup', Key='backup', \
         Body=b'x')",
    )
    .await;

    let ended = tree.apply(STAGING, &[]).await.succeeds();
    let only_deletes = ended
        .planned()
        .iter()
        .all(|(address, action)| address.contains("sfo1") && action == "delete");
    assert!(only_deletes, "{}", ended.report());
    assert_eq!(tree.output(STAGING, "regions").await, before);
    tree.plan(STAGING, &[]).await.is_empty_plan();
    tree.destroy(STAGING, &[]).await.succeeds();
    tree.assert_empty().await;
}

/// The documented policies refuse to create a role without it.
fn assert_roles_have_the_boundary(plan: &Json, environment: &str) {
    let expected = format!("arn:aws:iam::123456789012:policy/inferadb-{environment}-boundary");
    let changes = plan["resource_changes"].as_array().unwrap();
    for (kind, pointer) in [
        ("aws_iam_role", "/permissions_boundary"),
        ("inferadb_cluster", "/aws/permissions_boundary"),
        ("inferadb_fdb_backup", "/replica/aws/permissions_boundary"),
    ] {
        assert!(of_type(changes, kind).count() >= 2, "{kind}");
        for resource in of_type(changes, kind) {
            let after = &resource["change"]["after"];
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
async fn assert_planned_settings(environment: &str, options: &[&str], prefix: &str) {
    let tree = start(Kind::Terraform).await;
    tree.get(environment).await;
    tree.plan(environment, &[options, &["-out=plan"]].concat())
        .await
        .has_changes();
    let plan: Json = serde_json::from_str(
        &tree
            .run(environment, &["show", "-json", "plan"])
            .await
            .succeeds()
            .stdout,
    )
    .unwrap();
    assert_roles_have_the_boundary(&plan, environment.trim_start_matches("environments/"));
    for region in ["nyc1", "sfo1"] {
        let change = &plan["output_changes"]["cluster_settings"];
        let committed = settings::committed(&format!("{prefix}-{region}"));
        settings::assert_planned(
            &change["after"][region],
            &change["after_unknown"][region],
            committed,
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn production_plans_the_committed_settings() {
    assert_planned_settings(PRODUCTION, &[], "prod").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn staging_plans_the_committed_settings() {
    assert_planned_settings(STAGING, &["-var-file=drill.tfvars"], "staging").await;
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
    let tree = start(Kind::Terraform).await;
    tree.get(PRODUCTION).await;
    // The other modules would only add minutes of waiting.
    let clusters = ["-target=module.stack"];
    tree.apply(PRODUCTION, &clusters).await.succeeds();
    assert_failover(&tree, &tree.output(PRODUCTION, "regions").await).await;
    tree.plan(PRODUCTION, &clusters).await.is_empty_plan();
}
