//! etcd on a control-plane node: bootstraps or joins a cluster, first as a learner.

use std::sync::Arc;

use tokio::time::sleep;

use super::{crash_loop, kube_apiserver, recovery, static_pods};
use crate::ledger::Ledger;
use crate::nodes::registry;
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{EtcdCluster, EtcdData, Health, Member, Node, State};

enum Action {
    /// Start the member whose data is on the disk.
    Start(EtcdData),
    /// Fail, because the member on the disk was removed.
    Fail,
    Bootstrap,
    Join(usize),
}

fn next_action(state: &State, id: &str) -> Option<Action> {
    let node = state.nodes.get(id)?;
    if let Some(data) = node.disk.etcd {
        let is_member = state.etcd[data.cluster].member(data.member).is_some();
        return Some(if is_member {
            Action::Start(data)
        } else {
            Action::Fail
        });
    }
    if node.bootstrapping {
        return Some(Action::Bootstrap);
    }
    // A node that left the cluster does not join again before a reboot.
    if node
        .service("etcd")
        .is_some_and(|etcd| etcd.state == "Finished")
    {
        return None;
    }
    state
        .etcd_with_quorum(&node.cluster_key()?)
        .map(Action::Join)
}

/// Runs etcd during one boot.
pub(crate) async fn run(runtime: Arc<Runtime>, id: String, boot: u64) {
    let state = &runtime.state;
    let timing = runtime.timing;
    // Only the boot in which a member joins promotes it. After a reboot, a learner stays one.
    let mut joined = false;
    // Talos reads the arguments when the service starts: at boot, and for a bootstrap.
    let current_error = || state.read().nodes.get(&id)?.config.as_ref()?.etcd_error();
    let mut error = current_error();
    registry::wait_for_dns(&runtime, &id, boot, registry::ETCD).await;
    state.update(|state| {
        if let Some(node) = state.in_boot(&id, boot) {
            node.disk.images.insert(registry::ETCD.to_owned());
        }
    });
    loop {
        match state.wait_for(|state| next_action(state, &id)).await {
            Action::Start(data) => match &error {
                Some(log) => crash_loop::run(&runtime, &id, boot, "etcd", log, |_| false).await,
                None => run_member(&runtime, &id, boot, data, joined).await,
            },
            Action::Fail => {
                state.update(|state| {
                    if let Some(node) = state.in_boot(&id, boot) {
                        node.etcd_removed = true;
                        node.api_server = false;
                        node.set_service(
                            "etcd",
                            "Failed",
                            "Failed to run process: the member has been permanently removed",
                        );
                        node.set_health("etcd", Health::Unknown);
                    }
                });
                state
                    .wait_for(|state| state.nodes.get(&id)?.disk.etcd.is_none().then_some(()))
                    .await;
            }
            Action::Bootstrap => {
                sleep(timing.etcd / 2).await;
                error = current_error();
                if let Some(log) = &error {
                    // etcd writes no data, so it can be bootstrapped again.
                    state.update(|state| {
                        state
                            .in_boot(&id, boot)
                            .map(|node| node.bootstrapping = false)
                    });
                    let is_requested =
                        |state: &State| state.nodes.get(&id).is_some_and(|node| node.bootstrapping);
                    crash_loop::run(&runtime, &id, boot, "etcd", log, is_requested).await;
                    continue;
                }
                if state
                    .read()
                    .nodes
                    .get(&id)
                    .is_some_and(|node| node.recovery.is_some())
                {
                    recovery::read_snapshot(&runtime.ledger, &id).await;
                }
                state.update(|state| bootstrap(state, &id, boot, &runtime.ledger));
                recovery::mark_lost_nodes(&runtime, &id);
            }
            Action::Join(cluster) => {
                joined = state.update(|state| join(state, &id, boot, cluster));
                if !joined {
                    sleep(timing.retry).await;
                }
            }
        }
    }
}

fn new_member(state: &mut State, id: &str, boot: u64, learner: bool) -> Option<Member> {
    let node = state.in_boot(id, boot)?;
    Some(Member {
        id: rand::random::<u64>() | 1,
        name: String::new(),
        instance: id.to_owned(),
        address: node.etcd_address(),
        learner,
    })
}

/// Creates a cluster with one member. A second etcd cluster for the same nodes is a violation.
fn bootstrap(state: &mut State, id: &str, boot: u64, ledger: &Ledger) {
    let Some(mut member) = new_member(state, id, boot, false) else {
        return;
    };
    let Some(node) = state.in_boot(id, boot) else {
        return;
    };
    node.bootstrapping = false;
    member.name = node.hostname();
    let Some(config) = node.config.clone() else {
        return;
    };
    let cluster_key = config.cluster_key();
    let exists = state.etcd.iter().any(|cluster| {
        cluster.cluster_key == cluster_key
            && cluster
                .members
                .iter()
                .filter_map(|member| state.nodes.get(&member.instance))
                .any(|node| node.disk.etcd.is_some())
    });
    if exists {
        let name = config.cluster_name();
        let text =
            format!("instance `{id}` bootstrapped a second etcd cluster for cluster `{name}`");
        tracing::error!("{text}");
        state.violations.push(text);
    }
    let Some(kubernetes) = recovery::objects(state, id, boot, &config, ledger) else {
        return;
    };
    let data = EtcdData {
        cluster: state.etcd.len(),
        member: member.id,
    };
    state
        .etcd
        .push(EtcdCluster::new(cluster_key.to_owned(), member));
    state.kubernetes.push(kubernetes);
    if let Some(node) = state.in_boot(id, boot) {
        node.disk.etcd = Some(data);
    }
}

/// Adds the node to a cluster as a learner. Returns false if etcd rejects it.
///
/// Like Talos, it first removes the member that had the same hostname (`addMember` in
/// `services/etcd.go`).
fn join(state: &mut State, id: &str, boot: u64, cluster: usize) -> bool {
    let Some(member) = new_member(state, id, boot, true) else {
        return false;
    };
    let Some(name) = state.nodes.get(id).map(Node::hostname) else {
        return false;
    };
    let ca = |instance: &str| Some(state.nodes.get(instance)?.config.as_ref()?.etcd_ca());
    if !state.etcd[cluster]
        .members
        .iter()
        .any(|member| ca(&member.instance) == ca(id))
    {
        return false;
    }
    let running = state.running_members(cluster);
    let namesake = state.etcd[cluster]
        .members
        .iter()
        .find(|member| member.name == name)
        .map(|member| member.id);
    if namesake.is_some_and(|namesake| state.etcd[cluster].remove(namesake, &running).is_err()) {
        return false;
    }
    let data = EtcdData {
        cluster,
        member: member.id,
    };
    if state.etcd[cluster].add_learner(member, &running).is_err() {
        return false;
    }
    if let Some(node) = state.in_boot(id, boot) {
        node.disk.etcd = Some(data);
    }
    true
}

/// Runs a member until it is removed.
async fn run_member(runtime: &Arc<Runtime>, id: &str, boot: u64, data: EtcdData, joined: bool) {
    let removed = runtime.state.wait_for(|state| {
        let is_member = state.etcd[data.cluster].member(data.member).is_some();
        (!is_member || state.nodes.get(id)?.disk.etcd != Some(data)).then_some(())
    });
    tokio::select! {
        () = removed => {}
        () = start_member(runtime, id, boot, data, joined) => {}
    }
    runtime.state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.api_server = false;
        }
    });
}

/// Starts a member, promotes it to a voter if it has just joined, and runs kube-apiserver next to
/// it.
async fn start_member(runtime: &Arc<Runtime>, id: &str, boot: u64, data: EtcdData, joined: bool) {
    let state = &runtime.state;
    let timing = runtime.timing;
    let set_health = |health| {
        state.update(|state| {
            if let Some(node) = state.in_boot(id, boot) {
                node.set_health("etcd", health);
            }
        });
    };
    state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.set_service("etcd", "Preparing", "Creating service runner");
        }
    });
    sleep(timing.etcd).await;
    state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.set_service("etcd", "Running", "Started task etcd for container etcd");
            let name = node.hostname();
            let address = node.etcd_address();
            if let Some(member) = state.etcd[data.cluster]
                .members
                .iter_mut()
                .find(|member| member.id == data.member)
            {
                member.name = name;
                // Talos updates the peer URLs
                // (`internal/app/machined/pkg/controllers/etcd/advertised_peer.go`).
                member.address = address;
            }
        }
    });
    sleep(timing.health).await;
    let is_learner = state.read().etcd[data.cluster]
        .member(data.member)
        .is_some_and(|member| member.learner);
    if is_learner {
        set_health(Health::Unhealthy(
            "etcdserver: rpc not supported for learner".to_owned(),
        ));
        if !joined {
            return std::future::pending().await;
        }
        sleep(timing.learner.saturating_sub(timing.health)).await;
        let promote = || {
            state.update(|state| {
                let running = state.running_members(data.cluster);
                state.etcd[data.cluster].promote(data.member, &running)
            })
        };
        while !promote() {
            sleep(timing.retry).await;
        }
    }
    state
        .wait_for(|state| state.has_quorum(data.cluster).then_some(()))
        .await;
    set_health(Health::Healthy);
    tokio::join!(
        kube_apiserver::run(runtime, id, boot, data.cluster),
        static_pods::run(runtime, id, boot)
    );
}
