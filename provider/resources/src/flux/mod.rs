//! `inferadb_flux`: installs Flux, and moves the revision from which Flux syncs a cluster's folder.
//!
//! The resource knows nothing of the GitOps tree in `flux/`. Start reading with `apply`.
//!
//! | module | content |
//! | --- | --- |
//! | `model`, `validators` | the schema, and checks of single attributes |
//! | `plan`, `apply`, `read` | the operations |
//! | `install`, `secrets`, `generated`, `bucket_keys`, `initial_values`, `wait` | the parts of an apply |
//! | `readiness`, `data_loss` | the decisions, without I/O |
//! | `git`, `folder`, `defined` | the revision in the user's checkout, and what its folder defines |
//! | `sync` | the objects that the configuration asks for |
//! | `cluster`, `object` | the cluster's API, and the objects that it returns |

mod apply;
mod bucket_keys;
mod cluster;
mod data_loss;
mod defined;
mod folder;
mod generated;
mod git;
mod initial_values;
mod install;
mod model;
mod object;
mod plan;
mod read;
mod readiness;
mod secrets;
mod sync;
mod validators;
mod wait;

use std::future::ready;
use std::time::Duration;

use tf_provider::{
    ApplyContext, DefaultTimeouts, Diagnostics, PlanContext, ReadContext, ReadResult, Resource,
};

use crate::provider_data::ProviderData;
use apply::Apply;
use model::{FluxModel, Private, Revision};

/// The `inferadb_flux` resource.
pub(crate) struct FluxResource;

impl Resource for FluxResource {
    const NAME: &'static str = "flux";
    const SCHEMA_VERSION: i64 = 2;
    const RESUMES_CREATE: bool = true;
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts {
        create: Duration::from_mins(45),
        read: Duration::from_mins(5),
        update: Duration::from_mins(45),
        delete: Duration::from_mins(1),
    };

    type ProviderData = ProviderData;
    type Model = FluxModel;
    type Private = Private;
    type PlannedPrivate = Option<Revision>;

    /// Later versions only add optional attributes, which are null in older states, and a block.
    fn upgrade(
        &self,
        version: i64,
        mut state: serde_json::Map<String, serde_json::Value>,
    ) -> Result<Option<serde_json::Map<String, serde_json::Value>>, Diagnostics> {
        state.entry("bucket_key").or_insert(serde_json::json!([]));
        Ok(matches!(version, 0 | 1).then_some(state))
    }

    fn validate(&self, config: &FluxModel, diagnostics: &mut Diagnostics) {
        plan::validate(config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<ProviderData>,
        _config: &FluxModel,
        plan: &mut FluxModel,
    ) -> Result<Option<Revision>, Diagnostics> {
        plan::create(cx, plan).await
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<ProviderData>,
        private: Option<&Private>,
        prior: &FluxModel,
        _config: &FluxModel,
        plan: &mut FluxModel,
    ) -> Result<Option<Revision>, Diagnostics> {
        Box::pin(plan::update(cx, private, prior, plan)).await
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        revision: Option<Revision>,
        plan: FluxModel,
    ) -> Result<(FluxModel, Private), Diagnostics> {
        // A failed creation saves no state, because the next one looks at what exists.
        let apply = Apply {
            cx,
            prior: None,
            private: Private::default(),
            revision,
        };
        let private = Box::pin(apply.run(&plan)).await?;
        Ok((plan, private))
    }

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        private: Option<Private>,
        state: FluxModel,
    ) -> ReadResult<Self> {
        let state = Box::pin(read::read(cx, private.as_ref(), state)).await?;
        Ok(state.map(|state| (state, private)))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<Private>,
        revision: Option<Revision>,
        prior: FluxModel,
        plan: FluxModel,
    ) -> Result<(FluxModel, Private), Diagnostics> {
        let gate = &cx.provider_data.gate;
        let turn = gate.enter(cx, &prior.name_at_gate()?).await?;
        let apply = Apply {
            cx,
            prior: Some(&prior),
            private: private.unwrap_or_default(),
            revision,
        };
        let private = Box::pin(apply.run(&plan)).await?;
        turn.pass();
        Ok((plan, private))
    }

    /// Uninstalls nothing: without its Kustomizations, Flux would delete the apps and their data.
    fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<Private>,
        _revision: Option<Revision>,
        prior: FluxModel,
    ) -> impl Future<Output = Result<(), Diagnostics>> {
        if let Some(warning) = generated::remainder(&prior) {
            cx.warn(warning);
        }
        ready(Ok(()))
    }
}
