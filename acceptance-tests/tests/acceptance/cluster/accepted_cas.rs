//! Which clients and servers the nodes accept while their CAs differ. The order of a CA rotation
//! follows from these rules.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::kube_api::PodKind;
use serde_json::json;
use talos::client::{Clients, Identity};
use talos::config::MachineConfig;
use talos::kubernetes::KubernetesClient;
use talos::lifecycle::Operation;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use terraform_driver::Kind;
use test_support::versions::TALOS;
use tokio::time::Instant;

use crate::harness::assertions::cluster;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Returns an operation with the client certificates of `own`, which also trusts the servers of
/// `other`.
fn operation(own: &SecretsBundle, other: &SecretsBundle, api_server: &str) -> Operation<'static> {
    let lifetime = time::Duration::hours(1);
    let cas = other.ca_certificates();
    let talos = Identity::talos_admin(own, lifetime)
        .unwrap()
        .also_trusting(&cas.talos)
        .unwrap();
    let kubernetes = Identity::kubernetes_admin(own, lifetime)
        .unwrap()
        .also_trusting(&cas.kubernetes)
        .unwrap();
    Operation {
        talos: Clients::new(&talos).unwrap(),
        kubernetes: KubernetesClient::new(&format!("https://{api_server}:6443"), &kubernetes)
            .unwrap(),
        deadline: Instant::now() + Duration::from_mins(1),
        drain_timeout: Duration::from_mins(1),
        progress: &|_| {},
        blocked: &|_| {},
    }
}

#[acceptance]
async fn workers_accept_the_cas_that_trustd_had_when_they_last_asked(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(
        kind,
        &world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
        }),
    );
    workspace.apply().await.unwrap().succeeds();
    let nodes = world.nodes().unwrap();
    let state = cluster(&workspace).await;
    let field = |node: &str, name: &str| state["nodes"][node][name].as_str().unwrap().to_owned();
    let leader = field("control-plane-0", "private_ip");
    let worker = field("general-0", "private_ip");
    let config = |node: &str| nodes.config(&field(node, "instance_id")).unwrap();
    let old = SecretsBundle::from_machine_config(config("control-plane-0").as_bytes()).unwrap();
    let new = old.with_new_cas().unwrap();
    let as_old = || operation(&old, &new, &leader);
    let as_new = || operation(&new, &old, &leader);
    let set = async |node: &str, issuing: &SecretsBundle, accepted: Option<&SecretsBundle>| {
        let config =
            MachineConfig::parse(&config(node), &TalosVersion::parse(TALOS).unwrap()).unwrap();
        let config = config.with_cas(
            issuing,
            accepted.map(SecretsBundle::ca_certificates).as_slice(),
        );
        nodes
            .apply_config(&field(node, "instance_id"), config.to_yaml())
            .await
            .unwrap();
        as_new()
            .wait_for_kubelet(&field(node, "private_ip"))
            .await
            .unwrap();
        as_new().wait_for_static_pods(&leader).await.unwrap();
    };

    for name in ["operator-1", "web-1"] {
        let id = field("general-0", "instance_id");
        nodes
            .with_kubernetes(&id, |api, node| {
                api.add_pod("apps", name, node, PodKind::Plain, [].into());
            })
            .unwrap();
    }
    let token = json!({ "name": "token", "projected": { "sources": [{ "configMap": { "name": "kube-root-ca.crt" } }] } });
    kubernetes::patch(
        &workspace,
        "/api/v1/namespaces/apps/pods/operator-1",
        &json!({ "spec": { "volumes": [token] } }),
    )
    .await;

    set("control-plane-0", &old, Some(&new)).await;
    as_new().talos.node(&worker).version().await.unwrap_err();
    set("general-0", &old, Some(&new)).await;
    set("control-plane-0", &new, Some(&old)).await;
    as_old().kubernetes.nodes().await.unwrap();

    let evictions = || {
        world
            .ledger()
            .calls()
            .iter()
            .filter(|call| call.action.contains("evict"))
            .count()
    };
    for _ in 0..2 {
        as_new()
            .restart_pods_with_previous_ca(new.kubernetes_ca())
            .await
            .unwrap();
        assert_eq!(
            evictions(),
            3,
            "each kube-proxy and the operator restart once"
        );
    }

    set("general-0", &new, None).await;
    set("control-plane-0", &new, None).await;
    assert_eq!(
        as_old().kubernetes.nodes().await.unwrap_err().code(),
        Some(401)
    );
    as_old().talos.node(&leader).version().await.unwrap_err();
    as_old()
        .talos
        .node(&worker)
        .version()
        .await
        .expect("the worker has dropped the CA too early");
    set("general-0", &new, Some(&old)).await;
    as_old().talos.node(&worker).version().await.unwrap_err();
    world.assert_valid_nodes();
}
