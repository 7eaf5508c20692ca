//! Finds the configuration that describes a running cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::MachineRole;
use futures_util::future::join_all;
use ipnet::Ipv4Net;
use talos::client::Clients;
use talos::config::{ClusterInput, MachineConfig};
use talos::patch::diff;
use talos::secrets::SecretsBundle;
use talos::validate::forbidden_on_workers;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};

use super::images::{custom_installer, kernel_arguments};
use super::inspection::RunningNode;
use super::template::{Draft, DraftImage, DraftMachine};
use crate::cluster::access::credentials::{invalid, talos_identity};
use crate::cluster::execute::refusals::bullets;
use crate::cluster::execute::reset::collect;
use crate::cluster::spec::extensions::schematic_value;
use crate::cluster::spec::join_token;
use crate::cluster::spec::listed::ListedInput;
use crate::cluster::spec::machine_config::{ConfigInput, NODE_LABEL, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::DesiredNode;

/// The pool of workers that the provider has never named.
const POOL: &str = "workers";

fn cannot_describe(detail: &str) -> Diagnostics {
    Diagnostic::error("Cannot describe the cluster")
        .detail(detail)
        .into()
}

/// Reads the nodes, and returns the Terraform configuration. It has no secrets.
pub(crate) async fn write(
    bundle: &SecretsBundle,
    addresses: &[(MachineRole, Ipv4Addr)],
    network: Ipv4Net,
) -> Result<String, Diagnostics> {
    let talos =
        Clients::new(&talos_identity(bundle)?).map_err(|error| invalid(&error.to_string()))?;
    let reads: Vec<_> = addresses
        .iter()
        .map(|(_, address)| RunningNode::read(talos.node(&address.to_string()), *address))
        .collect();
    let running = collect(join_all(reads).await)?;
    let first = running
        .first()
        .ok_or_else(|| cannot_describe("It has no control plane."))?;
    if let Some(other) = running.iter().find(|it| it.version != first.version) {
        return Err(cannot_describe(&format!(
            "`{}` and `{}` run different versions of Talos. Finish their upgrade first.",
            first.address, other.address
        )));
    }
    let nodes = name_nodes(addresses.iter().map(|(role, _)| *role).zip(&running));
    let all = nodes.iter().zip(&running);
    for (_, worker) in all.filter(|(node, _)| !node.is_control_plane()) {
        check_worker(worker)?;
    }
    let has_talosctl_defaults = first.config.inline_manifest(join_token::MANIFEST).is_none();
    // No node says which contract it has. The one that needs the fewest patches is the closest.
    let mut best: Option<(usize, Draft)> = None;
    let mut failure = cannot_describe("Its version of Talos is not supported.");
    for minor in TalosVersion::OLDEST_MINOR..=first.version.minor() {
        let cluster = cluster_input(first, minor)?;
        let describe = |(node, running): (&DesiredNode, &RunningNode)| {
            let listed = ListedInput {
                has_talosctl_defaults,
                is_before_adoption: !running
                    .config
                    .detect_inputs()
                    .labels
                    .contains_key(NODE_LABEL),
                ..ListedInput::default()
            };
            let input = ConfigInput::of_listed(cluster.clone(), network.to_string(), listed);
            describe_machine(input, bundle, node, running, first)
        };
        match nodes
            .iter()
            .zip(&running)
            .map(describe)
            .collect::<Result<Vec<_>, _>>()
        {
            Err(errors) => failure = errors,
            Ok(machines) => {
                let draft = Draft {
                    cluster,
                    schematic: schematic(first),
                    network,
                    has_talosctl_defaults,
                    has_static_addresses: running.iter().any(has_static_address),
                    machines,
                };
                let size = draft.size();
                if best.as_ref().is_none_or(|(least, _)| size <= *least) {
                    best = Some((size, draft));
                }
            }
        }
    }
    best.map(|(_, draft)| draft.to_string()).ok_or(failure)
}

/// Refuses a config that no plan would accept.
fn check_worker(worker: &RunningNode) -> Result<(), Diagnostics> {
    let violations = forbidden_on_workers(&worker.config).into_iter();
    let paths: BTreeSet<String> = violations.map(|violation| violation.path).collect();
    if paths.is_empty() {
        return Ok(());
    }
    Err(cannot_describe(&format!(
        "The config of the worker `{}` has taints, or labels below `kubernetes.io`, that Kubernetes \
         does not let a worker set:\n{}\n\nRemove them with `talosctl edit machineconfig`, and run \
         this command again. After the adoption, set them in `labels` and `taints` of the pool.",
        worker.address,
        bullets(paths)
    )))
}

/// Nodes that have had a name keep it.
fn name_nodes<'a>(
    running: impl Iterator<Item = (MachineRole, &'a RunningNode)>,
) -> Vec<DesiredNode> {
    let label = |node: &RunningNode| {
        let name = node.config.detect_inputs().labels.remove(NODE_LABEL)?;
        let (pool, index) = name.rsplit_once('-')?;
        Some((pool.to_owned(), index.parse::<u32>().ok()?))
    };
    let labels: Vec<_> = running.map(|(role, node)| (role, label(node))).collect();
    let mut taken: BTreeSet<(String, u32)> =
        labels.iter().filter_map(|(_, it)| it.clone()).collect();
    let name = |(role, label): (MachineRole, Option<(String, u32)>)| {
        let (pool, index) = label.unwrap_or_else(|| {
            let pool = if role == MachineRole::Worker {
                POOL
            } else {
                role.as_str()
            };
            let free = (0..u32::MAX).find(|index| taken.insert((pool.to_owned(), *index)));
            (pool.to_owned(), free.unwrap_or_default())
        });
        DesiredNode {
            role,
            pool: if role == MachineRole::Worker {
                pool
            } else {
                String::new()
            },
            block_index: 0,
            index,
            machine_type: String::new(),
            talos_version: None,
            disk_size: 0,
            disk_type: String::new(),
            zones: Vec::new(),
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            taints: Vec::new(),
            patches: Vec::new(),
            in_group: false,
            listed: None,
        }
    };
    labels.into_iter().map(name).collect()
}

fn cluster_input(first: &RunningNode, contract_minor: u16) -> Result<ClusterInput, Diagnostics> {
    let missing =
        |what: &str| cannot_describe(&format!("The config of `{}` has no {what}.", first.address));
    let mut detected = first.config.detect_inputs();
    let (name, endpoint) = first
        .config
        .name_and_endpoint()
        .ok_or_else(|| missing("cluster name"))?;
    // The attributes have one block each. A patch adds that of the other IP family.
    detected.pod_cidrs.truncate(1);
    detected.service_cidrs.truncate(1);
    Ok(ClusterInput {
        cluster_name: name.to_owned(),
        endpoint: endpoint.to_owned(),
        talos_version: first.version.clone(),
        contract: TalosVersion::parse(&format!("v1.{contract_minor}.0"))
            .map_err(|_| missing("contract"))?,
        kubernetes_version: detected
            .kubernetes_version
            .ok_or_else(|| missing("version of Kubernetes"))?,
        pod_cidrs: detected.pod_cidrs,
        service_cidrs: detected.service_cidrs,
        cert_sans: if first.config.inline_manifest(join_token::MANIFEST).is_some() {
            vec![crate::cluster::host(endpoint).to_owned()]
        } else {
            Vec::new()
        },
        schedule_on_control_planes: false,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: false,
    })
}

fn has_static_address(node: &RunningNode) -> bool {
    node.config
        .to_yaml()
        .contains(&format!("{}/", node.address))
}

fn schematic(node: &RunningNode) -> Option<String> {
    schematic_value(clouds::ProviderType::Metal, node.schematic.as_deref()).into_known()
}

/// Returns `None` if a node has the image of the cluster, which is that of the first node.
fn own_image(node: &RunningNode, first: &RunningNode) -> Option<DraftImage> {
    if let Some(image) = custom_installer(&node.config, node.schematic.as_deref()) {
        return Some(DraftImage::Installer(image));
    }
    let own = schematic(node);
    (own != schematic(first)).then(|| own.map_or(DraftImage::Official, DraftImage::Schematic))
}

fn describe_machine(
    input: ConfigInput,
    bundle: &SecretsBundle,
    node: &DesiredNode,
    running: &RunningNode,
    first: &RunningNode,
) -> Result<DraftMachine, Diagnostics> {
    let RunningNode {
        address, version, ..
    } = running;
    // No patch can express these two settings: the provider sets them itself.
    let network = input.pod_network();
    let comparable = |config: &MachineConfig| match network {
        Some(address) => config
            .without_cluster_name()
            .without_flannel_towards(address),
        None => config.without_cluster_name(),
    };
    let configs = input.with_secrets(bundle);
    let generated = comparable(&configs.node_config(node, PLACEHOLDER_ZONE, "")?);
    let existing = comparable(&running.config.without_installer());
    let public = existing.without_secret_changes(&generated, version);
    let patches = |from, to| {
        let patches = diff(from, to, version).map_err(|_| {
            cannot_describe(&format!(
                "No patch can express the config of `{address}`. Check its role."
            ))
        })?;
        if patches.iter().any(|text| bundle.appears_in(text)) {
            return Err(cannot_describe(&format!(
                "The config of `{address}` has a key or a token of the cluster in a field that is \
                 not meant for it. Check its role."
            )));
        }
        Ok(patches.iter().map(|text| text.to_string()).collect())
    };
    let without_disk = public.without_install_disk();
    Ok(DraftMachine {
        pool: node.pool.clone(),
        index: node.index,
        address: *address,
        uuid: running.uuid.clone(),
        image: own_image(running, first),
        kernel_arguments: kernel_arguments(&running.config).join(", "),
        patches: patches(&generated, &without_disk)?,
        disk_patches: patches(&without_disk, &public)?,
        secret_paths: public
            .changes_to(&existing, version)
            .into_iter()
            .map(|it| it.path)
            .collect(),
    })
}
