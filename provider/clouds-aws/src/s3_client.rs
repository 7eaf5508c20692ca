//! Clients of S3. Each expects one account to own the buckets.
//!
//! Bucket names are global, and a stranger can take a name that was mistyped or deleted. S3 then
//! refuses requests that name another owner (S3 user guide, "Verifying bucket ownership with bucket
//! owner condition"). There is no other way to get a client, so no call can leave the owner out.

use std::collections::HashMap;

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, Region, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use aws_sdk_s3::{Client, Config};
use aws_smithy_runtime_api::client::orchestrator::Metadata;
use tokio::sync::Mutex;

/// Header with the account that must own the bucket.
pub(crate) const EXPECTED_OWNER: &str = "x-amz-expected-bucket-owner";
/// Operations that concern no existing bucket.
const WITHOUT_OWNER: [&str; 2] = ["CreateBucket", "ListBuckets"];

/// The clients by region and owner.
pub(crate) struct S3Clients {
    config: Config,
    clients: Mutex<HashMap<(String, String), Client>>,
}

impl S3Clients {
    pub(crate) fn new(config: Config) -> Self {
        Self {
            config,
            clients: Mutex::default(),
        }
    }

    /// Returns a client for the buckets that an account has in a region.
    pub(crate) async fn get(&self, region: &str, owner: &str) -> Client {
        let build = || {
            let config = self
                .config
                .to_builder()
                .region(Region::new(region.to_owned()));
            Client::from_conf(config.interceptor(ExpectedOwner(owner.to_owned())).build())
        };
        self.clients
            .lock()
            .await
            .entry((region.to_owned(), owner.to_owned()))
            .or_insert_with(build)
            .clone()
    }
}

#[derive(Debug)]
struct ExpectedOwner(String);

impl Intercept for ExpectedOwner {
    fn name(&self) -> &'static str {
        "ExpectedOwner"
    }

    fn modify_before_retry_loop(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _: &RuntimeComponents,
        config: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        if !config
            .load::<Metadata>()
            .is_some_and(|operation| WITHOUT_OWNER.contains(&operation.name()))
        {
            context
                .request_mut()
                .headers_mut()
                .try_insert(EXPECTED_OWNER, self.0.clone())?;
        }
        Ok(())
    }
}
