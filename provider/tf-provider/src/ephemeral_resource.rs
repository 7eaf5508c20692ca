//! The [`EphemeralResource`] trait.

use std::future::Future;
use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::context::ReadContext;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::Model;

/// The result of [`EphemeralResource::open`]: the data, and its [`Lease`].
pub type OpenResult<R> = Result<
    (
        <R as EphemeralResource>::Model,
        Lease<<R as EphemeralResource>::Private>,
    ),
    Diagnostics,
>;

/// An ephemeral resource: data that exists only during a run, such as a short-lived password.
/// Terraform stores it neither in the state nor in a plan. Methods can be `async fn`.
///
/// Each plan and each apply opens the resource and closes it after the last use. If a configured
/// value is unknown in the plan, only the apply opens it.
pub trait EphemeralResource: Send + Sync + 'static {
    /// Name of the type without the provider's prefix.
    const NAME: &'static str;
    /// Timeout of an open and of a renewal.
    const TIMEOUT: Duration = Duration::from_mins(5);

    /// The provider's [`ProviderData`](crate::Provider::ProviderData).
    type ProviderData: Send + Sync + 'static;
    /// The `ephemeral` block.
    type Model: Model;
    /// Data for renewals and the close, such as the ID of a session. Terraform keeps it in memory.
    type Private: Serialize + DeserializeOwned + Send + Sync;

    /// Validates attributes that depend on each other. Accept values that are unknown: they are
    /// validated again later.
    fn validate(&self, config: &Self::Model, diagnostics: &mut Diagnostics) {
        let _ = (config, diagnostics);
    }

    /// Opens the resource and returns `config` with its computed attributes set. All values of
    /// `config` are known, and defaults are applied. During `terraform destroy`, an error becomes a
    /// warning, and the computed attributes are null.
    fn open(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        config: Self::Model,
    ) -> impl Future<Output = OpenResult<Self>> + Send;

    /// Renews the resource at [`Lease::renew_at`]. Its data cannot change.
    fn renew(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        private: Self::Private,
    ) -> impl Future<Output = Result<Lease<Self::Private>, Diagnostics>> + Send {
        let _ = (cx, private);
        async {
            Err(Diagnostic::error("Renewal is not supported")
                .detail("`renew_at` is set, but `renew` is missing.")
                .bug()
                .into())
        }
    }

    /// Closes the resource, also after an interrupt. Times out after 10 seconds, because OpenTofu
    /// does not wait longer.
    fn close(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        private: Self::Private,
    ) -> impl Future<Output = Result<(), Diagnostics>> + Send {
        let _ = (cx, private);
        async { Ok(()) }
    }
}

/// How long an open ephemeral resource is valid.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lease<T> {
    /// Time at which Terraform calls [`EphemeralResource::renew`]. Set it to a few minutes before
    /// the data expires, or to `None` if the data needs no renewal.
    pub renew_at: Option<SystemTime>,
    /// Data for the next renewal and the close.
    pub private: T,
}
