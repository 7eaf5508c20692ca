//! Reads a running cluster, and checks that adopting it would disturb nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::{Cloud, Groups, Machine, MachineStatus};
use futures_util::future::join_all;
use ipnet::Ipv4Net;
use planner::{Approval, Etcd};
use talos::client::{Client, Clients, Disk, Platform};
use talos::config::{Change, Edit, MachineConfig};
use talos::kubernetes::KubernetesClient;
use talos::reboot::requires_reboot;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};

use super::images::custom_installer;
use super::inventory::cluster_secrets;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::execute::refusals::bullets;
use crate::cluster::execute::reset::collect;
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::survey::Survey;
use crate::cluster::observe::talos_node::read_talos;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::machine_config::PLACEHOLDER_ZONE;
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::spec::patches::visible_changes;

/// Settings that only an installer reads, and the name, which is only in new kubeconfigs.
const WITHOUT_EFFECT: [&str; 4] = [
    "machine.install",
    "UnattendedInstallConfig",
    "cluster.clusterName",
    "KubeClusterConfig.clusterName",
];

/// Lists that may get further names.
const CERTIFICATE_NAMES: [&str; 3] = [
    "machine.certSANs",
    "cluster.apiServer.certSANs",
    "KubeAPIServerConfig.certExtraSANs",
];

/// What a machine of the cluster says about itself.
pub(super) struct RunningNode {
    pub(super) address: Ipv4Addr,
    pub(super) uuid: String,
    pub(super) platform: Platform,
    pub(super) system_disk: Option<Disk>,
    pub(super) version: TalosVersion,
    pub(super) schematic: Option<String>,
    pub(super) config: MachineConfig,
}

/// A cluster that can be adopted.
pub(in crate::cluster::resource) struct RunningCluster {
    pub(super) nodes: Vec<(DesiredNode, RunningNode)>,
    /// The secrets that its nodes have accepted.
    pub(in crate::cluster::resource) secrets: SecretsBundle,
    /// What the adoption changes in the machine configs, and on which nodes.
    pub(in crate::cluster::resource) changes: BTreeMap<Change, BTreeSet<String>>,
    /// The Kubernetes nodes that no `machine` block lists.
    pub(in crate::cluster::resource) unlisted: Vec<String>,
    /// Allows these changes, and neither a drain nor a reboot.
    pub(in crate::cluster::resource) approval: Approval,
}

fn cannot_adopt(address: Ipv4Addr, detail: &str) -> Diagnostic {
    Diagnostic::error(format!("Cannot adopt the machine at `{address}`"))
        .detail(format!("{detail}\n\nNo machine was changed."))
}

impl RunningNode {
    pub(super) async fn read(client: Client, address: Ipv4Addr) -> Result<Self, Diagnostics> {
        let read = async {
            tokio::try_join!(
                client.hardware_id(),
                client.platform(),
                client.disks(),
                read_talos(&client, false)
            )
        };
        let (uuid, platform, disks, talos) = Box::pin(read).await.map_err(|error| {
            cannot_adopt(
                address,
                &format!("{error}. Check the address and the secrets."),
            )
        })?;
        if talos.has_staged_config {
            let detail = "It has another config for its next boot. Reboot it first.";
            return Err(cannot_adopt(address, detail).into());
        }
        let text = talos.config.unwrap_or_default();
        let config = MachineConfig::parse(&text, &talos.version).map_err(|error| {
            cannot_adopt(
                address,
                &format!("The provider does not understand its config: {error}."),
            )
        })?;
        Ok(Self {
            address,
            uuid,
            platform,
            system_disk: disks.into_iter().find(|disk| disk.is_system_disk),
            version: talos.version,
            schematic: talos.schematic,
            config,
        })
    }
}

/// Returns `None` if the plan adopts nothing, or while a value is unknown.
pub(in crate::cluster::resource) async fn inspect(
    cloud: Option<&dyn Cloud>,
    plan: &ClusterModel,
    network: Option<Ipv4Net>,
) -> Result<Option<RunningCluster>, Diagnostics> {
    if plan.adoption().is_none() {
        return Ok(None);
    }
    let bundle = cluster_secrets(cloud, plan).await?;
    let plan = ClusterModel {
        node_cidr: network.map(|it| it.to_string()).into(),
        ..plan.clone()
    };
    let (Some(spec), Some(bundle), Some(_)) = (Spec::parse(&plan), bundle, network) else {
        return Ok(None);
    };
    let (talos, kubernetes) =
        Keyring::new(bundle.clone(), 0).connect(&spec.input.cluster.endpoint)?;
    let listed: Vec<_> = spec
        .nodes
        .values()
        .filter_map(|node| Some((node, node.listed.as_ref()?)))
        .collect();
    let reads: Vec<_> = listed
        .iter()
        .map(|(_, it)| RunningNode::read(talos.node(&it.address.to_string()), it.address))
        .collect();
    let running = collect(join_all(reads).await)?;
    let mut cluster = RunningCluster {
        nodes: Vec::new(),
        secrets: bundle.clone(),
        changes: BTreeMap::new(),
        unlisted: Vec::new(),
        approval: Approval::default(),
    };
    let mut errors = Diagnostics::new();
    for ((node, listed), running) in listed.into_iter().zip(running) {
        let checked = check_machine(&spec, node, listed, &running, &cluster)
            .and_then(|()| check_config(&spec, &bundle, node, listed, &running));
        for change in checked
            .map_err(|more| errors.extend(more))
            .unwrap_or_default()
        {
            cluster
                .changes
                .entry(change)
                .or_default()
                .insert(node.name());
        }
        cluster.nodes.push((node.clone(), running));
    }
    errors.into_result()?;
    Box::pin(check_members(&cluster, &talos, &kubernetes)).await?;
    cluster.unlisted = unlisted_nodes(&cluster, &kubernetes).await?;
    let removed = cluster
        .changes
        .keys()
        .filter(|change| change.edit == Edit::Remove);
    cluster.approval.removed_paths = removed.map(|change| change.path.clone()).collect();
    cluster.approval.allow_api_outage();
    Ok(Some(cluster))
}

async fn unlisted_nodes(
    cluster: &RunningCluster,
    kubernetes: &KubernetesClient,
) -> Result<Vec<String>, Diagnostic> {
    let mut nodes = kubernetes.nodes().await.map_err(|error| {
        Diagnostic::error("Cannot list the Kubernetes nodes")
            .detail(format!("{error}.\n\nNo machine was changed."))
    })?;
    for (_, running) in &cluster.nodes {
        let address = running.address.to_string();
        nodes.retain(|_, node| !node.internal_ips.contains(&address));
    }
    Ok(nodes.into_keys().collect())
}

fn check_machine(
    spec: &Spec,
    node: &DesiredNode,
    listed: &ListedMachine,
    running: &RunningNode,
    others: &RunningCluster,
) -> Result<(), Diagnostics> {
    let installation = spec.installation_of_node(&node.pool, &node.name());
    let configured = installation.schematic.installer();
    // The user's word counts, because no API tells the installer.
    let installer = configured
        .map(str::to_owned)
        .or_else(|| custom_installer(&running.config, running.schematic.as_deref()));
    let uuid = &running.uuid;
    let problem = if listed.request.uuid.as_ref().is_some_and(|it| it != uuid) {
        format!("It has the UUID `{uuid}`. Correct `address` or `uuid`.")
    } else if let Some((other, _)) = others.nodes.iter().find(|(_, it)| it.uuid == *uuid) {
        format!(
            "It has the UUID `{uuid}`, like node `{}`. List each machine once.",
            other.name()
        )
    } else if running.version != installation.version {
        format!(
            "It runs Talos {}. Set `talos_version` to that, and upgrade later.",
            running.version
        )
    } else if !installation.schematic.matches(
        spec.cloud(),
        running.schematic.as_deref(),
        installer.as_deref(),
    ) {
        match (&installer, &running.schematic) {
            (Some(image), _) => format!(
                "It runs an installer of its own. Set `installer = \"{image}\"` in its block."
            ),
            (None, Some(id)) => {
                format!("It runs the schematic `{id}`. Set `schematic_id` to that.")
            }
            (None, None) => {
                "Its image is not from an Image Factory. Remove `extensions` and `schematic_id`."
                    .to_owned()
            }
        }
    } else {
        return Ok(());
    };
    Err(cannot_adopt(listed.address, &problem)
        .at(listed.path.clone())
        .into())
}

/// Returns what the adoption changes in a config. That must be no more than the provider's own
/// additions, and what no workload can notice.
fn check_config(
    spec: &Spec,
    bundle: &SecretsBundle,
    node: &DesiredNode,
    listed: &ListedMachine,
    running: &RunningNode,
) -> Result<BTreeSet<Change>, Diagnostics> {
    let version = &running.version;
    let specified = spec
        .configs(bundle)
        .node_config(node, PLACEHOLDER_ZONE, "")?;
    let mut input = spec.input.clone();
    input
        .listed
        .iter_mut()
        .for_each(|it| it.is_before_adoption = true);
    let without_additions = input
        .with_secrets(bundle)
        .node_config(node, PLACEHOLDER_ZONE, "")?;
    let additions = visible_changes(&without_additions, &specified, version);
    let changes = visible_changes(&running.config, &specified, version);
    let is_harmless = |change: &&Change| {
        let is_in = |sections: &[&str]| sections.iter().any(|it| change.is_within(it));
        additions.contains(change)
            || is_in(&WITHOUT_EFFECT)
            || (change.edit == Edit::Add && is_in(&CERTIFICATE_NAMES))
    };
    let others: Vec<&Change> = changes.iter().filter(|it| !is_harmless(it)).collect();
    if others.is_empty() && !requires_reboot(&running.config, &specified, version) {
        return Ok(changes);
    }
    let detail = format!(
        "The configuration differs from its machine config in these settings:\n{}\n\n\
         An adoption changes none of them. Correct the patches, the versions and the block `metal`. \
         `terraform-provider-inferadb adopt` prints a configuration that fits.",
        bullets(others.iter().map(|change| &change.path))
    );
    Err(cannot_adopt(listed.address, &detail)
        .at(listed.path.clone())
        .into())
}

/// Checks that etcd has exactly the listed members, and that Kubernetes knows each address. An
/// update would remove a member that is not listed.
async fn check_members(
    cluster: &RunningCluster,
    talos: &Clients,
    kubernetes: &KubernetesClient,
) -> Result<(), Diagnostic> {
    let machine = |(node, running): &(DesiredNode, RunningNode)| Machine {
        id: node.name(),
        role: node.role,
        pool: node.pool.clone(),
        index: node.index,
        machine_type: String::new(),
        zone: String::new(),
        status: MachineStatus::Running,
        private_ip: Some(running.address),
        public_ip: None,
        talos_address: None,
        image_id: String::new(),
        bundle_fingerprint: String::new(),
        tags: BTreeMap::new(),
    };
    let machines: Vec<Machine> = cluster.nodes.iter().map(machine).collect();
    let survey = Survey {
        machines: &machines,
        groups: &Groups::default(),
        impaired: &BTreeMap::new(),
        targets: &BTreeMap::new(),
        awaits_public_addresses: false,
        talos,
        kubernetes: Some(kubernetes),
        booting: &BTreeSet::new(),
        saved_nodes: &BTreeMap::new(),
        zones: BTreeMap::new(),
    };
    let (facts, _) = survey.read().await;
    let unhealthy = facts
        .machines
        .iter()
        .find(|it| it.etcd.is_some_and(|etcd| etcd != Etcd::Voter));
    let unknown = facts.machines.iter().find(|it| it.kubernetes.is_none());
    let problem = if let Some(machine) = unhealthy {
        format!(
            "Node `{}` is not a healthy member of etcd. Repair it first.",
            machine.id
        )
    } else if facts
        .lost_members
        .as_ref()
        .is_none_or(|lost| !lost.is_empty())
    {
        "etcd has members that `control_plane` does not list. Add a `machine` block for each."
            .to_owned()
    } else if !facts.api_responds {
        "The Kubernetes API does not respond. Check that Terraform can reach `endpoint`.".to_owned()
    } else if let Some(machine) = unknown {
        format!(
            "No Kubernetes node has the `address` of `{}`. Use the one that `kubectl get nodes -o \
             wide` shows as its internal IP.",
            machine.id
        )
    } else {
        return Ok(());
    };
    Err(Diagnostic::error("Cannot adopt the cluster")
        .detail(format!("{problem}\n\nNo machine was changed.")))
}
