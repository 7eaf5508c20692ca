//! The objects in the bucket of an issuer: its two documents, and nothing else.

use std::collections::BTreeMap;

use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::ServerSideEncryption;
use clouds::{DISCOVERY, Error, KEYS, Result};
use futures_util::future::try_join_all;
use md5::{Digest, Md5};

use super::public_bucket::{Writes, set_policy};
use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;
use crate::{bucket, bucket_content};

/// Contents by path.
type Documents = BTreeMap<String, String>;

/// Returns the ETags of all objects by path.
async fn list(aws: &Aws, bucket: &str) -> Result<BTreeMap<String, String>> {
    let client = &bucket::client(aws, aws.region()).await?;
    let object = format!("bucket `{bucket}`");
    let objects = pages(
        aws,
        Api::S3,
        "s3:ListBucket",
        &object,
        |token| {
            client
                .list_objects_v2()
                .bucket(bucket)
                .set_continuation_token(token)
                .send()
        },
        |page| {
            (
                page.contents.unwrap_or_default(),
                page.next_continuation_token,
            )
        },
    );
    Ok(objects
        .await?
        .into_iter()
        .filter_map(|object| Some((object.key?, object.e_tag.unwrap_or_default())))
        .collect())
}

/// With S3 managed keys, the ETag of an object from `PutObject` is its MD5 digest (S3 API
/// reference, `Object`). MD5 has collisions, but nobody can find another content for a given
/// digest.
fn has_content(e_tag: &str, content: &str) -> bool {
    u128::from_str_radix(e_tag.trim_matches('"'), 16)
        == Ok(u128::from_be_bytes(Md5::digest(content).into()))
}

fn foreign(existing: &BTreeMap<String, String>) -> Vec<String> {
    existing
        .keys()
        .filter(|path| ![DISCOVERY, KEYS].contains(&path.as_str()))
        .cloned()
        .collect()
}

/// Returns how the objects differ from the documents. Without `expected`, it only compares their
/// paths.
pub(super) async fn drift(
    aws: &Aws,
    bucket: &str,
    expected: Option<&Documents>,
) -> Result<Vec<String>> {
    let existing = list(aws, bucket).await?;
    let mut drift = Vec::new();
    for path in [DISCOVERY, KEYS] {
        match (
            existing.get(path),
            expected.and_then(|documents| documents.get(path)),
        ) {
            (None, _) => drift.push(format!(
                "`{path}` is missing in the bucket of the OIDC issuer"
            )),
            (Some(e_tag), Some(content)) if !has_content(e_tag, content) => drift.push(format!(
                "`{path}` in the bucket of the OIDC issuer was changed, so others may be able to \
                 assume the roles of pods"
            )),
            _ => {}
        }
    }
    if let Some(path) = foreign(&existing).first() {
        drift.push(format!(
            "the bucket of the OIDC issuer has objects that the provider did not write, such as \
             {path:?}"
        ));
    }
    Ok(drift)
}

/// Writes the documents that differ, denies further writes, and deletes all other objects.
pub(super) async fn publish(
    aws: &Aws,
    bucket: &str,
    documents: &Documents,
    has_policy: bool,
) -> Result<()> {
    let client = &bucket::client(aws, aws.region()).await?;
    let existing = list(aws, bucket).await?;
    let outdated = documents.iter().filter(|(path, content)| {
        !existing
            .get(*path)
            .is_some_and(|e_tag| has_content(e_tag, content))
    });
    let writes: Vec<_> = outdated.collect();
    let needs_policy = !has_policy || !writes.is_empty();
    if !writes.is_empty() {
        set_policy(aws, bucket, Writes::Possible).await?;
    }
    let written = try_join_all(writes.into_iter().map(|(path, content)| async move {
        aws.call(
            Api::S3,
            "s3:PutObject",
            format!("`{path}` in bucket `{bucket}`"),
        )
        .retry_not_found()
        // The previous policy applies for a while.
        .retry_message("explicit deny in a resource-based policy")
        .send(|| {
            let request = client
                .put_object()
                .bucket(bucket)
                .key(path)
                .content_type("application/json");
            // Whatever the default of the bucket is: AWS cannot read the documents if they have a
            // KMS key.
            let request = request.server_side_encryption(ServerSideEncryption::Aes256);
            request
                .body(ByteStream::from(content.clone().into_bytes()))
                .send()
        })
        .await?;
        Ok::<_, Error>(())
    }))
    .await;
    if needs_policy {
        set_policy(aws, bucket, Writes::Denied).await?;
    }
    written?;
    bucket_content::delete(aws, client, bucket, &foreign(&existing)).await
}
