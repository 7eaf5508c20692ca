//! `DescribeImages` for public images.

use sandbox_core::xml::Element;

use crate::cloud::Cloud;
use crate::state::images::{Image, ROOT_DEVICE, find};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

/// `DescribeImages`.
pub(crate) fn describe(cloud: &Cloud, request: &Request) -> Result<Response, AwsError> {
    let parameters = &request.parameters;
    let ids = parameters.list("ImageId");
    for id in &ids {
        if find(&cloud.images, id, &request.region).is_none() {
            return Err(AwsError::new(
                "InvalidAMIID.NotFound",
                format!("The image id '[{id}]' does not exist"),
            ));
        }
    }
    let owners = parameters.list("Owner");
    let filters: Vec<(String, Vec<String>)> = parameters
        .structures("Filter")
        .iter()
        .map(|filter| {
            let values = filter
                .list("Value")
                .into_iter()
                .map(str::to_owned)
                .collect();
            (filter.get("Name").unwrap_or_default().to_owned(), values)
        })
        .collect();
    let all = parameters.get("IncludeDeprecated") == Some("true");
    let mut set = Element::new("imagesSet");
    for image in cloud
        .images
        .iter()
        .filter(|image| image.region == request.region)
    {
        let by_id = ids.is_empty() || ids.contains(&image.id.as_str());
        let by_owner = owners.is_empty() || owners.contains(&image.owner);
        let mut by_filters = true;
        for (name, values) in &filters {
            let value = match name.as_str() {
                "name" => image.name.as_str(),
                "owner-id" => image.owner,
                "architecture" => image.architecture,
                "image-id" => image.id.as_str(),
                "state" => "available",
                "virtualization-type" => "hvm",
                "root-device-type" => "ebs",
                "image-type" => "machine",
                "is-public" | "ena-support" => "true",
                tag if tag.starts_with("tag") => {
                    by_filters = false;
                    continue;
                }
                other => {
                    return Err(AwsError::new(
                        "InvalidParameterValue",
                        format!("The filter '{other}' is invalid"),
                    ));
                }
            };
            by_filters &= values.iter().any(|requested| glob(requested, value));
        }
        // Deprecated images are listed by ID, too.
        let listed = all || !ids.is_empty() || !image.is_deprecated();
        if by_id && by_owner && by_filters && listed {
            set.push(item(image));
        }
    }
    Ok(Response::xml(
        &Element::new("DescribeImagesResponse")
            .leaf("requestId", "sandbox")
            .node(set),
    ))
}

fn item(image: &Image) -> Element {
    let disk = Element::new("ebs")
        .leaf("volumeSize", &image.root_disk_gib.to_string())
        .leaf("encrypted", "false");
    properties(
        &image.id,
        &image.name,
        image.owner,
        image.architecture,
        image.boot_mode,
        disk,
    )
    .leaf("imageState", "available")
    .leaf("creationDate", image.created)
    .leaf("isPublic", "true")
    .leaf("deprecationTime", &image.deprecated_from)
}

/// Returns an item of `imagesSet` with the properties that official and registered images have.
pub(crate) fn properties(
    id: &str,
    name: &str,
    owner: &str,
    architecture: &str,
    boot_mode: Option<&str>,
    disk: Element,
) -> Element {
    let disk = disk
        .leaf("deleteOnTermination", "true")
        .leaf("volumeType", "gp3");
    let mut item = Element::new("item")
        .leaf("imageId", id)
        .leaf("imageLocation", &format!("{owner}/{name}"))
        .leaf("imageOwnerId", owner)
        .leaf("architecture", architecture)
        .leaf("imageType", "machine")
        .leaf("name", name)
        .leaf("rootDeviceType", "ebs")
        .leaf("rootDeviceName", ROOT_DEVICE)
        .leaf("virtualizationType", "hvm")
        .leaf("enaSupport", "true")
        .leaf("hypervisor", "xen")
        .node(
            Element::new("blockDeviceMapping").node(
                Element::new("item")
                    .leaf("deviceName", ROOT_DEVICE)
                    .node(disk),
            ),
        );
    if let Some(mode) = boot_mode {
        item.push(Element::with_text("bootMode", mode));
    }
    item
}
