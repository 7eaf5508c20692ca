//! Reads docs/reference/network-policies.md, and compares it with what policies allow.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use test_support::repository;

use super::cluster::{Cluster, METADATA_SERVICE, values_of};
use super::oracle::{self, Connection, NODES, Port};

pub(crate) struct Table(Vec<Row>);

struct Row {
    from: Vec<String>,
    to: Vec<String>,
    /// The first and last port of each range.
    ports: Vec<(Port, Port)>,
    /// Environments and clouds. Empty for all.
    places: Vec<String>,
}

/// Returns the rows of all tables with this header. A cell is a list of values with commas between
/// them.
fn rows(header: &str) -> Vec<Vec<Vec<String>>> {
    let page =
        std::fs::read_to_string(repository().join("docs/reference/network-policies.md")).unwrap();
    let values = |cell: &str| -> Vec<String> {
        cell.split(',')
            .map(|value| value.trim().trim_matches('`').to_owned())
            .filter(|value| !value.is_empty())
            .collect()
    };
    let tables = page.split("\n\n").filter(|block| block.starts_with(header));
    tables
        .flat_map(|table| table.lines().skip(2))
        .map(|line| line.split('|').skip(1).map(values).collect())
        .collect()
}

/// Returns the HelmReleases and workloads that the page marks as not checked.
pub(crate) fn not_checked() -> BTreeSet<(String, String)> {
    let rows = rows("| HelmRelease | workloads that are not checked |");
    rows.iter()
        .flat_map(|cells| {
            cells[1]
                .iter()
                .map(|workload| (cells[0].concat(), workload.clone()))
        })
        .collect()
}

fn parse_ports(text: &str) -> Vec<(Port, Port)> {
    if text == "all" {
        return vec![
            (Port::Tcp(1), Port::Tcp(u16::MAX)),
            (Port::Udp(1), Port::Udp(u16::MAX)),
        ];
    }
    let range = text.trim_end_matches("/UDP");
    let port = |number: &str| {
        let number = number
            .parse()
            .unwrap_or_else(|_| panic!("`{text}` is not a port"));
        if range == text {
            Port::Tcp(number)
        } else {
            Port::Udp(number)
        }
    };
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    vec![(port(first), port(last))]
}

/// Returns the endpoints that a name in the table stands for, and whether each is a pod.
fn expand(name: &str, cluster: &Cluster) -> Vec<(String, bool)> {
    let pods = cluster
        .pods
        .iter()
        .filter(|pod| !pod.uses_host_network)
        .filter(|pod| match name {
            "all pods" => true,
            "our pods" => {
                cluster.own_namespaces.contains(&pod.namespace) || pod.namespace == "flux-system"
            }
            _ => name
                .strip_suffix('*')
                .map_or(pod.id() == name, |prefix| pod.id().starts_with(prefix)),
        });
    let nodes = NODES
        .into_iter()
        .filter(|node| name == "nodes" || name == *node);
    let outside = cluster
        .cidr_blocks()
        .into_iter()
        .chain(["world"])
        .filter(|address| name == "world" || name == *address);
    pods.map(|pod| (pod.id(), true))
        .chain(
            nodes
                .chain(outside)
                .map(|entity| (entity.to_owned(), false)),
        )
        .collect()
}

impl Row {
    fn applies_to(&self, cluster: &Cluster) -> bool {
        let environment = cluster.setting("ENVIRONMENT");
        let cloud = cluster.setting("PROVIDER_TYPE");
        let is_match = |place: &String| {
            place == environment || place == cloud || *place == format!("{environment} on {cloud}")
        };
        self.places.is_empty() || self.places.iter().any(is_match)
    }

    fn connections(&self, cluster: &Cluster, scanned: &BTreeSet<Port>) -> Vec<Connection> {
        let endpoints = |names: &[String]| -> Vec<_> {
            names
                .iter()
                .flat_map(|name| expand(name, cluster))
                .collect()
        };
        let sources = endpoints(&self.from);
        let destinations = endpoints(&self.to);
        let ports: Vec<Port> = self
            .ports
            .iter()
            .flat_map(|(first, last)| scanned.range(*first..=*last))
            .copied()
            .collect();
        let mut connections = Vec::new();
        for (from, is_from_pod) in &sources {
            for (to, _) in destinations
                .iter()
                .filter(|(_, is_to_pod)| *is_from_pod || *is_to_pod)
            {
                connections.extend(ports.iter().map(|port| Connection::new(from, to, *port)));
            }
        }
        connections.retain(|it| {
            it.to != METADATA_SERVICE || matches!(it.port, Port::Tcp(53) | Port::Udp(_))
        });
        connections
    }
}

impl Table {
    pub(crate) fn read() -> Self {
        let row = |cells: Vec<Vec<String>>| {
            assert!(
                !cells[4].is_empty(),
                "the row from {:?} to {:?} has no reason",
                cells[0],
                cells[1]
            );
            let ports = cells[2].iter().flat_map(|text| parse_ports(text)).collect();
            Row {
                from: cells[0].clone(),
                to: cells[1].clone(),
                ports,
                places: cells[3].clone(),
            }
        };
        Table(
            rows("| from | to | ports | only in | why |")
                .into_iter()
                .map(row)
                .collect(),
        )
    }

    /// Returns a line for each pair of endpoints whose allowed ports differ from the table.
    pub(crate) fn compare(&self, cluster: &Cluster, policies: &[Value]) -> Vec<String> {
        let ports = self.ports_to_scan(cluster, policies);
        let rows = self.0.iter().filter(|row| row.applies_to(cluster));
        let listed: BTreeSet<Connection> = rows
            .flat_map(|row| row.connections(cluster, &ports))
            .collect();
        let allowed = oracle::scan(cluster, policies, &ports);
        println!(
            "{}: {} policies, {} pods, {} ports",
            cluster.name,
            policies.len(),
            cluster.pods.len(),
            ports.len()
        );

        let missing = listed
            .difference(&allowed)
            .map(|connection| ("denied, but in the table", connection));
        let extra = allowed
            .difference(&listed)
            .map(|connection| ("allowed, but not in the table", connection));
        let mut pairs: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (problem, Connection { from, to, port }) in missing.chain(extra) {
            pairs
                .entry(format!("{}: {problem}: {from} -> {to}", cluster.name))
                .or_default()
                .push(port.to_string());
        }
        pairs
            .into_iter()
            .map(|(pair, ports)| format!("{pair}: {}", ports.join(", ")))
            .collect()
    }

    /// Returns each port that a policy, a container or the table names, and the next one. A verdict
    /// can only change at these.
    fn ports_to_scan(&self, cluster: &Cluster, policies: &[Value]) -> BTreeSet<Port> {
        let in_policies = policies
            .iter()
            .flat_map(|policy| values_of(policy, &["port", "endPort"]));
        let in_containers = cluster
            .pods
            .iter()
            .flat_map(|pod| &pod.ports)
            .map(|port| &port["containerPort"]);
        let in_objects = in_policies
            .chain(in_containers)
            .filter_map(|port| port.to_string().trim_matches('"').parse::<u16>().ok());
        let in_table = self
            .0
            .iter()
            .flat_map(|row| &row.ports)
            .flat_map(|(first, last)| [*first, *last]);
        let numbers = in_table
            .map(|(Port::Tcp(number) | Port::Udp(number))| number)
            .chain(in_objects)
            .chain([1]);
        let numbers = numbers
            .flat_map(|number| [number, number.saturating_add(1)])
            .filter(|number| *number != 0);
        numbers
            .flat_map(|number| [Port::Tcp(number), Port::Udp(number)])
            .collect()
    }

    /// Returns the names that stand for nothing in any cluster that their row applies to.
    pub(crate) fn unused_names(&self, clusters: &[Cluster]) -> Vec<String> {
        let mut unused = Vec::new();
        for row in &self.0 {
            let is_used = |name: &str| {
                clusters
                    .iter()
                    .any(|cluster| row.applies_to(cluster) && !expand(name, cluster).is_empty())
            };
            unused.extend(
                row.from
                    .iter()
                    .chain(&row.to)
                    .filter(|name| !is_used(name))
                    .cloned(),
            );
        }
        unused
    }
}
