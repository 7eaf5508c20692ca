//! Checks the machine types, zones and images of new nodes.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{Image, MachineType};
use tf_provider::{Diagnostic, Diagnostics, Path, PlanContext, path};

use super::context::Context;
use super::groups::with_groups;
use super::replacements::kept_node;
use super::zones::region_zones;
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;
use crate::provider_data::{Connection, ProviderData};

/// Checks that the machine types of new nodes exist in all zones that the nodes need, and that they
/// can boot the image.
pub(super) async fn check_machine_types(
    context: Context<'_>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let Context {
        cx, prior, plan, ..
    } = context;
    let (Some(connection), Some(region_id), Some(planned)) =
        (context.connection, context.region_id, context.nodes)
    else {
        return Ok(());
    };
    let cloud = region_id.cloud_region.provider_type;
    if plan.lists_machines() {
        return Ok(());
    }
    let planned = &with_groups(prior, plan, planned);
    let is_new = |node: &&DesiredNode| {
        node.in_group || prior.is_none_or(|prior| kept_node(cloud, prior, node).is_none())
    };
    // One new node of each group.
    let new: BTreeMap<_, _> = planned
        .values()
        .filter(is_new)
        .map(|node| ((node.role, &node.pool), node))
        .collect();
    if new.is_empty() {
        return Ok(());
    }
    let mut types: BTreeMap<&str, Option<MachineType>> = BTreeMap::new();
    for node in planned.values() {
        let name = cloud.descriptor().machine_type(&node.machine_type);
        if !types.contains_key(name) {
            let failed = |error| {
                diagnostics::read_error(&format!("Cannot look up machine type `{name}`"), &error)
            };
            let attribute = node.config_path().attribute("machine_type");
            types.insert(
                name,
                connection
                    .cloud
                    .machine_type(name)
                    .await
                    .map_err(|error| failed(error).at(attribute))?,
            );
        }
    }
    let type_of = |node: &DesiredNode| {
        types
            .get(cloud.descriptor().machine_type(&node.machine_type))
            .and_then(Option::as_ref)
    };
    let region_zones = region_zones(cx, connection, region_id).await?;
    let mut images = BTreeSet::new();
    let mut without_uefi = Vec::new();
    for node in new.into_values() {
        let attribute = node.config_path().attribute("machine_type");
        let Some(machine_type) = type_of(node) else {
            errors.push(
                Diagnostic::error(format!(
                    "Machine type `{}` does not exist in `{}`",
                    node.machine_type, region_id.cloud_region
                ))
                .detail(alternatives(connection).await)
                .at(attribute),
            );
            continue;
        };
        let count = planned
            .values()
            .filter(|other| (other.role, &other.pool) == (node.role, &node.pool))
            .count();
        errors.extend(missing_zones(
            node,
            count,
            region_zones.as_deref(),
            machine_type,
        ));
        let version = plan.talos_version_of(&node.pool);
        images.extend(
            version.map(|version| (version.to_string(), machine_type.architecture.as_str())),
        );
        if !machine_type.boots_uefi {
            without_uefi.push((machine_type, attribute));
        }
    }
    let required_memory = planned
        .values()
        .filter_map(type_of)
        .map(|machine_type| machine_type.memory_mib)
        .sum();
    check_shared_memory(cx, connection, required_memory).await?;
    if plan.image.is_unknown() {
        return Ok(());
    }
    // The apply imports the image.
    if plan.image.is_null() && cloud.descriptor().imported_schematic().is_some() {
        return Ok(());
    }
    for (version, architecture) in images {
        match connection
            .cloud
            .image(&version, architecture, plan.image.as_str())
            .await
        {
            Ok(image) => errors.extend(unbootable(&image, architecture, &without_uefi)),
            Err(error) => {
                let attribute = if plan.image.is_null() {
                    "talos_version"
                } else {
                    "image"
                };
                let summary = format!("Cannot find a Talos image for `{architecture}`");
                errors.push(
                    diagnostics::lookup_error(attribute, &summary, &error).at(path!(attribute)),
                );
            }
        }
    }
    Ok(())
}

/// Returns the error for a machine type that is missing in so many zones that the nodes cannot be
/// spread as configured.
fn missing_zones(
    node: &DesiredNode,
    count: usize,
    region_zones: Option<&[String]>,
    machine_type: &MachineType,
) -> Option<Diagnostic> {
    let zones = if node.zones.is_empty() {
        region_zones?
    } else {
        &node.zones
    };
    let (available, missing): (Vec<&String>, Vec<&String>) = zones
        .iter()
        .partition(|zone| machine_type.zones.contains(zone));
    // A spot or autoscaling pool has a group in each of its `zones`, whatever its size.
    let required = if node.in_group && !node.zones.is_empty() {
        zones.len()
    } else {
        count.min(zones.len())
    };
    if available.len() >= required {
        return None;
    }
    let list = |zones: &[&String]| {
        zones
            .iter()
            .map(|zone| format!("`{zone}`"))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let detail = if available.is_empty() {
        let elsewhere: Vec<&String> = machine_type.zones.iter().collect();
        format!(
            "It is available in {}. Change `zones` or `machine_type`.",
            list(&elsewhere)
        )
    } else {
        format!(
            "It is available in {}, so the nodes of {} would be in {} instead of {required} \
             zones. Choose another `machine_type`, or set `zones` to the available ones.",
            list(&available),
            node.group(),
            available.len()
        )
    };
    Some(
        Diagnostic::error(format!(
            "Machine type `{}` is not available in {}",
            machine_type.name,
            list(&missing)
        ))
        .detail(detail)
        .at(node.config_path().attribute("zones")),
    )
}

/// Warns if all nodes together can use more memory than the host that they share has.
async fn check_shared_memory(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    required: u64,
) -> Result<(), Diagnostics> {
    let failed =
        |error: clouds::Error| diagnostics::read_error("Cannot read the available memory", &error);
    let Some(host) = connection.cloud.container_host() else {
        return Ok(());
    };
    let available = host.shared_memory_mib().await.map_err(failed)?;
    if available < required {
        cx.warn(
            Diagnostic::warning("The nodes may run out of memory")
                .detail(format!(
                    "Together, they can use {required} MiB, but their host has {available} MiB. \
                     Use fewer nodes or smaller machine types, or give the host more memory."
                ))
                .at(path!("control_plane")),
        );
    }
    Ok(())
}

/// Returns an error for each machine type without UEFI, if the image requires it.
fn unbootable(
    image: &Image,
    architecture: &str,
    without_uefi: &[(&MachineType, Path)],
) -> Diagnostics {
    without_uefi
        .iter()
        .filter(|(machine_type, _)| image.needs_uefi && machine_type.architecture == architecture)
        .map(|(machine_type, attribute)| {
            Diagnostic::error(format!(
                "Machine type `{}` cannot boot the image `{}`",
                machine_type.name, image.name
            ))
            .detail(
                "The image requires UEFI, which this machine type does not support. Choose a \
                 newer machine type.",
            )
            .at(attribute.clone())
        })
        .collect()
}

/// Advises only machine types that the account has.
async fn alternatives(connection: &Connection) -> String {
    let mut choices = Vec::new();
    for (alias, name) in connection
        .cloud
        .cloud_region()
        .descriptor()
        .machine_type_aliases
    {
        if let Ok(Some(_)) = connection.cloud.machine_type(name).await {
            choices.push(format!("`{alias}` ({name})"));
        }
    }
    choices.push("another machine type of the cloud".to_owned());
    format!(
        "Use {}. If the name is right, the tier of your account may exclude it: ask the cloud's \
         support for access.",
        choices.join(" or ")
    )
}

#[cfg(test)]
mod tests {
    use clouds::MachineRole;

    use super::*;

    fn check(zones: &[&str], count: usize) -> String {
        check_node(zones, count, false)
    }

    fn check_node(zones: &[&str], count: usize, in_group: bool) -> String {
        let owned = |zones: &[&str]| {
            zones
                .iter()
                .map(|zone| (*zone).to_owned())
                .collect::<Vec<_>>()
        };
        let node = DesiredNode {
            role: MachineRole::ControlPlane,
            pool: String::new(),
            block_index: 0,
            listed: None,
            index: 0,
            machine_type: "m9.large".to_owned(),
            talos_version: None,
            disk_size: 50,
            disk_type: "gp3".to_owned(),
            zones: owned(zones),
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            taints: Vec::new(),
            patches: Vec::new(),
            in_group,
        };
        let machine_type = MachineType {
            name: "m9.large".to_owned(),
            architecture: "amd64".to_owned(),
            vcpus: 2,
            memory_mib: 8192,
            zones: owned(&["a", "b"]),
            boots_uefi: true,
        };
        missing_zones(&node, count, Some(&owned(&["a", "b", "c"])), &machine_type)
            .map_or_default(|error| error.to_string())
    }

    #[test]
    fn nodes_are_never_spread_over_fewer_zones_than_configured() {
        assert_eq!(check(&[], 1), "", "one node needs one zone");
        assert_eq!(check(&["a", "b"], 3), "");
        assert_eq!(check(&["a", "b", "c"], 2), "");
        assert!(
            check_node(&["a", "b", "c"], 2, true).contains("`m9.large` is not available in `c`"),
            "each zone has a group"
        );
        insta::assert_snapshot!(check(&[], 3), @"control_plane.zones: Machine type `m9.large` is not available in `c`: It is available in `a`, `b`, so the nodes of the control plane would be in 2 instead of 3 zones. Choose another `machine_type`, or set `zones` to the available ones.");
        insta::assert_snapshot!(check(&["c"], 1), @"control_plane.zones: Machine type `m9.large` is not available in `c`: It is available in `a`, `b`. Change `zones` or `machine_type`.");
    }
}
