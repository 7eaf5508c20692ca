//! Decodes requests for a [`ListResource`], and runs it with its timeout.

use std::sync::Arc;

use futures_util::future::BoxFuture;

use super::{ErasedListResource, OperationResult, RequestContext};
use crate::context::ReadContext;
use crate::cty::Cty;
use crate::diagnostics::Diagnostics;
use crate::list_resource::ListResource;
use crate::model::{BlockValue, decode};
use crate::plan;
use crate::schema::Block;
use crate::validation::validate_config;

/// Wraps a list resource for [`Provider::list_resources`](crate::Provider::list_resources).
pub fn list_resource<L: ListResource>(list: L) -> Box<dyn ErasedListResource<L::ProviderData>> {
    Box::new(ListResourceAdapter {
        block: L::Model::schema(),
        list,
    })
}

struct ListResourceAdapter<L> {
    block: Block,
    list: L,
}

impl<L: ListResource> ErasedListResource<L::ProviderData> for ListResourceAdapter<L> {
    fn name(&self) -> &'static str {
        L::NAME
    }

    fn block(&self) -> &Block {
        &self.block
    }

    fn validate(&self, config: Cty) -> Diagnostics {
        validate_config::<L::Model>(&self.block, config, |_, _| {})
    }

    fn list(
        &self,
        request_cx: RequestContext<L::ProviderData>,
        config: Cty,
    ) -> BoxFuture<'_, OperationResult<Vec<String>>> {
        Box::pin(async move {
            let description = format!("Listing `{}`", request_cx.type_name);
            let config = plan::with_defaults(&self.block, &config);
            let list =
                |cx: Arc<ReadContext<_>>| async move { self.list.list(&cx, decode(config)?).await };
            request_cx
                .run_read_only(&description, L::TIMEOUT, list)
                .await
        })
    }
}
