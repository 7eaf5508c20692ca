//! Whose name a kubeconfig has, and what gives it its permissions.

use acceptance_macros::acceptance;
use sandbox::ledger::Plane;
use serde_json::{Value as Json, json};
use talos::credentials::PROVIDER_USER;
use terraform_driver::Kind;

use crate::harness::assertions::credentials_with;
use crate::harness::kubernetes;
use crate::harness::world::World;

const BINDING: &str = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/inferadb-admins";

/// Returns the user of the last request to Kubernetes.
fn last_user(world: &World) -> String {
    let calls = world.ledger().calls();
    let last = calls.iter().rfind(|call| call.plane == Plane::Kubernetes);
    last.unwrap().detail["user"].as_str().unwrap().to_owned()
}

#[acceptance(every_cloud)]
async fn credentials_name_the_caller_and_lose_their_rights_with_the_binding(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(last_user(&world), PROVIDER_USER);

    let admin = credentials_with(&workspace, "kubeconfig", &[]).await;
    assert!(kubernetes::refusal(&admin).await.is_none());
    let name = last_user(&world);
    if world.cluster_id().contains("/aws/") {
        assert!(name.starts_with("arn:aws:"), "{name}");
    } else {
        assert_eq!(name, "sandbox@example.com");
    }

    kubernetes::patch(&workspace, BINDING, &json!({ "subjects": [] })).await;
    let refusal = kubernetes::refusal(&admin).await.unwrap().to_string();
    assert!(refusal.contains("forbidden"), "{refusal}");

    let options = ["--user=ada", "--group=system:masters"];
    let break_glass = credentials_with(&workspace, "kubeconfig", &options).await;
    assert!(kubernetes::refusal(&break_glass).await.is_none());
    assert_eq!(last_user(&world), "ada");

    let options = [
        "--oidc-issuer-url=https://example.com",
        "--oidc-client-id=a",
    ];
    let shared = credentials_with(&workspace, "kubeconfig", &options).await;
    assert!(
        shared.contains("oidc-login") && !shared.contains("client-key-data"),
        "{shared}"
    );
    let options = [&options[..], &["--output=shared", "--json"]].concat();
    let summary = credentials_with(&workspace, "kubeconfig", &options).await;
    assert_eq!(summary.parse::<Json>().unwrap()["oidc"], true);

    // kubectl renews the certificate in a shell that may not have the project.
    if world.cluster_id().contains("/gcp/") {
        let renewing = credentials_with(&workspace, "kubeconfig", &["--renew"]).await;
        let renewing: Json = serde_saphyr::from_str(&renewing).unwrap();
        let variables = &renewing["users"][0]["user"]["exec"]["env"];
        assert_eq!(variables[0]["name"], "GOOGLE_PROJECT");
    }
}
