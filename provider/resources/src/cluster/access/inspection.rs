//! What the cloud and Talos say about a cluster, for support bundles and for errors.

use std::time::Duration;

use clouds::Machine;
use futures_util::future::join_all;
use provider_requests::cluster::Inspection;
use talos::client::Clients;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::timeout;

use super::credentials;
use super::existing::ExistingCluster;
use super::machines::talos_address;

const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// For all logs of a node. The plugin waits two minutes for its answer.
const LOGS_TIMEOUT: Duration = Duration::from_mins(1);
/// The nodes of one step mostly fail for the same reason.
const NODES_IN_ERROR: usize = 3;

pub(crate) async fn inspect(cluster: &ExistingCluster, lines: u32) -> Inspection {
    let mut all = Inspection::default();
    let objects = format!("{:#?}\n{:#?}\n", cluster.state, cluster.machines);
    all.files.insert("cloud.txt".to_owned(), objects);
    match Box::pin(connect(cluster)).await {
        Ok(talos) => {
            let machines = cluster.machines.iter();
            for one in join_all(machines.map(|it| inspect_node(&talos, it, lines))).await {
                all.files.extend(one.files);
                all.missing.extend(one.missing);
            }
        }
        Err(errors) => {
            let line = |it: &Diagnostic| format!("nodes: {}: {}", it.summary(), it.detail_text());
            all.missing.extend(errors.iter().map(line));
        }
    }
    all
}

async fn connect(cluster: &ExistingCluster) -> Result<Clients, Diagnostics> {
    let identity = credentials::talos_identity(&cluster.secrets().await?)?;
    Clients::new(&identity).map_err(|error| credentials::invalid(&error.to_string()))
}

async fn describe(talos: &Clients, machine: &Machine) -> Result<Vec<String>, String> {
    let address = talos_address(machine).ok_or("it has no address")?;
    match timeout(CALL_TIMEOUT, Box::pin(talos.node(&address).describe())).await {
        Ok(facts) => facts.map_err(|error| error.to_string()),
        Err(_) => Err(format!("`{address}` does not answer")),
    }
}

async fn inspect_node(talos: &Clients, machine: &Machine, lines: u32) -> Inspection {
    let folder = format!("nodes/{}", machine.name());
    let mut inspection = Inspection::default();
    let Inspection { files, missing } = &mut inspection;
    match describe(talos, machine).await {
        Ok(facts) => files.insert(format!("{folder}/state.txt"), facts.join("\n") + "\n"),
        Err(error) => {
            missing.push(format!("{folder}: {error}"));
            return inspection;
        }
    };
    let node = talos.node(&talos_address(machine).unwrap_or_default());
    let node = node.with_timeout(CALL_TIMEOUT);
    let logs = node.system_logs(lines.try_into().unwrap_or(i32::MAX));
    let Ok(logs) = timeout(LOGS_TIMEOUT, Box::pin(logs)).await else {
        missing.push(format!("{folder}: its logs take too long"));
        return inspection;
    };
    for (name, log) in logs {
        match log {
            Ok(log) => drop(files.insert(format!("{folder}/{name}.log"), log)),
            Err(error) => missing.push(format!("{folder}/{name}.log: {error}")),
        }
    }
    inspection
}

/// Adds what Talos says about some nodes to the errors of a wait for them.
pub(crate) async fn with_facts(
    mut errors: Diagnostics,
    talos: &Clients,
    machines: Vec<&Machine>,
) -> Diagnostics {
    let all = join_all(machines.iter().map(|it| describe(talos, it))).await;
    // The errors already say which nodes do not answer.
    let nodes = machines.iter().zip(all);
    let mut nodes: Vec<_> = nodes
        .filter_map(|(it, facts)| Some((it, facts.ok()?)))
        .collect();
    nodes.sort_by_key(|(_, facts)| !facts.iter().any(|line| line.starts_with("failing")));
    for (machine, facts) in nodes.into_iter().take(NODES_IN_ERROR) {
        let summary = format!("What Talos reports on node `{}`", machine.name());
        errors.push(Diagnostic::error(summary).detail(facts.join("\n")));
    }
    errors
}
