//! Docker engines for tests.
//!
//! `cargo xtask test --suite=docker` starts an engine with images of simulated nodes. To run the
//! same tests with real Talos nodes, see docs/develop/testing.md.

use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Command;

use sandbox::container_nodes::ContainerNodes;
use sandbox::docker_engine::DockerEngine;
use sandbox::ledger::Ledger;
use sandbox::nodes::{NodeHost, Timing};
use test_support::versions::TALOS;

use super::configuration::{Cluster, Configuration};

/// Maximum number of tests that use an engine at the same time.
const NUMBERS: u8 = 40;
/// A test reserves its number by listening on this port, at an address for the number.
const NUMBER_PORT: u16 = 40_017;

/// A Docker engine. Each test has its own number, and thus its own names, networks and ports.
pub(crate) struct Engine {
    pub(crate) way: DockerEngine,
    /// The simulated nodes. `None` for real nodes.
    pub(crate) nodes: Option<NodeHost>,
    containers: Option<ContainerNodes>,
    number: u8,
    _held: TcpListener,
}

pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

pub(crate) fn required(name: &str) -> String {
    variable(name).unwrap_or_else(|| {
        panic!("{name} is not set. Run this test with `cargo xtask test --suite=docker`.")
    })
}

/// Returns whether a failed test has left the network of this number on the engine.
fn has_leftovers(host: &str, number: u8) -> bool {
    let label = format!("label=inferadb.com/environment={}", environment(number));
    !docker(host, &["network", "ls", "--quiet", "--filter", &label]).is_empty()
}

fn environment(number: u8) -> String {
    format!("test{number}")
}

fn docker(host: &str, arguments: &[&str]) -> String {
    let output = Command::new("docker")
        .env("DOCKER_HOST", host)
        .args(arguments)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "docker {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

impl Engine {
    /// Connects to the engine in `INFERADB_TEST_DOCKER_HOST`.
    pub(crate) fn open() -> Self {
        let host = required("INFERADB_TEST_DOCKER_HOST");
        let socket = host.strip_prefix("unix://").map(PathBuf::from);
        let socket = socket.unwrap_or_else(|| {
            panic!("INFERADB_TEST_DOCKER_HOST is `{host}`: expected a socket, `unix://…`")
        });
        let try_number = |number: u8| {
            Some((
                number,
                TcpListener::bind((Ipv4Addr::new(127, 255, 100 + number, 1), NUMBER_PORT)).ok()?,
            ))
        };
        let (number, held) = (0..NUMBERS)
            .filter_map(try_number)
            .find(|(number, _)| !has_leftovers(&host, *number))
            .expect("a number that no other test has");
        let ledger = Ledger::new();
        let played = variable("INFERADB_TEST_TALOS_WORLD").map(|world| {
            let nodes = NodeHost::new(ledger.clone(), Timing::default());
            let socket = Path::new(&world).join(format!("10.{}.sock", second_byte(number)));
            let first = Ipv4Addr::new(127, 60 + number, 0, 1);
            (
                ContainerNodes::start(&socket, first, nodes.clone()).unwrap(),
                nodes,
            )
        });
        let (containers, nodes) = played.unzip();
        let way = DockerEngine::open(&socket, ledger).unwrap();
        if nodes.is_some() {
            way.report_cgroups(2);
        }
        Self {
            way,
            nodes,
            containers,
            number,
            _held: held,
        }
    }

    /// Returns the environment of this test. Its name is part of all names on the engine.
    pub(crate) fn environment(&self) -> String {
        environment(self.number)
    }

    pub(crate) fn cidr(&self) -> String {
        format!("10.{}.0.0/20", second_byte(self.number))
    }

    pub(crate) fn env(&self) -> Vec<(String, String)> {
        vec![("DOCKER_HOST".to_owned(), self.way.host())]
    }

    /// Returns the output of `docker ARGUMENTS`.
    pub(crate) fn docker(&self, arguments: &[&str]) -> String {
        docker(&self.way.host(), arguments)
    }

    /// Returns the ledger's name for the node with this address.
    pub(crate) fn node_at(&self, address: &str) -> Option<String> {
        self.containers.as_ref()?.node_at(address.parse().ok()?)
    }

    /// Returns a configuration with only a region.
    pub(crate) fn region(&self) -> Configuration {
        let image = |attribute: &str, name: &str| {
            variable(name).map_or_default(|image| format!("{attribute} = \"{image}\"\n"))
        };
        let docker = image("load_balancer_image", "INFERADB_TEST_PROXY_IMAGE")
            + &image("backup_image", "INFERADB_TEST_STORE_IMAGE");
        let port = u16::from(self.number);
        Configuration {
            environment: self.environment(),
            provider_type: "docker".to_owned(),
            provider_extra: format!("docker {{\n{docker}}}"),
            region_name: "local".to_owned(),
            region_extra: format!(
                "ports = {{ \"80\" = {}, \"443\" = {} }}",
                19_000 + port,
                19_100 + port
            ),
            ..Configuration::region(self.cidr())
        }
    }

    /// Returns a cluster with the smallest machine types.
    pub(crate) fn cluster() -> Cluster {
        let image = variable("INFERADB_TEST_TALOS_IMAGE");
        let defaults = Cluster::default();
        let tag = image
            .as_deref()
            .and_then(|image| image.rsplit_once(':'))
            .map(|(_, tag)| tag)
            .filter(|tag| tag.starts_with('v'));
        Cluster {
            talos_version: tag.unwrap_or(TALOS).to_owned(),
            control_plane_type: "small".to_owned(),
            worker_type: "small".to_owned(),
            image,
            kubernetes_version: variable("INFERADB_TEST_KUBERNETES_VERSION")
                .unwrap_or(defaults.kubernetes_version),
            ..defaults
        }
    }
}

/// Returns the second byte of a test's network. The networks must not overlap each other, or the
/// pods and services.
fn second_byte(number: u8) -> u8 {
    120 + number
}
