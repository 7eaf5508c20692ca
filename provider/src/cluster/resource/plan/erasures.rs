//! Names each disk of a listed machine that the apply erases. The apply erases no other.

use std::collections::{BTreeMap, BTreeSet};

use clouds::tags::{ADDRESS, Tags};
use futures_util::future::join_all;
use planner::listed::{Erasures, InventoryEntry};
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use crate::cluster::access::listed::SYSTEM_DISK_TAG;
use crate::cluster::execute::steps::install::{cannot_install, check};
use crate::cluster::model::{ClusterModel, ListedBlock};
use crate::cluster::resource::listed::wipes_on_destroy;
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::nodes::desired_nodes;
use crate::cluster::state::known_machines::KnownMachines;
use crate::cluster::state::private::ClusterPrivate;
use crate::machine::{NotWaiting, Waiting};
use crate::provider_data::ProviderData;

/// Plans `erased_disks`. `known` has the machines of an existing cluster.
///
/// The result follows from values that must be known and from the state, and not from what machines
/// say. So the plan during the apply has the same.
pub(in crate::cluster::resource) async fn plan(
    cx: &PlanContext<ProviderData>,
    known: Option<&KnownMachines>,
    plan: &mut ClusterModel,
) -> Result<Erasures, Diagnostics> {
    if !plan.lists_machines() {
        return Ok(Erasures::default());
    }
    if known.is_none() {
        plan.erased_disks = BTreeMap::new().into();
        if plan.adoption().is_some() {
            return Ok(Erasures::default());
        }
    }
    let recorded = known.map(KnownMachines::listed).unwrap_or_default();
    let inventory: Vec<InventoryEntry> = recorded.iter().map(|(entry, _)| entry.clone()).collect();
    let mut blocks = plan.machine_blocks();
    let erasures = Erasures::of(
        &blocks.iter().filter_map(|it| it.node.clone()).collect(),
        &inventory,
    );
    blocks.retain(|it| {
        it.node
            .as_ref()
            .is_some_and(|name| erasures.installs.contains(name))
    });
    check_machines(cx, plan, &blocks, inventory).await?;
    let mut disks = describe_resets(&recorded, &erasures);
    disks.extend(blocks.iter().filter_map(describe_install));
    if !disks.is_empty() {
        warn(cx, plan, &disks);
        plan.erased_disks = disks.into();
    }
    Ok(erasures)
}

/// Says what a destroy does to the machines.
pub(in crate::cluster::resource) fn plan_destroy(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
) -> Erasures {
    let recorded = private
        .map(|private| private.machines.listed())
        .unwrap_or_default();
    if recorded.is_empty() {
        return Erasures::default();
    }
    if !wipes_on_destroy(prior) {
        let summary = format!(
            "The machines of cluster `{}` keep running",
            prior.name.display()
        );
        cx.warn(Diagnostic::warning(summary).detail(format!(
            "The destroy deletes only the inventory, with the cluster's secrets. To keep access, first \
             run `terraform-provider-inferadb talosconfig {}`. To reset the machines instead, first \
             apply `wipe_on_destroy = true`.",
            prior.id.display()
        )));
        return Erasures::default();
    }
    let inventory: Vec<InventoryEntry> = recorded.iter().map(|(entry, _)| entry.clone()).collect();
    let erasures = Erasures::of(&BTreeSet::new(), &inventory);
    warn(cx, prior, &describe_resets(&recorded, &erasures));
    erasures
}

fn describe_resets(
    recorded: &[(InventoryEntry, &Tags)],
    erasures: &Erasures,
) -> BTreeMap<String, Value<String>> {
    let describe = |(entry, tags): &(InventoryEntry, &Tags)| {
        let disk = tags
            .get(SYSTEM_DISK_TAG)
            .map(|disk| format!(" ({disk})"))
            .unwrap_or_default();
        let address = tags
            .get(ADDRESS)
            .map(|it| format!(" at {it}"))
            .unwrap_or_default();
        let text = format!(
            "Reset erases the system volumes{disk} of machine {}{address}",
            entry.uuid
        );
        (entry.node.clone(), text.into())
    };
    recorded
        .iter()
        .filter(|(entry, _)| erasures.resets.contains(&entry.id))
        .map(describe)
        .collect()
}

/// Returns `None` for a machine without `install_disk`, which gets its config only if it has Talos.
fn describe_install(block: &ListedBlock<'_>) -> Option<(String, Value<String>)> {
    let disk = block.machine.install_disk.known()?;
    let condition = if disk.erase_data.known() == Some(&true) {
        "with all its data"
    } else {
        "if it is empty"
    };
    let text = disk
        .selector()
        .map(|selector| format!("Installation erases {selector}, {condition}"));
    Some((
        block.node.clone()?,
        text.map_or_else(Value::unknown, Value::from),
    ))
}

fn warn(
    cx: &PlanContext<ProviderData>,
    model: &ClusterModel,
    disks: &BTreeMap<String, Value<String>>,
) {
    let line = |(node, text): (&String, &Value<String>)| {
        let text = text
            .as_str()
            .unwrap_or("Installation erases a disk that is not known yet, if it is empty");
        format!("- {node}: {text}")
    };
    let lines: Vec<String> = disks.iter().map(line).collect();
    let summary = format!("Disks of cluster `{}` will be erased", model.name.display());
    cx.warn(Diagnostic::warning(summary).detail(lines.join("\n")));
}

/// Checks the machines that already wait. Another resource of the same apply can create the others.
async fn check_machines(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
    blocks: &[ListedBlock<'_>],
    mut inventory: Vec<InventoryEntry>,
) -> Result<(), Diagnostics> {
    let parse =
        |it: &ListedBlock<'_>| ListedMachine::parse(it.path.clone(), it.node.clone()?, it.machine);
    let machines: Vec<ListedMachine> = blocks.iter().filter_map(parse).collect();
    let reads: Vec<_> = machines
        .iter()
        .map(|it| Box::pin(Waiting::read(it.address, it.fingerprint)))
        .collect();
    let mut errors = Diagnostics::new();
    let mut unchecked = Vec::new();
    for (listed, answer) in machines.iter().zip(join_all(reads).await) {
        let node = &listed.request.node;
        match answer {
            Ok(machine) => {
                let version = node
                    .rsplit_once('-')
                    .and_then(|(pool, _)| plan.talos_version_of(pool));
                errors.extend(check(listed, &machine, &mut inventory, version.as_ref()).err());
                if let Some(warning) = check_vip_link(plan, node, &machine).await {
                    cx.warn(warning);
                }
            }
            Err(problem @ NotWaiting::NeedsFingerprint) => {
                errors.push(cannot_install(listed, &format!("It {problem}")));
            }
            Err(problem) => unchecked.push(format!("- {node} ({}) {problem}", listed.address)),
        }
    }
    if !unchecked.is_empty() {
        cx.warn(Diagnostic::warning("Some machines were not checked").detail(format!(
            "The apply checks them before it installs them, unless an interrupted one has done that.\n{}",
            unchecked.join("\n")
        )));
    }
    errors.into_result()
}

/// Returns a warning if nothing would hold the virtual IP. Talos accepts any name of a link, so the
/// apply would only time out. It is no error, because a link can have further names.
async fn check_vip_link(plan: &ClusterModel, node: &str, machine: &Waiting) -> Option<Diagnostic> {
    let wanted = plan.metal.known()?.vip_link.as_str()?;
    let desired = desired_nodes(plan)?.remove(node)?;
    let may_create_it = desired.patches.iter().any(|it| it.text.contains(wanted));
    if !desired.is_control_plane() || may_create_it {
        return None;
    }
    let links = machine.client.links().await.ok()?;
    let names: Vec<&str> = links.iter().map(|link| link.name.as_str()).collect();
    let warning = Diagnostic::warning(format!("Node `{node}` has no link `{wanted}`"))
        .detail(format!(
            "It has [{}]. Set `vip_link` to one of them. If the machines differ, give their links \
             the same alias with a patch.",
            names.join(", ")
        ))
        .at(path!("metal", "vip_link"));
    (!names.contains(&wanted)).then_some(warning)
}
