//! Creates and starts machines.

use clouds::{MachineRole, MachineSpec, RootDisk, Topology};
use futures_util::future::join_all;
use planner::{NewNode, Trust};
use talos::config::MachineConfig;
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::{node_names, temporary_config};
use crate::cluster::access::machines::{
    CAS_TAG, CONTRACT_TAG, CREATED_WITH_TAG, DISK_TAG, DiskTag, GENERATION_TAG,
};
use crate::cluster::execute::run::{Context, ObservedNode};
use crate::cluster::spec::extensions::Schematic;
use crate::cluster::spec::installation::Installation;
use crate::cluster::spec::machine_config::{ConfigGenerator, boot_config};
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;

/// A machine to boot.
pub(crate) struct Boot<'a> {
    pub(crate) node: &'a DesiredNode,
    pub(crate) zone: &'a str,
    pub(crate) image_id: String,
    pub(crate) trust: Trust,
}

impl Boot<'_> {
    /// Returns the spec for the cloud, and the config in its user data.
    pub(crate) fn spec(
        self,
        cx: &Context<'_>,
        configs: &ConfigGenerator<'_>,
    ) -> Result<(MachineSpec, MachineConfig), Diagnostics> {
        let Self {
            node,
            zone,
            image_id,
            trust,
        } = self;
        let spec = cx.run.spec;
        let region = &cx.run.region_context.region;
        let subnet = region
            .subnets
            .iter()
            .find(|subnet| subnet.zone == zone)
            .ok_or_else(|| {
                Diagnostic::error(format!("The region has no subnet in `{zone}`"))
                    .detail("Apply its `inferadb_region` first.")
            })?;
        let machine_type = spec.machine_type(node);
        let config = cx
            .keyring
            .with_trust(configs.node_config(node, zone, machine_type)?, trust);
        let config = boot_config(cx.run.cloud(), node, config)?;
        let temporary_config = temporary_config::generate(cx, configs, node, zone, &config)?;
        let mut tags = spec.tags.clone();
        tags.insert(CONTRACT_TAG.to_owned(), configs.contract().to_string());
        if !node.in_group {
            tags.insert(
                DISK_TAG.to_owned(),
                DiskTag {
                    size: node.disk_size,
                    disk_type: &node.disk_type,
                    grew_in: "",
                }
                .value(),
            );
            tags.extend(
                cx.keyring
                    .tag(trust)
                    .map(|value| (CAS_TAG.to_owned(), value)),
            );
            tags.extend(
                cx.run
                    .is_creating()
                    .then(|| (CREATED_WITH_TAG.to_owned(), spec.creation_settings(node))),
            );
            let generation = spec
                .node_generations
                .get(&node.name())
                .filter(|generation| **generation > 0);
            tags.extend(
                generation.map(|generation| (GENERATION_TAG.to_owned(), generation.to_string())),
            );
        }
        let machine = MachineSpec {
            role: node.role,
            pool: node.pool.clone(),
            index: node.index,
            replaces: None,
            image_id,
            machine_type: machine_type.to_owned(),
            zone: zone.to_owned(),
            subnet_id: subnet.id.clone(),
            public_address: region.topology == Topology::Public,
            root_disk: RootDisk {
                size_gib: node.disk_size,
                volume_type: node.disk_type.clone(),
                encryption_key: spec.disk_key.clone(),
            },
            user_data: Zeroizing::new(config.to_yaml().as_bytes().to_vec()),
            temporary_config,
            bundle_fingerprint: spec
                .configs(cx.keyring.bundle_for(trust))
                .bundle_fingerprint(),
            identity: cx
                .run
                .cluster
                .integration
                .as_ref()
                .map(|integration| integration.identity(node.role).name.clone()),
            tags,
        };
        Ok((machine, config))
    }
}

/// Returns the configs for nodes that start with this version of Kubernetes.
pub(super) fn configs_at<'a>(
    cx: &Context<'a>,
    kubernetes: &planner::Version,
) -> Result<ConfigGenerator<'a>, Diagnostic> {
    let kubernetes = KubernetesVersion::parse(&kubernetes.to_string())
        .map_err(|error| Diagnostic::error(error.to_string()).bug())?;
    let input = cx.run.spec.input.clone().with_kubernetes(kubernetes);
    Ok(input.with_secrets(&cx.keyring.bundle))
}

/// Creates the machines. If one fails, the others are still completed. Cancelling them could leave
/// machines that the state does not list.
pub(crate) async fn create_machines(
    cx: &Context<'_>,
    nodes: &[NewNode],
    kubernetes: &planner::Version,
) -> Result<(), Diagnostics> {
    let spec = cx.run.spec;
    cx.report("Creating");
    let configs = configs_at(cx, kubernetes)?;
    let desired: Vec<DesiredNode> = nodes
        .iter()
        .map(|new| cx.desired(&new.node))
        .collect::<Result<_, _>>()?;
    // A new cluster gets all its images before the first node. Otherwise, a failed upload would
    // leave nodes that cost money.
    let all = spec.nodes.values().filter(|_| cx.run.is_creating());
    let needed = desired.iter().chain(all).collect();
    let images = cx.run.images().of_nodes(needed).await?;
    let mut creations = Vec::new();
    for (new, node) in nodes.iter().zip(&desired) {
        let image_id = images.get(&node.pool).cloned().unwrap_or_default();
        let (machine, config) = Boot {
            node,
            zone: &new.zone,
            image_id,
            trust: new.trust,
        }
        .spec(cx, &configs)?;
        creations.push(create_machine(
            cx,
            MachineSpec {
                replaces: new.replaces.clone().map(|id| id.0),
                ..machine
            },
            config,
        ));
    }
    let errors: Diagnostics = join_all(creations)
        .await
        .into_iter()
        .filter_map(Result::err)
        .collect();
    summarize_errors(
        errors,
        cx.run.recorder.saved_nodes().len(),
        spec.nodes.len(),
    )
    .into_result()
}

pub(super) async fn create_machine(
    cx: &Context<'_>,
    spec: MachineSpec,
    config: MachineConfig,
) -> Result<(), Diagnostic> {
    let run = cx.run;
    let name = spec.name();
    let created = run.cloud().create_machine(&run.cluster_ref(), &spec).await;
    let machine = created.map_err(|error| {
        diagnostics::apply_error(&format!("Cannot create node `{name}`"), &error)
    })?;
    tracing::info!(node = name, instance = machine.id, "created the node");
    // A replacement is recorded only once it is healthy. Until then, the state must keep the old
    // machine as the node.
    if spec.replaces.is_none() {
        let installation = run.spec.installation_of_node(&spec.pool, &machine.name());
        run.recorder.set_machine(
            run.spec,
            &machine,
            &installation.version,
            installation.schematic.custom(),
        );
    }
    {
        let mut journal = run.journal();
        journal.set_booting(&machine);
        journal.configs.insert(machine.id.clone(), config);
        let created = (machine.clone(), Instant::now());
        journal.created.insert(machine.id.clone(), created);
    }
    if machine.role == MachineRole::ControlPlane {
        node_names::reserve(cx, &machine).await;
    }
    Ok(())
}

/// Starts a stopped machine, or waits for one that an interrupted apply has just created.
pub(crate) async fn start_machine(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    trust: Trust,
) -> Result<(), Diagnostics> {
    let run = cx.run;
    let name = node.name();
    cx.report("Starting");
    // The machine keeps its disk, so the image does not matter. Asking for the one with extensions
    // could upload it for nothing.
    let official = Installation {
        schematic: Schematic::Official,
        ..run.spec.installation_of(&node.machine.pool).clone()
    };
    let image_id = match run.spec.cloud().descriptor().imported_schematic() {
        Some(_) => node.machine.image_id.clone(),
        None => {
            run.images()
                .of_type(&node.machine.machine_type, &official)
                .await?
        }
    };
    let boot = Boot {
        node: &cx.desired(&node.state.node)?,
        zone: &node.machine.zone,
        image_id,
        trust,
    };
    // `create_machine` starts the existing machine with this name. If the node has two, `replaces`
    // excludes the other one, so that the cloud does not pick the wrong machine.
    let other = cx
        .observed
        .machines
        .iter()
        .find(|other| other.name() == name && other.id != node.machine.id);
    let spec = MachineSpec {
        replaces: other.map(|other| other.id.clone()),
        ..boot.spec(cx, &cx.configs())?.0
    };
    let started = run.cloud().create_machine(&run.cluster_ref(), &spec).await;
    let machine = started.map_err(|error| {
        diagnostics::apply_error(&format!("Cannot start node `{name}`"), &error)
    })?;
    run.recorder.set_restarted(node.machine, &machine);
    run.journal().set_booting(&machine);
    Ok(())
}

/// Returns one error for each cause, at most three. Otherwise, a low quota would cause an error for
/// each node.
fn summarize_errors(errors: Diagnostics, existing: usize, planned: usize) -> Diagnostics {
    let mut causes: Vec<Diagnostic> = Vec::new();
    for error in errors {
        let detail = format!(
            "{}\n\n{existing} of {planned} nodes exist.",
            error.detail_text()
        );
        // The summary has the name of the node. The detail has the cause.
        if causes.len() < 3 && !causes.iter().any(|cause| cause.detail_text() == detail) {
            causes.push(error.detail(detail));
        }
    }
    causes.into()
}
