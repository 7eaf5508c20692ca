//! The access keys that `inferadb_flux` has created for a backup store. They end with the store.

use clouds::{BucketKey, Cloud, Error, HomeApi};

/// Returns the name of all keys that can write to a bucket.
pub(crate) fn name(bucket: &str) -> String {
    format!("terraform-{bucket}")
}

pub(crate) async fn list(api: &dyn HomeApi, bucket: &str) -> clouds::Result<Vec<BucketKey>> {
    let mut keys = api.bucket_keys().await?;
    keys.retain(|key| key.name == name(bucket));
    Ok(keys)
}

pub(super) async fn revoke(cloud: &dyn Cloud, bucket: &str) -> clouds::Result<()> {
    let Some(api) = cloud.home() else {
        return Ok(());
    };
    let keys = match list(api, bucket).await {
        // A user without `bucket_key` needs no right on keys.
        Err(Error::Denied { .. }) => return Ok(()),
        keys => keys?,
    };
    for key in keys {
        api.delete_bucket_key(&key.id).await?;
    }
    Ok(())
}
