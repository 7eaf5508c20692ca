//! The images that new machines boot.

use std::collections::BTreeMap;

use clouds::{ClusterRef, DiskImage, DiskImageSource, DiskImageSpec, MachineType};
use clouds_macros::async_trait;
use futures_util::StreamExt;
use futures_util::future::try_join_all;
use provider_requests::PROGRESS_TARGET;
use talos::image_factory::ImageFactory;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::run::Run;
use crate::capabilities::require;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::extensions::with_official;
use crate::cluster::spec::installation::Installation;
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;

impl RegionContext {
    /// Creates the planned schematic. The Image Factory lacks it if the extensions were planned
    /// with another Image Factory.
    pub(crate) async fn create_schematic(
        &self,
        installation: &Installation,
    ) -> Result<(), Diagnostics> {
        let names = &installation.extensions;
        let Some(installer) = &self.region_id.cloud_region.descriptor().talos_installer else {
            return Ok(());
        };
        if names.is_empty() {
            return Ok(());
        }
        let failed = |detail: String| {
            Diagnostic::error("Cannot create the schematic with the extensions").detail(detail)
        };
        let id = ImageFactory::new(&self.image_factory)
            .create_schematic(&with_official(installer, names))
            .await
            .map_err(|error| {
                failed(format!(
                    "{error}.\n\nThe next apply resumes where this one stopped."
                ))
            })?;
        // With another ID, nodes would install something other than what the plan has shown.
        if installation.schematic.custom() == Some(&id) {
            return Ok(());
        }
        let planned = installation.schematic.custom().unwrap_or_default();
        let detail = format!(
            "The Image Factory `{}` gives the schematic the ID `{id}`, but the plan has \
             `{planned}`. No node was changed. Set `image_factory` to the Image Factory that \
             created `{planned}`, or set `schematic_id` instead of `extensions`.",
            self.image_factory
        );
        Err(failed(detail).at(path!("extensions")).into())
    }
}

/// A disk image of the Image Factory.
struct FactoryImage<'a> {
    region_context: &'a RegionContext,
    installation: &'a Installation,
    schematic: String,
    file: String,
}

impl FactoryImage<'_> {
    /// Returns the Image Factory, once it has the schematic.
    async fn factory(&self) -> Result<ImageFactory, String> {
        // Only a cloud without the image asks for it.
        let version = &self.installation.version;
        tracing::info!(target: PROGRESS_TARGET, "importing the image of Talos {version}");
        let created = self
            .region_context
            .create_schematic(self.installation)
            .await;
        created.map_err(|errors| {
            errors
                .into_iter()
                .map(|error| error.detail_text().to_owned())
                .collect::<Vec<_>>()
                .join("\n")
        })?;
        Ok(ImageFactory::new(&self.region_context.image_factory))
    }
}

#[async_trait]
impl DiskImageSource for FactoryImage<'_> {
    async fn url(&self) -> Result<String, String> {
        Ok(self.factory().await?.disk_image_url(
            &self.schematic,
            &self.installation.version,
            &self.file,
        ))
    }

    async fn open(&self) -> Result<DiskImage, String> {
        let image = self
            .factory()
            .await?
            .disk_image(&self.schematic, &self.installation.version, &self.file)
            .await;
        Ok(image
            .map_err(|error| error.to_string())?
            .map(|part| part.map_err(|error| error.to_string()))
            .boxed())
    }
}

/// The images of a cluster. They only need its anchor resource.
pub(crate) struct Images<'a> {
    pub(crate) spec: &'a Spec,
    pub(crate) region_context: &'a RegionContext,
    pub(crate) cluster: ClusterRef,
}

impl Run<'_> {
    pub(crate) fn images(&self) -> Images<'_> {
        Images {
            spec: self.spec,
            region_context: self.region_context,
            cluster: self.cluster_ref(),
        }
    }
}

impl Images<'_> {
    /// Returns the ID of the image for a machine type. The first call for an image that the cloud
    /// lacks uploads it.
    pub(crate) async fn of_type(
        &self,
        machine_type: &str,
        installation: &Installation,
    ) -> Result<String, Diagnostics> {
        let Self {
            spec,
            region_context,
            ..
        } = *self;
        // Listed machines have booted already.
        if spec.lists_machines() {
            return Ok(String::new());
        }
        let summary = format!("Cannot find an image for machine type `{machine_type}`");
        let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
        let Some(MachineType { architecture, .. }) = region_context
            .cloud
            .machine_type(machine_type)
            .await
            .map_err(failed)?
        else {
            let summary = format!(
                "Machine type `{machine_type}` does not exist in `{}`",
                spec.id.region.cloud_region
            );
            return Err(Diagnostic::error(summary)
                .detail("Choose another `machine_type`.")
                .into());
        };
        let version = &installation.version;
        let schematic = installation.schematic.custom();
        let extensions = if schematic.is_some() {
            " with extensions"
        } else {
            ""
        };
        let schematic = schematic.or(spec
            .cloud()
            .descriptor()
            .imported_schematic()
            .filter(|_| spec.image.is_none()));
        let (Some(schematic), Some(installer)) = (
            schematic.map(str::to_owned),
            &spec.cloud().descriptor().talos_installer,
        ) else {
            return Ok(region_context
                .cloud
                .image(&version.to_string(), &architecture, spec.image.as_deref())
                .await
                .map_err(failed)?
                .id);
        };
        let summary = format!("Cannot upload the Talos image{extensions} for `{architecture}`");
        let image = DiskImageSpec {
            schematic: schematic.clone(),
            talos_version: version.to_string(),
            architecture: architecture.clone(),
            tags: spec.tags.clone(),
        };
        let file = format!(
            "{}-{architecture}.{}",
            installer.platform, installer.image_format
        );
        let source = FactoryImage {
            region_context,
            installation,
            schematic,
            file,
        };
        let image = require(region_context.cloud.disk_images(), "images in the account")?
            .upload_image(&self.cluster, &image, &source)
            .await;
        Ok(image
            .map_err(|error| diagnostics::apply_error(&summary, &error))?
            .id)
    }

    /// Returns the images of these nodes by pool. Different ones are uploaded at the same time.
    pub(crate) async fn of_nodes(
        &self,
        nodes: Vec<&DesiredNode>,
    ) -> Result<BTreeMap<String, String>, Diagnostics> {
        let mut kinds: BTreeMap<_, Vec<&String>> = BTreeMap::new();
        for node in nodes {
            let kind = (
                self.spec.machine_type(node),
                self.spec.installation_of(&node.pool),
            );
            kinds.entry(kind).or_default().push(&node.pool);
        }
        let uploads: Vec<_> = kinds
            .keys()
            .map(|(machine_type, installation)| self.of_type(machine_type, installation))
            .collect();
        let mut images = BTreeMap::new();
        for (id, pools) in try_join_all(uploads).await?.iter().zip(kinds.values()) {
            images.extend(pools.iter().map(|pool| ((*pool).clone(), id.clone())));
        }
        Ok(images)
    }
}
