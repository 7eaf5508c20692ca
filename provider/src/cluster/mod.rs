//! `inferadb_cluster`: a Kubernetes cluster on Talos Linux.
//!
//! To follow an apply, start with `create` or `update`. They call the steps below in order.
//!
//! | module | content |
//! | --- | --- |
//! | `model`, `validators` | the schema, and checks of single attributes |
//! | `plan`, `semantic_equality` | plans with their checks, and values that mean the same |
//! | `create`, `update`, `delete`, `read`, `import` | the operations |
//! | `data_source`, `conditions` | the data source `inferadb_cluster`, and its checks of the cluster's health |
//! | `existing` | finds a cluster without its state, for credentials and the data source |
//! | `running_nodes`, `newer_versions` | what the nodes run, and versions that were upgraded outside Terraform |
//! | `unfinished_nodes` | nodes that an interrupted apply has left unfinished |
//! | `observations` | what a refresh observes for the plan, such as unhealthy nodes |
//! | `desired`, `reconcile` | the planned nodes, and their comparison with the existing machines |
//! | `machines`, `copies` | tags and addresses of machines, and machines that only have the tags of a node |
//! | `machine_config`, `secrets`, `credentials`, `endpoints` | Talos machine configs, the cluster's secrets, admin certificates, API addresses |
//! | `state`, `region_context`, `cluster_context` | what the steps share: the recorded state, the region, the cluster and its clients |
//! | `provision`, `load_balancers`, `bootstrap` | steps that create machines, register them, and wait for a healthy cluster |
//! | `reachability` | fails early if Terraform cannot reach the nodes of a private region |
//! | `extensions` | system extensions, and the images that new nodes boot with them |
//! | `cloud_controller`, `token_issuer`, `enable_integration` | `cloud_integration`: the cloud controller manager, the issuer of tokens for IAM roles, and both for a running cluster |
//! | `volumes` | the volumes that a destroy keeps or deletes |
//! | `groups` | spot and autoscaling pools, whose nodes the cloud launches |
//! | `etcd_snapshots`, `restore` | snapshots of etcd before changes, and new clusters from a snapshot |
//! | `upgrade_talos`, `upgrade_in_place`, `upgrade_kubernetes` | upgrades of a running cluster |
//! | `rolling_update`, `availability`, `change_disks`, `labels`, `taints` | steps that update the nodes of a running cluster |
//! | `scale`, `shrink_control_plane`, `replace_nodes`, `join`, `remove_node`, `repair`, `lost_machines` | steps that create, replace and delete them |

mod availability;
mod bootstrap;
mod change_disks;
mod cloud_controller;
mod cluster_context;
mod conditions;
mod copies;
mod create;
mod credentials;
mod data_source;
mod delete;
mod desired;
mod enable_integration;
mod endpoints;
mod etcd_snapshots;
mod existing;
mod extensions;
mod groups;
mod import;
mod join;
mod labels;
mod load_balancers;
mod lost_machines;
mod machine_config;
mod machines;
mod model;
mod newer_versions;
mod observations;
mod plan;
mod provision;
mod reachability;
mod read;
mod reconcile;
mod region_context;
mod remove_node;
mod repair;
mod replace_nodes;
mod restore;
mod rolling_update;
mod running_nodes;
mod scale;
mod secrets;
mod semantic_equality;
mod shrink_control_plane;
mod state;
mod taints;
mod token_issuer;
mod unfinished_nodes;
mod update;
mod upgrade_in_place;
mod upgrade_kubernetes;
mod upgrade_talos;
mod validators;
mod volumes;

use std::time::Duration;

use tf_provider::{ApplyContext, DefaultTimeouts, Diagnostics, PlanContext, ReadContext, Resource, Timeouts, Value};

use crate::ownership::ReplacementKey;
use crate::provider_data::ProviderData;
use model::ClusterModel;
use state::ClusterPrivate;

pub(crate) use conditions::conditions_as_json;
pub(crate) use data_source::ClusterDataSource;
pub(crate) use endpoints::{endpoint, host};
pub(crate) use existing::ExistingCluster;
pub(crate) use machines::talos_addresses;

/// The `inferadb_cluster` resource.
pub(crate) struct ClusterResource;

impl Resource for ClusterResource {
    const NAME: &'static str = "cluster";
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
    type PlannedPrivate = ReplacementKey;

    fn timeouts(model: &ClusterModel) -> &Value<Timeouts> {
        &model.timeouts
    }

    fn validate(&self, config: &ClusterModel, diagnostics: &mut Diagnostics) {
        plan::validate(config, diagnostics);
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<ProviderData>,
        config: &ClusterModel,
        plan: &mut ClusterModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        semantic_equality::use_config(config, plan);
        Box::pin(plan::create(cx, config, plan)).await
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<ProviderData>,
        private: Option<&ClusterPrivate>,
        prior: &ClusterModel,
        config: &ClusterModel,
        plan: &mut ClusterModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        semantic_equality::use_config(config, plan);
        newer_versions::keep(cx, prior, plan);
        semantic_equality::keep_equal(private.and_then(|private| private.bundle.as_ref()), config, prior, plan);
        Box::pin(plan::update(cx, private, prior, config, plan)).await?;
        Ok(ReplacementKey::default())
    }

    async fn plan_destroy(
        &self,
        cx: &PlanContext<ProviderData>,
        _private: Option<&ClusterPrivate>,
        prior: &ClusterModel,
    ) -> Result<ReplacementKey, Diagnostics> {
        delete::check_protection(prior)?;
        volumes::warn_before_destroy(cx, prior).await;
        Ok(ReplacementKey::default())
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        _planned_private: ReplacementKey,
        plan: ClusterModel,
    ) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
        Box::pin(create::create(cx, plan)).await
    }

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        private: Option<ClusterPrivate>,
        state: ClusterModel,
    ) -> Result<Option<(ClusterModel, Option<ClusterPrivate>)>, Diagnostics> {
        Box::pin(read::read(cx, private, state)).await
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<ClusterPrivate>,
        _planned_private: ReplacementKey,
        prior: ClusterModel,
        plan: ClusterModel,
    ) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
        Box::pin(update::update(cx, private, prior, plan)).await
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<ClusterPrivate>,
        planned_private: ReplacementKey,
        prior: ClusterModel,
    ) -> Result<(), Diagnostics> {
        delete::delete(cx, &planned_private, &prior).await
    }

    async fn import(
        &self,
        cx: &ReadContext<ProviderData>,
        id: &str,
    ) -> Result<(ClusterModel, Option<ClusterPrivate>), Diagnostics> {
        let (state, private) = Box::pin(import::import(cx, id)).await?;
        Ok((state, Some(private)))
    }
}
