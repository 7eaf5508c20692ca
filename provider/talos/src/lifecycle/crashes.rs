//! Ends a wait if a service or static pod keeps crashing. Talos and the kubelet would restart it
//! forever.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::time::Duration;

use futures_util::{StreamExt, stream::FuturesUnordered};
use tokio::time::{Instant, sleep};

use super::{Error, Operation, wait::CALL_TIMEOUT};
use crate::client::{self, API_SERVER, Client, Containers, ETCD, KUBELET, Service, Timestamp};

/// The services without which a node cannot become ready.
const SERVICES: [&str; 4] = ["cri", ETCD, KUBELET, "trustd"];

const INTERVAL: Duration = Duration::from_secs(2);

/// Talos restarts a service after 5 s, so these exits in a row take a minute. etcd can exit a few
/// times while it joins.
const MAX_SERVICE_EXITS: usize = 12;

/// How many exits a wait must see itself. Earlier ones can have a cause that was just corrected.
const OBSERVED_EXITS: usize = 3;

/// How long a service may keep failing before it runs. Enough for two more attempts to pull its
/// image.
const MAX_FAILURE_TIME: Duration = Duration::from_mins(5);

/// How long a static pod may be down before the kubelet is restarted.
const MAX_DOWNTIME: Duration = Duration::from_mins(1);

/// How often to ask for the log of a crashed container. The kubelet deletes it when it starts the
/// next one.
const LOG_ATTEMPTS: usize = 5;

/// What a wait depends on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Watch {
    /// One service.
    Service(&'static str),
    /// All required services, and the static pods.
    Node,
}

#[derive(Default)]
struct ServiceHistory {
    exits: BTreeSet<Timestamp>,
    failed_since: Option<Instant>,
}

#[derive(Default)]
struct PodHistory {
    /// Containers whose exits do not count.
    ignored: BTreeSet<String>,
    exited: BTreeSet<String>,
    down_since: Option<Instant>,
}

#[derive(Default)]
struct History {
    services: BTreeMap<&'static str, ServiceHistory>,
    pods: BTreeMap<&'static str, PodHistory>,
    has_restarted_kubelet: bool,
}

impl Operation<'_> {
    /// Runs `wait`, which must have a deadline. Fails early if what it depends on keeps crashing on
    /// one of the nodes, and reports what else blocks them.
    pub(super) async fn unless_crashing<T>(
        &self,
        nodes: &[String],
        watch: Watch,
        wait: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let mut crashes: FuturesUnordered<_> = nodes
            .iter()
            .map(|address| self.next_crash(address, watch))
            .collect();
        tokio::select! {
            biased;
            result = self.with_blockers(|| self.node_blockers(nodes), Box::pin(wait)) => result,
            Some(crash) = crashes.next() => Err(crash),
        }
    }

    async fn next_crash(&self, address: &str, watch: Watch) -> Error {
        let node = self.talos.node(address).with_timeout(CALL_TIMEOUT);
        let mut history = History::default();
        loop {
            sleep(INTERVAL).await;
            match self.find_crash(&node, watch, &mut history).await {
                Ok(Some(crash)) => return crash,
                Ok(None) => {}
                // For example, Talos cannot list containers while the kubelet deletes one.
                Err(error) => tracing::debug!(%error, "cannot check the node for crashes"),
            }
        }
    }

    async fn find_crash(
        &self,
        node: &Client,
        watch: Watch,
        history: &mut History,
    ) -> Result<Option<Error>, client::Error> {
        let services = node.service_list().await?;
        let find = |id: &str| services.iter().find(|service| service.id == id);
        for id in SERVICES {
            let Some(service) =
                find(id).filter(|_| watch == Watch::Node || watch == Watch::Service(id))
            else {
                continue;
            };
            if history.services.entry(id).or_default().is_broken(service) {
                let logged = if service.exits.is_empty() {
                    None
                } else {
                    node.service_exit_reason(id).await.ok().flatten()
                };
                let reason = logged.unwrap_or_else(|| service.message.clone());
                return Ok(Some(Error::Service {
                    node: node.address().to_owned(),
                    service: id,
                    reason,
                }));
            }
        }
        let is_healthy = |id: &str| find(id).is_some_and(|service| service.healthy);
        if watch == Watch::Node && is_healthy(ETCD) && is_healthy(KUBELET) {
            return self.find_crashing_pod(node, history).await;
        }
        history.pods.clear();
        Ok(None)
    }

    /// Restarts the kubelet once before it reports a pod. A kubelet that has not reached an API
    /// server since its start replaces no static pod (`deletePod` in `pkg/kubelet/kubelet.go` of
    /// Kubernetes), so the pod may have a config that was already corrected. The restart also ends
    /// the back-off of up to 5 minutes, and leaves running containers alone.
    async fn find_crashing_pod(
        &self,
        node: &Client,
        history: &mut History,
    ) -> Result<Option<Error>, client::Error> {
        let listens = node.api_server_listens().await?;
        for (component, containers) in node.component_containers().await? {
            let has_exited = !containers.exited.is_empty();
            let is_down = if component == API_SERVER {
                // Without a container, the first pod is still pulling its image, but a later one
                // may be stuck.
                !listens && (has_exited || node.has_api_server_changed().await?)
            } else if listens && (!has_exited || self.kubernetes.ready().await.is_ok()) {
                has_exited && !containers.is_running
            } else {
                // The other components crash without an API server.
                history.pods.remove(component);
                continue;
            };
            let pod = history
                .pods
                .entry(component)
                .or_insert_with(|| PodHistory::ignoring(&containers));
            pod.record(containers, is_down);
            let keeps_crashing = is_down && pod.exited.len() >= OBSERVED_EXITS;
            if history.has_restarted_kubelet {
                if keeps_crashing {
                    let name = node.nodename().await?;
                    return Ok(Some(
                        pod_error(
                            node,
                            component,
                            &name,
                            &pod.ignored,
                            "its log is not available",
                        )
                        .await,
                    ));
                }
            } else if keeps_crashing
                || pod
                    .down_since
                    .is_some_and(|since| since.elapsed() >= MAX_DOWNTIME)
            {
                (self.progress)(&format!(
                    "Restarting the kubelet of `{}`, because {component} does not run",
                    node.address()
                ));
                let restarted = self
                    .talos
                    .node(node.address())
                    .restart_service(KUBELET)
                    .await;
                history.has_restarted_kubelet = true;
                history.pods.clear();
                return restarted.map(|()| None);
            }
        }
        Ok(None)
    }
}

impl ServiceHistory {
    /// Records the state of a service, and returns whether it will not recover.
    fn is_broken(&mut self, service: &Service) -> bool {
        if service.state == "Failed" {
            return self.failed_since.get_or_insert_with(Instant::now).elapsed()
                >= MAX_FAILURE_TIME;
        }
        match service.exits.last() {
            Some(exit) => self.exits.extend([*exit]),
            None if service.healthy => *self = Self::default(),
            None => {}
        }
        service.exits.len() >= MAX_SERVICE_EXITS && self.exits.len() >= OBSERVED_EXITS
    }
}

impl PodHistory {
    fn ignoring(containers: &Containers) -> Self {
        Self {
            ignored: containers.exited.clone(),
            ..Self::default()
        }
    }

    fn record(&mut self, containers: Containers, is_down: bool) {
        self.exited.extend(
            containers
                .exited
                .into_iter()
                .filter(|id| !self.ignored.contains(id)),
        );
        self.down_since = is_down.then(|| self.down_since.unwrap_or_else(Instant::now));
    }
}

/// Returns an error with the reason in the log of a crashed component, or else with `status`.
/// `name` is the name of the node, and `ignored` are containers that can belong to an earlier pod.
pub(super) async fn pod_error(
    node: &Client,
    component: &str,
    name: &str,
    ignored: &BTreeSet<String>,
    status: &str,
) -> Error {
    let error = |reason| Error::Pod {
        node: node.address().to_owned(),
        pod: format!("{component}-{name}"),
        reason,
    };
    for _ in 0..LOG_ATTEMPTS {
        let containers = node
            .component_containers()
            .await
            .unwrap_or_default()
            .remove(component)
            .unwrap_or_default();
        for id in containers.exited.difference(ignored) {
            if let Ok(Some(reason)) = node.container_exit_reason(id).await {
                return error(reason);
            }
        }
        sleep(Duration::from_secs(1)).await;
    }
    error(status.to_owned())
}
