//! Reads `talos_version` and `extensions` of the pools that differ from the control plane.

use std::collections::BTreeSet;

use talos::image_factory::ImageFactory;
use tf_provider::Value;

use super::groups::GroupSample;
use super::nodes::ExistingNodes;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::extensions::schematic_value;
use crate::cluster::spec::installation::{SCHEMATIC_ANNOTATION, VERSION_ANNOTATION};

/// Returns the version and the schematic of a pool. `None` if its nodes differ or do not respond.
fn installed(
    pool: &str,
    existing: &ExistingNodes,
    groups: &[GroupSample],
) -> Option<(String, Option<String>)> {
    if let Some(sample) = groups.iter().find(|sample| sample.group.pool == pool) {
        let mut annotations = sample.config.detect_inputs().annotations;
        return Some((
            annotations.remove(VERSION_ANNOTATION)?,
            annotations.remove(SCHEMATIC_ANNOTATION),
        ));
    }
    let nodes = existing
        .nodes
        .iter()
        .filter(|node| node.machine.pool == pool);
    let mut distinct: BTreeSet<_> = nodes
        .filter_map(|node| Some((node.version.clone()?, node.schematic.clone())))
        .collect();
    distinct.pop_first().filter(|_| distinct.is_empty())
}

pub(super) async fn set(
    region_context: &RegionContext,
    model: &mut ClusterModel,
    existing: &ExistingNodes,
    groups: &[GroupSample],
) {
    if !model.image.is_null() {
        return;
    }
    let cloud = region_context.region_id.cloud_region.provider_type;
    let inherited = schematic_value(
        cloud,
        existing
            .control_plane()
            .and_then(|node| node.schematic.as_deref()),
    );
    for pool in model.worker_pool.known_mut().into_iter().flatten() {
        let Some((version, schematic)) = pool
            .name
            .as_str()
            .and_then(|name| installed(name, existing, groups))
        else {
            continue;
        };
        if version != existing.version_text {
            pool.talos_version = version.into();
        }
        let schematic = schematic_value(cloud, schematic.as_deref());
        let Some(installer) = cloud
            .descriptor()
            .talos_installer
            .as_ref()
            .filter(|_| schematic != inherited)
        else {
            continue;
        };
        let mut names = BTreeSet::new();
        if let Some(id) = schematic.as_str() {
            let Ok(Some(listed)) = ImageFactory::new(&region_context.image_factory)
                .schematic(id)
                .await
            else {
                // The schematic has more than extensions, or the Image Factory does not return it.
                pool.schematic_id = id.into();
                continue;
            };
            names.extend(listed);
        }
        names.retain(|name: &String| !installer.official_extensions.contains(&name.as_str()));
        pool.extensions = Value::Known(names.into_iter().collect());
        pool.schematic_id = schematic;
    }
}
