//! Containers: creating them and keeping them running.

pub(crate) mod files;
mod spec;
mod start;
mod stop;

use std::collections::HashMap;
use std::time::Duration;

use bollard::models::{
    ContainerCreateBody, EndpointIpamConfig, EndpointSettings, HostConfig, NetworkingConfig,
    PortBinding, RestartPolicy,
};
use bollard::query_parameters::CreateContainerOptions;
use clouds::poll::Poll;
use clouds::{Error, Result};

use self::files::ensure_files;
pub(crate) use self::spec::{ContainerSpec, Files};
use self::start::{START, Start, port_in_use_error, ports_in_use, start, unpause};
pub(crate) use self::start::{crash_error, last_log_lines, restart, restart_count};
use self::stop::DELETE_TIMEOUT;
pub(crate) use self::stop::{remove, rename, stop, stop_and_remove};
use super::client::Docker;
use super::inventory::{Container, FRESH, State};
use super::labels;
use super::network_bindings::{self, NetworkBinding, Unavailable};

/// Maximum number of addresses and ports to try.
const MAX_ATTEMPTS: usize = 50;

/// Returns the current container with this name.
pub(crate) async fn find(docker: &Docker, name: &str) -> Result<Option<Container>> {
    Ok(docker
        .containers(FRESH)
        .await?
        .iter()
        .find(|container| container.name == name)
        .cloned())
}

/// Creates the container, or finds it, and starts it. Its name is unique in the engine.
pub(crate) async fn ensure(docker: &Docker, spec: &ContainerSpec) -> Result<Container> {
    let mut unavailable = Unavailable::default();
    let mut removal = Poll::new(DELETE_TIMEOUT, Duration::from_secs(2));
    for _ in 0..MAX_ATTEMPTS {
        let Some(existing) = find(docker, &spec.name).await? else {
            create(docker, spec, &unavailable).await?;
            continue;
        };
        if !labels::belongs(&existing.labels, &spec.scope) {
            return Err(Error::NotOwned {
                object: format!("container `{}`", spec.name),
                message: format!("delete it with `docker rm -f {}`", spec.name),
            });
        }
        match existing.state {
            State::Running => return Ok(existing),
            State::Removing => {
                removal.pause_or_timeout(&spec.object, "deleted").await?;
                continue;
            }
            State::Paused => {
                unpause(docker, &spec.object, &existing.id).await?;
                continue;
            }
            // It crashes with a previous image, so recreate it with the new one. Its named volumes
            // stay.
            State::Restarting if spec.body.image.as_ref() != Some(&existing.image) => {
                remove(docker, &existing.id).await?;
                continue;
            }
            State::Dead => {
                remove(docker, &existing.id).await?;
                continue;
            }
            State::Restarting => {
                return Err(crash_error(docker, &spec.object, &spec.name, &existing.id).await);
            }
            State::Created => ensure_files(docker, spec, &existing.id).await?,
            State::Stopped => {}
        }
        match start(docker, &spec.object, &existing.id).await? {
            Start::Ok => match find(docker, &spec.name).await? {
                Some(container) if container.state == State::Running => return Ok(container),
                Some(container) if container.state != State::Removing => {
                    return Err(crash_error(docker, &spec.object, &spec.name, &container.id).await);
                }
                _ => {}
            },
            // Its address and ports were taken while it was stopped.
            Start::PortInUse(message)
                if existing.state == State::Stopped || spec.binding.is_some() =>
            {
                return Err(port_in_use_error(docker, spec, &existing, &message).await?);
            }
            Start::PortInUse(message) => {
                let requested: Vec<u16> = spec
                    .ports
                    .iter()
                    .filter_map(|port| port.host_port)
                    .collect();
                let used = ports_in_use(&message, &existing);
                let error = port_in_use_error(docker, spec, &existing, &message).await?;
                remove(docker, &existing.id).await?;
                if used.iter().any(|port| requested.contains(port)) {
                    return Err(error);
                }
                unavailable.ports.extend(used);
            }
            Start::AddressInUse if existing.state == State::Stopped || spec.binding.is_some() => {
                let address = network_bindings::address(&existing)
                    .map_or_default(|address| address.to_string());
                return Err(Error::Failed {
                    operation: START,
                    object: spec.object.clone(),
                    message: format!(
                        "another container uses its address {address} in network `{}`. Find it \
                         with `docker network inspect {}`, and stop it",
                        spec.network.name, spec.network.name
                    ),
                });
            }
            Start::AddressInUse => {
                unavailable
                    .addresses
                    .extend(network_bindings::address(&existing));
                remove(docker, &existing.id).await?;
            }
        }
    }
    Err(Error::Failed {
        operation: START,
        object: spec.object.clone(),
        message: format!(
            "{MAX_ATTEMPTS} attempts found no free address in network `{}` or no free port on \
             the Docker host. Stop containers or programs that use them",
            spec.network.name
        ),
    })
}

/// Creates the container without starting it, unless it exists.
async fn create(docker: &Docker, spec: &ContainerSpec, unavailable: &Unavailable) -> Result<()> {
    // Held from the choice of address and ports until reads show the container.
    let _lock = docker.binding_lock().lock().await;
    let containers = docker.containers(FRESH).await?;
    if containers
        .iter()
        .any(|container| container.name == spec.name)
    {
        return Ok(());
    }
    let choose = || {
        NetworkBinding::choose(
            &spec.name,
            &spec.network,
            &spec.ports,
            &containers,
            unavailable,
        )
    };
    let binding = spec
        .binding
        .clone()
        .or_else(choose)
        .ok_or_else(|| Error::Failed {
            operation: "docker:ContainerCreate",
            object: spec.object.clone(),
            message: format!(
                "there is no free address in network `{}` or no free port on the Docker host. \
                 Stop containers or programs that use them",
                spec.network.name
            ),
        })?;
    let body = body(docker, spec, &binding);
    let created = docker
        .write("docker:ContainerCreate", &spec.object, |client| {
            let body = body.clone();
            let options = CreateContainerOptions {
                name: Some(spec.name.clone()),
                ..CreateContainerOptions::default()
            };
            async move { client.create_container(Some(options), body).await }
        })
        .await;
    match created {
        Ok(_) => Ok(()),
        Err(failure) if failure.is_conflict() && failure.message_contains(&["already in use"]) => {
            Ok(())
        }
        Err(failure) => Err(failure.into()),
    }
}

fn body(docker: &Docker, spec: &ContainerSpec, binding: &NetworkBinding) -> ContainerCreateBody {
    let key = |port: u16| format!("{port}/tcp");
    let host_ip = docker.published_address().bound_to;
    let binding_of = |host_port: u16| {
        Some(vec![PortBinding {
            host_ip: Some(host_ip.clone()),
            host_port: Some(host_port.to_string()),
        }])
    };
    let mut labels = spec.labels.clone();
    labels.extend(binding.labels());
    let endpoint = EndpointSettings {
        ipam_config: Some(EndpointIpamConfig {
            ipv4_address: Some(binding.address.to_string()),
            ..EndpointIpamConfig::default()
        }),
        ..EndpointSettings::default()
    };
    ContainerCreateBody {
        labels: Some(labels.into_iter().collect()),
        exposed_ports: Some(
            binding
                .ports
                .iter()
                .map(|(container_port, _)| key(*container_port))
                .collect(),
        ),
        host_config: Some(HostConfig {
            network_mode: Some(spec.network.name.clone()),
            port_bindings: Some(
                binding
                    .ports
                    .iter()
                    .map(|(container_port, host_port)| {
                        (key(*container_port), binding_of(*host_port))
                    })
                    .collect(),
            ),
            // Restarts the clusters after a reboot of the host.
            restart_policy: Some(RestartPolicy {
                name: Some(spec.restart),
                maximum_retry_count: None,
            }),
            ..spec.host.clone()
        }),
        networking_config: Some(NetworkingConfig {
            endpoints_config: Some(HashMap::from([(spec.network.name.clone(), endpoint)])),
        }),
        ..spec.body.clone()
    }
}
