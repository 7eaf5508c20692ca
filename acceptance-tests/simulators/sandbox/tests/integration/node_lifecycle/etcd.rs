//! How nodes form an etcd cluster.

use std::time::Duration;

use prost::Message;
use proto::talos::machine::{self as wire};
use sandbox::nodes::Timing;

use super::{Cluster, id};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn control_plane_nodes_join_etcd_one_at_a_time() {
    // Long enough to observe each learner.
    let cluster = Cluster::with(
        65,
        &Timing {
            learner: Duration::from_secs(3),
            ..Timing::default()
        },
    );
    for number in [10, 11, 12] {
        cluster.start(number, cluster.config().as_bytes());
    }
    cluster.bootstrap(10).await;
    let most_learners = tokio::sync::Mutex::new(0);
    cluster
        .wait_until("three voters", async || {
            let members = cluster.members(10).await;
            let learners = members.iter().filter(|(_, learner, _)| *learner).count();
            let mut most = most_learners.lock().await;
            *most = learners.max(*most);
            members.len() == 3 && learners == 0
        })
        .await;
    assert_eq!(*most_learners.lock().await, 1);
    // No node joins while a member is down. After its removal, the next one does.
    cluster.host.power_off(&id(12));
    cluster.start(13, cluster.config().as_bytes());
    cluster.wait_until_reachable(13).await;
    let dead = cluster
        .members(10)
        .await
        .into_iter()
        .find(|(name, _, _)| name == "node-12")
        .expect("the dead one")
        .2;
    assert_eq!(cluster.members(10).await.len(), 3);
    let request = wire::EtcdRemoveMemberByIdRequest { member_id: dead }.encode_to_vec();
    assert_eq!(
        cluster
            .machine(10, "EtcdRemoveMemberByID", request)
            .await
            .code,
        "OK"
    );
    cluster
        .wait_until("the fourth", async || {
            let members = cluster.members(10).await;
            members
                .iter()
                .any(|(name, learner, _)| name == "node-13" && !learner)
        })
        .await;
    assert_eq!(cluster.host.violations(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn bootstrapping_two_nodes_is_a_violation() {
    // Slow enough for the second call to arrive before the first node has data.
    let cluster = Cluster::with(
        66,
        &Timing {
            etcd: Duration::from_secs(5),
            ..Timing::default()
        },
    );
    for number in [10, 11] {
        cluster.start(number, cluster.config().as_bytes());
        cluster.wait_until_reachable(number).await;
    }
    let (first, second) = tokio::join!(
        cluster.machine(10, "Bootstrap", Vec::new()),
        cluster.machine(11, "Bootstrap", Vec::new())
    );
    assert_eq!((first.code.as_str(), second.code.as_str()), ("OK", "OK"));
    cluster
        .wait_until("a violation", async || {
            !cluster.host.violations().is_empty()
        })
        .await;
}
