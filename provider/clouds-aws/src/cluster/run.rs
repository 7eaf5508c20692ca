//! Runs an instance for a machine, exactly once.

use std::time::Duration;

use aws_sdk_ec2::types::{
    BlockDeviceMapping, EbsBlockDevice, Filter, HostnameType, HttpTokensState,
    IamInstanceProfileSpecification, Instance, InstanceMetadataEndpointState,
    InstanceMetadataOptionsRequest, InstanceMetadataTagsState,
    InstanceNetworkInterfaceSpecification, InstanceType, PrivateDnsNameOptionsRequest,
    ResourceType, VolumeType,
};
use clouds::{ClusterRef, Error, MachineSpec, MachineStatus, Result};

use super::instances::status;
use super::{images, user_data};
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::Failure;
use crate::integration::UNKNOWN_PROFILE;
use crate::inventory::FRESH;
use crate::naming;
use crate::tags::{self, Tags};

/// Maximum number of client tokens to try.
const MAX_TOKENS: usize = 20;
/// AWS' name of the call.
pub(crate) const RUN: &str = "ec2:RunInstances";

/// Runs an instance and returns its ID.
///
/// For a used client token, EC2 returns the same instance, even if it was terminated. The
/// replacement of a terminated instance therefore gets its own token.
pub(crate) async fn run(
    aws: &Aws,
    cluster: &ClusterRef,
    spec: &MachineSpec,
    object: &str,
) -> Result<String> {
    let request = Request::new(aws, cluster, spec, object).await?;
    // ID of the instance that this one follows, or its client token if EC2 no longer returns the
    // ID.
    let mut previous = spec.replaces.clone().unwrap_or_default();
    for _ in 0..MAX_TOKENS {
        let token = naming::machine_token(
            &cluster.anchor_id,
            spec.role,
            &spec.pool,
            spec.index,
            &previous,
        );
        match request.send(aws, &token, &previous, object).await? {
            Outcome::Exists(id) => return Ok(id),
            Outcome::Terminated(id) => previous = id.unwrap_or(token),
        }
    }
    Err(Error::Api {
        operation: RUN,
        object: object.to_owned(),
        code: "IdempotentInstanceTerminated".to_owned(),
        message: format!(
            "{MAX_TOKENS} instances for this machine were terminated within a day. Find out what \
             terminates them, or try again after a day"
        ),
    })
}

/// What happened to the instance of a client token.
enum Outcome {
    /// An instance exists, running or stopped. Its ID.
    Exists(String),
    /// The instance was terminated. Its ID, if EC2 returns it.
    Terminated(Option<String>),
}

struct Request<'a> {
    spec: &'a MachineSpec,
    security_group: &'a str,
    tags: Tags,
    /// Key of the tag by which controllers find the instance.
    cluster_tag: Option<String>,
    user_data: String,
    root_device: String,
}

impl<'a> Request<'a> {
    async fn new(
        aws: &Aws,
        cluster: &'a ClusterRef,
        spec: &'a MachineSpec,
        object: &str,
    ) -> Result<Self> {
        let compressed = user_data::compress(spec.boot_data()).map_err(|error| Error::Failed {
            operation: RUN,
            object: object.to_owned(),
            message: error.to_string(),
        })?;
        let name = spec.name();
        let display = format!(
            "{}-{}-{}-{name}",
            cluster.scope.environment, cluster.scope.region, cluster.name
        );
        let mut tags = tags::of_cluster(&cluster.scope, &cluster.name, &display, &spec.tags);
        tags.insert(tags::ROLE.to_owned(), spec.role.as_str().to_owned());
        tags.insert(tags::POOL.to_owned(), spec.pool.clone());
        tags.insert(tags::INDEX.to_owned(), spec.index.to_string());
        tags.insert(tags::BUNDLE.to_owned(), spec.bundle_fingerprint.clone());
        Ok(Self {
            spec,
            security_group: &cluster.anchor_id,
            tags,
            cluster_tag: spec
                .identity
                .as_ref()
                .map(|_| tags::kubernetes_cluster(&cluster.scope, &cluster.name)),
            user_data: user_data::base64(&compressed),
            root_device: images::root_device(aws, &spec.image_id).await?,
        })
    }

    /// Runs the instance for this client token, or finds it.
    async fn send(&self, aws: &Aws, token: &str, previous: &str, object: &str) -> Result<Outcome> {
        let mut tags = self.tags.clone();
        // With this tag, reads can compute the client token and compare it.
        if !previous.is_empty() {
            tags.insert(tags::REPLACES.to_owned(), previous.to_owned());
        }
        let created = self.run_instances(aws, token, &tags, object).await;
        let returned_id = match created {
            Ok(instance) => Some(instance.instance_id().unwrap_or_default().to_owned()),
            // An earlier attempt created it with another config. It is used as it is.
            Err(failure) if failure.is(&["IdempotentParameterMismatch"]) => None,
            Err(failure) if failure.is(&["IdempotentInstanceTerminated"]) => {
                return Ok(Outcome::Terminated(None));
            }
            Err(failure) => return Err(failure.into()),
        };
        // The response may be a repetition of the first one, so read the current state.
        match find_instance(aws, token, returned_id.as_deref(), object).await? {
            Some(instance) if status(&instance) == MachineStatus::Terminated => Ok(
                Outcome::Terminated(instance.instance_id().map(str::to_owned)),
            ),
            Some(instance) => Ok(Outcome::Exists(
                instance.instance_id().unwrap_or_default().to_owned(),
            )),
            // EC2 lists a terminated instance for an hour but remembers its token for a day.
            None => Ok(Outcome::Terminated(returned_id)),
        }
    }

    async fn run_instances(
        &self,
        aws: &Aws,
        token: &str,
        tags: &Tags,
        object: &str,
    ) -> std::result::Result<Instance, Failure> {
        let client = &aws.clients().ec2;
        let spec = self.spec;
        let disk = EbsBlockDevice::builder()
            .volume_size(i32::try_from(spec.root_disk.size_gib).unwrap_or(i32::MAX))
            .volume_type(VolumeType::from(spec.root_disk.volume_type.as_str()))
            .encrypted(true)
            .set_kms_key_id(spec.root_disk.encryption_key.clone())
            .delete_on_termination(true)
            .build();
        let metadata = InstanceMetadataOptionsRequest::builder()
            .http_tokens(HttpTokensState::Required)
            .http_put_response_hop_limit(super::user_data::METADATA_HOP_LIMIT)
            .http_endpoint(InstanceMetadataEndpointState::Enabled)
            .instance_metadata_tags(InstanceMetadataTagsState::Disabled)
            .build();
        // Existing subnets may not assign public addresses by themselves.
        let interface = InstanceNetworkInterfaceSpecification::builder()
            .device_index(0)
            .subnet_id(&spec.subnet_id)
            .groups(self.security_group)
            .associate_public_ip_address(spec.public_address)
            .delete_on_termination(true)
            .build();
        let mut instance_tags: Tags = self
            .cluster_tag
            .iter()
            .map(|key| (key.clone(), tags::OWNED.to_owned()))
            .collect();
        instance_tags.extend(tags.clone());
        let mut disk_tags = tags.clone();
        disk_tags.extend(
            spec.root_disk
                .encryption_key
                .clone()
                .map(|key| (tags::DISK_KEY.to_owned(), key)),
        );
        let specifications = vec![
            tags::ec2_specification(ResourceType::Instance, &instance_tags),
            tags::ec2_specification(ResourceType::Volume, &disk_tags),
            tags::ec2_specification(ResourceType::NetworkInterface, tags),
        ];
        let profile = spec.identity.as_ref().map(|name| {
            IamInstanceProfileSpecification::builder()
                .name(name)
                .build()
        });
        // The node is named after its instance ID. The cloud controller manager would not find it
        // by the default hostname, because Talos omits the domain.
        let hostname = profile.as_ref().map(|_| {
            let options =
                PrivateDnsNameOptionsRequest::builder().hostname_type(HostnameType::ResourceName);
            options.enable_resource_name_dns_a_record(true).build()
        });
        let answer = aws
            .call(Api::Ec2, RUN, object)
            // Security group and subnet may not be visible everywhere yet.
            .retry_not_found()
            .retry_message(UNKNOWN_PROFILE)
            .send(|| {
                client
                    .run_instances()
                    .client_token(token)
                    .min_count(1)
                    .max_count(1)
                    .image_id(&spec.image_id)
                    .instance_type(InstanceType::from(spec.machine_type.as_str()))
                    .network_interfaces(interface.clone())
                    .set_iam_instance_profile(profile.clone())
                    .set_private_dns_name_options(hostname.clone())
                    .user_data(&self.user_data)
                    .metadata_options(metadata.clone())
                    .block_device_mappings(
                        BlockDeviceMapping::builder()
                            .device_name(&self.root_device)
                            .ebs(disk.clone())
                            .build(),
                    )
                    .set_tag_specifications(Some(specifications.clone()))
                    .send()
            })
            .await?;
        Ok(answer
            .instances
            .unwrap_or_default()
            .into_iter()
            .next()
            .unwrap_or_else(|| Instance::builder().build()))
    }
}

/// Returns the instance with this ID or client token once reads show it, or `None` after a timeout.
async fn find_instance(
    aws: &Aws,
    token: &str,
    id: Option<&str>,
    object: &str,
) -> Result<Option<Instance>> {
    let client = &aws.clients().ec2;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    loop {
        let instance = if let Some(id) = id {
            aws.instances(FRESH)
                .await?
                .iter()
                .find(|i| i.instance_id() == Some(id))
                .cloned()
        } else {
            let filter = Filter::builder().name("client-token").values(token).build();
            let answer = aws
                .call(Api::Ec2, "ec2:DescribeInstances", object)
                .send(|| client.describe_instances().filters(filter.clone()).send())
                .await?;
            // A token is valid once per zone, so there may be several instances. Prefer the one
            // that runs.
            let all = answer
                .reservations()
                .iter()
                .flat_map(aws_sdk_ec2::types::Reservation::instances);
            all.min_by_key(|instance| status(instance) == MachineStatus::Terminated)
                .cloned()
        };
        if instance.is_some() || !poll.pause().await {
            return Ok(instance);
        }
    }
}
