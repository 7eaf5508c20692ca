//! Images: the public ones of each region, and those that clients have registered.

use std::time::Instant;

use sandbox_core::hash::hex;
use sandbox_core::image_factory::disk::Disk;

/// Account of Sidero Labs, which owns the official images.
pub(crate) const OFFICIAL_OWNER: &str = "540036508848";

/// Account with newer images of the same names. The provider must not use them.
pub(crate) const LOOK_ALIKE_OWNER: &str = "666600006666";

/// Account of Amazon, which owns the images of Amazon Linux.
pub(crate) const AMAZON_OWNER: &str = "137112412989";

/// An image in one region.
#[derive(Clone, Debug)]
pub(crate) struct Image {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) owner: &'static str,
    /// `x86_64` or `arm64`.
    pub(crate) architecture: &'static str,
    pub(crate) region: String,
    /// `None` for Amazon Linux.
    pub(crate) talos_version: Option<String>,
    /// Size of the root volume.
    pub(crate) root_disk_gib: u32,
    /// Schematic of a registered image.
    pub(crate) schematic: Option<String>,
    pub(crate) created: &'static str,
    /// From this date on, AWS lists the image on request only.
    pub(crate) deprecated_from: String,
    /// Boot mode that the image requires, if any.
    pub(crate) boot_mode: Option<&'static str>,
}

impl Image {
    /// Creates an image that a client has registered.
    pub(crate) fn registered(
        id: &str,
        name: &str,
        architecture: &'static str,
        region: &str,
        boot_mode: Option<&'static str>,
        disk: Disk,
    ) -> Self {
        Self {
            id: id.to_owned(),
            name: name.to_owned(),
            owner: "self",
            architecture,
            region: region.to_owned(),
            talos_version: Some(disk.talos),
            root_disk_gib: TALOS_DISK_GIB,
            schematic: Some(disk.schematic),
            created: TODAY,
            deprecated_from: two_years_after(TODAY),
            boot_mode,
        }
    }

    /// Creates the latest image of Amazon Linux 2023. Its user guide has the sizes and boot modes.
    fn amazon_linux(region: &str, architecture: &'static str, boot_mode: &'static str) -> Self {
        let name = format!("al2023-ami-2023.9.20251020.0-kernel-6.1-{architecture}");
        Self {
            id: format!("ami-0{}", &hex(format!("{region}/{name}").as_bytes())[..16]),
            name,
            owner: AMAZON_OWNER,
            architecture,
            region: region.to_owned(),
            talos_version: None,
            root_disk_gib: 8,
            schematic: None,
            created: TODAY,
            deprecated_from: two_years_after(TODAY),
            boot_mode: Some(boot_mode),
        }
    }

    pub(crate) fn is_deprecated(&self) -> bool {
        self.deprecated_from.as_str() <= TODAY
    }
}

/// Current date, for deprecations.
const TODAY: &str = "2026-11-01T00:00:00.000Z";

/// Returns the creation date of an official image. The oldest version is more than two years old.
fn created(version: &str) -> &'static str {
    if version.starts_with("v1.8.") {
        "2024-09-23T10:00:00.000Z"
    } else {
        "2026-01-10T10:00:00.000Z"
    }
}

/// AWS deprecates public images two years after their creation (EC2 user guide, "Deprecate an
/// AMI").
fn two_years_after(created: &str) -> String {
    let (year, rest) = created.split_at(4);
    format!("{}{rest}", year.parse::<u32>().map_or(0, |year| year + 2))
}

/// Returns the boot mode with which Talos registers its images (`tools/cloud-image-uploader`).
fn boot_mode(version: &str) -> Option<&'static str> {
    let minor: u32 = version.split('.').nth(1)?.parse().ok()?;
    match minor {
        13.. => Some("uefi"),
        10.. => Some("uefi-preferred"),
        _ => None,
    }
}

/// Root device of the images.
pub(crate) const ROOT_DEVICE: &str = "/dev/xvda";

/// Size of the root volume in the images of Talos.
const TALOS_DISK_GIB: u32 = 20;

/// Returns the public images of each region and architecture: Amazon Linux, and each version of
/// Talos from both owners.
pub(crate) fn all_images(versions: &[String], regions: &[String]) -> Vec<Image> {
    let mut images = Vec::new();
    for region in regions {
        images.extend(
            [("x86_64", "uefi-preferred"), ("arm64", "uefi")]
                .map(|(it, mode)| Image::amazon_linux(region, it, mode)),
        );
        for version in versions {
            for (suffix, architecture) in [("amd64", "x86_64"), ("arm64", "arm64")] {
                let name = format!("talos-{version}-{region}-{suffix}");
                let owners = [
                    (OFFICIAL_OWNER, created(version)),
                    (LOOK_ALIKE_OWNER, "2026-02-20T10:00:00.000Z"),
                ];
                for (owner, created) in owners {
                    let hash = hex(format!("{owner}/{name}").as_bytes());
                    images.push(Image {
                        id: format!("ami-0{}", &hash[..16]),
                        name: name.clone(),
                        owner,
                        architecture,
                        region: region.clone(),
                        talos_version: Some(version.clone()),
                        root_disk_gib: TALOS_DISK_GIB,
                        schematic: None,
                        created,
                        deprecated_from: two_years_after(created),
                        boot_mode: boot_mode(version),
                    });
                }
            }
        }
    }
    images
}

/// Returns an image by its ID, if it exists in the region.
pub(crate) fn find<'a>(images: &'a [Image], id: &str, region: &str) -> Option<&'a Image> {
    images
        .iter()
        .find(|image| image.id == id && image.region == region)
}

/// A registered image.
#[derive(Clone, Debug)]
pub(crate) struct OwnImage {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) name: String,
    pub(crate) snapshot: String,
    pub(crate) volume_size: String,
    pub(crate) architecture: &'static str,
    pub(crate) boot_mode: Option<&'static str>,
    pub(crate) available_from: Instant,
    pub(crate) is_disabled: bool,
}

impl OwnImage {
    pub(crate) fn state(&self) -> &'static str {
        if self.is_disabled {
            "disabled"
        } else if self.available_from <= Instant::now() {
            "available"
        } else {
            "pending"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deprecates_images_after_two_years() {
        let images = all_images(
            &["v1.8.0".to_owned(), "v1.13.9".to_owned()],
            &["us-east-1".to_owned()],
        );
        let deprecated: Vec<_> = images
            .iter()
            .filter(|image| image.is_deprecated())
            .collect();
        assert!(!deprecated.is_empty());
        assert!(
            deprecated
                .iter()
                .all(|image| image.talos_version.as_deref() == Some("v1.8.0")
                    && image.owner == OFFICIAL_OWNER)
        );
    }

    #[test]
    fn every_image_name_exists_twice() {
        let images = all_images(&["v1.13.9".to_owned()], &["us-east-1".to_owned()]);
        let parameter: Vec<_> = images
            .iter()
            .filter(|image| image.name == "talos-v1.13.9-us-east-1-amd64")
            .collect();
        assert_eq!(parameter.len(), 2);
        assert_ne!(parameter[0].id, parameter[1].id);
    }
}
