//! Terraform's operations on `inferadb_cluster`. They turn its values into a spec, and what
//! `execute` has done into a state.

pub(super) mod adoption;
mod cas;
mod cluster_hold;
mod copies;
mod create;
mod delete;
mod drift;
mod group_drift;
mod import;
mod infrastructure;
mod inventory;
mod listed;
mod moves;
mod newer_versions;
mod plan;
mod read;
mod running_nodes;
mod semantic_equality;
mod token_issuer;
mod unchecked;
mod update;
mod volumes;
mod without_control_plane;

pub(super) mod conditions;
pub(super) mod data_source;

use std::time::Duration;

use clouds::{ResourceKind, shared_read};
use tf_provider::{
    ApplyContext, DefaultTimeouts, Diagnostics, PlanContext, ReadContext, Resource, Value,
};

use crate::cluster::model::ClusterModel;
use crate::cluster::state::private::{ClusterPrivate, PlannedPrivate};
use crate::ownership;
use crate::provider_data::ProviderData;

/// The `inferadb_cluster` resource.
pub(crate) struct ClusterResource;

fn for_state((state, private): (ClusterModel, ClusterPrivate)) -> (ClusterModel, ClusterPrivate) {
    let private = private.for_state(&state);
    (state, private)
}

impl Resource for ClusterResource {
    const NAME: &'static str = "cluster";
    const SCHEMA_VERSION: i64 = 1;
    const PRIVATE_VERSION: u32 = 1;
    const RESUMES_CREATE: bool = true;
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts {
        create: Duration::from_hours(1),
        read: Duration::from_mins(5),
        update: Duration::from_hours(2),
        delete: Duration::from_mins(30),
    };

    type ProviderData = ProviderData;
    type Model = ClusterModel;
    type Private = ClusterPrivate;
    type PlannedPrivate = PlannedPrivate;

    /// Version 1 only adds optional attributes, which are null in older states.
    fn upgrade(
        &self,
        version: i64,
        state: serde_json::Map<String, serde_json::Value>,
    ) -> Result<Option<serde_json::Map<String, serde_json::Value>>, Diagnostics> {
        Ok((version == 0).then_some(state))
    }

    fn validate(&self, config: &ClusterModel, diagnostics: &mut Diagnostics) {
        plan::config::validate(config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<ProviderData>,
        config: &ClusterModel,
        plan: &mut ClusterModel,
    ) -> Result<PlannedPrivate, Diagnostics> {
        cx.provider_data
            .safeguards
            .require_global_services("create a cluster")?;
        if let Some(id) = config.configured_id() {
            cx.label_warnings(&id);
        }
        semantic_equality::use_config(config, plan);
        plan::listed::prepare(cx, None, plan).await?;
        plan::adoption::check_existing(cx, plan).await?;
        let replacement = Box::pin(plan::create(cx, config, plan)).await?;
        Ok(PlannedPrivate {
            replacement,
            ..Box::pin(plan::erasures::plan(cx, None, plan)).await?
        })
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<ProviderData>,
        private: Option<&ClusterPrivate>,
        prior: &ClusterModel,
        config: &ClusterModel,
        plan: &mut ClusterModel,
    ) -> Result<PlannedPrivate, Diagnostics> {
        let id = prior.id.require("id")?;
        cx.label_warnings(id);
        if private.is_some_and(|private| private.baseline.is_some()) {
            cx.provider_data.gate.resumes(id);
        }
        let private = Box::pin(plan::keys::with_keyring(cx, private, prior)).await?;
        let private = private.map(|private| moves::plan(cx, private, config));
        let private = private.as_deref();
        semantic_equality::use_config(config, plan);
        newer_versions::keep(cx, prior, plan);
        semantic_equality::keep_equal(
            private.and_then(ClusterPrivate::bundle),
            config,
            prior,
            plan,
        );
        let known = private.map_or_default(|private| private.machines.clone());
        plan::listed::prepare(cx, Some((prior, &known)), plan).await?;
        let mut approval = Box::pin(plan::update(cx, private, prior, config, plan)).await?;
        let planned = Box::pin(plan::erasures::plan(cx, Some((prior, private)), plan)).await?;
        if let Some(approval) = &mut approval {
            planned
                .erasures
                .installs
                .iter()
                .for_each(|node| approval.allow_reboot(node));
        }
        if plan.cloud_integration != prior.cloud_integration
            || plan.oidc_issuer_url != prior.oidc_issuer_url
            || plan.aws != prior.aws
        {
            cx.provider_data.safeguards.require_global_services(
                "change `cloud_integration`, `oidc_issuer_url` or `aws`",
            )?;
        }
        // The plan during the apply could have different steps than this one, which Terraform would
        // refuse.
        if !cx.is_config_known || plan.tags_all.is_unknown() {
            plan.rollout = Value::unknown();
        }
        if plan.stored() == *prior {
            cx.provider_data.gate.cancel(id);
        }
        Ok(PlannedPrivate {
            approval,
            ..planned
        })
    }

    async fn plan_destroy(
        &self,
        cx: &PlanContext<ProviderData>,
        private: Option<&ClusterPrivate>,
        prior: &ClusterModel,
    ) -> Result<PlannedPrivate, Diagnostics> {
        cx.provider_data
            .safeguards
            .require_global_services("delete a cluster")?;
        delete::check_protection(prior)?;
        let id = prior.id.require("id")?;
        cx.label_warnings(id);
        cluster_hold::check_plan(cx, private, prior)?;
        ownership::plan_destroy(cx, ResourceKind::Cluster, id)?;
        volumes::warn_before_destroy(cx, prior).await;
        Ok(PlannedPrivate {
            erasures: plan::erasures::plan_destroy(cx, private, prior),
            ..PlannedPrivate::default()
        })
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        planned_private: PlannedPrivate,
        plan: ClusterModel,
    ) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
        cx.provider_data.destructions.begin_apply();
        let plan = plan::erasures::settle(plan, &planned_private);
        Box::pin(create::create(cx, &planned_private.erasures, plan))
            .await
            .map(for_state)
    }

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        private: Option<ClusterPrivate>,
        state: ClusterModel,
    ) -> Result<Option<(ClusterModel, Option<ClusterPrivate>)>, Diagnostics> {
        let refreshed = shared_read::refresh(Box::pin(read::read(cx, private, state))).await?;
        Ok(refreshed
            .map(for_state)
            .map(|(state, private)| (state, Some(private))))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<ClusterPrivate>,
        planned_private: PlannedPrivate,
        prior: ClusterModel,
        plan: ClusterModel,
    ) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
        let plan = plan::erasures::settle(plan, &planned_private);
        Box::pin(update::update(
            cx,
            private.unwrap_or_default(),
            planned_private,
            prior,
            plan,
        ))
        .await
        .map(for_state)
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<ClusterPrivate>,
        planned_private: PlannedPrivate,
        prior: ClusterModel,
    ) -> Result<(), Diagnostics> {
        Box::pin(delete::delete(
            cx,
            &planned_private,
            &private.unwrap_or_default(),
            &prior,
        ))
        .await
    }

    async fn import(
        &self,
        cx: &ReadContext<ProviderData>,
        id: &str,
    ) -> Result<(ClusterModel, Option<ClusterPrivate>), Diagnostics> {
        let (state, private) = for_state(Box::pin(import::import(cx, id)).await?);
        Ok((state, Some(private)))
    }
}
