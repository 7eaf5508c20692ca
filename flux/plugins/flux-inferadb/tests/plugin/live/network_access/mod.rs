//! Evaluates the network policies of all clusters with Cilium's policy engine, and compares the
//! result with docs/reference/network-policies.md.
//!
//! `workloads` and `operators` find the pods, `table` reads the page, and `essentials` has the
//! connections that a cluster cannot be repaired without.

mod cluster;
mod essentials;
mod operators;
mod oracle;
mod selector;
mod table;
mod workloads;

use std::collections::BTreeSet;

use serde_json::{Value, json};

use cluster::{Cluster, METADATA_SERVICE};
use oracle::{Connection, Port};
use table::Table;

/// Returns the items of a list, or none if the value is missing.
fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn policies_allow_exactly_what_the_table_lists() {
    let table = &Table::read();
    let differences: Vec<String> = std::thread::scope(|scope| {
        let compare =
            |cluster| scope.spawn(move || table.compare(cluster, &cluster::policies(cluster)));
        let threads: Vec<_> = cluster::all().iter().map(compare).collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap())
            .collect()
    });
    assert!(
        differences.is_empty(),
        "Correct the policies or docs/reference/network-policies.md:\n{}",
        differences.join("\n")
    );
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn the_table_names_only_workloads_that_exist() {
    assert_eq!(
        Table::read().unused_names(cluster::all()),
        Vec::<String>::new()
    );
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn the_page_lists_the_workloads_of_charts_that_are_not_rendered() {
    let stand_ins = cluster::all().iter().flat_map(|cluster| &cluster.pods);
    let actual: BTreeSet<_> = stand_ins
        .filter_map(|pod| Some((pod.stands_in_for.clone()?, pod.id())))
        .collect();
    assert_eq!(table::not_checked(), actual);
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn no_policy_can_open_the_metadata_service() {
    for cluster in cluster::all() {
        let mut policies = cluster::policies(cluster);
        policies.push(json!({
            "apiVersion": "cilium.io/v2", "kind": "CiliumClusterwideNetworkPolicy", "metadata": {"name": "allow-everything"},
            "spec": {"endpointSelector": {}, "egress": [{"toEntities": ["all"]}, {"toCIDR": [METADATA_SERVICE]}]},
        }));
        let (on_host, pods): (Vec<_>, Vec<_>) =
            cluster.pods.iter().partition(|pod| pod.uses_host_network);
        assert!(
            on_host.iter().all(|pod| pod.namespace == "kube-system"),
            "{}",
            cluster.name
        );
        let targets = [
            (METADATA_SERVICE, 80),
            (METADATA_SERVICE, 443),
            ("world", 80),
        ];
        let connections: Vec<_> = pods
            .iter()
            .flat_map(|pod| {
                targets.map(|(to, port)| Connection::new(&pod.id(), to, Port::Tcp(port)))
            })
            .collect();
        let denied = oracle::denied(cluster, &policies, &connections);
        for connection in &connections {
            assert_eq!(
                denied.contains(&connection),
                connection.to == METADATA_SERVICE,
                "{}: {connection}",
                cluster.name
            );
        }
    }
}

fn change_policy(
    cluster: &Cluster,
    namespace: &str,
    name: &str,
    change: impl Fn(&mut Value),
) -> Vec<Value> {
    let mut policies = cluster::policies(cluster);
    let is_match = |policy: &&mut Value| {
        policy["metadata"]["namespace"] == namespace && policy["metadata"]["name"] == name
    };
    change(policies.iter_mut().find(is_match).unwrap());
    policies
}

#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn a_removed_rule_and_a_widened_rule_are_noticed() {
    let table = Table::read();
    let cluster = cluster::named("dev-local");

    let removed = change_policy(cluster, "envoy-gateway-system", "valkey", |policy| {
        policy["spec"]["ingress"] = json!([]);
    });
    let expected = "dev-local: denied, but in the table: envoy-gateway-system/envoy-ratelimit -> \
                    envoy-gateway-system/valkey: 6379";
    assert_eq!(table.compare(cluster, &removed), [expected]);

    let widened = change_policy(cluster, "cert-manager", "allow-webhook", |policy| {
        policy["spec"]["ingress"][0]["fromEntities"]
            .as_array_mut()
            .unwrap()
            .push(json!("world"));
    });
    let line = |from| {
        format!(
            "dev-local: allowed, but not in the table: {from} -> \
             cert-manager/cert-manager-webhook: 10250"
        )
    };
    assert_eq!(
        table.compare(cluster, &widened),
        ["10.5.255.250/32", METADATA_SERVICE, "world"].map(line)
    );
}

/// Otherwise, the results of network-oracle would not apply to our clusters.
#[test]
#[ignore = "needs kustomize, helm, charts, network-oracle"]
fn cilium_has_the_options_that_the_oracle_assumes() {
    for cluster in cluster::all() {
        let options = &cluster.object("ConfigMap", "kube-system", "cilium-config")["data"];
        for (option, value) in [
            ("allow-localhost", Value::Null),
            ("cluster-name", json!("default")),
            ("enable-host-firewall", json!("false")),
            ("enable-ipv6", json!("false")),
            ("enable-k8s-networkpolicy", json!("true")),
            ("enable-non-default-deny-policies", json!("true")),
            ("enable-policy", json!("default")),
            ("labels", Value::Null),
            ("policy-audit-mode", Value::Null),
            ("policy-cidr-match-mode", Value::Null),
        ] {
            assert_eq!(options[option], value, "{}: {option}", cluster.name);
        }
    }
}
