//! Adopts a cluster that already runs on listed machines.
//!
//! It is a creation, because an import cannot read addresses from the configuration. But it records
//! the machines as they are, and then converges like an update whose plan allowed no disruption.
//!
//! `inspection` checks that the configuration describes the cluster, and `draft` writes one that
//! does.

pub(crate) mod draft;
mod images;
mod inspection;
mod inventory;
mod template;

use clouds::tags::{COMPLETION, UNFINISHED};
use clouds::{AnchorResource, AnchorTag, Cloud, Machine, MachineSpec, RootDisk};
use planner::listed::Stage;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Value, path};
use zeroize::Zeroizing;

pub(super) use self::inspection::{RunningCluster, inspect};
pub(super) use self::inventory::existing_anchor;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::listed::{
    CUSTOM_INSTALLER_TAG, Hardware, KERNEL_ARGUMENTS_TAG, UUID_TAG, WAITS_AT_TAG, tag,
};
use crate::cluster::access::machines::CONTRACT_TAG;
use crate::cluster::execute::run::Run;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::machine_config::NODE_LABEL;
use crate::diagnostics;

/// Tag of the anchor of a cluster that the provider has not installed.
const TAG: &str = "inferadb.com/adopted";

/// Returns `None` unless the plan adopts a cluster.
pub(super) fn config_contract(plan: &ClusterModel) -> Option<Value<String>> {
    let version = plan
        .adoption()?
        .config_contract
        .as_str()
        .map(TalosVersion::parse);
    Some(
        version
            .and_then(Result::ok)
            .map_or_else(Value::unknown, |it| it.to_string().into()),
    )
}

/// Returns whether the user takes a finished cluster from its owner. That needs the owner's ID,
/// because the block `adopt` stays in the configuration, which another state could use too.
pub(super) fn takes_over(anchor: &AnchorResource, plan: &ClusterModel) -> bool {
    let owner = plan.adoption().and_then(|it| it.ownership_id.as_str());
    anchor.finished && owner.is_some_and(|id| anchor.is_owned_by(id))
}

/// Turns a cluster that the plan takes over into an unfinished adoption.
pub(super) async fn reopen(cloud: &dyn Cloud, plan: &ClusterModel) -> Result<(), Diagnostics> {
    let anchor = existing_anchor(cloud, plan).await?;
    let Some(anchor) = anchor.filter(|it| takes_over(it, plan)) else {
        return Ok(());
    };
    let failed = |error| diagnostics::apply_error("Cannot take over the inventory", &error);
    // The mark first. Without it, an apply could resume the cluster as a creation.
    mark(cloud, &anchor, plan).await.map_err(failed)?;
    let unfinished = AnchorTag::Note {
        key: COMPLETION,
        value: Some(UNFINISHED.to_owned()),
    };
    Ok(cloud
        .tag_anchor(&anchor, &unfinished)
        .await
        .map_err(failed)?)
}

/// Tags the anchor, before it has any machine.
pub(super) async fn mark(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    plan: &ClusterModel,
) -> clouds::Result<()> {
    if plan.adoption().is_none() {
        return Ok(());
    }
    let value = Some(true.to_string());
    cloud
        .tag_anchor(anchor, &AnchorTag::Note { key: TAG, value })
        .await
}

/// Refuses to resume an adoption as a creation, which would change all nodes at once.
pub(super) fn check_resumption(
    anchor: &AnchorResource,
    plan: &ClusterModel,
) -> Result<(), Diagnostic> {
    if !anchor.tags.contains_key(TAG) || plan.adoption().is_some() {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "The adoption of cluster `{}` is unfinished",
        anchor.name
    ))
    .detail("No machine was changed. Restore the block `adopt`, and apply.")
    .at(path!("metal")))
}

impl RunningCluster {
    /// Returns whether this provider has configured one of the nodes before.
    pub(super) fn is_managed(&self) -> bool {
        let mut configs = self.nodes.iter().map(|(_, running)| &running.config);
        configs.any(|config| config.detect_inputs().labels.contains_key(NODE_LABEL))
    }

    /// Records the machines, in place of those of an interrupted adoption. It calls none of them.
    pub(super) async fn record(
        &self,
        run: &Run<'_>,
        keyring: &Keyring,
        earlier: &[Machine],
    ) -> Result<(), Diagnostics> {
        let failed = |error| diagnostics::apply_error("Cannot record the machines", &error);
        let ids: Vec<String> = earlier.iter().map(|machine| machine.id.clone()).collect();
        run.cloud().terminate_machines(&ids).await.map_err(failed)?;
        let configs = run.spec.configs(&keyring.bundle);
        for (node, running) in &self.nodes {
            let hardware = Hardware {
                address: running.address,
                uuid: &running.uuid,
                platform: &running.platform,
                system_disk: running.system_disk.as_ref(),
            };
            let mut tags = hardware.tags(Stage::Known);
            tags.insert(CONTRACT_TAG.to_owned(), configs.contract().to_string());
            // An interrupted adoption can have taken the installer's settings out of the config.
            let before = earlier
                .iter()
                .find(|it| tag(&it.tags, UUID_TAG) == Some(&running.uuid));
            let arguments = images::kernel_arguments(&running.config).join(" ");
            let arguments = Some(arguments.as_str()).filter(|it| !it.is_empty());
            let installation = run.spec.installation_of_node(&node.pool, &node.name());
            let waits_at = node
                .listed
                .as_ref()
                .and_then(ListedMachine::waits_elsewhere);
            for (key, value) in [
                (
                    KERNEL_ARGUMENTS_TAG,
                    arguments.or_else(|| tag(&before?.tags, KERNEL_ARGUMENTS_TAG)),
                ),
                (CUSTOM_INSTALLER_TAG, installation.schematic.installer()),
                (WAITS_AT_TAG, waits_at.as_deref()),
            ] {
                tags.extend(value.map(|value| (key.to_owned(), value.to_owned())));
            }
            let spec = MachineSpec {
                role: node.role,
                pool: node.pool.clone(),
                index: node.index,
                replaces: None,
                machine_type: String::new(),
                zone: String::new(),
                subnet_id: String::new(),
                public_address: false,
                image_id: String::new(),
                root_disk: RootDisk {
                    size_gib: 0,
                    volume_type: String::new(),
                    encryption_key: None,
                },
                user_data: Zeroizing::default(),
                temporary_config: None,
                bundle_fingerprint: configs.bundle_fingerprint(),
                identity: None,
                tags,
            };
            let machine = run
                .cloud()
                .create_machine(&run.cluster_ref(), &spec)
                .await
                .map_err(failed)?;
            run.recorder.set_machine(
                run.spec,
                &machine,
                &running.version,
                running.schematic.as_deref(),
            );
            // It is in service with this config, so the planner must not take it for a new node.
            run.recorder.set_config(&machine, Some(&running.config));
        }
        Ok(())
    }
}
