//! Plans of `inferadb_fdb_backup`.
//!
//! `config` has the checks that need only the configuration, `cloud` those that read the cloud, and
//! `replica` plans the replica. Checks pass while a value that they need is unknown. Terraform
//! repeats them when it is known.

mod cloud;
mod config;
mod replica;

use clouds::{ResourceKind, Support};
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

pub(super) use self::cloud::check_bucket_name;
pub(super) use self::config::{check_protection, validate};
use super::model::BackupModel;
use super::state::{bucket_cloud, member_id, replacement_key};
use crate::ownership::{self, READY, ReplacementKey};
use crate::provider_data::ProviderData;
use crate::tags::check_all;

/// Plans a new backup store.
pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    config: &BackupModel,
    plan: &mut BackupModel,
) -> Result<ReplacementKey, Diagnostics> {
    set_computed(&cx.provider_data, config, plan)?;
    for warning in config::retention_warnings(None, plan) {
        cx.warn(warning);
    }
    plan.environment = cx.provider_data.environment().clone();
    if plan.region_id.as_str().is_none()
        || plan.name.as_str().is_none()
        || plan.cloud_region.is_unknown()
    {
        return Ok(ReplacementKey::default());
    }
    let id = member_id(plan)?;
    // The provider's `environment` can still be unknown.
    plan.environment = id.region.environment.as_str().into();
    plan.id = id.to_string().into();
    cx.provider_data
        .check_environment(&id.to_string(), &id.region.environment, "`region_id`")
        .map_err(|error| error.at(path!("region_id")))?;
    cx.provider_data
        .planned
        .add_create(ResourceKind::Backup, &id.to_string())?;

    let Some(connection) = cx
        .provider_data
        .connection_if_known(&id.region.cloud_region)
        .await?
    else {
        return Ok(ReplacementKey::default());
    };
    plan.account_id = connection.account_id.as_str().into();
    cloud::check_existing(cx, &connection, &id).await?;
    if let Support::Unsupported(reason) = id
        .region
        .cloud_region
        .descriptor()
        .capabilities
        .durable_backups
    {
        let cloud = id.region.cloud_region.provider_type;
        cx.warn(
            Diagnostic::warning(format!("Backup stores on `{cloud}` are for tests only"))
                .detail(reason),
        );
    }
    Ok(replacement_key(&id))
}

/// Plans the update or the replacement of a backup store.
pub(super) fn update(
    cx: &PlanContext<ProviderData>,
    prior: &BackupModel,
    config: &BackupModel,
    plan: &mut BackupModel,
) -> Result<(), Diagnostics> {
    let id = prior.id.require("id")?;
    cx.provider_data
        .check_state_environment(id, &prior.environment)?;
    // `read` does this too, but Terraform does not call it with `-refresh=false`.
    cx.provider_data
        .planned
        .add_state(prior.ownership_id.require("ownership_id")?);
    let is_replaced = config.name != prior.name
        || config.region_id != prior.region_id
        || config.cloud_region != prior.cloud_region;
    if is_replaced {
        check_protection(prior)?;
        let new_id = member_id(plan).ok().map(|id| id.to_string());
        cx.provider_data
            .destructions
            .add_replacement(ResourceKind::Backup, id, new_id)?;
    }
    set_computed(&cx.provider_data, config, plan)?;
    replica::keep_region_name(prior, plan);
    if prior.host.is_null() {
        plan.host = Value::unknown();
        plan.url = Value::unknown();
    }
    replica::plan_role(prior, plan);
    if !is_replaced {
        replica::plan_former_replicas(cx, prior, plan)?;
    }
    for warning in config::retention_warnings(Some(prior), plan) {
        cx.warn(warning);
    }
    Ok(())
}

/// Plans the deletion of a backup store.
pub(super) fn destroy(
    cx: &PlanContext<ProviderData>,
    prior: &BackupModel,
) -> Result<ReplacementKey, Diagnostics> {
    check_protection(prior)?;
    ownership::plan_destroy(cx, ResourceKind::Backup, prior.id.require("id")?)?;
    Ok(ReplacementKey::default())
}

/// Sets the computed attributes to their values after the apply.
fn set_computed(
    provider: &ProviderData,
    config: &BackupModel,
    plan: &mut BackupModel,
) -> Result<(), Diagnostic> {
    plan.status = READY.into();
    plan.drift = Value::Known(Vec::new());
    plan.bucket = plan.name.clone();
    plan.tags_all = provider.tags_all(&plan.tags);
    check_all(&plan.tags_all, bucket_cloud(plan))?;
    replica::plan_bucket(config, plan)
}
