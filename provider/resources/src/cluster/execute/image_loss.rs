//! What a machine loses with its next image. Plans and applies use the same code.

use std::collections::BTreeSet;

use clouds::ProviderType;
use clouds::tags::Tags;
use talos::client::BootedImage;
use talos::image_factory::{self, Addition, ImageFactory};
use tf_provider::{Diagnostic, Path};

use super::refusals::bullets;
use crate::cluster::access::listed::{CUSTOM_INSTALLER_TAG, KERNEL_ARGUMENTS_TAG, tag};
use crate::cluster::spec::extensions::schematic_value;
use crate::cluster::spec::installation::Installation;
use crate::cluster::spec::listed::ListedMachine;

/// A node, and the block that accepts the losses of its image.
pub(crate) struct ImageOwner {
    pub(crate) cloud: ProviderType,
    pub(crate) node: String,
    pub(crate) path: Path,
    pub(crate) accepted: BTreeSet<String>,
}

impl From<&ListedMachine> for ImageOwner {
    fn from(listed: &ListedMachine) -> Self {
        Self {
            cloud: ProviderType::Metal,
            node: listed.request.node.clone(),
            path: listed.path.clone(),
            accepted: listed.accepted_image_loss.clone(),
        }
    }
}

/// Refuses an image that is without a part of the running one, unless the user has accepted that.
/// `tags` are those of the machine's entry.
pub(crate) async fn check_image(
    owner: impl Into<ImageOwner>,
    (booted, tags): (&BootedImage, &Tags),
    next: &Installation,
    image_factory: &str,
) -> Result<(), Diagnostic> {
    let ImageOwner {
        cloud,
        node,
        path,
        accepted,
    } = owner.into();
    let mut lost = losses(cloud, (booted, tags), next, &BTreeSet::new());
    let mut doubt = String::new();
    if !lost.is_subset(&accepted) {
        match additions(cloud, next, image_factory).await {
            Ok(kept) => lost = losses(cloud, (booted, tags), next, &kept),
            Err(error) => doubt = format!(" The provider cannot read the new schematic: {error}."),
        }
    }
    let refused = &lost - &accepted;
    if refused.is_empty() {
        return Ok(());
    }
    let running = match (tag(tags, CUSTOM_INSTALLER_TAG), &booted.schematic) {
        (Some(image), _) => format!(" It runs `installer = \"{image}\"`."),
        (None, Some(id)) => format!(" It runs `schematic_id = \"{id}\"`."),
        (None, None) => String::new(),
    };
    let summary = format!("Node `{node}` would lose a part of its image");
    let source = if cloud == ProviderType::Metal {
        "a `schematic_id` or an `installer` that has them in the machine's block"
    } else {
        "a `schematic_id` that has them in the cluster"
    };
    Err(Diagnostic::error(summary)
        .detail(format!(
            "Its next image is not known to have these:\n{}\n\nThe machine was not changed, because \
             it may not boot without them.{running}{doubt}\n\nTo keep them, set {source}. To give \
             them up, add them to `accept_image_loss` there, in the same apply.",
            bullets(refused)
        ))
        .at(path))
}

/// Returns what an image is known to have. An installer of the user does not tell.
pub(crate) async fn additions(
    cloud: ProviderType,
    installation: &Installation,
    image_factory: &str,
) -> Result<BTreeSet<Addition>, image_factory::Error> {
    match installation.schematic.custom() {
        Some(id) if installation.extensions.is_empty() => {
            ImageFactory::new(image_factory).additions(id).await
        }
        _ => Ok(installation
            .extensions
            .iter()
            .map(|name| Addition::extension(name))
            .chain(official_additions(cloud))
            .collect()),
    }
}

/// Returns what the official images of a cloud add to the stock image.
pub(crate) fn official_additions(cloud: ProviderType) -> BTreeSet<Addition> {
    let installer = cloud.descriptor().talos_installer.iter();
    let names = installer.flat_map(|installer| installer.official_extensions);
    names.map(|name| Addition::extension(name)).collect()
}

/// Returns the entries that `accept_image_loss` needs, if the next image has `kept`.
fn losses(
    cloud: ProviderType,
    (booted, tags): (&BootedImage, &Tags),
    next: &Installation,
    kept: &BTreeSet<Addition>,
) -> BTreeSet<String> {
    let installer = tag(tags, CUSTOM_INSTALLER_TAG);
    let schematic = booted.schematic.as_deref();
    // Without either, the image can be the stock one, or one that somebody has built.
    let is_identified = schematic.is_some() || installer.is_some();
    let mut running = BTreeSet::new();
    if !(is_identified && next.schematic.matches(cloud, schematic, installer)) {
        running.extend(installer.map(|image| Addition::Installer(image.to_owned())));
        let is_stock = schematic.is_some() && schematic_value(cloud, schematic).is_null();
        running.extend(booted.additions.iter().filter(|_| !is_stock).cloned());
    }
    let mut lost: BTreeSet<String> = running.difference(kept).map(Addition::to_string).collect();
    // The inventory has only their keys.
    let former = tag(tags, KERNEL_ARGUMENTS_TAG)
        .unwrap_or_default()
        .split_whitespace();
    let former = former.map(|key| Addition::KernelArgument(key.to_owned()).to_string());
    lost.extend(former.filter(|entry| kept.iter().all(|it| it.to_string() != *entry)));
    lost
}
