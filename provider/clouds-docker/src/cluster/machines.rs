//! Machines of a cluster: Talos nodes in containers.
//!
//! Talos cannot upgrade itself in a container. [`rebuild`] creates a container from another image
//! with the same volumes, address and ports.

use std::collections::HashMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::tags::{self, Tags};
use clouds::{
    AnchorResource, ClusterRef, Error, Machine, MachineCopy, MachineRole, MachineSpec,
    MachineStatus, ResourceKind, Result, Scope,
};
use zeroize::Zeroizing;

use super::cleanup::{delete_volumes, terminate};
use super::machine_container::{
    TALOS_API_PORT, USER_DATA, container_of_state_volume, container_spec,
};
use crate::client::Docker;
use crate::containers::{self, ContainerSpec, files};
use crate::inventory::{CACHED, Container, FRESH, State, Volume};
use crate::labels::{self, MACHINE_TYPE};
use crate::network_bindings::{self, NetworkBinding};
use crate::tag_volumes::{self, TaggedObject};
use crate::{ZONE, anchors, images, naming};

/// Interval between checks for crashed machines.
const WATCH_INTERVAL: Duration = Duration::from_secs(3);

/// Returns a container as a machine, or `None` if it does not have the labels of one. `later_tags`
/// were set after its creation.
fn machine(docker: &Docker, container: &Container, later_tags: &Tags) -> Option<Machine> {
    let mut tags = container.labels.clone();
    let role = MachineRole::from_name(tags.get(tags::ROLE)?)?;
    tags.extend(later_tags.clone());
    Some(Machine {
        id: container.id.clone(),
        role,
        pool: tags.get(tags::POOL).cloned().unwrap_or_default(),
        index: tags.get(tags::INDEX)?.parse().ok()?,
        machine_type: tags.get(MACHINE_TYPE).cloned().unwrap_or_default(),
        zone: ZONE.to_owned(),
        status: match container.state {
            State::Running => MachineStatus::Running,
            // A created container that was not started counts as stopped.
            State::Created | State::Paused | State::Restarting | State::Stopped | State::Dead => {
                MachineStatus::Stopped
            }
            State::Removing => MachineStatus::Terminated,
        },
        private_ip: network_bindings::address(container),
        public_ip: None,
        talos_address: network_bindings::host_port(container, TALOS_API_PORT)
            .map(|port| docker.published_address().with_port(port)),
        image_id: container.image.clone(),
        bundle_fingerprint: tags.get(tags::BUNDLE).cloned().unwrap_or_default(),
        tags,
    })
}

/// Returns whether the container has the name of its machine. `docker commit` copies the labels of
/// a container to an image, and so to the containers of that image.
fn is_original(container: &Container, machine: &Machine, anchor_id: &str) -> bool {
    naming::without_replaced_suffix(&container.name).strip_prefix(anchor_id)
        == Some(&format!(".{}", machine.name()))
}

/// Returns the copies of a cluster's machines among the containers.
pub(crate) fn copies(
    docker: &Docker,
    containers: &[Container],
    anchor: &AnchorResource,
) -> Vec<MachineCopy> {
    let tagged = containers
        .iter()
        .filter(|one| labels::belongs_to_cluster(&one.labels, &anchor.scope, &anchor.name));
    let machines =
        tagged.filter_map(|container| Some((container, machine(docker, container, &Tags::new())?)));
    machines
        .filter(|(container, machine)| !is_original(container, machine, &anchor.id))
        .map(|(_, machine)| machine.as_copy())
        .collect()
}

/// Returns the control-plane machine that a volume belongs to, if somebody removed its container.
/// Its disks with the etcd data exist, so it counts as stopped, and [`create`] runs it again.
fn without_container(volume: &Volume, containers: &[Container]) -> Option<Machine> {
    let name = container_of_state_volume(volume)?;
    let role = MachineRole::from_name(volume.labels.get(tags::ROLE)?)?;
    let is_lost = !containers
        .iter()
        .any(|container| naming::without_replaced_suffix(&container.name) == name);
    (role == MachineRole::ControlPlane && is_lost).then_some(())?;
    Some(Machine {
        id: volume.name.clone(),
        role,
        pool: String::new(),
        index: volume.labels.get(tags::INDEX)?.parse().ok()?,
        machine_type: volume.labels.get(MACHINE_TYPE)?.clone(),
        zone: ZONE.to_owned(),
        status: MachineStatus::Stopped,
        private_ip: None,
        public_ip: None,
        talos_address: None,
        image_id: String::new(),
        bundle_fingerprint: volume.labels.get(tags::BUNDLE).cloned().unwrap_or_default(),
        tags: volume.labels.clone(),
    })
}

/// Lists the machines of a cluster, except those being deleted and copies.
pub(crate) async fn list(
    docker: &Docker,
    anchor_id: &str,
    max_age: Duration,
) -> Result<Vec<Machine>> {
    let Some((anchor, _)) =
        anchors::find(docker, ResourceKind::Cluster, anchor_id, max_age).await?
    else {
        return Ok(Vec::new());
    };
    let (containers, volumes) =
        tokio::try_join!(docker.containers(max_age), docker.volumes(max_age))?;
    // A previous container counts only until its replacement exists.
    let is_replaced = |container: &Container| {
        let machine = naming::without_replaced_suffix(&container.name);
        machine != container.name && containers.iter().any(|other| other.name == machine)
    };
    let own = containers.iter().filter(|container| {
        labels::belongs_to_cluster(&container.labels, &anchor.scope, &anchor.name)
            && !is_replaced(container)
    });
    let mut machines: Vec<Machine> = own
        .filter_map(|container| {
            let machine = machine(
                docker,
                container,
                &tag_volumes::machine_tags(&volumes, &container.id),
            )?;
            is_original(container, &machine, anchor_id).then_some(machine)
        })
        .collect();
    let own = volumes
        .iter()
        .filter(|volume| labels::belongs_to_cluster(&volume.labels, &anchor.scope, &anchor.name));
    machines.extend(own.filter_map(|volume| without_container(volume, &containers)));
    machines.retain(|machine| machine.status != MachineStatus::Terminated);
    machines
        .sort_by(|a, b| (a.role, &a.pool, a.index, &a.id).cmp(&(b.role, &b.pool, b.index, &b.id)));
    Ok(machines)
}

/// Creates a machine, or finds the one that an earlier attempt created, and waits until it runs.
///
/// The container name is unique, so a machine that it replaces is deleted first. An interrupted
/// [`rebuild`] is resumed. A control-plane machine whose container was removed gets a new one with
/// its disks.
pub(crate) async fn create(
    docker: &Docker,
    cluster: &ClusterRef,
    spec: &MachineSpec,
) -> Result<Machine> {
    let machine_name = spec.name();
    let name = naming::machine(&cluster.scope, &cluster.name, &machine_name);
    let object = format!("machine `{machine_name}` of cluster `{}`", cluster.name);
    let existing = containers::find(docker, &name).await?;
    let outdated = existing
        .as_ref()
        .filter(|existing| Some(&existing.id) == spec.replaces.as_ref());
    // Also if the rebuild has already created the new container. Only starting that one would leave
    // the previous container behind, with the old secrets in its user data.
    if outdated.is_none()
        && let Some(previous) = containers::find(docker, &naming::replaced(&name)).await?
    {
        if existing.is_none() {
            images::pull_once(docker, &spec.image_id).await?;
        }
        let container_spec =
            container_spec(docker, cluster, spec, &machine_name, name, object).await?;
        return Box::pin(replace(docker, &previous, container_spec)).await;
    }
    if let Some(outdated) = outdated {
        terminate(docker, std::slice::from_ref(&outdated.id)).await?;
    }
    let keeps_disks = existing.is_none() && spec.replaces.is_none() && {
        let volumes = docker.volumes(FRESH).await?;
        // The machine has no container, so the list of containers can be empty.
        volumes.iter().any(|volume| {
            container_of_state_volume(volume) == Some(&name)
                && without_container(volume, &[]).is_some()
        })
    };
    if existing.is_none() || outdated.is_some() {
        images::pull_once(docker, &spec.image_id).await?;
        // A deleted machine may have left volumes, and Talos would boot from their contents.
        if !keeps_disks {
            delete_volumes(docker, &name).await?;
        }
    }
    let container_spec =
        container_spec(docker, cluster, spec, &machine_name, name, object.clone()).await?;
    start(docker, &container_spec).await
}

/// Starts the container and returns its machine.
async fn start(docker: &Docker, container_spec: &ContainerSpec) -> Result<Machine> {
    let created = containers::ensure(docker, container_spec).await?;
    let tags = tag_volumes::machine_tags(&docker.volumes(FRESH).await?, &created.id);
    machine(docker, &created, &tags).ok_or_else(|| Error::NotOwned {
        object: format!("container `{}`", container_spec.name),
        message: format!("delete it with `docker rm -f {}`", container_spec.name),
    })
}

/// Recreates a machine from another image with the same volumes, address and ports.
///
/// The previous container is renamed and deleted only after the new one runs, so one of them always
/// defines the machine.
pub(crate) async fn rebuild(
    docker: &Docker,
    cluster: &ClusterRef,
    id: &str,
    spec: &MachineSpec,
) -> Result<Machine> {
    let machine_name = spec.name();
    let name = naming::machine(&cluster.scope, &cluster.name, &machine_name);
    let object = format!("machine `{machine_name}` of cluster `{}`", cluster.name);
    let replaced_name = naming::replaced(&name);
    images::pull_once(docker, &spec.image_id).await?;
    let container_spec = container_spec(
        docker,
        cluster,
        spec,
        &machine_name,
        name.clone(),
        object.clone(),
    )
    .await?;
    let existing = containers::find(docker, &name).await?;
    let is_rebuilt = |it: &Container| {
        it.image == spec.image_id
            && it.labels.get(tags::BUNDLE) == Some(&spec.bundle_fingerprint)
            && it.id != id
    };
    let previous = match (containers::find(docker, &replaced_name).await?, existing) {
        (Some(previous), existing) => {
            if let Some(unfinished) = existing.filter(|existing| !is_rebuilt(existing)) {
                containers::stop_and_remove(docker, &unfinished.id).await?;
            }
            previous
        }
        (None, Some(done)) if is_rebuilt(&done) => return start(docker, &container_spec).await,
        (None, Some(previous)) if previous.id == id => {
            containers::rename(docker, &object, &previous.id, &replaced_name).await?;
            previous
        }
        (None, _) => {
            return Err(Error::NotFound {
                object,
                message: format!("container `{id}` was deleted"),
            });
        }
    };
    Box::pin(replace(docker, &previous, container_spec)).await
}

/// Starts a container with the volumes, address and ports of the previous one, which is then
/// deleted.
async fn replace(
    docker: &Docker,
    previous: &Container,
    mut container_spec: ContainerSpec,
) -> Result<Machine> {
    // Two running containers must never use the same volumes.
    containers::stop(docker, &previous.id).await?;
    container_spec.binding = NetworkBinding::of(previous);
    let machine = start(docker, &container_spec).await?;
    containers::remove(docker, &previous.id).await?;
    Ok(machine)
}

/// Returns the decoded user data of a machine.
pub(crate) async fn user_data(docker: &Docker, id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    let Some(encoded) = files::environment(docker, id, USER_DATA).await? else {
        return Ok(None);
    };
    STANDARD
        .decode(encoded.as_bytes())
        .map(|plain| Some(Zeroizing::new(plain)))
        .map_err(|error| Error::Failed {
            operation: "docker:ContainerInspect",
            object: format!("container `{id}`"),
            message: format!("its machine config cannot be read: {error}"),
        })
}

/// Sets a tag of a machine.
pub(crate) async fn tag(docker: &Docker, id: &str, key: &str, value: &str) -> Result<()> {
    let containers = docker.containers(FRESH).await?;
    let object = containers
        .iter()
        .find(|container| container.id == id)
        .and_then(|container| {
            let scope = Scope {
                environment: container.labels.get(tags::ENVIRONMENT)?.clone(),
                region: container.labels.get(tags::REGION)?.clone(),
            };
            Some(TaggedObject {
                id: id.to_owned(),
                name: container.name.clone(),
                incarnation: id.to_owned(),
                scope,
            })
        });
    let object = object.ok_or_else(|| Error::NotFound {
        object: format!("container `{id}`"),
        message: "it was deleted".to_owned(),
    })?;
    tag_volumes::tag_machine(docker, &object, key, value).await
}

/// Waits until one of the machines has crashed and was restarted. Returns the reason.
pub(crate) async fn watch(docker: &Docker, ids: &[String]) -> Error {
    let mut initial: HashMap<&String, i64> = HashMap::new();
    loop {
        for id in ids {
            let Ok(Some(restarts)) = containers::restart_count(docker, id).await else {
                continue;
            };
            if restarts > *initial.entry(id).or_insert(restarts) {
                let name = docker.containers(CACHED).await.ok();
                let name = name.and_then(|all| {
                    all.iter()
                        .find(|one| one.id == *id)
                        .map(|one| one.name.clone())
                });
                let name = name.unwrap_or_else(|| id.clone());
                return containers::crash_error(docker, &format!("container `{name}`"), &name, id)
                    .await;
            }
        }
        tokio::time::sleep(WATCH_INTERVAL).await;
    }
}
