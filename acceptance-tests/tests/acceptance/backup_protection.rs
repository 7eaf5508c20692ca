//! What keeps backups from being lost: locks, a replica in another account, and `keep_backups`.

use acceptance_macros::acceptance;
use provider_requests::account::DeleteKeptBackups;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::requests::{ask, location};
use crate::harness::world::World;

const ADDRESS: &str = "inferadb_fdb_backup.demo";
const BUCKET: &str = "inferadb-test-fdb-backup";

const HELPERS: &str = r#"
east = boto3.client("s3")
west = boto3.client("s3", region_name="us-west-1")
bucket = "inferadb-test-fdb-backup"
replica = bucket + "-replica"

def lock(client, name, days):
    rule = {"Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": days}}} if days else {}
    configuration = {"ObjectLockEnabled": "Enabled"} | rule
    client.put_object_lock_configuration(Bucket=name, ObjectLockConfiguration=configuration)
"#;

const ATTACK: &str = r#"
for client, name in [(east, bucket), (west, replica)]:
    version = client.put_object(Bucket=name, Key="log", Body=b"commits")["VersionId"]
    client.put_object(Bucket=name, Key="log", Body=b"ransom")
    client.delete_object(Bucket=name, Key="log")
    client.delete_objects(Bucket=name, Delete={"Objects": [{"Key": "log", "VersionId": version}]})
    print(client.get_object(Bucket=name, Key="log", VersionId=version)["Body"].read().decode())
"#;

const EXTERNAL_REPLICA: &str = r#"
west.create_bucket(Bucket=replica, CreateBucketConfiguration={"LocationConstraint": "us-west-1"})
west.put_bucket_versioning(Bucket=replica, VersioningConfiguration={"Status": "Enabled"})
lock(west, replica, 30)
statement = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::123456789012:root"},
             "Action": "s3:GetBucketObjectLockConfiguration", "Resource": "arn:aws:s3:::" + replica}
west.put_bucket_policy(Bucket=replica, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
"#;

fn with(world: &World, settings: &str, replica: &str) -> Configuration {
    let body = format!("{settings}\nreplica {{\nprovider_region = \"us-west-1\"\n{replica}\n}}");
    world.backup().with(|it| it.backup = Some(body))
}

async fn run_in(world: &World, account: usize, script: &str) -> String {
    world
        .run_boto3_in(account, &[HELPERS, script].concat())
        .await
}

async fn delete_kept(workspace: &Workspace) -> Result<(), String> {
    let request = DeleteKeptBackups {
        bucket: BUCKET.to_owned(),
    };
    ask(workspace, location("aws/us-east-1"), request).await
}

#[acceptance(digitalocean)]
async fn a_store_in_another_city_outlives_its_region(kind: Kind) {
    let world = World::start().await;
    let settings = "cloud_region = \"digitalocean/sfo3\"\nkeep_backups = true";
    let configuration = world.backup().with(|it| it.backup = Some(settings.into()));
    let workspace = world.workspace(kind, &configuration);
    let spaces = world.digitalocean();
    for _ in 0..2 {
        workspace.apply().await.unwrap().succeeds();
        workspace.plan().await.unwrap().is_empty_plan();
        let store = workspace.attributes(ADDRESS).await.unwrap();
        assert!(store["url"].as_str().unwrap().contains("&region=sfo3&"));
        spaces.put_object(BUCKET, "log", "commits".into()).unwrap();
        workspace.destroy().await.unwrap().succeeds();
        assert_eq!(spaces.objects(BUCKET).unwrap()["log"], "commits");
    }
    let request = DeleteKeptBackups {
        bucket: BUCKET.to_owned(),
    };
    ask(&workspace, location("digitalocean/sfo3"), request)
        .await
        .unwrap();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn backups_survive_an_attack_and_a_destroy(kind: Kind) {
    let world = World::start().await;
    let settings = "keep_backups = true\nforce_destroy = true";
    let configuration = with(&world, settings, "").with(|it| it.cidr_block = world.half_cidr(0));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    for change in [
        "lock(east, bucket, 1); lock(west, replica, 1)",
        "lock(west, replica, None)",
        "west.delete_bucket_lifecycle(Bucket=replica)",
    ] {
        run_in(&world, 0, change).await;
        workspace.plan().await.unwrap().has_changes();
        workspace.apply_plan().await.unwrap().succeeds();
    }
    assert_eq!(run_in(&world, 0, ATTACK).await, "commits\ncommits");

    workspace.destroy().await.unwrap().succeeds();
    let inventory = world.inventory().await;
    assert_eq!(inventory.of("bucket").len(), 2);

    // The plan that adopts the store may also destroy something: here, it replaces a region.
    let other_region = world.region().with(|it| {
        it.region_name = "other".to_owned();
        it.cidr_block = world.half_cidr(1);
        it.region_extra = "provider_region = \"us-east-1\"".to_owned();
    });
    workspace.write("main.tf", &other_region.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["An earlier destroy has kept it"]);
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let count = "print(len(east.list_object_versions(Bucket=bucket)['Versions']))";
    assert_eq!(run_in(&world, 0, count).await, "2");

    let refusal = delete_kept(&workspace).await.unwrap_err();
    assert!(refusal.contains("A state may manage it"));
    workspace.destroy().await.unwrap().succeeds();
    delete_kept(&workspace).await.unwrap();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn replicates_to_a_locked_bucket_of_another_account(kind: Kind) {
    let world = World::start().await;
    let settings = "lock_mode = \"compliance\"";
    let workspace = world.workspace(
        kind,
        &with(&world, settings, "account_id = \"210987654321\""),
    );
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["does not exist", "module `fdb-backup-replica`"]);

    run_in(&world, 1, EXTERNAL_REPLICA).await;
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let backup = workspace.attributes(ADDRESS).await.unwrap();
    assert!(backup["replication_role"].is_string(), "{backup}");

    for (change, problem) in [
        ("lock(west, replica, 1)", "instead of 30"),
        ("west.delete_bucket_policy(Bucket=replica)", "denies access"),
    ] {
        run_in(&world, 1, change).await;
        workspace.apply().await.unwrap().fails().says(&[problem]);
    }
    workspace.destroy().await.unwrap().succeeds();
    run_in(&world, 1, "west.delete_bucket(Bucket=replica)").await;
    world.assert_empty().await;
}
