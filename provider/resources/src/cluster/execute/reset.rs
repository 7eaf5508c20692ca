//! The only place that resets a listed machine, for its removal or for a destroy.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::poll::Poll;
use clouds::{Cloud, Machine};
use futures_util::future::join_all;
use planner::listed::{Erasures, InventoryEntry, Presence, Reset, ResetRefusal, Stage};
use talos::client::{AfterReset, Client, Clients};
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;

use crate::cluster::access::listed::{STAGE_TAG, ask, entry_of, stage_name};
use crate::cluster::access::machines::require_address;
use crate::diagnostics;

/// How long a machine may take to stop its pods and wipe its volumes.
const RESET_TIMEOUT: Duration = Duration::from_mins(10);

/// How long before the deadline a wait ends. The apply's general timeout would hide the cause.
const MARGIN: Duration = Duration::from_secs(10);

pub(crate) struct Resetter<'a> {
    pub(crate) cloud: &'a dyn Cloud,
    pub(crate) talos: &'a Clients,
    pub(crate) erasures: &'a Erasures,
    pub(crate) given_up_nodes: &'a BTreeSet<String>,
    pub(crate) after: AfterReset,
    pub(crate) deadline: Instant,
    /// Whether to delete an entry as soon as the reset of its machine has ended.
    pub(crate) deletes_entries: bool,
}

impl Resetter<'_> {
    /// Resets machines, and waits until that has ended. Resets none unless all can go. Returns warnings.
    pub(crate) async fn reset(
        &self,
        machines: &[&Machine],
    ) -> Result<Vec<Diagnostic>, Diagnostics> {
        let checks: Vec<_> = machines.iter().map(|machine| self.check(machine)).collect();
        collect(join_all(checks).await)?;
        let resets: Vec<_> = machines
            .iter()
            .map(|machine| self.reset_one(machine))
            .collect();
        Ok(collect(join_all(resets).await)?
            .into_iter()
            .flatten()
            .collect())
    }

    async fn check(
        &self,
        machine: &Machine,
    ) -> Result<(Reset, InventoryEntry, Client), Diagnostics> {
        let name = machine.name();
        let entry = entry_of(machine)
            .ok_or_else(|| Diagnostic::error(format!("Node `{name}` has no UUID")).bug())?;
        let client = self.talos.node(&require_address(machine)?);
        // A machine that an interrupted apply has told to reset is on its way to maintenance mode.
        let mut poll = Poll::frequent(RESET_TIMEOUT, Duration::from_secs(2));
        loop {
            let (answer, cause) = ask(&client, &entry, &machine.tags).await;
            let is_given_up = self.given_up_nodes.contains(&name);
            let next_step = match entry.check_reset(&answer, is_given_up, self.erasures) {
                Ok(reset) => return Ok((reset, entry, client)),
                Err(ResetRefusal::Unreachable)
                    if entry.stage == Stage::Resetting && poll.pause().await =>
                {
                    continue;
                }
                Err(ResetRefusal::Unreachable) => format!(
                    "At `{}`, {cause}. Start the machine. If it is gone for good, add `{name}` to \
                     `accept_unreachable` in the block `metal`, and apply.",
                    client.address()
                ),
                Err(ResetRefusal::Misplaced) => format!(
                    "At `{}`, {cause}. Correct the addresses in the `machine` blocks, and apply.",
                    client.address()
                ),
                Err(ResetRefusal::NotPlanned) => {
                    "The plan has not named its disk. Plan again. To wipe a whole cluster, run \
                     `terraform destroy`."
                        .to_owned()
                }
            };
            return Err(Diagnostic::error(format!("Cannot reset node `{name}`"))
                .detail(format!("{next_step}\n\nThe machine was not reset."))
                .into());
        }
    }

    async fn reset_one(&self, machine: &Machine) -> Result<Option<Diagnostic>, Diagnostics> {
        let name = machine.name();
        let summary = format!("Cannot remove node `{name}`");
        let failed = |error| diagnostics::apply_error(&summary, &error);
        let forget = || async {
            if !self.deletes_entries {
                return Ok(());
            }
            let ids = std::slice::from_ref(&machine.id);
            self.cloud.terminate_machines(ids).await
        };
        // Again, because the check of another machine can have taken minutes.
        let (reset, entry, client) = self.check(machine).await?;
        if reset == Reset::Skip {
            forget().await.map_err(failed)?;
            let warning = Diagnostic::warning(format!("Node `{name}` was removed without a reset")).detail(format!(
                "The disk of machine `{}` may still have keys of the cluster. Erase it before the \
                 machine runs again.",
                entry.uuid
            ));
            return Ok(self.given_up_nodes.contains(&name).then_some(warning));
        }
        // Before the call. Otherwise, after a kill, nothing could tell the machine in maintenance
        // mode from a stranger at its address.
        let stage = stage_name(Stage::Resetting);
        self.cloud
            .tag_machine(&machine.id, STAGE_TAG, stage)
            .await
            .map_err(failed)?;
        // Writing the entry took time, and the connection may not have lasted.
        if self.check(machine).await?.0 == Reset::Skip {
            return Err(Diagnostic::error(summary.clone())
                .detail("It has stopped responding. Apply again.")
                .into());
        }
        let unanswered = |error: talos::client::Error| {
            Diagnostic::error(summary.clone())
                .detail(format!("{error}.\n\nThe next apply tries it again."))
        };
        let boot_id = client.boot_id().await.map_err(unanswered)?;
        client
            .reset_system_volumes(self.after)
            .await
            .map_err(unanswered)?;
        let entry = InventoryEntry {
            stage: Stage::Resetting,
            ..entry
        };
        self.await_end(machine, &entry, &client, &boot_id)
            .await
            .map_err(|detail| Diagnostic::error(summary.clone()).detail(detail))?;
        forget().await.map_err(failed)?;
        Ok(None)
    }

    /// Waits until a machine that has accepted its reset is in maintenance mode, or off. Its
    /// platform or a kernel argument can give it a config, with which it joins the cluster again.
    async fn await_end(
        &self,
        machine: &Machine,
        entry: &InventoryEntry,
        client: &Client,
        boot_id: &str,
    ) -> Result<(), String> {
        let patience = self
            .deadline
            .duration_since(Instant::now())
            .saturating_sub(MARGIN);
        let mut poll = Poll::frequent(RESET_TIMEOUT.min(patience), Duration::from_secs(2));
        loop {
            let (answer, cause) = ask(client, entry, &machine.tags).await;
            match client.boot_id().await {
                _ if entry.may_skip_reset(&answer, false) => return Ok(()),
                Ok(current)
                    if current != boot_id && entry.presence(&answer) == Presence::Responds =>
                {
                    return Err("After its reset, the machine has returned with a config of this \
                                cluster, from its platform's user data or a kernel argument. Remove \
                                that config, or set `shut_down_after_reset = true` in the block \
                                `metal`. Then apply again."
                        .to_owned());
                }
                Err(_) if self.after == AfterReset::ShutDown => return Ok(()),
                _ => {}
            }
            if !poll.pause().await {
                return Err(format!(
                    "The machine has accepted its reset, but is not in maintenance mode: {cause}. \
                     Check its console. If it waits at another address, add `{}` to \
                     `accept_unreachable` in the block `metal`, and apply. For such machines, set \
                     `shut_down_after_reset = true`.",
                    entry.node
                ));
            }
        }
    }
}

/// Returns all values, or all errors.
pub(crate) fn collect<T>(results: Vec<Result<T, Diagnostics>>) -> Result<Vec<T>, Diagnostics> {
    let mut errors = Diagnostics::new();
    let values = results
        .into_iter()
        .filter_map(|result| result.map_err(|more| errors.extend(more)).ok());
    let values = values.collect();
    errors.into_result().map(|()| values)
}
