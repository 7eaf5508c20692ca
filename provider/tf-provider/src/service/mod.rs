//! The provider service of protocol 5. `rpc` has its methods; the other modules dispatch them to
//! the provider's types, which are in `registry`. `convert` translates messages.

pub(crate) mod convert;
mod ephemeral;
mod functions;
mod identity;
mod list;
mod registry;
mod rpc;

use std::cmp::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tf_provider_protocol::tfplugin5::{self, get_provider_schema};
use tokio_util::sync::CancellationToken;

use crate::context::{ConfigureContext, Warnings, lock};
use crate::cty::Cty;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::erased::{
    ApplyRequest, ErasedDataSource, ErasedResource, NOTHING_CHANGED, PlanRequest, PlanResponse,
    RequestContext, StateResponse,
};
use crate::lifetime::Lifetime;
use crate::model::decode;
use crate::plan;
use crate::provider::Provider;
use crate::runner::Runner;
use crate::transform::without_write_only;
use registry::Registry;

/// Timeout of [`Provider::configure`].
const CONFIGURE_TIMEOUT: Duration = Duration::from_mins(2);

/// Serves one provider.
pub(crate) struct Service<P: Provider> {
    provider: P,
    types: Registry<P::ProviderData>,
    /// The answer to the first request for the schemas. The service is created while the client
    /// connects, so the client does not wait for this work.
    prepared_schemas: Mutex<Option<get_provider_schema::Response>>,
    /// The result of [`Provider::configure`].
    provider_data: Mutex<Option<Arc<P::ProviderData>>>,
    lifetime: Lifetime,
    /// Cancelled when the process shuts down.
    shutdown: CancellationToken,
    /// Interrupts the operations of the current Terraform command. Cancelled by a Stop request, and
    /// by `shutdown`.
    stop: Mutex<CancellationToken>,
}

impl<P: Provider> Service<P> {
    pub(crate) fn new(provider: P, lifetime: Lifetime, shutdown: CancellationToken) -> Self {
        let types = Registry::of::<P>();
        Self {
            provider,
            prepared_schemas: Mutex::new(Some(Self::checked_schemas(&types))),
            types,
            provider_data: Mutex::default(),
            lifetime,
            stop: Mutex::new(shutdown.child_token()),
            shutdown,
        }
    }

    fn checked_schemas(types: &Registry<P::ProviderData>) -> get_provider_schema::Response {
        get_provider_schema::Response {
            diagnostics: convert::encode_diagnostics::<P>(types.check()),
            ..types.schemas()
        }
    }

    fn schemas(&self) -> get_provider_schema::Response {
        let prepared = lock(&self.prepared_schemas).take();
        prepared.unwrap_or_else(|| Self::checked_schemas(&self.types))
    }

    fn resource(
        &self,
        type_name: &str,
    ) -> Result<&Arc<dyn ErasedResource<P::ProviderData>>, Diagnostics> {
        self.types
            .resources
            .get(type_name)
            .ok_or_else(|| unknown_type("resource", type_name))
    }

    fn data_source(
        &self,
        type_name: &str,
    ) -> Result<&dyn ErasedDataSource<P::ProviderData>, Diagnostics> {
        self.types
            .data_sources
            .get(type_name)
            .map(AsRef::as_ref)
            .ok_or_else(|| unknown_type("data source", type_name))
    }

    fn request_context(
        &self,
        type_name: &str,
    ) -> Result<RequestContext<P::ProviderData>, Diagnostics> {
        let provider_data = lock(&self.provider_data).clone().ok_or_else(|| {
            Diagnostic::error("The provider is not configured").detail(format!(
                "Terraform requested `{type_name}` before it configured the provider."
            ))
        })?;
        Ok(RequestContext {
            provider_data,
            stop: lock(&self.stop).clone(),
            type_name: type_name.to_owned(),
            destroys_despite_errors: P::DESTROYS_DESPITE_ERRORS,
        })
    }

    /// In debug mode, replaces a cancelled `stop`, so that a Terraform command does not inherit the
    /// interrupt of the previous one.
    fn reset_stop(&self) {
        let mut stop = lock(&self.stop);
        if self.lifetime == Lifetime::ManyCommands && stop.is_cancelled() {
            *stop = self.shutdown.child_token();
        }
    }

    async fn configure_provider(&self, request: tfplugin5::configure::Request) -> Diagnostics {
        // Each Terraform command configures the provider before it runs operations.
        self.reset_stop();
        let cx = ConfigureContext {
            terraform_version: request.terraform_version,
            stop: lock(&self.stop).clone(),
            warnings: Warnings::default(),
        };
        let runner = Runner {
            description: "Configuring the provider",
            advice: NOTHING_CHANGED,
            timeout_advice: None,
            timeout: CONFIGURE_TIMEOUT,
            stop: &cx.stop,
        };
        let configure = async {
            let config = convert::decode_value(request.config, &self.types.block)?;
            self.provider
                .configure(
                    &cx,
                    decode(plan::with_defaults(&self.types.block, &config))?,
                )
                .await
        };
        let result = runner.run(configure).await;
        let mut diagnostics = cx.warnings.take();
        match result {
            Ok(provider_data) => *lock(&self.provider_data) = Some(provider_data),
            Err(errors) => diagnostics.extend(errors),
        }
        diagnostics
    }

    async fn plan(
        &self,
        request: tfplugin5::plan_resource_change::Request,
    ) -> Result<PlanResponse, Diagnostics> {
        let resource = self.resource(&request.type_name)?;
        let block = resource.block();
        // A null proposal means a destroy. `request.config` is not always null then.
        let is_destroy = convert::decode_value(request.proposed_new_state, block)?.is_null();
        let config = if is_destroy {
            Cty::Null
        } else {
            convert::decode_value(request.config, block)?
        };
        let prior = convert::decode_value(request.prior_state, block)?;
        let cx = self.request_context(&request.type_name)?;
        Ok(resource
            .plan(
                cx,
                PlanRequest {
                    prior,
                    config,
                    private: request.prior_private,
                },
            )
            .await)
    }

    async fn apply(
        &self,
        request: tfplugin5::apply_resource_change::Request,
    ) -> Result<StateResponse, Diagnostics> {
        let resource = self.resource(&request.type_name)?;
        let block = resource.block();
        let apply_request = ApplyRequest {
            prior: convert::decode_value(request.prior_state, block)?,
            planned: convert::decode_value(request.planned_state, block)?,
            config: convert::decode_value(request.config, block)?,
            private: request.planned_private,
        };
        Ok(resource
            .apply(self.request_context(&request.type_name)?, apply_request)
            .await)
    }

    async fn read(
        &self,
        request: tfplugin5::read_resource::Request,
    ) -> Result<StateResponse, Diagnostics> {
        let resource = self.resource(&request.type_name)?;
        let state = convert::decode_value(request.current_state, resource.block())?;
        Ok(resource
            .read(
                self.request_context(&request.type_name)?,
                state,
                request.private,
            )
            .await)
    }

    async fn import(
        &self,
        request: tfplugin5::import_resource_state::Request,
    ) -> Result<StateResponse, Diagnostics> {
        let resource = self.resource(&request.type_name)?;
        let id = match request.identity.and_then(|it| it.identity_data) {
            Some(identity) if request.id.is_empty() => {
                let block = resource.block().identity();
                resource.import_id(convert::decode_value(Some(identity), &block)?)?
            }
            _ if request.id.is_empty() => {
                return Err(Diagnostic::error("Import requires an ID")
                    .detail("Set `id` in the `import` block.")
                    .into());
            }
            _ => request.id,
        };
        Ok(resource
            .import(self.request_context(&request.type_name)?, id)
            .await)
    }

    fn upgrade(
        &self,
        request: tfplugin5::upgrade_resource_state::Request,
    ) -> Result<tfplugin5::DynamicValue, Diagnostics> {
        let type_name = &request.type_name;
        let resource = self.resource(type_name)?;
        let current = resource.schema_version();
        let raw = request.raw_state.unwrap_or_default();
        if raw.json.is_empty() {
            return Err(Diagnostic::error("The state is too old")
                .detail(format!(
                    "The state of this `{type_name}` was written by Terraform 0.11 or older. \
                     Remove the resource from the state and import it."
                ))
                .into());
        }
        let state = match request.version.cmp(&current) {
            Ordering::Equal => convert::decode_json(&raw.json, resource.block())?,
            Ordering::Greater => return Err(newer_state(type_name, request.version, current)),
            Ordering::Less => {
                let json = serde_json::from_slice(&raw.json).map_err(|error| {
                    Diagnostic::error("Cannot read the state").detail(format!(
                        "The state of this `{type_name}` is not a JSON object: {error}."
                    ))
                })?;
                let upgraded = resource.upgrade(request.version, json)?;
                let upgraded =
                    upgraded.ok_or_else(|| older_state(type_name, request.version, current))?;
                let json = serde_json::Value::Object(upgraded).to_string();
                convert::decode_json(json.as_bytes(), resource.block())?
            }
        };
        // An earlier version can have stored an attribute that is now write-only.
        let state = without_write_only(resource.block(), &state);
        convert::encode_value(&state, &resource.block().ty())
    }

    /// Encodes a state. If that fails, adds the error to `diagnostics` and returns `None`.
    fn encode_state(
        &self,
        type_name: &str,
        state: &Cty,
        diagnostics: &mut Diagnostics,
    ) -> Option<tfplugin5::DynamicValue> {
        let block = self.types.resources.get(type_name)?.block();
        match convert::encode_value(state, &block.ty()) {
            Ok(value) => Some(value),
            Err(errors) => {
                diagnostics.extend(errors);
                None
            }
        }
    }
}

fn unknown_type(kind: &str, type_name: &str) -> Diagnostics {
    Diagnostic::error(format!("Unknown {kind}"))
        .detail(format!(
            "This version of the provider does not have the {kind} `{type_name}`."
        ))
        .into()
}

fn newer_state(type_name: &str, version: i64, current: i64) -> Diagnostics {
    Diagnostic::error("The state requires a newer provider")
        .detail(format!(
            "The state of this `{type_name}` has schema version {version}, but this version of \
             the provider supports at most {current}. Upgrade the provider."
        ))
        .into()
}

fn older_state(type_name: &str, version: i64, current: i64) -> Diagnostics {
    Diagnostic::error("The state requires an older provider")
        .detail(format!(
            "The state of this `{type_name}` has schema version {version}, which this version of \
             the provider cannot upgrade to {current}. Run an apply with an intermediate version \
             of the provider, or remove the resource from the state and import it."
        ))
        .into()
}
