//! Gives existing instances their instance profile. They keep running.

use std::time::Duration;

use aws_sdk_ec2::types::{
    Filter, IamInstanceProfile, IamInstanceProfileAssociationState,
    IamInstanceProfileSpecification, Instance,
};
use clouds::{AnchorResource, IntegrationState, Machine, MachineStatus, Result};
use futures_util::future::try_join_all;

use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::cluster::instances;
use crate::inventory::FRESH;

/// Part of EC2's error until it knows a new profile. The code is `InvalidParameterValue`
/// (`errCodeInvalidParameterValue` in `internal/service/ec2/ec2_instance.go` of
/// hashicorp/terraform-provider-aws).
pub(crate) const UNKNOWN_PROFILE: &str = "IAM Instance Profile";

fn name(profile: Option<&IamInstanceProfile>) -> Option<&str> {
    profile?.arn()?.rsplit('/').next()
}

fn desired_name<'s>(state: Option<&'s IntegrationState>, machine: &Machine) -> Option<&'s str> {
    state.map(|state| state.identity(machine.role).name.as_str())
}

/// Returns the machines that have another profile than `state` says. EC2 can change the profile of
/// a stopped instance only if it has none.
pub(super) fn outdated(
    all: &[Instance],
    anchor: &AnchorResource,
    state: Option<&IntegrationState>,
) -> Vec<Machine> {
    let mut machines =
        instances::of_cluster_in(all, &anchor.id, &anchor.scope, &anchor.name).machines;
    machines.retain(|machine| {
        let instance = all
            .iter()
            .find(|instance| instance.instance_id() == Some(&machine.id));
        let existing = instance.and_then(|instance| name(instance.iam_instance_profile()));
        let can_change = machine.status == MachineStatus::Running
            || (machine.status == MachineStatus::Stopped && existing.is_none());
        can_change && existing != desired_name(state, machine)
    });
    machines
}

/// Gives the machines in `all` the profiles of `state`, or none. Returns once reads show them.
pub(super) async fn update(
    aws: &Aws,
    all: &[Instance],
    anchor: &AnchorResource,
    state: Option<&IntegrationState>,
) -> Result<()> {
    let mut machines = outdated(all, anchor, state);
    try_join_all(
        machines
            .iter()
            .map(|machine| set_profile(aws, machine, desired_name(state, machine))),
    )
    .await?;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    while let Some(machine) = machines.first() {
        poll.pause_or_timeout(
            &format!("the instance profile of machine `{}`", machine.id),
            "updated",
        )
        .await?;
        machines = outdated(&aws.instances(FRESH).await?, anchor, state);
    }
    Ok(())
}

async fn set_profile(aws: &Aws, machine: &Machine, profile: Option<&str>) -> Result<()> {
    use IamInstanceProfileAssociationState::{Associated, Associating};

    let client = &aws.clients().ec2;
    let call = |operation| {
        aws.call(
            Api::Ec2,
            operation,
            format!("machine `{}` (`{}`)", machine.name(), machine.id),
        )
    };
    let filter = Filter::builder()
        .name("instance-id")
        .values(&machine.id)
        .build();
    let response = call("ec2:DescribeIamInstanceProfileAssociations")
        .send(|| {
            client
                .describe_iam_instance_profile_associations()
                .filters(filter.clone())
                .send()
        })
        .await?;
    let mut associations = response.iam_instance_profile_associations().iter();
    let existing = associations
        .find(|association| matches!(association.state(), Some(Associated | Associating)));
    if existing.and_then(|association| name(association.iam_instance_profile())) == profile {
        return Ok(());
    }
    let profile = profile.map(|name| {
        IamInstanceProfileSpecification::builder()
            .name(name)
            .build()
    });
    match (
        existing.and_then(|association| association.association_id()),
        profile,
    ) {
        (None, profile) => call("ec2:AssociateIamInstanceProfile")
            .retry_message(UNKNOWN_PROFILE)
            .send(|| {
                client
                    .associate_iam_instance_profile()
                    .instance_id(&machine.id)
                    .set_iam_instance_profile(profile.clone())
                    .send()
            })
            .await
            .map(drop),
        (Some(id), Some(profile)) => call("ec2:ReplaceIamInstanceProfileAssociation")
            .retry_message(UNKNOWN_PROFILE)
            .send(|| {
                client
                    .replace_iam_instance_profile_association()
                    .association_id(id)
                    .iam_instance_profile(profile.clone())
                    .send()
            })
            .await
            .map(drop),
        (Some(id), None) => call("ec2:DisassociateIamInstanceProfile")
            .send(|| {
                client
                    .disassociate_iam_instance_profile()
                    .association_id(id)
                    .send()
            })
            .await
            .map(drop),
    }
    .map_err(Into::into)
}
