//! Starting containers, and explaining why one does not run.

use bollard::query_parameters::{InspectContainerOptions, LogsOptions, StartContainerOptions};
use clouds::{Error, Result};
use futures_util::StreamExt;

use super::spec::ContainerSpec;
use super::stop::stop;
use crate::client::Docker;
use crate::failure::Failure;
use crate::inventory::{Container, FRESH};
use crate::network_bindings;

pub(crate) const START: &str = "docker:ContainerStart";

/// Result of a start.
pub(crate) enum Start {
    Ok,
    /// A host port is in use. Contains Docker's message.
    PortInUse(String),
    AddressInUse,
}

pub(crate) async fn start(docker: &Docker, object: &str, id: &str) -> Result<Start> {
    let started = docker
        .write(START, object, |client| {
            let id = id.to_owned();
            async move {
                client
                    .start_container(&id, None::<StartContainerOptions>)
                    .await
            }
        })
        .await;
    match started {
        Ok(_) => Ok(Start::Ok),
        // It was deleted, which the next read shows.
        Err(failure) if failure.is_not_found() => Ok(Start::Ok),
        Err(failure) if is_port_in_use(&failure) => Ok(Start::PortInUse(failure.message)),
        Err(failure) if failure.message_contains(&["address already in use"]) => {
            Ok(Start::AddressInUse)
        }
        Err(failure) => Err(explain(failure)),
    }
}

/// Returns whether a host port is in use. For another container Docker reports
/// `port is already allocated`, for another program `bind: address already in use`, and for an
/// address in the network `Address already in use`.
fn is_port_in_use(failure: &Failure) -> bool {
    failure.message_contains(&["port is already allocated", "ports are not available"])
        || (failure.message_contains(&["address already in use"])
            && failure.message_contains(&["bind", "listen"]))
}

/// Adds an explanation to known messages of Docker.
fn explain(failure: Failure) -> Error {
    let hint = if failure.message_contains(&["disable_ipv6"]) {
        "The kernel of the Docker host does not support IPv6, which Talos needs in containers"
    } else if failure.message_contains(&["operation not permitted", "unable to apply caps"]) {
        "The engine cannot run privileged containers, which Talos needs. It may be rootless, or \
         run in a container itself"
    } else if failure.message_contains(&["cgroup"]) {
        "The engine cannot set up control groups. Talos needs cgroup v2; `docker info` shows the \
         `Cgroup Version`"
    } else if failure.message_contains(&["cannot allocate memory", "no space left"]) {
        "The Docker host is low on memory or disk space: `docker system df` shows the disk usage"
    } else {
        return failure.into();
    };
    let message = format!("{}. {hint}", failure.message);
    Failure { message, ..failure }.into()
}

/// Returns the host port that Docker's message names, or all published ports if it names none, as
/// in `failed to listen on TCP socket`.
///
/// The port of the container can follow:
/// `failed to bind host port for 0.0.0.0:8080:172.18.0.2:80/tcp`.
pub(super) fn ports_in_use(message: &str, container: &Container) -> Vec<u16> {
    let published: Vec<u16> = network_bindings::published_ports(container)
        .into_iter()
        .map(|(_, port)| port)
        .collect();
    let number = |text: &str| {
        text.split(|c: char| !c.is_ascii_digit())
            .next()
            .and_then(|digits| digits.parse::<u16>().ok())
    };
    let named = message
        .split(':')
        .skip(1)
        .filter_map(number)
        .find(|port| published.contains(port));
    named.map_or(published, |port| vec![port])
}

/// Returns an error that says who uses the host port.
pub(crate) async fn port_in_use_error(
    docker: &Docker,
    spec: &ContainerSpec,
    existing: &Container,
    message: &str,
) -> Result<Error> {
    let containers = docker.containers(FRESH).await?;
    let ports = ports_in_use(message, existing);
    let user = containers
        .iter()
        .filter(|other| other.id != existing.id)
        .find_map(|other| {
            let port = other.ports.iter().find(|port| ports.contains(port))?;
            Some((
                port.to_string(),
                format!("container `{}` publishes it", other.name),
            ))
        });
    let (port, user_description) = user.unwrap_or_else(|| {
        let filter = ports.iter().map(|port| format!("sport = :{port}")).collect::<Vec<_>>().join(" or ");
        let ports = ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" or ");
        (ports, format!("another program on the Docker host listens on it (`ss -ltnp '{filter}'` shows which \
             one)"))
    });
    // The provider chooses all other ports itself.
    let is_configured = spec.ports.iter().any(|port| port.host_port.is_some());
    let next_step = if is_configured {
        "Stop it, or set another port with `ports`"
    } else {
        "Stop it"
    };
    Ok(Error::Failed {
        operation: START,
        object: spec.object.clone(),
        message: format!("port {port} of the host is in use: {user_description}. {next_step}"),
    })
}

/// Returns how often Docker has restarted a crashed container, or `None` if the container does not
/// exist.
pub(crate) async fn restart_count(docker: &Docker, id: &str) -> Result<Option<i64>> {
    let inspected = docker
        .engine()
        .call(
            "docker:ContainerInspect",
            &format!("container `{id}`"),
            |client| {
                let id = id.to_owned();
                async move {
                    client
                        .inspect_container(&id, None::<InspectContainerOptions>)
                        .await
                }
            },
        )
        .await;
    match inspected {
        Ok(container) => Ok(Some(container.restart_count.unwrap_or_default())),
        Err(failure) if failure.is_not_found() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

/// Restarts a container.
pub(crate) async fn restart(docker: &Docker, id: &str) -> Result<()> {
    stop(docker, id).await?;
    match start(docker, &format!("container `{id}`"), id).await? {
        Start::Ok => Ok(()),
        Start::PortInUse(message) => Err(in_use_error(id, message)),
        Start::AddressInUse => Err(in_use_error(id, "its address is in use".to_owned())),
    }
}

fn in_use_error(id: &str, message: String) -> Error {
    Error::Failed {
        operation: START,
        object: format!("container `{id}`"),
        message,
    }
}

pub(crate) async fn unpause(docker: &Docker, object: &str, id: &str) -> Result<()> {
    let unpaused = docker
        .write("docker:ContainerUnpause", object, |client| {
            let id = id.to_owned();
            async move { client.unpause_container(&id).await }
        })
        .await;
    match unpaused {
        // The response to an earlier attempt was lost.
        Err(failure) if failure.message_contains(&["is not paused"]) => Ok(()),
        answer => Ok(answer?),
    }
}

/// Returns an error with the reason why a container does not run: its exit code and its last log
/// lines.
pub(crate) async fn crash_error(docker: &Docker, object: &str, name: &str, id: &str) -> Error {
    let inspected = docker
        .engine()
        .call("docker:ContainerInspect", object, |client| {
            let id = id.to_owned();
            async move {
                client
                    .inspect_container(&id, None::<InspectContainerOptions>)
                    .await
            }
        })
        .await;
    let state = inspected.ok().and_then(|container| container.state);
    let code = state
        .as_ref()
        .and_then(|state| state.exit_code)
        .unwrap_or_default();
    let out_of_memory = state.as_ref().and_then(|state| state.oom_killed) == Some(true);
    let reason = if out_of_memory {
        "it ran out of memory: choose a larger `machine_type`".to_owned()
    } else {
        format!("it exited with code {code}")
    };
    Error::Failed {
        operation: START,
        object: object.to_owned(),
        message: format!(
            "{reason}. Last log lines (`docker logs {name}`):\n{}",
            last_log_lines(docker, id).await
        ),
    }
}

/// Returns the end of a container's log, or nothing if it cannot be read.
pub(crate) async fn last_log_lines(docker: &Docker, id: &str) -> String {
    let read = docker
        .engine()
        .call("docker:ContainerLogs", "a container", |client| {
            let options = LogsOptions {
                stdout: true,
                stderr: true,
                tail: "10".to_owned(),
                ..LogsOptions::default()
            };
            let id = id.to_owned();
            async move {
                let lines = client.logs(&id, Some(options));
                Ok(lines
                    .take(40)
                    .filter_map(|line| async move { line.ok().map(|line| line.to_string()) })
                    .collect::<String>()
                    .await)
            }
        })
        .await;
    read.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::State;
    use crate::network_bindings::NetworkBinding;

    #[test]
    fn finds_the_host_port_in_messages_of_docker() {
        let binding = NetworkBinding {
            address: "172.18.0.2".parse().unwrap(),
            ports: vec![(443, 80), (80, 8080)],
        };
        let container = Container {
            id: "a".to_owned(),
            name: "a".to_owned(),
            image: String::new(),
            labels: binding.labels().into(),
            state: State::Created,
            networks: Vec::new(),
            ports: Vec::new(),
        };
        for message in [
            "driver failed programming external connectivity on endpoint a (0f5e): Bind for \
             0.0.0.0:8080 failed: port is already allocated",
            "Error starting userland proxy: listen tcp4 0.0.0.0:8080: bind: address already in use",
            "failed to bind host port for 0.0.0.0:8080:172.18.0.2:80/tcp: address already in use",
            "failed to bind host port [::]:8080/tcp: address already in use",
        ] {
            assert_eq!(ports_in_use(message, &container), [8080], "{message}");
        }
        assert_eq!(
            ports_in_use(
                "Bind for 0.0.0.0:80 failed: port is already allocated",
                &container
            ),
            [80]
        );
        assert_eq!(
            ports_in_use(
                "failed to listen on TCP socket: address already in use",
                &container
            ),
            [80, 8080]
        );
    }
}
