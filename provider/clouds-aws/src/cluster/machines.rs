//! Machines of a cluster: EC2 instances.

use std::time::Duration;

use aws_sdk_ec2::types::{Filter, Instance, InstanceStateName, Reservation};
use clouds::{ClusterRef, Error, Machine, MachineSpec, MachineStatus, ResourceKind, Result};
use futures_util::future::try_join_all;
use tokio::time::Instant;

use super::instances::{machine, machine_with, of_cluster, status};
use super::run::{RUN, run};
use super::{proxy, user_data};
use crate::anchors;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::inventory::FRESH;
use crate::tags::{self, Tags};

/// Timeout for an instance to run. It usually takes a minute, on bare metal 15 minutes.
const RUN_TIMEOUT: Duration = Duration::from_mins(20);
/// Timeout for termination, which waits for the operating system to shut down.
const TERMINATE_TIMEOUT: Duration = Duration::from_mins(20);

/// Lists the machines of a cluster, except terminated ones and copies.
pub(crate) async fn list(aws: &Aws, anchor_id: &str, max_age: Duration) -> Result<Vec<Machine>> {
    let Some(anchor) = anchors::find(aws, ResourceKind::Cluster, anchor_id, max_age).await? else {
        return Ok(Vec::new());
    };
    let mut machines = of_cluster(aws, anchor_id, &anchor.scope, &anchor.name, max_age)
        .await?
        .machines;
    machines.retain(|machine| machine.status != MachineStatus::Terminated);
    proxy::set_addresses(aws, anchor_id, &mut machines).await?;
    Ok(machines)
}

/// Returns an instance whatever its tags are, unless it is terminated.
async fn by_id(aws: &Aws, id: &str) -> Result<Option<Instance>> {
    let filter = Filter::builder().name("instance-id").values(id).build();
    let request = aws.clients().ec2.describe_instances().filters(filter);
    let response = aws
        .call(
            Api::Ec2,
            "ec2:DescribeInstances",
            format!("instance `{id}`"),
        )
        .send(|| request.clone().send())
        .await?;
    let mut instances = response
        .reservations()
        .iter()
        .flat_map(Reservation::instances);
    Ok(instances
        .find(|instance| status(instance) != MachineStatus::Terminated)
        .cloned())
}

pub(crate) async fn find(
    aws: &Aws,
    anchor_id: &str,
    id: &str,
    tags: &Tags,
) -> Result<Option<Machine>> {
    let mut machine = by_id(aws, id)
        .await?
        .and_then(|instance| machine_with(&instance, tags));
    proxy::set_addresses(aws, anchor_id, machine.as_mut_slice()).await?;
    Ok(machine)
}

/// Restores the provider's tags, and waits until the list has the machine.
pub(crate) async fn restore(aws: &Aws, anchor_id: &str, machine: &Machine) -> Result<()> {
    let Some(instance) = by_id(aws, &machine.id).await? else {
        return Ok(());
    };
    let ids = std::slice::from_ref(&machine.id);
    let desired = tags::of_provider(&machine.tags);
    let actual = tags::of_provider(&tags::from_ec2(instance.tags()));
    let (lost, _) = tags::difference(&actual, &desired);
    tags::set_ec2_tags(aws, ids, &lost)
        .await
        .map_err(|error| match error {
            // The documented IAM policy denies setting the environment tag, so that the role cannot
            // take over other instances.
            Error::Denied {
                operation, object, ..
            } if lost.contains_key(tags::ENVIRONMENT) => Error::Failed {
                operation,
                object,
                message: format!("it was denied. Ask an administrator to set the tags {lost:?}"),
            },
            other => other,
        })?;
    let foreign: Vec<&String> = actual
        .keys()
        .filter(|key| !desired.contains_key(*key))
        .collect();
    tags::delete_ec2_tags(aws, ids, &foreign).await?;
    let is_restored =
        |listed: &Machine| listed.id == machine.id && tags::of_provider(&listed.tags) == desired;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    while !list(aws, anchor_id, FRESH).await?.iter().any(is_restored) {
        poll.pause_or_timeout(&format!("the tags of machine `{}`", machine.id), "restored")
            .await?;
    }
    Ok(())
}

/// Creates a machine, or finds the one that an earlier attempt created, and waits until it runs.
pub(crate) async fn create(aws: &Aws, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
    let name = spec.name();
    let object = format!(
        "machine `{name}` of cluster `{}` (a `{}` in `{}`)",
        cluster.name, spec.machine_type, spec.zone
    );
    let instances = of_cluster(
        aws,
        &cluster.anchor_id,
        &cluster.scope,
        &cluster.name,
        FRESH,
    )
    .await?;
    let existing = instances.machines.into_iter().find(|machine| {
        (machine.role, &machine.pool, machine.index) == (spec.role, &spec.pool, spec.index)
            && machine.status != MachineStatus::Terminated
            && Some(&machine.id) != spec.replaces.as_ref()
    });
    let id = if let Some(machine) = existing {
        machine.id
    } else {
        user_data::store_if_withheld(aws, cluster, spec).await?;
        run(aws, cluster, spec, &object).await?
    };
    let mut machine = wait_running(aws, &id, spec.public_address, &object).await?;
    proxy::set_addresses(aws, &cluster.anchor_id, std::slice::from_mut(&mut machine)).await?;
    Ok(machine)
}

async fn wait_running(aws: &Aws, id: &str, public_address: bool, object: &str) -> Result<Machine> {
    let mut poll = Poll::new(RUN_TIMEOUT, Duration::from_secs(3));
    let mut runs_since = None;
    loop {
        let all = aws.instances(FRESH).await?;
        if let Some(instance) = all
            .iter()
            .find(|instance| instance.instance_id() == Some(id))
        {
            match (status(instance), machine(instance)) {
                (MachineStatus::Running, Some(machine)) if machine.private_ip.is_some() => {
                    // The public address may appear later than the state.
                    let since: Instant = *runs_since.get_or_insert_with(Instant::now);
                    if machine.public_ip.is_some()
                        || !public_address
                        || since.elapsed() > CONSISTENCY_TIMEOUT
                    {
                        return Ok(machine);
                    }
                }
                (MachineStatus::Terminated, _) => return Err(terminated_error(instance, object)),
                (MachineStatus::Stopped, _) => start(aws, id, object).await?,
                _ => {}
            }
        }
        poll.pause_or_timeout(&format!("{object} (`{id}`)"), "running")
            .await?;
    }
}

/// Starts an instance that somebody stopped.
async fn start(aws: &Aws, id: &str, object: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let started = aws
        .call(Api::Ec2, "ec2:StartInstances", object)
        .send(|| client.start_instances().instance_ids(id).send())
        .await;
    match started {
        Err(failure) if !failure.is(&["IncorrectInstanceState"]) => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Returns why EC2 terminated an instance before it ran.
fn terminated_error(instance: &Instance, object: &str) -> Error {
    let reason = instance.state_reason();
    let code = reason.and_then(|reason| reason.code()).unwrap_or_default();
    let message = reason
        .and_then(|reason| reason.message())
        .unwrap_or("EC2 gives no reason")
        .to_owned();
    let id = instance.instance_id().unwrap_or_default();
    let object = format!("{object} (`{id}`)");
    let quotas = ["VolumeLimitExceeded", "InstanceLimitExceeded"];
    if code.contains("InsufficientInstanceCapacity") {
        Error::Capacity {
            operation: RUN,
            object,
            message: format!("{code}: {message}"),
        }
    } else if quotas.iter().any(|quota| code.contains(quota)) {
        Error::Quota {
            operation: RUN,
            object,
            message: format!("{code}: {message}"),
        }
    } else if ["InvalidKMSKey", "Client.InternalError"]
        .iter()
        .any(|text| code.contains(text))
    {
        let message = format!(
            "EC2 terminated the instance: {message}\n\nCheck that the KMS key of the disk is \
             enabled, and that these credentials can use it. It is `aws.disk_kms_key_arn`, or the \
             account's default key for EBS."
        );
        Error::Failed {
            operation: RUN,
            object,
            message,
        }
    } else {
        Error::Failed {
            operation: RUN,
            object,
            message: format!("EC2 terminated the instance: {message}"),
        }
    }
}

/// Sets a tag and waits until reads show it.
pub(crate) async fn tag(aws: &Aws, id: &str, key: &str, value: &str) -> Result<()> {
    tags::set_ec2_tags(
        aws,
        &[id.to_owned()],
        &Tags::from([(key.to_owned(), value.to_owned())]),
    )
    .await?;
    let mut poll = Poll::frequent(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    loop {
        // An upgrade tags every node, so listing all of them would be quadratic.
        let instance = by_id(aws, id).await?;
        if instance.is_some_and(|instance| {
            tags::from_ec2(instance.tags()).get(key).map(String::as_str) == Some(value)
        }) {
            // Another task can have cached a list without the tag.
            aws.caches().instances.invalidate();
            return Ok(());
        }
        poll.pause_or_timeout(&format!("tag `{key}` of machine `{id}`"), "updated")
            .await?;
    }
}

/// Terminates machines and waits until they are gone.
pub(crate) async fn terminate(aws: &Aws, ids: &[String]) -> Result<()> {
    if ids.is_empty() {
        return Ok(());
    }
    try_join_all(ids.chunks(100).map(|batch| terminate_batch(aws, batch))).await?;
    let mut poll = Poll::new(TERMINATE_TIMEOUT, Duration::from_secs(5));
    loop {
        let all = aws.instances(FRESH).await?;
        let remaining: Vec<&str> = all
            .iter()
            .filter(|instance| {
                instance.state().and_then(|state| state.name())
                    != Some(&InstanceStateName::Terminated)
            })
            .filter_map(|instance| instance.instance_id())
            .filter(|id| ids.iter().any(|requested| requested == id))
            .collect();
        if remaining.is_empty() {
            return Ok(());
        }
        poll.pause_or_timeout(
            &format!("machines `{}`", remaining.join("`, `")),
            "terminated",
        )
        .await?;
    }
}

/// Terminates up to 100 instances. EC2 rejects the whole request if one of them does not exist, so
/// they are then terminated one by one.
async fn terminate_batch(aws: &Aws, ids: &[String]) -> Result<()> {
    let client = &aws.clients().ec2;
    let send = |batch: Vec<String>| async move {
        aws.call(
            Api::Ec2,
            "ec2:TerminateInstances",
            format!("machines `{}`", batch.join("`, `")),
        )
        .send(|| {
            client
                .terminate_instances()
                .set_instance_ids(Some(batch.clone()))
                .send()
        })
        .await
    };
    match send(ids.to_vec()).await {
        Ok(_) => Ok(()),
        Err(failure) if failure.is_not_found() => {
            for id in ids {
                match send(vec![id.clone()]).await {
                    Err(failure) if !failure.is_not_found() => return Err(failure.into()),
                    _ => {}
                }
            }
            Ok(())
        }
        Err(failure) => Err(failure.into()),
    }
}
