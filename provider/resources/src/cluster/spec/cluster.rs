//! The configuration of a cluster without Terraform's unknown and null values.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::ProviderType;
use planner::{NodeName, Trust};
use sha2::{Digest, Sha256};
use talos::client::AfterReset;
use talos::config::MachineConfig;
use talos::kubernetes::HealthCheck;
use talos::secrets::SecretsBundle;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics, Value};
use zeroize::Zeroizing;

use super::groups::{DesiredGroup, desired_groups};
use super::installation::Installation;
use super::machine_config::{ConfigGenerator, ConfigInput, PLACEHOLDER_ZONE};
use super::nodes::{DesiredNode, desired_nodes};
use super::snapshots::SnapshotSettings;
use crate::cloud_blocks::Setting;
use crate::cluster::model::{self, ClusterModel, WorkerPool, parse_region_id};
use crate::ids::MemberId;
use crate::values::{string_map, string_set};

/// What a cluster should be.
#[derive(Clone)]
pub(crate) struct Spec {
    pub(crate) id: MemberId,
    pub(crate) input: ConfigInput,
    /// By name.
    pub(crate) nodes: BTreeMap<String, DesiredNode>,
    /// By the name of the pool.
    pub(crate) groups: BTreeMap<String, DesiredGroup>,
    /// The rollout settings of all worker pools, also of empty ones.
    pub(crate) rollouts: BTreeMap<String, Rollout>,
    pub(crate) pools_with_holder: BTreeSet<String>,
    pub(crate) node_generations: BTreeMap<String, u32>,
    pub(crate) ca_generation: u32,
    pub(crate) uses_secret_store: bool,
    pub(crate) image: Option<String>,
    /// What the control plane boots.
    pub(crate) installation: Installation,
    pool_installations: BTreeMap<String, Installation>,
    /// What each listed machine boots, by the name of its node.
    machine_installations: BTreeMap<String, Installation>,
    pub(crate) accepted_config_loss: BTreeSet<String>,
    pub(super) accepted_image_loss: BTreeSet<String>,
    pub(super) accepted_volume_loss: BTreeSet<String>,
    pub(crate) unchecked_budgets: ObjectNames,
    /// The listed machines that may leave without a reset.
    pub(crate) given_up_nodes: BTreeSet<String>,
    pub(crate) after_reset: AfterReset,
    pub(crate) ingress: bool,
    pub(crate) drain_timeout: Duration,
    pub(crate) health_checks: Vec<HealthCheck>,
    pub(crate) disk_key: Option<String>,
    pub(crate) worker_identity: Option<String>,
    pub(crate) group_role: Option<String>,
    pub(crate) controller_token: Option<Zeroizing<String>>,
    pub(crate) snapshots: Option<SnapshotSettings>,
    pub(crate) tags: BTreeMap<String, String>,
}

/// How fast the nodes of a pool change.
#[derive(Clone, Copy)]
pub(crate) struct Rollout {
    pub(crate) max_surge: usize,
    pub(crate) max_unavailable: usize,
}

/// Kubernetes objects, as `NAMESPACE/NAME` or `NAMESPACE/*`.
#[derive(Clone, Default)]
pub(crate) struct ObjectNames(pub(super) BTreeSet<String>);

impl ObjectNames {
    pub(crate) fn namespaces(&self) -> impl Iterator<Item = &str> {
        let names = self.0.iter();
        names.filter_map(|name| Some(name.split_once('/')?.0))
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        let namespace = name
            .split_once('/')
            .map(|(namespace, _)| format!("{namespace}/*"));
        self.0.contains(name) || namespace.is_some_and(|all| self.0.contains(&all))
    }
}

impl Spec {
    /// Returns `None` while a value is unknown that decides what happens to nodes. The others
    /// matter only in the apply.
    pub(crate) fn parse(model: &ClusterModel) -> Option<Self> {
        let optional =
            |value: &Value<String>| (!value.is_unknown()).then(|| value.known().cloned());
        let rollout = |(_, name, pool): (usize, &str, &WorkerPool)| {
            Some((
                name.to_owned(),
                Rollout {
                    max_surge: number(&pool.max_surge, 1)?,
                    max_unavailable: number(&pool.max_unavailable, 1)?,
                },
            ))
        };
        let node_generations = match &model.node_generations {
            Value::Null => BTreeMap::new(),
            map => map
                .known()?
                .iter()
                .map(|(name, value)| Some((name.clone(), number(value, 0)?)))
                .collect::<Option<_>>()?,
        };
        Some(Self {
            id: MemberId {
                region: parse_region_id(&model.region_id).ok()?,
                name: model.name.known()?.clone(),
            },
            input: ConfigInput::new(model)?,
            nodes: desired_nodes(model)
                .filter(|nodes| nodes.values().any(DesiredNode::is_control_plane))?,
            groups: desired_groups(model)?,
            rollouts: model.pools().map(rollout).collect::<Option<_>>()?,
            pools_with_holder: model.pools_with_holder().map(str::to_owned).collect(),
            node_generations,
            ca_generation: number(&model.ca_generation, 0)?,
            uses_secret_store: model.uses_secret_store(),
            image: optional(&model.image)?,
            installation: Installation::parse(model, "", None)?,
            pool_installations: model
                .pools()
                .map(|(_, name, _)| {
                    Some((name.to_owned(), Installation::parse(model, name, None)?))
                })
                .collect::<Option<_>>()?,
            machine_installations: model
                .machine_blocks()
                .into_iter()
                .map(|it| Some((it.node?, Installation::parse(model, it.pool?, it.index)?)))
                .collect::<Option<_>>()?,
            after_reset: model.after_reset(),
            accepted_config_loss: string_set(&model.accept_config_loss)?,
            accepted_image_loss: string_set(&model.accept_image_loss)?,
            accepted_volume_loss: string_set(&model.accept_volume_loss)?,
            unchecked_budgets: ObjectNames(string_set(&model.unchecked_disruption_budgets)?),
            given_up_nodes: model.given_up_nodes(),
            ingress: *model.ingress.known()?,
            drain_timeout: model.drain_timeout(),
            health_checks: match &model.health_check {
                Value::Null => Vec::new(),
                checks => checks
                    .known()?
                    .iter()
                    .map(model::HealthCheck::parse)
                    .collect::<Option<_>>()?,
            },
            disk_key: optional(&model.setting(Setting::DiskKey))?,
            worker_identity: optional(&model.setting(Setting::WorkerIdentity))?,
            group_role: model.setting(Setting::GroupRole).into_known(),
            controller_token: model
                .setting(Setting::ControllerToken)
                .into_known()
                .map(Zeroizing::new),
            snapshots: SnapshotSettings::parse(model),
            tags: match &model.tags_all {
                // Unknown tags affect no step, and `require` refuses them in the apply.
                Value::Unknown(_) => BTreeMap::new(),
                tags => string_map(tags)?,
            },
        })
    }

    /// Parses the plan of an apply, in which all values are known.
    pub(crate) fn require(plan: &ClusterModel) -> Result<Self, Diagnostic> {
        Self::parse(plan)
            .filter(|_| !plan.tags_all.is_unknown())
            .ok_or_else(|| {
                Diagnostic::error("The configuration of the cluster is unknown during the apply")
                    .detail("No node was changed.")
                    .bug()
            })
    }

    pub(crate) fn cloud(&self) -> ProviderType {
        self.id.region.cloud_region.provider_type
    }

    /// Returns whether the cloud replaces machines to upgrade Talos, and restarts them to reboot.
    pub(crate) fn rebuilds_machines(&self) -> bool {
        self.cloud().descriptor().capabilities.rebuilds_machines
    }

    pub(crate) fn lists_machines(&self) -> bool {
        self.input.listed.is_some()
    }

    /// Returns the control-plane node with the lowest index.
    pub(crate) fn first_control_plane(&self) -> Option<&DesiredNode> {
        let nodes = self.nodes.values().filter(|node| node.is_control_plane());
        nodes.min_by_key(|node| node.index)
    }

    /// Returns the cloud's name of a node's machine type.
    pub(crate) fn machine_type<'n>(&self, node: &'n DesiredNode) -> &'n str {
        self.cloud().descriptor().machine_type(&node.machine_type)
    }

    /// Returns what the nodes of a pool boot. `pool` is empty for the control plane.
    pub(crate) fn installation_of(&self, pool: &str) -> &Installation {
        self.pool_installations
            .get(pool)
            .unwrap_or(&self.installation)
    }

    /// Returns what a node of a pool boots. A listed machine can have an image of its own.
    pub(crate) fn installation_of_node(&self, pool: &str, name: &str) -> &Installation {
        let own = self.machine_installations.get(name);
        own.unwrap_or_else(|| self.installation_of(pool))
    }

    /// Parses a state. `machines` has the ID of each machine with the name that it has now, by
    /// which the spec then finds its former settings.
    pub(crate) fn of_state<'m>(
        state: &ClusterModel,
        machines: impl Iterator<Item = (&'m str, String)>,
    ) -> Option<Self> {
        let mut spec = Self::parse(state)?;
        for (id, name) in machines.filter(|_| state.lists_machines()) {
            let former = state.name_of(id).and_then(|it| spec.nodes.remove(it));
            spec.nodes.extend(former.map(|node| (name, node)));
        }
        Some(spec)
    }

    /// Returns whether a machine can return to the group that it has left.
    pub(crate) fn reattaches_machines(&self) -> bool {
        self.cloud().descriptor().capabilities.reattaches_machines
    }

    /// Returns the version of the control plane.
    pub(crate) fn talos_version(&self) -> &TalosVersion {
        &self.input.cluster.talos_version
    }

    pub(crate) fn kubernetes_version(&self) -> &KubernetesVersion {
        &self.input.cluster.kubernetes_version
    }

    /// Returns the settings of a node that a new machine config alone cannot change.
    pub(crate) fn creation_settings(&self, node: &DesiredNode) -> String {
        let cloud_provider = if self.input.cluster.external_cloud_provider {
            "external"
        } else {
            "none"
        };
        format!(
            "{}:{cloud_provider}:{}:{}",
            self.kubernetes_version(),
            node.disk_size,
            node.disk_type
        )
    }

    /// Returns the issuer of service-account tokens and the previous one, if a running cluster has
    /// got `cloud_integration`.
    pub(crate) fn issuers(&self) -> Option<(&str, &str)> {
        let cluster = &self.input.cluster;
        cluster
            .service_account_issuer
            .as_deref()
            .zip(cluster.previous_service_account_issuer.as_deref())
    }

    pub(crate) fn configs<'s>(&self, secrets: &'s SecretsBundle) -> ConfigGenerator<'s> {
        self.input.clone().with_secrets(secrets)
    }

    /// Returns the settings of a node. A surplus control-plane node has those of the others,
    /// because etcd may need it. On a listed machine, only its versions may follow them: see
    /// [`Spec::keeps_config_of`].
    pub(crate) fn node(&self, name: &NodeName) -> Option<DesiredNode> {
        let node = self.nodes.get(&name.to_string());
        if node.is_some() || !name.is_control_plane() {
            return node.cloned();
        }
        let first = self.first_control_plane()?;
        Some(DesiredNode {
            index: name.index,
            ..first.clone()
        })
    }

    /// Returns whether a node is a listed machine that leaves. Its own patches are gone, and those
    /// of another machine could give it that one's address.
    pub(crate) fn keeps_config_of(&self, name: &NodeName) -> bool {
        self.lists_machines() && !self.nodes.contains_key(&name.to_string())
    }

    /// Returns a hash of the settings that are fixed when a group launches a node. Nodes with a
    /// different hash are replaced.
    pub(crate) fn revision(
        &self,
        configs: &ConfigGenerator<'_>,
        node: &DesiredNode,
        trust: Trust,
    ) -> Result<String, Diagnostics> {
        let config = configs.node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?;
        let installation = self.installation_of(&node.pool);
        // Parsed again, so that patches that mean the same, such as those of an import, give the
        // same hash.
        let config =
            MachineConfig::parse(config.to_yaml(), &installation.version).unwrap_or(config);
        let parts = [
            config.fingerprint(),
            configs.bundle_fingerprint(),
            installation.version.to_string(),
            installation
                .schematic
                .custom()
                .unwrap_or_default()
                .to_owned(),
            self.worker_identity.clone().unwrap_or_default(),
            node.disk_size.to_string(),
            node.disk_type.clone(),
            self.disk_key.clone().unwrap_or_default(),
            (trust as u8).to_string(),
        ];
        let digest = Sha256::digest(parts.join("\n"));
        Ok(hex::encode(&digest[..8]))
    }
}

fn number<T: TryFrom<i64>>(value: &Value<i64>, default: T) -> Option<T> {
    if value.is_null() {
        Some(default)
    } else {
        T::try_from(*value.known()?).ok()
    }
}
