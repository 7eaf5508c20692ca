//! `inferadb_region`: the network, ingress load balancer and DNS records of a region.
//!
//! | module | content |
//! | --- | --- |
//! | `model`, `validators` | the schema, and checks of single attributes |
//! | `plan` | plans, and checks of several attributes or in the cloud |
//! | `create`, `update`, `delete`, `read`, `import` | the operations |
//! | `data_source` | the data source of the same name |
//! | `spec`, `state`, `dns_blocks` | conversions from the model to the cloud, and back |

mod create;
mod data_source;
mod delete;
mod dns_blocks;
mod external_dns;
mod import;
mod model;
mod plan;
mod read;
mod spec;
mod state;
mod update;
mod validators;

use std::future::ready;
use std::time::Duration;

use clouds::shared_read;
use tf_provider::{ApplyContext, DefaultTimeouts, Diagnostics, PlanContext, ReadContext, Resource};

use crate::ownership::ReplacementKey;
use crate::provider_data::ProviderData;
use model::RegionModel;

pub(crate) use data_source::RegionDataSource;

/// The `inferadb_region` resource.
pub(crate) struct RegionResource;

impl Resource for RegionResource {
    const NAME: &'static str = "region";
    const SCHEMA_VERSION: i64 = 0;
    const PRIVATE_VERSION: u32 = 1;
    const RESUMES_CREATE: bool = true;
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts {
        create: Duration::from_mins(30),
        read: Duration::from_mins(5),
        update: Duration::from_mins(30),
        delete: Duration::from_mins(30),
    };

    type ProviderData = ProviderData;
    type Model = RegionModel;
    type Private = ();
    type PlannedPrivate = ReplacementKey;

    fn validate(&self, config: &RegionModel, diagnostics: &mut Diagnostics) {
        plan::validate(config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<ProviderData>,
        config: &RegionModel,
        plan: &mut RegionModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        cx.provider_data
            .safeguards
            .require_global_services("create a region")?;
        plan::create(cx, config, plan).await
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<ProviderData>,
        _private: Option<&()>,
        prior: &RegionModel,
        config: &RegionModel,
        plan: &mut RegionModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        plan::update(cx, prior, config, plan).await?;
        Ok(ReplacementKey::default())
    }

    fn plan_destroy(
        &self,
        cx: &PlanContext<ProviderData>,
        _private: Option<&()>,
        prior: &RegionModel,
    ) -> impl Future<Output = Result<ReplacementKey, Diagnostics>> {
        ready(plan::destroy(cx, prior))
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        _planned_private: ReplacementKey,
        plan: RegionModel,
    ) -> Result<(RegionModel, ()), Diagnostics> {
        cx.provider_data.destructions.begin_apply();
        Ok((Box::pin(create::create(cx, plan)).await?, ()))
    }

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        private: Option<()>,
        state: RegionModel,
    ) -> Result<Option<(RegionModel, Option<()>)>, Diagnostics> {
        if let Some(warning) = cx
            .provider_data
            .safeguards
            .skipped("the region and its DNS records")
        {
            cx.warn(warning);
            return Ok(Some((state, private)));
        }
        // Return the private data unchanged, because Terraform would count a change as drift.
        Ok(shared_read::refresh(Box::pin(read::read(cx, state)))
            .await?
            .map(|model| (model, private)))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        _planned_private: ReplacementKey,
        prior: RegionModel,
        plan: RegionModel,
    ) -> Result<(RegionModel, ()), Diagnostics> {
        Ok((Box::pin(update::update(cx, &prior, plan)).await?, ()))
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        planned_private: ReplacementKey,
        prior: RegionModel,
    ) -> Result<(), Diagnostics> {
        delete::delete(cx, &planned_private, &prior).await
    }

    async fn import(
        &self,
        cx: &ReadContext<ProviderData>,
        id: &str,
    ) -> Result<(RegionModel, Option<()>), Diagnostics> {
        Ok((import::import(cx, id).await?, None))
    }
}
