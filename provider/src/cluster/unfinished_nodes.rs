//! Nodes that an interrupted apply has left unfinished although they run what is planned.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::{Machine, MachineRole, ProviderType};
use talos::client::{Client, Clients, Error};
use talos::lifecycle::is_stranded_learner;
use talos::secrets::SecretsBundle;

use super::credentials;
use super::desired::DesiredNode;
use super::labels::reserved;
use super::machines::{talos_address, talos_addresses};
use super::upgrade_in_place::INSTALLS_TAG;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether the next apply has to complete something on a node: it is drained, lacks labels that only the Kubernetes API
/// can set, may boot another installation than it runs, or its etcd cannot vote yet.
pub(super) async fn is_unfinished(
    cloud: ProviderType,
    client: &Client,
    machine: &Machine,
    expected: Option<&DesiredNode>,
) -> Result<bool, Error> {
    let status = client.kubernetes_status().await?;
    let has_label = |(key, value): (&String, &String)| status.labels.get(key) == Some(value);
    if status.is_cordoned_by_drain() || !expected.into_iter().flat_map(reserved).all(has_label) {
        return Ok(true);
    }
    let installed_in = machine.tags.get(INSTALLS_TAG).filter(|boot_id| !boot_id.is_empty());
    if let Some(boot_id) = installed_in
        && client.boot_id().await? == *boot_id
    {
        return Ok(true);
    }
    let is_learner = machine.role == MachineRole::ControlPlane && client.is_etcd_learner().await;
    Ok(is_learner && !(replaces_learners(cloud) && is_stranded_learner(client).await))
}

/// Returns whether nodes whose etcd can never vote are replaced. Talos cannot delete the etcd data of a container.
fn replaces_learners(cloud: ProviderType) -> bool {
    cloud.descriptor().capabilities.rebuilds_machines
}

/// Returns the names of the control-plane nodes that have to be replaced because their etcd can never vote.
pub(super) async fn stranded_learners(
    cloud: ProviderType,
    secrets: Option<&SecretsBundle>,
    machines: &[Machine],
) -> BTreeSet<String> {
    let identity = secrets.filter(|_| replaces_learners(cloud)).and_then(|secrets| credentials::talos_identity(secrets).ok());
    let Some(clients) = identity.and_then(|identity| Clients::new(&identity).ok()) else { return BTreeSet::new() };
    let control_plane = talos_addresses(machines, MachineRole::ControlPlane);
    let request = |node: Client| async move { Ok(is_stranded_learner(&node).await) };
    let learners = clients.each(control_plane, REQUEST_TIMEOUT, request).await;
    let is_stranded =
        |machine: &&Machine| talos_address(machine).is_some_and(|address| matches!(learners.get(&address), Some(Ok(true))));
    machines.iter().filter(is_stranded).map(Machine::name).collect()
}
