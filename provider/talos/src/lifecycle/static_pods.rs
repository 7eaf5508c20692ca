//! Waiting until the control plane's static pods run a new config.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use tokio::time::Instant;

use super::{
    Error, Operation,
    crashes::{Watch, pod_error},
    services::{describe_pod, explain_and_restart_services},
    wait::{Check, Recheck, first_few},
};
use crate::{
    client::{API_SERVER, Client, ErrorKind},
    kubernetes::{PodStatus, StaticPod},
};

const STEP: &str = "Waiting for the control plane's pods";

/// The kubelet waits up to 5 minutes before it starts a crashed container again.
const TIMEOUT: Duration = Duration::from_mins(7);

/// While the Kubernetes API responds, the wait fails if the kubelet waits this long before it
/// starts a container again. That is after the fourth crash in a row: it waits 10 s after the
/// second one, and then twice as long each time.
const CRASH_LOOP_BACK_OFF: Duration = Duration::from_secs(40);

/// How long an API server may take to start. Until then, the other components crash without it.
const START_TIME: Duration = Duration::from_mins(1);

impl Operation<'_> {
    /// Waits until the static pods of a control-plane node run its current machine config and are
    /// ready. Fails if one of them keeps crashing. Wait for the kubelet first: see
    /// [`Operation::wait_for_kubelet`].
    pub async fn wait_for_static_pods(&self, node: &str) -> Result<(), Error> {
        let started = Instant::now();
        let names = self.node_names(&[node.to_owned()]).await?;
        let name = names.get(node).map_or_default(String::as_str);
        let client = &self.talos.node(node);
        let operation = &self.with_deadline(self.deadline.min(started + TIMEOUT));
        let wait = operation.wait_until(STEP, || async move {
            match operation.check_static_pods(client, name).await {
                Err(Error::Node { source, .. })
                    if source.is_transient() || matches!(source.kind, ErrorKind::NotFound(_)) =>
                {
                    Ok(Check::Pending(source.to_string()))
                }
                result => result,
            }
        });
        self.unless_crashing(&[node.to_owned()], Watch::Node, Box::pin(wait))
            .await
    }

    async fn check_static_pods(&self, node: &Client, name: &str) -> Result<Check<()>, Error> {
        let failed = |source| Error::Node { step: STEP, source };
        let config_versions = node.component_config_versions().await.map_err(failed)?;
        let pods = match self.kubernetes.static_pods(name).await {
            Ok(pods) => pods,
            Err(error) => return Ok(Check::Pending(error.to_string())),
        };
        let api_server = pods
            .get(&format!("{API_SERVER}-{name}"))
            .map(|pod| &pod.status)
            .filter(|status| status.ready);
        let api_server_since = api_server.and_then(|status| status.since.as_ref());
        let mut pending = Vec::new();
        for (component, versions) in config_versions {
            let pod = format!("{component}-{name}");
            let Some(StaticPod { status, .. }) =
                pods.get(&pod).filter(|pod| pod.versions == versions)
            else {
                pending.push(format!("`{pod}` does not run the new config yet"));
                continue;
            };
            let keeps_crashing = status
                .back_off
                .is_some_and(|back_off| back_off >= CRASH_LOOP_BACK_OFF);
            if keeps_crashing
                && (component == API_SERVER
                    || has_crashed_despite_api_server(status, api_server_since))
            {
                let waiting = status.waiting.as_deref().unwrap_or_default();
                return Err(pod_error(node, component, name, &BTreeSet::new(), waiting).await);
            }
            if !status.ready {
                pending.push(describe_pod(&pod, status));
            } else if component == API_SERVER && !node.api_server_listens().await.map_err(failed)? {
                pending.push(format!("`{pod}` does not accept connections yet"));
            }
        }
        Ok(if pending.is_empty() {
            Check::Ready(())
        } else {
            Check::Pending(first_few(&pending))
        })
    }

    /// Waits until the API servers of control-plane nodes accept connections. Talos can report a
    /// node as ready before it starts one. Meanwhile, starts the kubelet again if it has failed or
    /// is stuck. Fails if a service or static pod keeps crashing.
    pub async fn wait_for_api_servers(&self, nodes: &[String]) -> Result<(), Error> {
        self.unless_crashing(nodes, Watch::Node, self.poll_api_servers(nodes))
            .await
    }

    /// Waits until Kubernetes reports the API server of the node with this name as ready. Until
    /// then, it answers valid requests with 403, because it has not read its RBAC rules.
    ///
    /// Call [`Operation::wait_for_api_servers`] first: before the server listens, its pod can still
    /// have the status from before a reboot.
    pub async fn wait_for_api_server_pod(&self, name: &str) -> Result<(), Error> {
        let pod = &format!("{API_SERVER}-{name}");
        // Talos' own status of the pod is no help: it only asks the kubelet every 15 s.
        self.wait_until(STEP, || async move {
            Ok(match self.kubernetes.static_pods(name).await {
                Ok(pods) => match pods.get(pod) {
                    Some(found) if found.status.ready => Check::Ready(()),
                    Some(found) => Check::Pending(describe_pod(pod, &found.status)),
                    None => Check::Pending(format!("pod `{pod}` does not exist yet")),
                },
                Err(error) => Check::Pending(error.to_string()),
            })
        })
        .await
    }

    pub(super) async fn poll_api_servers(&self, nodes: &[String]) -> Result<(), Error> {
        self.poll_nodes(
            "Waiting for the Kubernetes API servers",
            nodes,
            Recheck::No,
            |node| async move {
                if node.api_server_listens().await? {
                    return Ok(Check::Ready(()));
                }
                let mut reasons = vec!["it does not accept connections yet".to_owned()];
                reasons.extend(
                    explain_and_restart_services(&node, &node.machine_status().await?).await,
                );
                Ok(Check::Pending(reasons.join("; ")))
            },
        )
        .await
        .map(drop)
    }
}

/// Returns whether a pod has crashed after the API server had enough time to start. `ready_since`
/// is when the API server became ready.
fn has_crashed_despite_api_server(status: &PodStatus, ready_since: Option<&Time>) -> bool {
    let (Some(crashed), Some(ready_since)) = (&status.crashed_at, ready_since) else {
        return false;
    };
    let uptime = crashed.0.duration_since(ready_since.0);
    Duration::try_from(uptime).is_ok_and(|uptime| uptime > START_TIME)
}
