//! The launch template of a group. It has the same settings as the instances that `run` starts.

use std::time::Duration;

use aws_sdk_ec2::types::{
    HostnameType, LaunchTemplateBlockDeviceMappingRequest, LaunchTemplateEbsBlockDeviceRequest,
    LaunchTemplateHttpTokensState, LaunchTemplateIamInstanceProfileSpecificationRequest,
    LaunchTemplateInstanceMetadataEndpointState, LaunchTemplateInstanceMetadataOptionsRequest,
    LaunchTemplateInstanceMetadataTagsState,
    LaunchTemplateInstanceNetworkInterfaceSpecificationRequest,
    LaunchTemplatePrivateDnsNameOptionsRequest, LaunchTemplateTagSpecificationRequest,
    LaunchTemplateVersion, RequestLaunchTemplateData, ResourceType, VolumeType,
};
use clouds::{ClusterRef, Error, GroupSpec, MachineSpec, Result, RootDisk};
use zeroize::Zeroizing;

use super::group_tags;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll, random_token};
use crate::client::Aws;
use crate::cluster::user_data::METADATA_HOP_LIMIT;
use crate::cluster::{images, user_data};
use crate::inventory::FRESH;
use crate::naming;
use crate::tags::{self, Tags};

const CREATE: &str = "ec2:CreateLaunchTemplate";

/// A version of a launch template. Groups use the number and not `$Latest`, so that they change
/// with a single call.
pub(super) struct Version {
    pub(super) id: String,
    pub(super) number: String,
}

impl Version {
    fn new(id: Option<&str>, number: Option<i64>) -> Self {
        Self {
            id: id.unwrap_or_default().to_owned(),
            number: number.unwrap_or(1).to_string(),
        }
    }
}

/// Returns the version with the settings of `spec`. Creates it, or the whole template, if the
/// latest version has others.
pub(super) async fn ensure(
    aws: &Aws,
    cluster: &ClusterRef,
    spec: &GroupSpec,
    name: &str,
) -> Result<Version> {
    let client = &aws.clients().ec2;
    let object = format!("launch template `{name}`");
    let (data, digest) = data(
        aws,
        cluster,
        &spec.machine,
        &group_tags::of_instances(cluster, spec, name),
        &object,
    )
    .await?;
    let tags = group_tags::common(cluster, spec);
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    let latest = loop {
        if let Some(latest) = latest(aws, name).await? {
            // The list has only templates with the provider's tags, but may not have a new one yet.
            if aws
                .launch_templates(FRESH)
                .await?
                .iter()
                .any(|it| it.launch_template_id() == latest.launch_template_id())
            {
                break latest;
            }
            if poll.pause().await {
                continue;
            }
            let message = format!(
                "it has no tag `{}`. Find out who created it, and delete it",
                tags::CLUSTER
            );
            return Err(Error::NotOwned { object, message });
        }
        let created = aws
            .call(Api::Ec2, CREATE, object.as_str())
            .send(|| {
                let request = client
                    .create_launch_template()
                    .launch_template_name(name)
                    .version_description(&digest);
                let tags = tags::ec2_specification(ResourceType::LaunchTemplate, &tags);
                request
                    .launch_template_data(data.clone())
                    .tag_specifications(tags)
                    .send()
            })
            .await;
        match created {
            Ok(answer) => {
                return Ok(Version::new(
                    answer
                        .launch_template()
                        .and_then(|it| it.launch_template_id()),
                    Some(1),
                ));
            }
            // An earlier attempt has created it, but reads do not show it yet.
            Err(failure) if failure.is(&["InvalidLaunchTemplateName.AlreadyExistsException"]) => {}
            Err(failure) => return Err(failure.into()),
        }
        poll.pause_or_timeout(&object, "listed").await?;
    };
    let id = latest.launch_template_id().unwrap_or_default();
    update_tags(aws, id, &tags).await?;
    if latest.version_description() == Some(digest.as_str()) {
        return Ok(Version::new(Some(id), latest.version_number()));
    }
    let token = random_token();
    let answer = aws
        .call(Api::Ec2, "ec2:CreateLaunchTemplateVersion", object.as_str())
        .send(|| {
            let request = client
                .create_launch_template_version()
                .launch_template_id(id)
                .client_token(&token);
            request
                .version_description(&digest)
                .launch_template_data(data.clone())
                .send()
        })
        .await?;
    Ok(Version::new(
        Some(id),
        answer
            .launch_template_version()
            .and_then(LaunchTemplateVersion::version_number),
    ))
}

async fn update_tags(aws: &Aws, id: &str, desired: &Tags) -> Result<()> {
    let templates = aws.launch_templates(FRESH).await?;
    let existing = templates
        .iter()
        .find(|template| template.launch_template_id() == Some(id));
    let (set, removed) = tags::difference(
        &existing.map_or_default(|template| tags::from_ec2(template.tags())),
        desired,
    );
    tags::delete_ec2_tags(aws, &[id.to_owned()], &removed).await?;
    tags::set_ec2_tags(aws, &[id.to_owned()], &set).await
}

/// Returns the settings of the instances, and a hash of them.
async fn data(
    aws: &Aws,
    cluster: &ClusterRef,
    machine: &MachineSpec,
    tags: &Tags,
    object: &str,
) -> Result<(RequestLaunchTemplateData, String)> {
    // Lists all fields, so that a new one cannot be forgotten. The others are in the tags, or
    // settings of the group.
    let MachineSpec {
        public_address,
        image_id,
        root_disk,
        user_data,
        identity,
        temporary_config: _,
        role: _,
        pool: _,
        index: _,
        replaces: _,
        machine_type: _,
        zone: _,
        subnet_id: _,
        bundle_fingerprint: _,
        tags: _,
    } = machine;
    let compressed = user_data::compress(user_data).map_err(|error| Error::Failed {
        operation: CREATE,
        object: object.to_owned(),
        message: error.to_string(),
    })?;
    let encoded = user_data::base64(&compressed);
    let disk = LaunchTemplateEbsBlockDeviceRequest::builder()
        .volume_size(i32::try_from(root_disk.size_gib).unwrap_or(i32::MAX))
        .volume_type(VolumeType::from(root_disk.volume_type.as_str()))
        .encrypted(true)
        .set_kms_key_id(root_disk.encryption_key.clone())
        .delete_on_termination(true)
        .build();
    let root_device = images::root_device(aws, image_id).await?;
    let metadata = LaunchTemplateInstanceMetadataOptionsRequest::builder()
        .http_tokens(LaunchTemplateHttpTokensState::Required)
        .http_put_response_hop_limit(METADATA_HOP_LIMIT)
        .http_endpoint(LaunchTemplateInstanceMetadataEndpointState::Enabled)
        .instance_metadata_tags(LaunchTemplateInstanceMetadataTagsState::Disabled)
        .build();
    let interface = LaunchTemplateInstanceNetworkInterfaceSpecificationRequest::builder()
        .device_index(0)
        .groups(&cluster.anchor_id)
        .associate_public_ip_address(*public_address)
        .delete_on_termination(true)
        .build();
    let profile = identity.as_ref().map(|name| {
        LaunchTemplateIamInstanceProfileSpecificationRequest::builder()
            .name(name)
            .build()
    });
    let hostname = profile.as_ref().map(|_| {
        let options = LaunchTemplatePrivateDnsNameOptionsRequest::builder()
            .hostname_type(HostnameType::ResourceName);
        options.enable_resource_name_dns_a_record(true).build()
    });
    let mut instance_tags = tags.clone();
    if profile.is_some() {
        instance_tags
            .entry(tags::kubernetes_cluster(&cluster.scope, &cluster.name))
            .or_insert_with(|| tags::OWNED.to_owned());
    }
    let specifications = [
        ResourceType::Instance,
        ResourceType::Volume,
        ResourceType::NetworkInterface,
    ]
    .map(|resource_type| {
        let tags = if resource_type == ResourceType::Instance {
            &instance_tags
        } else {
            tags
        };
        LaunchTemplateTagSpecificationRequest::builder()
            .resource_type(resource_type)
            .set_tags(Some(tags::ec2(tags)))
            .build()
    });
    let settings = format!("{root_disk:?} {public_address} {identity:?} {tags:?}");
    let digest = naming::digest(&[image_id, &encoded, &settings], 32);
    let data = RequestLaunchTemplateData::builder()
        .image_id(image_id)
        .user_data(encoded)
        .block_device_mappings(
            LaunchTemplateBlockDeviceMappingRequest::builder()
                .device_name(root_device)
                .ebs(disk)
                .build(),
        )
        .metadata_options(metadata)
        .network_interfaces(interface)
        .set_iam_instance_profile(profile)
        .set_private_dns_name_options(hostname)
        .set_tag_specifications(Some(specifications.to_vec()))
        .build();
    Ok((data, digest))
}

/// Returns the latest version of a template, or `None` if the template does not exist.
async fn latest(aws: &Aws, name: &str) -> Result<Option<LaunchTemplateVersion>> {
    let client = &aws.clients().ec2;
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeLaunchTemplateVersions",
            format!("launch template `{name}`"),
        )
        .send(|| {
            client
                .describe_launch_template_versions()
                .launch_template_name(name)
                .versions("$Latest")
                .send()
        })
        .await;
    match answer {
        Err(failure) if failure.is_not_found() => Ok(None),
        other => Ok(other?
            .launch_template_versions
            .unwrap_or_default()
            .into_iter()
            .next()),
    }
}

/// Returns the decoded user data and the root disk in the latest version of a template.
pub(super) async fn read(aws: &Aws, name: &str) -> Result<(Zeroizing<Vec<u8>>, RootDisk)> {
    let data = latest(aws, name)
        .await?
        .and_then(|version| version.launch_template_data);
    let content = data.as_ref().and_then(|data| {
        let disk = data.block_device_mappings().first()?.ebs()?;
        let size_gib = u32::try_from(disk.volume_size()?).ok()?;
        Some((
            data.user_data()?,
            RootDisk {
                size_gib,
                volume_type: disk.volume_type()?.as_str().to_owned(),
                encryption_key: disk.kms_key_id.clone(),
            },
        ))
    });
    let Some((encoded, disk)) = content else {
        return Err(Error::NotFound {
            object: format!("launch template `{name}`"),
            message: "its Auto Scaling group cannot launch nodes. Delete the group, and try again"
                .to_owned(),
        });
    };
    Ok((user_data::decode(name, encoded)?, disk))
}

/// Deletes a template with all its versions.
pub(super) async fn delete(aws: &Aws, name: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let deleted = aws
        .call(
            Api::Ec2,
            "ec2:DeleteLaunchTemplate",
            format!("launch template `{name}`"),
        )
        .send(|| {
            client
                .delete_launch_template()
                .launch_template_name(name)
                .send()
        })
        .await;
    match deleted {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}
