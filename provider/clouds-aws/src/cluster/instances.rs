//! EC2 instances as machines.
//!
//! A restored backup and "launch more like this" copy the tags of an instance, but not its client
//! token, and EC2 runs only one instance for a token. So the token tells a cluster's machines from
//! their copies.

use std::time::Duration;

use aws_sdk_ec2::types::{Instance, InstanceStateName};
use clouds::{AnchorResource, Machine, MachineRole, MachineStatus, Result, Scope};

use crate::client::Aws;
use crate::naming;
use crate::tags::{self, Tags};

pub(crate) fn status(instance: &Instance) -> MachineStatus {
    match instance.state().and_then(|state| state.name()) {
        Some(InstanceStateName::Running) => MachineStatus::Running,
        Some(InstanceStateName::Stopping | InstanceStateName::Stopped) => MachineStatus::Stopped,
        Some(InstanceStateName::ShuttingDown | InstanceStateName::Terminated) => {
            MachineStatus::Terminated
        }
        _ => MachineStatus::Pending,
    }
}

/// Returns an instance as a machine, or `None` if it does not have the tags of one.
pub(crate) fn machine(instance: &Instance) -> Option<Machine> {
    machine_with(instance, &Tags::new())
}

/// Describes an instance as if it also had these tags.
pub(crate) fn machine_with(instance: &Instance, more: &Tags) -> Option<Machine> {
    let mut tags = tags::from_ec2(instance.tags());
    tags.extend(more.clone());
    let role = MachineRole::from_name(tags.get(tags::ROLE)?)?;
    Some(Machine {
        id: instance.instance_id()?.to_owned(),
        role,
        pool: tags.get(tags::POOL).cloned().unwrap_or_default(),
        index: tags.get(tags::INDEX)?.parse().ok()?,
        machine_type: instance
            .instance_type()
            .map_or_default(|kind| kind.as_str().to_owned()),
        zone: instance
            .placement()
            .and_then(|place| place.availability_zone())
            .unwrap_or_default()
            .to_owned(),
        status: status(instance),
        private_ip: instance
            .private_ip_address()
            .and_then(|address| address.parse().ok()),
        public_ip: instance
            .public_ip_address()
            .and_then(|address| address.parse().ok()),
        talos_address: None,
        image_id: instance.image_id().unwrap_or_default().to_owned(),
        bundle_fingerprint: tags.get(tags::BUNDLE).cloned().unwrap_or_default(),
        tags,
    })
}

/// Returns whether the provider created this instance. Otherwise, it is a copy of the machine that
/// its tags name.
fn is_original(instance: &Instance, machine: &Machine, anchor_id: &str) -> bool {
    let previous = machine.tags.get(tags::REPLACES).map_or("", String::as_str);
    let token = naming::machine_token(
        anchor_id,
        machine.role,
        &machine.pool,
        machine.index,
        previous,
    );
    instance.client_token() == Some(token.as_str())
}

/// The instances with the tags of a cluster's machines.
pub(crate) struct ClusterInstances {
    /// The cluster's machines, sorted by role, pool and index.
    pub(crate) machines: Vec<Machine>,
    /// Copies of them.
    pub(crate) copies: Vec<Machine>,
}

/// Lists the instances with the tags of a cluster, including terminated ones.
pub(crate) async fn of_cluster(
    aws: &Aws,
    anchor_id: &str,
    scope: &Scope,
    cluster: &str,
    max_age: Duration,
) -> Result<ClusterInstances> {
    Ok(of_cluster_in(
        &aws.instances(max_age).await?,
        anchor_id,
        scope,
        cluster,
    ))
}

/// Selects the instances with the tags of a cluster from an existing list.
pub(crate) fn of_cluster_in(
    instances: &[Instance],
    anchor_id: &str,
    scope: &Scope,
    cluster: &str,
) -> ClusterInstances {
    let tagged = instances
        .iter()
        .filter_map(|instance| Some((instance, machine(instance)?)));
    let mut tagged: Vec<_> = tagged
        .filter(|(_, machine)| tags::belongs(&machine.tags, scope, cluster))
        .collect();
    tagged.sort_by(|(_, a), (_, b)| {
        (a.role, &a.pool, a.index, &a.id).cmp(&(b.role, &b.pool, b.index, &b.id))
    });
    let (originals, copies): (Vec<_>, Vec<_>) = tagged
        .into_iter()
        .partition(|(instance, machine)| is_original(instance, machine, anchor_id));
    let machines = |tagged: Vec<(&Instance, Machine)>| {
        tagged.into_iter().map(|(_, machine)| machine).collect()
    };
    ClusterInstances {
        machines: machines(originals),
        copies: machines(copies),
    }
}

/// Lists the copies of a cluster's machines, except terminated ones.
pub(crate) async fn copies(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<Vec<Machine>> {
    let mut copies = of_cluster(aws, &anchor.id, &anchor.scope, &anchor.name, max_age)
        .await?
        .copies;
    copies.retain(|machine| machine.status != MachineStatus::Terminated);
    Ok(copies)
}
