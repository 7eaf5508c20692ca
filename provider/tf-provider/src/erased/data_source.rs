//! Decodes requests for a [`DataSource`], runs it with its timeout, and encodes the result.

use std::sync::Arc;

use futures_util::future::BoxFuture;

use super::{ErasedDataSource, RequestContext};
use crate::context::ReadContext;
use crate::cty::Cty;
use crate::data_source::DataSource;
use crate::definition::{OF_DATA_SOURCES, forbid_meta_arguments};
use crate::diagnostics::Diagnostics;
use crate::model::{BlockValue, Model, decode};
use crate::schema::Block;
use crate::transform::keep_spelling;
use crate::validation::validate_config;
use crate::{consistency, plan};

/// Wraps a data source for [`Provider::data_sources`](crate::Provider::data_sources).
pub fn data_source<D: DataSource>(data_source: D) -> Box<dyn ErasedDataSource<D::ProviderData>> {
    const { forbid_meta_arguments(D::Model::FIELDS, OF_DATA_SOURCES) };
    Box::new(DataSourceAdapter {
        block: D::Model::schema(),
        data_source,
    })
}

struct DataSourceAdapter<D> {
    block: Block,
    data_source: D,
}

impl<D: DataSource> ErasedDataSource<D::ProviderData> for DataSourceAdapter<D> {
    fn name(&self) -> &'static str {
        D::NAME
    }

    fn block(&self) -> &Block {
        &self.block
    }

    fn validate(&self, config: Cty) -> Diagnostics {
        validate_config::<D::Model>(&self.block, config, |model, diagnostics| {
            self.data_source.validate(model, diagnostics);
        })
    }

    fn read(
        &self,
        request_cx: RequestContext<D::ProviderData>,
        config: Cty,
    ) -> BoxFuture<'_, Result<(Cty, Diagnostics), Diagnostics>> {
        Box::pin(async move {
            let description = format!("Reading the data source `{}`", request_cx.type_name);
            let config = plan::with_defaults(&self.block, &config);
            let read = |cx: Arc<ReadContext<_>>| async move {
                let model = self.data_source.read(&cx, decode(config.clone())?).await?;
                let state = keep_spelling(&self.block, &config, &model.to_cty());
                consistency::check_known(&self.block, &state)?;
                Ok(state)
            };
            request_cx
                .run_read_only(&description, D::TIMEOUT, read)
                .await
        })
    }
}
