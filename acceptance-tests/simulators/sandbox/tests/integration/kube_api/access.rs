//! Who can read what.

use http::StatusCode;
use rcgen::ExtendedKeyUsagePurpose;
use sandbox::ledger::{Matcher, Outcome, Plane};
use serde_json::json;

use super::fixture::{Authority, TestCluster, names};

#[tokio::test]
async fn unauthenticated_requests_return_401() {
    let test = TestCluster::new(1).await;
    let other = Authority::new();
    let wrong_authority = other.admin();
    let wrong_usage = test
        .authority
        .sign("system:masters", ExtendedKeyUsagePurpose::ServerAuth);
    for identity in [None, Some(wrong_authority), Some(wrong_usage)] {
        let mut client = test.client(identity).await;
        for path in ["/readyz", "/version", "/api/v1/nodes"] {
            let (status, body) = client.get(path).await;
            assert_eq!(status, 401, "{path}");
            // Recorded from real nodes.
            let recorded = r#"{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"Unauthorized","reason":"Unauthorized","code":401}"#;
            assert_eq!(body.to_string(), recorded);
        }
    }
    let failed = Outcome::Failed("Unauthorized".to_owned());
    assert!(
        test.ledger
            .calls()
            .iter()
            .all(|call| call.plane == Plane::Kubernetes && call.outcome == failed)
    );
    assert_eq!(
        test.ledger
            .count(&Matcher::action("GET /readyz").on("kube-apiserver")),
        3
    );
}

#[tokio::test]
async fn users_without_permissions_can_read_health_only() {
    let test = TestCluster::new(2).await;
    let identity = test
        .authority
        .sign("system:nobodies", ExtendedKeyUsagePurpose::ClientAuth);
    let mut client = test.client(Some(identity)).await;
    assert_eq!(client.get("/readyz").await, (StatusCode::OK, json!("ok")));
    let (status, body) = client.get("/api/v1/nodes").await;
    assert_eq!(
        (status, &body["reason"]),
        (StatusCode::FORBIDDEN, &json!("Forbidden"))
    );
    let message = r#"nodes is forbidden: User "somebody" cannot list resource "nodes" in API group "" at the cluster scope"#;
    assert_eq!(body["message"], message);
}

#[tokio::test]
async fn admins_can_read_health_version_discovery_and_nodes() {
    let test = TestCluster::new(3).await;
    let mut client = test.admin().await;
    assert_eq!(client.get("/readyz").await, (StatusCode::OK, json!("ok")));
    let (_, version) = client.get("/version").await;
    assert_eq!(
        (&version["gitVersion"], &version["minor"]),
        (&json!("v1.35.4"), &json!("35"))
    );
    assert_eq!(client.get("/api/v1").await.1["kind"], "APIResourceList");
    let (_, nodes) = client.get("/api/v1/nodes").await;
    assert_eq!(names(&nodes), ["cp-1", "worker-1"]);
    let selector = "/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fcontrol-plane";
    assert_eq!(names(&client.get(selector).await.1), ["cp-1"]);
    assert_eq!(
        names(
            &client
                .get("/api/v1/nodes?fieldSelector=metadata.name%3Dworker-1")
                .await
                .1
        ),
        ["worker-1"]
    );
    let (status, missing) = client.get("/api/v1/nodes/ghost").await;
    assert_eq!(
        (status, &missing["message"]),
        (StatusCode::NOT_FOUND, &json!("nodes \"ghost\" not found"))
    );
    assert_eq!(
        client.get("/nowhere").await,
        (StatusCode::NOT_FOUND, json!("404 page not found\n"))
    );
}
