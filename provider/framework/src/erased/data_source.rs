//! Decodes requests for a [`DataSource`], runs it with its timeout, and encodes the result.

use futures_util::future::BoxFuture;

use super::{ErasedDataSource, NOTHING_CHANGED, RequestContext};
use crate::context::{ReadContext, Warnings};
use crate::cty::Cty;
use crate::data_source::DataSource;
use crate::diagnostics::Diagnostics;
use crate::model::{BlockValue, decode};
use crate::runner::Runner;
use crate::schema::Block;
use crate::validation::validate_config;
use crate::{consistency, plan};

/// Wraps a data source for [`Provider::data_sources`](crate::Provider::data_sources).
pub fn data_source<D: DataSource>(data_source: D) -> Box<dyn ErasedDataSource<D::ProviderData>> {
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
            let runner = Runner {
                description: &description,
                advice: NOTHING_CHANGED,
                timeout_advice: None,
                timeout: D::TIMEOUT,
                stop: &request_cx.stop,
            };
            let cx = ReadContext {
                provider_data: request_cx.provider_data,
                stop: request_cx.stop.clone(),
                deadline: runner.deadline(),
                warnings: Warnings::default(),
            };
            let config = plan::with_defaults(&self.block, &config);
            let result = runner
                .run(async {
                    let state = self.data_source.read(&cx, decode(config)?).await?.to_cty();
                    consistency::check_known(&self.block, &state)?;
                    Ok(state)
                })
                .await;
            let mut diagnostics = cx.warnings.take();
            match result {
                Ok(state) => Ok((state, diagnostics)),
                Err(errors) => {
                    diagnostics.extend(errors);
                    Err(diagnostics)
                }
            }
        })
    }
}
