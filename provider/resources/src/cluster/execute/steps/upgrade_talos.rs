//! Upgrades Talos, or changes its extensions, on the disk of a node.

use std::time::Duration;

use planner::ConfigChange;
use sha2::{Digest, Sha256};
use talos::lifecycle;
use talos::lifecycle::{Installation, InstallerRuns};
use talos::validate::reserved_arguments;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::disruption::while_drained;
use super::listed::{check_next_image, installer_name};
use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, KERNEL_ARGUMENTS_TAG, tag};
use crate::cluster::access::machines::INSTALLS_TAG;
use crate::cluster::execute::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::cluster::model::VERSION_PLACEHOLDER;
use crate::cluster::spec::extensions::Schematic;

/// How long to wait for a node that completes an upgrade or a reboot.
const SETTLE_TIMEOUT: Duration = Duration::from_mins(15);

/// How often an installation is repeated whose result is in doubt.
const MAX_INSTALLATIONS: u32 = 3;

/// Returns the user's installer if there is one, or else that of a schematic or of the official
/// images. Also returns what it installs. `name` is that of the machine's platform.
pub(super) fn installer(
    cx: &Context<'_>,
    name: &str,
    (custom, schematic): (Option<&str>, Option<&str>),
    version: &TalosVersion,
) -> Result<(String, Installation), Diagnostic> {
    if let Some(custom) = custom {
        let installation = Installation {
            version: version.clone(),
            schematic: None,
        };
        return Ok((
            custom.replace(VERSION_PLACEHOLDER, &version.to_string()),
            installation,
        ));
    }
    let installer = cx.run.spec.cloud().descriptor().talos_installer.as_ref();
    let installer =
        installer.ok_or_else(|| Diagnostic::error("The cloud has no installer of Talos").bug())?;
    let schematic = schematic.unwrap_or(installer.official_schematic);
    let image = format!(
        "{}/{name}/{schematic}:{version}",
        cx.run.region_context.image_factory
    );
    Ok((
        image,
        Installation {
            version: version.clone(),
            schematic: Some(schematic.to_owned()),
        },
    ))
}

pub(crate) async fn upgrade_talos(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    is_first: bool,
) -> Result<(), Diagnostics> {
    let spec = cx.run.spec;
    let specified = spec.installation_of_node(&node.machine.pool, &node.name());
    let address = &node.address()?;
    // Once for each step, before its first node is drained.
    if is_first {
        check_running_configs(cx)?;
    }
    // Each listed machine can have another.
    if is_first || spec.lists_machines() {
        cx.run.region_context.create_schematic(specified).await?;
    }
    let running = cx
        .within(SETTLE_TIMEOUT)
        .installation(address)
        .await
        .map_err(|error| explain(cx, node, None, &error))?;
    let failed =
        |error: lifecycle::Error| Diagnostics::from(explain(cx, node, Some(&running), &error));
    let schematic = if specified.schematic == Schematic::Any {
        running.schematic.as_deref()
    } else {
        specified.schematic.custom()
    };
    // A node that is newer than the spec keeps its version, and only changes its extensions. An
    // older Talos might not read the node's data.
    let version = (&specified.version).max(&running.version);
    let custom = specified.schematic.installer();
    let name = &Box::pin(installer_name(cx, node)).await?;
    let (image, wanted) = installer(cx, name, (custom, schematic), version)?;
    // The reboot of an interrupted apply has just completed the upgrade. Another one would disrupt
    // the node for nothing, but it still has to be verified.
    let is_complete = match custom {
        Some(_) => {
            running.version == *version && custom == tag(&node.machine.tags, CUSTOM_INSTALLER_TAG)
        }
        None => running == wanted,
    };
    if is_complete {
        cx.run.journal().unverified.insert(node.machine.id.clone());
        return record_image(cx, node, custom).await;
    }
    Box::pin(check_next_image(
        cx,
        node,
        running.schematic.as_deref(),
        specified,
    ))
    .await?;
    // Where Talos allows it, the installer runs before the drain. If it fails, no pod was evicted
    // for nothing.
    if running.version.installs_for_next_boot() {
        Box::pin(install(cx, node, &running, &image)).await?;
    }
    let boot = async {
        let booted = if custom.is_some() {
            Box::pin(cx.operation.boot_custom_talos(address, version, &image)).await
        } else {
            let booted = Box::pin(cx.operation.boot_talos(address, &wanted, &image)).await;
            booted.map(|()| wanted.clone())
        };
        let schematic = booted.map_err(failed)?.schematic;
        cx.run
            .recorder
            .set_machine(spec, node.machine, version, schematic.as_deref());
        record_image(cx, node, custom).await
    };
    while_drained(cx, node, Box::pin(boot)).await?;
    cx.run.recorder.count_reboot(node.machine);
    // In a creation, nothing has waited for the node.
    if cx.run.is_creating() {
        cx.run.journal().unverified.insert(node.machine.id.clone());
    }
    Ok(())
}

/// Records the image that a listed machine has booted. The kernel arguments of its former config
/// are gone with it.
pub(super) async fn record_image(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    custom: Option<&str>,
) -> Result<(), Diagnostics> {
    for (key, value) in [(KERNEL_ARGUMENTS_TAG, None), (CUSTOM_INSTALLER_TAG, custom)] {
        if tag(&node.machine.tags, key) != value {
            cx.run
                .tag(node.machine, key, value.unwrap_or_default())
                .await?;
        }
    }
    Ok(())
}

/// Returns the installer of what a node runs.
async fn running_installer(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    running: &Installation,
) -> Result<String, Diagnostics> {
    let name = &Box::pin(installer_name(cx, node)).await?;
    let tags = &node.machine.tags;
    let source = (
        tag(tags, CUSTOM_INSTALLER_TAG),
        running.schematic.as_deref(),
    );
    Ok(installer(cx, name, source, &running.version)?.0)
}

/// Installs an image for the next boot, and keeps what the node runs as its other boot entry.
async fn install(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    running: &Installation,
    image: &str,
) -> Result<(), Diagnostics> {
    let address = &node.address()?;
    let failed = |error| Diagnostics::from(explain(cx, node, Some(running), &error));
    let boot_id = cx.within(RESPONSE_TIMEOUT).boot_id(address).await;
    let boot_id = &boot_id.map_err(failed)?;
    // A hash, because DigitalOcean's tags are too short for the image.
    let installed = format!("{}@{boot_id}", hex::encode(&Sha256::digest(image)[..8]));
    let tag = node.machine.tags.get(INSTALLS_TAG);
    if tag == Some(&installed) {
        return Ok(());
    }
    let mut may_have_run = tag.is_some_and(|tag| tag.ends_with(boot_id));
    // The tag comes first, because no API shows what the next boot starts. Without it, a reverted
    // upgrade would stay on the disk unnoticed.
    cx.run.tag(node.machine, INSTALLS_TAG, boot_id).await?;
    for _ in 0..MAX_INSTALLATIONS {
        // An installer keeps only the default boot entry, which an earlier run may have changed.
        if may_have_run {
            let current = running_installer(cx, node, running).await?;
            let restored = Box::pin(cx.operation.install_talos(address, &current)).await;
            restored.map_err(failed)?;
        }
        let runs = Box::pin(cx.operation.install_talos(address, image)).await;
        if runs.map_err(failed)? == InstallerRuns::One {
            return cx.run.tag(node.machine, INSTALLS_TAG, &installed).await;
        }
        may_have_run = true;
    }
    Err(failed(lifecycle::Error::Installer {
        node: address.clone(),
        image: image.to_owned(),
        reason: format!("its call was interrupted {MAX_INSTALLATIONS} times"),
    }))
}

/// Makes sure that the next boot of a node starts what it runs.
pub(crate) async fn keep_installation(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let address = &node.address()?;
    let failed = |error: lifecycle::Error| {
        Diagnostic::error(format!(
            "Cannot undo the interrupted installation of Talos on node `{}`",
            node.name()
        ))
        .detail(format!(
            "{error}\n\nThe next boot of the node may start another version of Talos or other \
             extensions. Correct the cause and apply again."
        ))
    };
    let running = cx
        .within(SETTLE_TIMEOUT)
        .installation(address)
        .await
        .map_err(failed)?;
    let image = running_installer(cx, node, &running).await?;
    // From here on, the tag must not say that the next boot starts the reverted installation.
    let tag = node.machine.tags.get(INSTALLS_TAG);
    if let Some((_, boot_id)) = tag.and_then(|tag| tag.split_once('@')) {
        cx.run.tag(node.machine, INSTALLS_TAG, boot_id).await?;
    }
    Box::pin(cx.operation.install_talos(address, &image))
        .await
        .map_err(failed)?;
    cx.run.tag(node.machine, INSTALLS_TAG, "").await
}

/// Checks that the planned version of Talos accepts the configs that the nodes run.
///
/// They boot the new version with the old config, and get the planned one only afterwards. A node
/// whose config is refused would not come back healthy.
pub(crate) fn check_running_configs(cx: &Context<'_>) -> Result<(), Diagnostics> {
    for node in cx
        .observed
        .nodes()
        .iter()
        .filter(|node| node.state.config != ConfigChange::None)
    {
        let version = &cx.run.spec.installation_of(&node.machine.pool).version;
        let config = node
            .facts
            .talos
            .as_ref()
            .filter(|talos| talos.version < *version)
            .and_then(|_| node.facts.config());
        let refused = config.map_or_default(|config| reserved_arguments(&config, version));
        if let Some(refused) = refused.first() {
            let summary = format!(
                "The machine config of node `{}` has a command-line argument that Talos \
                 {version} does not accept",
                node.name()
            );
            let detail = format!(
                "{refused}.\n\nNo node was upgraded. `config_patches` does not set this \
                 argument, but the node still has it. Apply once with the previous \
                 `talos_version`, which removes the argument from the node. Then upgrade."
            );
            return Err(Diagnostic::error(summary)
                .detail(detail)
                .at(path!("talos_version"))
                .into());
        }
    }
    Ok(())
}

fn explain(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    running: Option<&Installation>,
    error: &lifecycle::Error,
) -> Diagnostic {
    let name = node.name();
    let id = &node.machine.id;
    let version = &cx.run.spec.installation_of(&node.machine.pool).version;
    let is_upgrade = node
        .facts
        .talos
        .as_ref()
        .is_some_and(|talos| talos.version < *version);
    let next_step = match (error, running) {
        (lifecycle::Error::Installer { .. }, _) if !is_upgrade => {
            format!(
                "`{name}` still has its previous extensions. Correct the cause and apply again."
            )
        }
        (lifecycle::Error::Installer { .. }, Some(running)) => {
            format!(
                "`{name}` still runs {}. Correct the cause and apply again.",
                running.version
            )
        }
        (lifecycle::Error::NotUpgraded { .. }, _) => format!(
            "`{name}` could not install or boot the new image. The reason is in the system log \
             of instance {id}. Correct it and apply again."
        ),
        _ => format!(
            "Check instance {id} and its system log. When the node responds again, apply again \
             to continue."
        ),
    };
    let summary = if is_upgrade {
        format!("Cannot upgrade node `{name}` to Talos {version}")
    } else {
        format!("Cannot change the extensions of node `{name}`")
    };
    Diagnostic::error(summary).detail(format!(
        "{error}\n\nThe remaining nodes were not changed. {next_step}"
    ))
}
