//! The secrets of an environment. DigitalOcean has no secret store, so they are encrypted objects
//! in a bucket that no destroy deletes.

use aws_lc_rs::digest::{SHA256, digest};
use clouds::Result;
use clouds::encryption::{EncryptionKey, is_encrypted};
use http::Method;
use zeroize::Zeroizing;

use crate::client::{self, DigitalOcean};

/// See [`clouds::HomeApi::keep_secret`].
pub(crate) async fn keep(
    cloud: &DigitalOcean,
    environment: &str,
    name: &str,
    value: &str,
) -> Result<Option<Zeroizing<String>>> {
    let encrypted = EncryptionKey::required()?.encrypt(value.as_bytes())?;
    // The name has no region, so that a cluster that looks in another region is refused.
    let team = digest(&SHA256, client::team(&cloud.api).await?.as_bytes());
    let team = u64::from_be_bytes(team.as_ref().first_chunk().copied().unwrap_or_default());
    let bucket = format!("inferadb-keys-{environment}-{team:016x}");
    let bucket = cloud.spaces.bucket(&bucket);
    bucket.ensure().await?;
    let request = bucket.object("s3:PutObject", Method::PUT, name);
    let request = request.header("if-none-match", "*").body(&encrypted);
    if let Err(failure) = request.send().await
        && failure.status != Some(412)
    {
        return Err(failure.into());
    }
    // Whoever can plan can write to the bucket, but cannot encrypt.
    let Some(file) = bucket.get(name).await?.filter(|file| is_encrypted(file)) else {
        return Ok(None);
    };
    let content = bucket.decrypt(name, &file)?;
    Ok(str::from_utf8(&content)
        .ok()
        .map(|text| text.to_owned().into()))
}
