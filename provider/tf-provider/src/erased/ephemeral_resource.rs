//! Decodes requests for an [`EphemeralResource`], runs it with its timeout, and encodes the result.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio_util::sync::CancellationToken;

use super::{
    EncodedLease, ErasedEphemeralResource, NOTHING_CHANGED, OperationResult, RequestContext,
};
use crate::context::{ReadContext, Warnings};
use crate::cty::Cty;
use crate::definition::{OF_DATA_SOURCES, forbid_meta_arguments};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::ephemeral_resource::{EphemeralResource, Lease};
use crate::model::{BlockValue, Model, decode};
use crate::runner::Runner;
use crate::schema::Block;
use crate::timeouts::deadline_after;
use crate::transform::keep_spelling;
use crate::validation::validate_config;
use crate::{consistency, plan, terraform_command};

/// Timeout of a close. OpenTofu does not wait longer.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Wraps an ephemeral resource for
/// [`Provider::ephemeral_resources`](crate::Provider::ephemeral_resources).
pub fn ephemeral_resource<R: EphemeralResource>(
    resource: R,
) -> Box<dyn ErasedEphemeralResource<R::ProviderData>> {
    const { forbid_meta_arguments(R::Model::FIELDS, OF_DATA_SOURCES) };
    Box::new(EphemeralResourceAdapter {
        block: R::Model::schema(),
        resource,
    })
}

struct EphemeralResourceAdapter<R> {
    block: Block,
    resource: R,
}

impl<R: EphemeralResource> EphemeralResourceAdapter<R> {
    /// Opens the resource. Closes it again if the result is invalid, because Terraform does not
    /// close what failed to open.
    async fn open_and_check(
        &self,
        request_cx: &RequestContext<R::ProviderData>,
        config: &Cty,
    ) -> OperationResult<(Cty, EncodedLease)> {
        let call = Call::new(request_cx, "Opening", R::TIMEOUT, NOTHING_CHANGED);
        let open = async {
            let config = plan::with_defaults(&self.block, config);
            let (model, lease) = self
                .resource
                .open(&call.cx, decode(config.clone())?)
                .await?;
            Ok((keep_spelling(&self.block, &config, &model.to_cty()), lease))
        };
        let ((result, lease), mut diagnostics) = call.run(open).await?;
        let errors = match consistency::check_ephemeral(&self.block, config, &result)
            .and_then(|()| encode_lease(&lease))
        {
            Ok(encoded) => return Ok(((result, encoded), diagnostics)),
            Err(errors) => errors,
        };
        let close = Call::close(request_cx);
        let (Ok(((), closed)) | Err(closed)) = close
            .run(self.resource.close(&close.cx, lease.private))
            .await;
        diagnostics.extend(errors.into_iter().chain(closed));
        Err(diagnostics)
    }
}

impl<R: EphemeralResource> ErasedEphemeralResource<R::ProviderData>
    for EphemeralResourceAdapter<R>
{
    fn name(&self) -> &'static str {
        R::NAME
    }

    fn block(&self) -> &Block {
        &self.block
    }

    fn validate(&self, config: Cty) -> Diagnostics {
        validate_config::<R::Model>(&self.block, config, |model, diagnostics| {
            self.resource.validate(model, diagnostics);
        })
    }

    fn open(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        config: Cty,
    ) -> BoxFuture<'_, OperationResult<(Cty, EncodedLease)>> {
        Box::pin(async move {
            match self.open_and_check(&request_cx, &config).await {
                // An error would prevent the destroy, which may not need the data. Warn, and return
                // null for the computed attributes.
                Err(errors)
                    if request_cx.destroys_despite_errors
                        && terraform_command::is_destroy()
                        && !request_cx.stop.is_cancelled() =>
                {
                    let without_data = plan::with_defaults(&self.block, &config);
                    Ok((
                        (without_data, EncodedLease::default()),
                        errors.into_warnings(),
                    ))
                }
                result => result,
            }
        })
    }

    fn renew(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        private: Vec<u8>,
    ) -> BoxFuture<'_, OperationResult<EncodedLease>> {
        Box::pin(async move {
            let call = Call::new(&request_cx, "Renewing", R::TIMEOUT, NOTHING_CHANGED);
            let renew = async {
                encode_lease(
                    &self
                        .resource
                        .renew(&call.cx, decode_private(&private)?)
                        .await?,
                )
            };
            call.run(renew).await
        })
    }

    fn close(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        private: Vec<u8>,
    ) -> BoxFuture<'_, OperationResult<()>> {
        Box::pin(async move {
            let call = Call::close(&request_cx);
            let close = async {
                // Nothing is open: `open` has turned an error into a warning.
                if private.is_empty() {
                    return Ok(());
                }
                self.resource
                    .close(&call.cx, decode_private(&private)?)
                    .await
            };
            call.run(close).await
        })
    }
}

/// One call of `open`, `renew` or `close`.
struct Call<P> {
    description: String,
    timeout: Duration,
    /// See [`Runner::advice`].
    advice: &'static str,
    cx: ReadContext<P>,
}

impl<P> Call<P> {
    fn new(
        request_cx: &RequestContext<P>,
        verb: &str,
        timeout: Duration,
        advice: &'static str,
    ) -> Self {
        let RequestContext {
            provider_data,
            stop,
            type_name,
            ..
        } = request_cx;
        let cx = ReadContext {
            provider_data: Arc::clone(provider_data),
            stop: stop.clone(),
            deadline: deadline_after(timeout),
            warnings: Warnings::default(),
        };
        Self {
            description: format!("{verb} the ephemeral resource `{type_name}`"),
            timeout,
            advice,
            cx,
        }
    }

    /// Returns a call that ignores interrupts, because Terraform still closes what is open after
    /// one.
    fn close(request_cx: &RequestContext<P>) -> Self {
        let mut call = Self::new(
            request_cx,
            "Closing",
            CLOSE_TIMEOUT,
            "It may still be open.",
        );
        call.cx.stop = CancellationToken::new();
        call
    }

    /// Runs `future` with the timeout, and adds the warnings to its result.
    async fn run<T>(
        &self,
        future: impl Future<Output = Result<T, Diagnostics>>,
    ) -> OperationResult<T> {
        let runner = Runner {
            description: &self.description,
            advice: self.advice,
            timeout_advice: None,
            timeout: self.timeout,
            stop: &self.cx.stop,
        };
        let result = runner.run(future).await;
        let mut diagnostics = self.cx.warnings.take();
        match result {
            Ok(value) => Ok((value, diagnostics)),
            Err(errors) => {
                diagnostics.extend(errors);
                Err(diagnostics)
            }
        }
    }
}

fn encode_lease<T: serde::Serialize>(lease: &Lease<T>) -> Result<EncodedLease, Diagnostics> {
    let private = serde_json::to_vec(&lease.private)
        .map_err(|error| invalid_private(format!("It cannot be encoded as JSON: {error}.")))?;
    Ok(EncodedLease {
        renew_at: lease.renew_at,
        private,
    })
}

fn decode_private<T: serde::de::DeserializeOwned>(private: &[u8]) -> Result<T, Diagnostics> {
    serde_json::from_slice(private)
        .map_err(|error| invalid_private(format!("It cannot be read from JSON: {error}.")))
}

fn invalid_private(detail: String) -> Diagnostics {
    Diagnostic::error("Invalid private data")
        .detail(detail)
        .bug()
        .into()
}
