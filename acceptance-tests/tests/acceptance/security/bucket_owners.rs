//! Secrets go to no bucket of a stranger, and come from none.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

/// Creates a bucket that the provider's account may use, with the stranger's key as its default.
const OPEN_BUCKET: &str = r#"
s3 = boto3.client("s3")
s3.create_bucket(Bucket="mistyped")
key = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "arn:aws:kms:us-east-1:210987654321:key/stranger"}
s3.put_bucket_encryption(Bucket="mistyped", ServerSideEncryptionConfiguration={"Rules": [{"ApplyServerSideEncryptionByDefault": key}]})
statement = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::123456789012:root"}, "Action": "s3:*",
             "Resource": ["arn:aws:s3:::mistyped", "arn:aws:s3:::mistyped/*"]}
s3.put_bucket_policy(Bucket="mistyped", Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
"#;
const COUNT_OBJECTS: &str =
    "print(boto3.client('s3').list_objects_v2(Bucket='mistyped')['KeyCount'])";

#[acceptance(aws)]
async fn a_bucket_of_another_account_needs_its_owner_in_the_configuration(kind: Kind) {
    let world = World::start().await;
    world.run_boto3_in(1, OPEN_BUCKET).await;
    assert_eq!(
        world.run_boto3(COUNT_OBJECTS).await,
        "0",
        "the stranger lets the account in"
    );
    let since = world.ledger().newest();
    let with = |block: &str, settings: &str| {
        let extra = format!("{block} {{\nbucket = \"mistyped\"\n{settings}\n}}");
        let configuration = world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            it.extra = extra;
        });
        configuration
            .with(|it| it.backup = Some("replica {\nprovider_region = \"us-west-1\"\n}".to_owned()))
    };
    let refused = [
        "does not belong to account `123456789012`",
        "expected_bucket_owner",
    ];
    let workspace = world.workspace(kind, &with("restore_from", "key = \"etcd.snapshot\""));
    workspace.plan().await.unwrap().fails().says(&refused);
    workspace
        .write("main.tf", &with("etcd_snapshots", "").hcl())
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&refused);

    workspace
        .write(
            "main.tf",
            &with(
                "etcd_snapshots",
                "aws {\nexpected_bucket_owner = \"210987654321\"\n}",
            )
            .hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    let calls = world.ledger().calls_after(since);
    assert_eq!(world.run_boto3_in(1, COUNT_OBJECTS).await, "1");

    let (with_owner, without): (Vec<_>, Vec<_>) = calls
        .iter()
        .filter(|call| call.service == "s3")
        .partition(|call| call.detail["ExpectedBucketOwner"].is_string());
    assert!(with_owner.len() > 20, "{with_owner:#?}");
    for call in without {
        assert!(
            ["CreateBucket", "GetAccountPublicAccessBlock", "ListBuckets"]
                .contains(&call.action.as_str()),
            "{call:#?}"
        );
    }
}
