//! Checks that Flux can read the repository, that it cannot write to it, and that it will find what
//! is in the working tree.

mod credentials;
mod deploy_key;

use inferadb_terminal::error::{Error, Result};

use super::{Phase, Run, manifests};
use crate::deployment::{Deployment, origin_url};
use crate::process::Program;
use crate::progress::Step;
use credentials::Credentials;

/// What Flux needs and will find.
#[derive(Default)]
pub(super) struct Git {
    /// Clusters that have theirs need none.
    pub(super) credentials: Option<Credentials>,
    /// The commit of the branch that the clusters sync.
    pub(super) commit: Option<String>,
}

pub(super) async fn check(run: &Run<'_>, needs_credentials: bool) -> Result<Git> {
    let Some(url) = run.deployment.values.text("git_url") else {
        return Ok(Git::default());
    };
    let instance = manifests::instance(run.first_cluster()?).await?;
    let reference = instance.text("/spec/sync/ref").unwrap_or("refs/heads/main");
    let credentials = match Credentials::from_variables(url)? {
        None if needs_credentials => Some(Credentials::ask(url).await?),
        credentials => credentials,
    };

    let step = Step::start("Checking the Git repository");
    let commit = if let Some(credentials) = &credentials {
        credentials.read_commit(url, reference).await?
    } else {
        // The user has credentials for `origin`, but it can be another repository.
        let name = |url: &str| {
            url.trim_end_matches('/')
                .trim_end_matches(".git")
                .to_lowercase()
        };
        let is_origin = origin_url(&run.deployment.fleet.root)
            .await
            .is_some_and(|origin| name(&origin) == name(url));
        let references = git(run, "ls-remote")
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
    let branch = reference.trim_start_matches("refs/heads/");
    let commit = commit.ok_or_else(|| {
        Error::new(format!("{url} has no branch `{branch}`")).next("Push your commits to it.")
    })?;
    // A drill installs Flux from an older checkout, and Flux then updates itself.
    if run.args.only != Some(Phase::Flux) {
        match check_pushed(run, &commit, branch).await {
            // A dry run can preview a pull request.
            Err(error) if run.args.dry_run => step.print(&format!("! {error}")),
            result => result?,
        }
    }
    step.finish(format!(
        "{url} at {branch}@{}",
        commit.get(..7).unwrap_or_default()
    ));
    Ok(Git {
        credentials,
        commit: Some(commit),
    })
}

/// Fails without Flux' credentials, for a command that needs them long after its start.
pub(crate) fn require_git_credentials(deployment: &Deployment) -> Result<()> {
    match deployment.values.text("git_url") {
        Some(url) if Credentials::from_variables(url)?.is_none() => Err(credentials::missing(url)),
        _ => Ok(()),
    }
}

fn git(run: &Run<'_>, command: &str) -> Program {
    Program::git(&run.deployment.fleet.root, command)
}

/// Fails if the files that decide what is deployed differ from the commit.
async fn check_pushed(run: &Run<'_>, commit: &str, branch: &str) -> Result<()> {
    // Lock files gain checksums on each platform.
    const PATHS: [&str; 8] = [
        "--",
        "environments",
        "flux",
        "terraform",
        ":!flux/observability",
        ":!flux/plugins",
        ":!*.md",
        ":!*.lock.hcl",
    ];
    if git(run, "cat-file")
        .args(["-e", commit])
        .output()
        .await
        .is_err()
    {
        return Err(
            Error::new(format!("`{branch}` has commits that this checkout lacks"))
                .next("Run `git pull`."),
        );
    }
    let changed = git(run, "diff")
        .args(["--name-only", "--no-ext-diff", commit])
        .args(PATHS)
        .output()
        .await?;
    let untracked = git(run, "ls-files")
        .args(["--others", "--exclude-standard"])
        .args(PATHS)
        .output()
        .await?;
    let mut files = changed.expose().lines().chain(untracked.expose().lines());
    let Some(first) = files.next() else {
        return Ok(());
    };
    let others = match files.count() {
        0 => "differs".to_owned(),
        others => format!("and {} differ", crate::output::count(others, "other file")),
    };
    Err(Error::new(format!(
        "`{first}` {others} from `{branch}`, which Flux reads"
    ))
    .next(format!(
        "Commit your changes and push them to `{branch}`, or run `git pull`."
    )))
}
