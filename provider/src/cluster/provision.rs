//! Creates the machines of planned nodes, and deletes those that do not fit the plan.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use clouds::{Machine, MachineRole, MachineSpec, MachineStatus, RootDisk, Topology};
use futures_util::StreamExt;
use futures_util::future::try_join_all;
use futures_util::stream::FuturesUnordered;
use tf_provider::{Diagnostic, Diagnostics, Value};
use zeroize::Zeroizing;

use super::cluster_context::ClusterContext;
use super::desired::DesiredNode;
use super::machines::{CONTRACT_TAG, Machines};
use super::model::{ClusterModel, Node};
use super::reconcile::reconcile;
use super::state::node_state;
use crate::diagnostics;
use crate::values::string_map;

/// Hop limit of the metadata service, which keeps pods from reading the user data.
const METADATA_HOP_LIMIT: u8 = 1;

/// Which existing machines to keep.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keep {
    /// Those with the planned machine type, image and secrets. For clusters whose creation was interrupted.
    Matching,
    /// All planned nodes. For running clusters.
    All,
}

/// Where a machine type is available, and the image for it.
struct Offer {
    image_id: String,
    zones: Vec<String>,
}

impl ClusterContext<'_> {
    /// Creates the machines that are missing, and deletes those that are not kept.
    ///
    /// The first control-plane node is created before all others, because its user data stores the cluster's secrets. If one
    /// machine fails, the others are still created, so that the state lists all that exist.
    pub(super) async fn provision_machines(
        &self,
        plan: &ClusterModel,
        existing: Vec<Machine>,
        keep: Keep,
    ) -> Result<Machines, Diagnostics> {
        let types = self.region_context.machine_types(self.planned);
        let fingerprint = self.configs.bundle_fingerprint();
        let current_offers = match keep {
            Keep::Matching => {
                let names: Vec<String> = existing.iter().map(Machine::name).collect();
                self.offers(plan, names.iter().filter_map(|name| types.get(name))).await?
            }
            Keep::All => BTreeMap::new(),
        };
        let changes = reconcile(self.planned, &existing, |name, machine| {
            keep == Keep::All
                || (machine.bundle_fingerprint == fingerprint
                    && types.get(name) == Some(&machine.machine_type)
                    && current_offers.get(&machine.machine_type).is_some_and(|offer| offer.image_id == machine.image_id))
        });
        let mut machines = changes.keep;
        self.start_stopped(plan, machines.values_mut(), &[]).await?;
        for (name, machine) in &machines {
            self.record_existing(name, machine);
        }
        if !changes.delete.is_empty() {
            let ids: Vec<String> = changes.delete.iter().map(|machine| machine.id.clone()).collect();
            tracing::info!(instances = ids.join(", "), "deleting nodes that do not match the plan");
            self.cloud()
                .terminate_machines(&ids)
                .await
                .map_err(|error| diagnostics::apply_error("Cannot delete nodes that do not match the plan", &error))?;
        }
        let offers = self.offers(plan, changes.create.iter().filter_map(|(name, _)| types.get(name))).await?;
        let has_control_plane = machines.values().any(|machine| machine.role == MachineRole::ControlPlane);
        let first_batch_size = if has_control_plane { 0 } else { changes.create.len().min(1) };
        let (first, others) = changes.create.split_at(first_batch_size);
        for batch in [first, others] {
            let mut creations: FuturesUnordered<_> = batch
                .iter()
                .map(|(name, replaces)| {
                    let (node, types, offers) = (&self.planned[name], &types, &offers);
                    async move { (name, self.create_machine(name, node, replaces.clone(), types, offers).await) }
                })
                .collect();
            let mut errors = Diagnostics::new();
            while let Some((name, result)) = creations.next().await {
                match result {
                    Ok((machine, config)) => {
                        tracing::info!(node = name, instance = machine.id, "created the node");
                        let version = self.configs.talos_version().to_string();
                        self.recorder.set_node(name, node_state(&machine, &version, &config, 0).created_for(plan));
                        machines.insert(name.clone(), machine);
                    }
                    Err(error) => errors.extend(error),
                }
            }
            if errors.has_errors() {
                return Err(summarize_errors(errors, machines.len(), self.planned.len()));
            }
        }
        Ok(machines)
    }

    /// Starts machines that were stopped out of band. Otherwise, the apply would wait for their nodes until it times out. Also
    /// waits for machines that an interrupted apply has just created, because they get their public address last.
    pub(super) async fn start_stopped(
        &self,
        plan: &ClusterModel,
        machines: impl IntoIterator<Item = &mut Machine>,
        spares: &[Machine],
    ) -> Result<(), Diagnostics> {
        let types = self.region_context.machine_types(self.planned);
        let is_private = self.region_context.region.topology == Topology::Private;
        let is_started = |machine: &Machine| {
            machine.status == MachineStatus::Running
                && (is_private || machine.public_ip.is_some() || machine.talos_address.is_some())
        };
        for machine in machines.into_iter().filter(|machine| !is_started(machine)) {
            let name = machine.name();
            let Some(node) = self.planned.get(&name) else { continue };
            tracing::info!(node = name, instance = machine.id, "starting the node, or waiting until it runs");
            // The cloud starts an existing machine of the same name, or completes its interrupted replacement.
            // It needs no image with extensions, because it keeps its disk.
            let plan = ClusterModel { schematic_id: Value::Null, ..plan.clone() };
            let offers = self.offers(&plan, types.get(&name).into_iter()).await?;
            // Without its ID, the cloud may return the spare instead.
            let spare = spares.iter().find(|spare| spare.name() == name).map(|spare| spare.id.clone());
            (*machine, _) = self.create_machine(&name, node, spare, &types, &offers).await?;
        }
        Ok(())
    }

    /// Returns the spec to replace an existing machine and keep its disks.
    pub(super) async fn replacement_spec(
        &self,
        name: &str,
        plan: &ClusterModel,
        machine: &Machine,
    ) -> Result<MachineSpec, Diagnostics> {
        let types = self.region_context.machine_types(self.planned);
        let offers = self.offers(plan, std::iter::once(&machine.machine_type)).await?;
        self.machine_spec(name, &self.planned[name], None, &types, &offers).map(|(spec, _)| spec)
    }

    /// Creates another machine for a node while the old one runs, or finds the one that an interrupted apply created.
    pub(super) async fn create_successor(&self, plan: &ClusterModel, old: &Machine) -> Result<Machine, Diagnostics> {
        let name = old.name();
        let types = self.region_context.machine_types(self.planned);
        let offers = self.offers(plan, types.get(&name).into_iter()).await?;
        let (machine, _) = self.create_machine(&name, &self.planned[&name], Some(old.id.clone()), &types, &offers).await?;
        tracing::info!(node = name, instance = machine.id, replaces = old.id, "created a new machine for the node");
        Ok(machine)
    }

    /// Returns what the groups of a pool launch: a machine for each of its zones that offers its machine type, sorted by zone.
    pub(super) async fn group_machine_specs(
        &self,
        plan: &ClusterModel,
        node: &DesiredNode,
    ) -> Result<Vec<MachineSpec>, Diagnostics> {
        let name = node.name();
        let types = self.region_context.machine_types(&[(name.clone(), node.clone())].into());
        let offers = self.offers(plan, types.values()).await?;
        let available = offers.values().next().map(|offer| offer.zones.as_slice());
        // Nodes are spread by index, so these cover all zones.
        let mut by_zone = BTreeMap::new();
        for index in (0..).take(self.region_context.region.subnets.len().max(1)) {
            let node = DesiredNode { index, ..node.clone() };
            if let Entry::Vacant(entry) = by_zone.entry(&self.region_context.subnet(&node, available)?.zone) {
                entry.insert(self.machine_spec(&name, &node, None, &types, &offers)?.0);
            }
        }
        Ok(by_zone.into_values().collect())
    }

    /// Records an existing machine. Keeps what the state knows about its node.
    fn record_existing(&self, name: &str, machine: &Machine) {
        let version = self.configs.talos_version().to_string();
        let node = match self.recorder.node(name) {
            Some(node) if node.instance_id.as_str() == Some(&machine.id) => Node {
                schematic_id: node.schematic_id,
                config: node.config,
                ..node_state(
                    machine,
                    node.talos_version.as_str().unwrap_or(&version),
                    "",
                    node.reboots.known().copied().unwrap_or(0),
                )
            },
            _ => node_state(machine, &version, "", 0).created_for(&self.recorder.current().0),
        };
        self.recorder.set_node(name, node);
    }

    /// Returns the image and the zones of each machine type. Images for different architectures are uploaded at the same time.
    async fn offers<'t>(
        &self,
        plan: &ClusterModel,
        types: impl Iterator<Item = &'t String>,
    ) -> Result<BTreeMap<String, Offer>, Diagnostics> {
        let types: BTreeSet<&String> = types.collect();
        let offers = try_join_all(types.into_iter().map(|name| self.offer(plan, name))).await?;
        Ok(offers.into_iter().collect())
    }

    async fn offer(&self, plan: &ClusterModel, name: &str) -> Result<(String, Offer), Diagnostics> {
        let summary = format!("Cannot find an image for machine type `{name}`");
        let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
        let machine_type = self.cloud().machine_type(name).await.map_err(failed)?.ok_or_else(|| {
            let cloud_region = &self.region_context.region_id.cloud_region;
            Diagnostic::error(format!("Machine type `{name}` does not exist in `{cloud_region}`"))
                .detail("Choose another `machine_type`.")
        })?;
        let architecture = &machine_type.architecture;
        let image_id = if let Some(id) = self.image_with_extensions(plan, architecture).await? {
            id
        } else {
            let version = self.configs.talos_version().to_string();
            self.cloud().image(&version, architecture, plan.image.as_str()).await.map_err(failed)?.id
        };
        Ok((name.to_owned(), Offer { image_id, zones: machine_type.zones }))
    }

    async fn create_machine(
        &self,
        name: &str,
        node: &DesiredNode,
        replaces: Option<String>,
        types: &BTreeMap<String, String>,
        offers: &BTreeMap<String, Offer>,
    ) -> Result<(Machine, String), Diagnostics> {
        let (spec, fingerprint) = self.machine_spec(name, node, replaces, types, offers)?;
        let machine = self
            .cloud()
            .create_machine(&self.cluster_ref(), &spec)
            .await
            .map_err(|error| diagnostics::apply_error(&format!("Cannot create node `{name}`"), &error))?;
        Ok((machine, fingerprint))
    }

    /// Returns the spec of a node's machine, and the fingerprint of the config that it boots with.
    fn machine_spec(
        &self,
        name: &str,
        node: &DesiredNode,
        replaces: Option<String>,
        types: &BTreeMap<String, String>,
        offers: &BTreeMap<String, Offer>,
    ) -> Result<(MachineSpec, String), Diagnostics> {
        let machine_type = types.get(name).cloned().unwrap_or_default();
        let offer = offers.get(&machine_type);
        let subnet = self.region_context.subnet(node, offer.map(|offer| offer.zones.as_slice()))?;
        let config = self.configs.boot_config(self.cloud(), node, &subnet.zone, &machine_type)?;
        let (model, _) = self.recorder.current();
        let mut tags = string_map(&model.tags_all).unwrap_or_default();
        tags.insert(CONTRACT_TAG.to_owned(), self.configs.contract().to_string());
        let spec = MachineSpec {
            role: node.role,
            pool: node.pool.clone(),
            index: node.index,
            replaces,
            image_id: offer.map(|offer| offer.image_id.clone()).unwrap_or_default(),
            machine_type,
            zone: subnet.zone.clone(),
            subnet_id: subnet.id.clone(),
            public_address: self.region_context.region.topology == Topology::Public,
            root_disk: RootDisk {
                size_gib: node.disk_size,
                volume_type: node.disk_type.clone(),
                encryption_key: model.disk_kms_key_arn.known().cloned(),
            },
            user_data: Zeroizing::new(config.to_yaml().as_bytes().to_vec()),
            bundle_fingerprint: self.configs.bundle_fingerprint(),
            metadata_hop_limit: METADATA_HOP_LIMIT,
            instance_profile: self.cluster.integration.as_ref().map(|integration| integration.profile(node.role).name.clone()),
            tags,
        };
        Ok((spec, config.fingerprint()))
    }
}

/// Returns one error for each cause, at most three. Otherwise, a low quota would cause an error for each node.
fn summarize_errors(errors: Diagnostics, existing: usize, planned: usize) -> Diagnostics {
    let mut causes: Vec<Diagnostic> = Vec::new();
    for error in errors {
        let detail = format!("{}\n\n{existing} of {planned} nodes exist.", error.detail_text());
        // The summary has the name of the node. The detail has the cause.
        if causes.len() < 3 && !causes.iter().any(|cause| cause.detail_text() == detail) {
            causes.push(error.detail(detail));
        }
    }
    causes.into()
}
