//! Buckets and objects.

use clouds::Error;

use crate::fixture::{BUCKET, Run, destroy, settings, start};

#[tokio::test]
async fn adopts_no_existing_bucket_and_uses_none_of_another_team() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    run.region().await.unwrap();
    for is_foreign in [true, false] {
        sandbox.put_bucket(BUCKET, is_foreign);
        assert!(matches!(run.backup().await, Err(Error::NotOwned { .. })));
        assert_eq!(run.cloud.bucket(BUCKET, None).await.is_err(), is_foreign);
    }
}

#[tokio::test]
async fn stores_large_objects_and_deletes_their_versions_only_with_force() {
    let sandbox = start().await;
    sandbox.configure(|config| config.page_size = 1);
    let run = Run::new(&sandbox);
    run.region().await.unwrap();
    let backup = run.backup().await.unwrap();
    assert!(backup.versioning && backup.public_access_blocked);
    assert_eq!(
        [
            backup.noncurrent_days,
            backup.abort_incomplete_days,
            backup.retention_days
        ],
        [7, 3, 90].map(Some)
    );

    let bucket = clouds_digitalocean::connect("sfo3", settings(&sandbox))
        .await
        .unwrap()
        .bucket(BUCKET, None)
        .await
        .unwrap();
    assert_eq!(bucket.region(), "nyc3");
    let keys = ["a/b & <ü>+%", "a/c"].map(str::to_owned);
    let content = b"0123456".repeat(1_400_000);
    let mut upload = bucket.upload(&keys[0], None).await.unwrap();
    for part in content.chunks(1 << 20) {
        upload.write(part).await.unwrap();
    }
    upload.complete().await.unwrap();
    bucket.put(&keys[1], b"", None).await.unwrap();
    assert_eq!(
        bucket
            .list("a/")
            .await
            .unwrap()
            .into_iter()
            .map(|object| object.key)
            .collect::<Vec<_>>(),
        keys
    );
    let mut download = bucket.download(&keys[0]).await.unwrap();
    let mut read = Vec::new();
    while let Some(part) = download.next().await.unwrap() {
        read.extend_from_slice(&part);
    }
    assert!(read == content);
    bucket.put(&keys[1], b"old", None).await.unwrap();
    let mut download = bucket.download(&keys[1]).await.unwrap();
    bucket.put(&keys[1], b"new", None).await.unwrap();
    assert!(matches!(download.next().await, Err(Error::Failed { .. })));

    bucket.delete(&keys).await.unwrap();
    assert!(matches!(
        bucket.download(&keys[0]).await,
        Err(Error::NotFound { .. })
    ));
    assert!(matches!(
        run.cloud.delete_backup(BUCKET, &run.owner, false).await,
        Err(Error::NotEmpty { .. })
    ));
    for key in &keys {
        bucket.upload(key, None).await.unwrap();
    }
    destroy(&sandbox).await;
}
