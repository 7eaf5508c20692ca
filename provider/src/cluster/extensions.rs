//! System extensions of Talos: the schematic that lists them, and the image that new nodes boot with them.
//!
//! In the state, the schematic of the official images is null, because official AMIs before v1.12 do not report it.

use std::collections::BTreeSet;

use async_trait::async_trait;
use clouds::{DiskImage, DiskImageSource, DiskImageSpec, ProviderType, TalosInstaller};
use futures_util::StreamExt;
use talos::image_factory::ImageFactory;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Set, Value, path};

use super::cluster_context::ClusterContext;
use super::model::{ClusterModel, Node};
use super::region_context::{RegionContext, parse_region_id};
use crate::diagnostics;
use crate::values::string_map;

/// Returns the extensions in a set attribute. Null is an empty set. Returns `None` if a value is unknown.
pub(super) fn extension_names(set: &Value<Set<String>>) -> Option<BTreeSet<String>> {
    match set {
        Value::Null => Some(BTreeSet::new()),
        Value::Unknown(_) => None,
        Value::Known(names) => names.iter().map(|name| name.as_str().map(str::to_owned)).collect(),
    }
}

/// Returns the extensions of a schematic: the given ones and those of the official images.
pub(super) fn with_official(installer: &TalosInstaller, names: &BTreeSet<String>) -> BTreeSet<String> {
    names.iter().cloned().chain(installer.official_extensions.iter().map(|name| (*name).to_owned())).collect()
}

/// Returns a schematic as it is in the state: null for the official images.
pub(super) fn schematic_value(cloud: ProviderType, schematic: Option<&str>) -> Value<String> {
    let official = cloud.descriptor().talos_installer.as_ref().map(|installer| installer.official_schematic);
    schematic.filter(|id| Some(*id) != official).map_or(Value::Null, Value::from)
}

impl ClusterModel {
    /// Returns the schematic that all nodes must run, or `None` if they keep theirs: `image` decides it, or the cloud has no
    /// extensions.
    pub(super) fn node_schematic(&self) -> Option<Value<String>> {
        let cloud = parse_region_id(&self.region_id).ok()?.cloud_region.provider_type;
        cloud.descriptor().talos_installer.as_ref()?;
        self.image.is_null().then(|| match &self.schematic_id {
            Value::Unknown(_) => Value::unknown(),
            schematic => schematic_value(cloud, schematic.as_str()),
        })
    }

    /// Returns the schematic of nodes that are created, which is unknown if `image` decides it.
    pub(super) fn new_node_schematic(&self) -> Value<String> {
        match self.node_schematic() {
            Some(schematic) => schematic,
            None if self.region_id.is_known() && self.image.is_null() => Value::Null,
            None => Value::unknown(),
        }
    }
}

impl Node {
    /// Sets the schematic of a node that was created for this plan or state.
    pub(super) fn created_for(self, model: &ClusterModel) -> Self {
        let schematic = model.new_node_schematic();
        Self { schematic_id: if schematic.is_unknown() { Value::Null } else { schematic }, ..self }
    }
}

impl RegionContext {
    /// Creates the planned schematic, which is missing if the provider has used another Image Factory for the plan of the
    /// extensions.
    pub(super) async fn create_schematic(&self, plan: &ClusterModel) -> Result<(), Diagnostics> {
        let names = extension_names(&plan.extensions).unwrap_or_default();
        let Some(installer) = &self.region_id.cloud_region.descriptor().talos_installer else { return Ok(()) };
        if names.is_empty() {
            return Ok(());
        }
        let failed = |detail: String| Diagnostic::error("Cannot create the schematic with the extensions").detail(detail);
        let id = ImageFactory::new(&self.image_factory)
            .create_schematic(&with_official(installer, &names))
            .await
            .map_err(|error| failed(format!("{error}.\n\nThe next apply resumes where this one stopped.")))?;
        if plan.schematic_id.as_str() == Some(&id) {
            return Ok(());
        }
        let planned = plan.schematic_id.as_str().unwrap_or_default();
        let detail = format!(
            "The Image Factory `{}` gives the schematic the ID `{id}`, but the plan has `{planned}`. No node was changed. Set \
             `image_factory` to the Image Factory that created `{planned}`, or set `schematic_id` instead of `extensions`.",
            self.image_factory
        );
        Err(failed(detail).at(path!("extensions")).into())
    }
}

/// A disk image of the Image Factory.
struct FactoryImage<'a> {
    region_context: &'a RegionContext,
    plan: &'a ClusterModel,
    schematic: String,
    version: TalosVersion,
    platform: &'static str,
    architecture: String,
}

#[async_trait]
impl DiskImageSource for FactoryImage<'_> {
    async fn open(&self) -> Result<DiskImage, String> {
        let created = self.region_context.create_schematic(self.plan).await;
        created
            .map_err(|errors| errors.into_iter().map(|error| error.detail_text().to_owned()).collect::<Vec<_>>().join("\n"))?;
        let factory = ImageFactory::new(&self.region_context.image_factory);
        let image = factory.disk_image(&self.schematic, &self.version, self.platform, &self.architecture).await;
        Ok(image.map_err(|error| error.to_string())?.map(|part| part.map_err(|error| error.to_string())).boxed())
    }
}

impl ClusterContext<'_> {
    /// Returns the ID of the image with the planned extensions, or `None` if new nodes boot another one. The first call uploads
    /// it. Later ones do not need the Image Factory.
    pub(super) async fn image_with_extensions(
        &self,
        plan: &ClusterModel,
        architecture: &str,
    ) -> Result<Option<String>, Diagnostics> {
        let installer = &self.region_context.region_id.cloud_region.descriptor().talos_installer;
        let (Some(Value::Known(schematic)), Some(installer)) = (plan.node_schematic(), installer) else { return Ok(None) };
        let version = self.configs.talos_version().clone();
        let spec = DiskImageSpec {
            schematic: schematic.clone(),
            talos_version: version.to_string(),
            architecture: architecture.to_owned(),
            tags: string_map(&plan.tags_all).unwrap_or_default(),
        };
        let source = FactoryImage {
            region_context: self.region_context,
            plan,
            schematic,
            version,
            platform: installer.platform,
            architecture: architecture.to_owned(),
        };
        let image = self.cloud().upload_image(&self.cluster_ref(), &spec, &source).await;
        let summary = format!("Cannot upload the Talos image with extensions for `{architecture}`");
        Ok(Some(image.map_err(|error| diagnostics::apply_error(&summary, &error))?.id))
    }

    /// Deletes images with extensions that no node has booted from. A failure does not matter, because the next apply tries it
    /// again.
    pub(super) async fn delete_unused_images(&self) {
        if let Err(error) = self.cloud().delete_unused_images(&self.cluster_ref()).await {
            tracing::warn!(%error, "cannot delete images that no node uses");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schematic_of_official_images_is_null() {
        let official = ProviderType::Aws.descriptor().talos_installer.as_ref().unwrap().official_schematic;
        assert_eq!(schematic_value(ProviderType::Aws, Some(official)), Value::Null);
        assert_eq!(schematic_value(ProviderType::Aws, None), Value::Null);
        assert_eq!(schematic_value(ProviderType::Aws, Some("0123")), "0123".into());
    }
}
