//! The option `--abort` of `failover`, `replicate` and `restore`.

use inferadb_recovery::{Action, Limit, Stake};
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use serde::Serialize;

use crate::output::Report;
use crate::procedures::{RecoveryArgs, Session};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome<'a> {
    operation: &'a str,
    was_under_way: bool,
    is_incomplete: bool,
    /// The backup that ends with the deleted data.
    undo: Option<String>,
}

/// `operation` is a noun phrase, such as `restore of prod-nyc1`.
pub(super) async fn run(
    mut session: Session<'_>,
    args: &RecoveryArgs,
    operation: &str,
) -> Result<Status> {
    let mut proposal = session.propose().await?;
    proposal.text.title = format!("Abort the {operation}.");
    let incomplete = match proposal.plan.stakes.first() {
        Some(Stake::StaysIncomplete(region)) => Some(proposal.state(*region)?),
        _ => None,
    };
    let outcome = Outcome {
        operation,
        was_under_way: proposal.has(|action| action != Action::Lease),
        is_incomplete: incomplete.is_some(),
        undo: incomplete.and_then(|state| state.details.as_ref()?.undo.clone()),
    };
    if session.ask(args, &proposal, Limit::ZERO).await? {
        session.execute().await?;
        args.output.print(&outcome)?;
    }
    Ok(Status::Success)
}

impl Report for Outcome<'_> {
    fn text(&self) -> String {
        let operation = self.operation;
        match &self.undo {
            Some(backup) => format!(
                "Aborted the {operation}. To get the deleted data back, restore with `--backup \
                 {backup} --to latest`.\n"
            ),
            None if self.is_incomplete => format!("Aborted the {operation}. Restore again.\n"),
            None if self.was_under_way => format!(
                "Aborted the {operation}. The data is unchanged. To check the standbys, run `flux \
                 inferadb replicate`.\n"
            ),
            None => format!("No {operation} is under way.\n"),
        }
    }
}
