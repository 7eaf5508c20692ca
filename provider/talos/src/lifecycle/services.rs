//! Why a machine is not ready: services that have failed, and pods that wait. Failed services are
//! started again.

use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use super::{Operation, crashes::Watch, wait::Check};
use crate::client::{Client, Error, KUBELET, MachineStatus, Service, Stage};
use crate::kubernetes::PodStatus;

/// How long the kubelet may take to become healthy, including the pull of a new image.
const KUBELET_TIMEOUT: Duration = Duration::from_mins(7);

/// How long Talos may take to notice that a new machine config changes the settings of the kubelet.
/// Nothing reports that they stay the same, so the wait always takes this long.
const NOTICE_TIME: Duration = Duration::from_secs(2);

impl Operation<'_> {
    /// Waits until the kubelet of a node is healthy with the current machine config, for which
    /// Talos restarts it. If Talos gives up, for example because it cannot find the image for about
    /// two minutes, starts the kubelet again once.
    pub async fn wait_for_kubelet(&self, address: &str) -> Result<(), super::Error> {
        const STEP: &str = "Waiting for the kubelet";
        let started = Instant::now();
        sleep(NOTICE_TIME).await;
        let operation = self.with_deadline(self.deadline.min(started + KUBELET_TIMEOUT));
        let node = &self.talos.node(address);
        // The failure after which the kubelet was started again.
        let first_failure = &Mutex::new(None);
        let check = || async move {
            let (services, changed_at) =
                match tokio::try_join!(node.service_list(), node.kubelet_changed_at()) {
                    Ok(response) => response,
                    Err(error) if error.is_transient() => {
                        return Ok(Check::Pending(error.to_string()));
                    }
                    Err(source) => return Err(super::Error::Node { step: STEP, source }),
                };
            let Some(kubelet) = services.into_iter().find(|service| service.id == KUBELET) else {
                return Ok(Check::Pending(
                    "Talos has not started the kubelet yet".to_owned(),
                ));
            };
            if kubelet
                .running_since
                .is_some_and(|since| Some(since) < changed_at)
            {
                return Ok(Check::Pending(
                    "Talos has not restarted the kubelet yet".to_owned(),
                ));
            }
            if kubelet.state == "Running" && kubelet.healthy {
                return Ok(Check::Ready(()));
            }
            if kubelet.state == "Failed" {
                let mut first_failure = first_failure.lock().await;
                if first_failure.is_none() {
                    if restart_failed(node, &kubelet).await {
                        *first_failure = Some(kubelet.changed_at);
                    }
                } else if *first_failure != Some(kubelet.changed_at) {
                    return Err(super::Error::Service {
                        node: address.to_owned(),
                        service: KUBELET,
                        reason: message(&kubelet),
                    });
                }
            }
            Ok(Check::Pending(describe_service(&kubelet)))
        };
        self.unless_crashing(
            &[address.to_owned()],
            Watch::Service(KUBELET),
            Box::pin(operation.wait_until(STEP, check)),
        )
        .await
    }
}

/// Returns what Talos says about services and static pods that keep a machine from being ready.
/// Starts failed services again: Talos gives up if it cannot find an image for about two minutes.
pub(super) async fn explain_and_restart_services(
    node: &Client,
    status: &MachineStatus,
) -> Vec<String> {
    let is_unmet = |name: &str| status.unmet.iter().any(|unmet| unmet.name == name);
    let mut reasons = Vec::new();
    // An error only means that the explanation is missing.
    if is_unmet("services") || status.stage == Stage::Booting {
        reasons.extend(restart_failed_services(node).await.unwrap_or_default());
    }
    if is_unmet("staticPods") {
        let pods = node.unready_static_pods().await.unwrap_or_default();
        let waiting = pods.iter().filter(|(_, status)| status.waiting.is_some());
        reasons.extend(waiting.map(|(pod, status)| describe_pod(pod, status)));
    }
    reasons
}

async fn restart_failed_services(node: &Client) -> Result<Vec<String>, Error> {
    let mut reasons = Vec::new();
    for service in node.service_list().await? {
        if service.state == "Failed" || (service.state == "Waiting" && !service.exits.is_empty()) {
            reasons.push(describe_service(&service));
            restart_failed(node, &service).await;
        }
    }
    Ok(reasons)
}

/// Starts a failed service again, if Talos lets clients start it: the kubelet and extensions.
/// Returns whether Talos has accepted it.
async fn restart_failed(node: &Client, service: &Service) -> bool {
    if service.state != "Failed" || !(service.id == KUBELET || service.id.starts_with("ext-")) {
        return false;
    }
    let started = node.start_service(&service.id).await;
    match &started {
        Ok(()) => tracing::info!(
            node = node.address(),
            service = service.id,
            "starting the failed service again"
        ),
        Err(error) => tracing::warn!(%error, "cannot start the failed service again"),
    }
    started.is_ok()
}

fn describe_service(service: &Service) -> String {
    format!(
        "service `{}` is in state `{}`: {}",
        service.id,
        service.state,
        message(service)
    )
}

/// Returns the last message of a service in one line. Omits the log lines that Talos appends, which
/// differ after every exit.
fn message(service: &Service) -> String {
    service
        .message
        .split(" (last log ")
        .next()
        .unwrap_or_default()
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns what a static pod waits for.
pub(super) fn describe_pod(pod: &str, status: &PodStatus) -> String {
    format!(
        "pod `{pod}`: {}",
        status.waiting.as_deref().unwrap_or("not ready")
    )
}
