//! Checks of the blocks `metal` and `machine` that need only the configuration.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use clouds::{MachineRole, ProviderType, Support};
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};

use crate::capabilities;
use crate::cluster::model::{ClusterModel, InstallDisk, ListedBlock, MetalCluster};
use crate::cluster::spec::endpoints::host;

/// Returns the control plane and the pools, each with whether it has `count` and `machine_type`.
fn sized_blocks(config: &ClusterModel) -> Vec<(Path, bool, bool)> {
    let control_plane = config
        .control_plane
        .known()
        .map(|it| (path!("control_plane"), &it.count, &it.machine_type));
    let pools = config.worker_pool.known().into_iter().flatten().enumerate();
    let pools =
        pools.map(|(index, it)| (path!("worker_pool", [index]), &it.count, &it.machine_type));
    let blocks = control_plane.into_iter().chain(pools);
    blocks
        .map(|(path, count, machine_type)| (path, !count.is_null(), !machine_type.is_null()))
        .collect()
}

pub(super) fn validate(config: &ClusterModel, diagnostics: &mut Diagnostics) {
    let blocks = config.machine_blocks();
    if !config.lists_machines() {
        if let Some(first) = blocks.first() {
            diagnostics.push(missing_metal().at(first.path.clone()));
            return;
        }
        for (block, has_count, has_type) in sized_blocks(config) {
            // Another check knows which pools need a count.
            let lacks_count = !has_count && block == path!("control_plane");
            let missing = [("count", lacks_count), ("machine_type", !has_type)];
            for (name, _) in missing.into_iter().filter(|(_, is_missing)| *is_missing) {
                let error = Diagnostic::error(format!("Missing `{name}`"));
                diagnostics.push(
                    error
                        .detail(format!("Set `{name}` in this block."))
                        .at(block.clone()),
                );
            }
        }
        return;
    }
    check_duplicates(&blocks, diagnostics);
    for block in &blocks {
        if block.machine.install_disk.known().is_some_and(is_ambiguous) {
            diagnostics.push(
                Diagnostic::error("`install_disk` does not select one disk")
                    .detail("Set either `serial`, `wwid`, or both `path` and `size`.")
                    .at(block.path.clone().attribute("install_disk")),
            );
        }
    }
    let control_plane = config
        .control_plane
        .known()
        .and_then(|it| it.machine.known());
    match control_plane.map(Vec::len) {
        Some(0) => diagnostics.push(
            Diagnostic::error("The control plane has no machine")
                .detail("Add a `machine` block with `index` and `address`.")
                .at(path!("control_plane")),
        ),
        Some(count) if count % 2 == 0 => diagnostics.push(
            Diagnostic::warning(format!("The control plane has {count} machines"))
                .detail("etcd tolerates no more failures than with one less. Use an odd number.")
                .at(path!("control_plane")),
        ),
        _ => {}
    }
    if let Some(metal) = config.metal.known() {
        check_settings(config, metal, &blocks, diagnostics);
    }
}

fn missing_metal() -> Diagnostic {
    Diagnostic::error("Missing `metal` block")
        .detail("A cluster on machines that already exist needs it. Add it with an `endpoint`.")
}

fn is_ambiguous(disk: &InstallDisk) -> bool {
    let is_known = [&disk.serial, &disk.wwid, &disk.path]
        .iter()
        .all(|it| !it.is_unknown());
    is_known && !disk.size.is_unknown() && disk.selector().is_none()
}

fn check_duplicates(blocks: &[ListedBlock<'_>], diagnostics: &mut Diagnostics) {
    let mut seen = BTreeSet::new();
    for block in blocks {
        let values = [
            ("index", block.node.clone()),
            ("address", block.machine.address.known().cloned()),
            ("uuid", block.machine.uuid.as_str().map(str::to_lowercase)),
        ];
        for (attribute, value) in values {
            if let Some(value) = value.filter(|value| !seen.insert((attribute, value.clone()))) {
                diagnostics.push(
                    Diagnostic::error(format!("Two machines have the same `{attribute}`"))
                        .detail(format!("Both are `{value}`. Change one of them."))
                        .at(block.path.clone().attribute(attribute)),
                );
            }
        }
    }
}

fn check_settings(
    config: &ClusterModel,
    metal: &MetalCluster,
    blocks: &[ListedBlock<'_>],
    diagnostics: &mut Diagnostics,
) {
    let endpoint = metal.endpoint.as_str().map(host);
    let owner = blocks
        .iter()
        .find(|it| endpoint.is_some() && it.machine.address.as_str() == endpoint);
    let problem = if metal.vip_link.is_known() {
        let is_name = endpoint.is_some_and(|host| host.parse::<Ipv4Addr>().is_err());
        (is_name || owner.is_some())
            .then_some("With `vip_link`, it must be an IPv4 address that no machine has.")
    } else {
        owner
            .filter(|it| it.role == MachineRole::Worker)
            .map(|_| "It is the address of a worker. Use one of the control plane.")
    };
    diagnostics.extend(problem.map(|it| {
        Diagnostic::error("Invalid `endpoint`")
            .detail(it)
            .at(path!("metal", "endpoint"))
    }));
    if metal.adopt.is_known() && config.restore_from.is_known() {
        diagnostics.push(
            Diagnostic::error("`adopt` and `restore_from` cannot be combined")
                .detail("A restore needs machines in maintenance mode. Remove one of the blocks.")
                .at(path!("restore_from")),
        );
    }
    let given_up = config.given_up_nodes();
    for name in blocks
        .iter()
        .filter_map(|it| it.node.as_ref())
        .filter(|it| given_up.contains(*it))
    {
        diagnostics.push(
            Diagnostic::warning(format!("Node `{name}` is both listed and given up"))
                .detail("Unless you are about to destroy the cluster, remove it from `accept_unreachable`.")
                .at(path!("metal", "accept_unreachable")),
        );
    }
}

/// Refuses listed machines on a cloud that creates them, and the reverse.
pub(super) fn check_support(
    config: &ClusterModel,
    cloud: ProviderType,
    diagnostics: &mut Diagnostics,
) {
    let supported = &cloud.descriptor().capabilities;
    let has_ingress = config.ingress.known() == Some(&true);
    capabilities::check(
        cloud,
        supported.load_balancers,
        [(has_ingress, path!("ingress"))],
        diagnostics,
    );
    if supported.new_machines.is_supported() {
        let support = Support::Unsupported("The provider creates the machines there.");
        let installers = config.pools().map(|(index, _, pool)| {
            (
                !pool.installer.is_null(),
                path!("worker_pool", [index]).attribute("installer"),
            )
        });
        capabilities::check(
            cloud,
            support,
            installers.chain([(config.lists_machines(), path!("metal"))]),
            diagnostics,
        );
        return;
    }
    if !config.lists_machines() {
        diagnostics.push(missing_metal().at(path!("region_id")));
    }
    let of_blocks = sized_blocks(config)
        .into_iter()
        .flat_map(|(block, has_count, has_type)| {
            [
                (has_count, block.clone().attribute("count")),
                (has_type, block.attribute("machine_type")),
            ]
        });
    let of_pools = config.pools().map(|(index, _, pool)| {
        (
            !pool.max_surge.is_null(),
            path!("worker_pool", [index]).attribute("max_surge"),
        )
    });
    let of_cluster = [
        (!config.image.is_null(), path!("image")),
        (
            !config.node_generations.is_null(),
            path!("node_generations"),
        ),
        (
            !matches!(config.ca_generation, Value::Null | Value::Known(0)),
            path!("ca_generation"),
        ),
    ];
    capabilities::check(
        cloud,
        supported.new_machines,
        of_blocks.chain(of_pools).chain(of_cluster),
        diagnostics,
    );
}
