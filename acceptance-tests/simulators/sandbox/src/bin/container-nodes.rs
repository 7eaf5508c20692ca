//! Runs simulated Talos nodes for containers until Ctrl-C: `container-nodes SOCKET`.

use std::path::PathBuf;
use std::process::ExitCode;

use sandbox::container_nodes::{ContainerNodes, FIRST_ADDRESS};
use sandbox::ledger::Ledger;
use sandbox::nodes::{NodeHost, Timing};
use tracing_subscriber::EnvFilter;

#[tokio::main]
async fn main() -> ExitCode {
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("info"));
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .init();
    let Some(socket) = std::env::args_os().nth(1).map(PathBuf::from) else {
        tracing::error!("usage: container-nodes SOCKET");
        return ExitCode::from(2);
    };
    let nodes = NodeHost::new(Ledger::new(), Timing::default());
    let _running = match ContainerNodes::start(&socket, FIRST_ADDRESS, nodes.clone()) {
        Ok(running) => running,
        Err(error) => {
            tracing::error!("cannot listen on `{}`: {error}", socket.display());
            return ExitCode::FAILURE;
        }
    };
    tracing::info!("listening on `{}`", socket.display());
    let _ = tokio::signal::ctrl_c().await;
    for violation in nodes.violations() {
        tracing::error!("{violation}");
    }
    if nodes.violations().is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}
