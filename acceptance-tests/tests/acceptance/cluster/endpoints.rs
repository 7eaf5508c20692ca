//! The name of the Kubernetes API, and a new address behind it.

use acceptance_macros::acceptance;
use terraform_driver::Kind;
use test_support::versions::{PREVIOUS_KUBERNETES, TALOS};

use crate::harness::assertions::{cluster, credentials, valid_configs};
use crate::harness::imports::assert_state_is_a_configuration;
use crate::harness::world::World;

#[acceptance(slow)]
async fn clients_get_the_dns_name(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    // The names do not resolve, so an apply that used one would fail.
    for name in [Some("a.example.invalid"), Some("b.example.invalid"), None] {
        let extra = format!(
            "credentials_in_state = true\napi_hostname = {}",
            serde_json::json!(name)
        );
        workspace
            .write("main.tf", &world.two_nodes(&extra).hcl())
            .unwrap();
        workspace.apply().await.unwrap().succeeds();
        let state = cluster(&workspace).await;
        let host = name.or(state["talos_endpoint"].as_str()).unwrap();
        let url = format!("https://{host}:6443");
        assert_eq!(state["endpoint"], url);
        assert!(state["kubeconfig"].as_str().unwrap().contains(&url));
        assert!(credentials(&workspace, "kubeconfig").await.contains(&url));
        let node = state["nodes"]["control-plane-0"]["instance_id"]
            .as_str()
            .unwrap();
        let config = world.nodes().unwrap().config(node).unwrap();
        assert!(
            config
                .replace(['"', '\''], "")
                .contains(&format!("- {host}\n")),
            "the certificates are not for {host}"
        );
        assert_eq!(
            workspace.plan().await.unwrap().is_empty_plan().warnings(),
            []
        );
    }
    assert_eq!(
        world.nodes().unwrap().refused_tokens(),
        Vec::<String>::new()
    );
}

async fn replace_load_balancer(kind: Kind, talos: &str, has_integration: bool) {
    let world = World::start().await;
    let extra = if has_integration {
        world.cloud().integration()
    } else {
        "api_hostname = \"k8s.example.invalid\""
    };
    let configuration = world.two_nodes(extra).with_cluster(|it| {
        it.talos_version = talos.to_owned();
        it.kubernetes_version = PREVIOUS_KUBERNETES.to_owned();
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    for _ in 0..2 {
        let before = cluster(&workspace).await;
        world.delete_api_load_balancer().await;
        workspace.apply().await.unwrap().succeeds();
        assert_ne!(
            cluster(&workspace).await["talos_endpoint"],
            before["talos_endpoint"]
        );
    }
    assert_eq!(
        world.nodes().unwrap().refused_tokens(),
        Vec::<String>::new()
    );
    valid_configs(&world);
    let imported = cluster(&assert_state_is_a_configuration(&workspace).await).await;
    let original = cluster(&workspace).await;
    for attribute in ["endpoint", "original_endpoint"] {
        assert_eq!(imported[attribute], original[attribute]);
    }
}

#[acceptance(slow)]
async fn tokens_survive_a_new_load_balancer(kind: Kind) {
    Box::pin(replace_load_balancer(kind, TALOS, false)).await;
}

#[acceptance(slow)]
async fn tokens_survive_with_each_form_of_the_config(kind: Kind) {
    for (talos, has_integration) in [("v1.14.1", true), ("v1.13.9", true), ("v1.13.9", false)] {
        Box::pin(replace_load_balancer(kind, talos, has_integration)).await;
    }
}
