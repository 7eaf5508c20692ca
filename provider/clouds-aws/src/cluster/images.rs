//! Images: the official ones for Talos, and the user's own.

use aws_sdk_ec2::types::{ArchitectureValues, BootModeValues, Filter, ImageState};
use clouds::{Error, Image, Result};

use crate::call::Api;
use crate::client::Aws;

/// AWS account of Sidero Labs, which publishes the Talos images.
const TALOS_OWNER: &str = "540036508848";

/// Returns the official image for a version, or the image with the given ID.
pub(crate) async fn image(
    aws: &Aws,
    version: &str,
    architecture: &str,
    id: Option<&str>,
) -> Result<Image> {
    match id {
        Some(id) => custom_image(aws, id, architecture).await,
        None => official_image(aws, version, architecture).await,
    }
}

async fn official_image(aws: &Aws, version: &str, architecture: &str) -> Result<Image> {
    let image = official(aws, version, architecture).await?;
    cache_root_device(aws, &image).await;
    let needs_uefi = needs_uefi(&image);
    let id = image.image_id.unwrap_or_default();
    let name = image.name.unwrap_or_default();
    Ok(Image {
        id,
        name,
        architecture: architecture.to_owned(),
        needs_uefi,
    })
}

/// Returns the newest official image for a version.
pub(super) async fn official(
    aws: &Aws,
    version: &str,
    architecture: &str,
) -> Result<aws_sdk_ec2::types::Image> {
    let name = format!("talos-{version}-{}-{architecture}", aws.region());
    let client = &aws.clients().ec2;
    let answer = aws
        .call(Api::Ec2, "ec2:DescribeImages", format!("image `{name}`"))
        .send(|| {
            // AWS deprecates public images after two years. They still boot.
            let request = client
                .describe_images()
                .owners(TALOS_OWNER)
                .include_deprecated(true);
            request
                .filters(Filter::builder().name("name").values(&name).build())
                .send()
        })
        .await?;
    let newest = answer
        .images()
        .iter()
        .filter(|image| image.state() == Some(&ImageState::Available))
        .max_by_key(|image| image.creation_date().unwrap_or_default().to_owned());
    newest.cloned().ok_or_else(|| Error::NotFound {
        object: format!("image `{name}`"),
        message: format!(
            "account {TALOS_OWNER} (Sidero Labs) has no image with this name in `{}`: check the \
             version, or set an image ID",
            aws.region()
        ),
    })
}

async fn custom_image(aws: &Aws, id: &str, architecture: &str) -> Result<Image> {
    let image = describe(aws, id).await?;
    let actual = match image.architecture() {
        Some(ArchitectureValues::X8664) => "amd64",
        Some(ArchitectureValues::Arm64) => "arm64",
        other => {
            let other = other.map_or("unknown", |other| other.as_str());
            return Err(Error::NotFound {
                object: format!("image `{id}` for `{architecture}`"),
                message: format!(
                    "`{id}` is an image for `{other}`, which is not supported. Choose another one"
                ),
            });
        }
    };
    if actual != architecture {
        return Err(Error::NotFound {
            object: format!("image `{id}` for `{architecture}`"),
            message: format!(
                "`{id}` is an image for `{actual}`. Choose one for the architecture of the \
                 machine types"
            ),
        });
    }
    let name = image.name().unwrap_or_default().to_owned();
    Ok(Image {
        id: id.to_owned(),
        name,
        architecture: actual.to_owned(),
        needs_uefi: needs_uefi(&image),
    })
}

pub(super) fn needs_uefi(image: &aws_sdk_ec2::types::Image) -> bool {
    image.boot_mode() == Some(&BootModeValues::Uefi)
}

async fn describe(aws: &Aws, id: &str) -> Result<aws_sdk_ec2::types::Image> {
    let client = &aws.clients().ec2;
    let missing = |message: &str| Error::NotFound {
        object: format!("image `{id}`"),
        message: format!(
            "it is not in `{}` or not shared with this account ({message})",
            aws.region()
        ),
    };
    let answer = aws
        .call(Api::Ec2, "ec2:DescribeImages", format!("image `{id}`"))
        .send(|| client.describe_images().image_ids(id).send())
        .await;
    let answer = match answer {
        Err(failure) if failure.code.starts_with("InvalidAMIID") => {
            return Err(missing(&failure.message));
        }
        other => other?,
    };
    let image = answer
        .images()
        .first()
        .ok_or_else(|| missing("AWS lists no such image"))?;
    if image.state() != Some(&ImageState::Available) {
        let state = image.state().map_or("unknown", ImageState::as_str);
        return Err(Error::Failed {
            operation: "ec2:DescribeImages",
            object: format!("image `{id}`"),
            message: format!(
                "the image cannot be used, because its state is `{state}`. Choose another one, \
                 or wait until it is `available`"
            ),
        });
    }
    cache_root_device(aws, image).await;
    Ok(image.clone())
}

pub(super) async fn cache_root_device(aws: &Aws, image: &aws_sdk_ec2::types::Image) {
    if let (Some(id), Some(device)) = (image.image_id(), image.root_device_name()) {
        aws.caches()
            .root_devices
            .lock()
            .await
            .insert(id.to_owned(), device.to_owned());
    }
}

/// Returns the name of the root device, which is needed to set size and type of the disk.
pub(crate) async fn root_device(aws: &Aws, image_id: &str) -> Result<String> {
    if let Some(device) = aws.caches().root_devices.lock().await.get(image_id) {
        return Ok(device.clone());
    }
    let image = describe(aws, image_id).await?;
    image
        .root_device_name()
        .map(str::to_owned)
        .ok_or_else(|| Error::NotFound {
            object: format!("the root device of image `{image_id}`"),
            message: "the image defines none, so it cannot boot".to_owned(),
        })
}
