//! Account, partition and owner of the credentials.

use aws_sdk_sts::operation::get_caller_identity::GetCallerIdentityOutput;
use clouds::aws::arn::Arn;
use clouds::{Error, Result};

use super::caches::Identity;
use super::call::Api;
use super::client::Aws;
use super::missing_credentials;

impl Aws {
    /// Returns the owner of the credentials. Asks STS once, unless the credentials name the account
    /// and the settings trust them.
    pub(crate) async fn identity(&self) -> Result<&Identity> {
        self.caches()
            .identity
            .get_or_try_init(|| async {
                if self.settings().skip_credentials_validation
                    && let Some(account) = self.account_of_credentials().await?
                {
                    return Ok(Identity {
                        account,
                        partition: partition(self.region()).to_owned(),
                    });
                }
                let answer = self.get_caller_identity().await?;
                let account = answer.account().unwrap_or_default().to_owned();
                let partition = answer
                    .arn()
                    .and_then(Arn::parse)
                    .map_or("aws", |arn| arn.partition)
                    .to_owned();
                Ok(Identity { account, partition })
            })
            .await
    }

    /// Returns the ARN of the user or of the role's session. With IAM Identity Center, the session
    /// has the person's name.
    pub(crate) async fn caller_arn(&self) -> Result<Option<String>> {
        Ok(self.get_caller_identity().await?.arn)
    }

    async fn get_caller_identity(&self) -> Result<GetCallerIdentityOutput> {
        let client = &self.clients().sts;
        let call = self.call(Api::Sts, "sts:GetCallerIdentity", "the credentials");
        Ok(call.send(|| client.get_caller_identity().send()).await?)
    }

    /// Returns the account that the credentials name. Missing credentials are explained here,
    /// because the SDK reports a profile's error only to the first caller.
    async fn account_of_credentials(&self) -> Result<Option<String>> {
        let account = self.clients().account_of_credentials().await;
        account.map_err(|error| Error::MissingCredentials {
            cloud: "AWS",
            message: missing_credentials::explain(self.settings(), &error),
        })
    }
}

/// Returns the partition of a region. Used if STS was not asked.
fn partition(region: &str) -> &'static str {
    match region.split('-').next() {
        Some("cn") => "aws-cn",
        Some("eusc") => "aws-eusc",
        _ if region.starts_with("us-gov-") => "aws-us-gov",
        _ => "aws",
    }
}
