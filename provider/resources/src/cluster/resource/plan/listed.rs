//! Plans of a cluster whose machines the user lists.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds::MachineRole;
use clouds::tags::{ADDRESS, Tags};
use ipnet::Ipv4Net;
use planner::listed::InventoryEntry;
use tf_provider::{Diagnostic, Diagnostics, Path, PlanContext, Value, path};

use super::steps::renew;
use crate::cluster::model::{
    ClusterModel, InstallDisk, ListedBlock, MetalCluster, parse_region_id,
};
use crate::cluster::spec::endpoints::host;
use crate::cluster::state::known_machines::KnownMachines;
use crate::provider_data::ProviderData;
use crate::values::string_set;
use crate::{diagnostics, ownership};

pub(super) const DESTROY_FIRST: &str = "Its machines cannot run two clusters, and the plan of a replacement \
    cannot name their disks. Restore the previous values. To start over, apply `wipe_on_destroy = \
    true`, destroy the cluster, and apply again.";

/// Refuses what cannot work, and plans the endpoints. `prior` is an existing cluster.
pub(in crate::cluster::resource) async fn prepare(
    cx: &PlanContext<ProviderData>,
    prior: Option<(&ClusterModel, &KnownMachines)>,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    if let Some((prior, _)) = prior.filter(|(prior, _)| prior.lists_machines()) {
        check_not_replaced(prior, plan)?;
    }
    if !plan.lists_machines() {
        plan.erased_disks = Value::Null;
        return Ok(());
    }
    let metal = require_known(plan)?.clone();
    let mut errors = Diagnostics::new();
    if let Some((prior, known)) = prior {
        check_update(prior, known, plan, &mut errors);
        errors.extend(check_endpoint_stays(prior, plan, &metal).err());
        let addresses = |model: &ClusterModel| -> Vec<Value<String>> {
            let blocks = model
                .machine_blocks()
                .into_iter()
                .filter(|it| it.role == MachineRole::ControlPlane);
            blocks.map(|it| it.machine.address.clone()).collect()
        };
        if addresses(prior) != addresses(plan) {
            renew(&mut plan.talosconfig);
        }
    } else {
        plan.load_balancer_endpoint = metal.endpoint.clone();
        plan.endpoint = metal.endpoint.clone();
    }
    plan.talos_endpoint = plan.first_address();
    if metal.talosctl_defaults.is_null() || metal.talosctl_defaults.known() == Some(&false) {
        check_addresses(network(cx, plan).await?, plan, &mut errors);
    }
    errors.into_result()
}

fn check_not_replaced(prior: &ClusterModel, plan: &ClusterModel) -> Result<(), Diagnostic> {
    let attributes = [
        ("name", &prior.name, &plan.name),
        ("region_id", &prior.region_id, &plan.region_id),
        ("pod_cidr", &prior.pod_cidr, &plan.pod_cidr),
        ("service_cidr", &prior.service_cidr, &plan.service_cidr),
    ];
    match attributes
        .into_iter()
        .find(|(_, before, after)| before != after)
    {
        None => Ok(()),
        Some((name, ..)) => Err(Diagnostic::error(format!(
            "A change of `{name}` would replace cluster `{}`",
            prior.name.display()
        ))
        .detail(DESTROY_FIRST)
        .at(Path::root().attribute(name))),
    }
}

/// Refuses unknown values where they would decide what is erased. Terraform plans again during the
/// apply, and nobody sees that plan.
fn require_known(plan: &ClusterModel) -> Result<&MetalCluster, Diagnostic> {
    let unknown = |path: Path| {
        Diagnostic::error(format!("`{path}` must be known in the plan"))
            .detail(
                "The plan names each disk that the apply erases. Use a value that does not depend on \
                 another resource. An `address` may do that.",
            )
            .at(path)
    };
    let metal = plan.metal.known().ok_or_else(|| unknown(path!("metal")))?;
    let given_up = metal.accept_unreachable.known().into_iter().flatten();
    let mut values = vec![
        (metal.adopt.is_unknown(), path!("metal", "adopt")),
        (
            metal.accept_unreachable.is_unknown() || given_up.into_iter().any(Value::is_unknown),
            path!("metal", "accept_unreachable"),
        ),
        (
            plan.control_plane
                .known()
                .is_none_or(|it| it.machine.is_unknown()),
            path!("control_plane", "machine"),
        ),
        (plan.worker_pool.is_unknown(), path!("worker_pool")),
    ];
    for (index, pool) in plan.worker_pool.known().into_iter().flatten().enumerate() {
        values.push((
            pool.name.is_unknown(),
            path!("worker_pool", [index]).attribute("name"),
        ));
        values.push((
            pool.machine.is_unknown(),
            path!("worker_pool", [index]).attribute("machine"),
        ));
    }
    for block in plan.machine_blocks() {
        let disk = &block.machine.install_disk;
        // An unknown disk is refused in the apply unless it is empty.
        let may_have_data = |it: &InstallDisk| {
            it.erase_data.is_unknown()
                || (it.erase_data.known() == Some(&true) && it.selector().is_none())
        };
        values.push((
            string_set(&block.machine.accept_disk_loss).is_none(),
            block.path.clone().attribute("accept_disk_loss"),
        ));
        values.push((
            block.machine.index.is_unknown(),
            block.path.clone().attribute("index"),
        ));
        values.push((
            disk.is_unknown() || disk.known().is_some_and(may_have_data),
            block.path.attribute("install_disk"),
        ));
    }
    match values.into_iter().find(|(is_unknown, _)| *is_unknown) {
        Some((_, path)) => Err(unknown(path)),
        None => Ok(metal),
    }
}

fn check_update(
    prior: &ClusterModel,
    known: &KnownMachines,
    plan: &ClusterModel,
    errors: &mut Diagnostics,
) {
    let mut refuse = |path: Path, detail: String| {
        errors.push(
            Diagnostic::error(format!("`{path}` cannot change"))
                .detail(detail)
                .at(path),
        );
    };
    if let (Some(before), Some(after)) = (prior.metal.known(), plan.metal.known()) {
        if after.endpoint.is_known() && after.endpoint != before.endpoint {
            let detail = format!(
                "The tokens of all pods name it. Set it to `{}`.",
                before.endpoint.display()
            );
            refuse(path!("metal", "endpoint"), detail);
        }
        let has_defaults = |model: &ClusterModel| model.has_metal_flag(|it| &it.talosctl_defaults);
        if !after.talosctl_defaults.is_unknown() && has_defaults(prior) != has_defaults(plan) {
            refuse(
                path!("metal", "talosctl_defaults"),
                "Restore the previous value.".to_owned(),
            );
        }
    }
    let blocks = plan.machine_blocks();
    let inventory = known.listed();
    let mut leaving: BTreeMap<_, _> = inventory
        .iter()
        .map(|(entry, tags)| (&entry.node, (entry, *tags)))
        .collect();
    let selector = |disk: &Value<InstallDisk>| disk.known()?.selector();
    let before = prior.machine_blocks();
    let before: BTreeMap<_, _> = before
        .iter()
        .filter_map(|it| Some((it.node.as_ref()?, it.machine)))
        .collect();
    for block in &blocks {
        let Some((entry, _)) = block.node.as_ref().and_then(|name| leaving.remove(name)) else {
            continue;
        };
        let node = &entry.node;
        let before = before.get(prior.name_of(&entry.id.0).unwrap_or(node));
        let uuid = block.machine.uuid.as_str().map(str::to_lowercase);
        let disks = before
            .and_then(|it| selector(&it.install_disk).zip(selector(&block.machine.install_disk)));
        let changed_disk = disks.filter(|(before, after)| before != after);
        // With the address alone, DHCP may have swapped two machines that both stay.
        let is_described = |(other, tags): &&(InventoryEntry, &Tags)| {
            let stays = blocks
                .iter()
                .any(|it| it.node.as_ref() == Some(&other.node));
            let has_address = block.machine.address.known() == tags.get(ADDRESS);
            other.id != entry.id
                && (uuid.as_ref() == Some(&other.uuid)
                    || (has_address && (changed_disk.is_some() || !stays)))
        };
        if let Some((other, _)) = inventory.iter().find(is_described) {
            leaving.remove(&other.node);
            let detail = format!(
                "The block describes the machine of node `{}`, but `{node}` is the name of another \
                 machine. Give the block an unused `index`, and apply. Once the name is free, a second \
                 apply can move the machine there. It keeps its data.",
                other.node
            );
            refuse(block.path.clone().attribute("index"), detail);
            continue;
        }
        if uuid.is_some_and(|uuid| uuid != entry.uuid) {
            let detail = format!(
                "Node `{node}` is the machine `{}`. A new UUID counts only if the node reports it at its `address`. \
                 To use another machine, give it another `index` and `address`, which resets this one.",
                entry.uuid
            );
            refuse(block.path.clone().attribute("uuid"), detail);
        }
        let Some(before) = before else {
            continue;
        };
        let vm_id = &block.machine.vm_id;
        if before.vm_id.is_known() && !vm_id.is_null() && *vm_id != before.vm_id {
            let detail = format!(
                "The plan replaces the VM of node `{node}` without a drain, and deletes its data. \
                 Revert the change of the VM. To replace it, remove it with its `machine` block, and \
                 add another VM with another `index`. If the VM is gone already, also list the node \
                 in `accept_unreachable`."
            );
            refuse(block.path.clone().attribute("vm_id"), detail);
        }
        if let Some((before, _)) = changed_disk {
            let detail = format!(
                "Node `{node}` is installed on {before}. To move it, remove the machine, wipe that disk, and add it again. \
                 That erases the data of its pods."
            );
            refuse(block.path.clone().attribute("install_disk"), detail);
        }
    }
    // Kubernetes and etcd could not tell two nodes with one address apart.
    for (entry, tags) in leaving.into_values() {
        if let Some(block) = blocks
            .iter()
            .find(|it| it.machine.address.known() == tags.get(ADDRESS))
        {
            errors.push(
                Diagnostic::error(format!("Node `{}` still has this address", entry.node))
                    .detail(
                        "A node can get another name only while it responds, and only in the same \
                         role. Start it, or restore its block.\n\nTo install the machine again, first \
                         apply only its removal, which erases the data of its pods. If the machine \
                         has lost its config, also list the node in `accept_unreachable`.",
                    )
                    .at(block.path.clone().attribute("address")),
            );
        }
    }
}

/// Refuses to remove or move the machine whose address is the endpoint, which cannot change.
fn check_endpoint_stays(
    prior: &ClusterModel,
    plan: &ClusterModel,
    metal: &MetalCluster,
) -> Result<(), Diagnostic> {
    let Some(address) = metal.endpoint.as_str().map(host) else {
        return Ok(());
    };
    let may_have_it = |block: &ListedBlock<'_>| {
        block.role == MachineRole::ControlPlane
            && block
                .machine
                .address
                .as_str()
                .is_none_or(|it| it == address)
    };
    let owner = prior.machine_blocks().into_iter().find(may_have_it);
    // The user may have given the address of a dead machine to a load balancer.
    let owner = owner.and_then(|block| block.node);
    let Some(node) = owner.filter(|node| !plan.given_up_nodes().contains(node)) else {
        return Ok(());
    };
    if plan.machine_blocks().iter().any(may_have_it) {
        return Ok(());
    }
    Err(Diagnostic::error("The cluster would lose its endpoint")
        .detail(format!(
            "`{address}` is the address of node `{node}`, and `endpoint` cannot change. Keep its \
             block. To replace the machine, switch it off, and give its address to a load balancer \
             for the other control-plane machines. Then list the node in `accept_unreachable`."
        ))
        .at(path!("control_plane")))
}

/// Returns the region's `cidr_block`, or `None` while that is unknown.
pub(super) async fn network(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
) -> Result<Option<Ipv4Net>, Diagnostics> {
    let Ok(region) = parse_region_id(&plan.region_id) else {
        return Ok(None);
    };
    let known = cx
        .provider_data
        .planned
        .network(&region)
        .or_else(|| plan.node_cidr.as_str()?.parse().ok());
    let connection = cx
        .provider_data
        .connection_if_known(&region.cloud_region)
        .await?;
    let (None, Some(connection)) = (known, connection) else {
        return Ok(known);
    };
    let failed = |error| diagnostics::read_error("Cannot read the inventory", &error);
    let Some(anchor) = ownership::region(&*connection.cloud, &region.scope())
        .await
        .map_err(failed)?
    else {
        return Ok(None);
    };
    let state = connection
        .cloud
        .read_region(&anchor.id)
        .await
        .map_err(failed)?;
    Ok(state.and_then(|state| state.cidr))
}

fn check_addresses(network: Option<Ipv4Net>, plan: &ClusterModel, errors: &mut Diagnostics) {
    for block in plan.machine_blocks() {
        let address = block
            .machine
            .address
            .as_str()
            .and_then(|it| it.parse::<Ipv4Addr>().ok());
        if let Some((network, address)) = network
            .zip(address)
            .filter(|(it, address)| !it.contains(address))
        {
            errors.push(
                Diagnostic::error(format!("`{address}` is outside the region's `cidr_block`"))
                    .detail(format!("The kubelet and etcd take their address from `{network}`. Use the machine's address in that block."))
                    .at(block.path.attribute("address")),
            );
        }
    }
}
