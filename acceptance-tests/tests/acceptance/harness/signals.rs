//! Signals to Terraform and its provider at a chosen request.

use sandbox::ledger::{Matcher, Trigger};
use terraform_driver::{Outcome, Workspace, process};
use tokio::sync::{oneshot, watch};

use super::world::World;

/// A signal, and the processes that get it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    KillProvider,
    KillTerraform,
    /// Terminals send it to Terraform and the provider.
    CtrlC,
}

/// A signal that was sent.
pub(crate) struct Sent {
    /// The provider's process ID.
    pub(crate) provider: u32,
}

impl World {
    /// Applies the configuration, and kills the provider after the first matching request was
    /// executed and before its response. Panics if there is no such request.
    ///
    /// ```ignore
    /// // After the tag `deletion-protection`, and before the next request.
    /// world.kill_provider_at(&workspace, Matcher::cloud("ec2", "CreateTags").after(2)).await;
    /// workspace.apply().await.unwrap().succeeds();
    /// ```
    pub(crate) async fn kill_provider_at(&self, workspace: &Workspace, at: Matcher) {
        let (outcome, _) = self
            .signal_at(
                workspace,
                &["apply", "-json", "-auto-approve"],
                Signal::KillProvider,
                at,
            )
            .await;
        assert_ne!(outcome.code, Some(0), "{}", outcome.report());
    }

    /// Applies the saved plan, and kills the process like [`World::try_signal_at`].
    #[must_use]
    pub(crate) async fn try_kill_planned_apply_at(
        &self,
        workspace: &Workspace,
        signal: Signal,
        at: Matcher,
    ) -> Option<Sent> {
        let (outcome, sent) = self
            .try_signal_at(workspace, &["apply", "-json", "plan"], signal, at)
            .await;
        assert_eq!(
            outcome.code == Some(0),
            sent.is_none(),
            "{}",
            outcome.report()
        );
        sent
    }

    /// Applies the saved plan, and kills Terraform or the provider in the middle of the given part
    /// of its requests. Returns whether it did: the client can cancel the request, and then nothing
    /// is killed.
    #[must_use]
    pub(crate) async fn try_kill_planned_apply_in_part(
        &self,
        workspace: &Workspace,
        signal: Signal,
        (part, parts): (usize, usize),
        requests: usize,
    ) -> bool {
        let index = requests * (2 * part + 1) / (2 * parts);
        eprintln!("{signal:?} at request {index} of {requests}");
        let at = Matcher::number(self.ledger().newest() + 1 + index as u64);
        self.try_kill_planned_apply_at(workspace, signal, at)
            .await
            .is_some()
    }

    /// Runs a Terraform command, and sends the signal after the first matching request was executed
    /// and before its response. After SIGKILL, the response is lost. Panics if there is no such
    /// request.
    pub(crate) async fn signal_at(
        &self,
        workspace: &Workspace,
        arguments: &[&str],
        signal: Signal,
        at: Matcher,
    ) -> (Outcome, Sent) {
        let (outcome, sent) = self
            .try_signal_at(workspace, arguments, signal, at.clone())
            .await;
        let sent = sent.unwrap_or_else(|| panic!("{at:?} was not sent: {}", outcome.report()));
        (outcome, sent)
    }

    /// Like [`World::signal_at`], for a request that only some runs send. Returns `None` without it,
    /// so the caller must assert that enough signals were sent.
    #[must_use]
    pub(crate) async fn try_signal_at(
        &self,
        workspace: &Workspace,
        arguments: &[&str],
        signal: Signal,
        at: impl Trigger,
    ) -> (Outcome, Option<Sent>) {
        let (terraform, mut started) = watch::channel(None);
        let (sent, was_sent) = oneshot::channel();
        let hook = self
            .ledger()
            .on_answer(at, signal != Signal::CtrlC, move |_| async move {
                let terraform: u32 = started.wait_for(Option::is_some).await.unwrap().unwrap();
                let provider = process::provider_of(terraform).unwrap();
                match signal {
                    Signal::KillProvider => process::kill(provider),
                    Signal::KillTerraform => process::kill(terraform),
                    Signal::CtrlC => process::interrupt_group(terraform),
                }
                .unwrap();
                let _ = sent.send(Sent { provider });
            });
        self.ledger().make_optional(hook);
        let run = workspace.start(arguments).unwrap();
        terraform.send(Some(run.process())).unwrap();
        let outcome = run.finish(workspace.limit()).await.unwrap();
        // Removes the hook and its sender if the request was never sent.
        self.ledger().withdraw(hook);
        (outcome, was_sent.await.ok())
    }
}
