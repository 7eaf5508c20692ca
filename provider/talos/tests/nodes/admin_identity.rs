//! Admin identities, which are signed with a cluster's secrets, against servers with the CAs from
//! its machine config.

use base64::{Engine, prelude::BASE64_STANDARD};
use proto::talos::machine as wire;
use serde_json::Value;
use talos::{
    client::{Client, ErrorKind, Identity},
    config::{ClusterInput, NodeInput, Role, generate},
    kubernetes,
    secrets::SecretsBundle,
    version::{KubernetesVersion, TalosVersion},
};
use time::Duration;

use crate::{
    certificate_authority::CertificateAuthority,
    kubernetes_api::FakeKubernetesApi,
    node::{FakeNode, GrpcResponse},
};

const LIFETIME: Duration = Duration::minutes(5);

/// Returns the secrets of a new cluster, and the CAs of the Talos and Kubernetes APIs from its
/// machine config.
fn cluster() -> (SecretsBundle, CertificateAuthority, CertificateAuthority) {
    let talos_version = TalosVersion::parse("v1.13.9").unwrap();
    let bundle = SecretsBundle::generate().unwrap();
    let input = ClusterInput {
        cluster_name: "test".to_owned(),
        endpoint: "https://127.0.0.1:6443".to_owned(),
        contract: talos_version.clone(),
        kubernetes_version: KubernetesVersion::parse("1.35.4").unwrap(),
        talos_version,
        pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
        service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
        cert_sans: Vec::new(),
        schedule_on_control_planes: false,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: false,
    };
    let config = generate(&bundle, &input, &NodeInput::new(Role::ControlPlane)).unwrap();
    let documents: Vec<Value> = serde_saphyr::from_multiple(config.to_yaml()).unwrap();
    let ca = |section: &str| {
        let text = |name: &str| {
            let encoded = documents[0][section]["ca"][name].as_str().unwrap();
            String::from_utf8(BASE64_STANDARD.decode(encoded).unwrap()).unwrap()
        };
        CertificateAuthority::from_pem(text("crt"), &text("key"))
    };
    let talos = ca("machine");
    let kubernetes = ca("cluster");
    (bundle, talos, kubernetes)
}

fn version() -> GrpcResponse {
    let version = wire::VersionInfo {
        tag: "v1.13.9".to_owned(),
        ..Default::default()
    };
    GrpcResponse::message(&wire::VersionResponse {
        messages: vec![wire::Version {
            version: Some(version),
            ..Default::default()
        }],
    })
}

#[tokio::test]
async fn admin_identities_work_only_for_their_own_cluster() {
    let (bundle, talos, kubernetes) = cluster();
    let node = FakeNode::start(&talos, |_, _| version()).await;
    let admin = Identity::talos_admin(&bundle, LIFETIME).unwrap();
    let client = Client::new(&node.address, &admin).unwrap();
    assert_eq!(client.version().await.unwrap(), "v1.13.9");

    let admin = Identity::kubernetes_admin(&bundle, LIFETIME).unwrap();
    let api = FakeKubernetesApi::with_ca(&kubernetes, &admin, Vec::new()).await;
    api.client.ready().await.unwrap();

    let (_, other_talos, other_kubernetes) = cluster();
    let node = FakeNode::start(&other_talos, |_, _| version()).await;
    let client = Client::new(
        &node.address,
        &Identity::talos_admin(&bundle, LIFETIME).unwrap(),
    )
    .unwrap();
    let error = client.version().await.unwrap_err();
    assert!(matches!(error.kind, ErrorKind::Untrusted(_)), "{error}");
    let api = FakeKubernetesApi::with_ca(&other_kubernetes, &admin, Vec::new()).await;
    let error = api.client.ready().await.unwrap_err();
    assert!(
        matches!(error, kubernetes::Error::Untrusted { .. }),
        "{error}"
    );
}
