//! A provider without a backend, with the corner cases of Terraform's values and plans. The tests
//! also build it outside of the workspace, so it uses only the framework, Tokio and `serde_json`.

#![expect(
    clippy::unused_async_trait_impl,
    reason = "it has no backend to wait for, but must use `async fn` as real providers do"
)]

mod account;
mod functions;
mod values;

use std::process::ExitCode;
use std::sync::Arc;

use tf_provider::{
    ConfigureContext, Diagnostics, ErasedFunction, ErasedListResource, ErasedResource, Model,
    Provider, function, list_resource, resource,
};

/// No settings.
#[derive(Model, Clone, PartialEq)]
struct Config {}

struct Edge;

impl Provider for Edge {
    const NAME: &'static str = "edge";
    type Config = Config;
    type ProviderData = ();

    async fn configure(&self, _: &ConfigureContext, _: Config) -> Result<Arc<()>, Diagnostics> {
        Ok(Arc::new(()))
    }

    fn resources() -> Vec<Box<dyn ErasedResource<()>>> {
        let mut resources = vec![
            resource(values::ValuesResource),
            resource(account::Accounts),
        ];
        if std::env::var_os("EDGE_WITH_TWIN").is_some() {
            resources.push(resource(account::Accounts));
        }
        resources
    }

    fn list_resources() -> Vec<Box<dyn ErasedListResource<()>>> {
        vec![list_resource(account::Accounts)]
    }

    fn functions() -> Vec<ErasedFunction> {
        vec![function::<functions::Sum>(), function::<functions::Wrap>()]
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    tf_provider::serve(Edge).await
}
