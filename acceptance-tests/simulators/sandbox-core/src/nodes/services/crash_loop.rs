//! A service whose process exits at once. It never reaches the state `Failed` (`runner/restart` of
//! Talos).

use tokio::time::sleep;

use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Health, State};

/// Restarts a service until `is_stopped`. Only the log has the reason for its exits.
pub(super) async fn run(
    runtime: &Runtime,
    id: &str,
    boot: u64,
    service: &'static str,
    log: &str,
    is_stopped: impl Fn(&State) -> bool,
) {
    while !is_stopped(&runtime.state.read()) {
        runtime.state.update(|state| {
            let Some(node) = state.in_boot(id, boot) else {
                return;
            };
            node.set_service(
                service,
                "Running",
                format!("Started task {service} for container {service}"),
            );
            let exit = format!(
                "task {service:?} failed: exit code {}",
                if service == "etcd" { 2 } else { 1 }
            );
            node.set_service(
                service,
                "Waiting",
                format!("Error running Containerd({service}), going to restart forever: {exit}"),
            );
            node.set_health(service, Health::Unhealthy("connection refused".to_owned()));
            if let Some(service) = node.services.iter_mut().find(|other| other.id == service) {
                log.clone_into(&mut service.log);
            }
        });
        sleep(runtime.timing.crash).await;
    }
}
