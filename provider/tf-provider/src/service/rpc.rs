//! The methods of the provider service. Each decodes its request, runs it, and encodes the
//! response. Failures are diagnostics in the response; a method itself never fails.

use std::future::Future;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::stream::{self, BoxStream, StreamExt};
use tf_provider_protocol::tfplugin5::{self, provider_server};
use tonic::{Request, Response, Status};

use super::convert::encode_diagnostics;
use super::list::diagnostics_event;
use super::{Service, convert};
use crate::context::lock;
use crate::cty::Cty;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::erased::{PlanResponse, StateResponse};
use crate::panics;
use crate::provider::Provider;
use crate::schema::Block;
use crate::transform::without_write_only;
use crate::validation::validate_config;
use crate::{runner, terraform_command};

/// Timeout of the validation of a resource, which can be slow if it parses large documents.
/// Terraform itself has no timeout. The configurations of providers, data sources and ephemeral
/// resources are small, and are validated without one.
const VALIDATION_TIMEOUT: Duration = Duration::from_mins(1);

type RpcResult<T> = Result<Response<T>, Status>;

/// Awaits `request`, turns a panic into an error, and logs the duration.
pub(super) async fn run_guarded<T>(
    description: &str,
    request: impl Future<Output = Result<T, Diagnostics>>,
) -> Result<T, Diagnostics> {
    let start = Instant::now();
    let result = match panics::catch_panic(description, request).await {
        Ok(result) => result,
        Err(panic) => Err(panic.into()),
    };
    tracing::debug!(duration = ?start.elapsed(), "{description}");
    result
}

/// Runs `validate`, and turns a panic into an error. `validate` returns `Ok` with its findings, or
/// `Err` if the request is invalid.
fn validate_guarded(
    description: &str,
    validate: impl FnOnce() -> Result<Diagnostics, Diagnostics>,
) -> Diagnostics {
    match panics::catch_panic_sync(description, validate) {
        Ok(Ok(diagnostics) | Err(diagnostics)) => diagnostics,
        Err(panic) => panic.into(),
    }
}

/// Refuses write-only values if the client would store them in a plan.
fn check_write_only(
    block: &Block,
    config: &Cty,
    client: Option<tfplugin5::ClientCapabilities>,
) -> Result<(), Diagnostic> {
    let is_allowed = client.is_some_and(|client| client.write_only_attributes_allowed);
    if is_allowed || *config == without_write_only(block, config) {
        return Ok(());
    }
    Err(Diagnostic::error("Write-only attributes are not supported")
        .detail("Upgrade to version 1.11 or later of Terraform or OpenTofu."))
}

#[tonic::async_trait]
impl<P: Provider> provider_server::Provider for Service<P> {
    async fn get_metadata(
        &self,
        _: Request<tfplugin5::get_metadata::Request>,
    ) -> RpcResult<tfplugin5::get_metadata::Response> {
        Ok(Response::new(tfplugin5::get_metadata::Response {
            diagnostics: encode_diagnostics::<P>(self.types.check()),
            ..self.types.metadata()
        }))
    }

    async fn get_schema(
        &self,
        _: Request<tfplugin5::get_provider_schema::Request>,
    ) -> RpcResult<tfplugin5::get_provider_schema::Response> {
        Ok(Response::new(self.schemas()))
    }

    async fn get_resource_identity_schemas(
        &self,
        _: Request<tfplugin5::get_resource_identity_schemas::Request>,
    ) -> RpcResult<tfplugin5::get_resource_identity_schemas::Response> {
        Ok(Response::new(
            tfplugin5::get_resource_identity_schemas::Response {
                identity_schemas: self.identity_schemas(),
                diagnostics: Vec::new(),
            },
        ))
    }

    async fn get_functions(
        &self,
        _: Request<tfplugin5::get_functions::Request>,
    ) -> RpcResult<tfplugin5::get_functions::Response> {
        Ok(Response::new(tfplugin5::get_functions::Response {
            functions: self.types.function_schemas(),
            diagnostics: Vec::new(),
        }))
    }

    async fn prepare_provider_config(
        &self,
        request: Request<tfplugin5::prepare_provider_config::Request>,
    ) -> RpcResult<tfplugin5::prepare_provider_config::Response> {
        let config = request.into_inner().config;
        let diagnostics = validate_guarded("Validating the provider's configuration", || {
            let config = convert::decode_value(config.clone(), &self.types.block)?;
            Ok(validate_config::<P::Config>(
                &self.types.block,
                config,
                |config, diagnostics| {
                    self.provider.validate(config, diagnostics);
                },
            ))
        });
        Ok(Response::new(
            tfplugin5::prepare_provider_config::Response {
                prepared_config: config,
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    async fn configure(
        &self,
        request: Request<tfplugin5::configure::Request>,
    ) -> RpcResult<tfplugin5::configure::Response> {
        let configure = async { Ok(self.configure_provider(request.into_inner()).await) };
        let (Ok(diagnostics) | Err(diagnostics)) =
            run_guarded("Configuring the provider", configure).await;
        Ok(Response::new(tfplugin5::configure::Response {
            diagnostics: encode_diagnostics::<P>(diagnostics),
        }))
    }

    async fn stop(
        &self,
        _: Request<tfplugin5::stop::Request>,
    ) -> RpcResult<tfplugin5::stop::Response> {
        tracing::info!("interrupted by the user");
        lock(&self.stop).cancel();
        Ok(Response::new(tfplugin5::stop::Response::default()))
    }

    async fn validate_resource_type_config(
        &self,
        request: Request<tfplugin5::validate_resource_type_config::Request>,
    ) -> RpcResult<tfplugin5::validate_resource_type_config::Response> {
        let request = request.into_inner();
        let description = format!("Validating `{}`", request.type_name);
        let result = match self.resource(&request.type_name).map(Arc::clone) {
            Ok(resource) => {
                let validate = move || {
                    let config = convert::decode_value(request.config, resource.block())?;
                    check_write_only(resource.block(), &config, request.client_capabilities)?;
                    Ok(resource.validate(config))
                };
                runner::run_blocking(&description, VALIDATION_TIMEOUT, validate).await
            }
            Err(diagnostics) => Err(diagnostics),
        };
        let (Ok(mut diagnostics) | Err(mut diagnostics)) = result;
        // A destroy does not use the configuration, so an invalid one must not prevent it.
        if P::DESTROYS_DESPITE_ERRORS && diagnostics.has_errors() && terraform_command::is_destroy()
        {
            diagnostics = diagnostics.into_warnings();
        }
        Ok(Response::new(
            tfplugin5::validate_resource_type_config::Response {
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    async fn upgrade_resource_state(
        &self,
        request: Request<tfplugin5::upgrade_resource_state::Request>,
    ) -> RpcResult<tfplugin5::upgrade_resource_state::Response> {
        let request = request.into_inner();
        let description = format!("Reading the state of `{}`", request.type_name);
        let result = run_guarded(&description, async { self.upgrade(request) }).await;
        let (upgraded_state, diagnostics) = match result {
            Ok(state) => (Some(state), Diagnostics::new()),
            Err(diagnostics) => (None, diagnostics),
        };
        Ok(Response::new(tfplugin5::upgrade_resource_state::Response {
            upgraded_state,
            diagnostics: encode_diagnostics::<P>(diagnostics),
        }))
    }

    async fn upgrade_resource_identity(
        &self,
        request: Request<tfplugin5::upgrade_resource_identity::Request>,
    ) -> RpcResult<tfplugin5::upgrade_resource_identity::Response> {
        let (upgraded_identity, diagnostics) = match self.upgrade_identity(request.into_inner()) {
            Ok(identity) => (Some(identity), Diagnostics::new()),
            Err(diagnostics) => (None, diagnostics),
        };
        Ok(Response::new(
            tfplugin5::upgrade_resource_identity::Response {
                upgraded_identity,
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    async fn read_resource(
        &self,
        request: Request<tfplugin5::read_resource::Request>,
    ) -> RpcResult<tfplugin5::read_resource::Response> {
        let request = request.into_inner();
        let type_name = request.type_name.clone();
        let current_state = request.current_state.clone();
        let current_private = request.private.clone();
        let result = run_guarded(&format!("Reading `{type_name}`"), self.read(request)).await;
        Ok(Response::new(match result {
            Ok(StateResponse {
                state,
                private,
                mut diagnostics,
            }) => tfplugin5::read_resource::Response {
                new_state: self.encode_state(&type_name, &state, &mut diagnostics),
                new_identity: self.identity(&type_name, &state),
                private,
                diagnostics: encode_diagnostics::<P>(diagnostics),
                ..Default::default()
            },
            Err(diagnostics) => tfplugin5::read_resource::Response {
                new_state: current_state,
                private: current_private,
                diagnostics: encode_diagnostics::<P>(diagnostics),
                ..Default::default()
            },
        }))
    }

    async fn plan_resource_change(
        &self,
        request: Request<tfplugin5::plan_resource_change::Request>,
    ) -> RpcResult<tfplugin5::plan_resource_change::Response> {
        let request = request.into_inner();
        let type_name = request.type_name.clone();
        let result = run_guarded(&format!("Planning `{type_name}`"), self.plan(request)).await;
        Ok(Response::new(match result {
            Ok(PlanResponse {
                planned,
                private,
                requires_replace,
                mut diagnostics,
            }) => tfplugin5::plan_resource_change::Response {
                planned_state: self.encode_state(&type_name, &planned, &mut diagnostics),
                planned_identity: self.identity(&type_name, &planned),
                planned_private: private,
                requires_replace: requires_replace.iter().map(convert::encode_path).collect(),
                diagnostics: encode_diagnostics::<P>(diagnostics),
                ..Default::default()
            },
            Err(diagnostics) => tfplugin5::plan_resource_change::Response {
                diagnostics: encode_diagnostics::<P>(diagnostics),
                ..Default::default()
            },
        }))
    }

    async fn apply_resource_change(
        &self,
        request: Request<tfplugin5::apply_resource_change::Request>,
    ) -> RpcResult<tfplugin5::apply_resource_change::Response> {
        let request = request.into_inner();
        let type_name = request.type_name.clone();
        let result = run_guarded(&format!("Applying `{type_name}`"), self.apply(request)).await;
        // If the operation did not start, the state is null: Terraform then keeps the prior state.
        let StateResponse {
            state,
            private,
            mut diagnostics,
        } = result.unwrap_or_else(|diagnostics| StateResponse {
            diagnostics,
            ..StateResponse::default()
        });
        Ok(Response::new(tfplugin5::apply_resource_change::Response {
            new_state: self.encode_state(&type_name, &state, &mut diagnostics),
            new_identity: self.identity(&type_name, &state),
            private,
            diagnostics: encode_diagnostics::<P>(diagnostics),
            ..Default::default()
        }))
    }

    async fn import_resource_state(
        &self,
        request: Request<tfplugin5::import_resource_state::Request>,
    ) -> RpcResult<tfplugin5::import_resource_state::Response> {
        let request = request.into_inner();
        let type_name = request.type_name.clone();
        let result = run_guarded(&format!("Importing `{type_name}`"), self.import(request)).await;
        let StateResponse {
            state,
            private,
            mut diagnostics,
        } = result.unwrap_or_else(|diagnostics| StateResponse {
            diagnostics,
            ..StateResponse::default()
        });
        let imported = (!diagnostics.has_errors()).then(|| {
            tfplugin5::import_resource_state::ImportedResource {
                state: self.encode_state(&type_name, &state, &mut diagnostics),
                identity: self.identity(&type_name, &state),
                type_name,
                private,
            }
        });
        Ok(Response::new(tfplugin5::import_resource_state::Response {
            imported_resources: imported.into_iter().collect(),
            diagnostics: encode_diagnostics::<P>(diagnostics),
            deferred: None,
        }))
    }

    async fn move_resource_state(
        &self,
        request: Request<tfplugin5::move_resource_state::Request>,
    ) -> RpcResult<tfplugin5::move_resource_state::Response> {
        let request = request.into_inner();
        let diagnostics = Diagnostic::error("Move is not supported").detail(format!(
            "The state of `{}` cannot be moved to `{}`. Remove the resource from the state and \
             import it as the new type.",
            request.source_type_name, request.target_type_name
        ));
        Ok(Response::new(tfplugin5::move_resource_state::Response {
            diagnostics: encode_diagnostics::<P>(diagnostics),
            ..Default::default()
        }))
    }

    async fn validate_data_source_config(
        &self,
        request: Request<tfplugin5::validate_data_source_config::Request>,
    ) -> RpcResult<tfplugin5::validate_data_source_config::Response> {
        let request = request.into_inner();
        let description = format!("Validating the data source `{}`", request.type_name);
        let diagnostics = validate_guarded(&description, || {
            let source = self.data_source(&request.type_name)?;
            Ok(source.validate(convert::decode_value(request.config, source.block())?))
        });
        Ok(Response::new(
            tfplugin5::validate_data_source_config::Response {
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    async fn read_data_source(
        &self,
        request: Request<tfplugin5::read_data_source::Request>,
    ) -> RpcResult<tfplugin5::read_data_source::Response> {
        let request = request.into_inner();
        let description = format!("Reading the data source `{}`", request.type_name);
        let read = async {
            let source = self.data_source(&request.type_name)?;
            let config = convert::decode_value(request.config, source.block())?;
            let (state, warnings) = source
                .read(self.request_context(&request.type_name)?, config)
                .await?;
            Ok((
                convert::encode_value(&state, &source.block().ty())?,
                warnings,
            ))
        };
        let (state, diagnostics) = match run_guarded(&description, read).await {
            Ok((state, warnings)) => (Some(state), warnings),
            Err(diagnostics) => (None, diagnostics),
        };
        Ok(Response::new(tfplugin5::read_data_source::Response {
            state,
            diagnostics: encode_diagnostics::<P>(diagnostics),
            deferred: None,
        }))
    }

    async fn validate_ephemeral_resource_config(
        &self,
        request: Request<tfplugin5::validate_ephemeral_resource_config::Request>,
    ) -> RpcResult<tfplugin5::validate_ephemeral_resource_config::Response> {
        let request = request.into_inner();
        let description = format!("Validating the ephemeral resource `{}`", request.type_name);
        let diagnostics = validate_guarded(&description, || {
            let resource = self.ephemeral_resource(&request.type_name)?;
            Ok(resource.validate(convert::decode_value(request.config, resource.block())?))
        });
        Ok(Response::new(
            tfplugin5::validate_ephemeral_resource_config::Response {
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    async fn open_ephemeral_resource(
        &self,
        request: Request<tfplugin5::open_ephemeral_resource::Request>,
    ) -> RpcResult<tfplugin5::open_ephemeral_resource::Response> {
        Ok(Response::new(self.open(request.into_inner()).await))
    }

    async fn renew_ephemeral_resource(
        &self,
        request: Request<tfplugin5::renew_ephemeral_resource::Request>,
    ) -> RpcResult<tfplugin5::renew_ephemeral_resource::Response> {
        Ok(Response::new(self.renew(request.into_inner()).await))
    }

    async fn close_ephemeral_resource(
        &self,
        request: Request<tfplugin5::close_ephemeral_resource::Request>,
    ) -> RpcResult<tfplugin5::close_ephemeral_resource::Response> {
        Ok(Response::new(self.close(request.into_inner()).await))
    }

    async fn validate_list_resource_config(
        &self,
        request: Request<tfplugin5::validate_list_resource_config::Request>,
    ) -> RpcResult<tfplugin5::validate_list_resource_config::Response> {
        let request = request.into_inner();
        let description = format!("Validating the list resource `{}`", request.type_name);
        let diagnostics = validate_guarded(&description, || {
            let (list, config) = self.list_config(&request.type_name, request.config)?;
            Ok(list.validate(config))
        });
        Ok(Response::new(
            tfplugin5::validate_list_resource_config::Response {
                diagnostics: encode_diagnostics::<P>(diagnostics),
            },
        ))
    }

    type ListResourceStream = BoxStream<'static, Result<tfplugin5::list_resource::Event, Status>>;

    async fn list_resource(
        &self,
        request: Request<tfplugin5::list_resource::Request>,
    ) -> RpcResult<Self::ListResourceStream> {
        let request = request.into_inner();
        let description = format!("Listing `{}`", request.type_name);
        let result = run_guarded(&description, self.list(request)).await;
        let events = result.unwrap_or_else(|errors| vec![diagnostics_event::<P>(errors)]);
        Ok(Response::new(stream::iter(events).map(Ok).boxed()))
    }

    async fn call_function(
        &self,
        request: Request<tfplugin5::call_function::Request>,
    ) -> RpcResult<tfplugin5::call_function::Response> {
        Ok(Response::new(self.call(request.get_ref())))
    }
}
