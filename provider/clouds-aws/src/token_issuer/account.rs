//! The settings of the account that block public buckets.

use aws_smithy_runtime_api::client::orchestrator::HttpRequest;
use clouds::Result;

use crate::call::Api;
use crate::client::Aws;
use crate::s3_client::EXPECTED_OWNER;
use crate::s3_endpoint::{custom_endpoint, default_host};

/// Path of `GetPublicAccessBlock` of S3 Control.
const PATH: &str = "v20180820/configuration/publicAccessBlock";

/// Returns whether the account allows public bucket policies.
///
/// `GetPublicAccessBlock` of S3 Control has the same signature and the same successful response as
/// that of S3. So this changes the address of a request to S3, which saves the SDK of another
/// service. Only its errors have another form, which `Failure` reads too.
pub(crate) async fn allows_public_buckets(aws: &Aws) -> Result<bool> {
    let account = aws.identity().await?.account.clone();
    let url = match custom_endpoint(aws) {
        Some(endpoint) => format!("{}/{PATH}", endpoint.trim_end_matches('/')),
        None => format!(
            "https://{account}.{}/{PATH}",
            default_host(aws.region()).replacen("s3.", "s3-control.", 1)
        ),
    };
    let client = &crate::bucket::client(aws, aws.region()).await?;
    let response = aws
        .call(
            Api::S3,
            "s3:GetAccountPublicAccessBlock",
            format!("account `{account}`"),
        )
        .send(|| {
            let url = url.clone();
            let account = account.clone();
            let to_account = move |request: &mut HttpRequest| {
                if request.set_uri(url.as_str()).is_ok() {
                    request.headers_mut().remove(EXPECTED_OWNER);
                    request
                        .headers_mut()
                        .insert("x-amz-account-id", account.clone());
                }
            };
            client
                .get_public_access_block()
                .bucket("account")
                .customize()
                .mutate_request(to_account)
                .send()
        })
        .await;
    let block = match response {
        Ok(response) => response.public_access_block_configuration,
        Err(failure) if failure.is(&["NoSuchPublicAccessBlockConfiguration"]) => None,
        Err(failure) => return Err(failure.into()),
    };
    Ok(block.is_none_or(|block| {
        block.block_public_policy() != Some(true) && block.restrict_public_buckets() != Some(true)
    }))
}
