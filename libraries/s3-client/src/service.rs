//! Opens an existing bucket of any service with the API of S3.

use std::sync::Arc;

use clouds::{Bucket, Error, Result};
use http::Method;
use s3_signature::AccessKey;
use zeroize::Zeroizing;

use crate::limits::Limits;
use crate::request::S3Client;
use crate::sender::Sender;

/// A service with the API of S3. Has no `Debug`, because the key is secret.
pub struct S3Service {
    /// Its URL.
    pub endpoint: String,
    /// The region in signatures.
    pub region: String,
    /// The ID of the access key.
    pub key_id: String,
    /// The secret of the access key.
    pub secret_key: Zeroizing<String>,
}

/// Returns an existing bucket.
///
/// # Errors
///
/// [`Error::NotFound`] if it does not exist.
pub async fn s3_bucket(service: S3Service, name: &str) -> Result<Box<dyn Bucket>> {
    let S3Service {
        endpoint,
        region,
        key_id,
        secret_key,
    } = service;
    let sender = Sender::new(Limits::default());
    let key = AccessKey {
        id: key_id,
        secret: secret_key,
        token: None,
        region: region.clone(),
    };
    let bucket = S3Client::new(
        Arc::new(sender),
        ("s3_endpoint", &endpoint),
        &region,
        Arc::new(key),
    )?
    .bucket(name);
    let object = format!("bucket `{name}` at `{endpoint}`");
    let head = bucket.request("s3:HeadBucket", Method::HEAD).send().await;
    match head {
        Ok(_) => Ok(Box::new(bucket)),
        Err(failure) if failure.status == Some(404) => Err(Error::NotFound {
            object,
            message: "create this bucket".to_owned(),
        }),
        // The response to `HEAD` has no body that would say which of them is wrong.
        Err(failure) if matches!(failure.status, Some(301 | 400 | 403)) => {
            Err(Error::Credentials {
                operation: "s3:HeadBucket",
                object,
                message: failure.message,
                remedy: "Check the access key, its permissions, and `s3_region`.",
            })
        }
        Err(failure) => Err(failure.into()),
    }
}
