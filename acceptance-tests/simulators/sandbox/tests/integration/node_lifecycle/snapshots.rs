//! Snapshots of etcd, and nodes that recover from them.

use proto::talos::common::Data;

use super::*;

async fn recover(cluster: &Cluster, number: u8, snapshot: &[u8]) {
    let upload = Data {
        metadata: None,
        bytes: snapshot.to_vec(),
    }
    .encode_to_vec();
    cluster
        .wait_until("an upload", async || {
            cluster
                .machine(number, "EtcdRecover", upload.clone())
                .await
                .code
                == "OK"
        })
        .await;
    let request = wire::BootstrapRequest {
        recover_etcd: true,
        recover_skip_hash_check: false,
    }
    .encode_to_vec();
    cluster
        .wait_until("a bootstrap", async || {
            cluster
                .machine(number, "Bootstrap", request.clone())
                .await
                .code
                == "OK"
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_new_node_recovers_the_objects_of_a_snapshot() {
    let cluster = Cluster::new(175);
    cluster.start(10, cluster.config().as_bytes());
    cluster.bootstrap(10).await;
    cluster.is(10, "ready: true").await;
    let labels = || [("app".to_owned(), "web".to_owned())].into();
    cluster
        .host
        .with_kubernetes(&id(10), |kubernetes, _| {
            kubernetes.add_disruption_budget("shop", labels(), 1);
        })
        .expect("an API");
    let sent = cluster.machine(10, "EtcdSnapshot", Vec::new()).await;
    assert_eq!(sent.code, "OK");
    let parts = sent
        .messages
        .iter()
        .map(|message| Data::decode(message.clone()).expect("a part").bytes);
    let snapshot: Vec<u8> = parts.collect::<Vec<_>>().concat();
    assert_eq!(snapshot.len() % 512, 32, "it ends with a SHA-256");

    cluster.host.terminated(&id(10)).await;
    cluster.start(11, cluster.config().as_bytes());
    cluster.wait_until_reachable(11).await;
    recover(&cluster, 11, &snapshot).await;
    cluster.is(11, "ready: true").await;
    cluster
        .wait_until("the namespace", async || {
            let namespaces = cluster
                .host
                .with_kubernetes(&id(11), |kubernetes, _| kubernetes.namespaces());
            namespaces.is_some_and(|names| names.contains(&"shop".to_owned()))
        })
        .await;
    assert_eq!(
        cluster.machine(11, "Bootstrap", Vec::new()).await.code,
        "AlreadyExists"
    );
    assert_eq!(cluster.host.violations(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn etcd_refuses_a_damaged_snapshot() {
    let cluster = Cluster::new(176);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    recover(&cluster, 10, &[0; 544]).await;
    cluster
        .wait_until("a failure", async || !cluster.host.violations().is_empty())
        .await;
    assert!(cluster.host.violations()[0].contains("error recovering from the snapshot"));
}
