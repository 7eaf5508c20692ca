//! A single AWS API call: limits concurrency, retries with jittered backoff, and invalidates cached
//! lists after writes.

use std::future::Future;
use std::time::Duration;

use aws_smithy_runtime_api::client::orchestrator::HttpResponse;
use aws_smithy_runtime_api::client::result::SdkError;
use aws_smithy_types::error::metadata::ProvideErrorMetadata;
use backon::BackoffBuilder as _;
use clouds::backoff::backoff;
pub(crate) use clouds::poll::Poll;
use tokio::time::{Instant, sleep};

use super::client::Aws;
pub(crate) use super::concurrency::Api;
use super::failure::{Class, Failure};
use super::missing_credentials;

/// Default number of retries, as in Terraform's AWS provider.
const RETRIES: u32 = 25;
/// Maximum number of retries if no connection can be made.
const UNREACHABLE_RETRIES: u32 = 6;
/// How long a change may take to be visible to other calls.
pub(crate) const CONSISTENCY_TIMEOUT: Duration = Duration::from_mins(2);
/// Timeout for deleting a region or a cluster. Network interfaces of load balancers remain for
/// minutes after them.
pub(crate) const DELETE_TIMEOUT: Duration = Duration::from_mins(20);
/// Pause before the first retry.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
/// Pause before the first retry after throttling.
const FIRST_THROTTLED_PAUSE: Duration = Duration::from_millis(500);

/// A call that has not been sent yet.
pub(crate) struct Call<'a> {
    aws: &'a Aws,
    api: Api,
    operation: &'static str,
    object: String,
    idempotent: bool,
    retry_not_found: bool,
    retry_codes: &'a [&'a str],
    retry_message: Option<&'a str>,
}

impl Aws {
    /// Prepares a call. `operation` is the IAM action (`ec2:RunInstances`), `object` says in
    /// messages what the call is for.
    pub(crate) fn call(
        &self,
        api: Api,
        operation: &'static str,
        object: impl Into<String>,
    ) -> Call<'_> {
        Call {
            aws: self,
            api,
            operation,
            object: object.into(),
            idempotent: true,
            retry_not_found: false,
            retry_codes: &[],
            retry_message: None,
        }
    }
}

impl<'a> Call<'a> {
    /// Prevents retries if the response was lost. Throttled calls are still retried.
    pub(crate) fn not_idempotent(mut self) -> Self {
        self.idempotent = false;
        self
    }

    /// Retries "not found" for [`CONSISTENCY_TIMEOUT`], because the call refers to an object that
    /// may be new.
    pub(crate) fn retry_not_found(mut self) -> Self {
        self.retry_not_found = true;
        self
    }

    /// Retries these error codes for [`CONSISTENCY_TIMEOUT`], because an earlier change may not be
    /// visible yet.
    pub(crate) fn retry_codes(mut self, codes: &'a [&'a str]) -> Self {
        self.retry_codes = codes;
        self
    }

    /// Retries errors with this text for [`CONSISTENCY_TIMEOUT`]. For causes whose error code also
    /// has other meanings.
    pub(crate) fn retry_message(mut self, text: &'a str) -> Self {
        self.retry_message = Some(text);
        self
    }

    /// Sends the call and retries it as its failures allow. Each of over 200 callers compiles this
    /// function again, so keep it short.
    pub(crate) async fn send<T, E, F, Fut>(self, send: F) -> Result<T, Failure>
    where
        F: Fn() -> Fut + Send,
        Fut: Future<Output = Result<T, SdkError<E, HttpResponse>>> + Send,
        E: std::error::Error + ProvideErrorMetadata + Send + Sync + 'static,
    {
        // Boxed, because the SDK's futures and the retries would add up in the futures of callers.
        let mut pause_after = Box::new(self.pauses());
        loop {
            let permit = self.aws.concurrency_limits().of(self.api).acquire().await;
            tracing::debug!(operation = self.operation, object = %self.object, "calling AWS");
            let failure = {
                let answer = Box::pin(send()).await;
                drop(permit);
                // Also after a failure, because the write may have succeeded.
                if is_write(self.operation) {
                    self.aws.caches().invalidate(self.api);
                }
                match answer {
                    Ok(output) => return Ok(output),
                    Err(error) => self.failure(&error),
                }
            };
            let pause = pause_after(&failure);
            tracing::debug!(operation = self.operation, code = %failure.code, reason = %failure.message,
                retry_after = ?pause, "a call has failed");
            sleep(pause.ok_or(failure)?).await;
        }
    }

    fn failure<E>(&self, error: &SdkError<E, HttpResponse>) -> Failure
    where
        E: std::error::Error + ProvideErrorMetadata + Send + Sync + 'static,
    {
        let mut failure = Failure::new(self.operation, &self.object, error);
        if failure.class == Class::MissingCredentials {
            failure.message = missing_credentials::explain(self.aws.settings(), error);
        }
        failure
    }

    /// Returns a function that gives the pause after a failure, or `None` to give up.
    fn pauses(&self) -> impl FnMut(&Failure) -> Option<Duration> + Send {
        let started = Instant::now();
        let mut attempts = 0;
        let mut usual_pauses = backoff(FIRST_PAUSE).build();
        let mut throttled_pauses = backoff(FIRST_THROTTLED_PAUSE).build();
        move |failure| {
            attempts += 1;
            if !self.retries(failure, attempts, started.elapsed()) {
                return None;
            }
            let usual = usual_pauses.next();
            let throttled = throttled_pauses.next();
            let pause = match failure.class {
                Class::Throttled => throttled,
                _ => usual,
            }?;
            Some(pause.max(failure.headers.retry_after.unwrap_or_default()))
        }
    }

    fn retries(&self, failure: &Failure, attempts: u32, elapsed: Duration) -> bool {
        let retries = self.aws.settings().max_retries.unwrap_or(RETRIES);
        match failure.class {
            Class::Throttled => attempts <= retries,
            Class::Unreachable => attempts <= retries.min(UNREACHABLE_RETRIES),
            Class::Ambiguous => self.idempotent && attempts <= retries,
            Class::MissingCredentials => false,
            Class::Rejected => {
                let is_temporary = (self.retry_not_found && failure.is_not_found())
                    || failure.is(self.retry_codes)
                    || self
                        .retry_message
                        .is_some_and(|text| failure.message.contains(text));
                is_temporary && elapsed < CONSISTENCY_TIMEOUT
            }
        }
    }
}

fn is_write(operation: &str) -> bool {
    let action = operation
        .split_once(':')
        .map_or(operation, |(_, action)| action);
    !["Describe", "Get", "List", "Head"]
        .iter()
        .any(|prefix| action.starts_with(prefix))
}

/// Returns an idempotency token for the retries of a single call. It is random, because EC2 answers
/// a known token with the first response, even if that object was deleted (EC2 developer guide,
/// "Ensuring idempotency").
pub(crate) fn random_token() -> String {
    format!("{:032x}", rand::random::<u128>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_writes_invalidate_caches() {
        assert!(!is_write("ec2:DescribeVpcs"));
        assert!(!is_write("s3:ListBucketVersions"));
        assert!(is_write("ec2:CreateTags"));
        assert!(is_write("elbv2:RegisterTargets"));
    }
}
