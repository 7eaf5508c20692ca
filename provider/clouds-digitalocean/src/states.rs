//! Terraform's states in Spaces. Spaces runs on Ceph, which ignores `If-None-Match` in a bucket
//! with versioning (ceph/ceph#63348). So a state has copies instead of versions
//! (docs/architecture-decisions/environments.md).

use aws_lc_rs::digest::{SHA256, digest};
use clouds::{Bucket as _, Result};
use http::Method;
use s3_client::S3Bucket;
use serde::Deserialize;

/// Returns what goes wrong in the life of a lock, if anything.
pub(crate) async fn lock_problem(bucket: &S3Bucket) -> Result<Option<String>> {
    let key = format!("lock-probe/{:016x}", rand::random::<u64>());
    let release = async || {
        let request = bucket.object("s3:DeleteObject", Method::DELETE, &key);
        request.send().await.map(drop)
    };
    let is_free = take_lock(bucket, &key, b"first").await?;
    let is_shared = take_lock(bucket, &key, b"second").await?;
    release().await?;
    let is_free_again = take_lock(bucket, &key, b"third").await?;
    release().await?;
    let problem = match (is_free, is_shared, is_free_again) {
        (true, false, true) => return Ok(None),
        (_, true, _) => "Spaces ignores `If-None-Match`, so two runs can hold the lock",
        (false, ..) => "Spaces refuses a lock that nobody holds",
        (true, false, false) => "Spaces refuses a lock that was released",
    };
    Ok(Some(problem.to_owned()))
}

/// Returns whether `holder` has the lock afterwards.
async fn take_lock(bucket: &S3Bucket, key: &str, holder: &[u8]) -> Result<bool> {
    let request = bucket.object("s3:PutObject", Method::PUT, key);
    let request = request.header("if-none-match", "*").body(holder);
    match request.send().await {
        Ok(_) => Ok(true),
        // A write is also refused if its first response is lost, and it is retried.
        Err(failure) if failure.status == Some(412) => {
            Ok(bucket.get(key).await?.is_some_and(|it| it == holder))
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Copies a state to `history/KEY.SERIAL-HASH`. The hash keeps a damaged or restored state from
/// overwriting an earlier copy with its serial.
pub(crate) async fn copy(bucket: &S3Bucket, key: &str) -> Result<()> {
    #[derive(Deserialize)]
    struct State {
        serial: u64,
    }

    let Some(state) = bucket.get(key).await? else {
        return Ok(());
    };
    let serial = serde_json::from_slice::<State>(&state).map_or(0, |it| it.serial);
    let hash = digest(&SHA256, &state);
    let start = hash.as_ref().first_chunk().copied().unwrap_or_default();
    let name = format!(
        "history/{key}.{serial:06}-{:08x}",
        u32::from_be_bytes(start)
    );
    bucket.put(&name, &state, None).await
}
