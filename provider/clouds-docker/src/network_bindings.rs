//! Fixed addresses in the region's network and fixed ports on the host.
//!
//! A container keeps both, also while it is stopped and after restarts of the engine. They are
//! stored in its labels.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use sha2::{Digest, Sha256};

use super::inventory::{Container, Network};
use super::labels::{ADDRESS, PUBLISHED};
use super::region::network;

/// First host port to assign, above the ports of most services.
const FIRST_PORT: u16 = 20_000;
/// Number of host ports to assign from. They end below Linux' ephemeral ports (32768).
const PORT_COUNT: u16 = 12_000;

/// A published port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Port {
    /// Port in the container.
    pub(crate) container_port: u16,
    /// Port on the host. `None` chooses a free one.
    pub(crate) host_port: Option<u16>,
}

/// Address and ports of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NetworkBinding {
    pub(crate) address: Ipv4Addr,
    /// Container port and host port.
    pub(crate) ports: Vec<(u16, u16)>,
}

/// Addresses and ports that turned out to be in use, although no container has them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unavailable {
    pub(crate) addresses: BTreeSet<Ipv4Addr>,
    pub(crate) ports: BTreeSet<u16>,
}

impl NetworkBinding {
    /// Chooses the first free address and free ports. The same name gets the same ports if they are
    /// free. Returns `None` if nothing is left.
    pub(crate) fn choose(
        name: &str,
        network: &Network,
        ports: &[Port],
        containers: &[Container],
        unavailable: &Unavailable,
    ) -> Option<Self> {
        let mut taken: BTreeSet<Ipv4Addr> = unavailable.addresses.clone();
        let mut used: BTreeSet<u16> = unavailable.ports.clone();
        for container in containers {
            let here = container
                .networks
                .iter()
                .filter(|(name, _)| *name == network.name);
            taken.extend(here.filter_map(|(_, address)| *address));
            if container
                .networks
                .iter()
                .any(|(name, _)| *name == network.name)
            {
                taken.extend(
                    container
                        .labels
                        .get(ADDRESS)
                        .and_then(|text| text.parse::<Ipv4Addr>().ok()),
                );
            }
            used.extend(&container.ports);
            used.extend(
                published_ports(container)
                    .into_iter()
                    .map(|(_, host_port)| host_port),
            );
        }
        let range = network.cidrs.first()?;
        let address =
            network::provider_addresses(*range).find(|address| !taken.contains(address))?;
        used.extend(ports.iter().filter_map(|port| port.host_port));
        let mut chosen = Vec::new();
        for port in ports {
            let host_port = match port.host_port {
                Some(host_port) => host_port,
                None => candidates(name, port.container_port).find(|port| !used.contains(port))?,
            };
            used.insert(host_port);
            chosen.push((port.container_port, host_port));
        }
        Some(Self {
            address,
            ports: chosen,
        })
    }

    /// Returns the binding of a container, to reuse it.
    pub(crate) fn of(container: &Container) -> Option<Self> {
        Some(Self {
            address: address(container)?,
            ports: published_ports(container),
        })
    }

    /// Returns the labels that store it.
    pub(crate) fn labels(&self) -> [(String, String); 2] {
        let ports: Vec<String> = self
            .ports
            .iter()
            .map(|(container_port, host_port)| format!("{container_port}={host_port}"))
            .collect();
        [
            (ADDRESS.to_owned(), self.address.to_string()),
            (PUBLISHED.to_owned(), ports.join(",")),
        ]
    }
}

fn candidates(name: &str, container_port: u16) -> impl Iterator<Item = u16> {
    let hash = Sha256::digest(format!("{name}:{container_port}").as_bytes());
    let start = u16::from_be_bytes([hash[0], hash[1]]) % PORT_COUNT;
    (0..PORT_COUNT).map(move |step| FIRST_PORT + (start + step) % PORT_COUNT)
}

/// Returns the address of a container.
pub(crate) fn address(container: &Container) -> Option<Ipv4Addr> {
    container
        .labels
        .get(ADDRESS)
        .and_then(|text| text.parse().ok())
}

/// Returns container port and host port of all published ports.
pub(crate) fn published_ports(container: &Container) -> Vec<(u16, u16)> {
    let text = container
        .labels
        .get(PUBLISHED)
        .map_or_default(String::as_str);
    text.split(',')
        .filter_map(|pair| pair.split_once('='))
        .filter_map(|(a, b)| Some((a.parse().ok()?, b.parse().ok()?)))
        .collect()
}

/// Returns the host port for a container port.
pub(crate) fn host_port(container: &Container, container_port: u16) -> Option<u16> {
    published_ports(container)
        .into_iter()
        .find(|(port, _)| *port == container_port)
        .map(|(_, host_port)| host_port)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::State;
    use clouds::tags::Tags;

    fn network() -> Network {
        Network {
            id: "n".to_owned(),
            name: "inferadb.dev.local".to_owned(),
            labels: Tags::new(),
            cidrs: vec!["10.5.0.0/23".parse().unwrap()],
        }
    }

    fn existing(binding: &NetworkBinding) -> Container {
        Container {
            id: "c".to_owned(),
            name: "c".to_owned(),
            image: String::new(),
            labels: binding.labels().into(),
            state: State::Stopped,
            networks: vec![("inferadb.dev.local".to_owned(), None)],
            ports: Vec::new(),
        }
    }

    const PORTS: [Port; 2] = [
        Port {
            container_port: 6443,
            host_port: None,
        },
        Port {
            container_port: 80,
            host_port: Some(8080),
        },
    ];

    #[test]
    fn bindings_are_stable() {
        let choose = |containers: &[Container], unavailable: &Unavailable| {
            NetworkBinding::choose("a", &network(), &PORTS, containers, unavailable).unwrap()
        };
        let first = choose(&[], &Unavailable::default());
        assert_eq!(first, choose(&[], &Unavailable::default()));
        assert_eq!(first.address.to_string(), "10.5.0.2");
        assert_eq!(first.ports[1], (80, 8080));
        // A stopped container keeps its binding.
        let second = choose(&[existing(&first)], &Unavailable::default());
        assert_eq!(second.address.to_string(), "10.5.0.3");
        assert_ne!(second.ports[0], first.ports[0]);
        let unavailable = Unavailable {
            addresses: [first.address].into(),
            ports: [first.ports[0].1].into(),
        };
        assert_eq!(choose(&[], &unavailable), second);
    }

    #[test]
    fn labels_survive_a_round_trip() {
        let binding = NetworkBinding {
            address: "10.5.0.9".parse().unwrap(),
            ports: vec![(6443, 20001), (50000, 20002)],
        };
        let container = existing(&binding);
        assert_eq!(address(&container), Some(binding.address));
        assert_eq!(published_ports(&container), binding.ports);
        assert_eq!(host_port(&container, 50000), Some(20002));
    }

    #[test]
    fn returns_none_for_a_full_network() {
        let all: Vec<Container> = network::provider_addresses("10.5.0.0/23".parse().unwrap())
            .map(|address| {
                existing(&NetworkBinding {
                    address,
                    ports: Vec::new(),
                })
            })
            .collect();
        assert_eq!(
            NetworkBinding::choose("a", &network(), &[], &all, &Unavailable::default()),
            None
        );
    }
}
