//! The [`Provider`] trait.

use std::future::Future;
use std::sync::Arc;

use crate::context::ConfigureContext;
use crate::diagnostics::Diagnostics;
use crate::erased::function::ErasedFunction;
use crate::erased::{
    ErasedDataSource, ErasedEphemeralResource, ErasedListResource, ErasedResource,
};
use crate::model::Model;

/// A provider: its configuration, resources, data sources and ephemeral resources. Run it with
/// [`serve()`](crate::serve()).
pub trait Provider: Send + Sync + 'static {
    /// Name of the provider and prefix of its types: `inferadb` for `inferadb_region`.
    const NAME: &'static str;
    /// Full source address in configurations. Defaults to `registry.terraform.io/NAME/NAME`.
    const ADDRESS: Option<&'static str> = None;
    /// Where users report bugs. Errors that are caused by a bug in the provider refer to it.
    const ISSUES_URL: Option<&'static str> = None;
    /// A paragraph for the message that the program prints if a user starts it by hand.
    const USAGE: Option<&'static str> = None;
    /// Crates or modules whose log level follows `TF_LOG`. All others log warnings and errors only,
    /// because libraries can log secrets at lower levels.
    const LOG_TARGETS: &'static [&'static str] = &[];
    /// Crates or modules that log nothing, for example because they log errors that the provider
    /// handles.
    const MUTED_LOG_TARGETS: &'static [&'static str] = &[];
    /// Whether `terraform destroy` succeeds although the configuration has errors.
    ///
    /// Terraform first creates a normal plan and discards it, but stops if that has an error. With
    /// `true`, the errors of resources in that plan, and those of opening ephemeral resources,
    /// become warnings. To recognize a destroy, the provider reads the command line of its parent
    /// process. With `--debug`, set `TF_CLI_ARGS=-destroy` in the provider's environment instead.
    const DESTROYS_DESPITE_ERRORS: bool = false;

    /// The `provider` block.
    type Config: Model;
    /// Data that all resources, data sources and ephemeral resources share, such as API clients.
    type ProviderData: Send + Sync + 'static;

    /// Validates attributes that depend on each other. Accept values that are unknown: they are
    /// validated again later.
    fn validate(&self, config: &Self::Config, diagnostics: &mut Diagnostics) {
        let _ = (config, diagnostics);
    }

    /// Creates the provider data. Values can be unknown in a plan, but not in an apply.
    fn configure(
        &self,
        cx: &ConfigureContext,
        config: Self::Config,
    ) -> impl Future<Output = Result<Arc<Self::ProviderData>, Diagnostics>> + Send;

    /// Returns the resources. Wrap each in [`resource()`](crate::resource()).
    fn resources() -> Vec<Box<dyn ErasedResource<Self::ProviderData>>>;

    /// Returns the data sources. Wrap each in [`data_source()`](crate::data_source()).
    fn data_sources() -> Vec<Box<dyn ErasedDataSource<Self::ProviderData>>> {
        Vec::new()
    }

    /// Returns the list resources. Wrap each in [`list_resource()`](crate::list_resource()).
    fn list_resources() -> Vec<Box<dyn ErasedListResource<Self::ProviderData>>> {
        Vec::new()
    }

    /// Returns the functions. Create each with [`function()`](crate::function()).
    fn functions() -> Vec<ErasedFunction> {
        Vec::new()
    }

    /// Returns the ephemeral resources. Wrap each in
    /// [`ephemeral_resource()`](crate::ephemeral_resource()).
    fn ephemeral_resources() -> Vec<Box<dyn ErasedEphemeralResource<Self::ProviderData>>> {
        Vec::new()
    }
}
