//! The only place that gives a listed machine its first config, which installs Talos.

use std::time::Duration;

use clouds::poll::Poll;
use clouds::tags::Tags;
use futures_util::future::join_all;
use planner::listed::{HardDisk, InventoryEntry, Stage, check_install};
use planner::{Component, MachineId, NewNode, Trust};
use serde_json::json;
use talos::client::ApplyMode;
use talos::patch::Patch;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};

use super::create_machines::{Boot, configs_at, create_machine};
use super::upgrade_talos::{installer, record_image};
use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, Hardware, WAITS_AT_TAG, entry_of};
use crate::cluster::execute::disk_writes::{after_installation, check_planned};
use crate::cluster::execute::image_loss::check_image;
use crate::cluster::execute::reset::collect;
use crate::cluster::execute::run::{Context, ObservedNode};
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::machine_config::{ConfigGenerator, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::DesiredNode;
use crate::machine::{self, NotWaiting, Waiting};

/// How long a machine may take to reach maintenance mode. Its VM may have just been created.
const MAINTENANCE_TIMEOUT: Duration = Duration::from_mins(10);

/// A machine that has passed all checks.
struct Checked<'a> {
    node: &'a DesiredNode,
    listed: &'a ListedMachine,
    machine: Waiting,
    /// `None` if Talos is installed.
    erased: Option<HardDisk>,
}

pub(crate) fn cannot_install(listed: &ListedMachine, detail: &str) -> Diagnostic {
    let summary = format!(
        "Cannot install node `{}` at `{}`",
        listed.request.node, listed.waits_at
    );
    Diagnostic::error(summary)
        .detail(format!("{detail}\n\nThe machine was not changed."))
        .at(listed.path.clone())
}

/// Checks a machine, in the plan and again in the apply. Returns the disk that will be erased.
pub(crate) fn check(
    listed: &ListedMachine,
    machine: &Waiting,
    inventory: &mut Vec<InventoryEntry>,
    version: Option<&TalosVersion>,
) -> Result<Option<HardDisk>, Diagnostic> {
    let facts = machine.facts();
    let erased = check_install(&listed.request, &facts, inventory)
        .map_err(|refusal| cannot_install(listed, &machine::explain(&refusal, machine)))?;
    if let Some(version) = version.filter(|it| !machine.can_become(it, erased.is_some())) {
        let detail = format!(
            "It runs another minor version of Talos than {version}. Boot it from an image of that \
             version. If Talos is on its disk, wipe or overwrite that first."
        );
        return Err(cannot_install(listed, &detail));
    }
    // So that the next address is not the same machine again.
    inventory.push(InventoryEntry {
        id: MachineId(String::new()),
        node: listed.request.node.clone(),
        uuid: machine.uuid.clone(),
        stage: Stage::Claimed,
    });
    Ok(erased.cloned())
}

fn listed<'a>(
    cx: &Context<'a>,
    name: &str,
) -> Result<(&'a DesiredNode, &'a ListedMachine), Diagnostic> {
    let node = cx
        .run
        .spec
        .nodes
        .get(name)
        .filter(|_| cx.run.erasures.installs.contains(name));
    node.and_then(|node| Some((node, node.listed.as_ref()?)))
        .ok_or_else(|| {
            Diagnostic::error(format!("The plan does not install node `{name}`"))
                .detail("The machine was not changed. Plan again, with a refresh.")
        })
}

fn inventory(cx: &Context<'_>) -> Vec<InventoryEntry> {
    cx.observed.machines.iter().filter_map(entry_of).collect()
}

async fn await_maintenance_mode(
    cx: &Context<'_>,
    listed: &ListedMachine,
) -> Result<Waiting, Diagnostics> {
    // Shortly before the deadline, because the apply's general timeout would hide the cause.
    let left = cx.run.deadline.duration_since(tokio::time::Instant::now());
    let patience = MAINTENANCE_TIMEOUT.min(left.saturating_sub(Duration::from_secs(10)));
    let mut poll = Poll::frequent(patience, Duration::from_secs(5));
    loop {
        match Box::pin(Waiting::read(listed.waits_at, listed.fingerprint)).await {
            Ok(machine) => return Ok(machine),
            Err(NotWaiting::Silent(_)) if poll.pause().await => {}
            Err(problem) => return Err(cannot_install(listed, &format!("It {problem}")).into()),
        }
    }
}

/// Checks what the first config does besides the installation: to the other disks, and to the image.
async fn check_effects(
    cx: &Context<'_>,
    checked: &Checked<'_>,
    configs: &ConfigGenerator<'_>,
) -> Result<(), Diagnostics> {
    let Checked {
        node,
        listed,
        machine,
        erased,
    } = checked;
    let claims = configs
        .node_config(node, PLACEHOLDER_ZONE, "")?
        .disk_claims();
    let disks = after_installation(&machine.disks, erased.as_ref());
    check_planned(listed, &claims, &disks, cx.run.erasures)?;
    let next = cx.run.spec.installation_of_node(&node.pool, &node.name());
    let image_factory = &cx.run.region_context.image_factory;
    Ok(Box::pin(check_image(
        *listed,
        (&machine.image, &Tags::new()),
        next,
        image_factory,
    ))
    .await?)
}

/// Installs new machines, unless one of them fails a check.
pub(crate) async fn install_machines(
    cx: &Context<'_>,
    nodes: &[NewNode],
    kubernetes: &planner::Version,
) -> Result<(), Diagnostics> {
    let spec = cx.run.spec;
    cx.report("Waiting for maintenance mode");
    let mut names: Vec<String> = nodes.iter().map(|new| new.node.to_string()).collect();
    // The first node of a cluster is installed alone, but only if the others can follow.
    if cx.observed.machines.is_empty() {
        let others: Vec<String> = spec
            .nodes
            .keys()
            .filter(|it| !names.contains(it))
            .cloned()
            .collect();
        names.extend(others);
    }
    let all: Vec<_> = names
        .iter()
        .map(|name| listed(cx, name))
        .collect::<Result<_, _>>()?;
    let waits: Vec<_> = all
        .iter()
        .map(|(_, listed)| await_maintenance_mode(cx, listed))
        .collect();
    let machines = collect(join_all(waits).await)?;
    let mut inventory = inventory(cx);
    let checks = all
        .into_iter()
        .zip(machines)
        .map(|((node, listed), machine)| {
            let version = &spec.installation_of(&node.pool).version;
            let erased = check(listed, &machine, &mut inventory, Some(version))?;
            Ok(Checked {
                node,
                listed,
                machine,
                erased,
            })
        });
    let checked = collect(checks.collect())?;
    let configs = configs_at(cx, kubernetes)?;
    let effects: Vec<_> = checked
        .iter()
        .map(|it| check_effects(cx, it, &configs))
        .collect();
    collect(join_all(effects).await)?;
    cx.report("Installing");
    let installs: Vec<_> = checked
        .iter()
        .zip(nodes)
        .map(|(it, new)| install(cx, it, &new.zone, &configs))
        .collect();
    collect(join_all(installs).await).map(drop)
}

/// Sends the config to a machine that an interrupted apply has recorded, if it still waits for it.
pub(crate) async fn resume_installation(
    cx: &Context<'_>,
    observed: ObservedNode<'_>,
) -> Result<(), Diagnostics> {
    let (node, listed) = listed(cx, &observed.name())?;
    let machine = match Box::pin(Waiting::read(listed.waits_at, listed.fingerprint)).await {
        Ok(machine) => machine,
        // It has got the config after all.
        Err(NotWaiting::HasConfig) => {
            cx.run.journal().set_booting(observed.machine);
            return Ok(());
        }
        // The next observation shows what has become of it.
        Err(NotWaiting::Silent(_)) => return Ok(()),
        Err(problem) => return Err(cannot_install(listed, &format!("It {problem}")).into()),
    };
    cx.report("Installing");
    let version = &cx.run.spec.installation_of(&node.pool).version;
    let erased = check(listed, &machine, &mut inventory(cx), Some(version))?;
    // No newer than the oldest API server, like any new node.
    let machines = cx.observed.observation.machines.iter();
    let configs = match machines
        .filter_map(|it| it.components.get(&Component::ApiServer))
        .min()
    {
        Some(oldest) => configs_at(cx, oldest)?,
        None => cx.configs(),
    };
    let checked = &Checked {
        node,
        listed,
        machine,
        erased,
    };
    check_effects(cx, checked, &configs).await?;
    install(cx, checked, &observed.machine.zone, &configs).await?;
    // The entry is that of the interrupted apply, which may have had another image.
    let next = cx.run.spec.installation_of_node(&node.pool, &node.name());
    let custom = next
        .schematic
        .installer()
        .filter(|_| checked.erased.is_some());
    record_image(cx, observed, custom).await
}

async fn install(
    cx: &Context<'_>,
    checked: &Checked<'_>,
    zone: &str,
    configs: &ConfigGenerator<'_>,
) -> Result<(), Diagnostics> {
    let Checked {
        node,
        listed,
        machine,
        erased,
    } = checked;
    let boot = Boot {
        node,
        zone,
        image_id: String::new(),
        trust: Trust::New,
    };
    let (mut spec, mut config) = boot.spec(cx, configs)?;
    configs.check_install_disk(node, &config)?;
    let is_erased = |path: &String| erased.as_ref().is_some_and(|disk| disk.path == *path);
    let hardware = Hardware {
        address: listed.address,
        uuid: &machine.uuid,
        platform: &machine.platform,
        system_disk: machine
            .disks
            .iter()
            .find(|disk| disk.is_system_disk || is_erased(&disk.path)),
    };
    spec.tags.extend(hardware.tags(Stage::Claimed));
    spec.tags.extend(
        listed
            .waits_elsewhere()
            .map(|it| (WAITS_AT_TAG.to_owned(), it)),
    );
    // Only the first config names the installer. The next step takes it out again.
    if erased.is_some() {
        let installation = cx.run.spec.installation_of_node(&node.pool, &node.name());
        let custom = installation.schematic.installer();
        spec.tags
            .extend(custom.map(|it| (CUSTOM_INSTALLER_TAG.to_owned(), it.to_owned())));
        cx.run.region_context.create_schematic(installation).await?;
        let (image, _) = installer(
            cx,
            &machine.platform.installer(),
            (custom, installation.schematic.custom()),
            &installation.version,
        )?;
        let patch = json!({ "machine": { "install": { "image": image } } }).to_string();
        let failed = |error: String| {
            Diagnostic::error("Cannot set the installer")
                .detail(error)
                .bug()
        };
        let patch =
            Patch::parse(&patch, &installation.version).map_err(|it| failed(it.to_string()))?;
        config = patch
            .apply_to(&config)
            .map_err(|it| failed(it.to_string()))?;
    }
    // The entry comes first. Otherwise, a kill could leave a machine with the cluster's keys that
    // nothing knows of.
    create_machine(cx, spec, config.clone()).await?;
    let sent = machine
        .client
        .apply_configuration(config.to_yaml(), ApplyMode::First)
        .await;
    sent.map(drop).map_err(|error| {
        Diagnostic::error(format!(
            "Cannot send the machine config to node `{}`",
            node.name()
        ))
        .detail(format!(
            "{error}.\n\nThe next apply sends it again, if the machine still waits."
        ))
        .at(listed.path.clone())
        .into()
    })
}
