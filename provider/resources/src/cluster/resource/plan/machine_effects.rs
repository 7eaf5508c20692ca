//! Asks listed machines what their next config and image would do: which disks new volumes take, and
//! what an image loses. The apply asks again before each change.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::tags::Tags;
use futures_util::future::join_all;
use planner::listed::HardDisk;
use talos::client::Client;
use talos::config::MachineConfig;
use tf_provider::{Diagnostic, Diagnostics, PlanContext};
use tokio::time::timeout;

use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, tag};
use crate::cluster::access::secrets;
use crate::cluster::execute::disk_writes::{
    DiskWrite, after_installation, disk_writes, key_removals, new_claims,
};
use crate::cluster::execute::image_loss::check_image;
use crate::cluster::execute::reset::collect;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::DesiredNode;
use crate::cluster::state::private::ClusterPrivate;
use crate::machine::Waiting;
use crate::provider_data::ProviderData;

const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The machines in maintenance mode by node, each with the disk that its installation erases.
pub(super) type WaitingMachines = BTreeMap<String, (Waiting, Option<HardDisk>)>;

/// The disks that the new volumes of a node can take. `None` if its machine has not told.
type Writes = Option<Vec<DiskWrite>>;

pub(super) struct MachineEffects<'a> {
    pub(super) cx: &'a PlanContext<ProviderData>,
    pub(super) spec: &'a Spec,
    pub(super) plan: &'a ClusterModel,
    pub(super) prior: Option<(&'a ClusterModel, Option<&'a ClusterPrivate>)>,
}

impl MachineEffects<'_> {
    /// Refuses losses that the user has not accepted. Returns the writes by node.
    pub(super) async fn check(
        &self,
        installs: &BTreeSet<String>,
        waiting: &WaitingMachines,
    ) -> Result<BTreeMap<String, Writes>, Diagnostics> {
        // No disk depends on the secrets.
        let secrets = secrets::placeholder()?;
        let configs = &self.spec.configs(&secrets);
        let private = self.prior.and_then(|(_, private)| private);
        let keyring = private
            .filter(|it| !it.is_assumed)
            .and_then(|it| it.keyring.as_ref());
        let talos = keyring.map(|it| it.connect(&self.spec.input.cluster.endpoint));
        let talos = &talos.transpose()?.map(|(talos, _)| talos);
        let entries = private.map_or_default(|it| it.machines.listed());
        let mut checks = Vec::new();
        for (name, node) in &self.spec.nodes {
            let Some(listed) = &node.listed else { continue };
            let entry = entries.iter().find(|(entry, _)| entry.node == *name);
            checks.push(Box::pin(async move {
                let writes = match entry.filter(|_| !installs.contains(name)) {
                    None => {
                        self.of_new(node, listed, configs, waiting.get(name))
                            .await?
                    }
                    Some((entry, tags)) => {
                        let client = talos
                            .as_ref()
                            .map(|it| it.node(&listed.address.to_string()));
                        let running = Running {
                            id: &entry.id.0,
                            tags,
                            client,
                        };
                        self.check_upgrade(node, listed, &running).await?;
                        self.of_running(node, listed, configs, &running).await?
                    }
                };
                Ok((name.clone(), writes))
            }));
        }
        Ok(collect(join_all(checks).await)?.into_iter().collect())
    }

    async fn of_new(
        &self,
        node: &DesiredNode,
        listed: &ListedMachine,
        configs: &ConfigGenerator<'_>,
        waiting: Option<&(Waiting, Option<HardDisk>)>,
    ) -> Result<Writes, Diagnostics> {
        let claims = configs
            .node_config(node, PLACEHOLDER_ZONE, "")?
            .disk_claims();
        let Some((machine, erased)) = waiting else {
            return Ok(claims.is_empty().then(Vec::new));
        };
        if let Some(image_factory) = self.cx.provider_data.image_factory_if_known() {
            let next = self.spec.installation_of_node(&node.pool, &node.name());
            check_image(listed, (&machine.image, &Tags::new()), next, image_factory).await?;
        }
        let disks = after_installation(&machine.disks, erased.as_ref());
        Ok(Some(disk_writes(listed, &claims, &disks)?))
    }

    async fn check_upgrade(
        &self,
        node: &DesiredNode,
        listed: &ListedMachine,
        running: &Running<'_>,
    ) -> Result<(), Diagnostic> {
        let next = self.spec.installation_of_node(&node.pool, &node.name());
        let facts = self.prior.and_then(|(_, private)| private?.facts.as_ref());
        let talos = facts.and_then(|it| it.machine(running.id)?.talos.as_ref());
        let image_factory = self.cx.provider_data.image_factory_if_known();
        let (Some(talos), Some(client), Some(image_factory)) =
            (talos, &running.client, image_factory)
        else {
            return Ok(());
        };
        let installer = tag(running.tags, CUSTOM_INSTALLER_TAG);
        let has_image =
            next.schematic
                .matches(self.spec.cloud(), talos.schematic.as_deref(), installer);
        if has_image && talos.version >= next.version {
            return Ok(());
        }
        if let Ok(Ok(booted)) = timeout(READ_TIMEOUT, client.booted_image()).await {
            return check_image(listed, (&booted, running.tags), next, image_factory).await;
        }
        self.cx.warn(
            Diagnostic::warning(format!(
                "The image of node `{}` was not checked",
                node.name()
            ))
            .detail("The node does not respond. The apply checks its image before it upgrades it."),
        );
        Ok(())
    }

    async fn of_running(
        &self,
        node: &DesiredNode,
        listed: &ListedMachine,
        configs: &ConfigGenerator<'_>,
        running: &Running<'_>,
    ) -> Result<Writes, Diagnostics> {
        let before = self
            .prior
            .and_then(|(prior, _)| prior.node(prior.name_of(running.id)?));
        let after = self.plan.node(&node.name());
        if before
            .zip(after)
            .is_some_and(|(before, after)| before.config == after.config)
        {
            return Ok(Some(Vec::new()));
        }
        let next = configs.node_config(node, PLACEHOLDER_ZONE, "")?;
        if next.disk_claims().is_empty() {
            return Ok(Some(Vec::new()));
        }
        let Some(client) = &running.client else {
            return Ok(None);
        };
        let read = async { tokio::try_join!(client.machine_config(), client.disks()) };
        let Ok(Ok((text, disks))) = timeout(READ_TIMEOUT, Box::pin(read)).await else {
            return Ok(None);
        };
        let config = MachineConfig::parse(&text, configs.talos_version_of(node)).ok();
        let mut writes = disk_writes(listed, &new_claims(config.as_ref(), &next), &disks)?;
        writes.extend(config.iter().flat_map(|it| key_removals(it, &next, &disks)));
        Ok(Some(writes))
    }
}

/// A machine that has been in the cluster.
struct Running<'a> {
    id: &'a str,
    tags: &'a Tags,
    /// `None` without the cluster's secrets.
    client: Option<Client>,
}
