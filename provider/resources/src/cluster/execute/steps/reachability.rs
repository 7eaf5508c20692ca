//! Fails early if the nodes of a private region run, but Terraform cannot reach them. In a public
//! region, it can only warn, because no load balancer says whether they run.

use std::time::Duration;

use clouds::{Machine, MachineRole, TargetHealth, Topology};
use talos::client::{Client, ErrorKind};
use talos::lifecycle::Operation;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::{Instant, sleep};

use crate::cluster::access::machines::talos_address;
use crate::cluster::execute::run::Run;

/// Pause between checks.
const INTERVAL: Duration = Duration::from_secs(2);
/// Timeout of a call to a node.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node may be healthy at the load balancer without responding to Terraform.
const PATIENCE: Duration = Duration::from_secs(15);

/// Most nodes have booted after this time.
const BOOT_TIME: Duration = Duration::from_mins(3);

/// Returns how long a new load balancer between Terraform and the nodes may refuse connections.
pub(crate) fn balancer_delay(run: &Run<'_>) -> Duration {
    let is_private = run.region_context.region.topology == Topology::Private;
    if is_private && run.cluster.public_api == Some(true) {
        run.spec.cloud().descriptor().balancer_delay
    } else {
        Duration::ZERO
    }
}

/// Returns the error once the load balancer reaches a control-plane node that does not respond to
/// Terraform. Otherwise, it never returns.
pub(crate) async fn watch(
    run: &Run<'_>,
    operation: &Operation<'_>,
    machines: &[&Machine],
) -> Diagnostics {
    let Some(talos_api) = run.cluster.api_target_group_ids.last() else {
        return std::future::pending().await;
    };
    if run.region_context.region.topology == Topology::Public {
        sleep(BOOT_TIME).await;
        Box::pin(suspect_allow_list(run, operation, machines)).await;
        return std::future::pending().await;
    }
    let patience = PATIENCE + balancer_delay(run);
    let mut has_reported = false;
    let mut healthy_since: Option<Instant> = None;
    loop {
        sleep(INTERVAL).await;
        let targets = match run.cloud().targets(std::slice::from_ref(talos_api)).await {
            Ok(targets) => targets,
            Err(error) => {
                tracing::info!(%error, "cannot read the health of the control-plane nodes");
                continue;
            }
        };
        let is_healthy = |machine: &&Machine| {
            machine.role == MachineRole::ControlPlane
                && targets.get(&machine.id) == Some(&TargetHealth::Healthy)
        };
        let Some((machine, address)) = machines
            .iter()
            .copied()
            .find(is_healthy)
            .and_then(|machine| Some((machine, talos_address(machine)?)))
        else {
            healthy_since = None;
            continue;
        };
        let since = *healthy_since.get_or_insert_with(Instant::now);
        match operation
            .talos
            .node(&address)
            .with_timeout(CALL_TIMEOUT)
            .version()
            .await
        {
            Err(error)
                if matches!(
                    error.kind,
                    ErrorKind::Unreachable(_) | ErrorKind::DeadlineExceeded(_)
                ) =>
            {
                if since.elapsed() >= patience {
                    return unreachable(run, machine, &address).into();
                }
                if since.elapsed() >= PATIENCE && !has_reported {
                    has_reported = true;
                    (operation.progress)(
                        "Waiting for the new load balancer, which can take minutes. Meanwhile, \
                         check that `talos_api_allowed_cidrs` includes this computer",
                    );
                }
            }
            // Other errors mean that there is a connection.
            _ => return std::future::pending().await,
        }
    }
}

/// Names the allow list if no node answers.
async fn suspect_allow_list(run: &Run<'_>, operation: &Operation<'_>, machines: &[&Machine]) {
    let allowed = &run.cluster.talos_api_allowed_cidrs;
    if allowed.is_empty() || allowed.iter().any(|cidr| cidr.prefix_len() == 0) {
        return;
    }
    let addresses: Vec<String> = machines.iter().filter_map(|it| talos_address(it)).collect();
    let ask = |node: Client| async move { node.version().await };
    let answers = operation.talos.each(&addresses, CALL_TIMEOUT, ask).await;
    if answers.values().all(Result::is_err) {
        let allowed: Vec<String> = allowed.iter().map(ToString::to_string).collect();
        tracing::warn!(
            target: provider_requests::BLOCKER_TARGET,
            "no node has answered for {} minutes, and only {} may connect. Check that \
             `talos_api_allowed_cidrs`, or `admin_cidrs` in an environment's file, includes the \
             public IPv4 address of this computer.",
            BOOT_TIME.as_secs() / 60,
            clouds::list(&allowed)
        );
    }
}

fn unreachable(run: &Run<'_>, machine: &Machine, address: &str) -> Diagnostic {
    let region = &run.region_context.region;
    let host = address.split('/').next().unwrap_or_default();
    let network = region.cidr.map_or_default(|cidr| cidr.to_string());
    let next_step = if run.cluster.public_api == Some(true) {
        "Add the address that Terraform connects from to `talos_api_allowed_cidrs` and \
         `kubernetes_api_allowed_cidrs`."
            .to_owned()
    } else {
        format!(
            "The region is private, so Terraform needs a route to `{network}`. Run it in that \
             network, or connect it with a VPN, a Tailscale subnet router or VPC peering. If \
             Terraform must run outside, set `public_endpoint = true`, which replaces this \
             unfinished cluster."
        )
    };
    Diagnostic::error("Terraform cannot reach the nodes").detail(format!(
        "Node `{}` is healthy, but port 50000 of `{host}` does not respond to Terraform. \
         {next_step}\n\nThe next apply resumes where this one stopped.",
        machine.name()
    ))
}
