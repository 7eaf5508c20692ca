//! Machines as targets of load balancers.
//!
//! The clusters of a region share the configuration file of its ingress load balancer, and can be
//! in different Terraform runs. So a change holds a lock in the engine: a volume, which Docker
//! creates only once per name.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use clouds::poll::Poll;
use clouds::{AnchorResource, Result, TargetHealth, tags};

use super::client::Docker;
use super::inventory::{Container, FRESH, State};
use super::labels::HOLDER;
use super::load_balancer::{self, Target};
use super::{containers, naming, network_bindings, volumes};

/// How long a lock is valid. A change takes only a few calls, so a process that holds the lock for
/// this long was killed.
const LEASE: Duration = Duration::from_secs(20);
/// Timeout for getting the lock.
const LOCK_TIMEOUT: Duration = Duration::from_mins(3);

fn target(container: &Container) -> Option<Target> {
    Some((
        naming::without_replaced_suffix(&container.name).to_owned(),
        network_bindings::address(container)?,
    ))
}

fn targets_of(containers: &[Container], machines: &[String]) -> BTreeSet<Target> {
    containers
        .iter()
        .filter(|container| machines.contains(&container.id))
        .filter_map(target)
        .collect()
}

/// Returns the machines that are targets of all these load balancers.
pub(crate) async fn registered(
    docker: &Docker,
    load_balancers: &[String],
) -> Result<BTreeMap<String, TargetHealth>> {
    if load_balancers.is_empty() {
        return Ok(BTreeMap::new());
    }
    let mut machines = docker.containers(FRESH).await?.to_vec();
    for name in load_balancers {
        let targets = load_balancer::targets(docker, name).await?;
        machines.retain(|machine| target(machine).is_some_and(|target| targets.contains(&target)));
    }
    let health = |state| {
        if state == State::Running {
            TargetHealth::Healthy
        } else {
            TargetHealth::Unhealthy
        }
    };
    Ok(machines
        .into_iter()
        .map(|machine| (machine.id, health(machine.state)))
        .collect())
}

/// Makes these machines the only targets of load balancers that belong to one cluster.
pub(crate) async fn set_targets(
    docker: &Docker,
    load_balancers: &[String],
    machines: &[String],
) -> Result<()> {
    let targets = Vec::from_iter(targets_of(&docker.containers(FRESH).await?, machines));
    for name in load_balancers {
        load_balancer::set_targets(docker, name, &targets).await?;
    }
    Ok(())
}

/// Registers these machines, and deregisters the others of `own`.
pub(crate) async fn set_own_targets(
    docker: &Docker,
    load_balancers: &[String],
    own: &[String],
    machines: &[String],
) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    for name in load_balancers {
        update(
            docker,
            name,
            &targets_of(&containers, own),
            targets_of(&containers, machines),
        )
        .await?;
    }
    Ok(())
}

/// Removes the machines of a cluster from its region's ingress load balancer.
pub(crate) async fn remove_cluster(docker: &Docker, anchor: &AnchorResource) -> Result<()> {
    let ingress = naming::ingress(&anchor.scope);
    let prefix = format!("{}.", anchor.id);
    let targets = load_balancer::targets(docker, &ingress).await?;
    let own: BTreeSet<Target> = targets
        .into_iter()
        .filter(|(name, _)| name.starts_with(&prefix))
        .collect();
    if own.is_empty() {
        Ok(())
    } else {
        update(docker, &ingress, &own, BTreeSet::new()).await
    }
}

/// Replaces `own` with `targets`. Also removes deleted machines, because other containers get their
/// addresses.
async fn update(
    docker: &Docker,
    name: &str,
    own: &BTreeSet<Target>,
    mut targets: BTreeSet<Target>,
) -> Result<()> {
    let Some(container) = containers::find(docker, name).await? else {
        return if targets.is_empty() {
            Ok(())
        } else {
            Err(load_balancer::missing(name))
        };
    };
    lock(docker, &container).await?;
    let updated = async {
        let current = load_balancer::targets(docker, name).await?;
        let existing: BTreeSet<Target> = docker
            .containers(FRESH)
            .await?
            .iter()
            .filter_map(target)
            .collect();
        targets.extend(
            current
                .into_iter()
                .filter(|target| existing.contains(target) && !own.contains(target)),
        );
        load_balancer::set_targets(docker, name, &Vec::from_iter(targets)).await
    }
    .await;
    updated.and(volumes::delete(docker, &naming::lock(name)).await)
}

async fn lock(docker: &Docker, load_balancer: &Container) -> Result<()> {
    let volume = naming::lock(&load_balancer.name);
    let mut labels = load_balancer.labels.clone();
    labels.retain(|key, _| [tags::ENVIRONMENT, tags::REGION].contains(&key.as_str()));
    labels.insert(
        HOLDER.to_owned(),
        format!("{:032x}", rand::random::<u128>()),
    );
    let mut poll = Poll::new(LOCK_TIMEOUT, Duration::from_secs(1));
    // The lease is measured with this computer's clock, because the holder can be on another one.
    let mut first_seen = BTreeMap::new();
    loop {
        let holder = volumes::create(docker, &volume, &labels)
            .await?
            .remove(HOLDER);
        if holder.as_ref() == labels.get(HOLDER) {
            return Ok(());
        }
        if first_seen
            .entry(holder)
            .or_insert_with(Instant::now)
            .elapsed()
            > LEASE
        {
            tracing::warn!(volume, "deleting the lock of an interrupted apply");
            volumes::delete(docker, &volume).await?;
        }
        poll.pause_or_timeout(
            &format!("load balancer `{}`", load_balancer.name),
            "released by other applies",
        )
        .await?;
    }
}
