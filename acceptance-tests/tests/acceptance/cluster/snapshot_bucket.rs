//! The bucket for snapshots of etcd, in S3 or Spaces, and configurations that use it.

use test_support::versions::{PREVIOUS_KUBERNETES, PREVIOUS_TALOS};

use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::policies::documented_policy;
use crate::harness::world::World;

pub(crate) const BUCKET: &str = "inferadb-test-etcd";

pub(crate) const KEY: &str = "aws {\nkms_key_arn = \
                              \"arn:aws:kms:us-west-2:123456789012:key/12345678-1234-1234-1234-123456789012\"\n\
                              }";

/// Creates the bucket in another region than the cluster. From then on, AWS allows only what the
/// documented policy allows.
pub(crate) async fn create_bucket(world: &World) {
    if world.cloud() == Cloud::DigitalOcean {
        return world.digitalocean().put_bucket(BUCKET, false);
    }
    let location = "CreateBucketConfiguration={'LocationConstraint': 'us-west-2'}";
    world
        .run_boto3(&format!(
            "boto3.client('s3', 'us-west-2').create_bucket(Bucket='{BUCKET}', {location})"
        ))
        .await;
    // What the S3 console sets for "AWS managed key".
    let key = "'SSEAlgorithm': 'aws:kms', 'KMSMasterKeyID': \
               'arn:aws:kms:us-west-2:123456789012:alias/aws/s3'";
    let rules = format!("{{'Rules': [{{'ApplyServerSideEncryptionByDefault': {{{key}}}}}]}}");
    let encryption = format!("Bucket='{BUCKET}', ServerSideEncryptionConfiguration={rules}");
    world
        .run_boto3(&format!(
            "boto3.client('s3', 'us-west-2').put_bucket_encryption({encryption})"
        ))
        .await;
    world.aws().set_policy(Some(documented_policy()));
}

pub(crate) async fn delete_bucket(world: &World) {
    if world.cloud() == Cloud::DigitalOcean {
        world.digitalocean().delete_bucket(BUCKET);
        return world.assert_empty().await;
    }
    world.aws().set_policy(None);
    let script = format!(
        "bucket = boto3.resource('s3', 'us-west-2').Bucket('{BUCKET}')\nbucket.objects.delete()\n\
         bucket.delete()"
    );
    world.run_boto3(&script).await;
    world.assert_empty().await;
}

/// Returns the keys of all snapshots, and of all objects with secrets.
pub(crate) async fn objects(world: &World) -> (Vec<String>, Vec<String>) {
    let keys: Vec<String> = if world.cloud() == Cloud::DigitalOcean {
        world
            .digitalocean()
            .objects(BUCKET)
            .unwrap()
            .into_keys()
            .collect()
    } else {
        let script = format!(
            "pages = boto3.client('s3', 'us-west-2').list_objects_v2(Bucket='{BUCKET}')\n\
         print(json.dumps(sorted(object['Key'] for object in pages.get('Contents', []))))"
        );
        serde_json::from_str(&world.run_boto3(&script).await).unwrap()
    };
    keys.into_iter().partition(|key| key.ends_with(".snapshot"))
}

pub(crate) fn with_snapshots(configuration: Configuration, settings: &str) -> Configuration {
    configuration.with_cluster(|it| {
        // Before the upgrades.
        it.talos_version = PREVIOUS_TALOS.into();
        it.kubernetes_version = PREVIOUS_KUBERNETES.into();
        it.workers = 1;
        it.extra = format!("etcd_snapshots {{\n    bucket = \"{BUCKET}\"\n    prefix = \"etcd\"\n    {settings}\n  }}");
    })
}

pub(crate) fn restored_from(configuration: &Configuration, key: &str) -> Configuration {
    let block = format!("restore_from {{\n    bucket = \"{BUCKET}\"\n    key    = \"{key}\"\n  }}");
    configuration
        .clone()
        .with_cluster(|it| it.extra = format!("{}\n  {block}", it.extra))
}
