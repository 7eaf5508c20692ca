//! Generates the machine configs of a cluster's nodes.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds::{Cloud, ConfigPatchInput, MachineRole, ProviderType, UserDataTooLarge};
use ipnet::Ipv4Net;
use sha2::{Digest, Sha256};
use talos::config::{
    ClusterInput, EXCLUDE_FROM_LOAD_BALANCERS, GenerateError, MachineConfig, NodeInput, Role,
    disk_encryption_patches, generate,
};
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::validate::{
    Violation, boot_failures, forbidden_on_workers, ignored_settings, refused_by_api_server,
    removed_by_kubernetes, reserved_arguments, validate,
};
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics, Value};
use zeroize::Zeroizing;

use super::admins;
use super::cloud_controller::Controller;
use super::endpoints::{endpoint, host};
use super::join_token;
use super::listed::ListedInput;
use super::nodes::{DesiredNode, is_reserved};
use super::patches::{NodePatch, with_source};
use crate::cluster::model::ClusterModel;
use crate::values::strings;

/// Stands for an endpoint that is still unknown. It is as long as the longest possible one, to
/// check the size of the user data.
const PLACEHOLDER_HOST: &str =
    "inferadb-environment-region-cluster-api-0123456789abcdef.elb.provider-region-1.amazonaws.com";

/// Stands for the URL of a token issuer that is still unknown.
const PLACEHOLDER_ISSUER: &str =
    "https://inferadb-oidc-0123456789abcdef01234567.s3.provider-region-1.amazonaws.com";

/// Stands for a `node_cidr` that is still unknown.
const PLACEHOLDER_CIDR: &str = "192.168.100.0/23";

/// Stands for a zone that is still unknown.
pub(crate) const PLACEHOLDER_ZONE: &str = "zone-1a";

/// Node label with the node's name in `nodes`, such as `general-0`. Its Kubernetes name comes from
/// the cloud.
pub(crate) const NODE_LABEL: &str = "inferadb.com/node";

pub(crate) const ZONE_LABEL: &str = "topology.kubernetes.io/zone";

/// Node label with the machine type. On the nodes of groups, the cloud controller sets it.
pub(crate) const MACHINE_TYPE_LABEL: &str = "node.kubernetes.io/instance-type";

/// The input that all machine configs of a cluster share, without the secrets.
#[derive(Clone)]
pub(crate) struct ConfigInput {
    pub(crate) cluster: ClusterInput,
    /// `None` while it is unknown.
    cloud: Option<ProviderType>,
    provider_region: String,
    node_cidr: String,
    /// `None` unless the machines are containers, and while it is unknown.
    host_memory_mib: Option<u64>,
    controller: Option<Controller>,
    encrypts_disks: bool,
    /// `None` if the cloud creates the machines.
    pub(crate) listed: Option<ListedInput>,
}

/// Generates machine configs.
pub(crate) struct ConfigGenerator<'a> {
    input: ConfigInput,
    secrets: &'a SecretsBundle,
}

/// Returns whether a machine with this `bundle_fingerprint` was created with these secrets.
pub(crate) fn has_secrets(bundle_fingerprint: &str, secrets: &SecretsBundle) -> bool {
    bundle_fingerprint
        .split_once('-')
        .is_some_and(|(fingerprint, _)| fingerprint == secrets.fingerprint())
}

impl ConfigInput {
    /// Reads the input from a state or plan. Returns `None` if a value is unknown or invalid.
    pub(crate) fn new(model: &ClusterModel) -> Option<Self> {
        let talos_version = TalosVersion::parse(model.talos_version.as_str()?).ok()?;
        let contract = TalosVersion::parse(model.config_contract.as_str()?).ok()?;
        let public = model
            .load_balancer_endpoint
            .as_str()
            .map_or_else(|| endpoint(PLACEHOLDER_HOST), str::to_owned);
        let internal = model.internal_endpoint.as_str().map(str::to_owned);
        let listed = ListedInput::parse(model)?;
        let hosts = std::iter::once(&public)
            .filter(|_| !listed.as_ref().is_some_and(|it| it.has_talosctl_defaults))
            .chain(&internal)
            .map(|endpoint| host(endpoint).to_owned());
        let mut cert_sans: Vec<String> = hosts.chain(strings(&model.cert_sans)?).collect();
        if !model.api_hostname.is_null() {
            let name = model.api_hostname.known()?;
            cert_sans.retain(|other| other != name);
            cert_sans.push(name.clone());
        }
        let endpoint = internal.unwrap_or(public);
        let kubernetes_version =
            KubernetesVersion::parse(model.kubernetes_version.as_str()?).ok()?;
        let controller = match model.cloud_integration {
            Value::Known(true) => Some(Controller::new(model, &kubernetes_version)?),
            Value::Known(false) | Value::Null => None,
            Value::Unknown(_) => return None,
        };
        Some(Self {
            cluster: ClusterInput {
                cluster_name: model.name.as_str()?.to_owned(),
                original_endpoint: model
                    .original_endpoint
                    .known()
                    .filter(|original| **original != endpoint)
                    .cloned(),
                endpoint,
                talos_version,
                contract,
                kubernetes_version,
                pod_cidrs: vec![model.pod_cidr.as_str()?.parse().ok()?],
                service_cidrs: vec![model.service_cidr.as_str()?.parse().ok()?],
                cert_sans,
                schedule_on_control_planes: listed
                    .as_ref()
                    .is_some_and(|it| it.schedules_on_control_plane),
                service_account_issuer: model.has_integration().then(|| {
                    model
                        .oidc_issuer_url
                        .as_str()
                        .unwrap_or(PLACEHOLDER_ISSUER)
                        .to_owned()
                }),
                previous_service_account_issuer: model.previous_issuer_url.known().cloned(),
                external_cloud_provider: controller.is_some(),
            },
            controller,
            listed,
            encrypts_disks: !model.disk_encryption.is_null() && *model.disk_encryption.known()?,
            cloud: model
                .provider_type
                .as_str()
                .and_then(|name| name.parse().ok()),
            node_cidr: model
                .node_cidr
                .as_str()
                .unwrap_or(PLACEHOLDER_CIDR)
                .to_owned(),
            host_memory_mib: model
                .host_memory_mib
                .known()
                .and_then(|mib| u64::try_from(*mib).ok()),
            provider_region: model.provider_region.as_str()?.to_owned(),
        })
    }

    /// Returns the input for listed machines that no state describes yet.
    pub(crate) fn of_listed(cluster: ClusterInput, node_cidr: String, listed: ListedInput) -> Self {
        Self {
            cluster,
            cloud: Some(ProviderType::Metal),
            provider_region: String::new(),
            node_cidr,
            host_memory_mib: None,
            controller: None,
            encrypts_disks: false,
            listed: Some(listed),
        }
    }

    fn has_talosctl_defaults(&self) -> bool {
        self.listed
            .as_ref()
            .is_some_and(|it| it.has_talosctl_defaults)
    }

    /// Returns an address in the network that pods must use between nodes whose default route can
    /// be on another link.
    pub(crate) fn pod_network(&self) -> Option<Ipv4Addr> {
        let cloud = self.cloud.filter(|_| !self.has_talosctl_defaults())?;
        if !cloud.descriptor().has_several_addresses {
            return None;
        }
        Some(self.node_cidr.parse::<Ipv4Net>().ok()?.network())
    }

    fn is_before_adoption(&self) -> bool {
        self.listed.as_ref().is_some_and(|it| it.is_before_adoption)
    }

    pub(crate) fn contract(&self) -> &TalosVersion {
        &self.cluster.contract
    }

    /// Returns the input for nodes that join before an upgrade of Kubernetes.
    pub(crate) fn with_kubernetes(mut self, version: KubernetesVersion) -> Self {
        self.cluster.kubernetes_version = version;
        self
    }

    pub(crate) fn with_secrets(self, secrets: &SecretsBundle) -> ConfigGenerator<'_> {
        ConfigGenerator {
            input: self,
            secrets,
        }
    }

    /// Returns the cloud controller manager, if the cluster has `cloud_integration`.
    pub(crate) fn controller(&self) -> Option<&Controller> {
        self.controller.as_ref()
    }
}

impl<'a> ConfigGenerator<'a> {
    /// Creates the generator for a state or for an applied plan, in which all values are known.
    pub(crate) fn new(
        model: &ClusterModel,
        secrets: &'a SecretsBundle,
    ) -> Result<Self, Diagnostics> {
        ConfigInput::new(model)
            .map(|input| input.with_secrets(secrets))
            .ok_or_else(|| {
                Diagnostic::error("Cannot generate machine configs from the state")
                    .detail("A value is missing.")
                    .bug()
                    .into()
            })
    }

    pub(crate) fn talos_version(&self) -> &TalosVersion {
        &self.input.cluster.talos_version
    }

    pub(crate) fn talos_version_of<'n>(&'n self, node: &'n DesiredNode) -> &'n TalosVersion {
        node.talos_version.as_ref().unwrap_or(self.talos_version())
    }

    pub(crate) fn contract(&self) -> &TalosVersion {
        self.input.contract()
    }

    /// Returns a generator of the same configs with other secrets.
    pub(crate) fn with_secrets<'s>(&self, secrets: &'s SecretsBundle) -> ConfigGenerator<'s> {
        self.input.clone().with_secrets(secrets)
    }

    /// See [`ConfigInput::controller`].
    pub(crate) fn controller(&self) -> Option<&Controller> {
        self.input.controller()
    }

    /// Returns the issuer of service-account tokens, if the cluster has `cloud_integration`.
    pub(crate) fn issuer(&self) -> Option<&str> {
        self.input.cluster.service_account_issuer.as_deref()
    }

    /// Returns the `bundle_fingerprint` of the cluster's machines, as `SECRETS-SETTINGS`. Both are
    /// hashes of what cannot change after they have booted. The settings are the config contract,
    /// the CIDR blocks and the issuer of service-account tokens.
    pub(crate) fn bundle_fingerprint(&self) -> String {
        let input = &self.input.cluster;
        let mut hash = Sha256::new();
        let cidrs = input
            .pod_cidrs
            .iter()
            .chain(&input.service_cidrs)
            .map(ToString::to_string);
        let parts = std::iter::once(input.contract.to_string()).chain(cidrs);
        for part in parts.chain(self.issuer().map(str::to_owned)) {
            hash.update(part.as_bytes());
            hash.update([0]);
        }
        let digest = hash.finalize();
        format!(
            "{}-{:016x}",
            self.secrets.fingerprint(),
            digest
                .iter()
                .take(8)
                .fold(0_u64, |number, byte| number << 8 | u64::from(*byte))
        )
    }

    /// Returns the patches for the cloud, its controller, the disks, the admins and the workers' join token.
    fn own_patches(&self, node: &DesiredNode, machine_type: &str) -> Vec<Zeroizing<String>> {
        let input = ConfigPatchInput {
            is_control_plane: node.is_control_plane(),
            contract_minor: self.contract().minor(),
            node_cidr: &self.input.node_cidr,
            machine_type,
            host_memory_mib: self.input.host_memory_mib,
            pod_cidr: &self
                .input
                .cluster
                .pod_cidrs
                .first()
                .map_or_default(ToString::to_string),
        };
        let of_cloud = self
            .input
            .cloud
            .filter(|_| !self.input.has_talosctl_defaults())
            .map(|cloud| (cloud.descriptor().config_patches)(input));
        let of_controller = self
            .controller()
            .map(|controller| controller.patches(node.role, self.contract()));
        let of_access = node.is_control_plane().then(|| {
            let admins = (!self.input.is_before_adoption()).then(|| admins::patch(self.contract()));
            let token = (!self.input.has_talosctl_defaults())
                .then(|| join_token::patch(self.secrets, self.contract()));
            let vip = self
                .input
                .listed
                .as_ref()
                .and_then(|it| it.vip_patch(self.contract()));
            [admins, token, vip].into_iter().flatten().collect()
        });
        let of_disks = self
            .input
            .encrypts_disks
            .then(|| disk_encryption_patches(self.contract()));
        of_cloud
            .into_iter()
            .chain(of_controller)
            .chain(of_disks)
            .chain(of_access)
            .flatten()
            .chain(
                node.listed
                    .as_ref()
                    .and_then(|it| it.install_patch(self.contract())),
            )
            .map(Zeroizing::new)
            .collect()
    }

    /// Returns the machine config of a node.
    pub(crate) fn node_config(
        &self,
        node: &DesiredNode,
        zone: &str,
        machine_type: &str,
    ) -> Result<MachineConfig, Diagnostics> {
        let own = self.own_patches(node, machine_type);
        let mut patches = Vec::new();
        for text in &own {
            patches.push(
                Patch::parse(text, self.talos_version_of(node))
                    .map_err(|error| generation_error(node, &error.to_string()))?,
            );
        }
        for patch in &node.patches {
            let parsed = Patch::parse(&patch.text, self.talos_version_of(node));
            patches.push(parsed.map_err(|error| patch_error(node, patch, &error.to_string()))?);
        }
        let name = node.name();
        let mut labels: BTreeMap<String, String> =
            default_labels(&name, &self.input.provider_region, zone, machine_type)
                .into_iter()
                .filter(|(key, _)| {
                    if self.input.listed.is_some() {
                        return *key == NODE_LABEL && !self.input.is_before_adoption();
                    }
                    !node.in_group || ![NODE_LABEL, MACHINE_TYPE_LABEL].contains(key)
                })
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect();
        labels.extend(
            node.labels
                .clone()
                .into_iter()
                .filter(|(key, _)| !is_reserved(key)),
        );
        let role = match node.role {
            MachineRole::ControlPlane => Role::ControlPlane,
            MachineRole::Worker => Role::Worker,
        };
        let marks = || node.patches.iter().filter_map(|patch| patch.annotation);
        let mut annotations = node.annotations.clone();
        annotations.extend(marks().map(|key| (key.to_owned(), "true".to_owned())));
        let input = NodeInput {
            labels,
            annotations,
            taints: node.taints.clone(),
            join_token: (role == Role::Worker && !self.input.has_talosctl_defaults())
                .then(|| self.secrets.worker_join_token()),
            patches: &patches,
            ..NodeInput::new(role)
        };
        let cluster = ClusterInput {
            talos_version: self.talos_version_of(node).clone(),
            ..self.input.cluster.clone()
        };
        let config = generate(self.secrets, &cluster, &input).map_err(|error| match error {
            GenerateError::Patch { index, source } if index >= own.len() => {
                patch_error(node, &node.patches[index - own.len()], &source.to_string())
            }
            error => generation_error(node, &error.to_string()),
        })?;
        let config = match self.input.pod_network().filter(|_| node.is_control_plane()) {
            Some(address) => config.with_flannel_towards(address),
            None => config,
        };
        let config = if self.decides_on_traffic(node) {
            config.with_traffic_for_workloads()
        } else {
            config
        };
        if marks().next().is_none() {
            return Ok(config);
        }
        if let Some(mark) = marks().find(|mark| !config.to_yaml().contains(mark)) {
            let problem = format!("A patch removes the annotation `{mark}`");
            return Err(generation_error(node, &problem));
        }
        // Return the parsed config. A refresh parses what a node runs, and both must have the same
        // fingerprint.
        MachineConfig::parse(config.to_yaml(), &cluster.talos_version)
            .map_err(|error| generation_error(node, &error.to_string()))
    }

    /// Returns whether the provider decides if load balancers send traffic to a control-plane node.
    /// A user who sets or deletes the label decides instead.
    fn decides_on_traffic(&self, node: &DesiredNode) -> bool {
        // A JSON patch escapes the slash after the prefix.
        let name = EXCLUDE_FROM_LOAD_BALANCERS.trim_prefix("node.kubernetes.io/");
        node.is_control_plane()
            && !self.input.has_talosctl_defaults()
            && !node.labels.contains_key(EXCLUDE_FROM_LOAD_BALANCERS)
            && !node.patches.iter().any(|patch| patch.text.contains(name))
    }

    /// Returns a config without the argument that [`Self::node_config`] adds after all patches.
    pub(crate) fn as_patched(&self, config: MachineConfig) -> MachineConfig {
        match self.input.pod_network() {
            Some(address) => config.without_flannel_towards(address),
            None => config,
        }
    }

    /// Refuses a config that selects another disk than `install_disk`, which is the one that is
    /// checked and that the plan names.
    pub(crate) fn check_install_disk(
        &self,
        node: &DesiredNode,
        config: &MachineConfig,
    ) -> Result<(), Diagnostics> {
        let Some(listed) = node.listed.as_ref().filter(|it| it.request.disk.is_some()) else {
            return Ok(());
        };
        let unpatched = DesiredNode {
            patches: Vec::new(),
            ..node.clone()
        };
        if config.installs_like(&self.node_config(&unpatched, PLACEHOLDER_ZONE, "")?) {
            return Ok(());
        }
        Err(
            Diagnostic::error(format!("A patch selects a disk for {}", node.group()))
                .detail(
                    "Only `install_disk` may do that. Remove `machine.install.disk`, \
                 `machine.install.diskSelector` and `UnattendedInstallConfig` from its patches.",
                )
                .at(listed.path.clone().attribute("install_disk"))
                .into(),
        )
    }

    /// Checks that Talos and Kubernetes accept the config and, if the cloud is known, that the user
    /// data is not too large. Returns the config.
    pub(crate) fn check(
        &self,
        node: &DesiredNode,
        cloud: Option<&dyn Cloud>,
    ) -> Result<MachineConfig, Diagnostics> {
        let config = self.node_config(node, PLACEHOLDER_ZONE, &node.machine_type)?;
        let lines = |violations: Vec<Violation>| {
            violations
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
                .join("\n")
        };
        let mut violations = validate(&config, self.talos_version_of(node));
        violations.extend(boot_failures(&config, self.talos_version_of(node)));
        violations.extend(reserved_arguments(&config, self.talos_version_of(node)));
        if !violations.is_empty() {
            return Err(invalid("Talos", node, &lines(violations)));
        }
        let ignored = ignored_settings(&config);
        if !ignored.is_empty() {
            return Err(without_effect(node, &lines(ignored)));
        }
        self.check_install_disk(node, &config)?;
        let needs_token = node.is_control_plane() && !self.input.has_talosctl_defaults();
        if needs_token && config.inline_manifest(join_token::MANIFEST).is_none() {
            return Err(join_token_removed(node));
        }
        let mut refused = removed_by_kubernetes(&config);
        if node.is_control_plane() {
            refused.extend(refused_by_api_server(&config));
        } else {
            refused.extend(forbidden_on_workers(&config));
        }
        if !refused.is_empty() {
            return Err(invalid("Kubernetes", node, &lines(refused)));
        }
        if let Some(cloud) = cloud {
            boot_config(cloud, node, config.clone())?;
        }
        Ok(config)
    }
}

/// Returns the labels that all nodes have.
pub(crate) fn default_labels<'a>(
    name: &'a str,
    provider_region: &'a str,
    zone: &'a str,
    machine_type: &'a str,
) -> [(&'static str, &'a str); 4] {
    [
        (NODE_LABEL, name),
        ("topology.kubernetes.io/region", provider_region),
        (ZONE_LABEL, zone),
        (MACHINE_TYPE_LABEL, machine_type),
    ]
}

/// The next step in errors about machine configs.
const CORRECT_CONFIG: &str =
    "Correct this block, the cluster's attributes or the patches. No node was changed.";

fn patch_error(node: &DesiredNode, patch: &NodePatch, problem: &str) -> Diagnostics {
    Diagnostic::error(format!(
        "Cannot apply a patch to the machine config of {}",
        node.group()
    ))
    .detail(format!(
        "`{}`: {}.\n\nCorrect this patch. No node was changed.",
        patch.path,
        with_source(&patch.text, &problem.trim_end_matches('.'))
    ))
    .at(patch.path.clone())
    .into()
}

fn generation_error(node: &DesiredNode, problem: &str) -> Diagnostics {
    Diagnostic::error(format!(
        "Cannot generate the machine config of {}",
        node.group()
    ))
    .detail(format!(
        "{}.\n\n{CORRECT_CONFIG}",
        problem.trim_end_matches('.')
    ))
    .at(node.config_path())
    .into()
}

fn invalid(judge: &str, node: &DesiredNode, problems: &str) -> Diagnostics {
    Diagnostic::error(format!(
        "{judge} does not accept the machine config of {}",
        node.group()
    ))
    .detail(format!("{problems}\n\n{CORRECT_CONFIG}"))
    .at(node.config_path())
    .into()
}

fn without_effect(node: &DesiredNode, settings: &str) -> Diagnostics {
    Diagnostic::error(format!("A patch of {} would have no effect", node.group()))
        .detail(format!(
            "{settings}\n\nRemove these settings from the patches. No node was changed."
        ))
        .at(node.config_path())
        .into()
}

fn join_token_removed(node: &DesiredNode) -> Diagnostics {
    Diagnostic::error(format!(
        "A patch removes the inline manifest `{}`",
        join_token::MANIFEST
    ))
    .detail(
        "No worker could join without it. Add your manifests with a strategic merge patch, or at \
         the path `/cluster/inlineManifests/-`. No node was changed.",
    )
    .at(node.config_path())
    .into()
}

fn too_large(node: &DesiredNode, error: &UserDataTooLarge) -> Diagnostics {
    Diagnostic::error(format!(
        "The machine config of {} is too large",
        node.group()
    ))
    .detail(format!(
        "Its user data has {} bytes without inline manifests, but the cloud allows only {}. \
         Use smaller patches or fewer `cert_sans`. No node was changed.",
        error.size, error.limit
    ))
    .at(node.config_path())
    .into()
}

/// Returns the config that a machine boots with. It has no inline manifests if the user data would
/// be too large.
pub(crate) fn boot_config(
    cloud: &dyn Cloud,
    node: &DesiredNode,
    config: MachineConfig,
) -> Result<MachineConfig, Diagnostics> {
    if cloud.check_user_data(config.to_yaml().as_bytes()).is_ok() {
        return Ok(config);
    }
    let reduced = config.without_inline_manifests();
    cloud
        .check_user_data(reduced.to_yaml().as_bytes())
        .map_err(|error| too_large(node, &error))?;
    Ok(reduced)
}
