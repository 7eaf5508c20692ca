//! Object-safe versions of [`Resource`](crate::Resource), [`DataSource`](crate::DataSource) and
//! [`EphemeralResource`](crate::EphemeralResource). `service` calls them with `Cty` values. The
//! adapters in the submodules decode the values and call the provider's implementations.

pub(crate) mod data_source;
pub(crate) mod ephemeral_resource;
pub(crate) mod function;
pub(crate) mod list_resource;
pub(crate) mod resource;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::future::BoxFuture;
use serde_json::{Map as JsonMap, Value as Json};
use tokio_util::sync::CancellationToken;

use crate::context::{ReadContext, Warnings};
use crate::cty::Cty;
use crate::diagnostics::Diagnostics;
use crate::path::Path;
use crate::runner::Runner;
use crate::schema::Block;

/// Advice in the error message of a read-only operation.
pub(crate) const NOTHING_CHANGED: &str = "Nothing was changed. Try again.";

/// What every operation needs.
pub struct RequestContext<P> {
    pub(crate) provider_data: Arc<P>,
    /// Cancelled when the user interrupts Terraform.
    pub(crate) stop: CancellationToken,
    /// The type with the provider's prefix, for messages.
    pub(crate) type_name: String,
    /// [`Provider::DESTROYS_DESPITE_ERRORS`](crate::Provider::DESTROYS_DESPITE_ERRORS).
    pub(crate) destroys_despite_errors: bool,
}

impl<P> RequestContext<P> {
    /// Runs an operation that changes nothing, and whose timeout the user cannot set.
    pub(crate) async fn run_read_only<T, F: Future<Output = Result<T, Diagnostics>>>(
        self,
        description: &str,
        timeout: Duration,
        operation: impl FnOnce(Arc<ReadContext<P>>) -> F,
    ) -> OperationResult<T> {
        let runner = Runner {
            description,
            advice: NOTHING_CHANGED,
            timeout_advice: None,
            timeout,
            stop: &self.stop,
        };
        let cx = Arc::new(ReadContext {
            provider_data: self.provider_data,
            stop: self.stop.clone(),
            deadline: runner.deadline(),
            warnings: Warnings::default(),
        });
        let result = runner.run(operation(Arc::clone(&cx))).await;
        let mut diagnostics = cx.warnings.take();
        match result {
            Ok(value) => Ok((value, diagnostics)),
            Err(errors) => {
                diagnostics.extend(errors);
                Err(diagnostics)
            }
        }
    }
}

/// A request to plan a change. `config` is null to plan a destroy.
pub struct PlanRequest {
    pub(crate) prior: Cty,
    pub(crate) config: Cty,
    pub(crate) private: Vec<u8>,
}

/// A planned change.
#[derive(Default)]
pub struct PlanResponse {
    pub(crate) planned: Cty,
    pub(crate) private: Vec<u8>,
    pub(crate) requires_replace: Vec<Path>,
    pub(crate) diagnostics: Diagnostics,
}

/// A request to apply a planned change.
pub struct ApplyRequest {
    pub(crate) prior: Cty,
    pub(crate) planned: Cty,
    /// The source of the write-only values.
    pub(crate) config: Cty,
    pub(crate) private: Vec<u8>,
}

/// The new state after an apply, read or import.
#[derive(Default)]
pub struct StateResponse {
    pub(crate) state: Cty,
    pub(crate) private: Vec<u8>,
    pub(crate) diagnostics: Diagnostics,
}

/// An object-safe [`Resource`](crate::Resource). Create it with [`resource()`](crate::resource()).
pub trait ErasedResource<P>: Send + Sync {
    /// Returns [`Resource::NAME`](crate::Resource::NAME).
    fn name(&self) -> &'static str;
    /// Returns [`Resource::SCHEMA_VERSION`](crate::Resource::SCHEMA_VERSION).
    fn schema_version(&self) -> i64;
    /// Returns the schema.
    fn block(&self) -> &Block;
    /// Validates a configuration.
    fn validate(&self, config: Cty) -> Diagnostics;
    /// Upgrades the state from an older schema version.
    fn upgrade(
        &self,
        version: i64,
        state: JsonMap<String, Json>,
    ) -> Result<Option<JsonMap<String, Json>>, Diagnostics>;
    /// Plans a create, update or destroy.
    fn plan(&self, cx: RequestContext<P>, request: PlanRequest) -> BoxFuture<'_, PlanResponse>;
    /// Applies a planned change.
    fn apply(&self, cx: RequestContext<P>, request: ApplyRequest) -> BoxFuture<'_, StateResponse>;
    /// Reads the current state.
    fn read(
        &self,
        cx: RequestContext<P>,
        state: Cty,
        private: Vec<u8>,
    ) -> BoxFuture<'_, StateResponse>;
    /// Returns the ID with which the resource with this identity can be imported.
    fn import_id(&self, identity: Cty) -> Result<String, Diagnostics>;
    /// Imports an existing resource.
    fn import(&self, cx: RequestContext<P>, id: String) -> BoxFuture<'_, StateResponse>;
}

/// An object-safe [`DataSource`](crate::DataSource). Create it with
/// [`data_source()`](crate::data_source()).
pub trait ErasedDataSource<P>: Send + Sync {
    /// Returns [`DataSource::NAME`](crate::DataSource::NAME).
    fn name(&self) -> &'static str;
    /// Returns the schema.
    fn block(&self) -> &Block;
    /// Validates a configuration.
    fn validate(&self, config: Cty) -> Diagnostics;
    /// Reads the data source.
    fn read(&self, cx: RequestContext<P>, config: Cty) -> BoxFuture<'_, OperationResult<Cty>>;
}

/// An object-safe [`ListResource`](crate::ListResource). Create it with
/// [`list_resource()`](crate::list_resource()).
pub trait ErasedListResource<P>: Send + Sync {
    /// Returns [`ListResource::NAME`](crate::ListResource::NAME).
    fn name(&self) -> &'static str;
    /// Returns the schema.
    fn block(&self) -> &Block;
    /// Validates a configuration.
    fn validate(&self, config: Cty) -> Diagnostics;
    /// Returns the IDs of the resources.
    fn list(
        &self,
        cx: RequestContext<P>,
        config: Cty,
    ) -> BoxFuture<'_, OperationResult<Vec<String>>>;
}

/// The [`Lease`](crate::Lease) of an open ephemeral resource.
#[derive(Default)]
pub struct EncodedLease {
    pub(crate) renew_at: Option<SystemTime>,
    pub(crate) private: Vec<u8>,
}

/// The result of an operation. The diagnostics of a successful one are warnings.
pub(crate) type OperationResult<T> = Result<(T, Diagnostics), Diagnostics>;

/// An object-safe [`EphemeralResource`](crate::EphemeralResource). Create it with
/// [`ephemeral_resource()`](crate::ephemeral_resource()).
pub trait ErasedEphemeralResource<P>: Send + Sync {
    /// Returns [`EphemeralResource::NAME`](crate::EphemeralResource::NAME).
    fn name(&self) -> &'static str;
    /// Returns the schema.
    fn block(&self) -> &Block;
    /// Validates a configuration.
    fn validate(&self, config: Cty) -> Diagnostics;
    /// Opens the resource.
    fn open(
        &self,
        cx: RequestContext<P>,
        config: Cty,
    ) -> BoxFuture<'_, OperationResult<(Cty, EncodedLease)>>;
    /// Renews the resource.
    fn renew(
        &self,
        cx: RequestContext<P>,
        private: Vec<u8>,
    ) -> BoxFuture<'_, OperationResult<EncodedLease>>;
    /// Closes the resource.
    fn close(&self, cx: RequestContext<P>, private: Vec<u8>) -> BoxFuture<'_, OperationResult<()>>;
}
