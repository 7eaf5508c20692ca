//! Deletes machines and what they leave behind.
//!
//! Here, `machine` is the name of a machine's container, for example
//! `inferadb.dev.local.prod.general-0`.

use std::collections::BTreeSet;

use clouds::{AnchorResource, MachineRole, Result, tags};
use futures_util::future::try_join_all;

use crate::client::Docker;
use crate::inventory::{Container, FRESH, State, Volume};
use crate::labels::{self, ADDRESS, MACHINE};
use crate::{containers, naming, volumes};

/// Deletes machines without shutting them down, and their volumes and tags. The ID of a machine
/// without a container is the name of its volume.
pub(crate) async fn terminate(docker: &Docker, ids: &[String]) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    let machine_of =
        |container: &Container| naming::without_replaced_suffix(&container.name).to_owned();
    let mut machines: BTreeSet<String> = containers
        .iter()
        .filter(|one| ids.contains(&one.id))
        .map(machine_of)
        .collect();
    let volumes = docker.volumes(FRESH).await?;
    let without_container = volumes.iter().filter(|volume| ids.contains(&volume.name));
    machines.extend(without_container.filter_map(|volume| volume.labels.get(MACHINE).cloned()));
    try_join_all(machines.iter().map(|machine| {
        // Includes the previous container of a machine that is being replaced.
        let own: Vec<&Container> = containers
            .iter()
            .filter(|container| machine_of(container) == *machine)
            .collect();
        async move {
            try_join_all(
                own.iter()
                    .map(|container| containers::remove(docker, &container.id)),
            )
            .await?;
            delete_volumes(docker, machine).await
        }
    }))
    .await?;
    Ok(())
}

/// Deletes the volumes and tags of a machine.
pub(crate) async fn delete_volumes(docker: &Docker, machine: &str) -> Result<()> {
    let prefix = format!("{machine}_");
    let belongs_to_machine = |volume: &Volume| {
        volume.name.starts_with(&prefix)
            || volume
                .labels
                .get(MACHINE)
                .is_some_and(|name| name == machine)
    };
    delete_matching(docker, belongs_to_machine).await
}

async fn delete_matching(docker: &Docker, which: impl Fn(&Volume) -> bool) -> Result<()> {
    let volumes = docker.volumes(FRESH).await?;
    let own: Vec<String> = volumes
        .iter()
        .filter(|volume| which(volume))
        .map(|volume| volume.name.clone())
        .collect();
    try_join_all(
        own.iter()
            .map(|name| volumes::delete_released(docker, name)),
    )
    .await?;
    Ok(())
}

/// Deletes what interrupted applies left behind: replaced containers, and volumes of deleted
/// workers. Keeps the volumes of control-plane machines, which may have the only copy of etcd's
/// data.
pub(crate) async fn delete_leftovers(docker: &Docker, anchor: &AnchorResource) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    let is_replaced = |container: &&Container| {
        let machine = naming::without_replaced_suffix(&container.name);
        machine != container.name
            && containers
                .iter()
                .any(|other| other.name == machine && other.state == State::Running)
    };
    let own = containers.iter().filter(|container| {
        labels::belongs_to_cluster(&container.labels, &anchor.scope, &anchor.name)
    });
    try_join_all(
        own.filter(is_replaced)
            .map(|container| containers::stop_and_remove(docker, &container.id)),
    )
    .await?;
    let prefix = format!("{}.", anchor.id);
    let is_orphan = |volume: &Volume| {
        let is_worker =
            volume.labels.get(tags::ROLE).map(String::as_str) == Some(MachineRole::Worker.as_str());
        let machine = volume
            .labels
            .get(MACHINE)
            .filter(|machine| is_worker && machine.starts_with(&prefix));
        machine.is_some_and(|machine| {
            !containers
                .iter()
                .any(|container| naming::without_replaced_suffix(&container.name) == machine)
        })
    };
    delete_matching(docker, is_orphan).await
}

/// Deletes all machines of a cluster with everything that belongs to them.
pub(crate) async fn delete_all(docker: &Docker, anchor: &AnchorResource) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    let prefix = format!("{}.", anchor.id);
    let machines = containers.iter().filter(|container| {
        labels::belongs_to_cluster(&container.labels, &anchor.scope, &anchor.name)
            && container.name.starts_with(&prefix)
            && container.labels.contains_key(tags::ROLE)
            && container.labels.contains_key(ADDRESS)
    });
    try_join_all(machines.map(|container| containers::remove(docker, &container.id))).await?;
    let belongs_to_cluster = |volume: &Volume| {
        volume.name.starts_with(&prefix)
            || volume
                .labels
                .get(MACHINE)
                .is_some_and(|machine| machine.starts_with(&prefix))
    };
    delete_matching(docker, belongs_to_cluster).await
}
