//! Reads the attributes of an existing cluster, except for patches and `nodes`.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{ClusterImport, ClusterRef, ClusterState, MachineRole};
use ipnet::IpNet;
use talos::config::{DetectedInputs, MachineConfig};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use super::nodes::{ExistingNode, ExistingNodes};
use super::patches::none;
use crate::cidr::{DEFAULT_POD_CIDR, DEFAULT_SERVICE_CIDR};
use crate::cloud_blocks::Setting;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::model::{
    ClusterModel, ControlPlane, Rollout, WorkerPool, firewall_rules_value,
};
use crate::cluster::spec::endpoints::{endpoint, host, set_endpoints};
use crate::cluster::spec::machine_config::{ConfigInput, default_labels};
use crate::cluster::spec::patches::storable_inputs;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;
use crate::values::list_value;
use crate::{ownership, tags};

/// Default of `disk_size`.
const DEFAULT_DISK_SIZE: i64 = 50;

/// Returns the attributes that the cloud's objects have.
pub(super) fn of_cloud(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    id: &MemberId,
    cluster: &ClusterState,
    details: &ClusterImport,
) -> ClusterModel {
    ClusterModel {
        id: id.to_string().into(),
        name: id.name.as_str().into(),
        region_id: id.region.to_string().into(),
        ingress: details.serves_ingress.into(),
        pod_cidr: DEFAULT_POD_CIDR.into(),
        service_cidr: DEFAULT_SERVICE_CIDR.into(),
        kubernetes_api_allowed_cidrs: list_value(&cluster.kubernetes_api_allowed_cidrs),
        talos_api_allowed_cidrs: list_value(&cluster.talos_api_allowed_cidrs),
        public_endpoint: cluster.public_api.into(),
        firewall_rules: firewall_rules_value(&cluster.firewall_rules),
        config_patches: none(),
        // The cloud does not store this. An import adds no credentials to a state unless the
        // configuration asks for them.
        credentials_in_state: false.into(),
        cloud_integration: false.into(),
        ca_generation: 0.into(),
        unstored_patches: Value::Known(tf_provider::Set::new()),
        secrets_in_state: true.into(),
        tags: cx.provider_data.without_default_tags(&cluster.user_tags()),
        tags_all: tags::refresh(&Value::Null, &cluster.user_tags()),
        status: ownership::READY.into(),
        environment: id.region.environment.as_str().into(),
        account_id: region_context.account_id.as_str().into(),
        provider_type: id.region.cloud_region.provider_type.as_str().into(),
        provider_region: id.region.cloud_region.provider_region.as_str().into(),
        anchor_id: cluster.anchor_id.as_str().into(),
        drift: Value::Known(Vec::new()),
        rollout: Rollout::empty(&Value::Null).into(),
        worker_pool: Value::Known(Vec::new()),
        health_check: Value::Known(Vec::new()),
        ..ClusterModel::default()
    }
}

/// Adds the attributes that only the nodes know.
pub(super) async fn add_those_of_nodes(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    id: &MemberId,
    (cluster, details): (&ClusterState, &ClusterImport),
    bundle: &SecretsBundle,
    existing: &ExistingNodes,
    model: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    let control_plane = existing
        .control_plane()
        .ok_or_else(|| no_config(id, "control plane"))?;
    let config = control_plane
        .config
        .as_ref()
        .map(storable_inputs)
        .ok_or_else(|| no_config(id, "control plane"))?;
    let kubernetes_version = config.kubernetes_version.as_ref().ok_or_else(|| {
        Diagnostic::error(format!(
            "Cannot read the Kubernetes version of cluster `{id}`"
        ))
        .detail(format!(
            "No image in the machine config of node `{}` has a version tag. Add one with \
             `talosctl edit machineconfig`, and import again.",
            control_plane.name
        ))
    })?;
    if cluster.api_address.is_empty() {
        return Err(
            Diagnostic::error(format!("Cluster `{id}` has no API load balancer"))
                .detail(
                    "The import needs the load balancer. To create it again, run an apply with \
                     the state that manages the cluster. If that state is lost, delete the \
                     cluster in the cloud, and create a new one.",
                )
                .into(),
        );
    }
    let endpoint = endpoint(&cluster.api_address);
    let internal_address = cluster.internal_api_address.as_deref();
    let is_endpoint = |san: &str| san == host(&endpoint) || Some(san) == internal_address;
    let cert_sans = config
        .cert_sans
        .iter()
        .filter(|san| !is_endpoint(san))
        .map(|san| san.as_str().into())
        .collect();
    let original_endpoint = control_plane
        .config
        .as_ref()
        .and_then(MachineConfig::token_endpoint);
    model.talos_version = existing.version_text.as_str().into();
    model.kubernetes_version = kubernetes_version.to_string().into();
    model.config_contract = existing.config_contract.as_str().into();
    model.image = image(region_context, id, cluster, existing).await;
    model.cert_sans = Value::Known(cert_sans);
    model.original_endpoint = original_endpoint.map(str::to_owned).into();
    model.disk_encryption = existing
        .samples()
        .filter_map(|node| node.config.as_ref())
        .all(MachineConfig::has_disk_encryption)
        .into();
    let disk_key = details
        .root_disks
        .get(&control_plane.machine.id)
        .and_then(|disk| disk.encryption_key.clone());
    model.set_setting(Setting::DiskKey, disk_key.into());
    set_endpoints(model, cluster);
    super::integration::set(model, cluster, details, bundle, existing)?;
    set_cidrs(model, control_plane, &config, bundle);
    model.control_plane = read_control_plane(cx, region_context, details, existing, control_plane)
        .await
        .into();
    // The order of the blocks is unknown, so the pools are sorted by name.
    let mut pools = Vec::new();
    for sample in existing
        .samples()
        .filter(|node| node.machine.role == MachineRole::Worker)
    {
        pools.push(read_worker_pool(cx, region_context, id, details, existing, sample).await?);
    }
    model.worker_pool = pools.into();
    Ok(())
}

/// Sets `pod_cidr` and `service_cidr`. Patches can change them in the machine config, so the
/// fingerprint in the machine's tags decides which ones the cluster was created with.
fn set_cidrs(
    model: &mut ClusterModel,
    node: &ExistingNode,
    config: &DetectedInputs,
    bundle: &SecretsBundle,
) {
    let candidates = |cidrs: &[IpNet], default: &str| -> Vec<String> {
        cidrs
            .first()
            .map(ToString::to_string)
            .into_iter()
            .chain([default.to_owned()])
            .collect()
    };
    let pod_cidrs = candidates(&config.pod_cidrs, DEFAULT_POD_CIDR);
    let service_cidrs = candidates(&config.service_cidrs, DEFAULT_SERVICE_CIDR);
    // Sets both, and returns whether the machine was created with them.
    let mut try_cidrs = |pod_cidr: &str, service_cidr: &str| {
        model.pod_cidr = pod_cidr.into();
        model.service_cidr = service_cidr.into();
        let fingerprint =
            ConfigInput::new(model).map(|input| input.with_secrets(bundle).bundle_fingerprint());
        fingerprint.as_deref() == Some(&node.machine.bundle_fingerprint)
    };
    if !pod_cidrs.iter().any(|pod_cidr| {
        service_cidrs
            .iter()
            .any(|service_cidr| try_cidrs(pod_cidr, service_cidr))
    }) {
        try_cidrs(&pod_cidrs[0], &service_cidrs[0]);
    }
}

/// Returns `image`, or null if all nodes have booted an official image or one that the provider has
/// uploaded. After an upgrade in place, it is that of an earlier version.
async fn image(
    region_context: &RegionContext,
    id: &MemberId,
    cluster: &ClusterState,
    existing: &ExistingNodes,
) -> Value<String> {
    let cluster = ClusterRef {
        scope: region_context.scope(),
        name: id.name.clone(),
        anchor_id: cluster.anchor_id.clone(),
    };
    let with_extensions = match region_context.cloud.disk_images() {
        Some(images) => images.uploaded_images(&cluster).await.unwrap_or_default(),
        None => Vec::new(),
    };
    let mut official: BTreeMap<(&str, &str), bool> = BTreeMap::new();
    for node in &existing.nodes {
        let image_id = node.machine.image_id.as_str();
        let machine_type = node.machine.machine_type.as_str();
        if with_extensions.iter().any(|uploaded| uploaded == image_id) {
            continue;
        }
        let is_official = match official.get(&(image_id, machine_type)) {
            Some(is_official) => *is_official,
            None => is_official_image(
                region_context,
                machine_type,
                image_id,
                node.version.as_ref().unwrap_or(&existing.version_text),
            )
            .await
            .unwrap_or_default(),
        };
        if !is_official {
            return image_id.into();
        }
        official.insert((image_id, machine_type), true);
    }
    Value::Null
}

/// Returns whether this is the official image of the version or, on clouds that upgrade in place,
/// of the version in its name. Returns `None` if the image is no longer available.
async fn is_official_image(
    region_context: &RegionContext,
    machine_type: &str,
    image_id: &str,
    version: &str,
) -> Option<bool> {
    let cloud = &region_context.cloud;
    let architecture = cloud.machine_type(machine_type).await.ok()??.architecture;
    if cloud
        .image(version, &architecture, None)
        .await
        .is_ok_and(|image| image.id == image_id)
    {
        return Some(true);
    }
    region_context
        .region_id
        .cloud_region
        .descriptor()
        .talos_installer
        .as_ref()?;
    let name = cloud
        .image(version, &architecture, Some(image_id))
        .await
        .ok()?
        .name;
    let version = name.strip_prefix("talos-")?.split('-').next()?;
    Some(cloud.image(version, &architecture, None).await.ok()?.id == image_id)
}

async fn read_control_plane(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    details: &ClusterImport,
    existing: &ExistingNodes,
    sample: &ExistingNode,
) -> ControlPlane {
    let (disk_size, disk_type) = disk(cx, region_context, details, sample);
    ControlPlane {
        machine: Vec::new().into(),
        count: count(existing, sample).into(),
        machine_type: machine_type(region_context, sample),
        disk_size: disk_size.into(),
        disk_type: disk_type.into(),
        zones: zones(region_context, existing, sample).await,
        config_patches: none(),
        ..ControlPlane::default()
    }
}

async fn read_worker_pool(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    id: &MemberId,
    details: &ClusterImport,
    existing: &ExistingNodes,
    sample: &ExistingNode,
) -> Result<WorkerPool, Diagnostics> {
    let machine = &sample.machine;
    let config = sample
        .config
        .as_ref()
        .map(storable_inputs)
        .ok_or_else(|| no_config(id, &format!("pool `{}`", machine.pool)))?;
    let provider_region = id.region.cloud_region.provider_region.as_str();
    let default_labels = default_labels(
        &sample.name,
        provider_region,
        &machine.zone,
        &machine.machine_type,
    );
    let labels: BTreeMap<String, Value<String>> = config
        .labels
        .iter()
        .filter(|(key, value)| !default_labels.contains(&(key.as_str(), value.as_str())))
        .map(|(key, value)| (key.clone(), value.as_str().into()))
        .collect();
    let annotations: BTreeMap<String, Value<String>> = config
        .annotations
        .iter()
        .map(|(key, value)| (key.clone(), value.as_str().into()))
        .collect();
    let (disk_size, disk_type) = disk(cx, region_context, details, sample);
    Ok(WorkerPool {
        machine: Vec::new().into(),
        name: machine.pool.as_str().into(),
        count: count(existing, sample).into(),
        machine_type: machine_type(region_context, sample),
        disk_size: disk_size.into(),
        disk_type: disk_type.into(),
        zones: zones(region_context, existing, sample).await,
        labels: labels.into(),
        annotations: annotations.into(),
        taints: list_value(&config.taints),
        config_patches: none(),
        ..WorkerPool::default()
    })
}

/// Returns the nodes of the sample's pool.
fn pool<'e>(
    existing: &'e ExistingNodes,
    sample: &'e ExistingNode,
) -> impl Iterator<Item = &'e ExistingNode> {
    let key = |node: &ExistingNode| (node.machine.role, node.machine.pool.clone());
    existing
        .nodes
        .iter()
        .filter(move |node| key(node) == key(sample))
}

/// Returns the number of nodes up to the highest index. The next apply creates those that are
/// missing.
fn count(existing: &ExistingNodes, sample: &ExistingNode) -> i64 {
    pool(existing, sample)
        .map(|node| i64::from(node.machine.index) + 1)
        .max()
        .unwrap_or(0)
}

fn machine_type(region_context: &RegionContext, sample: &ExistingNode) -> Value<String> {
    region_context
        .region_id
        .cloud_region
        .descriptor()
        .machine_type_alias(&sample.machine.machine_type)
        .into()
}

fn disk(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    details: &ClusterImport,
    sample: &ExistingNode,
) -> (Option<i64>, Option<String>) {
    if let Some(disk) = details.root_disks.get(&sample.machine.id) {
        return (
            Some(i64::from(disk.size_gib)),
            Some(disk.volume_type.clone()),
        );
    }
    let size = DEFAULT_DISK_SIZE;
    let disk_type = region_context
        .region_id
        .cloud_region
        .descriptor()
        .disk_types
        .first()
        .copied();
    if let Some(disk_type) = disk_type {
        cx.warn(
            Diagnostic::warning(format!(
                "Cannot find the root disk of node `{}`",
                sample.name
            ))
            .detail(format!(
                "The disk is detached or has lost its tags, so the import assumes `disk_size = \
                 {size}` and `disk_type = \"{disk_type}\"`. If the disk has another size or type, \
                 attach it to the node with its original tags, and import again."
            )),
        );
    }
    (disk_type.map(|_| size), disk_type.map(str::to_owned))
}

/// Returns `zones`, or an empty list if the nodes are spread over all zones of the region that
/// offer their machine type.
async fn zones(
    region_context: &RegionContext,
    existing: &ExistingNodes,
    sample: &ExistingNode,
) -> Value<Vec<Value<String>>> {
    let machine_type = region_context
        .cloud
        .machine_type(&sample.machine.machine_type)
        .await
        .ok()
        .flatten();
    let available: Vec<&str> = region_context
        .region
        .subnets
        .iter()
        .map(|subnet| subnet.zone.as_str())
        .filter(|zone| {
            machine_type
                .as_ref()
                .is_none_or(|machine_type| machine_type.zones.iter().any(|offered| offered == zone))
        })
        .collect();
    let is_spread = |node: &ExistingNode| {
        available.get(node.machine.index as usize % available.len().max(1))
            == Some(&node.machine.zone.as_str())
    };
    if pool(existing, sample).all(is_spread) {
        return none();
    }
    let zones: BTreeSet<&str> = pool(existing, sample)
        .map(|node| node.machine.zone.as_str())
        .collect();
    Value::Known(zones.into_iter().map(Into::into).collect())
}

fn no_config(id: &MemberId, group: &str) -> Diagnostics {
    Diagnostic::error(format!(
        "Cannot read the machine config of the {group} of cluster `{id}`"
    ))
    .detail(
        "None of its nodes responds, and the cloud returns no user data for them. Make sure \
         that Terraform can reach port 50000 of the nodes, and import again.",
    )
    .into()
}
