//! Procedures can run in spawned tasks: this file compiles only if their futures are `Send`.

use talos::lifecycle::{NodeReadiness, Operation};

fn assert_send(_: impl Future + Send) {}

#[allow(dead_code)]
fn all_procedures(operation: &Operation<'_>, nodes: &[String]) {
    assert_send(operation.wait_for_talos_api(nodes));
    assert_send(operation.node_names(nodes));
    assert_send(operation.bootstrap("a"));
    assert_send(operation.etcd_snapshot(&[]));
    assert_send(operation.is_etcd_bootstrapped(nodes));
    assert_send(operation.wait_for_voters(nodes, nodes));
    assert_send(operation.wait_for_quorum_without(nodes, "a"));
    assert_send(operation.restart_pods_with_previous_ca(""));
    assert_send(operation.remove_etcd_member(nodes, 1));
    assert_send(operation.wait_for_machines(nodes, NodeReadiness::Ready));
    assert_send(operation.wait_for_kubernetes_api());
    assert_send(operation.wait_for_kubernetes_nodes(nodes, NodeReadiness::Ready));
    assert_send(operation.wait_for_healthy_cluster(nodes, nodes, NodeReadiness::Ready));
    assert_send(operation.replace_config("a", ""));
    assert_send(operation.stage_config("a", ""));
    assert_send(operation.reboot_node("a"));
    assert_send(operation.drain("a"));
    assert_send(operation.delete_kubernetes_node("a", "uid"));
}
