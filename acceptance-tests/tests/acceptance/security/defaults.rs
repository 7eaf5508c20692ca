//! A cluster without optional settings leaks no key, and opens no API that the user has not listed.

use std::fs;

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use talos::secrets::SecretsBundle;
use terraform_driver::{Kind, Workspace};
use test_support::versions::TALOS;

use super::secret_store::{KEY, Planner, STORE, command, secrets_on_aws, write};
use crate::cluster::snapshot_bucket::{self as bucket, BUCKET};
use crate::harness::assertions::{self, cluster};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::leaks::{self, PRIVATE_KEY};
use crate::harness::world::World;

const LISTS: &str = r#"kubernetes_api_allowed_cidrs = ["127.0.0.0/8"]
talos_api_allowed_cidrs = ["127.0.0.0/8"]"#;
const LESS_PROTECTED: &str = "less protected than a new one";

const VIEW_AWS: &str = "
import base64, gzip
ec2 = boto3.client('ec2')
print(ec2.describe_instances())
for instance in boto3.resource('ec2').instances.all():
    data = ec2.describe_instance_attribute(InstanceId=instance.id, Attribute='userData')['UserData']
    print(gzip.decompress(base64.b64decode(data['Value'])).decode())
for bucket in boto3.resource('s3').buckets.all():
    for object in bucket.objects.all():
        print(object.get()['Body'].read())";

/// Returns a first cluster, with these attributes in place of its allow lists.
fn first_cluster(world: &World, attributes: &str) -> Configuration {
    let configuration = world.two_nodes(&format!("ingress = true\n{attributes}"));
    configuration.with_cluster(|cluster| cluster.has_defaults = true)
}

/// Returns the instances with their user data, and the content of all buckets.
async fn view(world: &World) -> Vec<u8> {
    match world.cloud() {
        Cloud::Aws => world.run_boto3(VIEW_AWS).await.into_bytes(),
        Cloud::Gcp => {
            let mut documents = world.gcp().documents();
            // No role for viewing can read a version of a secret.
            documents.retain(|key, _| !key.starts_with("secrets/"));
            serde_json::to_vec(&documents).unwrap()
        }
        Cloud::DigitalOcean | Cloud::Docker => {
            let cloud = world.digitalocean();
            let droplets = cloud.call("GET", "/v2/droplets", &Json::Null).unwrap();
            let mut parts = vec![droplets.to_string().into_bytes()];
            for bucket in world.inventory().await.of("bucket") {
                let objects = cloud.objects(&bucket.name).unwrap();
                parts.extend(objects.values().map(|content| content.to_vec()));
            }
            parts.join(&b'\n')
        }
    }
}

/// Fails if one of the views has a private key of the cluster. A search for any private key
/// would not do, because a temporary config has some.
async fn assert_free_of_keys(world: &World, workspace: &Workspace, views: &[Vec<u8>]) {
    let nodes = cluster(workspace).await["nodes"].take();
    let instance = nodes["control-plane-0"]["instance_id"].as_str().unwrap();
    let config = world.nodes().unwrap().config(instance).unwrap();
    let bundle = SecretsBundle::from_machine_config(config.as_bytes());
    let secrets = bundle.unwrap().secret_strings();
    // Only whole keys count. A single line of one can be its public half, which the issuer publishes.
    let keys: Vec<&str> = secrets
        .iter()
        .map(|secret| secret.as_str())
        .filter(|secret| secret.len() > 64)
        .collect();
    assert!(leaks::find(config.as_bytes(), &keys).is_some());
    for view in views {
        assert!(leaks::find(view, &["control-plane"]).is_some());
        leaks::assert_free_of("the cloud", view, &keys);
    }
}

#[acceptance(every_cloud, needs = "unzip")]
async fn the_first_cluster_leaks_no_key(kind: Kind) {
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &first_cluster(&world, ""));
    let refused = workspace.plan().await.unwrap().fails();
    refused
        .says(&["kubernetes_api_allowed_cidrs = ["])
        .says(&["talos_api_allowed_cidrs = ["]);
    let credentials = format!("{LISTS}\ncredentials_in_state = true");
    write(&workspace, &first_cluster(&world, &credentials));
    let refused = workspace.plan().await.unwrap().fails();
    refused.says(&["`secrets_in_state = true`"]);

    write(&workspace, &first_cluster(&world, LISTS));
    let log = workspace.path().join("terraform.log");
    workspace.set("TF_LOG_PROVIDER", "trace");
    workspace.set("TF_LOG_PATH", log.to_str().unwrap());
    // Until the bootstrap, each instance has the metadata that it was created with.
    world
        .kill_provider_at(&workspace, Matcher::talos("Bootstrap"))
        .await;
    let while_booting = view(&world).await;
    workspace.plan().await.unwrap().has_changes();
    let applied = workspace.apply_plan().await.unwrap().succeeds();
    let planned = workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(planned.warnings(), []);

    leaks::assert_files_are_free_of(&workspace, &[PRIVATE_KEY]);
    leaks::assert_free_of("the output", applied.stdout.as_bytes(), &[PRIVATE_KEY]);
    assert_free_of_keys(&world, &workspace, &[while_booting, view(&world).await]).await;

    write(&workspace, &first_cluster(&world, ""));
    let refused = workspace.plan().await.unwrap().fails();
    refused.says(&["`talos_api_allowed_cidrs` is missing"]);
}

/// A production has three control-plane nodes. If the cloud has private regions, Terraform reaches
/// these nodes only through the load balancer.
#[acceptance(every_cloud, needs = "unzip")]
async fn a_production_leaks_no_key_while_its_nodes_boot(kind: Kind) {
    let world = World::start().await;
    let is_private = world.cloud() != Cloud::DigitalOcean;
    world.nodes().unwrap().set_isolated(is_private);
    let with = |extra: &str| {
        let (topology, endpoint) = if is_private {
            ("topology = \"private\"", "public_endpoint = true")
        } else {
            ("", "")
        };
        first_cluster(&world, &format!("{LISTS}\n{endpoint}\n{extra}"))
            .with(|configuration| topology.clone_into(&mut configuration.region_extra))
            .with_cluster(|cluster| cluster.control_plane = 3)
    };
    let workspace = world.workspace(kind, &with(""));
    // After a kill at a creation, the next apply finds a node that waits for its config, which only
    // the cloud has. Nodes on DigitalOcean never wait.
    let creation = || world.cloud().creation();
    if is_private {
        world.kill_provider_at(&workspace, creation()).await;
    }
    world
        .kill_provider_at(&workspace, Matcher::talos("Bootstrap"))
        .await;
    let mut views = vec![view(&world).await];
    workspace.apply().await.unwrap().succeeds();

    write(
        &workspace,
        &with("node_generations = { control-plane-1 = 1 }"),
    );
    if is_private {
        world.kill_provider_at(&workspace, creation()).await;
        views.push(view(&world).await);
    }
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::one_etcd_cluster(&world).await;
    assertions::valid_configs(&world);
    assert_eq!(world.created_instances(), 5);

    views.push(view(&world).await);
    assert_free_of_keys(&world, &workspace, &views).await;
    leaks::assert_files_are_free_of(&workspace, &[PRIVATE_KEY]);
    workspace.destroy().await.unwrap().succeeds();
    if world.cloud() == Cloud::Aws {
        assert_eq!(secrets_on_aws(&world, "len(secrets)").await, "0");
    }
    world.assert_empty().await;
}

/// An hourly snapshot has no secrets beside it, so the user uploads those of an export.
#[acceptance(digitalocean)]
async fn a_restore_needs_no_plain_secrets_in_a_bucket(kind: Kind) {
    let world = World::start().await;
    bucket::create_bucket(&world).await;
    let created = bucket::with_snapshots(world.two_nodes(""), "");
    let workspace = world.workspace(kind, &created);
    workspace.apply().await.unwrap().succeeds();
    let upgraded = created.with_cluster(|cluster| TALOS.clone_into(&mut cluster.talos_version));
    write(&workspace, &upgraded);
    workspace.apply().await.unwrap().succeeds();
    let contract = cluster(&workspace).await["config_contract"].take();

    let export = ["export", &world.cluster_id(), "--output", "export"];
    command(&workspace, &export).await.succeeds();
    let secrets = fs::read(workspace.path().join("export/secrets.encrypted")).unwrap();
    leaks::assert_free_of("the export", &secrets, &[PRIVATE_KEY]);
    let cloud = world.digitalocean();
    let (snapshots, _) = bucket::objects(&world).await;
    let snapshot = cloud.objects(BUCKET).unwrap()[&snapshots[0]].clone();
    cloud
        .put_object(BUCKET, "hourly/etcd.snap", snapshot)
        .unwrap();
    cloud
        .put_object(BUCKET, "hourly/secrets.yaml", secrets.into())
        .unwrap();

    write(
        &workspace,
        &bucket::restored_from(&upgraded, "hourly/etcd.snap"),
    );
    let restore = [
        "apply",
        "-json",
        "-auto-approve",
        "-replace=inferadb_cluster.demo",
    ];
    workspace.run(&restore).await.unwrap().succeeds();
    assert_eq!(cluster(&workspace).await["config_contract"], contract);
}

/// Creates a cluster as the first release did without any setting: with the secrets in the state,
/// and as plain text in the bucket. Leaves the workspace without a key.
pub(super) async fn cluster_without_a_key(world: &World, kind: Kind) -> Workspace {
    let mut workspace = world.workspace(kind, &world.two_nodes(""));
    workspace.apply().await.unwrap().succeeds();
    workspace.unset(KEY);
    let nodes = cluster(&workspace).await["nodes"].take();
    let (cloud, inventory) = (world.digitalocean(), world.inventory().await);
    let bucket = &inventory.of("bucket")[0].name;
    for (key, content) in cloud.objects(bucket).unwrap() {
        if key.starts_with("user-data/") && !content.is_empty() {
            let node = &nodes[key.split('/').nth(2).unwrap()];
            let config = cloud.nodes().config(node["instance_id"].as_str().unwrap());
            let plain = config.unwrap().into();
            cloud.put_object(bucket, &key, plain).unwrap();
        }
    }
    workspace
}

#[acceptance(digitalocean)]
async fn an_existing_cluster_keeps_its_values_and_learns_how_to_move(kind: Kind) {
    let world = World::start().await;
    let mut workspace = cluster_without_a_key(&world, kind).await;
    let with = |attributes: &str, workers| {
        world.two_nodes(attributes).with_cluster(|cluster| {
            cluster.has_defaults = true;
            cluster.workers = workers;
        })
    };
    write(&workspace, &with("", 1));
    let planned = workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(planned.warnings().len(), 1);
    planned.warns(&[LESS_PROTECTED, "`talos_api_allowed_cidrs`", STORE, KEY]);
    write(&workspace, &with("", 2));
    workspace.apply().await.unwrap().succeeds();

    Planner(None).end(&world, &mut workspace);
    write(&workspace, &with(&format!("{LISTS}\n{STORE}"), 2));
    let applied = workspace.apply().await.unwrap().succeeds();
    assert!(!applied.stdout.contains(LESS_PROTECTED));
    let state = fs::read(workspace.path().join("terraform.tfstate")).unwrap();
    leaks::assert_free_of("the state", &state, &[PRIVATE_KEY]);
    leaks::assert_free_of("the cloud", &view(&world).await, &[PRIVATE_KEY]);
    let nodes = cluster(&workspace).await["nodes"].take();
    let mut nodes = nodes.as_object().unwrap().values();
    assert!(nodes.all(|node| node["reboots"] == 0));
    assert_eq!(world.created_instances(), 3);
}

#[acceptance(digitalocean)]
async fn no_run_without_the_key_writes_plain_text(kind: Kind) {
    let world = World::start().await;
    let with = |workers| {
        world
            .two_nodes("")
            .with_cluster(|cluster| cluster.workers = workers)
    };
    let mut workspace = world.workspace(kind, &with(0));
    let planner = Planner::begin(&world, &mut workspace);
    let refused = workspace.plan().await.unwrap().fails();
    refused.says(&["needs an encryption key", KEY, "openssl rand"]);
    workspace.set(KEY, "withheld");
    workspace.plan().await.unwrap().has_changes();
    let refused = workspace.apply_plan().await.unwrap().fails();
    refused.says(&["needs an encryption key"]);
    assert_eq!(world.created_instances(), 0);
    planner.end(&world, &mut workspace);
    workspace.apply().await.unwrap().succeeds();

    // The state has the secrets, so this run could create the node.
    workspace.unset(KEY);
    write(&workspace, &with(1));
    workspace.apply().await.unwrap().fails().says(&[KEY]);
    assert_eq!(world.created_instances(), 1);
}
