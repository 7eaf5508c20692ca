//! The [`BasicResource`] trait.

use std::future::Future;

use serde_json::{Map as JsonMap, Value as Json};

use crate::context::{PlanContext, ReadContext};
use crate::diagnostics::Diagnostics;
use crate::model::Model;
use crate::resource::{ApplyContext, ReadResult, Resource, import_unsupported, only_attribute};
use crate::timeouts::DefaultTimeouts;

/// A managed resource without private state. Each one is a [`Resource`], whose documentation
/// applies. Methods can be `async fn`.
pub trait BasicResource: Sized + Send + Sync + 'static {
    /// Name of the type without the provider's prefix: `file` for `files_file`.
    const NAME: &'static str;
    /// See [`Resource::SCHEMA_VERSION`].
    const SCHEMA_VERSION: i64 = 0;
    /// Timeouts that apply unless the model has a block `timeouts` that sets its own.
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts::STANDARD;

    /// The provider's [`ProviderData`](crate::Provider::ProviderData).
    type ProviderData: Send + Sync + 'static;
    /// The `resource` block.
    type Model: Model;

    /// See [`Resource::validate`].
    fn validate(&self, config: &Self::Model, diagnostics: &mut Diagnostics) {
        let _ = (config, diagnostics);
    }

    /// Modifies the plan. `prior` is `None` for a new resource. See [`Resource::plan_update`].
    fn plan(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        prior: Option<&Self::Model>,
        plan: &mut Self::Model,
    ) -> impl Future<Output = Result<(), Diagnostics>> + Send {
        let _ = (cx, prior, plan);
        async { Ok(()) }
    }

    /// Creates the resource and returns `plan` with all unknown values set.
    fn create(
        &self,
        cx: &ApplyContext<Self>,
        plan: Self::Model,
    ) -> impl Future<Output = Result<Self::Model, Diagnostics>> + Send;

    /// Returns the current state, or `None` if the resource no longer exists.
    fn read(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        state: Self::Model,
    ) -> impl Future<Output = Result<Option<Self::Model>, Diagnostics>> + Send;

    /// Updates the resource in place and returns `plan` with all unknown values set.
    fn update(
        &self,
        cx: &ApplyContext<Self>,
        prior: Self::Model,
        plan: Self::Model,
    ) -> impl Future<Output = Result<Self::Model, Diagnostics>> + Send;

    /// Deletes the resource.
    fn delete(
        &self,
        cx: &ApplyContext<Self>,
        prior: Self::Model,
    ) -> impl Future<Output = Result<(), Diagnostics>> + Send;

    /// Returns a state of the existing resource `id`, with at least what `read` needs.
    fn import(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        id: &str,
    ) -> impl Future<Output = Result<Self::Model, Diagnostics>> + Send {
        let _ = (cx, id);
        async { Err(import_unsupported()) }
    }

    /// See [`Resource::import_id`].
    fn import_id(&self, identity: &Self::Model) -> Result<String, Diagnostics> {
        only_attribute(identity)
    }

    /// See [`Resource::upgrade`].
    fn upgrade(
        &self,
        version: i64,
        state: JsonMap<String, Json>,
    ) -> Result<Option<JsonMap<String, Json>>, Diagnostics> {
        let _ = (version, state);
        Ok(None)
    }
}

impl<B: BasicResource> Resource for B {
    const NAME: &'static str = <B as BasicResource>::NAME;
    const SCHEMA_VERSION: i64 = <B as BasicResource>::SCHEMA_VERSION;
    const TIMEOUTS: DefaultTimeouts = <B as BasicResource>::TIMEOUTS;

    type ProviderData = <B as BasicResource>::ProviderData;
    type Model = <B as BasicResource>::Model;
    type Private = ();
    type PlannedPrivate = ();

    fn validate(&self, config: &Self::Model, diagnostics: &mut Diagnostics) {
        BasicResource::validate(self, config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        _config: &Self::Model,
        plan: &mut Self::Model,
    ) -> Result<(), Diagnostics> {
        self.plan(cx, None, plan).await
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        _private: Option<&()>,
        prior: &Self::Model,
        _config: &Self::Model,
        plan: &mut Self::Model,
    ) -> Result<(), Diagnostics> {
        self.plan(cx, Some(prior), plan).await
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        _planned_private: (),
        plan: Self::Model,
    ) -> Result<(Self::Model, ()), Diagnostics> {
        Ok((BasicResource::create(self, cx, plan).await?, ()))
    }

    async fn read(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        private: Option<()>,
        state: Self::Model,
    ) -> ReadResult<Self> {
        let state = BasicResource::read(self, cx, state).await?;
        Ok(state.map(|state| (state, private)))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        _planned_private: (),
        prior: Self::Model,
        plan: Self::Model,
    ) -> Result<(Self::Model, ()), Diagnostics> {
        Ok((BasicResource::update(self, cx, prior, plan).await?, ()))
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        _planned_private: (),
        prior: Self::Model,
    ) -> Result<(), Diagnostics> {
        BasicResource::delete(self, cx, prior).await
    }

    async fn import(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        id: &str,
    ) -> Result<(Self::Model, Option<()>), Diagnostics> {
        Ok((BasicResource::import(self, cx, id).await?, None))
    }

    fn import_id(&self, identity: &Self::Model) -> Result<String, Diagnostics> {
        BasicResource::import_id(self, identity)
    }

    fn upgrade(
        &self,
        version: i64,
        state: JsonMap<String, Json>,
    ) -> Result<Option<JsonMap<String, Json>>, Diagnostics> {
        BasicResource::upgrade(self, version, state)
    }
}
