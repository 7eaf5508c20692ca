//! Resources of others in the same account are not changed, and do not disturb the provider.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

/// Creates a bucket whose policy denies everyone to read its tags.
const CLOSED: &str = r#"
s3 = boto3.client("s3")
s3.create_bucket(Bucket="somebody-elses")
statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetBucketTagging", "Resource": "arn:aws:s3:::somebody-elses"}
s3.put_bucket_policy(Bucket="somebody-elses", Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
"#;

const OPENED: &str = r#"
s3 = boto3.client("s3")
s3.delete_bucket_policy(Bucket="somebody-elses")
s3.delete_bucket(Bucket="somebody-elses")
"#;

#[acceptance(aws)]
async fn ignores_buckets_whose_tags_it_cannot_read(kind: Kind) {
    let world = World::start().await;
    world.run_boto3(CLOSED).await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.run_boto3(OPENED).await;
    world.assert_empty().await;
}

/// Adds a lifecycle rule and a replication rule to the provider's bucket. Replication rules of a
/// bucket share one role.
const RULES: &str = r#"
s3 = boto3.client("s3")
s3.create_bucket(Bucket="archive-of-others")
s3.put_bucket_versioning(Bucket="archive-of-others", VersioningConfiguration={"Status": "Enabled"})
s3.put_object_lock_configuration(Bucket="archive-of-others", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
time.sleep(1)
bucket = "inferadb-test-fdb-backup"
found = s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"]
logs = {"ID": "logs", "Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 3}}
s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [logs] + found})
copying = s3.get_bucket_replication(Bucket=bucket)["ReplicationConfiguration"]
archive = {"ID": "archive", "Status": "Enabled", "Priority": 7, "Filter": {"Prefix": ""},
           "DeleteMarkerReplication": {"Status": "Disabled"}, "Destination": {"Bucket": "arn:aws:s3:::archive-of-others"}}
copying["Rules"].insert(0, archive)
s3.put_bucket_replication(Bucket=bucket, ReplicationConfiguration=copying)
"#;

const RULE_IDS: &str = r#"
s3 = boto3.client("s3")
bucket = "inferadb-test-fdb-backup"
rules = s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"]
rules += s3.get_bucket_replication(Bucket=bucket)["ReplicationConfiguration"]["Rules"]
print(",".join(sorted(rule["ID"] for rule in rules)))
"#;

const EMPTIED: &str = r#"
boto3.client("s3").delete_bucket(Bucket="archive-of-others")
for role in boto3.client("iam").list_roles()["Roles"]:
    if role["RoleName"].startswith("inferadb-replication-"):
        iam = boto3.client("iam")
        iam.delete_role_policy(RoleName=role["RoleName"], PolicyName="replicate")
        time.sleep(1)
        iam.delete_role(RoleName=role["RoleName"])
"#;

#[acceptance(aws)]
async fn keeps_replication_rules_of_others_but_no_lifecycle_rules(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup().with(|it| {
        it.backup = Some(
            "noncurrent_days = 7\n  replica {\n    provider_region = \"us-west-1\"\n  }".to_owned(),
        );
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    world.run_boto3(RULES).await;
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    let longer = configuration.clone().with(|it| {
        it.backup = Some(
            "noncurrent_days = 14\n  replica {\n    provider_region = \"us-west-1\"\n  }"
                .to_owned(),
        );
    });
    workspace.write("main.tf", &longer.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        world.run_boto3(RULE_IDS).await,
        "archive,inferadb-noncurrent,inferadb-replica"
    );

    let alone = configuration.with(|it| it.backup = Some("noncurrent_days = 14".to_owned()));
    workspace.write("main.tf", &alone.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        world.run_boto3(RULE_IDS).await,
        "archive,inferadb-noncurrent"
    );
    workspace.destroy().await.unwrap().succeeds();
    world.run_boto3(EMPTIED).await;
}

#[acceptance(aws)]
async fn warns_about_tags_that_do_not_fit_on_a_health_check(kind: Kind) {
    let world = World::start().await;
    let region = |count: usize| {
        let tags: Vec<String> = (0..count)
            .map(|number| format!("    \"team:{number}\" = \"é {number}\"\n"))
            .collect();
        let tags = tags.concat();
        world.region().with(|it| {
            it.region_extra = format!(
                "tags = {{\n{tags}  }}\n  ingress_allowed_cidrs = [\"203.0.113.0/24\"]\n  dns {{\n    zone   = \"inferadb.com\"\n    \
                 record = \"api\"\n    health_check {{\n    }}\n  }}\n"
            );
        })
    };
    let workspace = world.workspace(kind, &region(34));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["at most 33"]);
    workspace.write("main.tf", &region(33).hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["gets only some of the tags"])
        .warns(&["ROUTE53_HEALTHCHECKS"]);
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
