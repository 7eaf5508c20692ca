//! Runs Terraform's commands, and shows them with their progress.

use std::error::Error;

use sandbox_core::cli_config;
use sandbox_core::ledger::{Ledger, Matcher};
use terraform_driver::workspace::LIMIT;
use terraform_driver::{Outcome, Run, Workspace, process};

use crate::console::Console;
use crate::progress::Progress;

/// Makes Terraform print the provider's log, which contains what the provider waits for.
const LOG: &str = "TF_LOG_PROVIDER";
const APPLY: &[&str] = &["apply", "-auto-approve"];
/// The exit code of `plan -detailed-exitcode` for a plan with changes.
const HAS_CHANGES: i32 = 2;

pub(crate) type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Runs commands in the quickstart's working directory and shows their progress.
pub(crate) struct Terraform<'a> {
    console: &'a Console,
    ledger: &'a Ledger,
    progress: Progress<'a>,
    workspace: Workspace,
}

impl<'a> Terraform<'a> {
    pub(crate) fn new(console: &'a Console, ledger: &'a Ledger, mut workspace: Workspace) -> Self {
        workspace.set(LOG, "INFO");
        Self {
            console,
            ledger,
            progress: Progress::new(console, ledger),
            workspace,
        }
    }

    fn program(&self) -> &'static str {
        self.workspace.tool().kind.program()
    }

    pub(crate) async fn init(&self) -> Result<()> {
        self.console.command(format!("{} init", self.program()));
        let outcome = check(self.workspace.run(&["init", "-no-color"]).await?, Some(0))?;
        let installed = outcome
            .stdout
            .lines()
            .find(|line| line.contains("Installed "));
        self.console.complete(
            installed
                .unwrap_or("Installed the provider")
                .trim_start_matches("- "),
        );
        Ok(())
    }

    /// Replaces a text in `main.tf`.
    pub(crate) async fn edit(&self, old: &str, new: &str) -> Result<()> {
        let text = tokio::fs::read_to_string(self.workspace.path().join("main.tf")).await?;
        Ok(self.workspace.write("main.tf", &text.replace(old, new))?)
    }

    pub(crate) async fn apply(&mut self) -> Result<()> {
        let run = self.start(APPLY, &[])?;
        self.finish(run, Some(0)).await
    }

    /// Kills Terraform and the provider once a server has executed this call. They get no answer.
    pub(crate) async fn apply_until(&mut self, call: Matcher) -> Result<()> {
        let run = self.start(APPLY, &[])?;
        let terraform = run.process();
        let hook = self.ledger.on_answer(call, true, move |_| async move {
            let _ = process::kill_group(terraform);
        });
        // Ctrl-C can come first. Otherwise, a command that was not killed is an error below.
        self.ledger.make_optional(hook);
        self.finish(run, None).await?;
        self.console.command(format!("kill -9 -- -{terraform}"));
        Ok(())
    }

    /// Runs a plan that must have changes.
    pub(crate) async fn plan(&mut self) -> Result<()> {
        let run = self.start(&["plan"], &["-detailed-exitcode"])?;
        self.finish(run, Some(HAS_CHANGES)).await
    }

    pub(crate) async fn plan_without_changes(&mut self) -> Result<()> {
        let run = self.start(&["plan"], &["-detailed-exitcode"])?;
        self.finish(run, Some(0)).await
    }

    /// Like [`Self::plan`], but shows the changed attributes as Terraform prints them.
    pub(crate) async fn plan_in_detail(&self) -> Result<()> {
        self.console.command(format!("{} plan", self.program()));
        let plan = self
            .workspace
            .run(&["plan", "-detailed-exitcode", "-no-color"]);
        let outcome = check(plan.await?, Some(HAS_CHANGES))?;
        let lines = outcome.stdout.lines();
        let actions = lines.skip_while(|line| !line.ends_with("the following actions:"));
        for line in actions.skip(1) {
            self.console.text(line);
        }
        Ok(())
    }

    pub(crate) async fn destroy(&mut self) -> Result<()> {
        let run = self.start(&["destroy", "-auto-approve"], &[])?;
        self.finish(run, Some(0)).await
    }

    /// A person would leave out the `hidden` arguments.
    fn start(&self, shown: &[&str], hidden: &[&str]) -> Result<Run> {
        self.console
            .command(format!("{} {}", self.program(), shown.join(" ")));
        Ok(self
            .workspace
            .start(&[shown, hidden, &["-json"]].concat())?)
    }

    async fn finish(&mut self, mut run: Run, code: Option<i32>) -> Result<()> {
        // `Run::finish` reports a command that hangs.
        let _ = tokio::time::timeout(LIMIT, self.progress.follow(&mut run)).await;
        check(run.finish(LIMIT).await?, code).map(drop)
    }

    /// Waits for Ctrl-C, after instructions for another terminal.
    pub(crate) async fn keep_running(mut self) -> Result<()> {
        self.workspace.unset(LOG);
        let cluster = self.workspace.output("cluster_id").await?;
        let provider = cli_config::provider()?;
        // It may not be on the `PATH` of the other terminal.
        let program = self.workspace.tool().program.display();
        self.console.heading(
            "The region is running. To explore it, run these commands in another terminal:",
        );
        self.console
            .text(format!("\n  cd {}", self.workspace.path().display()));
        for (name, value) in self.workspace.exports() {
            self.console.text(format!("  export {name}='{value}'"));
        }
        self.console.text(format!("\n  {program} show"));
        for (config, command) in [
            ("kubeconfig", "kubectl --kubeconfig kubeconfig get nodes"),
            ("talosconfig", "talosctl --talosconfig talosconfig version"),
        ] {
            self.console.text(format!(
                "\n  {} {config} {cluster} --output {config}\n  {command}",
                provider.display()
            ));
        }
        self.console.text(format!("\n  {program} destroy"));
        self.console
            .heading("Press Ctrl-C to stop the sandbox. This deletes everything in it.");
        tokio::signal::ctrl_c().await?;
        Ok(())
    }
}

/// Returns an error unless a command has ended with this exit code. A killed one has none.
fn check(outcome: Outcome, code: Option<i32>) -> Result<Outcome> {
    if outcome.code == code {
        Ok(outcome)
    } else {
        Err(format!("unexpected result: {}", outcome.report()).into())
    }
}
