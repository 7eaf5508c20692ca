//! Disks: their type and size. The rules are in the EBS user guide, "Amazon EBS volume types".

use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::state::images::{Image, ROOT_DEVICE};
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// Volume types of EBS.
const VOLUME_TYPES: [&str; 7] = ["gp2", "gp3", "io1", "io2", "sc1", "st1", "standard"];

/// Validates the disks of new instances.
pub(crate) fn check(request: &Request, image: &Image) -> Result<(), AwsError> {
    for mapping in request.parameters.structures("BlockDeviceMapping") {
        if let Some(kind) = mapping
            .get("Ebs.VolumeType")
            .filter(|kind| !VOLUME_TYPES.contains(kind))
        {
            return Err(AwsError::new(
                "InvalidParameterValue",
                format!("Invalid value '{kind}' for VolumeType."),
            ));
        }
        let root = mapping.get("DeviceName") == Some(ROOT_DEVICE);
        let volume_type = mapping.get("Ebs.VolumeType").unwrap_or_default();
        if ["io1", "io2"].contains(&volume_type) && mapping.get("Ebs.Iops").is_none() {
            return Err(AwsError::new(
                "MissingParameter",
                "The request must contain the parameter iops",
            ));
        }
        if root && ["sc1", "st1"].contains(&volume_type) {
            // The error code of EC2 is not documented.
            let message = format!("Volumes of type '{volume_type}' cannot be boot volumes");
            return Err(AwsError::new("InvalidParameterCombination", message));
        }
        if mapping.get("Ebs.KmsKeyId").is_some() && mapping.get("Ebs.Encrypted") != Some("true") {
            let message = "The parameter KmsKeyId requires the parameter Encrypted to be set.";
            return Err(AwsError::new("InvalidParameterDependency", message));
        }
        let size = mapping
            .get("Ebs.VolumeSize")
            .map(|size| size.parse::<u32>().unwrap_or(0));
        if root && size.is_some_and(|size| size < image.root_disk_gib) {
            return Err(AwsError::new(
                "InvalidBlockDeviceMapping",
                format!(
                    "Volume of size {}GB is smaller than snapshot 'snap-0sandbox', expect size>= \
                     {}GB",
                    size.unwrap_or_default(),
                    image.root_disk_gib
                ),
            ));
        }
    }
    Ok(())
}

/// Maximum number of modifications of a volume within a day (EC2 API reference, `ModifyVolume`).
const DAILY_MODIFICATIONS: usize = 4;

/// Validates `ModifyVolume`: volumes cannot shrink, and change only a few times a day.
pub(crate) async fn check_modification(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let id = request.parameters.get("VolumeId").unwrap_or_default();
    let volumes = cloud
        .moto
        .ec2(
            caller(request, account),
            "DescribeVolumes",
            &[("VolumeId.1", id)],
        )
        .await;
    let volumes = volumes.map_err(|_| visibility::not_found(id))?;
    let current = volumes
        .at(&["volumeSet", "item"])
        .map(|volume| volume.text_of("size").parse::<u32>().unwrap_or(0));
    let requested = request
        .parameters
        .get("Size")
        .and_then(|size| size.parse::<u32>().ok());
    if requested.is_some_and(|requested| Some(requested) < current) {
        return Err(AwsError::new(
            "InvalidParameterValue",
            "New size cannot be smaller than existing size",
        ));
    }
    let mut state = cloud.state();
    let modifications = state.volume_modifications.entry(id.to_owned()).or_default();
    if *modifications >= DAILY_MODIFICATIONS {
        return Err(AwsError::new(
            "VolumeModificationRateExceeded",
            "You've reached the maximum modification rate per volume limit.",
        ));
    }
    *modifications += 1;
    Ok(())
}
