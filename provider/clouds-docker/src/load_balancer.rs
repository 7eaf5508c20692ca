//! Load balancers: HAProxy in a container, which forwards TCP connections to machines.
//!
//! The configuration file is in a volume and outlives the container. HAProxy reloads it on SIGHUP
//! and keeps existing connections.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use bollard::models::{
    ContainerCreateBody, HostConfig, Mount, MountType, MountVolumeOptions, RestartPolicyNameEnum,
};
use bollard::query_parameters::KillContainerOptions;
use clouds::tags::Tags;
use clouds::{Error, Result, Scope};

use super::archive::{self, Entry};
use super::client::Docker;
use super::containers::{self, ContainerSpec, Files, files};
use super::inventory::{Container, Network, State};
use super::labels::LOAD_BALANCER;
use super::network_bindings::Port;
use super::{images, naming, volumes};

/// Folder of the configuration file.
const FOLDER: &str = "/usr/local/etc/haproxy";
/// Name of the configuration file.
const FILE: &str = "haproxy.cfg";
/// Copy of the configuration that is written after the reload. A change that was interrupted before
/// the reload then counts as not done.
const LOADED: &str = "loaded.cfg";
/// Memory limit in bytes. HAProxy needs a few MiB. The limit protects the host from a wrong
/// configuration.
const MEMORY: i64 = 256 << 20;

/// Name of a machine's container, and its address. An upgrade keeps both.
pub(crate) type Target = (String, Ipv4Addr);

/// A port of the load balancer and the port of its targets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Listener {
    pub(crate) port: u16,
    pub(crate) target_port: u16,
}

/// Purpose of a load balancer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Kubernetes and Talos API of a cluster.
    Api,
    /// Ingress of the region.
    Ingress,
}

impl Purpose {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Api => "api",
            Self::Ingress => "ingress",
        }
    }

    pub(crate) const fn listeners(self) -> &'static [Listener] {
        match self {
            // Port 50001 is trustd, which signs the certificate of a worker's Talos API. Until its
            // kubelet runs, a worker without the discovery service knows only this address
            // (`StaticEndpointController` in `internal/app/machined/pkg/controllers/k8s` of Talos).
            Self::Api => &[
                Listener {
                    port: 6443,
                    target_port: 6443,
                },
                Listener {
                    port: 50000,
                    target_port: 50000,
                },
                Listener {
                    port: 50001,
                    target_port: 50001,
                },
            ],
            Self::Ingress => &[
                Listener {
                    port: 80,
                    target_port: 30080,
                },
                Listener {
                    port: 443,
                    target_port: 30443,
                },
            ],
        }
    }

    fn of(container: &Container) -> Option<Self> {
        let label = container.labels.get(LOAD_BALANCER)?;
        [Self::Api, Self::Ingress]
            .into_iter()
            .find(|purpose| purpose.as_str() == label)
    }
}

/// Desired state of a load balancer.
pub(crate) struct LoadBalancerSpec<'a> {
    pub(crate) name: String,
    pub(crate) purpose: Purpose,
    pub(crate) scope: &'a Scope,
    pub(crate) network: Network,
    /// Volume with the configuration.
    pub(crate) volume: String,
    pub(crate) ports: Vec<Port>,
    pub(crate) labels: Tags,
}

/// Creates the load balancer, or finds it, and starts it. If its volume already has a
/// configuration, a new one keeps those targets.
pub(crate) async fn ensure(
    docker: &Docker,
    load_balancer: LoadBalancerSpec<'_>,
) -> Result<Container> {
    let image = docker.settings().load_balancer_image();
    if containers::find(docker, &load_balancer.name)
        .await?
        .is_none()
    {
        images::pull_once(docker, image).await?;
    }
    let mut labels = load_balancer.labels;
    labels.insert(
        LOAD_BALANCER.to_owned(),
        load_balancer.purpose.as_str().to_owned(),
    );
    let file = format!("{FOLDER}/{FILE}");
    let configuration_text = configuration(load_balancer.purpose, &[]);
    let container_spec = ContainerSpec {
        object: format!("load balancer `{}`", load_balancer.name),
        name: load_balancer.name,
        scope: load_balancer.scope.clone(),
        network: load_balancer.network,
        ports: load_balancer.ports,
        binding: None,
        body: ContainerCreateBody {
            image: Some(image.to_owned()),
            entrypoint: Some(vec!["haproxy".to_owned()]),
            // Runs a master and a worker in the foreground, so that SIGHUP reloads the file.
            cmd: Some(["-W", "-db", "-f", &file].map(str::to_owned).to_vec()),
            ..ContainerCreateBody::default()
        },
        host: HostConfig {
            memory: Some(MEMORY),
            mounts: Some(vec![Mount {
                typ: Some(MountType::VOLUME),
                source: Some(load_balancer.volume),
                target: Some(FOLDER.to_owned()),
                // Do not copy the image's own files into the volume.
                volume_options: Some(MountVolumeOptions {
                    no_copy: Some(true),
                    labels: Some(labels.clone().into_iter().collect()),
                    ..MountVolumeOptions::default()
                }),
                ..Mount::default()
            }]),
            ..HostConfig::default()
        },
        labels,
        // Docker counts a container that got a signal, such as the SIGHUP of `set_targets`, as
        // stopped by hand. With `unless-stopped`, it would stay down after a restart of the engine.
        restart: RestartPolicyNameEnum::ALWAYS,
        files: Some(Files {
            marker: file,
            folder: FOLDER.to_owned(),
            archive: archive::pack(&[Entry::File(FILE, configuration_text.as_bytes())]),
        }),
    };
    containers::ensure(docker, &container_spec).await
}

/// Returns the error for a load balancer that does not exist.
pub(crate) fn missing(name: &str) -> Error {
    Error::NotFound {
        object: format!("load balancer `{name}`"),
        message: "it was deleted: apply again to create it".to_owned(),
    }
}

/// Makes these addresses the only targets of a load balancer.
pub(crate) async fn set_targets(docker: &Docker, name: &str, targets: &[Target]) -> Result<()> {
    let object = format!("load balancer `{name}`");
    let container = containers::find(docker, name).await?;
    let Some(container) = container else {
        return if targets.is_empty() {
            Ok(())
        } else {
            Err(missing(name))
        };
    };
    let purpose = Purpose::of(&container).ok_or_else(|| missing(name))?;
    let text = configuration(purpose, targets);
    files::upload(
        docker,
        &object,
        &container.id,
        FOLDER,
        &archive::pack(&[Entry::File(FILE, text.as_bytes())]),
    )
    .await?;
    if container.state == State::Running {
        docker
            .write("docker:ContainerKill", &object, |client| {
                let id = container.id.clone();
                async move {
                    client
                        .kill_container(
                            &id,
                            Some(KillContainerOptions {
                                signal: "SIGHUP".to_owned(),
                            }),
                        )
                        .await
                }
            })
            .await?;
    }
    files::upload(
        docker,
        &object,
        &container.id,
        FOLDER,
        &archive::pack(&[Entry::File(LOADED, text.as_bytes())]),
    )
    .await
}

/// Returns the targets that a load balancer has loaded, sorted.
pub(crate) async fn targets(docker: &Docker, name: &str) -> Result<Vec<Target>> {
    let Some(container) = containers::find(docker, name).await? else {
        return Ok(Vec::new());
    };
    let object = format!("load balancer `{name}`");
    let archive = files::download(
        docker,
        &object,
        &container.id,
        &format!("{FOLDER}/{LOADED}"),
    )
    .await?;
    Ok(parse_targets(&String::from_utf8_lossy(&archive)))
}

/// Reads the lines `server NAME ADDRESS:PORT`.
fn parse_targets(configuration: &str) -> Vec<Target> {
    let target = |line: &str| {
        let (name, binding) = line.trim().strip_prefix("server ")?.split_once(' ')?;
        Some((name.to_owned(), binding.split_once(':')?.0.parse().ok()?))
    };
    configuration
        .lines()
        .filter_map(target)
        .collect::<BTreeSet<Target>>()
        .into_iter()
        .collect()
}

/// Deletes a load balancer and optionally its volume.
pub(crate) async fn delete(docker: &Docker, name: &str, volume: Option<&str>) -> Result<()> {
    if let Some(container) = containers::find(docker, name).await? {
        containers::remove(docker, &container.id).await?;
    }
    volumes::delete_released(docker, &naming::lock(name)).await?;
    match volume {
        Some(volume) => volumes::delete_released(docker, volume).await,
        None => Ok(()),
    }
}

/// Returns the configuration of HAProxy.
///
/// `maxconn` is set because HAProxy otherwise reserves memory for the maximum number of open files,
/// which is a billion in a container.
fn configuration(purpose: Purpose, targets: &[Target]) -> String {
    let mut text = "\
global
    maxconn 4096
    hard-stop-after 5m
    log stdout format raw daemon notice

defaults
    mode tcp
    log global
    timeout connect 5s
    timeout check 5s
    timeout client 1h
    timeout server 1h
    default-server check inter 2s fall 3 rise 1 on-marked-down shutdown-sessions
"
    .to_owned();
    for Listener { port, target_port } in purpose.listeners() {
        text.extend([
            "\nlisten port-",
            &port.to_string(),
            "\n    bind :",
            &port.to_string(),
            "\n    balance leastconn\n",
        ]);
        text.extend(
            targets
                .iter()
                .map(|(name, address)| format!("    server {name} {address}:{target_port}\n")),
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_survive_a_round_trip() {
        let targets = [
            ("general-0".to_owned(), Ipv4Addr::new(10, 5, 0, 7)),
            ("general-1".to_owned(), Ipv4Addr::new(10, 5, 0, 8)),
        ];
        let text = configuration(Purpose::Ingress, &targets);
        assert_eq!(parse_targets(&text), targets);
        assert_eq!(parse_targets(&configuration(Purpose::Api, &[])), []);
    }

    #[test]
    fn every_listener_has_every_target() {
        let targets = [
            ("control-plane-0".to_owned(), Ipv4Addr::new(10, 5, 0, 3)),
            ("control-plane-1".to_owned(), Ipv4Addr::new(10, 5, 0, 4)),
        ];
        insta::assert_snapshot!(configuration(Purpose::Api, &targets), @r"
        global
            maxconn 4096
            hard-stop-after 5m
            log stdout format raw daemon notice

        defaults
            mode tcp
            log global
            timeout connect 5s
            timeout check 5s
            timeout client 1h
            timeout server 1h
            default-server check inter 2s fall 3 rise 1 on-marked-down shutdown-sessions

        listen port-6443
            bind :6443
            balance leastconn
            server control-plane-0 10.5.0.3:6443
            server control-plane-1 10.5.0.4:6443

        listen port-50000
            bind :50000
            balance leastconn
            server control-plane-0 10.5.0.3:50000
            server control-plane-1 10.5.0.4:50000

        listen port-50001
            bind :50001
            balance leastconn
            server control-plane-0 10.5.0.3:50001
            server control-plane-1 10.5.0.4:50001
        ");
    }
}
