//! `inferadb_fdb_backup`.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::Kind;

use crate::harness::configuration::Configuration;
use crate::harness::policies::{
    BACKUPS, BOUNDARY, NETWORKS, allow_only, assert_calls_equal, policy_with_boundary,
};
use crate::harness::world::World;

const SECOND_BOUNDARY: &str = "arn:aws:iam::123456789012:policy/second";

/// Returns the permissions boundary of the replication role, or `None`.
async fn boundary(world: &World, role_arn: &str) -> String {
    let name = role_arn.rsplit('/').next().unwrap();
    let role = format!("boto3.client('iam').get_role(RoleName='{name}')['Role']");
    world
        .run_boto3(&format!(
            "print({role}.get('PermissionsBoundary', {{}}).get('PermissionsBoundaryArn'))"
        ))
        .await
}

#[acceptance(aws)]
async fn creates_updates_and_destroys(kind: Kind) {
    let world = World::start().await;
    let with = |settings: &str, boundary: Option<&str>| {
        let boundary =
            boundary.map_or_default(|arn| format!("aws {{\npermissions_boundary = \"{arn}\"\n}}"));
        with_replica(
            &world,
            &format!("{settings}\nreplica {{\nprovider_region = \"us-west-1\"\n{boundary}\n}}"),
        )
    };
    world
        .aws()
        .set_policy(Some(policy_with_boundary(&[NETWORKS, BACKUPS])));
    let workspace = world.workspace(
        kind,
        &with(
            "noncurrent_days = 7\ntags = { old = \"1\" }",
            Some(BOUNDARY),
        ),
    );
    workspace.apply().await.unwrap().succeeds();
    let backup = workspace
        .attributes("inferadb_fdb_backup.demo")
        .await
        .unwrap();
    let bucket = backup["bucket"].as_str().unwrap();
    let role = backup["replication_role"].as_str().unwrap();
    assert!(
        backup["url"].as_str().unwrap().starts_with("blobstore://"),
        "{backup}"
    );
    assert_eq!(
        world.inventory().await.of("bucket").len(),
        2,
        "the bucket and its replica"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(boundary(&world, role).await, BOUNDARY);

    world.run_boto3(OPEN_ROLE).await;
    workspace.plan().await.unwrap().has_changes();

    // The update also restores the settings that new buckets have by default.
    world.aws().set_policy(None);
    let delete =
        |setting: &str| format!("boto3.client('s3').delete_{setting}(Bucket='{bucket}')\n");
    world
        .run_boto3(
            &[
                "bucket_encryption",
                "bucket_ownership_controls",
                "public_access_block",
            ]
            .map(delete)
            .concat(),
        )
        .await;
    put_object(&world, bucket).await;
    allow_only(&world, &[NETWORKS, BACKUPS]);
    let longer = "noncurrent_days = 14\nforce_destroy = true";
    workspace
        .write("main.tf", &with(longer, Some(SECOND_BOUNDARY)).hcl())
        .unwrap();
    let change = workspace.plan().await.unwrap().has_changes();
    assert_eq!(
        change
            .planned()
            .get("inferadb_fdb_backup.demo")
            .map(String::as_str),
        Some("update")
    );
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(boundary(&world, role).await, SECOND_BOUNDARY);

    // The documented policy does not allow this.
    world.aws().set_policy(None);
    workspace
        .write("main.tf", &with(longer, None).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(boundary(&world, role).await, "None");

    allow_only(&world, &[NETWORKS, BACKUPS]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
    assert_calls_equal(&world, BACKUPS);
}

/// Lets another account assume the replication role, and attaches a policy to it.
const OPEN_ROLE: &str = r#"
iam = boto3.client("iam")
[role] = [it["RoleName"] for it in iam.list_roles()["Roles"] if "replication" in it["RoleName"]]
allow = lambda **fields: json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **fields}]})
iam.update_assume_role_policy(RoleName=role, PolicyDocument=allow(Action="sts:AssumeRole", Principal={"AWS": "999999999999"}))
policy = iam.create_policy(PolicyName="all", PolicyDocument=allow(Action="*", Resource="*"))
iam.attach_role_policy(RoleName=role, PolicyArn=policy["Policy"]["Arn"])
"#;

fn with_replica(world: &World, replica: &str) -> Configuration {
    world
        .backup()
        .with(|it| it.backup = Some(replica.to_owned()))
}

const NEAR: &str = "replica {\n    provider_region = \"us-west-1\"\n  }";
const FAR: &str = "replica {\n    provider_region = \"eu-west-2\"\n  }";
const FAR_BY_NAME: &str =
    "replica {\n    provider_region = \"eu-west-2\"\n    name            = \"inferadb-far\"\n  }";

#[acceptance(aws)]
async fn keeps_the_bucket_of_a_removed_replica_until_the_destroy(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_replica(&world, NEAR));
    workspace.apply().await.unwrap().succeeds();
    let former = async || {
        workspace
            .attributes("inferadb_fdb_backup.demo")
            .await
            .unwrap()["former_replicas"]
            .clone()
    };
    assert_eq!(former().await, serde_json::json!([]));

    workspace
        .write("main.tf", &with_replica(&world, "").hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes().warns(&[
        "inferadb-test-fdb-backup-replica",
        "us-west-1",
        "is kept",
        "replication rule",
        "role/inferadb-replication-",
        "force_destroy",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(
        former().await,
        serde_json::json!(["us-west-1/inferadb-test-fdb-backup-replica"])
    );
    let remaining = world.inventory().await.counts();
    assert_eq!(
        (remaining["bucket"], remaining.get("role")),
        (2, None),
        "{remaining:?}"
    );
    workspace.plan().await.unwrap().is_empty_plan();

    let before = world.ledger().newest();
    workspace
        .write("main.tf", &with_replica(&world, FAR).hcl())
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "inferadb-test-fdb-backup-replica",
        "already exists in `us-west-1`",
        "name",
    ]);
    world.assert_unchanged_since(before);

    workspace
        .write("main.tf", &with_replica(&world, FAR_BY_NAME).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &with_replica(&world, NEAR).hcl())
        .unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Bucket `inferadb-far` in `eu-west-2` is kept"])
        .warns(&["does not get existing objects", "S3 Batch Replication"]);
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(
        world.inventory().await.of("bucket").len(),
        3,
        "the first replica is used again"
    );
    assert_eq!(
        former().await,
        serde_json::json!(["eu-west-2/inferadb-far"])
    );
    workspace.plan().await.unwrap().is_empty_plan();

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Makes each of these requests fail while the replica changes, and asserts that the next apply
/// resumes the change.
async fn resumes_after_each_error(kind: Kind, to: &str, calls: &[(&str, &str)]) {
    let world = World::start().await;
    for (service, action) in calls {
        let workspace = world.workspace(kind, &with_replica(&world, NEAR));
        workspace.apply().await.unwrap().succeeds();
        workspace
            .write("main.tf", &with_replica(&world, to).hcl())
            .unwrap();
        let fault = Fault::Refuse {
            code: "NotToday".to_owned(),
            message: "the test has it so".to_owned(),
        };
        let denied = world.ledger().inject(
            Matcher::cloud(*service, *action),
            Injection::Fault(fault),
            None,
        );
        workspace.apply().await.unwrap().fails().says(&["NotToday"]);
        world.ledger().withdraw(denied);
        workspace.plan().await.unwrap().has_changes();
        workspace.apply_plan().await.unwrap().succeeds();
        workspace.plan().await.unwrap().is_empty_plan();
        let backup = workspace
            .attributes("inferadb_fdb_backup.demo")
            .await
            .unwrap();
        assert_eq!(
            backup["former_replicas"][0], "us-west-1/inferadb-test-fdb-backup-replica",
            "{action}: {backup}"
        );
        assert_eq!(
            backup["replica_bucket"].is_null(),
            to.is_empty(),
            "{action}: {backup}"
        );
        let roles = world
            .inventory()
            .await
            .counts()
            .get("role")
            .copied()
            .unwrap_or_default();
        assert_eq!(roles, usize::from(!to.is_empty()), "{action}");
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

#[acceptance(aws, slow)]
async fn resumes_the_removal_of_a_replica(kind: Kind) {
    let calls = [
        ("s3", "DeleteBucketReplication"),
        ("iam", "DeleteRolePolicy"),
        ("iam", "DeleteRole"),
        ("s3", "PutBucketTagging"),
    ];
    resumes_after_each_error(kind, "", &calls).await;
}

#[acceptance(aws, slow)]
async fn resumes_the_change_of_a_replica(kind: Kind) {
    let calls = [
        ("s3", "PutBucketTagging"),
        ("s3", "CreateBucket"),
        ("iam", "PutRolePolicy"),
        ("s3", "PutBucketReplication"),
    ];
    resumes_after_each_error(kind, FAR_BY_NAME, &calls).await;
}

#[acceptance(backup_archive)]
async fn warns_about_a_short_retention(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .backup()
        .with(|it| it.backup = Some("archive_after_days = 7\n  retention_days = 30".to_owned()));
    let workspace = world.workspace(kind, &configuration);
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["archive_after_days"])
        .warns(&["fdbbackup expire"]);
}

/// Writes an object to the bucket through the S3 API.
async fn put_object(world: &World, bucket: &str) {
    world
        .run_boto3(&format!(
            "boto3.client('s3').put_object(Bucket='{bucket}', Key='backup', Body=b'x')"
        ))
        .await;
}

#[acceptance(aws)]
async fn deletes_objects_only_with_force_destroy(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let bucket = world.inventory().await.of("bucket")[0].id.clone();
    put_object(&world, &bucket).await;
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&[&bucket, "force_destroy"]);
    assert_eq!(world.inventory().await.of("bucket").len(), 1);

    let forced = configuration.with(|it| it.backup = Some("force_destroy = true".to_owned()));
    workspace.write("main.tf", &forced.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// S3 only accepts the whole set of tags, and may not know a bucket everywhere yet.
#[acceptance(aws)]
async fn keeps_all_tags_if_s3_does_not_show_them(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let protected = configuration
        .clone()
        .with(|it| it.backup = Some("deletion_protection = true".to_owned()));
    workspace.write("main.tf", &protected.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();

    // The first three reads look for the bucket. The fourth is for the change of its tags.
    let fault = Fault::Refuse {
        code: "NoSuchBucket".to_owned(),
        message: "The specified bucket does not exist".to_owned(),
    };
    let injection = world.ledger().inject(
        Matcher::cloud("s3", "GetBucketTagging").after(3),
        Injection::Fault(fault),
        Some(1),
    );
    workspace.apply_plan().await.unwrap().succeeds();
    world.ledger().withdraw(injection);
    workspace.plan().await.unwrap().is_empty_plan();

    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
