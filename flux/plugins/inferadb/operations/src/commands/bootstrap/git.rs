//! Checks that Flux can read the repository, that it cannot write to it, and that it will find what
//! is in the working tree.

use inferadb_terminal::error::{Error, Result};

use super::{Phase, Run, manifests};
use crate::deployment::{blocking, origin_url};
use crate::process::Program;
use crate::progress::Step;
use crate::secret::Secret;
use crate::{prompt, remote};

const PASSWORD: &str = "GIT_PASSWORD";

/// What Flux needs and will find.
#[derive(Default)]
pub(super) struct Git {
    /// The user name and the token. Clusters that have theirs need none.
    pub(super) credentials: Option<(String, Secret)>,
    /// The commit of the branch that the clusters sync.
    pub(super) commit: Option<String>,
}

pub(super) async fn check(run: &Run<'_>, needs_token: bool) -> Result<Git> {
    let Some(url) = run.deployment.values.text("git_url") else {
        return Ok(Git::default());
    };
    let instance = manifests::instance(run.first_cluster()?).await?;
    let reference = instance.text("/spec/sync/ref").unwrap_or("refs/heads/main");
    let token = match std::env::var(PASSWORD)
        .ok()
        .filter(|token| !token.is_empty())
    {
        Some(token) => Some(Secret::from(token)),
        None if needs_token => Some(
            prompt::ask_secret(&format!("Token that can only read {url}"))
                .await?
                .ok_or_else(|| {
                    Error::new(format!("Flux needs a token to read {url}"))
                        .next(format!("Set `{PASSWORD}` to a read-only token."))
                })?,
        ),
        None => None,
    };
    let credentials = token.map(|token| {
        (
            std::env::var("GIT_USERNAME").unwrap_or_else(|_| "git".to_owned()),
            token,
        )
    });

    let step = Step::start("Checking the Git repository");
    let commit = if let Some(credentials) = credentials.clone() {
        read_as_flux(url, reference, credentials).await?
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
        let references = references.map_err(|error| {
            error.next(format!(
                "Set `{PASSWORD}` to a token that can only read {url}."
            ))
        })?;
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

/// Fails without the token, for a command that needs it long after its start.
pub(crate) fn require_git_token() -> Result<()> {
    let token = std::env::var_os(PASSWORD).filter(|token| !token.is_empty());
    token.map(drop).ok_or_else(|| {
        Error::new("Flux needs a token to read the repository")
            .next(format!("Set `{PASSWORD}` to a read-only token."))
    })
}

async fn read_as_flux(
    url: &str,
    reference: &str,
    (username, token): (String, Secret),
) -> Result<Option<String>> {
    let own_url = url.to_owned();
    let reference = reference.to_owned();
    let access =
        blocking(move || remote::git_access(&own_url, &reference, &username, token.expose()))
            .await?;
    let access = access.ok_or_else(|| {
        Error::new(format!("the token cannot read {url}")).next(format!(
            "Set `{PASSWORD}` to a token that can, or correct `git_url` in the environment's file."
        ))
    })?;
    if access.can_push {
        return Err(Error::new(format!(
            "the token can push to {url}, so one cluster could change all others"
        ))
        .next(
            "Use a token that can only read, such as a fine-grained one with \"Contents: \
             read-only\" on GitHub.",
        ));
    }
    Ok(access.commit)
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
