//! `inferadb_fdb_backup`: a bucket for FoundationDB backups, with an optional replica.
//!
//! | module | content |
//! | --- | --- |
//! | `model`, `validators` | the schema, and checks of single attributes |
//! | `plan` | plans, and checks of several attributes or in the cloud |
//! | `create`, `update`, `delete`, `read`, `import` | the operations |
//! | `data_source` | the data source of the same name |
//! | `kept` | backup stores that a destroy has kept |
//! | `state` | conversions between the model and the cloud |

mod create;
mod data_source;
mod delete;
mod import;
mod kept;
pub(crate) mod keys;
mod model;
mod plan;
mod read;
mod state;
mod update;
mod validators;

use std::future::ready;
use std::time::Duration;

use clouds::shared_read;
use tf_provider::{ApplyContext, DefaultTimeouts, Diagnostics, PlanContext, ReadContext, Resource};

use crate::ownership::ReplacementKey;
use crate::provider_data::ProviderData;
use model::BackupModel;

pub(crate) use data_source::BackupDataSource;

/// The `inferadb_fdb_backup` resource.
pub(crate) struct BackupResource;

impl Resource for BackupResource {
    const NAME: &'static str = "fdb_backup";
    const SCHEMA_VERSION: i64 = 0;
    const PRIVATE_VERSION: u32 = 1;
    const RESUMES_CREATE: bool = true;
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts {
        create: Duration::from_mins(20),
        read: Duration::from_mins(5),
        update: Duration::from_mins(20),
        // Deleting the objects in a bucket can take long.
        delete: Duration::from_hours(1),
    };

    type ProviderData = ProviderData;
    type Model = BackupModel;
    type Private = ();
    type PlannedPrivate = ReplacementKey;

    fn validate(&self, config: &BackupModel, diagnostics: &mut Diagnostics) {
        plan::validate(config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<ProviderData>,
        config: &BackupModel,
        plan: &mut BackupModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        plan::create(cx, config, plan).await
    }

    fn plan_update(
        &self,
        cx: &PlanContext<ProviderData>,
        _private: Option<&()>,
        prior: &BackupModel,
        config: &BackupModel,
        plan: &mut BackupModel,
    ) -> impl Future<Output = Result<ReplacementKey, Diagnostics>> {
        ready(plan::update(cx, prior, config, plan).map(|()| ReplacementKey::default()))
    }

    fn plan_destroy(
        &self,
        cx: &PlanContext<ProviderData>,
        _private: Option<&()>,
        prior: &BackupModel,
    ) -> impl Future<Output = Result<ReplacementKey, Diagnostics>> {
        ready(plan::destroy(cx, prior))
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        _planned_private: ReplacementKey,
        plan: BackupModel,
    ) -> Result<(BackupModel, ()), Diagnostics> {
        cx.provider_data.destructions.begin_apply();
        Ok((Box::pin(create::create(cx, plan)).await?, ()))
    }

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        private: Option<()>,
        state: BackupModel,
    ) -> Result<Option<(BackupModel, Option<()>)>, Diagnostics> {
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
        prior: BackupModel,
        plan: BackupModel,
    ) -> Result<(BackupModel, ()), Diagnostics> {
        Ok((Box::pin(update::update(cx, &prior, plan)).await?, ()))
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        planned_private: ReplacementKey,
        prior: BackupModel,
    ) -> Result<(), Diagnostics> {
        delete::delete(cx, &planned_private, &prior).await
    }

    async fn import(
        &self,
        cx: &ReadContext<ProviderData>,
        id: &str,
    ) -> Result<(BackupModel, Option<()>), Diagnostics> {
        Ok((import::import(cx, id).await?, None))
    }
}
