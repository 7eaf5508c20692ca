//! The conditions of the data source `inferadb_cluster`: whether a cluster is healthy at the
//! moment.
//!
//! Nothing here fails. What cannot be found out is `Unknown`.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::repeat_n;
use std::time::Duration;

use clouds::{Group, GroupMachine, Machine, MachineRole, MachineStatus};
use provider_requests::cluster as answer;
use talos::client::{Clients, Identity};
use talos::kubernetes::{KubernetesClient, Node, NodeScope};
use talos::lifecycle::{EtcdHealth, Operation};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostics, Object, Value};
use time::OffsetDateTime;
use tokio::time::{Instant, timeout};

use crate::cluster::access::credentials;
use crate::cluster::access::credentials::RUN_LIFETIME;
use crate::cluster::access::existing::ExistingCluster;
use crate::cluster::access::groups::list_groups;
use crate::cluster::access::machines::{
    kubernetes_node, launched_node, talos_address, talos_addresses,
};
use crate::cluster::spec::endpoints::endpoint;

/// Timeout for requests to nodes.
const NODE_TIMEOUT: Duration = Duration::from_secs(5);

/// Certificates that expire within this time are reported.
const EXPIRES_SOON: time::Duration = time::Duration::days(30);

/// A condition, as Kubernetes has them.
#[derive(Object, Clone, Debug, PartialEq)]
pub(super) struct Condition {
    /// `True`, `False` or `Unknown`.
    status: Value<String>,
    /// Reason in words.
    message: Value<String>,
}

impl Condition {
    fn new(is_true: bool, message: String) -> Self {
        Self {
            status: if is_true { "True" } else { "False" }.into(),
            message: message.into(),
        }
    }

    fn unknown(message: impl Into<String>) -> Self {
        Self {
            status: "Unknown".into(),
            message: message.into().into(),
        }
    }
}

/// What the nodes and the Kubernetes API say about a cluster.
#[derive(Default)]
pub(super) struct Health {
    pub(super) conditions: BTreeMap<String, Value<Condition>>,
    /// Talos versions by machine ID.
    pub(super) talos_versions: BTreeMap<String, String>,
    /// Version of the Kubernetes API server, such as `1.35.4`.
    pub(super) kubernetes_version: Option<String>,
    /// How many members of etcd are healthy, and how many there should be.
    etcd_members: Option<(usize, usize)>,
    /// The causes of `NodesReady` that no Node object shows.
    missing_nodes: Vec<String>,
}

impl Health {
    /// Returns the health of a cluster whose secrets cannot be read.
    pub(super) fn unknown(errors: &Diagnostics) -> Self {
        let message = errors
            .iter()
            .map(|error| format!("{}: {}", error.summary(), error.detail_text()))
            .collect::<Vec<_>>();
        let names = [
            "NodesReady",
            "EtcdHealthy",
            "ApiReachable",
            "CertificatesValid",
            "VersionsMatch",
        ];
        let conditions = names.map(|name| {
            (
                name.to_owned(),
                Condition::unknown(message.join("\n")).into(),
            )
        });
        Self {
            conditions: conditions.into(),
            ..Self::default()
        }
    }

    /// Asks the nodes and the Kubernetes API.
    pub(super) async fn check(
        cluster: &ExistingCluster,
        secrets: &SecretsBundle,
    ) -> Result<Self, Diagnostics> {
        let invalid = |error: &dyn std::fmt::Display| credentials::invalid(&error.to_string());
        let identity =
            Identity::kubernetes_admin(secrets, RUN_LIFETIME).map_err(|error| invalid(&error))?;
        let url = api_url(cluster);
        let operation = Operation {
            talos: Clients::new(&credentials::talos_identity(secrets)?)
                .map_err(|error| invalid(&error))?,
            kubernetes: KubernetesClient::new(&url, &identity).map_err(|error| invalid(&error))?,
            deadline: Instant::now() + NODE_TIMEOUT,
            drain_timeout: Duration::ZERO,
            progress: &|_: &str| {},
            blocked: &|_| {},
        };
        let control_plane = talos_addresses(&cluster.machines, MachineRole::ControlPlane);
        let addresses = cluster.machines.iter().filter_map(talos_address);
        let kubernetes = &operation.kubernetes;
        let (groups, api, nodes, etcd, versions, certificate) = tokio::join!(
            list_groups(&*cluster.cloud, &cluster.anchor.id),
            async {
                kubernetes.ready().await?;
                kubernetes.version().await
            },
            kubernetes.nodes_with_networks(NodeScope::All),
            operation.etcd_health(&control_plane),
            operation
                .talos
                .each(addresses, NODE_TIMEOUT, |node| async move {
                    node.version().await
                }),
            timeout(
                NODE_TIMEOUT,
                identity.server_certificate_expiry(url.trim_start_matches("https://"))
            ),
        );
        let talos_versions: BTreeMap<String, String> = cluster
            .machines
            .iter()
            .filter_map(|machine| {
                let version = versions.get(&talos_address(machine)?)?.as_ref().ok()?;
                Some((machine.id.clone(), version.clone()))
            })
            .collect();
        let mut expiries = secrets.ca_expiries();
        expiries.extend(
            certificate
                .ok()
                .and_then(Result::ok)
                .flatten()
                .map(|expiry| ("the Kubernetes API server", expiry)),
        );
        let count = cluster
            .machines
            .iter()
            .filter(|machine| machine.role == MachineRole::ControlPlane)
            .count();
        let ready = match &groups {
            Ok(groups) => nodes_ready(
                &cluster.machines,
                &groups.groups,
                nodes.as_ref().map_err(ToString::to_string),
            ),
            Err(error) => Condition::unknown(format!(
                "The cloud does not return the spot and autoscaling pools: {error}."
            )),
        };
        let groups = groups.unwrap_or_default().groups;
        let missing_nodes = nodes
            .as_ref()
            .map_or_default(|nodes| missing_nodes(&cluster.machines, &groups, nodes));
        let etcd_members = etcd
            .as_ref()
            .ok()
            .map(|etcd| (etcd.healthy, count.max(etcd.members)));
        let conditions = [
            ("NodesReady", ready),
            ("EtcdHealthy", etcd_healthy(count, etcd)),
            (
                "ApiReachable",
                api_reachable(
                    &cluster.state.api_address,
                    api.as_ref().map_err(ToString::to_string),
                ),
            ),
            (
                "CertificatesValid",
                certificates_valid(&expiries, OffsetDateTime::now_utc()),
            ),
            (
                "VersionsMatch",
                versions_match(
                    &cluster.machines,
                    &groups,
                    &talos_versions,
                    nodes.as_ref().ok(),
                ),
            ),
        ];
        Ok(Self {
            conditions: conditions
                .into_iter()
                .map(|(name, condition)| (name.to_owned(), condition.into()))
                .collect(),
            etcd_members,
            missing_nodes,
            talos_versions,
            kubernetes_version: api
                .ok()
                .map(|version| version.trim_start_matches('v').to_owned()),
        })
    }
}

/// Checks a cluster for the Flux plugin.
pub(crate) async fn check_health(cluster: &ExistingCluster) -> Result<answer::Health, Diagnostics> {
    let health = Box::pin(Health::check(cluster, &Box::pin(cluster.secrets()).await?)).await?;
    let condition = |name: &str| {
        let condition = health.conditions.get(name).and_then(Value::known);
        let message = condition.and_then(|it| it.message.as_str());
        answer::Condition {
            is_true: condition.is_some_and(|it| it.status.as_str() == Some("True")),
            message: message.unwrap_or("It was not checked.").to_owned(),
        }
    };
    Ok(answer::Health {
        nodes_ready: condition("NodesReady"),
        etcd_healthy: condition("EtcdHealthy"),
        certificates_valid: condition("CertificatesValid"),
        etcd_members: health.etcd_members,
        missing_nodes: health.missing_nodes,
    })
}

fn missing_nodes(
    machines: &[Machine],
    groups: &[Group],
    nodes: &BTreeMap<String, Node>,
) -> Vec<String> {
    let is_missing = |machine: &&Machine| {
        machine.status == MachineStatus::Stopped || kubernetes_node(machine, nodes).is_none()
    };
    let lacking = |group: &Group| {
        let count = (group.size.min as usize).saturating_sub(ready_nodes(group, nodes));
        repeat_n(group.pool.clone(), count)
    };
    let names = machines.iter().filter(is_missing).map(Machine::name);
    names.chain(groups.iter().flat_map(lacking)).collect()
}

fn ready_nodes(group: &Group, nodes: &BTreeMap<String, Node>) -> usize {
    let is_ready = |machine: &&GroupMachine| {
        launched_node(machine, nodes).is_some_and(|node| node.problem().is_none())
    };
    group.machines.iter().filter(is_ready).count()
}

/// Returns the URL of the Kubernetes API. Without a load balancer, it is that of a control-plane
/// node.
fn api_url(cluster: &ExistingCluster) -> String {
    if !cluster.state.api_address.is_empty() {
        return endpoint(&cluster.state.api_address);
    }
    let node = cluster
        .machines
        .iter()
        .find(|machine| machine.role == MachineRole::ControlPlane);
    let ip = node.and_then(|machine| machine.public_ip.or(machine.private_ip));
    endpoint(&ip.map_or_default(|ip| ip.to_string()))
}

/// The nodes of groups come and go, so only a group with fewer ready nodes than its minimum is a
/// problem.
fn nodes_ready(
    machines: &[Machine],
    groups: &[Group],
    nodes: Result<&BTreeMap<String, Node>, String>,
) -> Condition {
    let nodes = match nodes {
        Ok(nodes) => nodes,
        Err(error) => {
            return Condition::unknown(format!(
                "The Kubernetes API does not return the nodes: {error}."
            ));
        }
    };
    let mut problems: Vec<String> = machines
        .iter()
        .filter_map(|machine| {
            let problem = match kubernetes_node(machine, nodes) {
                _ if machine.status == MachineStatus::Stopped => "is stopped".to_owned(),
                None => "is not registered".to_owned(),
                Some(node) => node.problem()?,
            };
            Some(format!("`{}` {problem}", machine.name()))
        })
        .collect();
    let mut ready = machines.len() - problems.len();
    let mut total = machines.len();
    for group in groups {
        let count = ready_nodes(group, nodes);
        let min = group.size.min as usize;
        ready += count;
        total += group.machines.len().max(min);
        if count < min {
            problems.push(format!(
                "pool `{}` has {count} of {min} in `{}`",
                group.pool, group.zone
            ));
        }
    }
    let count = format!("{ready} of {total} nodes are ready");
    if problems.is_empty() {
        return Condition::new(!machines.is_empty(), format!("{count}."));
    }
    Condition::new(false, format!("{count}: {}.", problems.join(", ")))
}

fn etcd_healthy(control_plane: usize, health: Result<EtcdHealth, String>) -> Condition {
    match health {
        Err(reason) => Condition::new(false, format!("etcd does not respond: {reason}.")),
        Ok(EtcdHealth { members, healthy }) if members > control_plane => Condition::new(
            false,
            format!(
                "etcd has {members} members, {healthy} of them healthy, but the cluster has \
                 {control_plane} control-plane nodes."
            ),
        ),
        Ok(EtcdHealth { healthy, .. }) => Condition::new(
            healthy == control_plane,
            format!("{healthy} of {control_plane} members are healthy."),
        ),
    }
}

fn api_reachable(address: &str, version: Result<&String, String>) -> Condition {
    match version {
        _ if address.is_empty() => Condition::new(
            false,
            "The API load balancer is missing. Apply the cluster to create it.".to_owned(),
        ),
        Ok(version) => Condition::new(true, format!("The API server runs Kubernetes {version}.")),
        Err(error) => Condition::new(false, format!("{error}.")),
    }
}

fn certificates_valid(expiries: &[(&str, OffsetDateTime)], now: OffsetDateTime) -> Condition {
    let Some((name, expiry)) = expiries.iter().min_by_key(|(_, expiry)| *expiry) else {
        return Condition::unknown("The certificates cannot be read.");
    };
    let date = expiry.date();
    let (is_valid, message) = if *expiry < now {
        (
            false,
            format!("The certificate of {name} expired on {date}."),
        )
    } else if *expiry <= now + EXPIRES_SOON {
        (
            false,
            format!("The certificate of {name} expires soon, on {date}."),
        )
    } else {
        (
            true,
            format!("The certificate of {name} expires first, on {date}."),
        )
    };
    Condition::new(is_valid, message)
}

fn versions_match(
    machines: &[Machine],
    groups: &[Group],
    talos: &BTreeMap<String, String>,
    nodes: Option<&BTreeMap<String, Node>>,
) -> Condition {
    let mut versions: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    let mut silent = Vec::new();
    for machine in machines {
        let kubelet = nodes
            .and_then(|nodes| kubernetes_node(machine, nodes))
            .map(|node| node.kubelet_version.as_str());
        match (talos.get(&machine.id), kubelet) {
            (Some(version), Some(kubelet)) => {
                versions.entry("Talos").or_default().insert(version);
                versions.entry("Kubernetes").or_default().insert(kubelet);
            }
            _ => silent.push(format!("`{}`", machine.name())),
        }
    }
    for node in groups
        .iter()
        .flat_map(|group| &group.machines)
        .filter_map(|machine| launched_node(machine, nodes?))
    {
        versions
            .entry("Kubernetes")
            .or_default()
            .insert(&node.kubelet_version);
    }
    let list =
        |versions: &BTreeSet<&str>| versions.iter().copied().collect::<Vec<_>>().join(" and ");
    let text: Vec<String> = versions
        .iter()
        .rev()
        .map(|(name, versions)| format!("{name} {}", list(versions)))
        .collect();
    let text = text.join(", ");
    if versions.values().any(|versions| versions.len() > 1) {
        return Condition::new(false, format!("The nodes run different versions: {text}."));
    }
    if !silent.is_empty() || machines.is_empty() {
        return Condition::unknown(format!(
            "The versions of these nodes are unknown: {}.",
            silent.join(", ")
        ));
    }
    Condition::new(true, format!("All nodes run {text}."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(condition: &Condition) -> String {
        format!(
            "{}: {}",
            condition.status.as_str().unwrap(),
            condition.message.as_str().unwrap()
        )
    }

    #[test]
    fn etcd_is_healthy_if_all_control_plane_nodes_are() {
        let etcd = |members, healthy| text(&etcd_healthy(3, Ok(EtcdHealth { members, healthy })));
        assert_eq!(etcd(3, 3), "True: 3 of 3 members are healthy.");
        assert_eq!(etcd(3, 2), "False: 2 of 3 members are healthy.");
        insta::assert_snapshot!(etcd(4, 3), @"False: etcd has 4 members, 3 of them healthy, but the cluster has 3 control-plane nodes.");
        let silent = etcd_healthy(1, Err("no node responds".to_owned()));
        assert_eq!(
            text(&silent),
            "False: etcd does not respond: no node responds."
        );
    }

    #[test]
    fn reports_certificates_a_month_before_they_expire() {
        let now = OffsetDateTime::from_unix_timestamp(1_800_000_000).unwrap();
        let check = |days| {
            let expiries = [
                ("the etcd CA", now + time::Duration::days(3650)),
                ("the Talos CA", now + time::Duration::days(days)),
            ];
            text(&certificates_valid(&expiries, now))
        };
        assert_eq!(
            check(31),
            "True: The certificate of the Talos CA expires first, on 2027-02-15."
        );
        assert_eq!(
            check(29),
            "False: The certificate of the Talos CA expires soon, on 2027-02-13."
        );
        assert_eq!(
            check(-1),
            "False: The certificate of the Talos CA expired on 2027-01-14."
        );
        assert_eq!(
            text(&certificates_valid(&[], now)),
            "Unknown: The certificates cannot be read."
        );
    }
}
