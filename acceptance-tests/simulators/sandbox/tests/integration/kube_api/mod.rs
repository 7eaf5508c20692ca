//! The simulated kube-apiserver, over TLS and HTTP.
//!
//! Each test has its own loopback address, because the port is always 6443.

mod access;
mod fixture;

use std::collections::BTreeMap;
use std::sync::Arc;

use http::StatusCode;
use http_body_util::BodyExt;
use sandbox::kube_api::{PORT, PodKind, ServingIdentity, serve};
use sandbox::ledger::{Fault, Injection, Matcher};
use serde_json::{Value as Json, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use self::fixture::{LIMIT, TestCluster, names, registration};

#[tokio::test]
async fn pages_of_a_list_contain_every_object_once() {
    let test = TestCluster::new(4).await;
    let mut client = test.admin().await;
    let (_, whole) = client.get("/api/v1/pods").await;
    let mut paged = Vec::new();
    let mut token = String::new();
    loop {
        let (_, page) = client
            .get(&format!("/api/v1/pods?limit=2&continue={token}"))
            .await;
        assert!(names(&page).len() <= 2);
        paged.extend(names(&page).into_iter().map(str::to_owned));
        match page["metadata"]["continue"].as_str() {
            Some(next) => next.clone_into(&mut token),
            None => break,
        }
    }
    assert_eq!(paged, names(&whole));
    assert_eq!(
        paged.len(),
        5,
        "two kube-proxy and three static pods: {paged:?}"
    );
}

#[tokio::test]
async fn a_cordon_remains_when_the_kubelet_registers_again() {
    let test = TestCluster::new(5).await;
    let mut client = test.admin().await;
    let cordon = json!({ "spec": { "unschedulable": true } });
    let (status, node) = client
        .patch("/api/v1/nodes/worker-1", "merge-patch", cordon)
        .await;
    assert_eq!(
        (status, &node["spec"]["unschedulable"]),
        (StatusCode::OK, &json!(true))
    );
    let mut again = registration("worker-1", &[]);
    again.kubelet_version = "v1.36.0".to_owned();
    test.cluster.register_node(again);
    let (_, later) = client.get("/api/v1/nodes/worker-1").await;
    assert_eq!(later["spec"]["unschedulable"], true);
    assert_eq!(later["metadata"]["uid"], node["metadata"]["uid"]);
    assert_eq!(later["status"]["nodeInfo"]["kubeletVersion"], "v1.36.0");
    let (_, pods) = client
        .get("/api/v1/pods?fieldSelector=spec.nodeName%3Dworker-1")
        .await;
    assert_eq!(names(&pods).len(), 1, "no second kube-proxy");

    let taint = json!([{ "op": "add", "path": "/spec/taints", "value": [{ "key": "a", "effect": "NoSchedule" }] }]);
    assert_eq!(
        client
            .patch("/api/v1/nodes/worker-1", "json-patch", taint)
            .await
            .1["spec"]["taints"][0]["key"],
        "a"
    );
    // This endpoint ignores the status.
    let lie = json!({ "status": { "nodeInfo": { "kubeletVersion": "v9" } }, "spec": { "unschedulable": null } });
    let (_, node) = client
        .patch("/api/v1/nodes/worker-1", "strategic-merge-patch", lie)
        .await;
    assert_eq!(
        (
            &node["status"]["nodeInfo"]["kubeletVersion"],
            &node["spec"]["unschedulable"]
        ),
        (&json!("v1.36.0"), &Json::Null)
    );
    assert_eq!(
        client
            .patch("/api/v1/nodes/worker-1", "apply-patch", json!({}))
            .await
            .0,
        415
    );
}

#[tokio::test]
async fn rejects_updates_of_outdated_objects() {
    let test = TestCluster::new(6).await;
    let mut client = test.admin().await;
    let (_, mut node) = client.get("/api/v1/nodes/worker-1").await;
    test.cluster.set_ready(
        "worker-1",
        false,
        "NodeStatusUnknown",
        "Kubelet stopped posting node status.",
    );
    assert_eq!(test.cluster.is_ready("worker-1"), Some(false));
    node["metadata"]["labels"]["a"] = json!("b");
    let (status, refused) = client
        .call("PUT", "/api/v1/nodes/worker-1", "application/json", &node)
        .await;
    assert_eq!(
        (status, &refused["reason"]),
        (StatusCode::CONFLICT, &json!("Conflict"))
    );
    let (_, mut node) = client.get("/api/v1/nodes/worker-1").await;
    assert_eq!(node["status"]["conditions"][0]["status"], "Unknown");
    node["metadata"]["labels"]["a"] = json!("b");
    assert_eq!(
        client
            .call("PUT", "/api/v1/nodes/worker-1", "application/json", &node)
            .await
            .0,
        200
    );
}

#[tokio::test]
async fn deleting_a_node_checks_the_uid_precondition() {
    let test = TestCluster::new(7).await;
    let mut client = test.admin().await;
    let uid = client.get("/api/v1/nodes/worker-1").await.1["metadata"]["uid"].clone();
    let delete = |uid: &Json| json!({ "preconditions": { "uid": uid } });
    let (status, refused) = client
        .call(
            "DELETE",
            "/api/v1/nodes/worker-1",
            "application/json",
            &delete(&json!("another")),
        )
        .await;
    assert_eq!(
        (status, &refused["reason"]),
        (StatusCode::CONFLICT, &json!("Conflict"))
    );
    assert_eq!(test.cluster.is_ready("worker-1"), Some(true));
    let (status, done) = client
        .call(
            "DELETE",
            "/api/v1/nodes/worker-1",
            "application/json",
            &delete(&uid),
        )
        .await;
    assert_eq!(
        (status, &done["status"], &done["details"]["uid"]),
        (StatusCode::OK, &json!("Success"), &uid)
    );
    assert_eq!(test.cluster.node_names(), ["cp-1"]);
    assert_eq!(client.get("/api/v1/nodes/worker-1").await.0, 404);
    test.cluster.register_node(registration("worker-1", &[]));
    assert_ne!(
        client.get("/api/v1/nodes/worker-1").await.1["metadata"]["uid"],
        uid,
        "a new node"
    );
}

#[tokio::test]
async fn watches_return_existing_objects_and_then_changes() {
    let test = TestCluster::new(8).await;
    let mut client = test.admin().await;
    let watch = "/api/v1/nodes?watch=1&labelSelector=pool%3Da";
    let mut body = client
        .send("GET", watch, "application/json", &Json::Null)
        .await
        .unwrap()
        .into_body();
    let mut text = String::new();
    let mut next = async || {
        while !text.contains('\n') {
            let frame = tokio::time::timeout(LIMIT, body.frame())
                .await
                .unwrap()
                .unwrap()
                .unwrap();
            text.push_str(std::str::from_utf8(&frame.into_data().unwrap()).unwrap());
        }
        let (line, rest) = text
            .split_once('\n')
            .map(|(line, rest)| (line.to_owned(), rest.to_owned()))
            .unwrap();
        text = rest;
        let event: Json = serde_json::from_str(&line).unwrap();
        format!(
            "{} {}",
            event["type"].as_str().unwrap(),
            event["object"]["metadata"]["name"].as_str().unwrap()
        )
    };
    let labelled = |name: &str| {
        let mut node = registration(name, &[]);
        node.labels.insert("pool".to_owned(), "a".to_owned());
        node
    };
    test.cluster.register_node(labelled("worker-2"));
    assert_eq!(next().await, "ADDED worker-2");
    test.cluster
        .set_ready("worker-2", false, "KubeletNotReady", "");
    test.cluster
        .set_ready("worker-1", false, "KubeletNotReady", "");
    assert_eq!(next().await, "MODIFIED worker-2");
    let unlabel = json!({ "metadata": { "labels": { "pool": null } } });
    client
        .patch("/api/v1/nodes/worker-2", "merge-patch", unlabel)
        .await;
    assert_eq!(next().await, "DELETED worker-2", "it left the selection");

    // With the version of a list, the watch only returns later changes.
    let version = client.get("/api/v1/nodes").await.1["metadata"]["resourceVersion"]
        .as_str()
        .unwrap()
        .to_owned();
    client
        .call(
            "DELETE",
            "/api/v1/nodes/worker-1",
            "application/json",
            &Json::Null,
        )
        .await;
    let (_, first) = client
        .get(&format!(
            "/api/v1/nodes?watch=true&timeoutSeconds=1&resourceVersion={version}"
        ))
        .await;
    assert_eq!(
        (&first["type"], &first["object"]["metadata"]["name"]),
        (&json!("DELETED"), &json!("worker-1"))
    );
}

#[tokio::test]
async fn evictions_respect_budgets_and_pods_have_owners() {
    let test = TestCluster::new(9).await;
    let app: BTreeMap<String, String> = [("app".to_owned(), "web".to_owned())].into();
    for pod in ["web-1", "web-2"] {
        test.cluster
            .add_pod("shop", pod, "worker-1", PodKind::Plain, app.clone());
    }
    test.cluster.add_disruption_budget("shop", app.clone(), 1);
    let mut client = test.admin().await;
    assert_eq!(client.evict("shop", "web-1").await.0, 201);
    let (status, blocked) = client.evict("shop", "web-2").await;
    assert_eq!(
        (status, &blocked["details"]["causes"][0]["reason"]),
        (StatusCode::TOO_MANY_REQUESTS, &json!("DisruptionBudget"))
    );
    let web = "/api/v1/namespaces/shop/pods/web-1";
    assert!(
        client.get(web).await.1["metadata"]["deletionTimestamp"].is_string(),
        "the pod terminates until its kubelet has stopped it"
    );
    let at_once = json!({ "gracePeriodSeconds": 0 });
    assert_eq!(
        client
            .call("DELETE", web, "application/json", &at_once)
            .await
            .0,
        200
    );
    assert_eq!(
        names(&client.get("/api/v1/namespaces/shop/pods").await.1),
        ["web-2"]
    );
    test.cluster.add_disruption_budget("shop", app, 1);
    assert_eq!(client.evict("shop", "web-2").await.0, 201);
    assert_eq!(client.evict("shop", "web-1").await.0, 404);
    assert_eq!(
        test.ledger
            .count(&Matcher::action("create pods/eviction").with("name", "web-2")),
        2
    );

    let (_, pods) = client
        .get("/api/v1/namespaces/kube-system/pods?fieldSelector=spec.nodeName%3Dcp-1")
        .await;
    let kinds: Vec<&str> = (pods["items"].as_array().unwrap().iter())
        .map(|pod| {
            pod["metadata"]["ownerReferences"][0]["kind"]
                .as_str()
                .unwrap()
        })
        .collect();
    assert_eq!(kinds, ["Node", "Node", "DaemonSet", "Node"]);
    let mirror =
        |pod: &Json| pod["metadata"]["annotations"]["kubernetes.io/config.mirror"].is_string();
    assert_eq!(
        pods["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|pod| mirror(pod))
            .count(),
        3
    );
    assert_eq!(
        client.evict("kube-system", "kube-scheduler-cp-1").await.0,
        201
    );
}

#[tokio::test]
async fn calls_with_lost_responses_take_effect_and_faults_do_not() {
    let test = TestCluster::new(10).await;
    let mut client = test.admin().await;
    test.ledger.inject(
        Matcher::action("patch nodes"),
        Injection::Fault(Fault::Throttle),
        Some(1),
    );
    let cordon = json!({ "spec": { "unschedulable": true } });
    assert_eq!(
        client
            .patch("/api/v1/nodes/worker-1", "merge-patch", cordon.clone())
            .await
            .0,
        429
    );
    assert_eq!(
        client.get("/api/v1/nodes/worker-1").await.1["spec"]["unschedulable"],
        Json::Null
    );
    test.ledger.inject(
        Matcher::action("patch nodes"),
        Injection::LoseAnswer,
        Some(1),
    );
    let lost = client
        .send(
            "PATCH",
            "/api/v1/nodes/worker-1",
            "application/merge-patch+json",
            &cordon,
        )
        .await;
    assert!(lost.is_err());
    assert!(
        client
            .send("GET", "/readyz", "application/json", &Json::Null)
            .await
            .is_err(),
        "the connection is gone"
    );
    let mut client = test.admin().await;
    assert_eq!(
        client.get("/api/v1/nodes/worker-1").await.1["spec"]["unschedulable"],
        true
    );
}

#[tokio::test]
async fn responds_to_plain_http_with_an_error() {
    let test = TestCluster::new(11).await;
    let mut stream = TcpStream::connect((test.address, PORT)).await.unwrap();
    stream
        .write_all(b"GET /readyz HTTP/1.1\r\nHost: x\r\n\r\n")
        .await
        .unwrap();
    let mut answer = String::new();
    // The server may reset the connection after its response, because it did not read the request.
    let _ = tokio::time::timeout(LIMIT, stream.read_to_string(&mut answer))
        .await
        .unwrap();
    assert!(
        answer.starts_with("HTTP/1.0 400 Bad Request\r\n"),
        "{answer}"
    );
    assert!(
        answer.ends_with("\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"),
        "{answer}"
    );
}

#[tokio::test]
async fn stopping_closes_the_port_and_all_connections() {
    let test = TestCluster::new(12).await;
    let mut client = test.admin().await;
    let watch = client
        .send(
            "GET",
            "/api/v1/nodes?watch=1",
            "application/json",
            &Json::Null,
        )
        .await
        .unwrap();
    test.stop.cancel();
    assert!(
        tokio::time::timeout(LIMIT, watch.into_body().collect())
            .await
            .unwrap()
            .is_err(),
        "cut, not ended"
    );
    // The port closes in the background.
    let closed = async { while TcpStream::connect((test.address, PORT)).await.is_ok() {} };
    tokio::time::timeout(LIMIT, closed).await.unwrap();
    let identity = ServingIdentity {
        accepted_cas: Vec::new(),
        ca_certificate_pem: test.authority.pem.clone(),
        ca_key_pem: test.authority.key_pem(),
        names: vec![test.address.to_string()],
        version: "v1.35.4".to_owned(),
    };
    let again = CancellationToken::new();
    let _end = again.clone().drop_guard();
    serve(
        Arc::clone(&test.cluster),
        &[test.address],
        identity.clone(),
        again.clone(),
    )
    .await
    .unwrap();
    let taken = serve(Arc::clone(&test.cluster), &[test.address], identity, again).await;
    assert_eq!(taken.unwrap_err().kind(), std::io::ErrorKind::AddrInUse);
    let mut client = test.admin().await;
    assert_eq!(client.get("/readyz").await.0, 200);
}
