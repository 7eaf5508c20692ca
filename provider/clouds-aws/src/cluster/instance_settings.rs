//! The settings that protect a running instance: its metadata options and its security group.

use aws_sdk_ec2::types::{
    HttpTokensState, Instance, InstanceMetadataEndpointState, InstanceMetadataTagsState,
};
use clouds::{AnchorResource, MachineStatus, Result};

use super::user_data::METADATA_HOP_LIMIT;
use super::{groups, instances};
use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::inventory::CACHED;

/// Returns whether an instance has the provider's metadata options. With others, pods could read
/// the user data, which has the keys of the cluster.
fn has_metadata_options(instance: &Instance) -> bool {
    instance.metadata_options().is_some_and(|options| {
        options.http_tokens == Some(HttpTokensState::Required)
            && options.http_put_response_hop_limit == Some(METADATA_HOP_LIMIT)
            && options.http_endpoint == Some(InstanceMetadataEndpointState::Enabled)
            && options.instance_metadata_tags != Some(InstanceMetadataTagsState::Enabled)
    })
}

/// Returns the first network interface, unless it has exactly the nodes' security group. Further
/// interfaces belong to a CNI.
fn exposed_interface<'i>(instance: &'i Instance, anchor: &AnchorResource) -> Option<&'i str> {
    let interface = instance.network_interfaces().iter().find(|interface| {
        interface
            .attachment()
            .and_then(|attachment| attachment.device_index)
            == Some(0)
    })?;
    let is_intact = matches!(interface.groups(), [only] if only.group_id() == Some(&anchor.id));
    interface.network_interface_id().filter(|_| !is_intact)
}

/// Returns the nodes with other settings, also those of groups.
async fn changed(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<Instance>> {
    let all = aws.instances(CACHED).await?;
    let machines = instances::of_cluster_in(&all, &anchor.id, &anchor.scope, &anchor.name).machines;
    let mut ids = groups::launched_in(anchor, &all);
    ids.extend(machines.into_iter().map(|machine| machine.id));
    let is_changed = |instance: &&Instance| {
        matches!(
            instances::status(instance),
            MachineStatus::Running | MachineStatus::Stopped
        ) && (!has_metadata_options(instance) || exposed_interface(instance, anchor).is_some())
            && instance
                .instance_id
                .as_ref()
                .is_some_and(|id| ids.contains(id))
    };
    Ok(all.iter().filter(is_changed).cloned().collect())
}

pub(super) async fn drift(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<String>> {
    let mut drift = Vec::new();
    for instance in changed(aws, anchor).await? {
        let id = instance.instance_id().unwrap_or_default();
        if !has_metadata_options(&instance) {
            drift.push(format!("instance `{id}` has other metadata options"));
        }
        if exposed_interface(&instance, anchor).is_some() {
            drift.push(format!("instance `{id}` has other security groups"));
        }
    }
    Ok(drift)
}

pub(super) async fn restore(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let client = &aws.clients().ec2;
    for instance in changed(aws, anchor).await? {
        let id = instance.instance_id().unwrap_or_default();
        let call = |operation| aws.call(Api::Ec2, operation, format!("instance `{id}`"));
        if !has_metadata_options(&instance) {
            let request = client
                .modify_instance_metadata_options()
                .instance_id(id)
                .http_tokens(HttpTokensState::Required)
                .http_put_response_hop_limit(METADATA_HOP_LIMIT)
                .http_endpoint(InstanceMetadataEndpointState::Enabled)
                .instance_metadata_tags(InstanceMetadataTagsState::Disabled);
            ignore_not_found(
                call("ec2:ModifyInstanceMetadataOptions")
                    .send(|| request.clone().send())
                    .await,
            )?;
        }
        if let Some(interface) = exposed_interface(&instance, anchor) {
            let request = client
                .modify_network_interface_attribute()
                .network_interface_id(interface)
                .groups(&anchor.id);
            ignore_not_found(
                call("ec2:ModifyNetworkInterfaceAttribute")
                    .send(|| request.clone().send())
                    .await,
            )?;
        }
    }
    Ok(())
}
