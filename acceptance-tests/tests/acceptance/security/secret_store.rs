//! With `secrets_in_state = false`, only the cloud has the secrets of a cluster.

use std::fs;

use acceptance_macros::acceptance;
use provider_requests::account::DescribeAccount;
use sandbox::cli_config;
use sandbox::gcp::PROJECT;
use sandbox::ledger::{Fault, Injection, InjectionId, Matcher, Plane};
use serde_json::json;
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use super::short_lived_credentials::CONSUMER;
use super::write_only::secrets_file;
use crate::cluster::snapshot_bucket as bucket;
use crate::harness::assertions::{self, cluster};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::leaks::{self, PRIVATE_KEY};
use crate::harness::policies::{self, INTEGRATION, NETWORKS, POOLS, SECRETS};
use crate::harness::requests::{ask, location};
use crate::harness::world::World;

pub(super) const STORE: &str = "secrets_in_state = false";
pub(super) const KEY: &str = "INFERADB_ENCRYPTION_KEY";
const POLICIES: [&str; 4] = [NETWORKS, INTEGRATION, POOLS, SECRETS];
const SPOT_POOL: &str =
    "worker_pool {\nname = \"spot\"\ncount = 1\nmachine_type = \"small\"\nspot {}\n}";

pub(super) fn write(workspace: &Workspace, configuration: &Configuration) {
    workspace.write("main.tf", &configuration.hcl()).unwrap();
}

#[track_caller]
fn assert_has_no_keys(workspace: &Workspace) {
    leaks::assert_files_are_free_of(workspace, &[PRIVATE_KEY]);
}

pub(super) async fn command(workspace: &Workspace, arguments: &[&str]) -> Outcome {
    let run = workspace.start_program(&cli_config::provider().unwrap(), arguments);
    run.unwrap().finish(workspace.limit()).await.unwrap()
}

/// Credentials with which one can plan, until [`Planner::end`].
pub(crate) struct Planner(pub(crate) Option<InjectionId>);

impl Planner {
    pub(crate) fn begin(world: &World, workspace: &mut Workspace) -> Self {
        match world.cloud() {
            Cloud::Aws => world
                .aws()
                .set_policy(Some(policies::policy_for_plans(&POLICIES))),
            // No role for viewing has this permission.
            Cloud::Gcp => {
                let denied = Injection::Fault(Fault::Refuse {
                    code: "forbidden".to_owned(),
                    message: "Permission denied".to_owned(),
                });
                let access = Matcher::action("versions.access");
                return Self(Some(world.ledger().inject(access, denied, None)));
            }
            _ => workspace.unset(KEY),
        }
        Self(None)
    }

    pub(crate) fn end(self, world: &World, workspace: &mut Workspace) {
        if let Some(injection) = self.0 {
            world.ledger().withdraw(injection);
        }
        if world.cloud() == Cloud::Aws {
            policies::allow_only(world, &POLICIES);
        }
        if let Some((_, key)) = world.env().into_iter().find(|(name, _)| name == KEY) {
            workspace.set(KEY, key);
        }
    }
}

#[acceptance(every_cloud, needs = "unzip")]
async fn the_plan_role_can_plan_but_gets_no_credentials(kind: Kind) {
    let world = World::start().await;
    let pool = if world.cloud() == Cloud::Aws {
        SPOT_POOL
    } else {
        ""
    };
    let before = world
        .two_nodes(&format!("{STORE}\n{pool}"))
        .with_cluster(|it| PREVIOUS_TALOS.clone_into(&mut it.talos_version));
    let mut workspace = world.workspace(kind, &before);
    Planner(None).end(&world, &mut workspace);
    workspace.apply().await.unwrap().succeeds();

    let planner = Planner::begin(&world, &mut workspace);
    let start = world.ledger().newest();
    let plan = workspace.plan().await.unwrap().is_empty_plan();
    plan.warns(&["were not checked", "machine configs"]);
    workspace.set("INFERADB_STRICT_REFRESH", "true");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["were not checked"]);
    workspace.unset("INFERADB_STRICT_REFRESH");

    for name in ["kubeconfig", "talosconfig"] {
        let refused = command(&workspace, &[name, &world.cluster_id()]).await;
        assert!(
            refused.code != Some(0) && refused.stderr.contains("denied"),
            "{}",
            refused.stderr
        );
    }
    workspace.write("consumer.tf", CONSUMER).unwrap();
    workspace.plan().await.unwrap().fails().says(&["denied"]);
    fs::remove_file(workspace.path().join("consumer.tf")).unwrap();

    let after = before.with_cluster(|it| TALOS.clone_into(&mut it.talos_version));
    write(&workspace, &after);
    workspace.plan().await.unwrap().has_changes();
    let planned = workspace.show_plan().await.unwrap();
    let changes = planned["resource_changes"].as_array().unwrap();
    let change = changes.iter().find(|it| it["name"] == "demo").unwrap();
    let rollout = &change["change"]["after"]["rollout"];
    assert_eq!(rollout["status"], "assumed");
    assert_eq!(
        rollout["rebooted_nodes"],
        json!(["control-plane-0", "general-0"])
    );
    assert_eq!(
        rollout["rolled_pools"].as_array().unwrap().is_empty(),
        pool.is_empty()
    );
    let calls = world.ledger().calls_after(start);
    assert!(calls.iter().all(|call| call.plane != Plane::Talos));
    assert_has_no_keys(&workspace);

    planner.end(&world, &mut workspace);
    workspace.apply_plan().await.unwrap().succeeds();
    let checked = workspace.plan().await.unwrap().is_empty_plan();
    assert!(!checked.stdout.contains("not checked"));

    // The cloud shows a lost control plane to everybody.
    let state = cluster(&workspace).await;
    let instance = state["nodes"]["control-plane-0"]["instance_id"].as_str();
    world.terminate_instance(instance.unwrap()).await;
    let planner = Planner::begin(&world, &mut workspace);
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["quorum"]);
    planner.end(&world, &mut workspace);
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["quorum"]);
    assert_has_no_keys(&workspace);
    workspace.destroy().await.unwrap().succeeds();
    if world.cloud() == Cloud::Aws {
        assert_eq!(secrets_on_aws(&world, "len(secrets)").await, "0");
    }
    world.assert_empty().await;
}

pub(super) async fn secrets_on_aws(world: &World, expression: &str) -> String {
    let script = format!(
        "store = boto3.client('secretsmanager')\n\
         secrets = store.list_secrets(IncludePlannedDeletion=True)['SecretList']\nprint({expression})"
    );
    world.run_boto3(&script).await.trim().to_owned()
}

#[acceptance(aws, slow, needs = "unzip")]
async fn the_secrets_move_between_the_state_and_the_store(kind: Kind) {
    let world = World::start().await;
    let with = |extra: &str| {
        let configuration = world.two_nodes(&format!("cloud_integration = false\n{extra}"));
        configuration.with_cluster(|it| it.workers = 0)
    };
    let workspace = world.workspace(kind, &with(""));
    let has_keys = || {
        let state = fs::read(workspace.path().join("terraform.tfstate")).unwrap();
        leaks::find(&state, &[PRIVATE_KEY]).is_some()
    };
    policies::allow_only(&world, &POLICIES);
    workspace.apply().await.unwrap().succeeds();
    assert!(has_keys());

    write(&workspace, &with(STORE));
    workspace
        .apply()
        .await
        .unwrap()
        .succeeds()
        .warns(&["Earlier versions of the state"]);
    assert!(!has_keys());
    // External Secrets can read everything below `inferadb/test/`.
    let name = secrets_on_aws(&world, "secrets[0]['Name']").await;
    assert!(
        name.starts_with("inferadb-clusters/test/nyc1/demo/sg-"),
        "{name}"
    );

    secrets_on_aws(&world, &format!("store.delete_secret(SecretId='{name}')")).await;
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    write(&workspace, &with(""));
    workspace.apply().await.unwrap().succeeds();
    assert!(has_keys());
    assert_eq!(secrets_on_aws(&world, "len(secrets)").await, "0");
}

#[acceptance(digitalocean, needs = "unzip")]
async fn survives_kills_and_the_loss_of_the_control_plane(kind: Kind) {
    let world = World::start().await;
    bucket::create_bucket(&world).await;
    let with = |generation: u32, kubernetes: &str| {
        bucket::with_snapshots(world.two_nodes(""), "").with_cluster(|it| {
            it.extra = format!("{}\n{STORE}\nca_generation = {generation}", it.extra);
            kubernetes.clone_into(&mut it.kubernetes_version);
        })
    };
    let mut workspace = world.workspace(kind, &with(0, "1.34.3"));
    world
        .kill_provider_at(&workspace, Matcher::talos("Bootstrap"))
        .await;
    workspace.apply().await.unwrap().succeeds();

    write(&workspace, &with(1, "1.34.3"));
    // While the new CAs are added, when only user data has them, and while the old ones go.
    let (config, creation) = (
        Matcher::talos("ApplyConfiguration"),
        world.cloud().creation(),
    );
    for request in [config.clone(), creation.clone(), creation, config] {
        world.kill_provider_at(&workspace, request).await;
        assert_has_no_keys(&workspace);
    }
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(world.created_instances(), 4, "each node is replaced once");

    let (earlier, _) = bucket::objects(&world).await;
    let upgraded = with(1, "1.35.4");
    write(&workspace, &upgraded);
    workspace.apply().await.unwrap().succeeds();
    let (mut snapshots, _) = bucket::objects(&world).await;
    snapshots.retain(|key| !earlier.contains(key));
    for bucket in world.inventory().await.of("bucket") {
        for (key, content) in world.digitalocean().objects(&bucket.name).unwrap() {
            leaks::assert_free_of(&key, &content, &[PRIVATE_KEY]);
        }
    }

    let state = cluster(&workspace).await;
    let instance = state["nodes"]["control-plane-0"]["instance_id"].as_str();
    world.terminate_instance(instance.unwrap()).await;
    write(&workspace, &bucket::restored_from(&upgraded, &snapshots[0]));
    let restore = [
        "apply",
        "-json",
        "-auto-approve",
        "-replace=inferadb_cluster.demo",
    ];
    workspace.run(&restore).await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assertions::valid_configs(&world);
    assert_has_no_keys(&workspace);

    workspace.set(KEY, "another key, which is long enough too");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[KEY, "does not decrypt"]);
    workspace.unset(KEY);
    workspace.destroy().await.unwrap().succeeds();
    bucket::delete_bucket(&world).await;
}

#[acceptance(digitalocean, needs = "unzip")]
async fn refuses_what_would_expose_or_mix_secrets(kind: Kind) {
    let world = World::start().await;
    let with = |extra: &str| world.two_nodes(extra).with_cluster(|it| it.workers = 0);
    let own = with(&format!("{STORE}\nsecrets_wo = var.secret"));
    let mut workspace = super::write_only::workspace(&world, kind, &own, "ephemeral");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Invalid `secrets_wo`"]);
    workspace.set("TF_VAR_secret", secrets_file());
    for (extra, error) in [
        ("secrets_wo = var.secret", "Set `secrets_in_state = false`"),
        (
            &format!("{STORE}\ncredentials_in_state = true"),
            "admin credentials",
        ),
        (
            &format!("{STORE}\nsecrets_wo = var.secret\nca_generation = 1"),
            "would bring revoked CAs back",
        ),
    ] {
        write(&workspace, &with(extra));
        workspace.plan().await.unwrap().fails().says(&[error]);
    }

    write(&workspace, &own);
    let planner = Planner::begin(&world, &mut workspace);
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&[KEY, "openssl rand"]);
    assert_eq!(world.created_instances(), 0);
    planner.end(&world, &mut workspace);
    workspace.apply().await.unwrap().succeeds();

    workspace.set("TF_VAR_secret", secrets_file());
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["secrets of another cluster"]);
    write(&workspace, &with(STORE));
    workspace.plan().await.unwrap().is_empty_plan();

    // Whoever can plan can write to the bucket.
    let (cloud, inventory) = (world.digitalocean(), world.inventory().await);
    let bucket = &inventory.of("bucket")[0].name;
    let mut keys = cloud.objects(bucket).unwrap().into_keys();
    let key = keys.find(|key| key.starts_with("secrets/")).unwrap();
    let planted = secrets_file() + "inferadb:\n    caGeneration: \"0\"\n";
    cloud.put_object(bucket, &key, planted.into()).unwrap();
    workspace.plan().await.unwrap().has_changes();
}

#[acceptance(gcp)]
async fn viewers_of_the_project_are_named_and_cannot_read_the_buckets(kind: Kind) {
    let world = World::start().await;
    let backup = world
        .backup()
        .with(|it| it.backup = Some("force_destroy = true".to_owned()));
    let snapshots = "etcd_snapshots {\nbucket = inferadb_fdb_backup.demo.name\n}";
    let configuration = backup.with_cluster(|it| {
        (it.control_plane, it.workers) = (1, 0);
        snapshots.clone_into(&mut it.extra);
    });
    let mut workspace = world.workspace(kind, &configuration);
    let request = DescribeAccount {
        viewers: true,
        ..DescribeAccount::default()
    };
    let account = ask(&workspace, location("gcp/us-east4"), request).await;
    let viewers = account.unwrap().viewers.unwrap().join(" ");
    assert!(viewers.contains("user:guest@example.com"), "{viewers}");
    assert!(!viewers.contains("user:owner@example.com"));

    workspace.unset(KEY);
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["Cannot store the secrets", KEY]);
    let policy = world.gcp().call(
        "GET",
        "/storage/v1/b/inferadb-test-fdb-backup/iam",
        &json!(null),
    );
    let policy = policy.unwrap().to_string();
    assert!(policy.contains("projectOwner"), "{policy}");
    assert!(
        !policy.contains("projectViewer") && !policy.contains("projectEditor"),
        "{policy}"
    );
}

#[acceptance(gcp)]
async fn a_destroyed_copy_is_written_again(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();

    let documents = world.gcp().documents();
    let mut keys = documents.keys();
    let secret = keys.find(|key| key.starts_with("secrets/inferadb-keys-"));
    let path = format!(
        "/v1/projects/{PROJECT}/{}/versions/latest:destroy",
        secret.unwrap()
    );
    world.gcp().call("POST", &path, &json!({})).unwrap();

    workspace.plan().await.unwrap().has_changes();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
}
