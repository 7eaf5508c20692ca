//! Checks that Flux can read the repository, that it cannot write to it, and that it will find what
//! is in the working tree.

mod credentials;
mod deploy_key;
mod expiry;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;

use super::run::{Phase, Run};
use crate::clients::git::{BRANCH, Branch};
use crate::clients::process::Program;
use crate::deployment::Deployment;
use crate::output::progress::Step;
use credentials::Credentials;

/// What Flux needs and will find.
#[derive(Default)]
pub(crate) struct Git {
    /// `None` if all clusters already have their credentials.
    pub(crate) credentials: Option<Credentials>,
    /// The commit of the branch that the clusters sync.
    pub(crate) commit: Option<String>,
    /// The files that `--push` commits, if it has something to push.
    pub(crate) unpushed: Option<Vec<String>>,
}

/// Returns the variables for Flux' credentials that have no value.
pub(super) fn unset_variables(run: &Run<'_>) -> Vec<String> {
    let url = run.deployment.git_url();
    let url = url.filter(|_| run.includes(Phase::Flux));
    url.map_or_default(credentials::unset_variables)
}

pub(crate) async fn check(run: &Run<'_>, needs_credentials: bool) -> Result<Git> {
    let Some(url) = run.deployment.git_url() else {
        return Ok(Git::default());
    };
    let checkout = run.deployment.checkout();
    let reference = &format!("refs/heads/{}", checkout.branch);
    let credentials = match Credentials::from_variables(url)? {
        None if needs_credentials => Some(Credentials::ask(url).await?),
        credentials => credentials,
    };

    let step = Step::start("Checking the Git repository");
    let commit = if let Some(credentials) = &credentials {
        credentials.read_commit(url, reference).await?
    } else {
        // The user has credentials for `origin`, but it can be another repository.
        let is_origin = run.deployment.check_origin().await.is_ok();
        let references = Program::git(checkout.root, "ls-remote")
            .args([if is_origin { "origin" } else { url }, reference])
            .output()
            .await;
        let references = references.map_err(|error| error.next(credentials::advice(url)))?;
        references
            .expose()
            .split_whitespace()
            .next()
            .map(str::to_owned)
    };
    let unpushed = match compare(run, url, commit.as_deref()).await {
        // A dry run can preview a pull request.
        Err(error) if run.options.dry_run => {
            print_message(&format!("! {error}"));
            None
        }
        result => result?,
    };
    step.finish(match &commit {
        Some(commit) => format!("{url} at {}@{commit:.7}", checkout.branch),
        None => format!("{url}, still without `{}`", checkout.branch),
    });
    Ok(Git {
        credentials,
        commit,
        unpushed,
    })
}

/// Fails unless Flux will find the working tree. Returns the files to commit, if that needs a push.
async fn compare(run: &Run<'_>, url: &str, commit: Option<&str>) -> Result<Option<Vec<String>>> {
    let checkout = run.deployment.checkout();
    if !run.options.push {
        let commit = commit.ok_or_else(|| {
            Error::new(format!("{url} has no branch `{}`", checkout.branch))
                .next("Push your commits to that branch, or pass `--push`.")
        })?;
        // A drill installs Flux from an older checkout, and Flux then updates itself.
        if run.options.phases != [Phase::Flux] {
            run.deployment.check_pushed(commit).await?;
        }
        return Ok(None);
    }
    run.deployment.check_origin().await?;
    checkout.check_can_push(commit).await?;
    let mut own = run.deployment.paths().await?;
    let modules = run.deployment.tracked_modules().await?;
    // The push must not also deploy changes of another environment, which this plan does not show.
    match commit {
        Some(commit) => checkout.check_pushed(commit, &modules, &own).await?,
        None => own.extend(modules),
    }
    let files = checkout.uncommitted(&own).await?;
    let is_pushed = files.is_empty() && checkout.head().await.ok().as_deref() == commit;
    Ok((!is_pushed).then_some(files))
}

impl Git {
    pub(crate) async fn push(&mut self, deployment: &Deployment) -> Result<()> {
        if let Some(files) = self.unpushed.take() {
            let checkout = deployment.checkout();
            let message = format!("Bootstrap {}", deployment.name());
            self.commit = Some(checkout.push(&files, &message).await?);
            Step::done(&format!("Pushed to {}", checkout.branch));
        }
        Ok(())
    }

    /// Lets the clusters wait for the commits with which this run has stored secrets.
    pub(crate) async fn include_secrets(&mut self, run: &Run<'_>) -> Result<()> {
        let deployment = run.deployment;
        let phases = [Phase::Account, Phase::Secrets, Phase::Infrastructure];
        let has_stored = phases.into_iter().any(|phase| run.includes(phase));
        if has_stored && deployment.environment.secrets_folder().is_some() {
            self.commit = Some(Branch::fetch_head(&deployment.fleet.root, BRANCH).await?);
        }
        Ok(())
    }
}

/// Fails without Flux' credentials, for a command that needs them long after its start.
pub(crate) fn require_git_credentials(deployment: &Deployment) -> Result<()> {
    match deployment.git_url() {
        Some(url) if Credentials::from_variables(url)?.is_none() => Err(credentials::missing(url)),
        _ => Ok(()),
    }
}
