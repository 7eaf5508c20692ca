//! The [`ListResource`] trait.

use std::future::Future;
use std::time::Duration;

use crate::context::ReadContext;
use crate::diagnostics::Diagnostics;
use crate::model::Model;

/// Finds existing resources for `terraform query`. Methods can be `async fn`.
///
/// The managed resource of the same name needs `identity` attributes and an import. The framework
/// imports each result, and warns about those that fail. It leaves out sensitive attributes,
/// because the command prints its results.
pub trait ListResource: Send + Sync + 'static {
    /// Name of the managed resource's type, without the provider's prefix.
    const NAME: &'static str;
    /// Timeout of [`ListResource::list`].
    const TIMEOUT: Duration = Duration::from_mins(5);

    /// The provider's [`ProviderData`](crate::Provider::ProviderData).
    type ProviderData: Send + Sync + 'static;
    /// The block `config` in the `list` block.
    type Model: Model;

    /// Returns the IDs with which the resources can be imported. Defaults are applied to `config`.
    fn list(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        config: Self::Model,
    ) -> impl Future<Output = Result<Vec<String>, Diagnostics>> + Send;
}
