//! Lists of the engine's containers, volumes and networks, shared by all callers.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bollard::models::{ContainerSummary, ContainerSummaryStateEnum};
use bollard::query_parameters::{ListContainersOptions, ListNetworksOptions, ListVolumesOptions};
use clouds::Result;
use clouds::tags::{self, Tags};
use ipnet::Ipv4Net;

pub(crate) use super::caches::{Container, Network, State, Volume};
use super::client::Docker;

/// Maximum age for reads that may use the cache. Enough for one refresh of a large state.
pub(crate) const CACHED: Duration = Duration::from_secs(5);
/// Maximum age for reads before a change or while waiting for one.
pub(crate) const FRESH: Duration = Duration::ZERO;

impl Docker {
    /// Lists all containers, including unmanaged ones, whose ports and addresses are in use.
    pub(crate) async fn containers(&self, max_age: Duration) -> Result<Arc<Vec<Container>>> {
        let docker = self.clone();
        self.caches()
            .containers
            .get(max_age, || async move {
                let options = || ListContainersOptions {
                    all: true,
                    ..ListContainersOptions::default()
                };
                let containers = docker
                    .engine()
                    .call(
                        "docker:ContainerList",
                        "the containers",
                        |client| async move { client.list_containers(Some(options())).await },
                    )
                    .await?;
                Ok(containers.into_iter().filter_map(container).collect())
            })
            .await
    }

    /// Lists managed volumes.
    pub(crate) async fn volumes(&self, max_age: Duration) -> Result<Arc<Vec<Volume>>> {
        let docker = self.clone();
        self.caches()
            .volumes
            .get(max_age, || async move {
                let filter =
                    || HashMap::from([("label".to_owned(), vec![tags::ENVIRONMENT.to_owned()])]);
                let response = docker
                    .engine()
                    .call("docker:VolumeList", "the volumes", |client| async move {
                        client
                            .list_volumes(Some(ListVolumesOptions {
                                filters: Some(filter()),
                            }))
                            .await
                    })
                    .await?;
                let volumes = response.volumes.unwrap_or_default().into_iter();
                Ok(volumes
                    .map(|volume| Volume {
                        name: volume.name,
                        labels: volume.labels.into_iter().collect(),
                    })
                    .collect())
            })
            .await
    }

    /// Lists all networks, including unmanaged ones, whose CIDR blocks are in use.
    pub(crate) async fn networks(&self, max_age: Duration) -> Result<Arc<Vec<Network>>> {
        let docker = self.clone();
        self.caches()
            .networks
            .get(max_age, || async move {
                let networks = docker
                    .engine()
                    .call("docker:NetworkList", "the networks", |client| async move {
                        client.list_networks(None::<ListNetworksOptions>).await
                    })
                    .await?;
                Ok(networks.into_iter().filter_map(network).collect())
            })
            .await
    }
}

fn container(summary: ContainerSummary) -> Option<Container> {
    let labels: Tags = summary.labels.unwrap_or_default().into_iter().collect();
    let networks = summary
        .network_settings
        .and_then(|settings| settings.networks)
        .unwrap_or_default();
    let address = |text: Option<&String>| text.and_then(|text| text.parse().ok());
    let networks = networks.into_iter().map(|(name, endpoint)| {
        let configured = endpoint
            .ipam_config
            .as_ref()
            .and_then(|config| address(config.ipv4_address.as_ref()));
        (name, address(endpoint.ip_address.as_ref()).or(configured))
    });
    let mut ports: Vec<u16> = summary
        .ports
        .unwrap_or_default()
        .iter()
        .filter_map(|port| port.public_port)
        .collect();
    ports.sort_unstable();
    ports.dedup();
    Some(Container {
        id: summary.id?,
        name: summary
            .names
            .unwrap_or_default()
            .first()
            .map(|name| name.trim_start_matches('/').to_owned())?,
        state: match summary.state {
            Some(ContainerSummaryStateEnum::CREATED) => State::Created,
            Some(ContainerSummaryStateEnum::RUNNING) => State::Running,
            Some(ContainerSummaryStateEnum::PAUSED) => State::Paused,
            Some(ContainerSummaryStateEnum::DEAD) => State::Dead,
            Some(ContainerSummaryStateEnum::RESTARTING) => State::Restarting,
            Some(ContainerSummaryStateEnum::REMOVING) => State::Removing,
            _ => State::Stopped,
        },
        image: summary.image.unwrap_or_default(),
        networks: networks.collect(),
        labels,
        ports,
    })
}

fn network(network: bollard::models::Network) -> Option<Network> {
    let cidrs = network
        .ipam
        .and_then(|ipam| ipam.config)
        .unwrap_or_default();
    let cidrs = cidrs
        .iter()
        .filter_map(|config| config.subnet.as_ref()?.parse::<Ipv4Net>().ok());
    Some(Network {
        id: network.id?,
        name: network.name?,
        labels: network.labels.unwrap_or_default().into_iter().collect(),
        cidrs: cidrs.map(|range| range.trunc()).collect(),
    })
}
