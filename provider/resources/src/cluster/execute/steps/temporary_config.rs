//! Keeps a cluster's secrets out of the user data of its control-plane nodes, on clouds that show
//! user data to viewers (docs/architecture-decisions/clusters.md).
//!
//! Such a node boots with its config, but with [`SecretsBundle::temporary`] for the secrets. It
//! admits only clients of the cluster's CA. [`replace`] sends the real config, and reboots the node.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::poll::Poll;
use clouds::{MachineRole, TEMPORARY_CONFIG};
use serde_json::json;
use talos::client::{self, ApplyMode, Client, Clients, ErrorKind, Identity, RebootMode};
use talos::config::MachineConfig;
use talos::lifecycle::Operation;
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::cluster::access::credentials::{self, RUN_LIFETIME};
use crate::cluster::execute::run::{Context, ObservedNode};
use crate::cluster::spec::machine_config::ConfigGenerator;
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;

/// After this time, a node that forwards calls stops to accept a temporary CA by itself, also if the
/// apply was killed.
const TRUST_TIMEOUT: Duration = Duration::from_mins(1);
/// How long such a node may take to use the CA.
const TRUST_DELAY: Duration = Duration::from_secs(15);
const LONGEST_PAUSE: Duration = Duration::from_secs(3);

/// Without the secret store, the user data is the only copy of the secrets that outlives a kill.
fn is_used(cx: &Context<'_>) -> bool {
    cx.run.spec.uses_secret_store && cx.run.spec.cloud().descriptor().shows_user_data
}

fn secrets_of(cx: &Context<'_>, node: &str) -> Result<SecretsBundle, Diagnostic> {
    cx.keyring.bundle.temporary(node).map_err(|error| {
        Diagnostic::error(format!("Cannot generate temporary keys for node `{node}`"))
            .detail(format!("{error}. The node was not changed."))
    })
}

/// Returns what a node boots with instead of the config `real`, if it needs that.
pub(super) fn generate(
    cx: &Context<'_>,
    configs: &ConfigGenerator<'_>,
    node: &DesiredNode,
    zone: &str,
    real: &MachineConfig,
) -> Result<Option<String>, Diagnostics> {
    if !is_used(cx) || node.role != MachineRole::ControlPlane {
        return Ok(None);
    }
    let secrets = &secrets_of(cx, &node.name())?;
    let mut clients = real.accepted_cas();
    clients.extend(real.issuing_cas());
    // All other settings stay, because Talos partitions and encrypts the disk in its first boot.
    let config = configs
        .with_secrets(secrets)
        .node_config(node, zone, cx.run.spec.machine_type(node))?
        .without_inline_manifests()
        .with_cas(secrets, &clients);
    Ok(Some(format!("{TEMPORARY_CONFIG}{}", config.to_yaml())))
}

/// Gives the real config to those of the nodes that have a temporary one, and waits until they
/// answer. At the deadline, it leaves the error to the caller's own wait.
pub(super) async fn replace(
    cx: &Context<'_>,
    operation: &Operation<'_>,
    nodes: &[ObservedNode<'_>],
) -> Result<(), Diagnostics> {
    let is_new = |node: &&ObservedNode<'_>| node.is_control_plane() && !node.state.is_verified;
    let new = nodes.iter().filter(is_new).filter(|_| is_used(cx));
    let mut waiting: Vec<_> = new.map(|node| (*node, false)).collect();
    if !waiting.is_empty() {
        cx.report("Waiting for the Talos API, to send the cluster's secrets");
    }
    let patience = operation.deadline.duration_since(Instant::now());
    let mut poll = Poll::frequent(patience, LONGEST_PAUSE);
    while !waiting.is_empty() {
        for (node, has_config) in std::mem::take(&mut waiting) {
            if let Err(error) = operation.talos.node(&node.address()?).version().await {
                let has_config =
                    has_config || (has_foreign_ca(&error) && Box::pin(deliver(cx, node)).await?);
                waiting.push((node, has_config));
            }
        }
        if !waiting.is_empty() && !poll.pause().await {
            break;
        }
    }
    Ok(())
}

/// Returns whether the provider, or the node that forwards its call, has refused a certificate.
fn has_foreign_ca(error: &client::Error) -> bool {
    match &error.kind {
        ErrorKind::Untrusted(_) => true,
        other => other.to_string().contains("x509"),
    }
}

/// Returns whether the node has got its config.
async fn deliver(cx: &Context<'_>, node: ObservedNode<'_>) -> Result<bool, Diagnostics> {
    let ca = &secrets_of(cx, &node.name())?.ca_certificates().talos;
    let address = &node.address()?;
    let connect = || -> Result<_, Box<dyn std::error::Error>> {
        let admin = Identity::talos_admin(cx.keyring.stored(), RUN_LIFETIME)?;
        Ok(Clients::new(&admin.only_trusting(ca))?)
    };
    let clients = connect().map_err(|error| credentials::invalid(&error.to_string()))?;
    // Behind a load balancer, any control-plane node can answer, but only this one has the CA.
    let host = address.split('/').next().unwrap_or_default();
    if send(cx, node, &clients.node(host)).await? {
        return Ok(true);
    }
    if host == address {
        return Ok(false);
    }
    // A load balancer may never choose this node, so the others have to forward the calls.
    let mut forwarders = Vec::new();
    for other in cx.observed.nodes() {
        if other.is_control_plane()
            && other.machine.id != node.machine.id
            && let Ok(address) = other.address()
        {
            let client = cx.operation.talos.node(&address);
            let previous = Box::pin(accept_ca(&client, ca)).await;
            forwarders.extend(previous.map(|config| (client, config)));
        }
    }
    if forwarders.is_empty() {
        return Ok(false);
    }
    let client = cx.operation.talos.node(address);
    let mut poll = Poll::frequent(TRUST_DELAY, LONGEST_PAUSE);
    let mut sent = send(cx, node, &client).await;
    while matches!(sent, Ok(false)) && poll.pause().await {
        sent = send(cx, node, &client).await;
    }
    for (client, config) in forwarders {
        let reverted = client.apply_configuration(&config, ApplyMode::NoReboot);
        if let Err(error) = reverted.await {
            tracing::warn!(%error, "the node accepts a temporary CA for up to a minute");
        }
    }
    sent
}

/// Makes a node accept a CA for [`TRUST_TIMEOUT`], and returns the node's config from before.
///
/// Returns `None` if the node does not answer, or still accepts the CA. In that case, its config
/// is that of an earlier attempt, which must not become permanent.
async fn accept_ca(client: &Client, ca: &str) -> Option<Zeroizing<String>> {
    let (version, previous) = tokio::try_join!(client.version(), client.machine_config()).ok()?;
    let ca = STANDARD.encode(ca);
    if previous.contains(&ca) {
        return None;
    }
    let version = &TalosVersion::parse(&version).ok()?;
    let patch = json!({ "machine": { "acceptedCAs": [{ "crt": ca }] } }).to_string();
    let running = MachineConfig::parse(&previous, version).ok()?;
    let next = Patch::parse(&patch, version)
        .ok()?
        .apply_to(&running)
        .ok()?;
    let tried = client.apply_configuration(next.to_yaml(), ApplyMode::Try(TRUST_TIMEOUT));
    // The change can break the very connection that carries the answer.
    if let Err(error) = tried.await {
        tracing::info!(%error, "the node may not accept the temporary CA");
    }
    Some(previous)
}

/// Stages the real config, and reboots the node. Returns `false` if that has to be tried again.
async fn send(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    client: &Client,
) -> Result<bool, Diagnostics> {
    let Ok(running) = client.machine_config().await else {
        return Ok(false);
    };
    // Such a node may be a member of etcd, and must not reboot.
    if cx.keyring.bundle.appears_in(&running) {
        return Ok(true);
    }
    let config = real_config(cx, node).await?;
    let change = async {
        client
            .apply_configuration(&config, ApplyMode::Staged)
            .await?;
        client.reboot(RebootMode::Default).await
    };
    match change.await {
        Ok(()) => Ok(true),
        Err(error) if matches!(error.kind, ErrorKind::InvalidArgument(_)) => {
            Err(not_sent(node, &error.to_string()).into())
        }
        Err(error) => {
            tracing::info!(%error, "cannot send the machine config yet");
            Ok(false)
        }
    }
}

/// Returns the config that a node was created for.
async fn real_config(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
) -> Result<Zeroizing<String>, Diagnostic> {
    let id = &node.machine.id;
    if let Some(config) = cx.run.journal().configs.get(id) {
        return Ok(Zeroizing::new(config.to_yaml().to_owned()));
    }
    let copy = cx.run.cloud().user_data(id).await.map_err(|error| {
        let summary = format!("Cannot read the machine config of node `{}`", node.name());
        diagnostics::read_error(&summary, &error)
    })?;
    let text = copy.as_ref().and_then(|copy| str::from_utf8(copy).ok());
    // Whoever has replaced the copy could not put the cluster's secrets into it.
    text.filter(|text| cx.keyring.bundle.appears_in(text))
        .map(|text| Zeroizing::new(text.to_owned()))
        .ok_or_else(|| not_sent(node, "The secret store no longer has that config"))
}

fn not_sent(node: ObservedNode<'_>, cause: &str) -> Diagnostic {
    let summary = format!("Cannot send the machine config to node `{}`", node.name());
    Diagnostic::error(summary).detail(format!(
        "{cause}.\n\nThe node has not joined the cluster. Terminate instance `{}`, and apply \
         again.",
        node.machine.id
    ))
}
