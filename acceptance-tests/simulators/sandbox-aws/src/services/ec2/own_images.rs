//! Images that clients have registered from snapshots.

use std::time::{Duration, Instant};

use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use super::snapshots::{includes_own, matches_filters};
use super::{images, tags, visibility};
use crate::cloud::{Cloud, caller};
use crate::state::images::{Image, OwnImage, ROOT_DEVICE};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Time from the registration until the image is `available`.
const REGISTRATION: Duration = Duration::from_millis(200);

fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidParameterValue", message)
}

/// `RegisterImage`.
pub(crate) async fn register(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let parameters = &request.parameters;
    let get = |key: &str| parameters.get(key).unwrap_or_default();
    let name = get("Name");
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "()[]. /-'@_".contains(c);
    if !(3..=128).contains(&name.len()) || !name.chars().all(is_valid) {
        return Err(AwsError::new(
            "InvalidAMIName.Malformed",
            "AMI names must be between 3 and 128 characters long",
        ));
    }
    if get("VirtualizationType") != "hvm" || get("RootDeviceName") != ROOT_DEVICE {
        return Err(invalid(
            "The sandbox only boots hvm images with the root device of Talos",
        ));
    }
    let architecture = ["x86_64", "arm64"]
        .into_iter()
        .find(|known| *known == get("Architecture"));
    let architecture = architecture.ok_or_else(|| invalid("Invalid value for Architecture"))?;
    let boot_mode = ["uefi", "uefi-preferred", "legacy-bios"]
        .into_iter()
        .find(|known| *known == get("BootMode"));
    if get("EnaSupport") != "true" || get("ImdsSupport") != "v2.0" {
        return Err(invalid("Images of Talos support ENA and require IMDSv2"));
    }
    let mappings = parameters.structures("BlockDeviceMapping");
    let root = mappings
        .iter()
        .find(|mapping| mapping.get("DeviceName") == Some(ROOT_DEVICE));
    let missing = || {
        AwsError::new(
            "InvalidBlockDeviceMapping",
            "The root device has no snapshot",
        )
    };
    let snapshot = root
        .and_then(|root| root.get("Ebs.SnapshotId"))
        .ok_or_else(missing)?
        .to_owned();
    let mut volume_size = root
        .and_then(|root| root.get("Ebs.VolumeSize"))
        .unwrap_or_default()
        .to_owned();
    {
        let state = cloud.state();
        let own = |owner: &str, region: &str| owner == account && region == request.region;
        let existing = state
            .snapshots
            .get(&snapshot)
            .filter(|it| own(&it.account, &it.region));
        let existing = existing.ok_or_else(|| visibility::not_found(&snapshot))?;
        if !existing.is_completed() {
            // The error code of EC2 is not documented.
            return Err(AwsError::new(
                "IncorrectState",
                format!("The snapshot '{snapshot}' is not completed"),
            ));
        }
        if volume_size.is_empty() {
            volume_size = existing.volume_size.to_string();
        }
        if volume_size
            .parse::<u64>()
            .is_ok_and(|size| size < existing.volume_size)
        {
            return Err(AwsError::new(
                "InvalidBlockDeviceMapping",
                "The volume is smaller than its snapshot",
            ));
        }
        if state
            .own_images
            .values()
            .any(|image| own(&image.account, &image.region) && image.name == name)
        {
            return Err(AwsError::new(
                "InvalidAMIName.Duplicate",
                format!("AMI name {name} is already in use"),
            ));
        }
    }
    // moto only runs instances of images that it has.
    let caller = caller(request, account);
    let registered = cloud
        .moto
        .ec2(caller, "RegisterImage", &[("Name", name)])
        .await?;
    let id = registered.text_of("imageId").to_owned();
    let tags = parameters
        .structures("TagSpecification")
        .iter()
        .flat_map(|it| it.tags("Tag"))
        .collect();
    tags::set(cloud, caller, &id, &tags).await?;
    ticket.note("ResourceId", id.clone());
    let image = OwnImage {
        account: account.to_owned(),
        region: request.region.clone(),
        name: name.to_owned(),
        snapshot,
        volume_size,
        architecture,
        boot_mode,
        available_from: Instant::now() + REGISTRATION,
        is_disabled: false,
    };
    let mut state = cloud.state();
    state.record_created(
        "RegisterImage",
        &id,
        Instant::now() + cloud.config.timing.visible_after,
    );
    state.own_images.insert(id.clone(), image);
    Ok(Response::xml(
        &Element::new("RegisterImageResponse")
            .leaf("requestId", "sandbox")
            .leaf("imageId", &id),
    ))
}

/// `DeregisterImage`. Instances keep running.
pub(crate) fn deregister(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let id = request.parameters.get("ImageId").unwrap_or_default();
    let mut state = cloud.state();
    if !state
        .own_images
        .get(id)
        .is_some_and(|image| image.account == account && image.region == request.region)
    {
        return Err(visibility::not_found(id));
    }
    state.own_images.remove(id);
    Ok(Response::xml(
        &Element::new("DeregisterImageResponse")
            .leaf("requestId", "sandbox")
            .leaf("return", "true"),
    ))
}

/// `DisableImage`: the image is listed only on request. Its name and its snapshot stay in use.
pub(crate) fn disable(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let id = request.parameters.get("ImageId").unwrap_or_default();
    let mut state = cloud.state();
    let own = |image: &&mut OwnImage| image.account == account && image.region == request.region;
    let image = state
        .own_images
        .get_mut(id)
        .filter(own)
        .ok_or_else(|| visibility::not_found(id))?;
    image.is_disabled = true;
    Ok(Response::xml(
        &Element::new("DisableImageResponse")
            .leaf("requestId", "sandbox")
            .leaf("return", "true"),
    ))
}

/// `DescribeImages`: the official images, and those of the account.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let visible: Vec<(String, OwnImage)> = {
        let state = cloud.state();
        let with_disabled = request.parameters.get("IncludeDisabled") == Some("true");
        let own = |image: &OwnImage| {
            image.account == account
                && image.region == request.region
                && (with_disabled || !image.is_disabled)
        };
        let visible = state
            .own_images
            .iter()
            .filter(|(id, image)| own(image) && !state.is_hidden(id));
        visible
            .map(|(id, image)| (id.clone(), image.clone()))
            .collect()
    };
    let ids = request.parameters.list("ImageId");
    let requested: Vec<&(String, OwnImage)> = visible
        .iter()
        .filter(|(id, _)| ids.is_empty() || ids.contains(&id.as_str()))
        .collect();
    let official = if !ids.is_empty() && requested.len() == ids.len() {
        None
    } else {
        Some(images::describe(cloud, request)?)
    };
    let mut tree = official.map_or_else(
        || {
            Element::new("DescribeImagesResponse")
                .leaf("requestId", "sandbox")
                .node(Element::new("imagesSet"))
        },
        |response| response.tree(),
    );
    for (id, image) in requested {
        let tags = tags::of(cloud, caller(request, account), id).await?;
        let value = |name: &str| match name {
            "name" => Some(image.name.as_str()),
            "state" => Some(image.state()),
            "image-id" => Some(id.as_str()),
            "architecture" => Some(image.architecture),
            _ => None,
        };
        if includes_own(request, account)
            && matches_filters(request, &tags, value)?
            && let Some(set) = tree.child_mut("imagesSet")
        {
            set.push(item(id, image, account, &tags));
        }
    }
    Ok(Response::xml(&tree))
}

fn item(id: &str, image: &OwnImage, account: &str, tags: &tags::Tags) -> Element {
    let disk = Element::new("ebs")
        .leaf("snapshotId", &image.snapshot)
        .leaf("volumeSize", &image.volume_size);
    images::properties(
        id,
        &image.name,
        account,
        image.architecture,
        image.boot_mode,
        disk,
    )
    .leaf("imageState", image.state())
    .leaf("creationDate", "2026-11-01T00:00:00.000Z")
    .leaf("isPublic", "false")
    .leaf("imdsSupport", "v2.0")
    .node(tags::tag_set(tags))
}

/// Returns the registered image that a `RunInstances` request names, or `None` if it does not
/// exist.
pub(crate) fn find(
    cloud: &Cloud,
    request: &Request,
    id: &str,
    account: &str,
) -> Result<Option<Image>, AwsError> {
    let region = request.region.as_str();
    let state = cloud.state();
    let Some(image) = state
        .own_images
        .get(id)
        .filter(|image| image.account == account && image.region == region)
    else {
        return Ok(None);
    };
    if image.state() != "available" {
        return Err(AwsError::new(
            "InvalidAMIID.Unavailable",
            format!("The image ID '{id}' is not available"),
        ));
    }
    let encrypts_root = |disk: &Parameters| {
        disk.get("DeviceName") == Some(ROOT_DEVICE) && disk.get("Ebs.Encrypted") == Some("true")
    };
    let is_encrypted = request
        .parameters
        .structures("BlockDeviceMapping")
        .iter()
        .any(encrypts_root);
    // With a damaged disk, EC2 would run an instance that never responds. The sandbox fails at
    // once.
    let disk = state
        .snapshots
        .get(&image.snapshot)
        .and_then(|snapshot| snapshot.disk(is_encrypted));
    let disk = disk.ok_or_else(|| {
        invalid(format!(
            "The disk in the snapshot of '{id}' is damaged, so it does not boot"
        ))
    })?;
    if (disk.architecture == "arm64") != (image.architecture == "arm64") {
        return Err(invalid(format!(
            "The image '{id}' has a disk for another architecture"
        )));
    }
    Ok(Some(Image::registered(
        id,
        &image.name,
        image.architecture,
        region,
        image.boot_mode,
        disk,
    )))
}
