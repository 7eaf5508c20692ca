//! Upgrades Talos in place: control-plane nodes one at a time, then the workers of each pool, `max_unavailable` at a time.
//!
//! The first failure stops the upgrade. The next apply continues with the nodes that still run an older version.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Machine, MachineRole, TalosInstaller};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use talos::lifecycle::{self, Installation, Operation};
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Value};
use tokio::time::{Duration, Instant};

use super::availability::{is_down, max_unavailable, wait_for_capacity};
use super::cluster_context::{ClusterContext, lifecycle_error};
use super::extensions::schematic_value;
use super::machines::{kubernetes_node, require_address, talos_addresses};
use super::model::{ClusterModel, Node};
use super::rolling_update::{in_update_order, return_to_service, while_drained};
use crate::diagnostics;

/// Tag of machines with the boot ID in which an installer was started for the next boot. Talos does not tell what the next boot
/// starts: that is in the boot loader's partition. While the boot ID is the same, the node can boot another version or other
/// extensions than it runs.
pub(super) const INSTALLS_TAG: &str = "inferadb.com/installs";

/// How long to wait for a node that does not respond, or that completes an upgrade or a reboot.
const UNRESPONSIVE_AFTER: Duration = Duration::from_mins(15);

/// Upgrades all planned nodes that run an older version than the planned one, or have other extensions.
pub(super) async fn upgrade_in_place(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    existing: &[Machine],
    deadline: std::time::Instant,
) -> Result<(), Diagnostics> {
    let Some(installer) = &cluster_context.region_context.region_id.cloud_region.descriptor().talos_installer else {
        return Ok(());
    };
    let version = cluster_context.configs.talos_version();
    let schematic = &plan.node_schematic();
    let is_planned = |machine: &&Machine| cluster_context.planned.contains_key(&machine.name());
    let planned: Vec<&Machine> = in_update_order(existing).into_iter().filter(is_planned).collect();
    let is_outdated = |machine: &Machine| {
        let node = cluster_context.recorder.node(&machine.name());
        node.is_some_and(|node| {
            node.is_older_than(version) || schematic.as_ref().is_some_and(|schematic| *schematic != node.schematic_id)
        })
    };
    // A refresh marks unfinished nodes in this way.
    let is_unfinished =
        |machine: &Machine| cluster_context.recorder.node(&machine.name()).is_some_and(|node| node.config.is_null());
    let may_boot_another =
        |machine: &Machine| is_unfinished(machine) && machine.tags.get(INSTALLS_TAG).is_some_and(|boot_id| !boot_id.is_empty());
    if !planned.iter().any(|machine| is_outdated(machine) || may_boot_another(machine)) {
        return Ok(());
    }
    cluster_context.region_context.create_schematic(plan).await?;
    let operation = &cluster_context.operation(deadline)?;
    let control_plane = &talos_addresses(existing, MachineRole::ControlPlane);
    let upgrade = Upgrade { cluster_context, plan, existing, operation, installer, control_plane, version, schematic };
    for machine in planned.iter().filter(|machine| may_boot_another(machine) && !is_outdated(machine)) {
        upgrade.keep_installation(machine).await?;
    }
    let nodes = operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
    let mut pools: BTreeMap<&str, Vec<&Machine>> = BTreeMap::new();
    for machine in planned {
        // By an interrupted apply.
        let is_drained = kubernetes_node(machine, &nodes).is_some_and(|node| node.cordoned_by_drain);
        if !is_outdated(machine) {
            // It is upgraded already. It must be available before the next node is not.
            if is_drained {
                let config = cluster_context.config(&cluster_context.planned[&machine.name()], machine)?;
                return_to_service(operation, machine, &config, control_plane).await.map_err(lifecycle_error)?;
            }
        } else if machine.role == MachineRole::ControlPlane {
            Box::pin(upgrade.node(machine)).await?;
        } else {
            let pool = pools.entry(&machine.pool).or_default();
            // Those that are unavailable already go first.
            let position = if is_drained || is_down(machine, &nodes) { 0 } else { pool.len() };
            pool.insert(position, machine);
        }
    }
    for machines in pools.into_values() {
        Box::pin(upgrade.pool(machines)).await?;
    }
    Ok(())
}

impl Node {
    /// Returns whether the node runs an older version of Talos than this one.
    pub(super) fn is_older_than(&self, version: &TalosVersion) -> bool {
        self.talos_version.as_str().is_some_and(|running| TalosVersion::parse(running).is_ok_and(|running| running < *version))
    }
}

struct Upgrade<'a> {
    cluster_context: &'a ClusterContext<'a>,
    plan: &'a ClusterModel,
    existing: &'a [Machine],
    operation: &'a Operation<'a>,
    installer: &'a TalosInstaller,
    /// Talos API addresses of the control-plane nodes.
    control_plane: &'a [String],
    /// The version to upgrade to.
    version: &'a TalosVersion,
    /// The schematic to install, as it is in the state. `None` if nodes keep theirs.
    schematic: &'a Option<Value<String>>,
}

impl Upgrade<'_> {
    /// Upgrades workers of a pool, at most `max_unavailable` at a time. After a failure, completes those that have begun.
    async fn pool(&self, machines: Vec<&Machine>) -> Result<(), Diagnostics> {
        let max_unavailable = machines.first().map_or(1, |machine| max_unavailable(self.plan, &machine.pool));
        let mut waiting = machines.into_iter().peekable();
        let mut running = FuturesUnordered::new();
        let mut changing = BTreeSet::new();
        let mut errors = Diagnostics::new();
        loop {
            let next = waiting.peek().copied().filter(|_| !errors.has_errors() && changing.len() < max_unavailable);
            if next.is_none() && running.is_empty() {
                return errors.into_result();
            }
            let capacity = async {
                match next {
                    Some(machine) => self.wait_for_capacity(machine, &changing).await.map(|()| machine),
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                Some((id, result)) = running.next() => {
                    changing.remove(&id);
                    errors.extend(Result::err(result).into_iter().flatten());
                }
                result = capacity => match result {
                    Ok(machine) => {
                        waiting.next();
                        changing.insert(machine.id.clone());
                        running.push(Box::pin(async move { (machine.id.clone(), self.node(machine).await) }));
                    }
                    Err(error) => errors.extend(error),
                },
            }
        }
    }

    async fn wait_for_capacity(&self, machine: &Machine, changing: &BTreeSet<String>) -> Result<(), Diagnostics> {
        wait_for_capacity(self.cluster_context, self.operation, self.plan, self.existing, machine, changing).await
    }

    /// Makes sure that the next boot of a node starts what it runs. An interrupted apply can have installed something that is no
    /// longer planned.
    async fn keep_installation(&self, machine: &Machine) -> Result<(), Diagnostics> {
        let address = require_address(machine)?;
        let failed = |error: &lifecycle::Error| {
            Diagnostic::error(format!("Cannot undo the interrupted installation of Talos on node `{}`", machine.name())).detail(format!(
                "{error}\n\nThe next boot of the node may start another version of Talos or other extensions. Correct the cause and apply again."
            ))
        };
        let soon = self.operation.with_deadline(self.operation.deadline.min(Instant::now() + UNRESPONSIVE_AFTER));
        let boot_id = soon.boot_id(&address).await.map_err(|error| failed(&error))?;
        if machine.tags.get(INSTALLS_TAG) == Some(&boot_id) {
            let running = soon.installation(&address).await.map_err(|error| failed(&error))?;
            let schematic = running.schematic.as_deref().unwrap_or(self.installer.official_schematic);
            tracing::info!(node = machine.name(), %running, "installing what the node runs, because its next boot may start something else");
            let image = self.image(schematic, &running.version);
            self.operation.install_talos(&address, &image).await.map_err(|error| failed(&error))?;
        }
        self.tag(machine, "").await
    }

    async fn tag(&self, machine: &Machine, boot_id: &str) -> Result<(), Diagnostics> {
        let summary = format!("Cannot tag node `{}`", machine.name());
        let tagged = self.cluster_context.cloud().tag_machine(&machine.id, INSTALLS_TAG, boot_id).await;
        tagged.map_err(|error| diagnostics::apply_error(&summary, &error).into())
    }

    /// Returns the installer image.
    fn image(&self, schematic: &str, version: &TalosVersion) -> String {
        let factory = &self.cluster_context.region_context.image_factory;
        format!("{factory}/{}-installer/{schematic}:{version}", self.installer.platform)
    }

    /// Upgrades a node, unless it already runs the version.
    async fn node(&self, machine: &Machine) -> Result<(), Diagnostics> {
        let name = machine.name();
        let address = require_address(machine)?;
        let failed = |running: Option<&Installation>, error: &lifecycle::Error| self.error(machine, running, error);
        let soon = self.operation.with_deadline(self.operation.deadline.min(Instant::now() + UNRESPONSIVE_AFTER));
        let running = soon.installation(&address).await.map_err(|error| failed(None, &error))?;
        let config = self.cluster_context.config(&self.cluster_context.planned[&name], machine)?;
        let cloud = self.cluster_context.region_context.region_id.cloud_region.provider_type;
        let has_schematic = |schematic: &Value<String>| schematic_value(cloud, running.schematic.as_deref()) == *schematic;
        if running.version < *self.version || !self.schematic.as_ref().is_none_or(has_schematic) {
            let schematic = match self.schematic {
                Some(schematic) => schematic.as_str().map(str::to_owned),
                None => running.schematic.clone(),
            };
            let schematic = schematic.unwrap_or_else(|| self.installer.official_schematic.to_owned());
            // Nothing is downgraded.
            let version = if running.version < *self.version { self.version } else { &running.version };
            let image = self.image(&schematic, version);
            let wanted = Installation { version: version.clone(), schematic: Some(schematic) };
            tracing::info!(node = name, from = %running, to = %wanted, "upgrading Talos");
            // If the installer refuses, no pod was evicted for it.
            if running.version.installs_for_next_boot() {
                let boot_id = soon.boot_id(&address).await.map_err(|error| failed(Some(&running), &error))?;
                self.tag(machine, &boot_id).await?;
                self.operation.install_talos(&address, &image).await.map_err(|error| failed(Some(&running), &error))?;
            }
            let boot = async |address: &str| {
                self.operation.boot_talos(address, &wanted, &image).await.map_err(|error| failed(Some(&running), &error).into())
            };
            while_drained(self.operation, machine, &config, self.control_plane, boot).await?;
            self.cluster_context.record_reboot(&name);
            tracing::info!(node = name, version = %self.version, "upgraded Talos");
        } else {
            return_to_service(self.operation, machine, &config, self.control_plane).await.map_err(lifecycle_error)?;
        }
        if let Some(node) = self.cluster_context.recorder.node(&name) {
            // A node can run a newer version than the planned one, and only get other extensions.
            let talos_version =
                if node.is_older_than(self.version) { self.version.to_string().into() } else { node.talos_version.clone() };
            let schematic_id = self.schematic.clone().unwrap_or_else(|| node.schematic_id.clone());
            self.cluster_context.recorder.set_node(&name, Node { talos_version, schematic_id, ..node });
        }
        Ok(())
    }

    fn error(&self, machine: &Machine, running: Option<&Installation>, error: &lifecycle::Error) -> Diagnostic {
        let (name, id) = (machine.name(), &machine.id);
        let node = self.cluster_context.recorder.node(&name);
        let is_upgrade = node.is_some_and(|node| node.is_older_than(self.version));
        let next_step = match (error, running) {
            (lifecycle::Error::Installer { .. }, _) if !is_upgrade => {
                format!("`{name}` still has its previous extensions. Correct the cause and apply again.")
            }
            (lifecycle::Error::Installer { .. }, Some(running)) => {
                format!("`{name}` still runs {}. Correct the cause and apply again.", running.version)
            }
            (lifecycle::Error::NotUpgraded { .. }, _) => format!(
                "`{name}` could not install or boot the new image. The reason is in the system log of instance `{id}`. Correct it and \
                 apply again."
            ),
            _ => format!("Check instance `{id}` and its system log. When the node responds again, apply again to continue."),
        };
        let summary = if is_upgrade {
            format!("Cannot upgrade node `{name}` to Talos {}", self.version)
        } else {
            format!("Cannot change the extensions of node `{name}`")
        };
        Diagnostic::error(summary).detail(format!("{error}\n\nThe remaining nodes were not changed. {next_step}"))
    }
}
