//! The [`Resource`] trait.

use std::fmt;
use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio_util::sync::CancellationToken;

use crate::context::{PlanContext, ReadContext, Warnings, lock};
use crate::cty::Cty;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::{BlockValue, Model};
use crate::private;
use crate::runner::Clock;
use crate::timeouts::{DefaultTimeouts, Timeouts};
use crate::value::Value;

/// The result of [`Resource::read`]: the state and private state, or `None` if the resource no
/// longer exists.
pub type ReadResult<R> =
    Result<Option<(<R as Resource>::Model, Option<<R as Resource>::Private>)>, Diagnostics>;

/// A managed resource. Methods can be `async fn`.
///
/// Write-only attributes have their values in `config` and `plan`, and are null in `prior` and in
/// a state. The framework removes them from all that a method returns.
///
/// An operation does not need to watch its timeout or the user's interrupt: its future is dropped
/// in both cases. Call [`ApplyContext::checkpoint`] after each step of a create, update or delete.
/// The last checkpoint becomes the state if the operation fails, panics, times out or is
/// interrupted.
pub trait Resource: Send + Sync + 'static {
    /// Name of the type without the provider's prefix: `region` for `inferadb_region`.
    const NAME: &'static str;
    /// Version of the state's schema. Increase it with incompatible changes of [`Resource::Model`],
    /// and implement [`Resource::upgrade`].
    ///
    /// Also increase it for a new attribute that an older provider must not lose. At an equal
    /// version, Terraform drops unknown attributes before the provider sees the state.
    const SCHEMA_VERSION: i64 = 0;
    /// Version of [`Resource::Private`]. Increase it with incompatible changes, and implement
    /// [`Resource::upgrade_private`]. A private state with a higher version is refused.
    const PRIVATE_VERSION: u32 = private::FIRST_VERSION;
    /// Timeouts that apply if the configuration does not set its own.
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts::STANDARD;
    /// Whether the next apply resumes an incomplete create. This only changes the advice after an
    /// interrupt, a panic or a timeout.
    ///
    /// Terraform taints an incomplete resource, so the next apply calls [`Resource::delete`] and
    /// then [`Resource::create`]. To resume, `delete` must keep the incomplete resource, and
    /// `create` must finish it.
    const RESUMES_CREATE: bool = false;

    /// The provider's [`ProviderData`](crate::Provider::ProviderData).
    type ProviderData: Send + Sync + 'static;
    /// The `resource` block.
    type Model: Model;
    /// Private state: data in the state that Terraform never shows. It is not encrypted.
    type Private: Serialize + DeserializeOwned + Send + Sync;
    /// Private data that a plan passes to its apply.
    type PlannedPrivate: Serialize + DeserializeOwned + Default + Send + Sync;

    /// Returns the configured timeouts. Defaults to the model's block `timeouts`, if it has one.
    fn timeouts(model: &Self::Model) -> &Value<Timeouts> {
        model.timeouts_block()
    }

    /// Validates attributes that depend on each other. Accept values that are unknown: they are
    /// validated again later.
    fn validate(&self, config: &Self::Model, diagnostics: &mut Diagnostics) {
        let _ = (config, diagnostics);
    }

    /// Modifies the plan for a new resource. `plan` is the configuration with defaults, and with
    /// unknown computed attributes.
    fn plan_create(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        config: &Self::Model,
        plan: &mut Self::Model,
    ) -> impl Future<Output = Result<Self::PlannedPrivate, Diagnostics>> + Send {
        let _ = (cx, config, plan);
        async { Ok(Self::PlannedPrivate::default()) }
    }

    /// Modifies the plan for an update. `plan` is the configuration with defaults. If that differs
    /// from `prior`, computed attributes are unknown, except for `stable` ones. Otherwise, all have
    /// their prior values. If `plan` ends up equal to `prior`, there is no update.
    fn plan_update(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        private: Option<&Self::Private>,
        prior: &Self::Model,
        config: &Self::Model,
        plan: &mut Self::Model,
    ) -> impl Future<Output = Result<Self::PlannedPrivate, Diagnostics>> + Send {
        let _ = (cx, private, prior, config, plan);
        async { Ok(Self::PlannedPrivate::default()) }
    }

    /// Checks the plan to delete the resource. Return an error to prevent it.
    fn plan_destroy(
        &self,
        cx: &PlanContext<Self::ProviderData>,
        private: Option<&Self::Private>,
        prior: &Self::Model,
    ) -> impl Future<Output = Result<Self::PlannedPrivate, Diagnostics>> + Send {
        let _ = (cx, private, prior);
        async { Ok(Self::PlannedPrivate::default()) }
    }

    /// Creates the resource and returns `plan` with all unknown values set.
    fn create(
        &self,
        cx: &ApplyContext<Self>,
        planned_private: Self::PlannedPrivate,
        plan: Self::Model,
    ) -> impl Future<Output = Result<(Self::Model, Self::Private), Diagnostics>> + Send;

    /// Reads the current state. The returned private state replaces the stored one.
    fn read(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        private: Option<Self::Private>,
        state: Self::Model,
    ) -> impl Future<Output = ReadResult<Self>> + Send;

    /// Updates the resource in place and returns `plan` with all unknown values set.
    fn update(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<Self::Private>,
        planned_private: Self::PlannedPrivate,
        prior: Self::Model,
        plan: Self::Model,
    ) -> impl Future<Output = Result<(Self::Model, Self::Private), Diagnostics>> + Send;

    /// Deletes the resource. `planned_private` is the result of [`Resource::plan_destroy`].
    ///
    /// In a replacement, `planned_private` is the result of [`Resource::plan_create`] for the new
    /// resource instead. If the resource is replaced because it is tainted, `private` is `None`.
    fn delete(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<Self::Private>,
        planned_private: Self::PlannedPrivate,
        prior: Self::Model,
    ) -> impl Future<Output = Result<(), Diagnostics>> + Send;

    /// Imports the existing resource `id`. Terraform calls [`Resource::read`] afterwards.
    fn import(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        id: &str,
    ) -> impl Future<Output = Result<(Self::Model, Option<Self::Private>), Diagnostics>> + Send
    {
        let _ = (cx, id);
        async {
            Err(Diagnostic::error("Import is not supported")
                .detail("Resources of this type cannot be imported.")
                .into())
        }
    }

    /// Returns the ID for an `import` block with `identity`. Only the model's `identity` attributes
    /// are set. The default requires that there is only one, and that it is the ID.
    fn import_id(&self, identity: &Self::Model) -> Result<String, Diagnostics> {
        only_attribute(identity)
    }

    /// Upgrades the state from an older [`Resource::SCHEMA_VERSION`]. Returns `None` if `version`
    /// is not supported.
    fn upgrade(
        &self,
        version: i64,
        state: serde_json::Map<String, serde_json::Value>,
    ) -> Result<Option<serde_json::Map<String, serde_json::Value>>, Diagnostics> {
        let _ = (version, state);
        Ok(None)
    }

    /// Upgrades the private state from an older [`Resource::PRIVATE_VERSION`]. The default changes
    /// nothing.
    fn upgrade_private(&self, version: u32, private: serde_json::Value) -> serde_json::Value {
        let _ = version;
        private
    }
}

/// Returns the value of an identity that consists of one string or number.
fn only_attribute<M: Model>(identity: &M) -> Result<String, Diagnostics> {
    let (names, identity) = (M::schema().identity().attributes, identity.to_cty());
    let values: Vec<&Cty> = names.keys().map(|name| identity.get(name)).collect();
    match values.as_slice() {
        [Cty::String(id)] => Ok(id.clone()),
        [Cty::Number(id)] => Ok(id.to_string()),
        [Cty::Null] => Err(Diagnostic::error("The identity is null")
            .detail("Set its attribute in the `import` block.")
            .into()),
        _ => Err(Diagnostic::error("Cannot import by identity")
            .detail("The resource does not implement `import_id`. Set `id` in the `import` block.")
            .bug()
            .into()),
    }
}

/// The context of create, update and delete.
pub struct ApplyContext<R: Resource + ?Sized> {
    /// The result of [`Provider::configure`](crate::Provider::configure).
    pub provider_data: Arc<R::ProviderData>,
    /// Cancelled when the user interrupts Terraform. Use it to stop tasks that you spawn. The
    /// operation's own future is dropped.
    pub stop: CancellationToken,
    /// When the operation times out, unless it calls [`ApplyContext::without_timeout`].
    pub deadline: Instant,
    pub(crate) clock: Clock,
    pub(crate) warnings: Warnings,
    /// The state at the last checkpoint.
    pub(crate) checkpoint: Mutex<Option<EncodedState>>,
}

/// The state and private state of a resource, encoded. Both are empty if it does not exist.
#[derive(Default)]
pub(crate) struct EncodedState {
    pub(crate) state: Cty,
    pub(crate) private: Vec<u8>,
}

impl<R: Resource> ApplyContext<R> {
    /// Records what exists now. If the operation does not complete, this becomes the state, with
    /// null for unknown values. Call it whenever something was created, changed or deleted.
    pub fn checkpoint(&self, model: &R::Model, private: &R::Private) {
        match private::encode_state(R::PRIVATE_VERSION, Some(private)) {
            Ok(private) => {
                let state = model.to_cty().unknown_as_null();
                *lock(&self.checkpoint) = Some(EncodedState { state, private });
            }
            Err(error) => self.warn(
                Diagnostic::warning("Cannot save progress")
                    .detail(format!(
                        "The private state cannot be encoded as JSON: {error}."
                    ))
                    .bug(),
            ),
        }
    }

    /// Runs a wait that does not count for the timeout, such as a wait for another resource. Something
    /// else must limit the wait.
    pub async fn without_timeout<T>(&self, wait: impl Future<Output = T>) -> T {
        self.clock.paused(wait).await
    }

    /// Returns when the operation times out, after the calls of [`ApplyContext::without_timeout`]
    /// so far.
    pub fn deadline_after_waits(&self) -> Instant {
        self.clock.deadline()
    }

    /// Shows a warning.
    pub fn warn(&self, diagnostic: Diagnostic) {
        self.warnings.push(diagnostic);
    }
}

impl<R: Resource> fmt::Debug for ApplyContext<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApplyContext")
            .field("deadline", &self.deadline)
            .finish_non_exhaustive()
    }
}
