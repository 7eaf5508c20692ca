//! The [`DataSource`] trait.

use std::future::Future;
use std::time::Duration;

use crate::context::ReadContext;
use crate::diagnostics::Diagnostics;
use crate::model::Model;

/// A data source. Methods can be `async fn`.
pub trait DataSource: Send + Sync + 'static {
    /// Name of the type without the provider's prefix.
    const NAME: &'static str;
    /// Timeout of a read.
    const TIMEOUT: Duration = Duration::from_mins(5);

    /// The provider's [`ProviderData`](crate::Provider::ProviderData).
    type ProviderData: Send + Sync + 'static;
    /// The `data` block.
    type Model: Model;

    /// Validates attributes that depend on each other. Accept values that are unknown: they are
    /// validated again later.
    fn validate(&self, config: &Self::Model, diagnostics: &mut Diagnostics) {
        let _ = (config, diagnostics);
    }

    /// Reads the data source and returns `config` with its computed attributes set. All values of
    /// `config` are known, and defaults are applied.
    fn read(
        &self,
        cx: &ReadContext<Self::ProviderData>,
        config: Self::Model,
    ) -> impl Future<Output = Result<Self::Model, Diagnostics>> + Send;
}
