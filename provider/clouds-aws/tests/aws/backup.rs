//! Creates, updates and deletes backup stores.

use clouds::{AnchorTag, ApplyContext, BackupSpec, Error, OwnershipId, ReplicaSpec, ResourceKind};

use crate::account::Account;
use crate::fixture::{scope, team};

/// S3 only accepts the whole set of tags.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn concurrent_changes_of_a_buckets_tags_are_kept() {
    let account = Account::start().await;
    let one = account.connect().await;
    let other = account.connect().await;
    let spec = BackupSpec {
        scope: scope("lon1"),
        name: "inferadb-test-tags".to_owned(),
        noncurrent_days: 7,
        lock_mode: clouds::LockMode::Governance,
        abort_incomplete_days: 1,
        second_region: None,
        archive_after_days: None,
        retention_days: None,
        replica: None,
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    one.apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    let anchor = one
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    let (finished, protected) = tokio::join!(
        one.tag_anchor(&anchor, &AnchorTag::Finished),
        other.tag_anchor(&anchor, &AnchorTag::Protected(true))
    );
    finished.expect("finished");
    protected.expect("protected");
    let mut anchor = one
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    assert!(anchor.finished && anchor.is_protected(), "{anchor:?}");

    // Each change would write back the tags from before the previous one.
    account.simulator().return_older_bucket_tags();
    let keys = ["inferadb.com/a", "inferadb.com/b", "inferadb.com/c"];
    for key in keys {
        let value = Some("set".to_owned());
        let note = AnchorTag::Note { key, value };
        one.tag_anchor(&anchor, &note).await.expect(key);
    }
    // The first of these reads is stale.
    for _ in 0..2 {
        let client = account.connect().await;
        let read = client.anchor(ResourceKind::Backup, &spec.name).await;
        anchor = read.unwrap().expect("anchor");
    }
    assert!(
        keys.iter().all(|key| anchor.tags.contains_key(*key)),
        "{anchor:?}"
    );
    one.delete_backup(&spec.name, &ownership_id, false)
        .await
        .expect("delete");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn backup_store_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let spec = BackupSpec {
        scope: scope("lon1"),
        name: "inferadb-test-whole-life".to_owned(),
        second_region: None,
        noncurrent_days: 7,
        lock_mode: clouds::LockMode::Governance,
        abort_incomplete_days: 1,
        archive_after_days: Some(30),
        retention_days: None,
        replica: Some(ReplicaSpec {
            provider_region: "us-west-1".to_owned(),
            name: "inferadb-test-whole-life-copy".to_owned(),
            account_id: None,
            permissions_boundary: None,
        }),
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    let state = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    assert!(
        state.versioning && state.encrypted && state.public_access_blocked && state.tls_only,
        "{state:?}"
    );
    assert_eq!(
        (state.noncurrent_days, state.abort_incomplete_days),
        (Some(7), Some(1))
    );
    assert_eq!(
        (state.archive_after_days, state.retention_days),
        (Some(30), None)
    );
    assert_eq!(state.tags, team("platform"));
    assert_eq!(
        state
            .replica
            .as_ref()
            .map(|replica| replica.bucket.as_str()),
        Some("inferadb-test-whole-life-copy")
    );
    let again = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, state);
    assert!(
        cloud
            .anchors(ResourceKind::Backup)
            .await
            .unwrap()
            .iter()
            .any(|anchor| anchor.id == spec.name)
    );

    let mut changed = spec.clone();
    changed.retention_days = Some(365);
    changed.tags = team("other");
    let anchor = cloud
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    let state = cloud
        .apply_backup(&changed, &ApplyContext::new(&ownership_id, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(
        (state.retention_days, state.tags.clone()),
        (Some(365), team("other"))
    );

    // With objects in it.
    let config = account.sdk_config().await;
    let s3 = aws_sdk_s3::Client::new(&config);
    // The policy denies calls without TLS, and moto has none.
    s3.delete_bucket_policy()
        .bucket(&spec.name)
        .send()
        .await
        .expect("policy");
    for key in ["a", "b"] {
        s3.put_object()
            .bucket(&spec.name)
            .key(key)
            .body(b"x".to_vec().into())
            .send()
            .await
            .expect("put");
    }
    s3.delete_object()
        .bucket(&spec.name)
        .key("a")
        .send()
        .await
        .expect("delete marker");
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    assert!(
        cloud
            .read_backup(&spec.name)
            .await
            .unwrap()
            .is_some_and(|state| state.replica.is_some()),
        "nothing was deleted"
    );
    let result = cloud
        .delete_backup(&spec.name, &OwnershipId::random(), true)
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("delete");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_backup(&spec.name).await.unwrap(), None);
}
