//! The only place that resets a listed machine, for its removal or for a destroy.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::poll::Poll;
use clouds::{Cloud, Machine};
use futures_util::future::join_all;
use planner::listed::{Erasures, InventoryEntry, Reset, ResetRefusal, Stage};
use talos::client::{Client, Clients};
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::access::listed::{STAGE_TAG, ask, entry_of, stage_name};
use crate::cluster::access::machines::require_address;
use crate::diagnostics;

/// How long a machine may take to stop its pods and wipe its volumes.
const RESET_TIMEOUT: Duration = Duration::from_mins(10);

pub(crate) struct Resetter<'a> {
    pub(crate) cloud: &'a dyn Cloud,
    pub(crate) talos: &'a Clients,
    pub(crate) erasures: &'a Erasures,
    pub(crate) given_up_nodes: &'a BTreeSet<String>,
    /// Whether to delete an entry as soon as its machine has accepted the reset. Without its config,
    /// the machine may come back at another address, where no resumed run would find it.
    pub(crate) deletes_entries: bool,
}

impl Resetter<'_> {
    /// Resets machines, and waits until they stop. Resets none unless all can go. Returns warnings.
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
            let (answer, cause) = ask(&client, &entry).await;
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
        client.reset_system_volumes().await.map_err(|error| {
            Diagnostic::error(summary.clone())
                .detail(format!("{error}.\n\nThe next apply tries it again."))
        })?;
        forget().await.map_err(failed)?;
        // Until it has stopped, its kubelet could register the node again.
        let mut poll = Poll::frequent(RESET_TIMEOUT, Duration::from_secs(2));
        while client.version().await.is_ok() {
            if !poll.pause().await {
                let summary = format!("Node `{name}` has not completed its reset");
                let detail = format!("Check the console of machine `{}`.", entry.uuid);
                return Ok(Some(Diagnostic::warning(summary).detail(detail)));
            }
        }
        Ok(None)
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
