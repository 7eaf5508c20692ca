//! Decodes requests for a [`Resource`], runs its operations with their timeouts, checks the results
//! against Terraform's rules, and encodes them.

use std::cmp::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use serde::Deserialize as _;
use serde_json::{Map as JsonMap, Value as Json};

use super::{
    ApplyRequest, ErasedResource, NOTHING_CHANGED, PlanRequest, PlanResponse, RequestContext,
    StateResponse,
};
use crate::context::{PlanContext, ReadContext, Warnings, lock};
use crate::cty::Cty;
use crate::definition::{OF_RESOURCES, forbid_meta_arguments};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::{BlockValue, Model, decode};
use crate::path::Path;
use crate::resource::{ApplyContext, EncodedState, Resource};
use crate::runner::{Clock, Runner};
use crate::schema::Block;
use crate::timeouts::TimeoutKind;
use crate::transform::{keep_prior_spelling, keep_spelling, with_write_only, without_write_only};
use crate::validation::validate_config;
use crate::value::Value;
use crate::{consistency, plan, private, terraform_command};

/// What an apply does to a resource.
#[derive(Clone, Copy)]
enum Action {
    Create,
    Update,
    Delete,
}

/// Wraps a resource for [`Provider::resources`](crate::Provider::resources).
///
/// A model with the name of a meta-argument does not compile, because users could not set it:
///
/// ```compile_fail,E0080
/// # use tf_provider::*;
/// /// A pool.
/// #[derive(Model, Clone, PartialEq)]
/// struct Pool {
///     /// Number of nodes.
///     #[attr(optional)]
///     count: Value<i64>,
/// }
/// # type Applied = Result<(Pool, ()), Diagnostics>;
/// # impl Resource for Pool {
/// #     const NAME: &'static str = "pool";
/// #     type ProviderData = ();
/// #     type Model = Self;
/// #     type Private = ();
/// #     type PlannedPrivate = ();
/// #     async fn create(&self, _: &ApplyContext<Self>, _: (), plan: Self) -> Applied { Ok((plan, ())) }
/// #     async fn read(&self, _: &ReadContext<()>, _: Option<()>, _: Self) -> ReadResult<Self> { Ok(None) }
/// #     async fn update(&self, _: &ApplyContext<Self>, _: Option<()>, _: (), _: Self, plan: Self) -> Applied { Ok((plan, ())) }
/// #     async fn delete(&self, _: &ApplyContext<Self>, _: Option<()>, _: (), _: Self) -> Result<(), Diagnostics> { Ok(()) }
/// # }
/// # resource(Pool { count: Value::Null });
/// ```
pub fn resource<R: Resource>(resource: R) -> Box<dyn ErasedResource<R::ProviderData>> {
    const { forbid_meta_arguments(R::Model::FIELDS, OF_RESOURCES) };
    let mut block = R::Model::schema();
    R::TIMEOUTS.describe(&mut block);
    Box::new(ResourceAdapter { block, resource })
}

struct ResourceAdapter<R> {
    block: Block,
    resource: R,
}

impl<R: Resource> ErasedResource<R::ProviderData> for ResourceAdapter<R> {
    fn name(&self) -> &'static str {
        R::NAME
    }

    fn schema_version(&self) -> i64 {
        R::SCHEMA_VERSION
    }

    fn block(&self) -> &Block {
        &self.block
    }

    fn validate(&self, config: Cty) -> Diagnostics {
        validate_config::<R::Model>(&self.block, config, |model, diagnostics| {
            self.resource.validate(model, diagnostics);
        })
    }

    fn upgrade(
        &self,
        version: i64,
        state: JsonMap<String, Json>,
    ) -> Result<Option<JsonMap<String, Json>>, Diagnostics> {
        self.resource.upgrade(version, state)
    }

    fn plan(
        &self,
        cx: RequestContext<R::ProviderData>,
        request: PlanRequest,
    ) -> BoxFuture<'_, PlanResponse> {
        Box::pin(self.run_plan(cx, request))
    }

    fn apply(
        &self,
        cx: RequestContext<R::ProviderData>,
        request: ApplyRequest,
    ) -> BoxFuture<'_, StateResponse> {
        Box::pin(self.run_apply(cx, request))
    }

    fn read(
        &self,
        cx: RequestContext<R::ProviderData>,
        state: Cty,
        private: Vec<u8>,
    ) -> BoxFuture<'_, StateResponse> {
        Box::pin(self.run_read(cx, EncodedState { state, private }))
    }

    fn import_id(&self, identity: Cty) -> Result<String, Diagnostics> {
        self.resource.import_id(&decode(identity)?)
    }

    fn import(
        &self,
        cx: RequestContext<R::ProviderData>,
        id: String,
    ) -> BoxFuture<'_, StateResponse> {
        Box::pin(self.run_import(cx, id))
    }
}

impl<R: Resource> ResourceAdapter<R> {
    /// Returns the timeout that is set in `value`, a configuration, plan or state. If `value`
    /// cannot be decoded, returns the default: the operation decodes it again, and reports the
    /// error.
    fn timeout(kind: TimeoutKind, value: &Cty) -> Duration {
        match decode::<R::Model>(value.clone()) {
            Ok(model) => kind.timeout(R::timeouts(&model), &R::TIMEOUTS),
            Err(_) => kind.timeout(&Value::Null, &R::TIMEOUTS),
        }
    }

    async fn run_plan(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        request: PlanRequest,
    ) -> PlanResponse {
        let description = format!("Planning `{}`", request_cx.type_name);
        let is_destroy = request.config.is_null();
        let runner = Runner {
            description: &description,
            advice: NOTHING_CHANGED,
            timeout_advice: Some(if is_destroy {
                "This timeout comes from the state. To increase it, set `timeouts.read` and run \
                 an apply before you delete the resource."
            } else {
                "To allow more time, set `timeouts.read`."
            }),
            timeout: Self::timeout(
                TimeoutKind::Read,
                if is_destroy {
                    &request.prior
                } else {
                    &request.config
                },
            ),
            stop: &request_cx.stop,
        };
        let cx = PlanContext {
            provider_data: request_cx.provider_data,
            stop: request_cx.stop.clone(),
            deadline: runner.deadline(),
            warnings: Warnings::default(),
            requires_replace: Mutex::default(),
            is_config_known: request.config.is_wholly_known(),
        };
        let result = runner.run(self.plan_change(&cx, &request)).await;
        let mut diagnostics = cx.warnings.take();
        let errors = match result {
            Ok(response) => {
                return PlanResponse {
                    diagnostics,
                    ..response
                };
            }
            Err(errors) => errors,
        };
        if request_cx.destroys_despite_errors
            && terraform_command::is_destroy()
            && let Some(placeholder) = self.placeholder_plan(&cx, &request, &errors)
        {
            diagnostics.extend(errors.into_warnings());
            return PlanResponse {
                diagnostics,
                ..placeholder
            };
        }
        diagnostics.extend(errors);
        PlanResponse {
            diagnostics,
            ..PlanResponse::default()
        }
    }

    /// Returns a placeholder for a plan that has failed, and that Terraform discards because it
    /// destroys the resource.
    ///
    /// The placeholder contains the errors. If Terraform applies it after all, the apply fails with
    /// them.
    fn placeholder_plan(
        &self,
        cx: &PlanContext<R::ProviderData>,
        request: &PlanRequest,
        errors: &Diagnostics,
    ) -> Option<PlanResponse> {
        let PlanRequest { prior, config, .. } = request;
        if config.is_null() {
            return None;
        }
        let planned = without_write_only(&self.block, &plan::propose(&self.block, prior, config));
        let requires_replace = self.requires_replace(cx, prior, &planned);
        let private = private::encode_placeholder(
            &request.private,
            errors.iter().map(ToString::to_string).collect(),
        )
        .ok()?;
        Some(PlanResponse {
            planned,
            private,
            requires_replace,
            diagnostics: Diagnostics::new(),
        })
    }

    async fn plan_change(
        &self,
        cx: &PlanContext<R::ProviderData>,
        request: &PlanRequest,
    ) -> Result<PlanResponse, Diagnostics> {
        let PlanRequest { prior, config, .. } = request;
        let prior_private = self.private_state(decode_data(&request.private)?)?;
        let encode_private = |planned_private: &R::PlannedPrivate| {
            private::encode_plan(R::PRIVATE_VERSION, prior_private.as_ref(), planned_private)
                .map_err(|error| unencodable_private(&error))
        };
        if config.is_null() {
            let planned_private = self
                .resource
                .plan_destroy(cx, prior_private.as_ref(), &decode(prior.clone())?)
                .await?;
            return Ok(PlanResponse {
                private: encode_private(&planned_private)?,
                ..PlanResponse::default()
            });
        }
        let proposed = plan::propose(&self.block, prior, config);
        let mut plan: R::Model = decode(proposed.clone())?;
        let config_model: R::Model = decode(config.clone())?;
        let planned_private = if prior.is_null() {
            self.resource
                .plan_create(cx, &config_model, &mut plan)
                .await?
        } else {
            let prior_model: R::Model = decode(prior.clone())?;
            self.resource
                .plan_update(
                    cx,
                    prior_private.as_ref(),
                    &prior_model,
                    &config_model,
                    &mut plan,
                )
                .await?
        };
        let planned = keep_spelling(&self.block, &proposed, &plan.to_cty());
        let planned = keep_prior_spelling(&self.block, prior, &planned);
        let planned = without_write_only(&self.block, &planned);
        consistency::check_plan(&self.block, prior, config, &planned)?;
        let requires_replace = self.requires_replace(cx, prior, &planned);
        Ok(PlanResponse {
            planned,
            private: encode_private(&planned_private)?,
            requires_replace,
            diagnostics: Diagnostics::new(),
        })
    }

    /// Returns the paths whose changes replace the resource, according to the schema or to
    /// [`PlanContext::require_replace`].
    fn requires_replace(
        &self,
        cx: &PlanContext<R::ProviderData>,
        prior: &Cty,
        planned: &Cty,
    ) -> Vec<Path> {
        if prior.is_null() {
            return Vec::new();
        }
        let mut paths = lock(&cx.requires_replace).clone();
        paths.extend(plan::requires_replace(&self.block, prior, planned));
        paths.sort();
        paths.dedup();
        paths
    }

    async fn run_apply(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        request: ApplyRequest,
    ) -> StateResponse {
        let action = match (&request.prior, &request.planned) {
            (Cty::Null, _) => Action::Create,
            (_, Cty::Null) => Action::Delete,
            _ => Action::Update,
        };
        let (verb, timeout, timeout_advice) = match action {
            Action::Create => (
                "Creating",
                Self::timeout(TimeoutKind::Create, &request.planned),
                "To allow more time, set `timeouts.create`.",
            ),
            Action::Update => (
                "Updating",
                Self::timeout(TimeoutKind::Update, &request.planned),
                "To allow more time, set `timeouts.update`.",
            ),
            Action::Delete => (
                "Deleting",
                Self::timeout(TimeoutKind::Delete, &request.prior),
                "This timeout comes from the state. To increase it, set `timeouts.delete` and \
                 run an apply before you delete the resource.",
            ),
        };
        let advice = match action {
            Action::Create if !R::RESUMES_CREATE => {
                "If the resource is in the state, it is tainted, and the next apply replaces it. \
                 Otherwise, check whether it was partly created."
            }
            _ => "Run Terraform again to resume.",
        };
        let runner = Runner {
            description: &format!("{verb} `{}`", request_cx.type_name),
            advice,
            timeout_advice: Some(timeout_advice),
            timeout,
            stop: &request_cx.stop,
        };
        let deadline = runner.deadline();
        let cx = ApplyContext::<R> {
            provider_data: request_cx.provider_data,
            stop: request_cx.stop.clone(),
            deadline,
            clock: Clock::new(deadline),
            warnings: Warnings::default(),
            checkpoint: Mutex::default(),
        };
        let planned = request.planned.clone();
        let result = runner
            .run_until(&cx.clock, self.apply_change(&cx, action, request))
            .await;
        let mut diagnostics = cx.warnings.take();
        let EncodedState { state, private } = result.unwrap_or_else(|errors| {
            diagnostics.extend(errors);
            // Without a checkpoint, return a null state. Terraform then keeps the state and private
            // state that it has.
            let checkpoint = lock(&cx.checkpoint).take().unwrap_or_default();
            EncodedState {
                state: self.stored(&planned, &checkpoint.state),
                ..checkpoint
            }
        });
        StateResponse {
            state,
            private,
            diagnostics,
        }
    }

    async fn apply_change(
        &self,
        cx: &ApplyContext<R>,
        action: Action,
        request: ApplyRequest,
    ) -> Result<EncodedState, Diagnostics> {
        let data = decode_data(&request.private)?;
        if !data.errors.is_empty() {
            let detail = format!(
                "{}\n\nThis resource was not changed. The plan showed this error as a warning, \
                 because the provider took the command for a destroy. Fix the error above, then \
                 apply again.",
                data.errors.join("\n")
            );
            return Err(Diagnostic::error("The planned change is not possible")
                .detail(detail)
                .into());
        }
        let planned_private = data.planned().map_err(|error| invalid_private(&error))?;
        let prior_private = self.private_state(data)?;
        let ApplyRequest {
            prior,
            planned,
            config,
            ..
        } = request;
        let plan = || decode::<R::Model>(with_write_only(&self.block, &config, &planned));
        let (model, new_private) = match action {
            Action::Create => self.resource.create(cx, planned_private, plan()?).await?,
            Action::Update => {
                self.resource
                    .update(cx, prior_private, planned_private, decode(prior)?, plan()?)
                    .await?
            }
            Action::Delete => {
                self.resource
                    .delete(cx, prior_private, planned_private, decode(prior)?)
                    .await?;
                return Ok(EncodedState::default());
            }
        };
        // The resource exists even if its state is inconsistent with the plan.
        cx.checkpoint(&model, &new_private);
        let encoded = self.encode_state(&planned, &model, Some(&new_private))?;
        consistency::check_apply(&self.block, &planned, &encoded.state)?;
        Ok(encoded)
    }

    async fn run_read(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        prior: EncodedState,
    ) -> StateResponse {
        let description = format!("Reading `{}`", request_cx.type_name);
        let runner = Runner {
            description: &description,
            advice: NOTHING_CHANGED,
            // A refresh uses the timeout in the state. To store a longer timeout, the apply must
            // skip the refresh.
            timeout_advice: Some(
                "To allow more time, set `timeouts.read` and run an apply with `-refresh=false`.",
            ),
            timeout: Self::timeout(TimeoutKind::Read, &prior.state),
            stop: &request_cx.stop,
        };
        let cx = ReadContext {
            provider_data: request_cx.provider_data,
            stop: request_cx.stop.clone(),
            deadline: runner.deadline(),
            warnings: Warnings::default(),
        };
        let result = runner
            .run(async {
                let prior_private = self.private_state(decode_data(&prior.private)?)?;
                let prior_model = decode(prior.state.clone())?;
                match self.resource.read(&cx, prior_private, prior_model).await? {
                    Some((model, new_private)) => {
                        self.encode_state(&prior.state, &model, new_private.as_ref())
                    }
                    None => Ok(EncodedState::default()),
                }
            })
            .await;
        let mut diagnostics = cx.warnings.take();
        let EncodedState { state, private } = result.unwrap_or_else(|errors| {
            diagnostics.extend(errors);
            prior
        });
        StateResponse {
            state,
            private,
            diagnostics,
        }
    }

    async fn run_import(
        &self,
        request_cx: RequestContext<R::ProviderData>,
        id: String,
    ) -> StateResponse {
        let description = format!("Importing `{}` with the ID `{id}`", request_cx.type_name);
        let import = |cx: Arc<ReadContext<_>>| async move {
            let (model, private) = self.resource.import(&cx, &id).await?;
            self.encode_state(&Cty::Null, &model, private.as_ref())
        };
        let result = request_cx
            .run_read_only(&description, R::TIMEOUTS.read, import)
            .await;
        let (EncodedState { state, private }, diagnostics) =
            result.unwrap_or_else(|errors| (EncodedState::default(), errors));
        StateResponse {
            state,
            private,
            diagnostics,
        }
    }

    /// Returns the state that Terraform gets. `reference` is the plan or the prior state.
    fn stored(&self, reference: &Cty, state: &Cty) -> Cty {
        keep_spelling(
            &self.block,
            reference,
            &without_write_only(&self.block, state),
        )
    }

    /// Returns the private state in its current version. Terraform's own upgrade never sees it.
    fn private_state(&self, data: private::Data) -> Result<Option<R::Private>, Diagnostics> {
        let Some(stored) = data.private else {
            return Ok(None);
        };
        let current = match data.version.cmp(&R::PRIVATE_VERSION) {
            Ordering::Less => self.resource.upgrade_private(data.version, stored),
            Ordering::Equal => stored,
            Ordering::Greater => return Err(newer_private(data.version, R::PRIVATE_VERSION)),
        };
        R::Private::deserialize(&current)
            .map(Some)
            .map_err(|error| invalid_private(&error))
    }

    fn encode_state(
        &self,
        reference: &Cty,
        model: &R::Model,
        private: Option<&R::Private>,
    ) -> Result<EncodedState, Diagnostics> {
        let state = self.stored(reference, &model.to_cty());
        consistency::check_known(&self.block, &state)?;
        let private = private::encode_state(R::PRIVATE_VERSION, private)
            .map_err(|error| unencodable_private(&error))?;
        Ok(EncodedState { state, private })
    }
}

fn decode_data(bytes: &[u8]) -> Result<private::Data, Diagnostics> {
    private::Data::decode(bytes).map_err(|error| invalid_private(&error))
}

fn newer_private(version: u32, current: u32) -> Diagnostics {
    Diagnostic::error("The private state requires a newer provider")
        .detail(format!(
            "The private state of this resource has version {version}, but this version of the \
             provider supports at most {current}. Upgrade the provider."
        ))
        .into()
}

fn invalid_private(error: &serde_json::Error) -> Diagnostics {
    Diagnostic::error("Cannot read the private state")
        .detail(format!(
            "The private state of this resource does not have the format that this version of \
             the provider expects: {error}. If a newer version of the provider wrote it, use that \
             version. Otherwise, restore an earlier version of the state."
        ))
        .into()
}

fn unencodable_private(error: &serde_json::Error) -> Diagnostics {
    Diagnostic::error("Cannot save the private state")
        .detail(format!(
            "The private state cannot be encoded as JSON: {error}."
        ))
        .bug()
        .into()
}
