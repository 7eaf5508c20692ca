//! Connections that a cluster cannot be repaired without. They are derived from the objects, so
//! that editing the table cannot hide their loss.

use std::net::Ipv4Addr;

use serde_json::{Value, json};

use super::cluster::{self, Cluster};
use super::oracle::{self, Connection, NODES, Port};
use super::workloads::Pod;
use super::{items, selector, text};

const API_SERVER: Port = Port::Tcp(6443);
const COREDNS: &str = "kube-system/coredns";
const PROMETHEUS: &str = "monitoring/prometheus";
const SOURCE_CONTROLLER: &str = "flux-system/source-controller";

fn assert_allowed(required: impl Fn(&Cluster) -> Vec<Connection>) {
    for cluster in cluster::all() {
        assert_allowed_by(
            cluster,
            &cluster::policies(cluster),
            &required(cluster),
            &cluster.name,
        );
    }
}

fn assert_allowed_by(
    cluster: &Cluster,
    policies: &[Value],
    required: &[Connection],
    context: &str,
) {
    assert!(!required.is_empty(), "{context}: nothing to check");
    let denied: Vec<String> = oracle::denied(cluster, policies, required)
        .iter()
        .map(ToString::to_string)
        .collect();
    assert!(
        denied.is_empty(),
        "{context}: denied:\n{}",
        denied.join("\n")
    );
}

fn to_api_server_and_dns(pod: &str) -> [Connection; 3] {
    [
        Connection::new(pod, "kube-apiserver", API_SERVER),
        Connection::new(pod, COREDNS, Port::Udp(53)),
        Connection::new(pod, COREDNS, Port::Tcp(53)),
    ]
}

fn to_url(cluster: &Cluster, pod: &str, url: &str) -> Connection {
    let (scheme, rest) = url.split_once("://").unwrap();
    let authority = rest.split('/').next().unwrap().rsplit('@').next().unwrap();
    let default_port = match scheme {
        "http" => "80",
        "ssh" => "22",
        _ => "443",
    };
    let (host, port) = authority
        .split_once(':')
        .unwrap_or((authority, default_port));
    let contains_host = |block: &&str| {
        host.parse::<Ipv4Addr>()
            .is_ok_and(|address| block.parse::<ipnet::Ipv4Net>().unwrap().contains(&address))
    };
    let destination = cluster
        .cidr_blocks()
        .into_iter()
        .find(contains_host)
        .unwrap_or("world");
    Connection::new(pod, destination, Port::Tcp(port.parse().unwrap()))
}

/// What Flux needs to download a commit and apply it.
fn flux_connections(cluster: &Cluster) -> Vec<Connection> {
    let instance = &cluster.object("FluxInstance", "flux-system", "flux")["spec"];
    let controllers = items(&instance["components"])
        .map(text)
        .chain(["flux-operator"]);
    let mut required: Vec<_> = controllers
        .flat_map(|name| to_api_server_and_dns(&format!("flux-system/{name}")))
        .collect();

    let sources = ["GitRepository", "HelmRepository", "OCIRepository"]
        .into_iter()
        .flat_map(|kind| cluster.of_kind(kind));
    let urls = sources
        .map(|source| &source["spec"]["url"])
        .chain([&instance["sync"]["url"]]);
    required.extend(urls.map(|url| to_url(cluster, SOURCE_CONTROLLER, text(url))));
    required.extend([
        Connection::new(
            "flux-system/kustomize-controller",
            SOURCE_CONTROLLER,
            Port::Tcp(9090),
        ),
        Connection::new(
            "flux-system/helm-controller",
            SOURCE_CONTROLLER,
            Port::Tcp(9090),
        ),
        Connection::new(COREDNS, "kube-apiserver", API_SERVER),
        // Talos' host DNS has one of these two identities.
        Connection::new(COREDNS, "host", Port::Udp(53)),
        Connection::new(COREDNS, "world", Port::Udp(53)),
    ]);
    required
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn flux_reaches_the_api_server_dns_and_git() {
    assert_allowed(flux_connections);
}

/// Allow rules add up, and a deny rule has the same effect alone. So if Flux works with each policy
/// alone, it works with any subset.
#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn flux_works_whichever_policy_arrives_first() {
    for cluster in cluster::all() {
        let policies = cluster::policies(cluster);
        let required = flux_connections(cluster);
        let can_affect_flux = |policy: &&Value| {
            ["", "flux-system", "kube-system"].contains(&text(&policy["metadata"]["namespace"]))
        };
        for policy in policies.iter().filter(can_affect_flux) {
            let context = format!(
                "{} with only {} {}",
                cluster.name,
                text(&policy["kind"]),
                text(&policy["metadata"]["name"])
            );
            assert_allowed_by(cluster, std::slice::from_ref(policy), &required, &context);
        }
    }
}

/// Returns the pods and ports behind a reference to a Service, as webhooks and APIServices have it.
fn backends<'c>(cluster: &'c Cluster, reference: &Value) -> Vec<(&'c Pod, u16)> {
    let namespace = text(&reference["namespace"]);
    let name = text(&reference["name"]);
    let service = &cluster.object("Service", namespace, name)["spec"];
    let number = reference["port"].as_u64().unwrap_or(443);
    let port = items(&service["ports"])
        .find(|port| port["port"] == number)
        .unwrap();
    let target = port.get("targetPort").unwrap_or(&port["port"]);
    let pods = cluster.pods.iter().filter(|pod| {
        pod.namespace == namespace && selector::has_labels(&pod.labels, &service["selector"])
    });
    let backends: Vec<_> = pods
        .filter_map(|pod| Some((pod, pod.port(target)?)))
        .collect();
    assert!(
        !backends.is_empty(),
        "{}: Service {namespace}/{name} has no pods",
        cluster.name
    );
    backends
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn the_api_server_reaches_every_webhook_and_aggregated_api() {
    assert_allowed(|cluster| {
        // Kyverno registers its webhooks when it starts.
        let kyverno = json!({"namespace": "kyverno", "name": "kyverno-svc"});
        let mut references = vec![&kyverno];
        for object in &cluster.objects {
            references.extend(
                items(&object["webhooks"]).map(|webhook| &webhook["clientConfig"]["service"]),
            );
            references.push(&object["spec"]["conversion"]["webhook"]["clientConfig"]["service"]);
        }
        references.extend(
            cluster
                .of_kind("APIService")
                .into_iter()
                .map(|api| &api["spec"]["service"]),
        );

        let rendered = references
            .into_iter()
            .filter(|one| one.is_object())
            .flat_map(|reference| backends(cluster, reference));
        let stand_ins = cluster
            .pods
            .iter()
            .filter(|pod| pod.stands_in_for.is_some());
        let servers =
            rendered.chain(stand_ins.filter_map(|pod| Some((pod, pod.port(&json!("webhook"))?))));
        servers
            .flat_map(|(pod, port)| {
                NODES.map(|node| Connection::new(node, &pod.id(), Port::Tcp(port)))
            })
            .collect()
    });
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn the_kubelet_reaches_every_probe() {
    assert_allowed(|cluster| {
        let mut required = Vec::new();
        for pod in cluster.pods.iter().filter(|pod| !pod.uses_host_network) {
            for probe in &pod.probe_ports {
                let port = pod
                    .port(probe)
                    .unwrap_or_else(|| panic!("{} has no port {probe}", pod.id()));
                required.push(Connection::new("host", &pod.id(), Port::Tcp(port)));
            }
        }
        required
    });
}

/// fdb-kubernetes-monitor reports to the operator through its pod's annotations, and the cluster
/// file has DNS names.
#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn foundationdb_pods_reach_the_api_server_and_dns() {
    assert_allowed(|cluster| {
        let servers = cluster
            .pods
            .iter()
            .filter(|pod| pod.labels["foundationdb.org/fdb-cluster-name"].is_string());
        servers
            .flat_map(|pod| to_api_server_and_dns(&pod.id()))
            .collect()
    });
}

fn scrapes(cluster: &Cluster, monitor: &Value) -> Vec<Connection> {
    let spec = &monitor["spec"];
    let namespace = &monitor["metadata"]["namespace"];
    let is_in_scope = |pod: &&Pod| match spec["namespaceSelector"]["matchNames"].as_array() {
        Some(names) => names.iter().any(|name| *name == pod.namespace),
        None => spec["namespaceSelector"]["any"] == true || *namespace == pod.namespace,
    };
    let title = format!(
        "{}: PodMonitor {}/{}",
        cluster.name,
        text(namespace),
        text(&monitor["metadata"]["name"])
    );
    let mut required = Vec::new();
    for pod in cluster
        .pods
        .iter()
        .filter(is_in_scope)
        .filter(|pod| selector::matches(&spec["selector"], &pod.labels))
    {
        let id = pod.id();
        let destinations = if pod.uses_host_network {
            NODES.to_vec()
        } else {
            vec![id.as_str()]
        };
        for endpoint in items(&spec["podMetricsEndpoints"]) {
            let port = endpoint.get("port").unwrap_or(&endpoint["portNumber"]);
            let port = pod
                .port(port)
                .unwrap_or_else(|| panic!("{title}: {id} has no port {port}"));
            required.extend(
                destinations
                    .iter()
                    .map(|to| Connection::new(PROMETHEUS, to, Port::Tcp(port))),
            );
        }
    }
    assert!(!required.is_empty(), "{title} selects no pods");
    required
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn prometheus_reaches_every_target() {
    assert_allowed(|cluster| {
        let kubelets = NODES.map(|node| Connection::new(PROMETHEUS, node, Port::Tcp(10250)));
        let pods = cluster
            .of_kind("PodMonitor")
            .into_iter()
            .flat_map(|monitor| scrapes(cluster, monitor));
        pods.chain(kubelets)
            .chain(to_api_server_and_dns(PROMETHEUS))
            .collect()
    });
}
