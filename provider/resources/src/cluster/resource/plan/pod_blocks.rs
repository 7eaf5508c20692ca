//! Checks that `pod_cidr` has a block for every node. A node without one runs no pods, and
//! `pod_cidr` cannot be changed later.

use std::collections::BTreeMap;

use talos::config::MachineConfig;
use tf_provider::{Diagnostic, Value, path};

use crate::cidr;
use crate::cluster::model::ClusterModel;
use crate::ids::RegionId;

/// The most nodes of a pool or of the control plane.
struct Size {
    nodes: u64,
    /// Additional nodes during a replacement.
    surge: u64,
}

/// Returns the sizes by pool, with `None` for the control plane. Returns `None` if a value is
/// unknown.
fn sizes(model: &ClusterModel) -> Option<BTreeMap<Option<&str>, Size>> {
    let number = |value: &Value<i64>| u64::try_from(*value.known()?).ok();
    if model.lists_machines() {
        let nodes = model.machine_blocks().len() as u64;
        return Some(BTreeMap::from([(None, Size { nodes, surge: 0 })]));
    }
    let mut sizes = BTreeMap::from([(
        None,
        Size {
            nodes: number(&model.control_plane.known()?.count)?,
            surge: 1,
        },
    )]);
    for pool in model.worker_pool.known().into_iter().flatten() {
        let nodes = number(if pool.autoscaling.is_null() {
            &pool.count
        } else {
            &pool.autoscaling.known()?.max
        })?;
        sizes.insert(
            Some(pool.name.as_str()?),
            Size {
                nodes,
                surge: number(&pool.max_surge).unwrap_or(1).min(nodes),
            },
        );
    }
    Some(sizes)
}

/// Returns the error for more nodes than blocks. `config` is that of a control-plane node.
pub(super) fn check_pod_blocks(
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    config: &MachineConfig,
) -> Option<Diagnostic> {
    let pods = cidr::parse(plan.pod_cidr.as_str()?).ok()?;
    let mask = config.node_mask()?;
    let blocks = mask
        .checked_sub(pods.prefix_len())
        .map_or(Some(0), |bits| 1_u64.checked_shl(bits.into()))?;
    let region: RegionId = plan.region_id.as_str()?.parse().ok()?;
    let before = prior.and_then(sizes).unwrap_or_default();
    let after = sizes(plan)?;
    // An imported cluster can be too large already. That must not prevent its upgrades and repairs.
    if after.iter().all(|(pool, new)| {
        before
            .get(pool)
            .is_some_and(|old| new.nodes <= old.nodes && new.surge <= old.surge)
    }) {
        return None;
    }
    let nodes: u64 = after.values().map(|size| size.nodes).sum();
    let can_surge = !region
        .cloud_region
        .descriptor()
        .capabilities
        .rebuilds_machines;
    let surge = after
        .values()
        .map(|size| size.surge)
        .max()
        .filter(|_| can_surge)
        .unwrap_or(0);
    // Nodes that are removed keep their blocks until the new nodes are ready.
    let leaving: u64 = before
        .iter()
        .map(|(pool, old)| {
            old.nodes
                .saturating_sub(after.get(pool).map_or(0, |new| new.nodes))
        })
        .sum();
    let needed = nodes + surge.max(leaving);
    if needed <= blocks {
        return None;
    }
    let larger = u32::from(mask).saturating_sub(needed.next_power_of_two().ilog2());
    let remedy = if nodes + surge <= blocks {
        "Move fewer nodes between pools in one apply.".to_owned()
    } else if prior.is_some() {
        "Lower `count`, `max` or `max_surge`. A larger `pod_cidr` would replace the cluster."
            .to_owned()
    } else {
        format!(
            "Set `pod_cidr` to a `/{larger}` or larger, or lower `count`, `max` or `max_surge`."
        )
    };
    Some(
        Diagnostic::error(format!(
            "`pod_cidr` has room for {blocks} nodes, but the cluster needs {needed}"
        ))
        .detail(format!(
            "Each node needs a `/{mask}` of `{pods}`. The cluster has up to {nodes} nodes, \
             and {} more while nodes are replaced. {remedy}",
            needed - nodes
        ))
        .at(path!("pod_cidr")),
    )
}
