//! Names each disk of a listed machine that the apply erases. The apply erases no other.

use std::collections::{BTreeMap, BTreeSet};

use clouds::tags::{ADDRESS, Tags};
use futures_util::future::join_all;
use planner::listed::{Erasures, InventoryEntry, VolumeDisks};
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::adoption::adopt_block;
use super::config::patch_lists;
use super::machine_effects::{MachineEffects, WaitingMachines};
use crate::cluster::access::listed::{RESET_LOSS_TAG, SYSTEM_DISK_TAG, tag};
use crate::cluster::execute::steps::install::{cannot_install, check};
use crate::cluster::model::{ClusterModel, ListedBlock};
use crate::cluster::resource::listed::wipes_on_destroy;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::listed::ListedMachine;
use crate::cluster::spec::nodes::desired_nodes;
use crate::cluster::state::private::{ClusterPrivate, PlannedPrivate};
use crate::machine::{NotWaiting, Waiting};
use crate::provider_data::ProviderData;
use crate::values::strings;

const UNCHECKED_VOLUMES: &str = "New volumes can take each disk that their selectors match, if it \
                                 has no data to lose or is in `accept_disk_loss`";

/// Words without which no patch selects a disk.
const SELECTORS: [&str; 3] = ["diskSelector", "volumeSelector", "disks"];

/// Plans `erased_disks`, and returns what the apply may erase. `prior` is an existing cluster.
///
/// Installations and resets follow from values that must be known and from the state. Only the
/// machines can say which disks a volume takes. If one cannot, the attribute stays unknown.
pub(in crate::cluster::resource) async fn plan(
    cx: &PlanContext<ProviderData>,
    prior: Option<(&ClusterModel, Option<&ClusterPrivate>)>,
    plan: &mut ClusterModel,
) -> Result<PlannedPrivate, Diagnostics> {
    if !plan.lists_machines() {
        return Ok(PlannedPrivate::default());
    }
    if prior.is_none() {
        plan.erased_disks = BTreeMap::new().into();
        if plan.adoption().is_some() {
            return Ok(PlannedPrivate::default());
        }
    }
    let private = prior.and_then(|(_, private)| private);
    let recorded = private.map_or_default(|it| it.machines.listed());
    let inventory: Vec<InventoryEntry> = recorded.iter().map(|(entry, _)| entry.clone()).collect();
    let mut blocks = plan.machine_blocks();
    let names: BTreeSet<String> = blocks.iter().filter_map(|it| it.node.clone()).collect();
    let mut erasures = Erasures::of(&names, &inventory);
    blocks.retain(|it| {
        it.node
            .as_ref()
            .is_some_and(|name| erasures.installs.contains(name))
    });
    let waiting = check_machines(cx, plan, &blocks, inventory).await?;
    let volumes = match Spec::parse(plan) {
        Some(mut spec) => {
            let before = prior.and_then(|(prior, _)| Spec::parse(prior));
            for node in spec.nodes.values_mut() {
                let listed = node.listed.take();
                node.listed = listed.map(|listed| listed.without_spent_entries(before.as_ref()));
            }
            let effects = MachineEffects {
                cx,
                spec: &spec,
                plan,
                prior,
            };
            Box::pin(effects.check(&erasures.installs, &waiting)).await?
        }
        None if may_select_disks(plan) => names.into_iter().map(|name| (name, None)).collect(),
        None => BTreeMap::new(),
    };

    let mut disks = describe_resets(&recorded, &erasures);
    disks.extend(blocks.iter().filter_map(describe_install));
    let mut is_known = blocks.iter().all(|it| {
        it.machine
            .install_disk
            .known()
            .is_none_or(|it| it.selector().is_some())
    });
    let mut all_writes = volumes.values().flatten().flatten();
    let destroys_data =
        all_writes.any(|write| write.destroys_data) || blocks.iter().any(erases_data);
    for (node, writes) in volumes {
        is_known &= writes.is_some();
        let texts = match &writes {
            Some(writes) => writes.iter().map(|it| it.description.clone()).collect(),
            None => vec![UNCHECKED_VOLUMES.to_owned()],
        };
        let sentences: Vec<String> = disks.remove(&node).into_iter().chain(texts).collect();
        disks.extend((!sentences.is_empty()).then(|| (node.clone(), sentences.join(". "))));
        let named = writes.map(|all| all.iter().map(|it| it.disk.name().to_owned()).collect());
        erasures.volumes.insert(
            node,
            named.map_or(VolumeDisks::Unchecked, VolumeDisks::Named),
        );
    }
    if let Some(rollout) = plan.rollout.known_mut().filter(|_| destroys_data) {
        rollout.irreversible = true.into();
    }
    if !disks.is_empty() {
        warn(cx, plan, &disks);
        plan.erased_disks = if is_known {
            value(&disks)
        } else {
            Value::unknown()
        };
    }
    Ok(PlannedPrivate {
        erasures,
        erased_disks: disks,
        ..PlannedPrivate::default()
    })
}

fn may_select_disks(plan: &ClusterModel) -> bool {
    let selects = |text: &String| SELECTORS.iter().any(|word| text.contains(word));
    let mut lists = patch_lists(plan).into_iter();
    lists.any(|(_, list)| strings(list).is_none_or(|patches| patches.iter().any(selects)))
}

fn value(disks: &BTreeMap<String, String>) -> Value<BTreeMap<String, Value<String>>> {
    let entries = disks
        .iter()
        .map(|(node, text)| (node.clone(), text.clone().into()));
    Value::Known(entries.collect())
}

/// Gives an unknown `erased_disks` the text of the plan's warning, for the apply.
pub(in crate::cluster::resource) fn settle(
    mut plan: ClusterModel,
    planned: &PlannedPrivate,
) -> ClusterModel {
    if plan.erased_disks.is_unknown() {
        plan.erased_disks = value(&planned.erased_disks);
    }
    plan
}

/// Says what a destroy does to the machines.
pub(in crate::cluster::resource) fn plan_destroy(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
) -> Erasures {
    let recorded = private.map_or_default(|private| private.machines.listed());
    if recorded.is_empty() {
        return Erasures::default();
    }
    if !wipes_on_destroy(prior) {
        let summary = format!(
            "The machines of cluster `{}` keep running",
            prior.name.display()
        );
        cx.warn(Diagnostic::warning(summary).detail(format!(
            "The inventory keeps the cluster's secrets, in the folder `kept-secrets`. To manage the \
             machines again, put this into the block `metal`, and apply:\n\n{}\n\n\
             To reset the machines instead, which erases their data, first apply \
             `wipe_on_destroy = true`.",
            adopt_block(
                prior.config_contract.display(),
                prior.ownership_id.display()
            )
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
) -> BTreeMap<String, String> {
    let describe = |(entry, tags): &(InventoryEntry, &Tags)| {
        let disk = tags
            .get(SYSTEM_DISK_TAG)
            .map_or_default(|disk| format!(" ({disk})"));
        let address = tags.get(ADDRESS).map_or_default(|it| format!(" at {it}"));
        let others = tag(tags, RESET_LOSS_TAG).map(|it| format!(". It also destroys {it}"));
        let others = others.unwrap_or_default();
        let text = format!(
            "Reset erases the system volumes{disk} of machine {}{address}{others}",
            entry.uuid
        );
        (entry.node.clone(), text)
    };
    recorded
        .iter()
        .filter(|(entry, _)| erasures.resets.contains(&entry.id))
        .map(describe)
        .collect()
}

fn erases_data(block: &ListedBlock<'_>) -> bool {
    let disk = block.machine.install_disk.known();
    disk.is_some_and(|disk| !matches!(disk.erase_data, Value::Null | Value::Known(false)))
}

/// Returns `None` for a machine without `install_disk`, which gets its config only if it has Talos.
fn describe_install(block: &ListedBlock<'_>) -> Option<(String, String)> {
    let disk = block.machine.install_disk.known()?;
    let condition = if erases_data(block) {
        "with all its data"
    } else {
        "if it is empty"
    };
    let selector = disk.selector().map(|it| it.to_string());
    let selector = selector
        .as_deref()
        .unwrap_or("a disk that is not known yet");
    Some((
        block.node.clone()?,
        format!("Installation erases {selector}, {condition}"),
    ))
}

fn warn(cx: &PlanContext<ProviderData>, model: &ClusterModel, disks: &BTreeMap<String, String>) {
    let lines: Vec<String> = disks
        .iter()
        .map(|(node, text)| format!("- {node}: {text}"))
        .collect();
    let summary = format!("Disks of cluster `{}` will be erased", model.name.display());
    cx.warn(Diagnostic::warning(summary).detail(lines.join("\n")));
}

/// Checks the machines that already wait. Another resource of the same apply can create the others.
/// Returns them by node, each with the disk that its installation erases.
async fn check_machines(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
    blocks: &[ListedBlock<'_>],
    mut inventory: Vec<InventoryEntry>,
) -> Result<WaitingMachines, Diagnostics> {
    let parse = |it: &ListedBlock<'_>| {
        ListedMachine::parse(it.path.clone(), it.role, it.node.clone()?, it.machine)
    };
    let machines: Vec<ListedMachine> = blocks.iter().filter_map(parse).collect();
    let reads: Vec<_> = machines
        .iter()
        .map(|it| Box::pin(Waiting::read(it.waits_at, it.fingerprint)))
        .collect();
    let mut errors = Diagnostics::new();
    let mut unchecked = Vec::new();
    let mut waiting = WaitingMachines::new();
    for (listed, answer) in machines.iter().zip(join_all(reads).await) {
        let node = &listed.request.node;
        match answer {
            Ok(machine) => {
                let version = node
                    .rsplit_once('-')
                    .and_then(|(pool, _)| plan.talos_version_of(pool));
                if let Some(warning) = check_vip_link(plan, node, &machine).await {
                    cx.warn(warning);
                }
                match check(listed, &machine, &mut inventory, version.as_ref()) {
                    Ok(erased) => drop(waiting.insert(node.clone(), (machine, erased))),
                    Err(error) => errors.push(error),
                }
            }
            Err(problem @ NotWaiting::NeedsFingerprint) => {
                errors.push(cannot_install(listed, &format!("It {problem}")));
            }
            Err(problem) => unchecked.push(format!("- {node} ({}) {problem}", listed.waits_at)),
        }
    }
    if !unchecked.is_empty() {
        cx.warn(Diagnostic::warning("Some machines were not checked").detail(format!(
            "The apply checks them before it installs them, unless an interrupted one has done that.\n{}",
            unchecked.join("\n")
        )));
    }
    errors.into_result().map(|()| waiting)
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
