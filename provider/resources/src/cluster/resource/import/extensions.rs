//! Reads the system extensions of an existing cluster.

use talos::image_factory::ImageFactory;
use tf_provider::{Diagnostic, ReadContext, Value};

use super::nodes::ExistingNodes;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::extensions::schematic_value;
use crate::provider_data::ProviderData;

/// Sets `schematic_id` to that of the control plane, and `extensions` if the schematic has nothing
/// else. With `image`, both stay null.
pub(super) async fn set(
    cx: &ReadContext<ProviderData>,
    region_context: &RegionContext,
    model: &mut ClusterModel,
    existing: &ExistingNodes,
) {
    let cloud = region_context.region_id.cloud_region.provider_type;
    let Some(installer) = &cloud.descriptor().talos_installer else {
        return;
    };
    if !model.image.is_null() {
        return;
    }
    model.schematic_id = schematic_value(
        cloud,
        existing
            .control_plane()
            .and_then(|node| node.schematic.as_deref()),
    );
    let Some(id) = model.schematic_id.as_str() else {
        return;
    };
    let is_official = |name: &String| installer.official_extensions.contains(&name.as_str());
    match ImageFactory::new(&region_context.image_factory).schematic(id).await {
        Ok(Some(names)) if names.iter().filter(|name| is_official(name)).count() == installer.official_extensions.len() => {
            model.extensions = Value::Known(names.into_iter().filter(|name| !is_official(name)).collect());
        }
        Ok(_) => {}
        Err(error) => cx.warn(Diagnostic::warning("Cannot read the extensions of the cluster").detail(format!(
            "{error}.\n\nThe import sets `schematic_id` instead. If `extensions` is configured, \
             the next apply adds it to the state."
        ))),
    }
}
